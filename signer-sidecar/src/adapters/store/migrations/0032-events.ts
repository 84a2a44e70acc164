/**
 * The event feed (ADR 0067) and the statements' entries (ADR 0068). Triggers record each change in its own transaction,
 * whichever release of the gateway makes it.
 */
import { REVOKED_VOTE } from './0027-removed-users.ts';

const refuseIfClosed = (tables: string, operations: string): string =>
  tables.replace(
    /\w+/g,
    `CREATE TRIGGER refuse_if_closed BEFORE ${operations} ON $& FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();`,
  );

/** SQL: the state of the transaction `row`, as the REST API reports it. */
const stateOf = (row: string): string => `(CASE WHEN ${row}.replaced_by IS NOT NULL THEN 'replaced'
  WHEN ${row}.status = 'signed' AND ${row}.sent_at IS NOT NULL THEN 'sent' ELSE ${row}.status END)`;

const by = (prefix: string): string =>
  `'by', jsonb_build_object('issuer', ${prefix}issuer, 'subject', ${prefix}subject)`;

/** The rows of a dump are no changes. */
const trigger = (table: string, operations: string, body: string): string => `
CREATE FUNCTION ${table}_events() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF current_setting('quorum.loading', true) = 'on' THEN RETURN NULL; END IF;
  ${body}
  RETURN NULL;
END $$;
CREATE TRIGGER events AFTER ${operations} ON ${table} FOR EACH ROW EXECUTE FUNCTION ${table}_events();`;

const TRANSACTION_EVENTS = `DECLARE
    approval uuid;
    was text := ${stateOf('OLD')};
    state text := ${stateOf('NEW')};
    change text := CASE
      WHEN state = 'sent' AND OLD.status = 'mined' THEN 'reopened'
      WHEN state IS DISTINCT FROM was THEN state
      WHEN NEW.hash <> OLD.hash THEN 'repriced'
      WHEN NEW.cancellation IS NOT DISTINCT FROM OLD.cancellation THEN NULL
      WHEN NEW.cancellation IS NULL THEN 'cancellation_refused' ELSE 'cancelling' END;
  BEGIN
    IF change IS NULL AND NEW.replaced_by IS NOT DISTINCT FROM OLD.replaced_by THEN RETURN NULL; END IF;
    SELECT approval_id INTO approval FROM payments WHERE transaction_id = NEW.id;
    IF NOT FOUND THEN RETURN NULL; END IF;
    IF approval IS NOT NULL AND was IS NULL AND state <> 'failed' THEN
      PERFORM announce_approval(approval, 'signed', NEW.id);
    ELSIF approval IS NOT NULL AND ARRAY[was, state] && '{failed,replaced}' THEN
      INSERT INTO event_checks (kind, subject) VALUES ('approval', approval);
    END IF;
    IF change IS NOT NULL THEN
      INSERT INTO event_outbox (type, address, subject, occurrence, data)
      VALUES ('payment.' || change, NEW.address, NEW.id, CASE WHEN change = state THEN NEW.reopenings END,
        jsonb_build_object('hash', NEW.hash, 'block', NEW.block_number, 'reason', NEW.error));
    END IF;
    IF state IN ('mined', 'replaced') THEN INSERT INTO event_checks (kind, subject) VALUES ('payment', NEW.id); END IF;
  END;`;

/** Like the list of payments, the feed leaves out a signed transfer whose bytes the gateway has also sent. */
const SIGNED_TRANSFER_EVENTS = `
  IF NEW.status = OLD.status OR EXISTS (SELECT FROM transactions WHERE hash = NEW.hash AND status <> 'failed') THEN
    RETURN NULL;
  END IF;
  INSERT INTO event_outbox (type, address, subject, occurrence, data)
  VALUES ('payment.' || NEW.status, NEW.address, NEW.id, '0', jsonb_build_object('hash', NEW.hash, 'block', NEW.block_number));
  IF NEW.status = 'mined' THEN INSERT INTO event_checks (kind, subject) VALUES ('payment', NEW.id); END IF;`;

/** A request that is withdrawn after signing stays signed until its cancellation is mined. */
const APPROVAL_EVENTS = `
  IF TG_OP = 'INSERT' THEN
    INSERT INTO event_outbox (type, address, subject) VALUES ('approval.requested', NEW.address, NEW.id);
  ELSIF NEW.closed IS DISTINCT FROM OLD.closed THEN
    PERFORM announce_approval(NEW.id, NEW.closed, NULL)
    WHERE NOT EXISTS (SELECT FROM announced_states WHERE subject = NEW.id AND state = 'signed');
  ELSIF (NEW.required_count, NEW.required_roles) <> (OLD.required_count, OLD.required_roles) THEN
    INSERT INTO event_outbox (type, address, subject) VALUES ('approval.changed', NEW.address, NEW.id);
  END IF;
  IF NEW.expires_at IS DISTINCT FROM OLD.expires_at THEN
    INSERT INTO event_checks (kind, subject, due_at) VALUES ('approval', NEW.id, NEW.expires_at);
  END IF;`;

const VOTE_EVENTS = `
  IF (NEW.user_id, NEW.roles) IS NOT DISTINCT FROM (OLD.user_id, OLD.roles) THEN RETURN NULL; END IF;
  INSERT INTO event_outbox (type, address, subject, data)
  SELECT CASE WHEN NEW.user_id = '${REVOKED_VOTE}' THEN 'approval.revoked' ELSE 'approval.approved' END, address, id,
    jsonb_build_object(${by('NEW.')}) FROM approvals WHERE id = NEW.approval_id;`;

const FREEZE_EVENTS = `
  IF TG_OP = 'DELETE' THEN INSERT INTO event_outbox (type, address) VALUES ('account.unfrozen', OLD.address);
  ELSE INSERT INTO event_outbox (type, address, data)
    VALUES ('account.frozen', NEW.address, jsonb_build_object('reason', NEW.reason, ${by('NEW.')}));
  END IF;`;

export const sql: string = `
-- Waits for running signatures first, as in migration 0029.
LOCK TABLE nonces IN EXCLUSIVE MODE;
-- How often the transaction's block was lost.
ALTER TABLE transactions ADD COLUMN reopenings integer NOT NULL DEFAULT 0;
-- Part of every cursor. A move keeps it, and a restore does not. Null: the database's id.
ALTER TABLE database_identity ADD COLUMN feed text;

-- Events without a position. n is taken before the commit, so readers never see it.
-- subject: a payment or approval request. occurrence: distinguishes events with the same type, address and subject,
-- and is the same if a restored database records the event again. Null: the time and the data distinguish them.
CREATE TABLE event_outbox (
  n bigserial PRIMARY KEY,
  at timestamptz NOT NULL DEFAULT clock_timestamp(),
  type text NOT NULL,
  address text NOT NULL,
  subject uuid,
  occurrence text,
  data jsonb NOT NULL DEFAULT '{}'
);
-- published: microseconds since 1970. It differs if a position is given out again after a failover.
CREATE TABLE events (position bigint PRIMARY KEY, published bigint NOT NULL, LIKE event_outbox);
ALTER TABLE events DROP COLUMN n;
CREATE INDEX events_alerts ON events (at) WHERE type IN ('funds.unrecorded_debit', 'funds.unexplained');

-- Gives committed events their positions. The lock is held until the commit, so positions become visible in order.
CREATE FUNCTION publish_events(most integer) RETURNS integer LANGUAGE plpgsql AS $$
DECLARE count integer;
BEGIN
  IF (SELECT min(n) FROM event_outbox) IS NULL THEN RETURN 0; END IF;
  PERFORM pg_advisory_xact_lock(7202632);
  WITH taken AS (DELETE FROM event_outbox WHERE n = ANY (ARRAY(SELECT n FROM event_outbox ORDER BY n LIMIT most)) RETURNING *)
  INSERT INTO events
  SELECT (SELECT coalesce(max(position), 0) FROM events) + row_number() OVER (ORDER BY n),
    (SELECT extract(epoch FROM clock_timestamp()) * 1e6), at, type, address, subject, occurrence, data FROM taken;
  GET DIAGNOSTICS count = ROW_COUNT;
  RETURN count;
END $$;

-- Payments and approval requests whose state no write decides: an outcome is on the chain, and an expiry is a time.
CREATE TABLE event_checks (
  n bigint PRIMARY KEY DEFAULT nextval('event_outbox_n_seq'),
  kind text NOT NULL,
  subject uuid NOT NULL,
  due_at timestamptz NOT NULL DEFAULT now(),
  attempts integer NOT NULL DEFAULT 0
);
CREATE INDEX event_checks_due ON event_checks (kind, due_at);
INSERT INTO event_checks (kind, subject, due_at) SELECT 'approval', id, expires_at FROM approvals a
WHERE closed IS NULL AND expires_at > now() AND NOT EXISTS (
  SELECT FROM payments p JOIN transactions t ON t.id = p.transaction_id WHERE p.approval_id = a.id AND t.status = 'mined');

-- The last state of an approval request, or outcome of a payment, that has an event.
CREATE TABLE announced_states (subject uuid PRIMARY KEY, state text NOT NULL);

CREATE FUNCTION announce_approval(request uuid, entered text, payment uuid) RETURNS void LANGUAGE sql AS $$
  WITH changed AS (
    INSERT INTO announced_states AS s VALUES (request, entered)
    ON CONFLICT (subject) DO UPDATE SET state = entered WHERE s.state <> entered RETURNING 1)
  INSERT INTO event_outbox (type, address, subject, data)
  SELECT 'approval.' || replace(entered, 'pending', 'reopened'), address, id, CASE WHEN entered = closed
    THEN jsonb_build_object('reason', reason, ${by('closed_by_')}) ELSE jsonb_build_object('transactionId', payment) END
  FROM approvals, changed WHERE id = request AND (entered <> 'pending' OR EXISTS (SELECT FROM payments WHERE approval_id = id))
$$;
${trigger('transactions', 'INSERT OR UPDATE', TRANSACTION_EVENTS)}
${trigger('signed_transfers', 'INSERT OR UPDATE', SIGNED_TRANSFER_EVENTS)}
${trigger('payment_outcomes', 'INSERT OR UPDATE', "INSERT INTO event_checks (kind, subject) VALUES ('payment', NEW.transaction_id);")}
${trigger('approvals', 'INSERT OR UPDATE', APPROVAL_EVENTS)}
${trigger('approval_votes', 'INSERT OR UPDATE', VOTE_EVENTS)}
${trigger('freezes', 'INSERT OR DELETE', FREEZE_EVENTS)}

-- Signed transactions that have no row of their own: replacements, and calls of eth_signTransaction that pay nothing.
CREATE TABLE signed_hashes (hash text PRIMARY KEY, transaction_id uuid);

-- One key and one token, which is empty for the coin. range: see ScanRange in features/statements/scan.ts.
-- tessera: set for a private token. seen_at: when the scan last reached the head.
CREATE TABLE statement_scans (
  address text NOT NULL,
  token text NOT NULL,
  tessera text,
  followed boolean NOT NULL DEFAULT true,
  range jsonb NOT NULL,
  seen_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (address, token)
) WITH (fillfactor = 30);

-- balance: of the key, after the entry. A row of kind 'difference' is a change of the balance that no entry explains,
-- somewhere in the blocks of span.
CREATE TABLE statement_entries (
  address text COLLATE "C" NOT NULL,
  token text COLLATE "C" NOT NULL,
  block bigint NOT NULL,
  ordinal integer NOT NULL,
  block_hash text NOT NULL,
  time timestamptz NOT NULL,
  kind text NOT NULL,
  direction text NOT NULL,
  amount numeric NOT NULL,
  balance numeric NOT NULL,
  hash text,
  log_index integer,
  counterparty text,
  reference text,
  span int8range,
  PRIMARY KEY (address, token, block, ordinal)
);
CREATE INDEX statement_differences ON statement_entries USING gist (span) WHERE span IS NOT NULL;
${refuseIfClosed('announced_states events signed_hashes statement_entries statement_scans', 'INSERT OR UPDATE OR DELETE')}
-- Their rows are inserted one by one, and only together with another write that is refused.
${refuseIfClosed('event_checks event_outbox', 'UPDATE OR DELETE')}
`;
