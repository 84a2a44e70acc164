/** Indexes for finding abandoned transactions by nonce and by idempotency key. */
export const sql = `
-- What was given up leaves idempotency_keys, where sidecars of older versions take it for sent. Here its request finds it all the same.
ALTER TABLE transactions ADD COLUMN idempotency_key text;
`;
