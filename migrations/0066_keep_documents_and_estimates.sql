-- The documents of a label that a carrier returned but Waybill did not accept. They are kept until its intent has ended.
CREATE TABLE kept_documents (
    intent_id   uuid NOT NULL,
    -- The parcel's tracking number. Forms have that of the first parcel.
    tracking_no text NOT NULL,
    -- 0 for the parcel's label. Forms count from 1.
    file_no     integer NOT NULL,
    kind        text NOT NULL,
    format      text NOT NULL,
    copies      smallint NOT NULL,
    content     bytea NOT NULL,
    PRIMARY KEY (intent_id, tracking_no, file_no)
);

-- A role that can store, read or erase labels' documents can do the same here. A role that stores them may also delete
-- here, because every worker sweeps this table.
DO $$
DECLARE
    grantee text;
    privilege text;
BEGIN
    FOR grantee, privilege IN
        SELECT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END,
            CASE a.privilege_type WHEN 'INSERT' THEN 'INSERT, DELETE' ELSE a.privilege_type END
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        WHERE c.oid = 'label_documents'::regclass AND a.privilege_type IN ('SELECT', 'INSERT', 'DELETE') AND a.grantee <> c.relowner
    LOOP
        EXECUTE 'GRANT ' || privilege || ' ON kept_documents TO ' || grantee;
    END LOOP;
END
$$;

-- The estimated price of the labels that were sold without a readable price. It counts towards the daily spend limit.
ALTER TABLE purchase_stats ADD COLUMN estimated_cents bigint NOT NULL DEFAULT 0;
