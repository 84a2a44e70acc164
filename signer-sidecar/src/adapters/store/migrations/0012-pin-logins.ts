export const sql = `
-- A PIN that a sidecar is showing to its token now, or that the token has refused: it is not shown again, so that the token does not
-- lock. pin: a hash of token and PIN under a key that is not in this database. at: when it was shown, or refused.
CREATE TABLE pin_logins (
  pin text PRIMARY KEY,
  refused boolean NOT NULL,
  at timestamptz NOT NULL
);
`;
