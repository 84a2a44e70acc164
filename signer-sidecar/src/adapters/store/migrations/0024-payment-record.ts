/** Outcomes of payments, references that look the same, and transfers that were signed but not sent. */

/** Unicode's Default_Ignorable_Code_Point, as a regular expression of Postgres. */
const INVISIBLE = String.raw`[\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f\u202a-\u202e\u2060-\u206f\u3164\ufe00-\ufe0f\ufeff\uffa0\ufff0-\ufff8\U0001bca0-\U0001bca3\U0001d173-\U0001d17a\U000e0000-\U000e0fff]`;

/** Characters that NFKD keeps apart from the ASCII character that they look like, as hex code points. */
const LOOKALIKES: Record<string, string> = {
  ' ': '1680 2800 fffc 1d159',
  '-': '2d7 58a 5be 6d4 1400 1806 2010 2012 2013 2014 2015 2043 2212 23af 2500 2501 2796 2e17 2e1a 2e3a 2e3b 2e40 2e5d 30a0 30fc',
  "'": '2b9 2bb 2bc 2018 2019 201b 2032 a78c',
  '"': '2ba 201c 201d 201f',
  '/': '2044 2215 2571 29f8',
  '\\': '2216 29f5 29f9',
  ':': '2d0 589 2236 a789',
  ',': '201a',
  '*': '204e 2217',
  '|': '1c0 2223 2502',
  '~': '223c 301c',
};

/** Cyrillic and Greek letters, and the Latin letters with the same shapes. */
const LETTERS = [
  ['АВЕКМНОРСТУХЅІЈаеорсухѕіј', 'ABEKMHOPCTYXSIJaeopcyxsij'],
  ['ΑΒΕΖΗΙΚΜΝΟΡΤΥΧο', 'ABEZHIKMNOPTYXo'],
] as const;

const pairs = [
  ...Object.entries(LOOKALIKES).flatMap(([to, list]) => list.split(' ').map((hex) => ({ hex, to }))),
  ...LETTERS.flatMap(([from, to]) =>
    [...from].map((each, at) => ({ hex: each.charCodeAt(0).toString(16), to: to[at] })),
  ),
];
const from = pairs.map(({ hex }) => `\\+${hex.padStart(6, '0')}`).join('');
const to = pairs.map((pair) => pair.to).join('');

/** Normalizes twice, because an invisible character between two combining marks prevents their reordering. */
export const DECOMPOSED: string = `normalize(regexp_replace(normalize($1, NFKD), $re$${INVISIBLE}$re$, '', 'g'), NFKD)`;
export const translated = (text: string): string => `translate(${text}, U&'${from}', $to$${to}$to$)`;
/** SQL: a regular expression for the characters that `translated` replaces. */
export const TRANSLATABLE: string = `U&'[${from}]'`;
const FOLDED = translated(DECOMPOSED);

/** SQL: the column `reference` may differ from its key. Only such rows are in the indexes of keys. */
export const IS_UNUSUAL = "(octet_length(reference) <> length(reference) OR strpos(reference, '  ') > 0)";

export const sql: string = `
-- References with equal keys look the same. The database computes the key, so that it covers every stored row and the
-- writes of older gateways. normalize() needs Postgres 13 and UTF8.
DO $do$ BEGIN
  EXECUTE format('CREATE FUNCTION reference_key(text) RETURNS text IMMUTABLE STRICT PARALLEL SAFE LANGUAGE plpgsql AS %L',
    format($f$BEGIN RETURN btrim(regexp_replace(%s, ' +', ' ', 'g')); END$f$,
      CASE WHEN getdatabaseencoding() = 'UTF8' AND current_setting('server_version_num')::integer >= 130000
        THEN $f$${FOLDED}$f$ ELSE '$1' END));
END $do$;

-- The key of a reference, and its other stored spellings. The planner has no statistics for the indexes of keys, and
-- would start workers and compile the query for thousands of rows.
CREATE FUNCTION reference_spellings(text) RETURNS text[] STABLE STRICT LANGUAGE plpgsql
SET max_parallel_workers_per_gather = 0 SET jit = off AS $$
DECLARE wanted text := reference_key($1);
BEGIN
  RETURN wanted || ARRAY(
    SELECT reference FROM payments WHERE ${IS_UNUSUAL} AND reference_key(reference) = wanted UNION ALL
    SELECT reference FROM approvals WHERE ${IS_UNUSUAL} AND reference_key(reference) = wanted);
END $$;

-- Outcomes that free a reference, or that the chain may not show again. issuer, subject and reason: set if an
-- administrator settled the payment.
CREATE TABLE payment_outcomes (
  transaction_id uuid PRIMARY KEY,
  outcome text NOT NULL CHECK (outcome IN ('moved', 'not_moved', 'reverted')),
  received numeric(100),
  issuer text,
  subject text,
  reason text,
  created_at timestamptz NOT NULL DEFAULT now()
);

-- Only release 2e132f04 reads payments.unpaid. It sets the flag for every success without a standard Transfer event,
-- and would then pay the reference again.
CREATE FUNCTION payments_require_proof() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  NEW.unpaid := NEW.token IS NULL
    OR EXISTS (SELECT FROM payment_outcomes WHERE transaction_id = NEW.transaction_id AND outcome <> 'moved')
    OR EXISTS (SELECT FROM transactions WHERE id = NEW.transaction_id AND receipt_status = 0);
  RETURN NEW;
END $$;
CREATE TRIGGER payments_unpaid BEFORE UPDATE OF unpaid ON payments
  FOR EACH ROW WHEN (NEW.unpaid) EXECUTE FUNCTION payments_require_proof();

-- Transfers of eth_signTransaction, each with a row in payments. They are not in transactions, whose rows every
-- gateway sends, and their signed bytes are not stored.
CREATE TABLE signed_transfers (
  id uuid PRIMARY KEY,
  address text NOT NULL REFERENCES accounts (address),
  nonce bigint NOT NULL,
  status text NOT NULL DEFAULT 'signed' CHECK (status IN ('signed', 'mined', 'replaced')),
  hash text NOT NULL UNIQUE,
  issuer text NOT NULL,
  subject text NOT NULL,
  node text NOT NULL,
  private_args text,
  policy_version text,
  created_at timestamptz NOT NULL DEFAULT now(),
  ended_at timestamptz,
  block_number bigint,
  receipt_status smallint,
  gas_used bigint
);
CREATE INDEX signed_transfers_open ON signed_transfers (address, nonce) WHERE status <> 'mined';
CREATE INDEX signed_transfers_of_user ON signed_transfers (issuer, subject, created_at DESC);
`;
