/** A daily total records the policies under which it was charged, so that it can follow their edits (policies/carry-over.ts). */
export const sql: string = `
ALTER TABLE policy_spending ADD COLUMN basis_hash text NOT NULL DEFAULT '', ADD COLUMN basis text, ADD COLUMN charged_at timestamptz,
  DROP CONSTRAINT policy_spending_pkey, ADD PRIMARY KEY (address, user_key, day, policy, basis_hash);
ALTER TABLE held_charges ADD COLUMN basis_hash text NOT NULL DEFAULT '';
`;
