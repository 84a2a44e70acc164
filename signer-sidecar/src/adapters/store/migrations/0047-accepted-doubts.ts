/** The reasons of the doubts that the requester or an approver of a request has accepted. */
export const sql: string = `
ALTER TABLE approval_requests ADD COLUMN accepted_doubts text[] NOT NULL DEFAULT '{}';
`;
