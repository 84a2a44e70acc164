/** A signer's history of any length, and the cost of reading it. Row 0 is the newest, so a history grows into the past. */
import { createHash } from 'node:crypto';
import type { Queries, Store } from '../../src/adapters/store/store.ts';

export const hexOf = (n: number): string => `0x${n.toString(16).padStart(40, '0')}`;
const hex = (n: string): string => `'0x' || lpad(to_hex(${n}), 40, '0')`;

/** Returns the id of transaction or approval request number `n`. */
export const idOf = (kind: 'transaction' | 'request', n: number): string =>
  createHash('md5')
    .update(`${kind}${n}`)
    .digest('hex')
    .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

/** The rare account, token, user, version and approver have only rows among the newest 1,000. */
export const ACCOUNTS = { usual: hexOf(0xa1), rare: hexOf(0xa2), unused: hexOf(0xa3) };
export const TOKENS = { usual: hexOf(0xc1), rare: hexOf(0xc2) };
export const TOP_NONCE = 10_000_000;

const rare = (rest: number): string => `(n < 1000 AND n % 200 = ${rest})`;

/** Three rows share each time. Even rows have an approval request, and those with an `ending` have no transaction. */
const ROWS = `SELECT n, md5('transaction' || n)::uuid AS id, md5('request' || n)::uuid AS request, ${TOP_NONCE} - n AS nonce,
  (SELECT min(created_at) FROM accounts) - n / 3 * interval '1 hour' AS at,
  CASE WHEN ${rare(11)} THEN '${ACCOUNTS.rare}' ELSE '${ACCOUNTS.usual}' END AS address,
  CASE WHEN ${rare(12)} THEN 'temp' ELSE 'clerk' || n % 7 END AS subject,
  CASE WHEN n % 11 = 0 THEN 'other' ELSE 'idp' END AS issuer,
  CASE WHEN ${rare(13)} THEN 'rare' ELSE 'v' || n / 300 END AS version,
  CASE WHEN ${rare(14)} THEN '${TOKENS.rare}' WHEN n % 13 <> 0 THEN '${TOKENS.usual}' END AS token,
  CASE WHEN ${rare(16)} THEN 'mint' END AS operation,
  CASE WHEN ${rare(17)} THEN 'failed' WHEN ${rare(19)} THEN 'replaced' WHEN n < 30 THEN 'signed' ELSE 'mined' END AS status,
  ${hex('4096 + n % 37')} AS recipient,
  CASE WHEN ${rare(18)} THEN 5000000 + n ELSE 100 + n % 89 END AS amount,
  CASE WHEN ${rare(21)} THEN 'Straße Ёлка''s \\ ' || n ELSE 'INV-' || lpad((n * 7919 % 1000003)::text, 7, '0') END AS reference,
  CASE WHEN ${rare(22)} THEN 'deputy' ELSE 'approver' || n % 3 END AS approver,
  CASE WHEN n < 60 AND n % 4 = 2 OR n = 14 THEN 'pending' WHEN ${rare(24)} THEN 'rejected' WHEN ${rare(26)} THEN 'withdrawn'
    WHEN ${rare(28)} THEN 'expired' END AS ending,
  CASE WHEN ${rare(14)} THEN 'bonds' WHEN ${rare(18)} THEN 'large' WHEN ${rare(32)} THEN 'removed' WHEN ${rare(30)} THEN 'calls'
    WHEN n % 13 = 0 THEN 'coin' ELSE 'small' END AS policy,
  n % 31 = 3 AND n % 2 = 1 AS is_signed_only, ${rare(30)} OR n % 50 = 5 AS is_call
  FROM generate_series($1::bigint, $2::bigint - 1) AS n`;

const APPROVERS = "jsonb_build_array(jsonb_build_object('issuer', 'idp', 'subject', approver))";
const INSERTS = [
  `INSERT INTO approval_requests (id, address, kind, token, recipient, amount, reference, issuer, subject, roles, policy,
     required_count, required_roles, created_at, expires_at, closed)
   SELECT request, address, CASE WHEN is_call THEN 'call' ELSE coalesce(operation, 'transfer') END, CASE WHEN NOT is_call THEN token END,
     CASE WHEN NOT is_call THEN recipient END, CASE WHEN is_call THEN 0 ELSE amount END, CASE WHEN NOT is_call THEN reference END,
     issuer, subject, '{}', policy, 1, ARRAY[policy], at - interval '1 minute', at + interval '1 day',
     CASE WHEN ending IN ('rejected', 'withdrawn') THEN ending WHEN ending IS NULL AND status = 'failed' THEN 'withdrawn' END
   FROM seed WHERE n % 2 = 0`,
  `INSERT INTO approval_calls (approval_id, contract, data) SELECT request, recipient, '0x12345678' FROM seed WHERE n % 2 = 0 AND is_call`,
  `INSERT INTO approval_votes (approval_id, issuer, subject, roles) SELECT request, 'idp', approver, ARRAY[policy]
   FROM seed WHERE n % 2 = 0 AND ending IS NULL`,
  `INSERT INTO transactions (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node, created_at, sent_at,
     ended_at, policy_version)
   SELECT id, address, nonce, status, 'request', md5(n::text), repeat('0', 400), '0x' || repeat(md5(n::text), 2), issuer, subject, 'n1', at,
     CASE WHEN n > 10 THEN at END, CASE WHEN status <> 'signed' THEN at END, version FROM seed WHERE ending IS NULL AND NOT is_signed_only`,
  `INSERT INTO signed_transfers (id, address, nonce, status, hash, issuer, subject, node, created_at, ended_at, policy_version)
   SELECT id, address, nonce, CASE WHEN n % 4 = 1 THEN 'replaced' ELSE 'mined' END, md5(n::text), issuer, subject, 'n1', at, at, version
   FROM seed WHERE is_signed_only`,
  `INSERT INTO payments (transaction_id, token, recipient, amount, reference, operation, signed_at, approval_id, approvers)
   SELECT id, token, recipient, amount, reference, operation, at, CASE WHEN n % 2 = 0 THEN request END, CASE WHEN n % 2 = 0 THEN ${APPROVERS} END
   FROM seed WHERE ending IS NULL AND (is_signed_only OR NOT is_call)`,
  `INSERT INTO approved_calls SELECT id, request, ${APPROVERS} FROM seed WHERE ending IS NULL AND is_call AND n % 2 = 0`,
];

/** Stores the rows from `from` up to (not including) `to`. They write no events. */
export async function storeHistory(store: Queries, from: number, to: number): Promise<void> {
  if (from === 0) {
    for (const [name, address] of Object.entries(ACCOUNTS))
      await store.query("INSERT INTO accounts VALUES ($1, $2, '01', 1, '', '')", [address, name]);
    await store.query('INSERT INTO nonces SELECT address, $1 FROM accounts', [TOP_NONCE + 1]);
    for (const table of ['transactions', 'signed_transfers', 'approval_requests', 'approval_votes', 'approved_calls'])
      await store.query(`ALTER TABLE ${table} DISABLE TRIGGER events`);
  }
  for (let start = from; start < to; start += 10_000) {
    const range = [start, Math.min(start + 10_000, to)];
    for (const sql of INSERTS) await store.query(`WITH seed AS (${ROWS}) ${sql}`, range);
  }
}

interface Explained {
  'QUERY PLAN': [{ Plan: { 'Shared Hit Blocks': number; 'Shared Read Blocks': number } }];
}

/** Returns the number of blocks that the statements of `read` use. Each statement runs twice. */
export async function blocksOf(store: Store, read: (store: Store) => Promise<unknown>): Promise<number> {
  let blocks = 0;
  const counting = (queries: Queries): Queries => ({
    async query<Row extends object>(sql: string, parameters?: unknown[]) {
      const rows = await queries.query<Row>(sql, parameters);
      if (sql.startsWith('SET ')) return rows;
      const [explained] = await queries.query<Explained>(
        `EXPLAIN (ANALYZE, BUFFERS, TIMING OFF, FORMAT JSON) ${sql}`,
        parameters,
      );
      const [{ Plan }] = explained!['QUERY PLAN'];
      blocks += Plan['Shared Hit Blocks'] + Plan['Shared Read Blocks'];
      return rows;
    },
  });
  const transaction: Store['transaction'] = (work) =>
    store.transaction((queries) => work({ ...counting(queries), apart: queries.apart }));
  await read({ ...counting(store), transaction } as Store);
  return blocks;
}
