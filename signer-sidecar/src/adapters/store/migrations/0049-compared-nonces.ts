/** The records with which an account's nonces are compared with the chain. See features/database/nonce-comparison.ts. */
export const sql: string = `
-- compared: every lower nonce is explained by the records, or reported in missing_nonces. Null until the first comparison.
ALTER TABLE nonces ADD COLUMN compared bigint;
ALTER TABLE nonces DISABLE TRIGGER USER;
UPDATE nonces SET compared = next;
ALTER TABLE nonces ENABLE TRIGGER USER;

-- The nonces of the signatures in signed_hashes. hash: null if only the audit log has the signature.
CREATE TABLE signed_nonces (address text NOT NULL, nonce bigint NOT NULL, hash text);
CREATE INDEX signed_nonces_by_nonce ON signed_nonces (address, nonce);

INSERT INTO signed_nonces
SELECT t.address, t.nonce, h.hash FROM signed_hashes h JOIN transactions t ON t.id = h.transaction_id WHERE t.status <> 'mined';

-- An entry is canonical JSON. It is matched as text, because Postgres cannot parse the NUL that a user's text may contain.
INSERT INTO signed_nonces
SELECT DISTINCT address, nonce, NULL::text FROM (
  SELECT substring(entry FROM '"account":"(0x[0-9a-f]{40})"') AS address,
    substring(entry FROM '"kind":"transaction","nonce":([0-9]{1,18})[,}]')::bigint AS nonce
  FROM audit WHERE entry LIKE '%"method":"eth_signTransaction"%' AND entry LIKE '%"result":"allowed"%') AS signed
WHERE address IS NOT NULL AND nonce >= coalesce((SELECT next FROM nonces n WHERE n.address = signed.address), 0)
  AND NOT EXISTS (SELECT FROM signed_transfers s WHERE s.address = signed.address AND s.nonce = signed.nonce);

CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON signed_nonces
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();
`;
