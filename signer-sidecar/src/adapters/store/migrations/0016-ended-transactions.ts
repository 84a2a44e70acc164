/** Finds transactions that were given up, by their nonces and by the idempotency keys of their requests. */
export const sql = `
-- What was given up leaves idempotency_keys, where sidecars of older versions take it for sent. Here its request finds it all the same.
ALTER TABLE transactions ADD COLUMN idempotency_key text;
`;
