import { journaled } from './0051-stops.ts';

/** The administrators' last known permission (users/admin-scopes.ts), and demotions that survive a failover. */
export const sql: string = `
-- Not columns of users, because a write of a user on a new primary would keep a lost stop of that user from being restored.
-- is_granted: whether the latest token had signer:admin. client, granted_until: of the tokens that had it.
CREATE TABLE admin_scopes (
  user_id uuid PRIMARY KEY REFERENCES users (id) ON DELETE CASCADE,
  is_granted boolean NOT NULL,
  client text,
  granted_until timestamptz
);
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON admin_scopes
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();

-- The longer key gives the role an entry of its own, which no other change of the user replaces.
${journaled('role', 'UPDATE ON users FOR EACH ROW WHEN (OLD.role <> NEW.role)', 'id, organization', 'role')}
`;
