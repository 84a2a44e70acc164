/** Tables that a closed database does not change: those of a dump, except `database_identity`. Add new tables in their own migration. */
const TABLES = `accounts approval_votes approvals audit audit_anchors audit_checkpoints audit_heads credential_failures
  credentials deleted_users filters freezes idempotency_keys invitations missing_nonces nonces organizations
  payment_outcomes payments payments_backfill pin_logins policies policy_spending sessions signed_transfers
  token_replacements transaction_amounts transactions users websocket_tickets wrapped_keys`.split(/\s+/);

/** The database's identity, and what a restored database lacks. See features/database. */
export const sql: string = `
-- Waits for running signatures first. They write the audit log on a second connection, which the locks below would block.
LOCK TABLE nonces IN EXCLUSIVE MODE;

-- loaded: comes from a dump, and no gateway has accepted it yet. loaded_from: the id in that dump.
-- switched_at: modification time, in milliseconds, of the file that last changed closed.
CREATE TABLE database_identity (
  single boolean PRIMARY KEY DEFAULT true CHECK (single),
  id text NOT NULL,
  replaces text,
  loaded boolean NOT NULL DEFAULT false,
  loaded_from text,
  compared boolean NOT NULL DEFAULT true,
  closed boolean NOT NULL DEFAULT false,
  switched_at float8 NOT NULL DEFAULT 0
);

-- The chain has count transactions that the database lacks, with nonces from first up to (not including) next.
-- block: none of them is in a later block. Null if some were pending.
CREATE TABLE missing_nonces (
  address text PRIMARY KEY REFERENCES accounts (address),
  first bigint NOT NULL,
  next bigint NOT NULL,
  count bigint NOT NULL,
  block bigint
);

-- A trigger also stops older gateways. They take this error for a read-only server, and report database_unavailable.
CREATE FUNCTION refuse_if_closed() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF (SELECT closed FROM database_identity) THEN
    RAISE EXCEPTION 'the database is closed for a move' USING ERRCODE = 'read_only_sql_transaction';
  END IF;
  RETURN NULL;
END $$;
${TABLES.map(
  (table) => `CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON ${table}
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();`,
).join('\n')}
`;
