-- Runs in H2, on a COPY of Tessera's database. Writes three CSV files to the current directory.
-- Guide: docs/import-tessera.md

-- Databases of older Tessera releases lack these.
ALTER TABLE encrypted_transaction ADD COLUMN IF NOT EXISTS payload_codec VARCHAR(50);
CREATE TABLE IF NOT EXISTS privacy_group (id VARBINARY, lookup_id VARBINARY, data VARBINARY, timestamp BIGINT);

-- Binary columns are written in the hex format of Postgres. H2 2.x would otherwise write them as text and lose bytes.
CALL CSVWRITE('encrypted_transaction.csv', $$
  SELECT '\x' || RAWTOHEX(hash) AS hash,
         '\x' || RAWTOHEX(encoded_payload) AS encoded_payload,
         payload_codec,
         timestamp
  FROM encrypted_transaction $$);

CALL CSVWRITE('encrypted_raw_transaction.csv', $$
  SELECT '\x' || RAWTOHEX(hash) AS hash,
         '\x' || RAWTOHEX(encrypted_payload) AS encrypted_payload,
         '\x' || RAWTOHEX(encrypted_key) AS encrypted_key,
         '\x' || RAWTOHEX(nonce) AS nonce,
         '\x' || RAWTOHEX(sender) AS sender,
         timestamp
  FROM encrypted_raw_transaction $$);

CALL CSVWRITE('privacy_group.csv', $$
  SELECT '\x' || RAWTOHEX(id) AS id,
         '\x' || RAWTOHEX(lookup_id) AS lookup_id,
         '\x' || RAWTOHEX(data) AS data,
         timestamp
  FROM privacy_group $$);

-- Compare these counts with the COPY lines of import.sql.
SELECT COUNT(*) FROM encrypted_transaction;
SELECT COUNT(*) FROM encrypted_raw_transaction;
SELECT COUNT(*) FROM privacy_group;
