/** Events for the outcome of an approved call, and the role names that its requester wrote (ADR 0079). */

/** SQL: the outcome of the transaction `row`, or null. Only a party's node knows that of a private transaction. */
const outcomeOf = (row: string): string => `(CASE WHEN ${row}.status <> 'mined' THEN NULL
  WHEN ${row}.replaced_by IS NOT NULL THEN 'unconfirmed'
  ELSE (ARRAY['reverted', 'executed'])[1 + CASE WHEN ${row}.private_args IS NULL THEN ${row}.receipt_status ELSE ${row}.private_status END] END)`;

export const sql: string = `
ALTER TABLE approval_calls ADD COLUMN role_names text[];

-- The names are terms of a private call.
DO $$ BEGIN
  EXECUTE replace(pg_get_functiondef('erase_private_terms'::regproc), 'creation = NULL', 'creation = NULL, role_names = NULL');
END $$;

-- A transaction that loses its block loses its outcome too.
CREATE FUNCTION call_outcome_events() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF current_setting('quorum.loading', true) = 'on' THEN RETURN NULL; END IF;
  INSERT INTO event_outbox (type, address, subject, occurrence, data)
  SELECT 'call.' || coalesce(${outcomeOf('NEW')}, 'unconfirmed'), NEW.address, approval_id, NEW.id || '/' || NEW.reopenings,
    jsonb_build_object('transactionId', NEW.id, 'hash', NEW.hash, 'block', NEW.block_number)
  FROM approved_calls WHERE transaction_id = NEW.id;
  RETURN NULL;
END $$;
CREATE TRIGGER call_outcomes AFTER UPDATE ON transactions FOR EACH ROW
  WHEN (${outcomeOf('NEW')} IS DISTINCT FROM ${outcomeOf('OLD')}) EXECUTE FUNCTION call_outcome_events();
`;
