import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import type { AuditActor, Payment } from '@quorum-operator/common/formats/audit/entry.ts';
import { keccak256 } from 'ethers';
import { type Bind, newestFirst } from '../../adapters/store/newest-first.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import { readPrivateSend } from '../../base/private-args.ts';
import { inLineage } from '../accounts/lineages.ts';
import { versionOf } from '../payees/history-rows.ts';
import type { Moment, Window } from '../payees/timeline.ts';
import { ofApproval, STATUS } from '../transactions/rows.ts';
import { hasReference, sourcesOf, spellingsOf } from './history-sources.ts';

/**
 * - `accepted`: the request was received. It is stored in the same commit as `signed`, so it cannot be lost in between.
 * - `signed`: the transaction is stored.
 * - `sent`: a node accepted it.
 * - `mined`: it is in a block, possibly reverted (see `receipt`).
 * - `replaced`: another transaction with its nonce is in a block.
 * - `failed`: it was abandoned.
 */
export type TransactionState = 'accepted' | 'signed' | 'sent' | 'mined' | 'replaced' | 'failed';

export interface TransactionView extends Payment {
  id: string;
  hash: string;
  /** Account, lower case. */
  from: string;
  nonce: number;
  state: TransactionState;
  /** The states in order, each with its start time in RFC 3339. */
  history: { state: TransactionState; at: string }[];
  /** The node whose gateway signed. */
  node: string;
  private: boolean;
  user: AuditActor;
  policyVersion?: string | undefined;
  /** Set for `mined`. Absent for a private transaction until a node with its private state has reported the outcome. */
  receipt?: { blockNumber: number; status: 'success' | 'reverted'; gasUsed: number };
  /** Set for `replaced` and `failed`. */
  reason?: string;
  /** Set for a transfer of eth_signTransaction, which the gateway does not send. */
  signedOnly?: true;
  /** Hashes of the same call at other gas prices. */
  earlierHashes?: string[];
  /** Hash of the transaction that was sent to cancel this one. */
  cancellation?: string;
  /** Set for a `failed` transaction that was cancelled before any node saw it. */
  cancelled?: true;
  /** Hash of the different transaction that took the nonce. */
  replacedBy?: string;
  /** Set for a `replaced` payment that the other transaction may have made. */
  inDoubt?: true;
  /** The token's unit at the time of signing. */
  unit?: Unit;
}

export const momentOf = ({ policyVersion, history }: Pick<TransactionView, 'policyVersion' | 'history'>): Moment => ({
  policyVersion,
  at: history.find(({ state }) => state === 'signed')?.at,
});

/** Amounts are decimal strings, and times RFC 3339. `user` and `approver` are subjects. `token` may be `native`. */
type Filters = Partial<Record<keyof typeof FILTERS, string | undefined>>;

/** A payment in doubt is stored as mined (migration 0030). */
const STATE = `CASE WHEN replaced_by IS NULL THEN ${STATUS} ELSE 'replaced' END`;

const cursorOf = (columns: string, id: string): string =>
  `SELECT ${columns} FROM transactions WHERE id = ${id}::uuid UNION ALL SELECT ${columns} FROM signed_transfers WHERE id = ${id}::uuid`;

/** SQL conditions, in which `?` is the filter's value. */
const FILTERS = {
  state: `${STATE} = ?`,
  account: inLineage('address', '?'),
  user: 'subject = ?',
  token: "transaction_id IS NOT NULL AND coalesce(token, 'native') = lower(?)",
  operation: "transaction_id IS NOT NULL AND coalesce(operation, 'transfer') = ?",
  recipient: 'recipient = lower(?)',
  amount: 'amount = ?::numeric',
  minAmount: 'amount >= ?::numeric',
  maxAmount: 'amount <= ?::numeric',
  reference: hasReference('?'),
  approver: "approvers @> jsonb_build_array(jsonb_build_object('subject', ?))",
  policyVersion: 'policy_version = lower(?)',
  since: 'created_at >= ?::timestamptz',
  until: 'created_at < ?::timestamptz',
  before: `(created_at, nonce, id) < (${cursorOf('created_at, nonce, id', '?')})`,
} as const;

const SENT_OR_APPROVED =
  "approval_id IS NOT NULL AND (approvers || jsonb_build_object('issuer', issuer, 'subject', subject)) @> ?::jsonb";

export interface Page extends Filters {
  limit: number;
  /** Selects transactions older than the one with this id. */
  before?: string | undefined;
  state?: TransactionState | undefined;
  /** Selects only transfers. */
  payments?: boolean;
  /** Selects the payments to one payee. */
  payee?: PayeePayments | undefined;
  /** Selects the payments to these payees, and those whose reference has `text` in any letter case. */
  search?: (PayeePayments & { readonly text: string }) | undefined;
}

export interface PayeePayments {
  readonly organization: string;
  readonly windows: readonly Window[];
}

function paidTo({ organization, windows }: PayeePayments, bind: Bind): string {
  const toAny = (some: readonly Window[]): string =>
    `recipient = ANY (${bind(some.map(({ address }) => address))}::text[])`;
  const shared = windows.filter(({ from, to }) => from > 0 || to !== undefined);
  if (shared.length === 0) return toAny(windows);
  // Only a payment to an address of several payees needs its version.
  return `(${toAny(windows)} AND (NOT ${toAny(shared)} OR EXISTS (
    SELECT FROM json_to_recordset(${bind(JSON.stringify(shared))}::text::json) AS w (address text, "from" integer, "to" integer)
    WHERE w.address = recipient AND int4range(w."from", w."to") @> ${versionOf(bind(organization))})))`;
}

/** Returns a regular expression for the text in any letter case. */
function anyCase(text: string): string {
  const escaped = (letters: string): string => letters.replace(/[^\w\P{ASCII}]/gu, '\\$&');
  return spellingsOf(text)
    .map((letter) => `(?:${letter.map(escaped).join('|')})`)
    .join('');
}

const COLUMNS = `id, hash, address, nonce, ${STATE} AS status, node, issuer, subject, accepted_at, created_at, sent_at, ended_at,
  block_number, coalesce(private_status, receipt_status) AS receipt_status, gas_used, private_args, error, policy_version,
  token, recipient, amount::text, reference, ${ofApproval('approval_id')} AS approval_id, ${ofApproval('approvers')} AS approvers,
  operation, unit, earlier_hashes, cancellation, cancelled_at IS NOT NULL AND NOT followed AS cancelled,
  nullif(replaced_by, '') AS replaced_by, status = 'mined' AND replaced_by IS NOT NULL AS in_doubt`;

/** Signed transfers with the columns of `transactions`, except those whose bytes the gateway has also sent. */
const SIGNED_TRANSFERS = `(SELECT *, 'request' AS purpose, NULL::timestamptz AS accepted_at, NULL::timestamptz AS sent_at,
    NULL::smallint AS private_status, 'another transaction with its nonce was mined' AS error,
    NULL::text[] AS earlier_hashes, NULL::text AS cancellation, NULL::text AS replaced_by,
    NULL::timestamptz AS cancelled_at, false AS followed
  FROM signed_transfers s
  WHERE NOT EXISTS (SELECT 1 FROM transactions same WHERE same.hash = s.hash AND same.status <> 'failed'))`;

/**
 * Selects the transactions that `key` finds in an index, and that meet `condition`. `OFFSET 0` keeps both lookups on
 * their indexes, whatever the statistics say.
 */
function selectViews(key: string, condition = 'true'): string {
  const part = (table: string, signedOnly: boolean): string =>
    `SELECT ${COLUMNS}, ${signedOnly} AS signed_only FROM (SELECT * FROM ${table} t WHERE ${key} OFFSET 0) AS t
     LEFT JOIN LATERAL (SELECT * FROM payments WHERE transaction_id = t.id OFFSET 0) AS p ON true WHERE ${condition}`;
  return `SELECT * FROM (${part('transactions', false)} UNION ALL ${part(SIGNED_TRANSFERS, true)}) AS found`;
}

const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

/** `id` may also be the hash, or an earlier one. Returns undefined for an unknown transaction or a filler. */
export async function transactionById(queries: Queries, id: string): Promise<TransactionView | undefined> {
  const isHash = /^0x[0-9a-f]{64}$/i.test(id);
  if (!isHash && !UUID.test(id)) return undefined;
  const find = async (key: string): Promise<Record<string, unknown> | undefined> => {
    const order = "status IN ('failed', 'replaced'), created_at DESC LIMIT 1";
    const sql = `${selectViews(key, "purpose = 'request'")} ORDER BY ${order}`;
    return (await queries.query<Record<string, unknown>>(sql, [id.toLowerCase()]))[0];
  };
  const row = isHash
    ? ((await find('hash = $1')) ?? (await find('earlier_hashes @> ARRAY[$1::text]')))
    : await find('id = $1');
  return row && viewOf(row);
}

export async function transactionsByIds(queries: Queries, ids: readonly string[]): Promise<TransactionView[]> {
  const sql = `SELECT found.* FROM (SELECT DISTINCT unnest($1::uuid[]) AS wanted) AS ids,
    LATERAL (${selectViews('id = wanted')} OFFSET 0) AS found ORDER BY block_number, nonce`;
  return (await queries.query<Record<string, unknown>>(sql, [ids])).map(viewOf);
}

/** Newest first. Transactions of one commit share a timestamp and are ordered by nonce. */
export async function listTransactions(
  store: Store,
  owner: AuditActor | undefined,
  request: Page,
): Promise<TransactionView[]> {
  const page = { ...request, before: UUID.test(request.before ?? '') ? request.before : undefined };
  if (owner && page.approver === undefined && (page.user ?? owner.subject) !== owner.subject) return [];
  const sender = owner && page.approver === undefined ? { issuer: owner.issuer, user: owner.subject } : {};
  const text = (value: string | undefined, bind: Bind): string => `${bind(value ?? null)}::text`;
  const rows = await newestFirst<Record<string, unknown>>(store, {
    sources: await sourcesOf(store, { ...page, ...sender }),
    from: (bind) => `${text(page.since, bind)}::timestamptz`,
    to: (bind) => `least(${text(page.until, bind)}::timestamptz, (${cursorOf('created_at', text(page.before, bind))}))`,
    row: (bind) => selectViews('id = candidate.id', conditionOf(owner, page, bind)),
    ties: 'nonce DESC, listed.id DESC',
    limit: page.limit,
  });
  return rows.map(viewOf);
}

function conditionOf(owner: AuditActor | undefined, { payments, payee, search, ...filters }: Page, bind: Bind): string {
  const conditions = ["purpose = 'request'", ...(payments ? ['transaction_id IS NOT NULL'] : [])];
  const where = (sql: string, value: string | undefined): void => {
    if (value !== undefined) conditions.push(sql.replaceAll('?', () => `${bind(value)}::text`));
  };
  if (owner !== undefined && filters.approver !== undefined) {
    where(SENT_OR_APPROVED, JSON.stringify([{ issuer: owner.issuer, subject: owner.subject }]));
  } else {
    where('issuer = ?', owner?.issuer);
    where('subject = ?', owner?.subject);
  }
  if (payee) conditions.push(paidTo(payee, bind));
  if (search) conditions.push(`(reference ~ ${bind(anyCase(search.text))} OR ${paidTo(search, bind)})`);
  for (const [name, sql] of Object.entries(FILTERS)) where(sql, filters[name as keyof Filters]);
  return conditions.join(' AND ');
}

export interface SignedBytes {
  /** Absent if the bytes are not stored, or are too long to be a token transfer. */
  raw: string | undefined;
  privateSend: PrivateSend | undefined;
}

export async function signedBytes(queries: Queries, ids: string[]): Promise<Map<string, SignedBytes>> {
  if (ids.length === 0) return new Map();
  const rows = await queries.query<{ id: string; raw: string | null; private_args: string | null }>(
    `SELECT id, CASE WHEN octet_length(raw) <= 8192 THEN raw END AS raw, private_args FROM transactions WHERE id = ANY($1::uuid[])
     UNION ALL SELECT id, NULL, private_args FROM signed_transfers WHERE id = ANY($1::uuid[])`,
    [ids],
  );
  return new Map(
    rows.map(({ id, raw, private_args: args }) => [id, { raw: raw ?? undefined, privateSend: readPrivateSend(args) }]),
  );
}

function viewOf(row: Record<string, unknown>): TransactionView {
  const state = row.status as TransactionState;
  const view: TransactionView = {
    id: String(row.id),
    hash: String(row.hash),
    from: String(row.address),
    nonce: Number(row.nonce),
    state,
    history: historyOf(row, state),
    node: String(row.node),
    private: readPrivateSend(row.private_args) !== undefined,
    user: { issuer: String(row.issuer), subject: String(row.subject) },
    ...recordOf(row),
  };
  if (state === 'mined' && row.block_number !== null && !(view.private && row.receipt_status === null)) {
    view.receipt = {
      blockNumber: Number(row.block_number),
      // A stored row may lack the receipt status.
      status: row.receipt_status === 0 ? 'reverted' : 'success',
      gasUsed: Number(row.gas_used ?? 0),
    };
  }
  if (row.error !== null && (state === 'failed' || state === 'replaced')) view.reason = String(row.error);
  if (row.cancellation !== null) view.cancellation = keccak256(String(row.cancellation));
  if (row.cancelled && state === 'failed') view.cancelled = true;
  if (row.in_doubt) view.inDoubt = true;
  if (row.signed_only) view.signedOnly = true;
  return view;
}

function recordOf(row: Record<string, unknown>): Partial<TransactionView> {
  const {
    token,
    recipient,
    amount,
    reference,
    operation,
    approvers,
    approval_id: approvalId,
    policy_version: policyVersion,
  } = row;
  const parties = token === null ? undefined : readPrivateSend(row.private_args)?.args;
  const record = { token, recipient, amount, reference, approvalId, approvers, policyVersion, operation, ...parties };
  const more = { unit: row.unit, earlierHashes: row.earlier_hashes, replacedBy: row.replaced_by };
  return Object.fromEntries(Object.entries({ ...record, ...more }).filter(([, value]) => value !== null));
}

function historyOf(row: Record<string, unknown>, state: TransactionState): TransactionView['history'] {
  const ended = state === 'mined' || state === 'replaced' || state === 'failed' ? state : undefined;
  const steps: [TransactionState, unknown][] = [
    ['accepted', row.accepted_at],
    ['signed', row.created_at],
    ['sent', row.sent_at],
    ...(ended === undefined ? [] : [[ended, row.ended_at] as [TransactionState, unknown]]),
  ];
  return steps.flatMap(([step, at]) => (at === null || at === undefined ? [] : [{ state: step, at: time(at) }]));
}

function time(value: unknown): string {
  return (value instanceof Date ? value : new Date(String(value))).toISOString();
}
