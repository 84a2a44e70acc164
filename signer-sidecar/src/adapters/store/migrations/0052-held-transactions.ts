import { journaled } from './0051-stops.ts';

/** Records which signed transactions no gateway has sent, so that a freeze can keep them and they can be cancelled (ADR 0046). */
export const sql: string = `
-- held_from: while it is below next, no gateway sends a transaction with this nonce or a later one.
-- held_on: the server and the copy of this table on which the hold began. On another, a release may have been lost.
ALTER TABLE nonces ADD COLUMN held_from bigint, ADD COLUMN held_on text;

-- Set for a failed transaction that was cancelled while it was held. With followed, a node may have it all the same.
ALTER TABLE transactions ADD COLUMN cancelled_at timestamptz;
${journaled('held', 'UPDATE OF cancelled_at ON transactions FOR EACH ROW', 'id', 'cancellation, cancelled_at')}

-- The part of policy_spending that a held transaction gets back if it is cancelled.
CREATE TABLE held_charges (
  transaction_id uuid NOT NULL,
  policy text NOT NULL,
  day text NOT NULL,
  user_key text NOT NULL,
  amount numeric(100) NOT NULL
);
CREATE INDEX held_charges_transaction ON held_charges (transaction_id);
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON held_charges
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();
`;
