/** Two gateways share one store and one chain (anvil). The second gateway's node can lag. */

import { hex } from '@quorum-operator/common/base/hex.ts';
import { id, Wallet } from 'ethers';
import { pino } from 'pino';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { TestNode } from '../../../test/forward/node-fixture.ts';
import { CHAIN_ID, TestChain } from '../../../test/gateway/gateway-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { Nodes } from '../../adapters/geth/forward/nodes.ts';
import { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import { MAX_RESPONSE_BYTES, ResponseBudget } from '../../base/response-budget.ts';
import { DatabaseFilterStore } from './database-store.ts';
import { FILTER_LIMITS, type FilterStore } from './filter.ts';
import { Filters } from './filters.ts';
import { MemoryFilterStore } from './memory-store.ts';

/** Creation code that emits `Created()`. */
const EMITS = `0x7f${id('Created()').slice(2)}60006000a100`;
const MINUTE = 60_000;
const log = pino({ level: 'silent' });
const wallet = new Wallet(id('filters'));

let chain: TestChain;
let lagging: TestNode;
let database: EmbeddedStore;
let postgres: TestPostgres | undefined;
let server: PostgresStore | undefined;
let nodes: Nodes[];
let nonce = 0;
let now = 1e12;

beforeAll(async () => {
  database = new EmbeddedStore('memory://', log);
  [chain] = await Promise.all([TestChain.start('istanbul', ['--no-mining']), database.whenReady()]);
  postgres = postgresBinaries() === undefined ? undefined : await TestPostgres.start();
  server = postgres && new PostgresStore(postgres.config, log);
  await server?.whenReady();
  lagging = new TestNode(chain.url);
  await lagging.start();
  nodes = [chain.url, lagging.url].map(
    (http) => new Nodes({ own: { http, ws: '' }, tls: () => expect.unreachable(), log }),
  );
});
afterEach(() => {
  lagging.height = Number.POSITIVE_INFINITY;
});
afterAll(async () => {
  await Promise.all(nodes.map((one) => one.close()));
  lagging.kill();
  await Promise.all([chain.stop(), database.close(), server?.close()]);
  await postgres?.stop();
});

const head = async () => Number(await chain.rpc('eth_blockNumber'));

async function send(): Promise<string> {
  const fields = { type: 0, gasPrice: 0, gasLimit: 100_000, chainId: CHAIN_ID, nonce: nonce++, data: EMITS };
  return (await chain.rpc('eth_sendRawTransaction', [await wallet.signTransaction(fields)])) as string;
}

async function mine(): Promise<string> {
  await chain.rpc('evm_mine');
  return ((await chain.rpc('eth_getBlockByNumber', ['latest', false])) as { hash: string }).hash;
}

async function emit(): Promise<{ transactionHash: string }> {
  const transactionHash = await send();
  await mine();
  return { transactionHash };
}

describe.each<[string, () => FilterStore]>([
  ['the database', () => new DatabaseFilterStore(database, 'alpha')],
  ['Postgres', () => new DatabaseFilterStore(server!, 'alpha')],
  ['memory', () => new MemoryFilterStore()],
])('filters in %s', (name, open) => {
  let gateways: Filters[];
  beforeEach(({ skip }) => skip(name === 'Postgres' && server === undefined));
  beforeAll(() => {
    const store = open();
    gateways = nodes.map(
      (own) => new Filters({ store, nodes: own, state: new PrivateState(own, undefined), now: () => now }),
    );
  });

  const at =
    (gateway: number, subject = 'alice', issuer = 'issuer') =>
    (method: string, ...params: unknown[]) =>
      gateways[gateway]!.handle({ method: `eth_${method}`, params }, { issuer, subject }, new ResponseBudget());
  const [ahead, behind] = [at(0), at(1)];

  test('delivers blocks and logs once and in order while one gateway is behind', async () => {
    const [blocks, logs] = [await ahead('newBlockFilter'), await ahead('newFilter', { topics: [id('Created()')] })];
    const poll = (gateway: typeof ahead) =>
      Promise.all([blocks, logs].map((filter) => gateway('getFilterChanges', filter)));
    const created: [string, object][] = [];
    for (let count = 0; count < 3; count += 1) {
      const transactionHash = await send();
      created.push([await mine(), { transactionHash }]);
    }
    const of = (from: number, to: number) => [0, 1].map((kind) => created.slice(from, to).map((pair) => pair[kind]));
    lagging.height = (await head()) - 2;
    expect(await poll(behind)).toMatchObject(of(0, 1));
    expect(await poll(ahead)).toMatchObject(of(1, 3));
    expect(await poll(behind)).toEqual([[], []]);
    expect(await poll(ahead)).toEqual([[], []]);
  });

  test('delivers a change to exactly one of several concurrent polls', async () => {
    const filter = await ahead('newBlockFilter');
    const block = await mine();
    const polls = await Promise.all(
      [ahead, behind, ahead, behind].map((gateway) => gateway('getFilterChanges', filter)),
    );
    expect(polls.flat()).toEqual([block]);
  });

  test('delivers a pending transaction once, even if it is mined between two polls', async () => {
    await send();
    const filter = await ahead('newPendingTransactionFilter');
    const waiting = await send();
    expect(await behind('getFilterChanges', filter)).toEqual([waiting]);
    expect(await ahead('getFilterChanges', filter)).toEqual([]);
    lagging.height = await head();
    const { transactionHash: quick } = await emit();
    expect(await ahead('getFilterChanges', filter)).toEqual([quick]);
    const next = await send();
    expect(await behind('getFilterChanges', filter)).toEqual([]);
    expect(await ahead('getFilterChanges', filter)).toEqual([next]);
    await mine();
    expect(await ahead('getFilterChanges', filter)).toEqual([]);
  });

  test('reports changes from creation within the block range, and past logs through eth_getFilterLogs', async () => {
    const past = await emit();
    const first = await head();
    const open = await ahead('newFilter', { fromBlock: hex(first) });
    const ranged = await ahead('newFilter', { fromBlock: hex(first + 2), toBlock: hex(first + 2) });
    const other = await ahead('newFilter', { address: [wallet.address] });
    const events = [await emit(), await emit(), await emit()];
    expect(await ahead('getFilterChanges', open)).toMatchObject(events);
    expect(await ahead('getFilterLogs', open)).toMatchObject([past, ...events]);
    expect(await ahead('getFilterChanges', ranged)).toMatchObject([events[1]]);
    expect(await ahead('getFilterChanges', other)).toEqual([]);
  });

  test('loses no change when a poll fails or exceeds the response budget', async () => {
    const filter = await ahead('newBlockFilter');
    const block = await mine();
    lagging.kill();
    await expect(behind('getFilterChanges', filter)).rejects.toMatchObject({ data: { reason: 'node_unavailable' } });
    await lagging.start();
    const full = new ResponseBudget();
    full.keep(MAX_RESPONSE_BYTES);
    const poll = gateways[0]!.handle(
      { method: 'eth_getFilterChanges', params: [filter] },
      { issuer: 'issuer', subject: 'alice' },
      full,
    );
    await expect(poll).rejects.toMatchObject({ data: { reason: 'answer_too_large' } });
    full.close();
    expect(await behind('getFilterChanges', filter)).toEqual([block]);
  });

  test('serves a filter only to its owner, until it is uninstalled', async () => {
    const filter = await ahead('newFilter', {});
    expect(filter).toBe(`0x${BigInt(filter as string).toString(16)}`);
    for (const other of [at(0, 'bob'), at(0, 'alice', 'another issuer')]) {
      await expect(other('getFilterChanges', filter)).rejects.toThrow('filter not found');
      await expect(other('getFilterLogs', filter)).rejects.toThrow('filter not found');
      expect(await other('uninstallFilter', filter)).toBe(false);
    }
    expect([await behind('uninstallFilter', filter), await ahead('uninstallFilter', filter)]).toEqual([true, false]);
    await expect(ahead('getFilterChanges', filter)).rejects.toThrow('filter not found');
  });

  test('expires a filter that is not polled', async () => {
    const [polled, forgotten] = [await ahead('newBlockFilter'), await ahead('newBlockFilter')];
    now += FILTER_LIMITS.lifetimeMs - MINUTE;
    await ahead('getFilterChanges', polled);
    now += 2 * MINUTE;
    expect(await ahead('getFilterChanges', polled)).toEqual([]);
    await expect(ahead('getFilterChanges', forgotten)).rejects.toThrow('filter not found');
    await at(0, 'bob')('newBlockFilter');
    if (name === 'the database') expect(await database.query('SELECT id FROM filters')).toHaveLength(2);
  });

  test.each([
    ['newBlockFilter', FILTER_LIMITS.perUser],
    ['newPendingTransactionFilter', FILTER_LIMITS.pendingPerUser],
  ])('limits %s to %i per user and evicts idle filters', async (method, limit) => {
    const user = at(0, method);
    const created = await Promise.allSettled(Array.from({ length: limit + 2 }, () => user(method)));
    const ids = created.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    expect(ids).toHaveLength(limit);
    await expect(user(method)).rejects.toMatchObject({ code: -32005, data: { reason: 'too_many_filters' } });
    await at(0, 'carol')(method);
    now += FILTER_LIMITS.idleMs;
    await user('getFilterChanges', ids[0]);
    await user(method);
    expect(await user('getFilterChanges', ids[0])).toEqual([]);
    await expect(user('getFilterChanges', ids[1])).rejects.toThrow('filter not found');
  });

  test.each([
    [[], 'missing value'],
    [[[]], 'must be an object'],
    [[{ fromBlock: 5 }], 'fromBlock must be'],
    [[{ fromBlock: '0x2', toBlock: '0x1' }], 'from > to'],
    [[{ blockHash: id('x'), fromBlock: '0x1' }], 'cannot specify both'],
    [[{ address: Array(2_000).fill(wallet.address) }], 'larger than'],
    [[{ address: '0x12' }], /./],
  ])('eth_newFilter refuses bad criteria (%#)', async (params, message) => {
    await expect(ahead('newFilter', ...params)).rejects.toThrow(message);
  });
});
