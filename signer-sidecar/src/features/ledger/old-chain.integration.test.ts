import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { observe, silent, type TestObserver } from '../../../test/ledger/ledger-fixture.ts';
import { OldChain } from '../../../test/ledger/old-chain-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { queryReport } from './queries.ts';
import { LedgerStore } from './store.ts';

const HEAD = 180_000_000;
const DAY = 86_400;
const NOW = Date.parse('2026-06-30T12:00:00Z') / 1000;
/** One block per ten days for the last 1,000 days, and one per second before. Block HEAD - 40 is 400 days old. */
const timeOf = (block: number) => NOW - Math.min(HEAD - block, 100) * 10 * DAY - Math.max(HEAD - 100 - block, 0);
const dateOf = (block: number) => new Date(timeOf(block) * 1000).toISOString();
const blocks = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, index) => from + index);

let store: EmbeddedStore;
let chain: OldChain;

beforeAll(async () => {
  store = new EmbeddedStore('memory://', silent);
  await store.whenReady();
});
afterAll(() => store.close());
beforeEach(async () => {
  chain = new OldChain(HEAD, timeOf);
  await new LedgerStore(store).retain(-36_500);
  await store.query('TRUNCATE ledger_lease, ledger_scans');
});

const start = (options: Parameters<typeof observe>[2] = {}) =>
  observe(chain, store, { now: () => NOW * 1000, skipBlocks: 20, batchBlocks: 10, ...options });
const settled = async (options: Parameters<typeof observe>[2] = {}) => {
  const one = start(options);
  await one.settle();
  return one;
};
const stored = async () =>
  (await store.query<{ block: number }>('SELECT block FROM ledger_blocks ORDER BY block')).map(({ block }) => block);
const logged = (...observers: TestObserver[]) =>
  observers.flatMap(({ lines }) => lines.map(({ block }) => block as number)).sort((a, b) => a - b);
const report = (range = {}) => queryReport(store, 'alpha', 'consensus', { ...range, limit: 10 });
const missing = async (range = {}) =>
  (await report(range)).missing!.map(({ from, to, pending }) => [from, to, pending]);
const counted = async () => (await report()).rows.find(({ validator }) => validator === 'all')?.blocks;

describe('a ledger on a chain of 180 million blocks', () => {
  test('reads and logs only the last 400 days, and reports what is left out', async () => {
    const one = await settled();
    expect(await stored()).toEqual(blocks(HEAD - 40, HEAD));
    expect(logged(one)).toEqual(blocks(HEAD - 40, HEAD));
    expect(chain.reads).toBeLessThan(100);
    expect(await one.metric('quorum_ledger_fill_blocks')).toBe(0);
    expect(await new LedgerStore(store).sums.staleHours()).toBe(1);
    expect((await report()).missing).toEqual([
      { from: 0, to: HEAD - 41, after: null, before: dateOf(HEAD - 40), pending: false },
    ]);
    expect(await missing({ since: dateOf(HEAD - 39) })).toEqual([]);
  });

  test('starts at the later of the start block and the retention limit', async () => {
    await settled({ startBlock: HEAD - 3 });
    expect(await stored()).toEqual(blocks(HEAD - 3, HEAD));
    await settled({ startBlock: 5, retentionDays: 100 });
    expect(await stored()).toEqual(blocks(HEAD - 10, HEAD));
    await settled({ startBlock: HEAD });
    expect(await stored()).toEqual(blocks(HEAD - 10, HEAD));
  });

  test.each([
    ['the retention period', { retentionDays: 100 }],
    ['the start block', { startBlock: HEAD - 10 }],
  ])('logs nothing while its node synchronizes the blocks before %s', async (_, options) => {
    const one = start(options);
    for (const head of [0, 5, 90_000_000, HEAD - 12, HEAD - 11, HEAD - 9, HEAD]) {
      chain.head = head;
      await one.settle();
    }
    expect(logged(one).filter((block) => block > 0)).toEqual(blocks(HEAD - 10, HEAD));
    expect(await missing()).toEqual([[expect.any(Number), HEAD - 11, false]]);
  });

  test('opens no backfill while its node synchronizes again from block 0', async () => {
    await settled({ retentionDays: 50 });
    chain.head = 1_000;
    const one = await settled({ retentionDays: 50 });
    chain.head = HEAD;
    await one.settle();
    expect(logged(one)).toEqual([]);
  });

  test('shortens a stored backfill that began at block 0', async () => {
    await store.query(
      `INSERT INTO ledger_scans (kind, next_block, last_block) VALUES ('head', ${HEAD - 2}, NULL), ('fill', 3000000, ${HEAD - 3})`,
    );
    const one = await settled({ retentionDays: 100 });
    expect([await stored(), logged(one)]).toEqual([blocks(HEAD - 10, HEAD), blocks(HEAD - 10, HEAD)]);
    expect(await missing()).toEqual([[1, HEAD - 11, false]]);
    expect(await store.query('SELECT kind FROM ledger_scans WHERE done_at IS NULL')).toEqual([{ kind: 'head' }]);
  });

  test('deletes months when the retention is lowered, and reads them again without logging when it is raised', async () => {
    const first = await settled({ retentionDays: 200 });
    const second = await settled({ retentionDays: 50 });
    // The month of May 2026 is kept whole.
    expect([await stored(), await counted()]).toEqual([blocks(HEAD - 6, HEAD), 7]);
    expect(await missing()).toEqual([[0, HEAD - 7, false]]);
    const third = await settled({ retentionDays: 300 });
    expect([await stored(), await counted()]).toEqual([blocks(HEAD - 30, HEAD), 31]);
    expect(logged(first, second, third)).toEqual(blocks(HEAD - 30, HEAD));
  });

  test('reports a gap between stored blocks, and fills it when the start block is lowered', async () => {
    chain.head = HEAD - 8;
    await settled({ retentionDays: 100 });
    chain.head = HEAD;
    await settled({ retentionDays: 100, startBlock: HEAD - 2 });
    expect((await report({ since: dateOf(HEAD - 9) })).missing).toEqual([
      { from: HEAD - 7, to: HEAD - 3, after: dateOf(HEAD - 8), before: dateOf(HEAD - 2), pending: false },
    ]);
    await settled({ retentionDays: 100 });
    expect(await stored()).toEqual(blocks(HEAD - 10, HEAD));
  });
});

describe('a ledger at its size limit', () => {
  const paused = ({ metric }: TestObserver) =>
    Promise.all(['head', 'backfill'].map((scan) => metric('quorum_ledger_paused', { scan })));

  test('logs and counts new blocks without storing them, and stores them once the limit is raised', async () => {
    chain.head = HEAD - 6;
    const before = await settled({ retentionDays: 100 });
    const full = start({ retentionDays: 100, maxBytes: await new LedgerStore(store).bytes() });
    for (const head of [HEAD - 4, HEAD - 3, HEAD]) {
      chain.head = head;
      await full.settle();
    }
    expect(await stored()).toEqual(blocks(HEAD - 10, HEAD - 6));
    expect(await paused(full)).toEqual([1, 0]);
    expect([await full.metric('quorum_ledger_block'), await full.metric('quorum_ledger_lag_blocks')]).toEqual([
      HEAD,
      0,
    ]);
    expect(await missing({ since: dateOf(HEAD - 8) })).toEqual([[HEAD - 5, HEAD, true]]);

    const after = await settled({ retentionDays: 100 });
    expect([await stored(), await counted()]).toEqual([blocks(HEAD - 10, HEAD), 11]);
    expect(await paused(after)).toEqual([0, 0]);
    expect(logged(before, full, after)).toEqual(blocks(HEAD - 10, HEAD));
    expect(await after.metric('quorum_ledger_blocks_total')).toBeUndefined();
    expect(await store.query('SELECT block FROM ledger_blocks WHERE seconds IS NULL')).toEqual([{ block: HEAD - 10 }]);
  });

  test('pauses a backfill near the limit, and keeps storing new blocks', async () => {
    chain.head = HEAD - 1;
    await settled({ retentionDays: 100 });
    chain.head = HEAD;
    const one = await settled({ maxBytes: (await new LedgerStore(store).bytes()) / 0.91 });
    expect(await stored()).toEqual(blocks(HEAD - 10, HEAD));
    expect(await paused(one)).toEqual([0, 1]);
    expect(await missing()).toEqual([
      [0, HEAD - 41, false],
      [HEAD - 40, HEAD - 11, true],
    ]);
  });

  test('notices the limit during a backfill', async () => {
    const maxBytes = (await new LedgerStore(store).bytes()) + 200_000;
    const one = await settled({ maxBytes, refreshMs: 0, skipBlocks: 1_000 });
    expect((await stored()).length).toBeOneOf([10, 20, 30]);
    expect(await one.metric('quorum_ledger_block')).toBe(HEAD);
    expect(await one.metric('quorum_ledger_paused')).toBeGreaterThan(0);
  });
});
