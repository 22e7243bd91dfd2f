-- A sandbox and its production account are two accounts. environment is a carrierkind.Environment, and is empty until a process
-- records it. configured marks the accounts of the process that started last.
ALTER TABLE account_names
    ADD COLUMN environment text NOT NULL DEFAULT '',
    ADD COLUMN configured boolean NOT NULL DEFAULT false;

-- A connector counts as production until its first declaration has been recorded.
CREATE VIEW real_accounts AS
    SELECT carrier, coalesce(nullif(environment, ''), 'production') AS environment FROM account_names
    WHERE configured AND (environment IN ('production', 'local') OR environment = '' AND kind = 'http');

CREATE FUNCTION sells_real_labels() RETURNS boolean
LANGUAGE plpgsql STABLE SET jit = off AS $$
BEGIN
    RETURN EXISTS (SELECT FROM real_accounts);
END $$;

CREATE FUNCTION simulated_test_accounts() RETURNS text[]
LANGUAGE plpgsql STABLE SET jit = off AS $$
BEGIN
    RETURN ARRAY(
        SELECT carrier FROM account_names WHERE latest AND kind = 'sim' AND EXISTS (SELECT FROM real_accounts WHERE environment = 'production')
    );
END $$;

-- Every role that reads labels calls these functions, and needs no grant for them.
DO $$
DECLARE
    name text;
BEGIN
    FOREACH name IN ARRAY ARRAY['sells_real_labels', 'simulated_test_accounts'] LOOP
        EXECUTE format('ALTER FUNCTION %I SECURITY DEFINER SET search_path = %I, pg_temp', name, current_schema());
    END LOOP;
END $$;
