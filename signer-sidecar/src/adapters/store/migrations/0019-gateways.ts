/** Registers running gateways. Older gateways ignore the table, so failover checks do not wait for them. */
export const sql = `
-- The running gateways, and the database server that each has checked for lost transactions; see signing/nonces/failover.ts.
CREATE TABLE gateways (
  name text PRIMARY KEY,
  server text NOT NULL,
  checked_at timestamptz NOT NULL DEFAULT now(),
  seen_at timestamptz NOT NULL DEFAULT now()
);
`;
