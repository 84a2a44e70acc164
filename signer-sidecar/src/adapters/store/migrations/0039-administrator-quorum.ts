import { REVOKED_VOTE } from './0027-removed-users.ts';

const closable = (
  table: string,
): string => `CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON ${table}
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();`;

/** The recorded configuration, the administrator quorum and its changes (ADR 0074). */
export const sql: string = `
-- times: when a gateway loaded each part of the document.
CREATE TABLE declared_configurations (
  organization text NOT NULL,
  signer text NOT NULL,
  version text NOT NULL,
  document text NOT NULL,
  times text NOT NULL,
  PRIMARY KEY (organization, signer)
);

-- database, signers: where the quorum has accepted that signing happens. document: the confirmed configuration.
CREATE TABLE administrator_quorums (
  organization text PRIMARY KEY,
  record jsonb NOT NULL,
  database text NOT NULL,
  signers text[] NOT NULL,
  document text NOT NULL
);

-- Apart from approvals, where older gateways would take a change for a payment. due_at, served_at: for a recovery.
CREATE TABLE changes (
  id uuid PRIMARY KEY,
  organization text NOT NULL,
  signer text NOT NULL,
  database text NOT NULL,
  kind text NOT NULL,
  terms text NOT NULL,
  description text NOT NULL,
  issuer text NOT NULL,
  subject text NOT NULL,
  required_count integer NOT NULL,
  created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  expires_at timestamptz NOT NULL,
  due_at timestamptz,
  served_at timestamptz NOT NULL DEFAULT now(),
  closed text CHECK (closed IN ('applied', 'rejected', 'withdrawn')),
  closed_by_issuer text,
  closed_by_subject text,
  reason text
);
CREATE INDEX changes_expiry ON changes (expires_at);
${['declared_configurations', 'administrator_quorums', 'changes'].map(closable).join('\n')}

ALTER TABLE approval_votes DROP CONSTRAINT approval_votes_approval_id_fkey;
CREATE OR REPLACE FUNCTION revoke_votes() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE voter uuid := to_jsonb(OLD) ->> TG_ARGV[0];
BEGIN
  UPDATE approval_votes v SET user_id = '${REVOKED_VOTE}'
  FROM (SELECT id, closed, expires_at FROM approvals UNION ALL SELECT id, closed, expires_at FROM changes) a
  WHERE a.id = v.approval_id AND a.closed IS NULL AND a.expires_at > now() AND v.user_id = voter;
  RETURN NULL;
END $$;

ALTER TABLE credentials ADD COLUMN random boolean;

-- An invitation of an older gateway names no inviter, so it ends when any administrator is removed.
ALTER TABLE invitations ADD COLUMN invited_by uuid;
CREATE FUNCTION revoke_invitations() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  DELETE FROM invitations WHERE OLD.id IN (user_id, invited_by) OR (invited_by IS NULL AND OLD.role = 'administrator');
  RETURN NULL;
END $$;
CREATE TRIGGER users_revoke_invitations AFTER UPDATE ON users
  FOR EACH ROW WHEN (NEW.state = 'disabled' OR OLD.role <> NEW.role) EXECUTE FUNCTION revoke_invitations();
CREATE TRIGGER deleted_users_revoke_invitations AFTER DELETE ON users
  FOR EACH ROW EXECUTE FUNCTION revoke_invitations();
`;
