/** Erases the terms of a private request once no decision needs them (ADR 0087). */

/** SQL: the SHA-256 of a text, for records that only compare it. Whoever guesses the text can confirm the guess. */
export const fingerprint = (text: string): string => `encode(sha256(convert_to(${text}, 'UTF8')), 'hex')`;

/** SQL: the transactions `t` of request `a`. */
const SENT = `SELECT FROM (SELECT transaction_id FROM payments WHERE approval_id = a.id
  UNION ALL SELECT transaction_id FROM approved_calls WHERE approval_id = a.id) AS p,
  LATERAL (SELECT status FROM transactions WHERE id = p.transaction_id OFFSET 0) AS t`;

/** SQL: request `a` cannot be signed again. A signed transfer or call is pending again if its transaction fails. */
const IS_OVER = `CASE WHEN closed IS NOT NULL OR expires_at <= clock_timestamp() THEN true
  WHEN kind <> 'file' THEN EXISTS (${SENT} WHERE status = 'mined')
  WHEN has_unsigned_rows(a.id) THEN false ELSE NOT EXISTS (${SENT} WHERE status IN ('signed', 'sent')) END`;

/** SQL: a list of a file's totals without their amounts. */
const withoutAmounts = (totals: string): string =>
  `(SELECT coalesce(jsonb_agg(total - 'amount' - 'amountText'), '[]') FROM jsonb_array_elements(${totals}) AS total)`;

/** SQL: no policy version has had the setting. Erasing cannot be undone, so a setting that was turned off again counts. */
const neverHad = (setting: string): string =>
  `NOT EXISTS (SELECT FROM policies WHERE strpos(document, '"${setting}":true') > 0)`;

/** Without its triggers, a table changes in a closed database too, and writes no events. */
const triggers = (state: 'DISABLE' | 'ENABLE'): string =>
  `approval_calls approval_files approval_requests approval_rows approval_runs approval_warnings event_outbox events
    payments rejected_payments transactions`.replace(/\w+/g, `ALTER TABLE $& ${state} TRIGGER USER;`);

/** Each EXISTS spares a signer without such rows a scan of its events. */
const scrubEvents = (table: string): string => `
UPDATE ${table} SET data = data - 'reason' || jsonb_build_object(
  'paid', ${withoutAmounts("data -> 'paid'")}, 'unconfirmed', ${withoutAmounts("data -> 'unconfirmed'")})
WHERE EXISTS (SELECT FROM approval_requests WHERE kind = 'file' AND terms <> 'kept')
  AND data ? 'progress' AND subject IN (SELECT id FROM approval_requests WHERE terms <> 'kept');
UPDATE ${table} SET data = data || '{"reason": "execution reverted"}'
WHERE EXISTS (SELECT FROM transactions WHERE status = 'failed' AND error = 'execution reverted')
  AND type = 'payment.failed' AND starts_with(data ->> 'reason', 'execution reverted');`;

export const sql: string = `
${triggers('DISABLE')}

-- terms: kept for a public request, and for a private one that spec.audit records. Otherwise temporary, and then erased.
ALTER TABLE approval_requests ADD COLUMN terms text NOT NULL DEFAULT 'kept' CHECK (terms IN ('kept', 'temporary', 'erased')),
  ALTER amount DROP NOT NULL, DROP CONSTRAINT approval_requests_kind,
  ADD CONSTRAINT approval_requests_kind CHECK (kind IN ('transfer', 'mint', 'file', 'call')
    AND (amount IS NULL) = (terms = 'erased') AND (recipient IS NULL) = (terms = 'erased' OR kind IN ('file', 'call')));
CREATE INDEX approvals_temporary ON approval_requests (id) WHERE terms = 'temporary';
ALTER TABLE approval_calls ALTER data DROP NOT NULL, ALTER rejection_key DROP NOT NULL;
ALTER TABLE approval_rows ALTER recipient DROP NOT NULL, ALTER amount DROP NOT NULL, ALTER reference DROP NOT NULL;
CREATE INDEX rejected_payments_request ON rejected_payments (approval_id);

-- When a user last signed a payment to a named payee without a record of its recipient. It names no payment.
-- payee: the fingerprint of the address. issuer and subject: empty for an approved payment.
CREATE TABLE paid_payees (
  payee text NOT NULL,
  policy_version text NOT NULL,
  issuer text NOT NULL,
  subject text NOT NULL,
  paid_at timestamptz NOT NULL,
  PRIMARY KEY (payee, policy_version, issuer, subject)
);

-- The only place that erases a request's terms. Returns the number of requests, and writes nothing if there is none.
CREATE FUNCTION erase_private_terms(most integer) RETURNS integer LANGUAGE plpgsql SET jit = off AS $$
DECLARE ids uuid[] := ARRAY(
  SELECT id FROM approval_requests a WHERE terms = 'temporary' AND ${IS_OVER} LIMIT most FOR UPDATE SKIP LOCKED);
BEGIN
  IF ids = '{}' THEN RETURN 0; END IF;
  UPDATE rejected_payments SET recipient = ${fingerprint('recipient')}, key = ${fingerprint('key')} WHERE approval_id = ANY (ids);
  -- A rejection stays with a recipient until a later request pays them. That payment names no recipient.
  UPDATE rejected_payments r SET recipient = '' FROM (
    SELECT created_at, coalesce(a.recipient, rejection_key, f.recipient) AS recipient FROM approval_requests a
      LEFT JOIN approval_calls c ON c.approval_id = a.id LEFT JOIN approval_rows f ON f.approval_id = a.id AND f.signed
    WHERE id = ANY (ids) AND EXISTS (SELECT FROM payments WHERE approval_id = a.id)) AS paid
  WHERE r.recipient = ANY (ARRAY[paid.recipient, ${fingerprint('paid.recipient')}]) AND rejected_at < paid.created_at;
  UPDATE approval_requests SET terms = 'erased', recipient = NULL, amount = NULL, reference = NULL, private_args = NULL
  WHERE id = ANY (ids);
  UPDATE approval_calls SET data = NULL, creation = NULL, rejection_key = NULL WHERE approval_id = ANY (ids);
  UPDATE approval_files SET summary = jsonb_build_object('totals', ${withoutAmounts("summary -> 'totals'")})
  WHERE approval_id = ANY (ids);
  -- The reference of a signed row leads to its payment, which has it too.
  UPDATE approval_rows SET recipient = NULL, amount = NULL, key = approval_id || '/' || line,
    reference = CASE WHEN signed THEN reference END WHERE approval_id = ANY (ids);
  UPDATE approval_runs SET problem = NULL WHERE approval_id = ANY (ids);
  DELETE FROM approval_warnings WHERE approval_id = ANY (ids);
  RETURN cardinality(ids);
END $$;

UPDATE approval_requests SET terms = 'temporary' WHERE private_args IS NOT NULL
  AND CASE kind WHEN 'call' THEN ${neverHad('recordPrivateCalls')} ELSE ${neverHad('recordPrivateTransfers')} END;

-- Earlier releases copied the terms of an approved payment to its record.
WITH copied AS (
  SELECT transaction_id, p.recipient FROM payments p JOIN approval_requests a ON a.id = p.approval_id
  WHERE terms = 'temporary' AND ${neverHad('recordPrivateTransfers')}),
erased AS (UPDATE payments SET recipient = NULL, amount = NULL WHERE transaction_id IN (SELECT transaction_id FROM copied))
INSERT INTO paid_payees SELECT ${fingerprint('recipient')}, policy_version, '', '', paid_at FROM (
  SELECT recipient, policy_version, max(created_at) AS paid_at FROM copied JOIN transactions t ON t.id = transaction_id
  WHERE status NOT IN ('failed', 'replaced') GROUP BY recipient, policy_version) AS paid
WHERE EXISTS (SELECT FROM policies WHERE hash = policy_version AND strpos(lower(document), recipient) > 0);

SELECT erase_private_terms(NULL);

-- A node that simulates a private transaction quotes the contract's revert reason.
UPDATE transactions SET error = 'execution reverted'
WHERE status = 'failed' AND private_args IS NOT NULL AND starts_with(error, 'execution reverted');
${scrubEvents('events')}
${scrubEvents('event_outbox')}

${triggers('ENABLE')}
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON paid_payees
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();
`;
