/** Authorizations and acknowledgements of debits, and combined entries (ADR 0073). */
export const sql: string = `
-- See Authorization in features/statements/authorizations.ts. expires: Unix seconds.
CREATE TABLE debit_authorizations (
  id uuid PRIMARY KEY,
  address text NOT NULL,
  token text NOT NULL,
  kind text NOT NULL,
  spender text NOT NULL,
  amount numeric NOT NULL,
  used numeric NOT NULL DEFAULT 0,
  block bigint,
  log_index integer,
  ended bigint,
  hash text,
  transaction_id uuid,
  digest text,
  expires numeric,
  UNIQUE (address, digest)
);
CREATE INDEX debit_authorizations_open ON debit_authorizations (address, token, ended);
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON debit_authorizations
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();

-- See Posting in features/statements/scan.ts.
ALTER TABLE statement_entries ADD COLUMN count integer, ADD COLUMN quota smallint, ADD COLUMN unrelated boolean,
  ADD COLUMN unread boolean, ADD COLUMN authorized_by uuid, ADD COLUMN alerted_at timestamptz, ADD COLUMN acknowledgement jsonb;

-- Alerts were counted from events, and must keep firing. The scans' review marks all other entries later.
UPDATE statement_entries s SET alerted_at = e.at FROM (
  SELECT * FROM events WHERE type IN ('funds.unrecorded_debit', 'funds.unexplained') ORDER BY at DESC LIMIT 20000) AS e
WHERE s.direction = 'debit' AND (s.address, s.token, s.block, s.ordinal) =
  (e.address, split_part(e.occurrence, '/', 2), (e.data ->> 'block')::bigint, split_part(e.occurrence, '/', 3)::integer);
`;
