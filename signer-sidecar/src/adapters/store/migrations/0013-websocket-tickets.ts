/** Tickets that authenticate WebSocket clients that cannot set a header. */
export const sql = `
-- issuer, subject and scopes (separated by spaces) as in the token that asked for it. user_id: absent for who has a token and is not
-- enrolled. session_id: of the session that was shown with the token. A ticket ends with either. expires_ms: since 1970.
CREATE TABLE websocket_tickets (
  ticket_hash text PRIMARY KEY,
  organization text NOT NULL,
  issuer text NOT NULL,
  subject text NOT NULL,
  scopes text NOT NULL,
  user_id uuid REFERENCES users (id) ON DELETE CASCADE,
  session_id uuid REFERENCES sessions (id) ON DELETE CASCADE,
  expires_ms bigint NOT NULL
);
CREATE INDEX websocket_tickets_owner ON websocket_tickets (organization, issuer, subject);
CREATE INDEX websocket_tickets_user ON websocket_tickets (user_id);
CREATE INDEX websocket_tickets_session ON websocket_tickets (session_id);
CREATE INDEX websocket_tickets_expiry ON websocket_tickets (expires_ms);
`;
