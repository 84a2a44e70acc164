export const sql = `
-- owner: issuer and subject as a JSON array. definition and progress: JSON, see domain/filters/filter.ts. version: counts the changes of
-- progress. polled_ms: since 1970.
CREATE TABLE filters (
  id text PRIMARY KEY,
  organization text NOT NULL,
  owner text NOT NULL,
  kind text NOT NULL,
  definition text NOT NULL,
  progress text NOT NULL,
  version integer NOT NULL,
  polled_ms bigint NOT NULL
);
CREATE INDEX filters_owner ON filters (organization, owner);
`;
