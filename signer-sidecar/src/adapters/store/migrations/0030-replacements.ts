/** Transactions that another one replaced (docs/adr/0064), and the unit in which a payment was made. */
export const sql: string = `
-- Waits for running signatures first, as in migration 0029.
LOCK TABLE nonces IN EXCLUSIVE MODE;

-- earlier_hashes: of the same call at other gas prices.
-- cancellation: signed bytes of an empty transaction with the same nonce, which are sent instead of raw.
-- replaced_by: hash of a different transaction that took the nonce, or empty if no node could supply it. With status
-- mined, that transaction may have made the payment, so gateways of every release keep the key and the reference.
-- policy: name of the policy that allowed the transaction.
ALTER TABLE transactions ADD COLUMN earlier_hashes text[], ADD COLUMN cancellation text, ADD COLUMN replaced_by text,
  ADD COLUMN policy text;

-- The token's decimals and symbol at the time of signing.
ALTER TABLE payments ADD COLUMN unit jsonb;

-- The newest migration that the gateway knows. Valid only while migration_seen_at equals seen_at, because an older
-- gateway with the same name renews only seen_at.
ALTER TABLE gateways ADD COLUMN migration integer, ADD COLUMN migration_seen_at timestamptz;
`;
