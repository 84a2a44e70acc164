import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { ACCOUNTS, blocksOf, hexOf, idOf, storeHistory, TOP_NONCE } from '../../../test/store/history-fixture.ts';
import { APPROVAL_FILTERS, approvalContext, approvalPage, PAYMENT_FILTERS } from '../../../test/store/history-reads.ts';
import { TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import type { Store } from '../../adapters/store/store.ts';
import { objectionsTo } from '../approvals/objections.ts';
import {
  approvalById,
  approvalOfKey,
  countApprovals,
  countPending,
  erasePrivateTerms,
  withdrawApprovalsOf,
} from '../approvals/rows.ts';
import { mayView, visibleApprovals, waitsFor } from '../approvals/state.ts';
import { firstNonces } from '../nonces/failover-rows.ts';
import { areNewReferences } from '../nonces/new-references.ts';
import { countKnown, missingNonces, nonceAfterUsed } from '../nonces/rows.ts';
import { isPaidSince, readSignings } from '../payees/history-rows.ts';
import { attemptsOf, requestsOf, stillUnmined } from '../payment-files/rows.ts';
import type { FileRow } from '../payments/file.ts';
import {
  listTransactions,
  signedBytes,
  type TransactionView,
  transactionById,
  transactionsByIds,
} from '../payments/history-rows.ts';
import { paymentWithReference } from '../payments/references.ts';
import type { Pass } from '../repair/context.ts';
import { failedBelow, markFollowed, minedBeyond } from '../repair/rows.ts';
import { UsedNonces } from '../repair/used-nonces.ts';
import { rowAtNonce, rowById, uncomparedBetween } from '../replacements/rows.ts';
import { vacuum } from '../statements/run.ts';
import { identicalTransactions } from '../transactions/identical-rows.ts';
import { uncheckedAmong, uncheckedPrivate } from '../transactions/private-outcome-rows.ts';
import { endTransaction, markMined, openTransactions } from '../transactions/rows.ts';
import { hasOpenTransfers, openTransfers } from '../transactions/signed-transfer-rows.ts';

const isNightly = process.env.QUORUM_NIGHTLY === '1';
const USUAL = isNightly ? 6_200 : 1_000;
const LIMIT = 11;
/** A deeper index costs a few blocks, which would double the cheapest reads. */
const SLACK = 20;
const log = pino({ level: 'silent' });

type Read = (store: Store) => Promise<unknown>;

const paymentsPage = (store: Store, name: string, page: { limit: number; before?: string | undefined }) => {
  const { owner, ...filters } = PAYMENT_FILTERS[name]!;
  return listTransactions(store, owner ? { issuer: 'idp', subject: owner } : undefined, { ...filters, ...page });
};
const approvalsPage = (store: Store, name: string, page: Parameters<typeof approvalPage>[0]) =>
  visibleApprovals(approvalContext(store), approvalPage({ ...APPROVAL_FILTERS[name], ...page }));

const pages = (list: 'transaction' | 'request', names: object, read: typeof paymentsPage | typeof approvalsPage) =>
  Object.keys(names).flatMap((name) =>
    [undefined, 600].map((after): [string, Read] => [
      `${list}s: ${name}${after ? ', a late page' : ''}`,
      (store) => read(store, name, { limit: LIMIT, before: (after && idOf(list, after)) || undefined }),
    ]),
  );

const address = ACCOUNTS.usual;
const clerk = { issuer: 'idp', subject: 'clerk1' };
const ids = Array.from({ length: 8 }, (_, n) => idOf('transaction', 100 + n));
const references = Array.from({ length: 8 }, (_, n) => `INV-${String(7919 * n).padStart(7, '0')}`);
const fileRows = references.map((reference) => ({ reference }) as FileRow);
const recent = TOP_NONCE - 100;
const payee = { address: hexOf(4097), versions: ['v0'] };
const yesterday = new Date(Date.now() - 86_400_000).toISOString();

const READS: Record<string, Read> = {
  ...Object.fromEntries(pages('transaction', PAYMENT_FILTERS, paymentsPage)),
  ...Object.fromEntries(pages('request', APPROVAL_FILTERS, approvalsPage)),
  transactionById: (store) => transactionById(store, ids[0]!),
  'transactionById, an unknown hash': (store) => transactionById(store, `0x${'f'.repeat(64)}`),
  transactionsByIds: (store) => transactionsByIds(store, ids),
  signedBytes: (store) => signedBytes(store, ids),
  'approvalById, signed': (store) => approvalById(store, idOf('request', 100)),
  'approvalById, pending': (store) => approvalById(store, idOf('request', 2)),
  approvalOfKey: (store) => approvalOfKey(store, clerk, 'key'),
  countPending: (store) => countPending(store, clerk),
  countApprovals,
  erasePrivateTerms,
  withdrawApprovalsOf: (store) =>
    withdrawApprovalsOf(store, [idOf('transaction', 1), idOf('transaction', 3)], clerk, ''),
  objectionsTo: async (store) => objectionsTo(approvalContext(store), (await approvalById(store, idOf('request', 2)))!),
  areNewReferences: (store) => areNewReferences(store, references),
  paymentWithReference: (store) => paymentWithReference(store, address, references[1]!),
  attemptsOf: (store) => attemptsOf(store, address, fileRows),
  requestsOf: (store) => requestsOf(store, address, fileRows),
  stillUnmined: (store) => stillUnmined(store, ids),
  identicalTransactions: (store) =>
    identicalTransactions(store, [{ ...clerk, hashes: ['0'.repeat(64)], recipient: payee.address, amount: '1' }]),
  'isPaidSince, unapproved': (store) => isPaidSince(store, { ...payee, versions: [] }, yesterday, undefined),
  'isPaidSince, paid': (store) => isPaidSince(store, payee, yesterday, clerk),
  readSignings: (store) => readSignings(store, ids),
  openTransactions: (store) => openTransactions(store, address, 1_000),
  markFollowed: (store) => markFollowed(store, ids),
  markMined: (store) =>
    markMined(
      store,
      ids.map((id) => ({ id })),
    ),
  minedBeyond: (store) => minedBeyond(store, address, recent, 0, 10),
  failedBelow: (store) => failedBelow(store, address, recent),
  uncomparedBetween: (store) => uncomparedBetween(store, address, recent - 1_000, recent, 32),
  uncheckedPrivate: (store) => uncheckedPrivate(store, address, 0, 100),
  uncheckedAmong: (store) => uncheckedAmong(store, ids),
  hasOpenTransfers: (store) => hasOpenTransfers(store, address),
  openTransfers: (store) => openTransfers(store, address, TOP_NONCE - 10, 1_000),
  rowById: (store) => rowById(store, ids[0]!),
  rowAtNonce: (store) => rowAtNonce(store, address, recent),
  countKnown: (store) => countKnown(store, address, recent, TOP_NONCE),
  nonceAfterUsed: (store) => nonceAfterUsed(store, address, recent, true),
  missingNonces: (store) => missingNonces(store, address, recent, TOP_NONCE),
  firstNonces,
};

async function costs(store: Store): Promise<Record<string, number>> {
  const blocks: Record<string, number> = {};
  for (const [name, read] of Object.entries(READS)) blocks[name] = await blocksOf(store, read);
  return blocks;
}

const grown = (usual: Record<string, number>, large: Record<string, number>): string[] =>
  Object.keys(usual)
    .filter((name) => large[name]! > 2 * usual[name]! + SLACK)
    .map((name) => `${name}: ${usual[name]} to ${large[name]} blocks`);

async function allPages<Row extends { id: string }>(
  read: (before: string | undefined) => Promise<Row[]>,
): Promise<string[]> {
  const found: string[] = [];
  for (let page = await read(undefined); page.length > 0; page = await read(found.at(-1)))
    found.push(...page.map(({ id }) => id));
  return found;
}

/** The filters as the manual describes them. */
function selects(name: string, view: TransactionView): boolean {
  const { owner, payments, since, until, payee, search, minAmount, maxAmount, approver, ...exact } =
    PAYMENT_FILTERS[name]!;
  const isPayment = view.amount !== undefined;
  const at = view.history.find(({ state }) => state === 'signed')!.at;
  const approvers = (isPayment && view.approvers) || [];
  const paidTo = (windows: readonly { address: string }[]) => windows.some(({ address }) => address === view.recipient);
  const fields: Record<string, string | false | undefined> = {
    ...{
      state: view.state,
      user: view.user.subject,
      account: view.from,
      recipient: view.recipient,
      amount: view.amount,
    },
    ...{ reference: view.reference, policyVersion: view.policyVersion },
    ...{ token: isPayment && (view.token ?? 'native'), operation: isPayment && (view.operation ?? 'transfer') },
  };
  return (
    Object.entries(exact).every(([field, value]) => String(fields[field]).toLowerCase() === value!.toLowerCase()) &&
    (!owner ||
      [view.user, ...(approver ? approvers : [])].some(
        ({ issuer, subject }) => issuer === 'idp' && subject === owner,
      )) &&
    (!approver || approvers.some(({ subject }) => subject === approver)) &&
    (!payments || isPayment) &&
    (!since || (at >= since && at < until!)) &&
    (!minAmount || Number(view.amount) >= Number(minAmount)) &&
    (!maxAmount || Number(view.amount) <= Number(maxAmount)) &&
    (!payee || paidTo(payee.windows)) &&
    (!search || paidTo(search.windows) || !!view.reference?.toLowerCase().includes(search.text.toLowerCase()))
  );
}

describe('Postgres', () => {
  let server: TestPostgres;
  let store: PostgresStore;

  beforeAll(async () => {
    server = await TestPostgres.start();
    store = new PostgresStore(server.config, log, { queryTimeoutMs: 300_000 });
    await store.whenReady();
    await storeHistory(store, 0, USUAL);
  });
  afterAll(async () => {
    await store?.close();
    await server?.stop();
  });

  test('the pages of each filter have every selected transaction once, in order', async () => {
    const stored = await store.query<{ id: string }>(
      `SELECT id FROM (SELECT id, created_at, nonce FROM transactions UNION ALL SELECT id, created_at, nonce FROM signed_transfers) AS t
       ORDER BY created_at DESC, nonce DESC`,
    );
    const views = new Map(
      (
        await transactionsByIds(
          store,
          stored.map(({ id }) => id),
        )
      ).map((view) => [view.id, view]),
    );
    for (const name of Object.keys(PAYMENT_FILTERS)) {
      const expected = stored.map(({ id }) => id).filter((id) => selects(name, views.get(id)!));
      expect(expected.length === 0, name).toBe(/absent|unused|accepted|operators|own search/.test(name));
      const limit = Math.max(Math.ceil(expected.length / 5), 2);
      expect(await allPages((before) => paymentsPage(store, name, { limit, before })), name).toEqual(expected);
    }
  });

  test('the pages of each viewer have every approval request that they may see once, in order', async () => {
    const all = await approvalsPage(store, 'all', { limit: USUAL });
    const stored = await store.query<{ id: string }>(
      'SELECT id FROM approval_requests ORDER BY created_at DESC, id DESC',
    );
    expect(all.map(({ id }) => id)).toEqual(stored.map(({ id }) => id));
    for (const [name, { viewer, state, kind }] of Object.entries(APPROVAL_FILTERS)) {
      const expected = all
        .filter(
          (each) =>
            (!viewer || mayView(each, viewer)) && (!state || each.state === state) && (!kind || each.kind === kind),
        )
        .map(({ id }) => id);
      expect(expected.length === 0, name).toBe(/without requests|took the coin|removed policy/.test(name));
      const limit = Math.max(Math.ceil(expected.length / 5), 2);
      expect(await allPages((before) => approvalsPage(store, name, { limit, before })), name).toEqual(expected);
    }
  });

  test("the count of waiting requests reads all that wait for a viewer, and none of the viewer's own", async () => {
    const page = { state: 'pending', kind: 'any', limit: USUAL } as const;
    const counts = { waiting: 0, own: 0 };
    for (const [name, { viewer }] of Object.entries(APPROVAL_FILTERS)) {
      if (viewer === undefined) continue;
      const visible = await approvalsPage(store, name, page);
      const read = await approvalsPage(store, name, { ...page, onlyToDecide: true });
      const waiting = (requests: typeof read) => requests.filter((each) => waitsFor(each, viewer)).map(({ id }) => id);
      const own = (requests: typeof read) => requests.filter(({ requester }) => requester.subject === viewer.subject);
      expect([waiting(read), own(read)], name).toEqual([waiting(visible), []]);
      counts.waiting += waiting(visible).length;
      counts.own += own(visible).length;
    }
    expect(Math.min(counts.waiting, counts.own)).toBeGreaterThan(0);
  });

  test('no read costs more than twice as much after ten times the history', async () => {
    // Each signed request leaves a dead index entry. Autovacuum removes them, at a time that the test cannot choose.
    const maintain = () => server.sql('VACUUM approval_requests').then(() => store.query('ANALYZE'));
    await maintain();
    const usual = await costs(store);
    await storeHistory(store, USUAL, 10 * USUAL);
    await maintain();
    const large = await costs(store);
    expect(grown(usual, large)).toEqual([]);
  }, 400_000);

  test('after its first pass, the repair loop searches only recent nonces for abandoned transactions', async () => {
    const insertFailed = (from: number, to: number, followed: boolean) =>
      store.query(
        `INSERT INTO transactions (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node, followed)
         SELECT gen_random_uuid(), $1, 10 * n, 'failed', 'request', '', repeat('0', 400), '', '', '', '', $4
         FROM generate_series($2::int, $3::int) AS n`,
        [ACCOUNTS.unused, from, to, followed],
      );
    const usedNonces = new UsedNonces();
    const allocator = { compareTaken: (_: string, nonce: number) => Promise.reject({ nonce }) };
    const pass = (latest: number) => (on: Store) =>
      usedNonces.recheckAbandoned({
        store: on,
        account: { address: ACCOUNTS.unused },
        latest,
        allocator,
      } as unknown as Pass);
    await insertFailed(0, 2_000, false);
    const first = await blocksOf(store, pass(20_000));
    expect(await blocksOf(store, pass(20_000))).toBeLessThan(first / 5);
    // The chain has advanced far since the last pass.
    await insertFailed(2_001, 2_001, true);
    await expect(pass(90_000)(store)).rejects.toEqual({ nonce: 20_010 });
  });

  test('a request whose transaction fails is listed and counted as pending again', async () => {
    const isPending = async () =>
      (await approvalsPage(store, 'pending', { limit: 100 })).some(({ id }) => id === idOf('request', 4));
    const requester = { issuer: 'idp', subject: 'clerk4' };
    const count = await countPending(store, requester);
    expect(await isPending()).toBe(false);
    await endTransaction(store, idOf('transaction', 4), 'failed', 'refused');
    expect(await isPending()).toBe(true);
    expect(await countPending(store, requester)).toBe(count + 1);
  });

  test('a page of sent transactions does not examine the unsent ones that are newer', async () => {
    const unsent = 2_000;
    // Shorter rows would fill the gaps that autovacuum has found, each in another block.
    await store.query(
      `INSERT INTO transactions (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node, created_at)
       SELECT gen_random_uuid(), $1, $2::int + n, 'signed', 'request', '', repeat('0', 700), '', '', '', '', now() + n * interval '1 ms'
       FROM generate_series(1, $3::int) AS n`,
      [address, TOP_NONCE, unsent],
    );
    const sent = (on: Store) => listTransactions(on, undefined, { state: 'sent', limit: 5 });
    expect((await sent(store)).map(({ state }) => state)).toEqual(Array(5).fill('sent'));
    expect(await blocksOf(store, sent)).toBeLessThan(unsent);
  });
});

test('no read of the embedded database costs more than twice as much after ten times the history, and its tables get statistics', async () => {
  // The driver would analyze the tables at any moment.
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  const store = new EmbeddedStore('memory://', log);
  onTestFinished(() => store.close().finally(() => vi.useRealTimers()));
  await store.whenReady();
  await storeHistory(store, 0, USUAL);
  await vacuum(store);
  const usual = await costs(store);
  await storeHistory(store, USUAL, 10 * USUAL);
  // A gateway does so every minute.
  await vacuum(store);
  expect(grown(usual, await costs(store))).toEqual([]);

  vi.advanceTimersToNextTimer();
  const analyzed =
    "SELECT DISTINCT tablename FROM pg_stats WHERE tablename IN ('transactions', 'payments', 'approval_requests')";
  await until(async () => (await store.query(analyzed)).length === 3);
  if (isNightly) expect(grown(usual, await costs(store))).toEqual([]);
}, 400_000);
