/** Finds a private contract's creation and senders in the ledger. A partitioned table cannot be indexed concurrently. */
export const sql = `
CREATE INDEX ledger_private_creations ON ledger_transactions (contract) WHERE kind = 'private' AND contract IS NOT NULL;
CREATE INDEX ledger_private_senders ON ledger_transactions ("to", "from", block) WHERE kind = 'private' AND status = 1;
`;
