/** Policy versions, so that an audit entry can be traced to the rule that allowed it. */
export const sql = `
-- Every list of policies that was in force at a door. hash: SHA-256 of document, canonical JSON.
CREATE TABLE policies (
  organization text NOT NULL,
  hash text NOT NULL,
  document text NOT NULL,
  first_used_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (organization, hash)
);
`;
