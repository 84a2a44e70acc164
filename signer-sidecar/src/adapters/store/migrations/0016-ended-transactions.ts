/** Keeps the idempotency key of an abandoned transaction, so that a repeated request still finds it. */
export const sql = `
-- What was given up leaves idempotency_keys, where sidecars of older versions take it for sent. Here its request finds it all the same.
ALTER TABLE transactions ADD COLUMN idempotency_key text;
`;
