/** Records whether a background loop, and not only the request, may have submitted a transaction. */
export const sql = `
-- True once somebody beside its request may have brought it to a node: a refusal that the request is told says nothing of that one.
ALTER TABLE transactions ADD COLUMN followed boolean NOT NULL DEFAULT false;
`;
