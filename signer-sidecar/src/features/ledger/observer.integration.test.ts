import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { CREATE, ManualChain, observe, REVERT, silent } from '../../../test/ledger/ledger-fixture.ts';
import { MalformedBlockError } from '../../adapters/geth/block-reader.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { CommitUnknownError } from '../../adapters/store/store.ts';
import { LedgerStore, OtherChainError } from './store.ts';

const [ALICE, BOB] = [ManualChain.account(1), ManualChain.account(2)];

let chain: ManualChain;
let store: EmbeddedStore;

beforeAll(async () => {
  chain = await ManualChain.start();
  store = new EmbeddedStore('memory://', silent);
  await store.whenReady();
});

afterAll(async () => {
  await store.close();
  await chain.stop();
});

const count = async (table: string, where = 'true') => {
  const [row] = await store.query<{ n: number }>(`SELECT count(*)::integer AS n FROM ${table} WHERE ${where}`);
  return row!.n;
};
const expectComplete = async () => {
  const head = await chain.head();
  expect(await count('ledger_blocks')).toBe(head + 1);
  expect(await count('(SELECT DISTINCT block FROM ledger_blocks) AS b')).toBe(head + 1);
  let transactions = 0;
  for (let block = 0; block <= head; block += 1) {
    transactions += Number(await chain.anvil.rpc('eth_getBlockTransactionCountByNumber', [`0x${block.toString(16)}`]));
  }
  expect(await count('ledger_transactions')).toBe(transactions);
  return { head, transactions };
};

beforeEach(async () => {
  for (const table of ['ledger_lease', 'ledger_scans', 'ledger_blocks', 'ledger_transactions', 'ledger_events']) {
    await store.query(`DELETE FROM ${table}`);
  }
});

describe('ledger observer', () => {
  test('reports its lag when it rejects every block', async () => {
    await chain.mine(3);
    // The Istanbul mix hash makes anvil's unsealed blocks claim to be sealed.
    const mixHash = '0x63746963616c2062797a616e74696e65206661756c7420746f6c6572616e6365';
    const faultyNode: ChainClient = {
      call: (method, params) => chain.client.call(method, params),
      batch: async (calls) => {
        const responses = await chain.client.batch(calls);
        return responses.map((response) => ({
          ...response,
          result: { ...(response as { result: object }).result, mixHash },
        }));
      },
    };
    const one = observe(faultyNode, store);
    await expect(one.settle()).rejects.toMatchObject({ reason: 'extra-data' });
    expect(await one.metric('quorum_ledger_lag_blocks')).toBe((await chain.head()) + 1);
    expect(await one.metric('quorum_ledger_block')).toBeUndefined();
  });

  test('indexes every block once and resumes after a restart', async () => {
    await chain.send(ALICE, BOB);
    await chain.send(BOB, null, CREATE);
    await chain.send(BOB, null, REVERT);
    await chain.mine(3);
    const first = observe(chain.client, store);
    await first.settle();
    const { head } = await expectComplete();
    expect(first.lines.filter(({ event }) => event === 'block')).toHaveLength(head + 1);
    const mined = first.lines.filter(({ event }) => event === 'transaction').slice(-3);
    expect(mined.map(({ from, to, kind, status }) => [from, to, kind, status])).toEqual([
      [ALICE, BOB, 'public', 1],
      [BOB, null, 'public', 1],
      [BOB, null, 'public', 0],
    ]);
    expect(mined[1]!.contract).toMatch(/^0x[0-9a-f]{40}$/);
    expect(mined[2]!.contract).toBeNull();
    expect(await first.metric('quorum_ledger_contracts_total', { kind: 'public' })).toBe(1);
    expect(await first.metric('quorum_ledger_failed_transactions_total', { kind: 'public' })).toBe(1);
    expect(await first.metric('quorum_ledger_block')).toBe(head);

    await first.observer.stop();
    await chain.mine(2);
    const second = observe(chain.client, store, { holder: 'node-0/2' });
    await second.settle();
    expect(second.lines.filter(({ event }) => event === 'block').map(({ block }) => block)).toEqual([
      head + 1,
      head + 2,
    ]);
    await expectComplete();
  });

  test('runs only on the lease holder, and fails over when the lease expires', async () => {
    const first = observe(chain.client, store, { holder: 'node-0/1', leaseSeconds: 5 });
    const second = observe(chain.client, store, { holder: 'node-1/1', leaseSeconds: 5 });
    await first.settle();
    await chain.mine(2);
    expect(await second.observer.step()).toBe(false);
    expect([first.observer.isLeader, second.observer.isLeader]).toEqual([true, false]);
    await new Promise((resolve) => setTimeout(resolve, 5_100)); // The first observer is stuck, and its lease expires.
    await second.settle();
    await first.settle();
    expect([first.observer.isLeader, second.observer.isLeader]).toEqual([false, true]);
    await expectComplete();
    expect(await first.metric('quorum_ledger_leader')).toBe(0);
    expect(await first.metric('quorum_ledger_block')).toBeUndefined();
    const doubled = [...first.lines, ...second.lines]
      .filter(({ event }) => event === 'block')
      .map(({ block }) => block);
    expect(new Set(doubled).size).toBe(doubled.length);
  });

  test('stores nothing twice when two observers run concurrently', async () => {
    const first = observe(chain.client, store, { batchBlocks: 2 });
    const second = observe(chain.client, store, { batchBlocks: 3 });
    for (let index = 0; index < 8; index += 1) {
      await chain.send(ALICE, BOB);
      await chain.mine();
    }
    const work = async ({ observer }: typeof first) => {
      for (let turn = 0; turn < 60; turn += 1) await observer.step().catch(() => undefined);
    };
    await Promise.all([work(first), work(second)]);
    const { transactions } = await expectComplete();
    const counted = async ({ metric }: typeof first) => (await metric('quorum_ledger_transactions_total')) ?? 0;
    expect((await counted(first)) + (await counted(second))).toBe(transactions);
  });

  test('jumps to the head when far behind and backfills the gap', async () => {
    await chain.mine(60);
    const one = observe(chain.client, store, { skipBlocks: 20, batchBlocks: 10 });
    await one.observer.step();
    await one.observer.step();
    const head = await chain.head();
    expect(await one.metric('quorum_ledger_block')).toBeGreaterThan(head - 10);
    await one.settle();
    expect(await one.metric('quorum_ledger_block')).toBe(head);
    expect(await one.metric('quorum_ledger_fill_blocks')).toBe(0);
    await expectComplete();
    expect(await count('ledger_scans', 'done_at IS NULL')).toBe(1);
  });

  test('restores lost rows on a rescan without counting or logging them twice', async () => {
    await chain.send(ALICE, BOB);
    await chain.mine(5);
    const one = observe(chain.client, store);
    await one.settle();
    const before = await one.metric('quorum_ledger_transactions_total');
    const printed = one.lines.length;
    const head = await chain.head();
    await store.query('DELETE FROM ledger_transactions');
    await new LedgerStore(store).requestRescan(0, head);
    const two = observe(chain.client, store);
    await two.settle();
    await expectComplete();
    expect(await two.metric('quorum_ledger_transactions_total')).toBe(0);
    expect(two.lines).toHaveLength(0);
    expect([await one.metric('quorum_ledger_transactions_total'), one.lines.length]).toEqual([before, printed]);
  });

  test('does not let a rescan beyond the head block other rescans', async () => {
    await chain.mine(3);
    const one = observe(chain.client, store);
    await one.settle();
    const requests = new LedgerStore(store);
    await requests.requestRescan(0, 99_999_999);
    await observe(chain.client, store).settle();
    await store.query('DELETE FROM ledger_blocks WHERE block = 1');
    await requests.requestRescan(1, 1);
    const two = observe(chain.client, store);
    await two.settle();
    expect(await count('ledger_blocks', 'block = 1')).toBe(1);
    expect(await two.metric('quorum_ledger_fill_blocks')).toBe(0);
  });

  test('removes reorganized blocks and does not count their contents twice', async () => {
    const one = observe(chain.client, store);
    await one.settle();
    const base = (await one.metric('quorum_ledger_transactions_total'))!;
    const counters = ['quorum_ledger_blocks_total', 'quorum_ledger_gas_total', 'quorum_ledger_contracts_total'];
    const counted = () => Promise.all(counters.map((name) => one.metric(name)));
    const snapshot = await chain.anvil.rpc('evm_snapshot');
    await chain.send(ALICE, BOB, '0x01');
    await chain.send(ALICE, BOB, '0x02');
    await chain.send(ALICE, null, CREATE);
    await chain.mine(3);
    await one.settle();
    const before = await counted();
    const fork = (await chain.head()) - 2;
    await chain.anvil.rpc('evm_revert', [snapshot]);
    await chain.send(ALICE, BOB, '0x01');
    await chain.send(ALICE, null, CREATE);
    await chain.mine(1);
    await chain.anvil.rpc('evm_increaseTime', [5]);
    await chain.mine(4);
    await one.settle();
    await expectComplete();
    expect(one.lines.filter(({ event }) => event === 'reorganization')).toMatchObject([{ block: fork, depth: 3 }]);
    expect(await count('ledger_events', `event = 'reorganization'`)).toBe(1);
    expect(await one.metric('quorum_ledger_reorganizations_total')).toBe(1);
    // Counters never decrease: a transaction that was removed and mined again is counted once.
    expect(await one.metric('quorum_ledger_transactions_total')).toBe(base + 3);
    const [blocks, gas, contracts] = (await counted()) as [number, number, number];
    expect(blocks).toBe(before[0]! + 2); // Five blocks replaced three.
    expect(gas).toBe(before[1]);
    expect(contracts).toBe(before[2]);
    await chain.send(ALICE, BOB, '0x03');
    await chain.mine();
    await one.settle();
    expect(await one.metric('quorum_ledger_transactions_total')).toBe(base + 3);
    expect((await counted())[0]).toBe(blocks + 1);
    await expectComplete();
  });

  test.each(['was stored', 'was not stored', 'was stored before the lease expired'])(
    'counts a batch once when the database response is lost and the batch %s',
    async (outcome) => {
      let lose = 0;
      const forgetful = new Proxy(store, {
        get: (target, name) => {
          if (name !== 'query') return Reflect.get(target, name).bind?.(target) ?? Reflect.get(target, name);
          return async (sql: string, parameters?: unknown[]) => {
            const stores = sql.includes('UPDATE ledger_scans SET next_block');
            if (stores) lose += 1;
            const lost = stores && lose <= 2;
            const rows = lost && outcome === 'was not stored' ? [] : await target.query(sql, parameters);
            if (lost && outcome.endsWith('expired')) await target.query('UPDATE ledger_lease SET expires_at = now()');
            if (lost) throw new CommitUnknownError('the connection was lost');
            return rows;
          };
        },
      });
      await chain.send(ALICE, BOB);
      await chain.mine(2);
      const one = observe(chain.client, forgetful, { retryMs: 5 });
      await one.settle();
      const { head, transactions } = await expectComplete();
      expect(lose).toBeGreaterThanOrEqual(2);
      expect(await one.metric('quorum_ledger_transactions_total')).toBe(transactions);
      expect(await one.metric('quorum_ledger_blocks_total'), 'without the genesis').toBe(head);
      expect(one.lines.filter(({ event }) => event === 'block')).toHaveLength(head + 1);
    },
  );

  test('refuses a database that holds another chain', async () => {
    await observe(chain.client, store, { chainKey: 'one' }).settle();
    const other = observe(chain.client, store, { chainKey: 'other' });
    await expect(other.observer.step()).rejects.toThrow(OtherChainError);
  });

  test('stamps events with block time, regardless of the local clock', async () => {
    await chain.mine(2);
    const one = observe(chain.client, store, { now: () => Date.now() + 86_400_000 });
    await one.settle();
    const block = (await chain.anvil.rpc('eth_getBlockByNumber', ['latest', false])) as { timestamp: string };
    const stored = one.lines.filter(({ event }) => event === 'block').at(-1)!;
    expect(Date.parse(stored.time as string) / 1000).toBe(Number(block.timestamp));
    expect(await one.metric('quorum_ledger_block_arrival_seconds')).toBeGreaterThan(80_000);
  });
});

describe('ledger observer with a faulty node', () => {
  const through = (change: (method: string, params: unknown[], result: never) => unknown): ChainClient => ({
    call: async (method, params) => change(method, params, (await chain.client.call(method, params)) as never),
    batch: async (calls) =>
      (await chain.client.batch(calls)).map((response, index) =>
        'error' in response
          ? response
          : { result: change(calls[index]!.method, calls[index]!.params, response.result as never) },
      ),
  });

  test('indexes the existing blocks when the node claims a higher head', async () => {
    const faultyNode = through((method, _, result) => (method === 'eth_blockNumber' ? '0xffffff' : result));
    const one = observe(faultyNode, store, { skipBlocks: 0x1000000 });
    await one.settle();
    await expectComplete();
    await chain.mine(1);
    await one.settle();
    await expectComplete();
  });

  test('removes nothing when the node claims an old head', async () => {
    const one = observe(chain.client, store);
    await one.settle();
    const two = observe(
      through((method, _, result) => (method === 'eth_blockNumber' ? '0x1' : result)),
      store,
    );
    await two.settle();
    await expectComplete();
  });

  test('rejects wrong blocks, missing or mismatched receipts and malformed responses', async () => {
    const faults: ((method: string, params: unknown[], result: never) => unknown)[] = [
      (method, _, result) => (method === 'eth_getBlockByNumber' ? { ...(result as object), number: '0x777' } : result),
      (method, _, result) => (method === 'eth_getTransactionReceipt' ? null : result),
      (method, _, result) =>
        method === 'eth_getTransactionReceipt' ? { ...(result as object), blockHash: `0x${'12'.repeat(32)}` } : result,
      (method, _, result) =>
        method === 'eth_getBlockByNumber' ? { ...(result as object), hash: '0x"}{"event":"forged' } : result,
      (method) => (method === 'eth_blockNumber' ? 'many' : null),
    ];
    for (const fault of faults) {
      const one = observe(through(fault), store);
      await expect(one.settle()).rejects.toThrow(MalformedBlockError);
      expect(one.texts.join('\n')).not.toContain('forged');
    }
    await observe(chain.client, store).settle();
    await expectComplete();
  });
});
