/** The names that administrators give to users. A row outlives its user, whose payments still show the name. */
export const sql: string = `
CREATE TABLE user_names (
  organization text NOT NULL,
  issuer text NOT NULL,
  subject text NOT NULL,
  name text NOT NULL,
  PRIMARY KEY (organization, subject, issuer)
);
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON user_names
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();
`;
