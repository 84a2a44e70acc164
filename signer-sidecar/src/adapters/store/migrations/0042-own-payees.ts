/** The payees that an organization keeps itself, and their proposals (ADR 0080). */
export const sql: string = `
-- document: a JSON list of names and addresses. version: its hash.
CREATE TABLE own_payees (organization text PRIMARY KEY, version text NOT NULL, document text NOT NULL);
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON own_payees
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();

-- A proposal's edits. Its terms have only their hash, because gateways poll the terms of waiting changes.
ALTER TABLE changes ADD COLUMN edits text;
`;
