import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { ManualChain, observe, silent } from '../../../test/ledger/ledger-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import { LedgerStore } from './store.ts';

describe.skipIf(postgresBinaries() === undefined)('ledger observer on Postgres', () => {
  let chain: ManualChain;
  let postgres: TestPostgres;
  const stores: PostgresStore[] = [];
  const open = async () => {
    const store = new PostgresStore(postgres.config, silent, { checkMs: 100 });
    stores.push(store);
    await store.whenReady();
    return store;
  };

  beforeAll(async () => {
    [chain, postgres] = await Promise.all([ManualChain.start(), TestPostgres.start()]);
  });
  afterAll(async () => {
    for (const store of stores) await store.close();
    await postgres.stop();
    await chain.stop();
  });

  const number = async (store: PostgresStore, sql: string) =>
    Number((await store.query<{ n: string }>(`SELECT count(*) AS n FROM ${sql}`))[0]!.n);

  test('loses and duplicates nothing across database crashes and an observer handover under load', async () => {
    const [one, other] = [await open(), await open()];
    const first = observe(chain.client, one, { holder: 'node-0/1', leaseSeconds: 1, batchBlocks: 3 });
    const second = observe(chain.client, other, { holder: 'node-1/1', leaseSeconds: 1, batchBlocks: 3 });
    first.observer.start();
    second.observer.start();
    for (const { observer } of [first, second]) onTestFinished(() => observer.stop());
    let sent = 0;
    const load = async (blocks: number) => {
      for (let block = 0; block < blocks; block += 1) {
        for (let index = 0; index < 5; index += 1) await chain.send(ManualChain.account(index), ManualChain.account(9));
        sent += 5;
        await chain.mine();
        await sleep(15);
      }
    };
    await load(20);
    for (let crash = 0; crash < 3; crash += 1) {
      const killed = postgres.kill();
      await load(10);
      await killed;
      await load(10);
      const memory = process.memoryUsage().heapUsed;
      await sleep(500);
      expect(process.memoryUsage().heapUsed).toBeLessThan(memory + 30_000_000);
      await postgres.run();
      await load(10);
    }
    await first.observer.stop(); // The second observer takes over.
    await load(10);
    const head = await chain.head();
    await until(async () => (await second.metric('quorum_ledger_block')) === head);
    expect(await number(other, 'ledger_blocks')).toBe(head + 1);
    expect(await number(other, 'ledger_transactions')).toBe(sent);
    expect(await number(other, '(SELECT DISTINCT hash FROM ledger_transactions) AS t')).toBe(sent);
    const counted = async ({ metric }: typeof first) => (await metric('quorum_ledger_transactions_total')) ?? 0;
    // The metrics count nothing twice. Each crash can hide one batch, if its commit is unconfirmed and the lease changes hands.
    const uncounted = sent - (await counted(first)) - (await counted(second));
    expect(uncounted).toBeGreaterThanOrEqual(0);
    expect(uncounted).toBeLessThanOrEqual(3 * 15);
    // Every line is logged. A crash may repeat some.
    const printed = new Set(
      [...first.texts, ...second.texts]
        .filter((text) => text.includes('"transaction"'))
        .map((text) => JSON.parse(text).hash),
    );
    expect(printed.size).toBe(sent);
  });

  test('holds only one batch during a ten-minute database outage, then catches up', async () => {
    const store = await open();
    const requested: number[] = [];
    const watched: ChainClient = {
      call: (method, params) => chain.client.call(method, params),
      batch: (calls) => {
        for (const { method, params } of calls)
          if (method === 'eth_getBlockByNumber') requested.push(Number(params[0]));
        return chain.client.batch(calls);
      },
    };
    let skew = 0;
    const now = () => Date.now() + skew;
    const one = observe(watched, store, { holder: 'node-3/1', leaseSeconds: 1, batchBlocks: 20, now });
    await chain.mine();
    one.observer.start();
    onTestFinished(() => one.observer.stop());
    await until(async () => (await one.metric('quorum_ledger_block')) === (await chain.head()));
    const [before, counted] = [await chain.head(), (await one.metric('quorum_ledger_transactions_total')) ?? 0];
    await postgres.kill();
    for (let block = 0; block < 300; block += 1) {
      for (let index = 0; index < 3; index += 1) await chain.send(ManualChain.account(index), ManualChain.account(9));
      await chain.anvil.rpc('evm_increaseTime', [2]);
      await chain.mine();
      skew += 2_000;
    }
    await sleep(500);
    expect(Math.max(...requested)).toBeLessThanOrEqual(before + 20); // At most one batch.
    expect(new Set(one.texts).size).toBe(one.texts.length); // The batch was logged once despite the retries.
    await postgres.run();
    await until(async () => (await one.metric('quorum_ledger_block')) === before + 300, undefined, 60_000);
    expect(await one.metric('quorum_ledger_transactions_total')).toBe(counted + 900);
    const stored = `FROM ledger_transactions WHERE block > ${before}`;
    const [row] = await store.query<{ n: string; d: string }>(
      `SELECT count(*) AS n, count(DISTINCT hash) AS d ${stored}`,
    );
    expect([Number(row!.n), Number(row!.d)]).toEqual([900, 900]);
  });

  test('keeps the number of account series bounded under a flood of new accounts', async () => {
    const store = await open();
    const one = observe(chain.client, store, { holder: 'node-2/1' });
    await one.settle();
    for (let block = 0; block < 20; block += 1) {
      await Promise.all(
        Array.from({ length: 100 }, (_, index) =>
          chain.send(ManualChain.account(1_000 + block * 100 + index), ManualChain.account(9)),
        ),
      );
      await chain.mine();
    }
    const before = (await one.metric('quorum_ledger_transactions_total'))!;
    await one.settle();
    expect(await one.metric('quorum_ledger_transactions_total')).toBe(before + 2_000);
    const values = (await one.registry.getMetricsAsJSON()).find(
      ({ name }) => name === 'quorum_ledger_account_transactions_total',
    )!.values;
    expect(values.length).toBeLessThanOrEqual(21 * 3);
    expect(values.reduce((sum, { value }) => sum + value, 0)).toBe(before + 2_000);
    const [row] = await store.query<{ n: string }>(`SELECT count(*) AS n FROM ledger_accounts`);
    expect(Number(row!.n)).toBeGreaterThanOrEqual(2_000);
  });

  test("creates a month's partitions once when several gateways write concurrently", async () => {
    const stores = await Promise.all(Array.from({ length: 6 }, open));
    const writeEvents = async (year: number) => {
      const time = `${year}-01-01T00:00:00.000Z`;
      const event = { id: time, time, event: 'peer_lost', node: 'alpha', subject: '0x04', detail: {} };
      await Promise.all(stores.map((store) => new LedgerStore(store).events([event])));
    };
    for (let year = 2040; year < 2070; year += 1) await writeEvents(year);
    expect(await number(stores[0]!, `pg_class WHERE relname ~ '^ledger_events_20[456]._01$' AND relkind = 'r'`)).toBe(
      30,
    );
  });

  test('drops months past the retention period and keeps newer ones', async () => {
    const store = await open();
    await store.query(
      `CREATE TABLE ledger_blocks_2020_01 PARTITION OF ledger_blocks FOR VALUES FROM ('2020-01-01') TO ('2020-02-01')`,
    );
    const blocks = await number(store, 'ledger_blocks');
    expect(await new LedgerStore(store).retain(400)).toEqual(['ledger_blocks_2020_01']);
    expect(await number(store, 'ledger_blocks')).toBe(blocks);
  });
});
