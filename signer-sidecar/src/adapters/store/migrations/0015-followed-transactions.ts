/** Records whether only the request submits a transaction, or the background loops for unfinished transactions too. */
export const sql = `
-- True once somebody beside its request may have brought it to a node: a refusal that the request is told says nothing of that one.
ALTER TABLE transactions ADD COLUMN followed boolean NOT NULL DEFAULT false;
`;
