/** The fence, which keeps an outdated gateway from writing. See fence.ts, which also creates the triggers. */
export const sql: string = `
-- A gateway may write only if its newest migration is at least min_writer.
ALTER TABLE database_identity ADD COLUMN min_writer integer NOT NULL DEFAULT 0;

-- A gateway's application name ends with its newest migration. Releases up to 0.7.0 end it with 2 or with nothing, and
-- have no name in the embedded database. They take this error for a read-only server. Other clients, such as psql, pass.
CREATE FUNCTION refuse_if_outdated() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  client text := current_setting('application_name');
  minimum integer;
BEGIN
  IF starts_with(client, 'quorum-operator-signer') OR (client = '' AND version() LIKE '%PGlite%') THEN
    SELECT min_writer INTO minimum FROM database_identity;
    -- PgBouncer may append a space and the client's address. A regular expression would cost more than the write.
    IF ('0' || split_part(split_part(client, '/', 2), ' ', 1))::integer < minimum THEN
      RAISE EXCEPTION 'this gateway is outdated: a newer one has migrated the database'
        USING ERRCODE = 'read_only_sql_transaction', CONSTRAINT = 'min_writer';
    END IF;
  END IF;
  RETURN NULL;
END $$;

ALTER TABLE gateways DROP COLUMN controls_seen_at, DROP COLUMN migration, DROP COLUMN migration_seen_at;
`;
