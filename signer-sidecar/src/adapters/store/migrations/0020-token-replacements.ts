/** One row per declared replacement of an HSM token, so that only one gateway audits it. */
export const sql: string = `
-- id: SHA-256 of the declaration and the new serials. proven: every account key has signed on the new token.
CREATE TABLE token_replacements (
  organization text NOT NULL,
  id text NOT NULL,
  proven boolean NOT NULL DEFAULT false,
  PRIMARY KEY (organization, id)
);
`;
