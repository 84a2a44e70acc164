/** Distinguishes private transaction outcomes that a party node reported from those that any node reported. */
export const sql = `
-- The receipt's status as a node with the transaction's Tessera reported it; null: not asked yet. Gateways of earlier versions write
-- receipt_status from whichever node they ask, and a node without Tessera reports success for every private transaction.
ALTER TABLE transactions ADD COLUMN private_status smallint;

-- The ledger's private transactions before this block have the outcome that the organization's private state gives them. No row: none has.
CREATE TABLE ledger_private_outcomes (
  single boolean PRIMARY KEY DEFAULT true CHECK (single),
  next_block bigint NOT NULL
);
-- Null: a private transaction whose outcome is not known.
ALTER TABLE ledger_transactions ALTER COLUMN status DROP NOT NULL;
`;
