/** The times and keys by which the lists of payments and approval requests are indexed (adapters/store/list-indexes.ts). */

/** A function keeps its plans, which may have been made for empty tables. */
const USE_INDEXES = 'SET enable_seqscan = off SET jit = off';

/** Without its triggers, a table changes in a closed database too. */
const triggers = (state: 'DISABLE' | 'ENABLE'): string => `ALTER TABLE approval_requests ${state} TRIGGER USER;`;

const approversOf = (payment: string): string =>
  `SELECT DISTINCT approver ->> 'subject', ${payment}.signed_at, ${payment}.transaction_id
   FROM jsonb_array_elements(${payment}.approvers) AS approver`;

export const sql: string = `
-- signed_at: the transaction's created_at. requested_at: the request's created_at.
-- ALTER TYPE writes a table and its indexes once, which is several times faster than an UPDATE. It allows no subquery.
CREATE FUNCTION time_of_signing(uuid) RETURNS timestamptz STABLE LANGUAGE plpgsql AS $$
DECLARE at timestamptz;
BEGIN
  SELECT created_at INTO at FROM transactions WHERE id = $1;
  IF NOT FOUND THEN SELECT created_at INTO at FROM signed_transfers WHERE id = $1; END IF;
  RETURN coalesce(at, now());
END $$;
CREATE FUNCTION time_of_request(uuid) RETURNS timestamptz STABLE LANGUAGE plpgsql AS $$
DECLARE at timestamptz;
BEGIN
  SELECT created_at INTO at FROM approval_requests WHERE id = $1;
  RETURN at;
END $$;
DROP INDEX payments_recipient, approvals_newest;
ALTER TABLE payments ADD COLUMN signed_at timestamptz NOT NULL DEFAULT now();
ALTER TABLE payments ALTER signed_at TYPE timestamptz USING time_of_signing(transaction_id);
CREATE INDEX payments_recipient ON payments (recipient, signed_at);
ALTER TABLE approval_votes ADD COLUMN requested_at timestamptz;
ALTER TABLE approval_votes ALTER requested_at TYPE timestamptz USING time_of_request(approval_id);
DROP FUNCTION time_of_signing, time_of_request;

CREATE FUNCTION date_vote() RETURNS trigger LANGUAGE plpgsql ${USE_INDEXES} AS $$
BEGIN
  SELECT created_at INTO NEW.requested_at FROM approval_requests WHERE id = NEW.approval_id;
  RETURN NEW;
END $$;
CREATE TRIGGER date_vote BEFORE INSERT ON approval_votes FOR EACH ROW WHEN (NEW.requested_at IS NULL) EXECUTE FUNCTION date_vote();

-- One row per approver of a payment.
CREATE TABLE payment_approvers (subject text COLLATE "C" NOT NULL, signed_at timestamptz NOT NULL, transaction_id uuid NOT NULL);
INSERT INTO payment_approvers SELECT listed.* FROM payments p, LATERAL (${approversOf('p')}) AS listed WHERE approvers IS NOT NULL;
ALTER TABLE payment_approvers ADD PRIMARY KEY (subject, signed_at, transaction_id);
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON payment_approvers
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();

-- False only for a request that is signed, so that an index can leave it out. True says nothing.
-- Existing rows keep the first default without being written.
ALTER TABLE approval_requests ADD COLUMN may_be_unsigned boolean NOT NULL DEFAULT false;
ALTER TABLE approval_requests ALTER may_be_unsigned SET DEFAULT true;
${triggers('DISABLE')}
UPDATE approval_requests SET may_be_unsigned = true WHERE id = ANY (ARRAY(
  (SELECT id FROM approval_requests EXCEPT
   SELECT approval_id FROM (SELECT transaction_id, approval_id FROM payments WHERE approval_id IS NOT NULL
     UNION ALL SELECT transaction_id, approval_id FROM approved_calls) AS p
   JOIN transactions t ON t.id = p.transaction_id WHERE t.status NOT IN ('failed', 'replaced'))
  UNION ALL SELECT DISTINCT approval_id FROM approval_rows WHERE NOT signed));
${triggers('ENABLE')}

-- A dump has the results of this trigger.
CREATE FUNCTION record_approved() RETURNS trigger LANGUAGE plpgsql ${USE_INDEXES} AS $$
BEGIN
  IF current_setting('quorum.loading', true) = 'on' THEN RETURN NULL; END IF;
  IF TG_TABLE_NAME = 'payments' THEN INSERT INTO payment_approvers ${approversOf('NEW')}; END IF;
  IF NOT has_unsigned_rows(NEW.approval_id)
    AND (SELECT status NOT IN ('failed', 'replaced') FROM transactions WHERE id = NEW.transaction_id)
  THEN UPDATE approval_requests SET may_be_unsigned = false WHERE id = NEW.approval_id; END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER record_approved AFTER INSERT ON payments FOR EACH ROW WHEN (NEW.approval_id IS NOT NULL) EXECUTE FUNCTION record_approved();
CREATE TRIGGER record_approved AFTER INSERT ON approved_calls FOR EACH ROW EXECUTE FUNCTION record_approved();

CREATE FUNCTION record_unsigned() RETURNS trigger LANGUAGE plpgsql ${USE_INDEXES} AS $$
BEGIN
  UPDATE approval_requests SET may_be_unsigned = true WHERE NOT may_be_unsigned AND kind <> 'file' AND id = coalesce(
    (SELECT approval_id FROM payments WHERE transaction_id = NEW.id), (SELECT approval_id FROM approved_calls WHERE transaction_id = NEW.id));
  RETURN NULL;
END $$;
CREATE TRIGGER record_unsigned AFTER UPDATE OF status ON transactions FOR EACH ROW
  WHEN (NEW.status IN ('failed', 'replaced') AND NEW.status <> OLD.status) EXECUTE FUNCTION record_unsigned();

-- Equal for the requests that the same rules of any policy apply to. A hash, because many roles would not fit into an index.
CREATE FUNCTION approval_class(policy text, kind text, token text, amount numeric, roles text[]) RETURNS text
IMMUTABLE PARALLEL SAFE LANGUAGE plpgsql AS $$
BEGIN RETURN left(encode(sha256(convert_to(ROW(policy, kind, token, amount > 0, roles)::text, 'UTF8')), 'hex'), 32); END $$;

-- The three characters from each position of a reference on, with ASCII in lower case. Needs no extension, unlike pg_trgm.
CREATE FUNCTION reference_trigrams(text) RETURNS tsvector IMMUTABLE STRICT PARALLEL SAFE LANGUAGE plpgsql AS $$
DECLARE
  folded text := lower($1 COLLATE "C");
  trigrams text[] := '{}';
BEGIN
  FOR at IN 1..length(folded) LOOP trigrams[at] := substr(folded, at, 3); END LOOP;
  RETURN array_to_tsvector(trigrams);
END $$;
`;
