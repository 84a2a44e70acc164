/**
 * Approval requests whose reference goes to the chain (docs/adr/0066). This is no column of `approvals`, because released
 * gateways prepare `SELECT a.*` on that table, and Postgres refuses a prepared statement whose columns have changed.
 */
export const sql: string = `
CREATE TABLE sent_references (approval_id uuid PRIMARY KEY);
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON sent_references
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();
`;
