export const sql = `
-- Wei signed for under a policy, by day; user_key is empty for all users together. Written while the account's row in
-- nonces is locked.
CREATE TABLE policy_spending (
  address text NOT NULL REFERENCES accounts (address),
  policy text NOT NULL,
  day text NOT NULL,
  user_key text NOT NULL,
  spent numeric(100) NOT NULL CHECK (spent >= 0),
  PRIMARY KEY (address, policy, day, user_key)
);

-- Only of transactions that take something: native is value and fees at most, in wei; amount is in base units of a token.
CREATE TABLE transaction_amounts (
  transaction_id uuid PRIMARY KEY,
  address text NOT NULL,
  nonce bigint NOT NULL,
  native numeric(100) NOT NULL,
  token text NOT NULL,
  amount numeric(100) NOT NULL
);
CREATE INDEX transaction_amounts_account ON transaction_amounts (address, nonce);
`;
