import { Transaction, type TransactionLike } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { tokenCallData, transferData } from '../../geth/erc20.ts';
import { EmbeddedStore } from '../embedded.ts';
import { migrateTo } from '../migrate.ts';
import type { Queries } from '../store.ts';

const [account, token, recipient] = ['a', 'b', 'c'].map((digit) => `0x${digit.repeat(40)}`) as [string, string, string];
const idOf = (n: number): string => `00000000-0000-0000-0000-${String(n).padStart(12, '0')}`;

let store: EmbeddedStore;
beforeAll(async () => {
  store = new EmbeddedStore('memory://', pino({ level: 'silent' }), { migrates: false });
  await store.whenReady();
  await store.unguarded((queries, exec) => migrateTo(queries, exec, 42));
  await store.query("INSERT INTO accounts VALUES ($1, 'default', '01', 1, '', '')", [account]);
}, 120_000);
afterAll(() => store.close());

/** Fills the database, closes it for a move, migrates it and runs `sql`. Then rolls all of that back. */
function afterMigration(fill: (queries: Queries) => Promise<unknown>, sql: string): Promise<object[]> {
  return store.unguarded(async (queries, exec) => {
    await exec('SAVEPOINT unmigrated');
    await fill(queries);
    await exec('UPDATE database_identity SET closed = true');
    await migrateTo(queries, exec, 45);
    const rows = await queries.query(sql);
    await exec('ROLLBACK TO unmigrated');
    return rows;
  });
}

/** Numbers the transactions from 1. */
function insertTransactions(queries: Queries, rows: (TransactionLike & { raw?: string; args?: object })[]) {
  const records = rows.map(({ raw, args, ...fields }, at) => ({
    id: idOf(at + 1),
    nonce: at,
    raw: raw ?? Transaction.from({ type: 0, ...fields }).unsignedSerialized,
    args: args && JSON.stringify(args),
  }));
  return queries.query(
    `INSERT INTO transactions (id, nonce, raw, private_args, address, status, purpose, request_hash, hash, issuer, subject, node)
     SELECT r.*, $2, 'mined', 'request', '', '', 'i', 's', 'n'
     FROM json_to_recordset($1::json) AS r (id uuid, nonce bigint, raw text, args text)`,
    [JSON.stringify(records), account],
  );
}

test('records transfers, mints and the coin, and no other transaction', async () => {
  const mint = tokenCallData({ operation: 'mint', recipient, amount: 3n }, undefined);
  const rows = await afterMigration(
    (queries) =>
      insertTransactions(queries, [
        { to: token, data: transferData(recipient, 2n ** 255n) },
        { to: token, data: mint },
        { to: token, data: mint, value: 4n },
        { to: recipient, value: 7n },
        { to: token, data: '0xabcd', args: { manager: 't', transfer: true } },
        { to: token, data: transferData(recipient, 1n), args: { manager: 't' } },
        { to: token, data: '0x1234' },
        { data: '0x00', value: 1n },
        { raw: '0x' },
      ]),
    'SELECT token, recipient, amount::text, operation FROM payments ORDER BY transaction_id',
  );
  expect(rows.map(Object.values)).toEqual([
    [token, recipient, String(2n ** 255n), null],
    [token, recipient, '3', 'mint'],
    [null, token, '4', null],
    [null, recipient, '7', null],
    [token, null, null, null],
  ]);
});

test.each([
  ['had not begun', [], 450],
  ['had stopped halfway', [idOf(100)], 350],
  ['had ended', [null], 0],
])('continues a backfill that %s', async (_, progress, count) => {
  const fill = async (queries: Queries) => {
    await insertTransactions(queries, Array(450).fill({ to: recipient, value: 1n }));
    for (const id of progress) await queries.query('INSERT INTO payments_backfill (last_id) VALUES ($1)', [id]);
  };
  expect(await afterMigration(fill, 'SELECT count(*)::int AS count FROM payments')).toEqual([{ count }]);
});

test("outlines the changes that have no outline, and drops the user's state from a removal's terms", async () => {
  const changes = [
    ['configuration', '{}', ['Warning: locked out.', 'Adds \u0000.', 'Removes.'], null],
    ['disable', '{"params":{"id":"u"},"state":"2027"}', ['Disable dave.'], null],
    ['enable', '{"params":{"id":"u"},"state":"2027"}', ['Enable dave.'], '{"summary":"Kept.","groups":[]}'],
  ] as const;
  const fill = async (queries: Queries) => {
    for (const [n, [kind, terms, description, outline]] of changes.entries())
      await queries.query(
        `INSERT INTO changes (id, kind, terms, description, outline, organization, signer, database, issuer, subject,
           required_count, expires_at) VALUES ($1, $2, $3, $4, $5, 'o', 's', 'd', 'i', 's', 2, now())`,
        [idOf(n), kind, terms, JSON.stringify(description), outline],
      );
  };
  const rows = await afterMigration(fill, 'SELECT terms, outline FROM changes ORDER BY id');
  expect(rows.map(Object.values)).toEqual([
    ['{}', '{"summary":"Changes the configuration.","groups":[["locked_out",1],["action",2]]}'],
    ['{"params":{"id":"u"}}', '{"summary":"Disable dave.","groups":[["action",1]]}'],
    [changes[2][1], changes[2][3]],
  ]);
});
