-- Runs in psql, as Tessera's database user, in the directory with the CSV files of export.sql.
-- Imports everything or nothing. Guide: docs/import-tessera.md
\set ON_ERROR_STOP on
BEGIN;

CREATE TABLE IF NOT EXISTS encrypted_transaction (
  hash bytea PRIMARY KEY,
  encoded_payload bytea NOT NULL,
  payload_codec varchar(50),
  timestamp bigint
);
CREATE TABLE IF NOT EXISTS encrypted_raw_transaction (
  hash bytea PRIMARY KEY,
  encrypted_payload bytea NOT NULL,
  encrypted_key bytea NOT NULL,
  nonce bytea NOT NULL,
  sender bytea NOT NULL,
  timestamp bigint
);
CREATE TABLE IF NOT EXISTS privacy_group (
  id bytea PRIMARY KEY,
  lookup_id bytea,
  data bytea NOT NULL,
  timestamp bigint
);

\copy encrypted_transaction (hash, encoded_payload, payload_codec, timestamp) FROM 'encrypted_transaction.csv' CSV HEADER
\copy encrypted_raw_transaction (hash, encrypted_payload, encrypted_key, nonce, sender, timestamp) FROM 'encrypted_raw_transaction.csv' CSV HEADER
\copy privacy_group (id, lookup_id, data, timestamp) FROM 'privacy_group.csv' CSV HEADER

-- H2 before 1.4.200 encodes binary values twice in RAWTOHEX.
DO $$ BEGIN
  IF EXISTS (SELECT FROM encrypted_transaction WHERE length(hash) > 64)
    OR EXISTS (SELECT FROM encrypted_raw_transaction WHERE length(hash) > 64) THEN
    RAISE 'a payload hash is longer than 64 bytes: export again with H2 1.4.200 or later';
  END IF;
END $$;

COMMIT;
