/** The indexes in which the list of transactions finds the candidates of each filter. */
import { TIME_INDEXES as INDEXES, type TimeIndex } from '../../adapters/store/list-indexes.ts';
import type { Bind, Source } from '../../adapters/store/newest-first.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { readLineage } from '../accounts/lineages.ts';
import { STATUS } from '../transactions/rows.ts';

export interface IndexedFilters {
  readonly payments?: boolean | undefined;
  /** With `user`. Default: any. */
  readonly issuer?: string | undefined;
  readonly user?: string | undefined;
  readonly account?: string | undefined;
  readonly state?: string | undefined;
  readonly policyVersion?: string | undefined;
  readonly token?: string | undefined;
  readonly operation?: string | undefined;
  readonly approver?: string | undefined;
  readonly reference?: string | undefined;
  readonly recipient?: string | undefined;
  readonly amount?: string | undefined;
  readonly minAmount?: string | undefined;
  readonly maxAmount?: string | undefined;
  readonly payee?: Addresses | undefined;
  readonly search?: (Addresses & { readonly text: string }) | undefined;
}

interface Addresses {
  readonly windows: readonly { readonly address: string }[];
}

const TABLES = ['transactions', 'signed_transfers'] as const;
const PAYMENTS = 'SELECT transaction_id AS id, signed_at AS at FROM payments';
const OF_RECIPIENT: TimeIndex = { table: 'payments', id: 'transaction_id', time: 'signed_at', key: 'recipient' };
const OF_APPROVER: TimeIndex = { ...OF_RECIPIENT, table: 'payment_approvers', key: 'subject' };

const ALL: Source = [
  { index: INDEXES.transactions_by_purpose, keys: ['request'] },
  { index: INDEXES.signed_transfers_by_status, keys: ['signed', 'mined', 'replaced'] },
];

/** SQL: the `reference` of a payment or approval request looks the same as the text `value` (migration 0024). */
export const hasReference = (value: string): string =>
  `reference = ANY ((SELECT reference_spellings(${value}))::text[])`;

/** Returns the spellings of each letter of a search text. Postgres knows the case of letters beyond ASCII only in some locales. */
export const spellingsOf = (text: string): string[][] =>
  [...text.normalize('NFC')].map((letter) => [...new Set([letter, letter.toLowerCase(), letter.toUpperCase()])]);

const keyed = (index: TimeIndex, ...keys: string[]): Source => [{ index, keys }];
const paidTo = ({ windows }: Addresses): Source => [
  { index: OF_RECIPIENT, keys: [...new Set(windows.map(({ address }) => address))] },
];

export async function sourcesOf(queries: Queries, filters: IndexedFilters): Promise<Source[]> {
  const { payments, issuer, user, account, state, policyVersion, token, operation, approver } = filters;
  const { reference, recipient, amount, minAmount, maxAmount, payee, search } = filters;
  const operations = operation ? [operation] : ['transfer', 'mint'];
  const sources: (Source | undefined | false | '')[] = [
    payments || operation || search || minAmount || maxAmount
      ? keyed(INDEXES.payments_by_operation, ...operations)
      : ALL,
    user && ofUser(user, issuer === undefined ? await readIssuers(queries) : [issuer]),
    account && inBoth('address', await readLineage(queries, account)),
    policyVersion && inBoth('version', [policyVersion.toLowerCase()]),
    state && state !== 'mined' && inState(state),
    token && keyed(INDEXES.payments_by_token, token.toLowerCase()),
    approver && keyed(OF_APPROVER, approver),
    recipient && keyed(OF_RECIPIENT, recipient.toLowerCase()),
    payee && paidTo(payee),
    amount && [{ index: INDEXES.payments_by_amount, keys: [amount], type: 'numeric' }],
    (minAmount || maxAmount) && [{ select: (bind) => inRange(minAmount, maxAmount, bind) }],
    reference && [{ select: (bind) => `${PAYMENTS} WHERE ${hasReference(`${bind(reference)}::text`)}` }],
    search && [...paidTo(search), { select: (bind) => withTrigrams(search.text, bind), isCostly: true }],
  ];
  return sources.filter((source) => !!source);
}

const inBoth = (column: 'address' | 'version', keys: readonly string[]): Source =>
  TABLES.map((table) => ({ index: INDEXES[`${table}_by_${column}`], keys }));

const ofUser = (subject: string, issuers: readonly string[]): Source =>
  TABLES.map((table) => ({
    index: { table, id: 'id', time: 'created_at', key: 'issuer' },
    keys: issuers,
    where: (bind) => `subject = ${bind(subject)}`,
  }));

/** The recursion skips from issuer to issuer in the indexes of users. */
async function readIssuers(queries: Queries): Promise<string[]> {
  const first = (after: string): string =>
    `least(${TABLES.map((table) => `(SELECT min(issuer) FROM ${table} WHERE issuer ${after})`).join(', ')})`;
  const rows = await queries.query<{ name: string }>(
    `WITH RECURSIVE issuers (name) AS (SELECT ${first(">= ''")} UNION ALL SELECT ${first('> name')} FROM issuers WHERE name IS NOT NULL)
     SELECT name FROM issuers WHERE name IS NOT NULL`,
  );
  return rows.map(({ name }) => name);
}

function inState(state: string): Source {
  const signedOnly = keyed(INDEXES.signed_transfers_by_status, state);
  if (state !== 'signed' && state !== 'sent') return [...keyed(INDEXES.transactions_by_ending, state), ...signedOnly];
  const open = `SELECT id, created_at AS at FROM transactions WHERE status IN ('signed', 'sent') AND ${STATUS} = '${state}' ORDER BY address, nonce`;
  return [{ select: () => open }, ...signedOnly];
}

/** The ORDER BY rules out a bitmap scan, which would read the whole range before a LIMIT applies. */
const inRange = (least: string | undefined, most: string | undefined, bind: Bind): string =>
  `${PAYMENTS} WHERE amount >= ${bind(least ?? '0')}::text::numeric
   ${most ? `AND amount <= ${bind(most)}::text::numeric` : ''} ORDER BY amount`;

/** Selects the payments whose reference has each trigram of the text in some spelling. A shorter text is a trigram's prefix. */
function withTrigrams(text: string, bind: Bind): string {
  const letters = spellingsOf(text);
  const trigrams = letters
    .slice(0, Math.max(letters.length - 2, 1))
    .map((_, at) =>
      letters.slice(at, at + 3).reduce((starts, next) => starts.flatMap((start) => next.map((each) => start + each))),
    );
  const lexeme = `array_to_tsvector(ARRAY[left(lower(spelling COLLATE "C"), 3)])::text || CASE WHEN length(spelling) < 3 THEN ':*' ELSE '' END`;
  return `${PAYMENTS} WHERE reference IS NOT NULL AND reference_trigrams(reference) @@ (
    SELECT string_agg((SELECT '(' || string_agg(DISTINCT ${lexeme}, '|') || ')' FROM json_array_elements_text(trigram) AS spelling), '&')::tsquery
    FROM json_array_elements(${bind(JSON.stringify(trigrams))}::text::json) AS trigram)`;
}
