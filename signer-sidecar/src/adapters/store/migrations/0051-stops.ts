/**
 * SQL: a trigger that keeps the latest state of a table's rows in `stops`. features/stops/tables.ts must list the table.
 * @param event follows AFTER, up to the trigger's WHEN clause
 * @param key the columns that identify a row
 * @param kept the other columns to keep. `*` keeps all, and `removed` takes an update as the old row's removal.
 */
export const journaled = (name: string, event: string, key: string, kept = '*'): string =>
  `CREATE TRIGGER journal_${name} AFTER ${event} EXECUTE FUNCTION journal_stop('{${key}}', '{${kept}}');`;

const anyWrite = (table: string): string => `INSERT OR UPDATE OR DELETE ON ${table} FOR EACH ROW`;

/** An expired row needs no entry. */
const unexpired = (operations: string, table: string): string =>
  `${operations} ON ${table} FOR EACH ROW WHEN (OLD.expires_ms > extract(epoch FROM now()) * 1000)`;

const CLOSURE = 'closed, closed_by_issuer, closed_by_subject, reason';

/** The journal of stops, which gateways copy and restore after a failover (ADR 0031). */
export const sql: string = `
-- kind: the table. subject: the row's key. state: its columns, or only its key if it was removed.
-- server: where it was written. at: microseconds since 1970. xid: lets a gateway read only new entries.
CREATE TABLE stops (
  kind text NOT NULL,
  subject text NOT NULL,
  state text NOT NULL,
  is_removed boolean NOT NULL,
  server text NOT NULL,
  at bigint NOT NULL,
  xid bigint NOT NULL DEFAULT txid_current(),
  PRIMARY KEY (kind, subject)
);
CREATE INDEX stops_xid ON stops (xid);
CREATE INDEX stops_age ON stops (at);

-- The function keeps its plans, and one statement can add thousands of entries to an empty table.
CREATE FUNCTION journal_stop() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
DECLARE
  key_columns text[] := TG_ARGV[0];
  kept text[] := TG_ARGV[1];
  removed boolean := TG_OP = 'DELETE' OR kept = '{removed}';
  moment bigint := extract(epoch FROM clock_timestamp()) * 1000000;
  fields jsonb;
BEGIN
  IF 'on' IN (current_setting('quorum.loading', true), current_setting('quorum.restoring', true)) THEN RETURN NULL; END IF;
  IF removed THEN fields := to_jsonb(OLD); ELSE fields := to_jsonb(NEW); END IF;
  INSERT INTO stops AS s
  SELECT TG_TABLE_NAME, (jsonb_object_agg(key, value) FILTER (WHERE key = ANY (key_columns)))::text,
    jsonb_object_agg(key, value)::text, removed, extract(epoch FROM pg_postmaster_start_time())::text, moment
  FROM jsonb_each(fields) WHERE key = ANY (key_columns) OR NOT removed AND (kept = '{*}' OR key = ANY (kept))
  ON CONFLICT (kind, subject) DO UPDATE SET state = excluded.state, is_removed = removed, server = excluded.server,
    at = greatest(moment, s.at + 1), xid = excluded.xid;
  -- After 14 days, which is twice as long as gateways restore an entry.
  DELETE FROM stops WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM stops WHERE at < moment - 14 * 86400000000 ORDER BY at LIMIT 10 FOR UPDATE SKIP LOCKED));
  RETURN NULL;
END $$;

${[
  journaled('freeze', anyWrite('freezes'), 'address'),
  journaled('freeze', 'INSERT ON later_freezes FOR EACH ROW', 'address, issuer, subject, created_at'),
  journaled('user', anyWrite('users'), 'id'),
  journaled('user', anyWrite('deleted_users'), 'organization, issuer, subject'),
  journaled('password', anyWrite('wrapped_keys'), 'user_id'),
  journaled('end', unexpired('DELETE', 'sessions'), 'id'),
  journaled('end', unexpired('DELETE', 'websocket_tickets'), 'ticket_hash'),
  journaled('end', unexpired('UPDATE OF code_hash OR DELETE', 'invitations'), 'code_hash', 'removed'),
  journaled(
    'vote',
    'UPDATE OF user_id ON approval_votes FOR EACH ROW',
    'approval_id, issuer, subject',
    'user_id, roles',
  ),
  journaled('end', 'UPDATE OF closed ON approval_requests FOR EACH ROW', 'id', `kind, ${CLOSURE}`),
  journaled('veto', "UPDATE ON changes FOR EACH ROW WHEN (NEW.closed = 'rejected')", 'id'),
  journaled('end', "UPDATE ON changes FOR EACH ROW WHEN (NEW.closed <> 'rejected')", 'id', `closed_at, ${CLOSURE}`),
  journaled('rules', anyWrite('administrator_quorums'), 'organization'),
  journaled('rules', anyWrite('own_payees'), 'organization'),
  journaled('cancellation', 'UPDATE OF cancellation ON transactions FOR EACH ROW', 'id', 'cancellation, followed'),
].join('\n')}
`;
