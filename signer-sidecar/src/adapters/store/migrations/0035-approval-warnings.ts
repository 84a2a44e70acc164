/** SQL: the digits of a reference that survive most retyping. Part of the index `payments_terms`. */
export const digitsOf = (reference: string): string => `regexp_replace(${reference}, '[^1-9]+', '', 'g')`;

/** `warning` is JSON. */
export const sql: string = `
CREATE TABLE approval_warnings (approval_id uuid, n integer, warning text NOT NULL, PRIMARY KEY (approval_id, n));
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON approval_warnings
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();
`;
