/** The latest run of each approved payment file (ADR 0069). A row authorizes nothing. */
export const sql: string = `
-- run, paying_until: a lease that the paying gateway renews. problem: why the run stopped.
-- announced: what the last event approval.partly_paid said. has_failed_rows: a signed row's reference is not known as paid.
CREATE TABLE approval_runs (
  approval_id uuid PRIMARY KEY,
  run uuid NOT NULL,
  paying_until timestamptz NOT NULL,
  problem text,
  announced text,
  has_failed_rows boolean NOT NULL DEFAULT false
);
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON approval_runs
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();

-- Each row of an approved file needs its key three times. Folding is slow, and changes no plain ASCII.
DO $do$ BEGIN
  EXECUTE format('CREATE OR REPLACE FUNCTION reference_key(text) RETURNS text IMMUTABLE STRICT PARALLEL SAFE LANGUAGE plpgsql AS %L',
    format($f$BEGIN IF octet_length($1) = length($1) AND strpos($1, '  ') = 0 THEN RETURN btrim($1); END IF; %s; END$f$,
      (SELECT prosrc FROM pg_proc WHERE oid = 'reference_key(text)'::regprocedure)));
END $do$;
`;
