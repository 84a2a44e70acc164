/** Users and their credentials. The HSM process encrypts every secret before it is stored. */
export const sql = `
CREATE TABLE organizations (
  name text PRIMARY KEY,
  -- counts the organization keys there were: a new one only when the organization begins anew
  key_version integer NOT NULL CHECK (key_version > 0),
  created_at timestamptz NOT NULL DEFAULT now()
);

-- PIN, label and serial of the account token under the organization key. pending: written before the token's PIN is changed,
-- so that no crash between token and database loses the PIN. archive: SoftHSM only, the token with this PIN, packed.
CREATE TABLE credentials (
  organization text NOT NULL REFERENCES organizations (name),
  version integer NOT NULL CHECK (version > 0),
  key_version integer NOT NULL,
  state text NOT NULL CHECK (state IN ('pending', 'active')),
  sealed text NOT NULL,
  archive text,
  created_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (organization, version)
);
CREATE UNIQUE INDEX credentials_one_of_a_state ON credentials (organization, state);

-- issuer and subject as in the user's tokens.
CREATE TABLE users (
  id uuid PRIMARY KEY,
  organization text NOT NULL REFERENCES organizations (name),
  issuer text NOT NULL,
  subject text NOT NULL,
  role text NOT NULL CHECK (role IN ('user', 'administrator')),
  state text NOT NULL CHECK (state IN ('invited', 'active', 'disabled')),
  created_at timestamptz NOT NULL DEFAULT now(),
  changed_at timestamptz NOT NULL DEFAULT now(),
  UNIQUE (organization, issuer, subject)
);

-- The organization key under a user's password.
CREATE TABLE wrapped_keys (
  user_id uuid PRIMARY KEY REFERENCES users (id) ON DELETE CASCADE,
  key_version integer NOT NULL,
  version integer NOT NULL CHECK (version > 0),
  kdf text NOT NULL CHECK (kdf = 'pbkdf2-sha256'),
  iterations integer NOT NULL CHECK (iterations > 0),
  salt text NOT NULL,
  sealed text NOT NULL,
  changed_at timestamptz NOT NULL DEFAULT now()
);

-- The organization key under a code that is used once. expires_ms: since 1970, bound to what is sealed.
CREATE TABLE invitations (
  user_id uuid PRIMARY KEY REFERENCES users (id) ON DELETE CASCADE,
  role text NOT NULL CHECK (role IN ('user', 'administrator')),
  code_hash text NOT NULL UNIQUE,
  key_version integer NOT NULL,
  sealed text NOT NULL,
  expires_ms bigint NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now()
);

-- The opened credential under a secret that the client alone has. resealing: the key of this session under the organization
-- key, by which a change of the PIN reaches open sessions.
CREATE TABLE sessions (
  id uuid PRIMARY KEY,
  secret_hash text NOT NULL UNIQUE,
  user_id uuid NOT NULL REFERENCES users (id) ON DELETE CASCADE,
  key_version integer NOT NULL,
  credential_version integer NOT NULL,
  sealed text NOT NULL,
  resealing text NOT NULL,
  expires_ms bigint NOT NULL,
  node text NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX sessions_user ON sessions (user_id);
CREATE INDEX sessions_expiry ON sessions (expires_ms);

-- Wrong passwords, by user and by address, counted for all sidecars together.
CREATE TABLE credential_failures (
  key text PRIMARY KEY,
  failures integer NOT NULL,
  last_at timestamptz NOT NULL,
  blocked_until timestamptz
);
CREATE INDEX credential_failures_age ON credential_failures (last_at);
`;
