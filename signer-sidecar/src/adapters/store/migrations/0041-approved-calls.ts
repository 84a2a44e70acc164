/** Contract calls that wait for approval (ADR 0079). Their row in `approvals` has a token that is no address. */
export const sql: string = `
-- contract: null for a creation. creation: the code's length and the constructor's types.
CREATE TABLE approval_calls (approval_id uuid PRIMARY KEY, contract text, data text NOT NULL, creation jsonb);

-- Links a transaction to its request, as a row in payments does. A call must not be listed as a payment.
CREATE TABLE approved_calls (transaction_id uuid PRIMARY KEY, approval_id uuid NOT NULL, approvers jsonb NOT NULL);
CREATE INDEX approved_calls_request ON approved_calls (approval_id);

CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON approval_calls
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON approved_calls
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();

-- Released readers take every approval event for a payment.
CREATE FUNCTION name_call_event() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF EXISTS (SELECT FROM approvals WHERE id = NEW.subject AND token = 'call:') THEN
    NEW.type := 'call.' || split_part(NEW.type, '.', 2);
  END IF;
  RETURN NEW;
END $$;
CREATE TRIGGER name_call_event BEFORE INSERT ON event_outbox
  FOR EACH ROW WHEN (NEW.type LIKE 'approval.%') EXECUTE FUNCTION name_call_event();

CREATE FUNCTION approved_calls_events() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF current_setting('quorum.loading', true) = 'on' THEN RETURN NULL; END IF;
  IF TG_TABLE_NAME = 'transactions' THEN
    INSERT INTO event_checks (kind, subject) SELECT 'approval', approval_id FROM approved_calls WHERE transaction_id = NEW.id;
  ELSE
    PERFORM announce_approval(NEW.approval_id, 'signed', NEW.transaction_id)
    FROM transactions WHERE id = NEW.transaction_id AND status <> 'failed';
  END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER events AFTER INSERT ON approved_calls FOR EACH ROW EXECUTE FUNCTION approved_calls_events();
CREATE TRIGGER call_events AFTER UPDATE ON transactions FOR EACH ROW
  WHEN (NEW.status <> OLD.status AND ARRAY[NEW.status, OLD.status] && '{failed,replaced}')
  EXECUTE FUNCTION approved_calls_events();

-- As in migration 0032, except that a call's request can reopen too.
CREATE OR REPLACE FUNCTION announce_state(request uuid, entered text, payment uuid) RETURNS void LANGUAGE sql AS $$
  WITH changed AS (
    INSERT INTO announced_states AS s VALUES (request, entered)
    ON CONFLICT (subject) DO UPDATE SET state = entered WHERE s.state <> entered RETURNING 1)
  INSERT INTO event_outbox (type, address, subject, data)
  SELECT 'approval.' || replace(entered, 'pending', 'reopened'), address, id, CASE WHEN entered = closed
    THEN jsonb_build_object('reason', reason, 'by', jsonb_build_object('issuer', closed_by_issuer, 'subject', closed_by_subject))
    ELSE jsonb_build_object('transactionId', payment) END
  FROM approvals, changed WHERE id = request AND (entered <> 'pending'
    OR EXISTS (SELECT FROM payments WHERE approval_id = id) OR EXISTS (SELECT FROM approved_calls WHERE approval_id = id))
$$;
`;
