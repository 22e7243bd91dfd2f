-- A sign-in to the web console. key_id is empty for OIDC.
CREATE TABLE console_sessions (
    token_hash bytea PRIMARY KEY,
    actor text NOT NULL,
    key_id text NOT NULL,
    groups text[],
    notice text NOT NULL DEFAULT '',
    expires_at timestamptz NOT NULL
);

-- Forms already submitted, so that a double click acts once even across replicas.
CREATE TABLE console_submissions (
    token_hash bytea REFERENCES console_sessions ON DELETE CASCADE,
    form_hash bytea,
    PRIMARY KEY (token_hash, form_hash)
);

-- An invoice between its preview and its import. It may contain addresses, so it stays out of the WAL.
CREATE UNLOGGED TABLE console_uploads (
    token_hash bytea PRIMARY KEY REFERENCES console_sessions ON DELETE CASCADE,
    upload_id uuid NOT NULL DEFAULT gen_random_uuid(),
    name text NOT NULL,
    content bytea NOT NULL,
    expires_at timestamptz NOT NULL DEFAULT now() + interval '1 hour'
);
