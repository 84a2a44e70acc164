/** Older gateways ignore the column, and go on counting every wrong password. */
export const sql = `
-- Fingerprints of the user's latest wrong passwords, newest first; see credentials/throttle.ts.
ALTER TABLE credential_failures ADD COLUMN fingerprints text[];
`;
