/** Approval requests whose reference goes to the chain (docs/adr/0066). */
export const sql: string = `
-- True or null.
ALTER TABLE approvals ADD COLUMN send_reference boolean;
`;
