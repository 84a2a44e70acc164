/** Anchors: transactions that carry the hash of an audit checkpoint. */
export const sql = `
CREATE TABLE audit_anchors (
  number bigint PRIMARY KEY,
  address text NOT NULL,
  -- absent while it is being sent; one that stays so was not sent, and a later checkpoint is anchored in its place
  transaction_hash text,
  created_at timestamptz NOT NULL DEFAULT now()
);
`;
