/**
 * Gives an approval request the columns `kind` and `send_reference`. Until now, `token` was an address or `native`,
 * after an optional `mint:` or `file:`, or it was `call:`.
 *
 * The table gets a new name, because a fenced gateway of 0.7.0 still reads `approvals` until its pod is replaced. It would
 * show a mint without its prefix as a transfer, and its prepared `SELECT a.*` would fail on a new column, also before each
 * payment. Two views give it the rows as it stored them. Nothing else uses them, so a later release can drop them.
 */

/** Columns that this migration leaves as they are, and that follow `amount` in the table of 0.7.0. */
const UNCHANGED = `reference, private_args, issuer, subject, user_id, roles, idempotency_key, policy, required_count,
  required_roles, created_at, expires_at, closed, closed_by_issuer, closed_by_subject, reason`;

/** Without its triggers, a table changes in a closed database too, and writes no events. */
const triggers = (state: 'DISABLE' | 'ENABLE'): string =>
  `ALTER TABLE approval_requests ${state} TRIGGER USER; ALTER TABLE approval_calls ${state} TRIGGER USER;`;

export const sql: string = `
ALTER TABLE approvals RENAME TO approval_requests;
${triggers('DISABLE')}

-- The first address among the arguments, or else the call's hash. It is to a rejection what a payment's recipient is.
ALTER TABLE approval_calls ADD COLUMN rejection_key text;
UPDATE approval_calls SET rejection_key = recipient FROM approval_requests WHERE id = approval_id;
ALTER TABLE approval_calls ALTER rejection_key SET NOT NULL;

-- token: null for the native coin, and for a call. recipient: null for a file and a call.
ALTER TABLE approval_requests ADD COLUMN kind text, ADD COLUMN send_reference boolean,
  ALTER token DROP NOT NULL, ALTER recipient DROP NOT NULL;

-- ALTER TYPE writes the table and its indexes once, which is several times faster than an UPDATE. It allows no subquery.
CREATE FUNCTION had_sent_reference(uuid) RETURNS boolean STABLE LANGUAGE plpgsql AS $$
BEGIN RETURN EXISTS (SELECT FROM sent_references WHERE approval_id = $1); END $$;
ALTER TABLE approval_requests
  ALTER kind TYPE text USING CASE WHEN strpos(token, ':') > 0 THEN split_part(token, ':', 1) ELSE 'transfer' END,
  ALTER token TYPE text USING CASE WHEN token NOT LIKE '%native' AND token <> 'call:' THEN right(token, 42) END,
  ALTER recipient TYPE text USING CASE WHEN token NOT LIKE 'file:%' AND token <> 'call:' THEN recipient END,
  ALTER send_reference TYPE boolean USING had_sent_reference(id),
  ALTER kind SET NOT NULL, ALTER send_reference SET NOT NULL, ALTER send_reference SET DEFAULT false,
  ADD CONSTRAINT approval_requests_kind CHECK (
    kind IN ('transfer', 'mint') AND recipient IS NOT NULL OR kind IN ('file', 'call') AND recipient IS NULL);
DROP FUNCTION had_sent_reference;
DROP TABLE sent_references;
${triggers('ENABLE')}

-- Readers take every approval event for a payment.
CREATE OR REPLACE FUNCTION name_call_event() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF EXISTS (SELECT FROM approval_requests WHERE id = NEW.subject AND kind = 'call') THEN
    NEW.type := 'call.' || split_part(NEW.type, '.', 2);
  END IF;
  RETURN NEW;
END $$;

-- These functions change only in the table's name.
DO $$
DECLARE name regproc;
BEGIN
  FOREACH name IN ARRAY '{announce_state, approval_votes_events, reference_spellings, revoke_votes}'::regproc[] LOOP
    EXECUTE regexp_replace(pg_get_functiondef(name), '[[:<:]]approvals[[:>:]]', 'approval_requests', 'g');
  END LOOP;
END $$;

CREATE VIEW approvals AS SELECT id, address,
  CASE kind WHEN 'call' THEN 'call:' WHEN 'transfer' THEN coalesce(token, 'native')
    ELSE kind || ':' || coalesce(token, 'native') END AS token,
  CASE kind WHEN 'call' THEN (SELECT rejection_key FROM approval_calls WHERE approval_id = id)
    WHEN 'file' THEN '0x' || repeat('0', 40) ELSE recipient END AS recipient,
  amount, ${UNCHANGED} FROM approval_requests;
CREATE VIEW sent_references AS SELECT id AS approval_id FROM approval_requests WHERE send_reference;

-- An INSERT into computed columns would fail before it meets the fence, and with an error that no client retries.
CREATE FUNCTION refuse_insert() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  RAISE EXCEPTION 'this gateway is outdated: a newer one has migrated the database' USING ERRCODE = 'read_only_sql_transaction';
END $$;
CREATE TRIGGER refuse_insert INSTEAD OF INSERT ON approvals FOR EACH ROW EXECUTE FUNCTION refuse_insert();
`;
