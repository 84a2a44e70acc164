/** SQL: the payments of the approval requests `a` that meet the condition, with a file's unsigned rows in place of the file. */
const contentOfRequests = (condition: string): string => `
  SELECT a.id, a.created_at, recipient, reference_key(reference) COLLATE "C" AS key, NULL::integer AS line FROM approvals a
  WHERE ${condition} AND NOT EXISTS (SELECT 1 FROM approval_files WHERE approval_id = a.id)
  UNION ALL SELECT a.id, a.created_at, r.recipient, key, line FROM approvals a JOIN approval_rows r ON r.approval_id = a.id
  WHERE ${condition} AND NOT signed`;

/** The facts that administrators and approvers see when they review (ADR 0074). Older gateways write none of them. */
export const sql: string = `
-- outline: the summary, and the groups of the description's lines. content: hashes of the parts that a veto stays with.
ALTER TABLE changes ADD COLUMN outline text, ADD COLUMN content text[], ADD COLUMN closed_at timestamptz;

-- Freezes of an account that was already frozen. They end with the first freeze.
CREATE TABLE later_freezes (
  address text NOT NULL REFERENCES freezes (address) ON DELETE CASCADE,
  issuer text NOT NULL,
  subject text NOT NULL,
  reason text,
  created_at timestamptz NOT NULL DEFAULT clock_timestamp()
);
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON later_freezes
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();

-- key: reference_key(reference). rejected_at: for a rejection before this migration, the time of the request.
CREATE TABLE rejected_payments (
  approval_id uuid NOT NULL,
  recipient text NOT NULL,
  key text COLLATE "C",
  rejected_at timestamptz NOT NULL
);
INSERT INTO rejected_payments SELECT id, recipient, key, created_at FROM (${contentOfRequests("a.closed = 'rejected'")}) AS content;
CREATE INDEX rejected_payments_recipient ON rejected_payments (recipient);
CREATE INDEX rejected_payments_key ON rejected_payments (key);
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON rejected_payments
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();

ALTER TABLE user_names ADD COLUMN former text[];

-- known_by: the user who supplied the PIN. fixed: the token has refused to replace the PIN with a random one.
ALTER TABLE credentials ADD COLUMN known_by jsonb, ADD COLUMN fixed boolean;
`;
