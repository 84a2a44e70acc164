import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { approvalById } from '../../../features/approvals/rows.ts';
import { lastPayment } from '../../../features/payees/history-rows.ts';
import { EmbeddedStore } from '../embedded.ts';
import { migrateTo, NEWEST_MIGRATION } from '../migrate.ts';
import type { Queries } from '../store.ts';

const [account, token, payee] = ['a', 'b', 'c'].map((digit) => `0x${digit.repeat(40)}`) as [string, string, string];
const idOf = (n: number): string => `00000000-0000-0000-0000-${String(n).padStart(12, '0')}`;
const TERMS = new RegExp(`${payee.slice(2)}|777123|secret`);
const PRIVATE = '{"privateFor":[]}';

/** `status` is that of the request's transaction. */
const REQUESTS = {
  rejected: { closed: 'rejected' },
  withdrawn: { closed: 'withdrawn' },
  expired: { expires: '2001-01-01' },
  mined: { status: 'mined' },
  minedCall: { kind: 'call', status: 'mined' },
  rejectedCall: { kind: 'call', closed: 'rejected' },
  stoppedFile: { kind: 'file', status: 'mined', closed: 'rejected' },
} as const;

interface Request {
  kind?: string;
  closed?: string;
  expires?: string;
  status?: string;
  args?: string | null;
}

let store: EmbeddedStore;
beforeAll(async () => {
  store = new EmbeddedStore('memory://', pino({ level: 'silent' }), { migrates: false });
  await store.whenReady();
  await store.unguarded((queries, exec) => migrateTo(queries, exec, 42));
  await store.query("INSERT INTO accounts VALUES ($1, 'default', '01', 1, '', '')", [account]);
}, 120_000);
afterAll(() => store.close());

/** Stores a request as 0.7.0 did. A file has one signed and one unsigned row. */
function sqlOf(n: number, { kind, closed, expires = '2999-01-01', status, args = PRIVATE }: Request): string {
  const [id, transaction] = [`'${idOf(n)}'`, `'${idOf(100 + n)}'`];
  const text = (value: string | null | undefined): string => (value ? `'${value}'` : 'NULL');
  const stored = { call: ['call:', 0], file: [`file:${token}`, 777123] }[kind!] ?? [token, 777123];
  const reference = status ? `paid ${n}` : 'secret';
  const total = `[{"token":"${token}","count":1,"amount":"777123","amountText":"777123"}]`;
  return [
    `INSERT INTO approvals (id, address, token, amount, recipient, reference, private_args, closed, expires_at, issuer, subject,
       roles, policy, required_count, required_roles) VALUES (${id}, '${account}', '${stored[0]}', ${stored[1]}, '${payee}',
       ${text(kind ? null : reference)}, ${text(args)}, ${text(closed)}, '${expires}', 'i', 's', '{}', 'p', 1, '{}')`,
    `INSERT INTO approval_warnings VALUES (${id}, 1, '{"message":"secret"}')`,
    closed === 'rejected' && `INSERT INTO rejected_payments VALUES (${id}, '${payee}', 'secret', '2999-01-01')`,
    kind === 'call' && `INSERT INTO approval_calls VALUES (${id}, '${token}', '0x777123', '{"types":["secret"]}')`,
    kind === 'file' &&
      `INSERT INTO approval_files VALUES (${id}, '{"name":"secret","sha256":"777123","totals":${total.replace('1,', '2,')}}');
       INSERT INTO approval_rows VALUES (${id}, '${reference}', 1, '${token}', '${payee}', 777123, '${reference}'),
         (${id}, 'secret', 2, '${token}', '${payee}', 777123, 'secret');
       INSERT INTO approval_runs VALUES (${id}, ${id}, now(), 'secret');
       INSERT INTO event_outbox (type, address, subject, data) VALUES ('approval.partly_paid', '${account}', ${id},
         '{"progress":"partly_paid","reason":"secret","paid":${total},"unconfirmed":[]}')`,
    status &&
      (kind === 'call'
        ? `INSERT INTO approved_calls VALUES (${transaction}, ${id}, '[]')`
        : `INSERT INTO payments VALUES (${transaction}, '${token}', '${payee}', 777123, '${reference}', ${id}, '[]')`),
    status &&
      `INSERT INTO transactions (id, nonce, status, error, private_args, address, policy_version, purpose, request_hash, raw, hash, issuer,
         subject, node) VALUES (${transaction}, ${n}, '${status}', ${text(status === 'failed' ? 'execution reverted: secret' : null)},
         ${text(args && `{"manager":"t","args":${args}}`)}, '${account}', 'v1', 'request', '', '0x', '', 'i', 's', 'n')`,
  ]
    .filter(Boolean)
    .join(';');
}

/** Fills the database, closes it for a move, migrates it and runs `read`. Then rolls all of that back. */
function afterMigration<T>(requests: Request[], settings: object, read: (queries: Queries) => Promise<T>): Promise<T> {
  return store.unguarded(async (queries, exec) => {
    await exec('SAVEPOINT unmigrated');
    const document = JSON.stringify({ ...settings, payees: [{ name: 'Acme', address: payee }] });
    await queries.query("INSERT INTO policies VALUES ('o', 'v1', $1)", [document]);
    for (const [n, request] of requests.entries()) await exec(sqlOf(n, request));
    await exec('SELECT publish_events(5); UPDATE database_identity SET closed = true');
    await migrateTo(queries, exec, NEWEST_MIGRATION);
    const result = await read(queries);
    await exec('ROLLBACK TO unmigrated');
    return result;
  });
}

/** Lists the tables that still have any of the terms, apart from the declared payees. */
async function holders(queries: Queries): Promise<string[]> {
  const sql =
    "SELECT tablename AS name FROM pg_tables WHERE schemaname = 'public' AND tablename <> 'policy_versions' ORDER BY 1";
  const found: string[] = [];
  for (const { name } of await queries.query<{ name: string }>(sql))
    if (TERMS.test(JSON.stringify(await queries.query(`SELECT t::text FROM ${name} t`)))) found.push(name);
  return found;
}

const states = (count: number) => (queries: Queries) =>
  Promise.all(
    Array.from({ length: count }, async (_, n) => {
      const { kind, state } = (await approvalById(queries, idOf(n)))!;
      return `${kind} ${state}`;
    }),
  );

test('erases the terms of every private request that has ended, and keeps its state', async () => {
  const requests = [...Object.values(REQUESTS), { status: 'failed', closed: 'withdrawn' }];
  const found = await afterMigration(requests, {}, async (queries) => ({
    holders: await holders(queries),
    states: await states(requests.length)(queries),
    references: await queries.query('SELECT reference FROM payments ORDER BY 1'),
    paidPayee: (await lastPayment(queries, [{ address: payee, versions: ['v1'] }]))?.address,
  }));
  const ended = ['rejected', 'withdrawn', 'expired', 'signed', 'signed', 'rejected', 'rejected', 'withdrawn'];
  expect(found).toEqual({
    holders: [],
    states: ended.map((state) => `erased ${state}`),
    references: [3, 6, 7].map((n) => ({ reference: `paid ${n}` })),
    paidPayee: payee,
  });
});

test('keeps the terms of a public request, and of a private one that may yet be signed', async () => {
  const requests = [
    { closed: 'rejected', args: null },
    {},
    { status: 'sent' },
    { status: 'failed' },
    { kind: 'call', status: 'sent' },
    { kind: 'file', status: 'mined' },
  ];
  expect(await afterMigration(requests, {}, states(requests.length))).toEqual([
    ...['transfer rejected', 'transfer pending', 'transfer signed', 'transfer pending'],
    ...['call signed', 'file pending'],
  ]);
});

test.each([
  ['recordPrivateTransfers', ['transfer signed', 'erased signed', 'file rejected']],
  ['recordPrivateCalls', ['erased signed', 'call signed', 'erased rejected']],
])('keeps what %s records', async (setting, expected) => {
  const requests = [REQUESTS.mined, REQUESTS.minedCall, REQUESTS.stoppedFile];
  expect(await afterMigration(requests, { [setting]: true }, states(3))).toEqual(expected);
});

test('an erased request whose transaction loses its block and its nonce cannot be signed again', async () => {
  const found = await afterMigration([REQUESTS.mined], {}, async (queries) => {
    await queries.query('UPDATE database_identity SET closed = false');
    await queries.query("UPDATE transactions SET status = 'replaced'");
    return states(1)(queries);
  });
  expect(found).toEqual(['erased expired']);
});
