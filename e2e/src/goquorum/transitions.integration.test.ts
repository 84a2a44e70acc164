import { hex } from '@quorum-operator/common/base/hex.ts';
import { configurationDifferences } from '@quorum-operator/common/ethereum/configuration-differences.ts';
import { type Fork, withForks } from '@quorum-operator/operator/domain/consensus/forks.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;
const fork = (block: number, change: Partial<Fork> = {}): Fork => ({
  block,
  blockPeriodSeconds: 1,
  requestTimeoutSeconds: 4,
  maxRequestTimeoutSeconds: 30,
  ...change,
});

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): geth init with transitions on a chain', () => {
  let network: LocalNetwork;
  let node: LocalNode;
  let genesis: string;
  const initWith = (...forks: Fork[]) => network.initialise(node, withForks(genesis, forks).text);

  beforeAll(async () => {
    network = await LocalNetwork.start(binary as string, { validators: 1 });
    node = network.nodes[0]!;
    genesis = network.genesis(node);
    await network.until('block 6', 90, async () => (await network.blockNumber(node)) >= 6);
    await network.stop(node, 'SIGTERM');
  });
  afterAll(() => network?.remove());

  // These tests depend on their order: each uses the database that the previous one left.
  test('accepts adding, changing and removing future transitions, but not removing all transitions', () => {
    expect(network.initialise(node, genesis)).toBeUndefined();
    expect(initWith(fork(3), fork(1000))).toBeUndefined();
    expect(initWith(fork(3), fork(900, { blockPeriodSeconds: 2 }))).toBeUndefined();
    expect(initWith(fork(3))).toBeUndefined();
    expect(network.initialise(node, genesis)).toMatch(/missing transitions information/);
  });

  test('accepts a first transition in the past, so the operator must refuse it', () => {
    // Block 3 was sealed without this transition, yet the previous test's init accepted it.
    expect(initWith(fork(3))).toBeUndefined();
  });

  test('refuses changes to only some settings of a passed transition', () => {
    expect(initWith(fork(3, { blockPeriodSeconds: 3 }))).toMatch(/BlockPeriodSeconds historical data does not match/);
    expect(initWith(fork(3, { requestTimeoutSeconds: 6 }))).toMatch(
      /RequestTimeoutSeconds historical data does not match/,
    );
    expect(initWith(fork(4))).toMatch(/historical data does not match/);
    expect(initWith(fork(3), fork(5))).toMatch(/updating transitions for past/);
    expect(initWith(fork(3, { maxRequestTimeoutSeconds: 90 }))).toBeUndefined();
    expect(initWith(fork(3, { emptyBlockPeriodSeconds: 2 }))).toBeUndefined();
  });

  test('accepts changed consensus settings in the genesis, so adoption must compare them', () => {
    const other = withForks(genesis.replace('"blockperiodseconds":2', '"blockperiodseconds":9'), [fork(3)]);
    expect(other.text).toContain('"blockperiodseconds":9');
    expect(network.initialise(node, other.text)).toBeUndefined();
  });
});

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): migration from IBFT to QBFT', () => {
  let network: LocalNetwork;
  let genesis: string;
  let first: LocalNode;
  let late: LocalNode;
  let at: number;
  const reported = async (node: LocalNode) => {
    const info = await network.call<{ protocols: { eth: { config: object } } }>(node, 'admin_nodeInfo');
    return info.protocols.eth.config as never;
  };
  const target = () => withForks(genesis, [fork(at, { algorithm: 'QBFT' })]).text;
  const settings = (text: string) => (JSON.parse(text) as { config: never }).config;
  const restart = async (node: LocalNode) => {
    expect(await network.stop(node, 'SIGTERM')).toBe(0);
    expect(network.initialise(node, target())).toBeUndefined();
    await network.run(node);
  };

  beforeAll(async () => {
    network = await LocalNetwork.start(binary as string, { validators: 4, algorithm: 'IBFT' });
    first = network.nodes[0]!;
    late = network.nodes[3]!;
    genesis = network.genesis(first);
    await network.until('block 3', 120, async () => (await network.blockNumber(first)) >= 3);
    at = (await network.blockNumber(first)) + 40;
  }, 180_000);
  afterAll(() => network?.remove());

  test('restarted nodes report the transition, and a node without it reports a difference', async () => {
    for (const node of network.nodes.slice(0, 3)) {
      await restart(node);
      const head = await network.blockNumber(late);
      await network.until(
        'the restarted node to follow the chain',
        90,
        async () => (await network.blockNumber(node)) >= head + 2,
      );
      expect(configurationDifferences(settings(target()), await reported(node))).toEqual([]);
    }
    expect(await network.blockNumber(first)).toBeLessThan(at);
    expect(configurationDifferences(settings(target()), await reported(late))).toEqual(['transitions']);
  }, 240_000);

  test('the chain switches to QBFT and leaves behind the node without the transition', async () => {
    await network.until(
      'six blocks after the transition',
      240,
      async () => (await network.blockNumber(first)) >= at + 6,
    );
    expect(await network.blockNumber(late)).toBe(at - 1);
    const block = (number: number) =>
      network.call<{ extraData: string }>(first, 'eth_getBlockByNumber', [hex(number), false]);
    // IBFT's extraData begins with 32 vanity bytes. QBFT's is an RLP list.
    expect((await block(at - 1)).extraData).toMatch(/^0x[0-9a-e]/);
    expect((await block(at)).extraData).toMatch(/^0xf9/);
  }, 300_000);

  test('the stuck node catches up after a restart with the transition', async () => {
    await restart(late);
    const head = await network.blockNumber(first);
    await network.until('the stuck node to catch up', 120, async () => (await network.blockNumber(late)) >= head);
    const hash = async (node: LocalNode) =>
      (await network.call<{ hash: string }>(node, 'eth_getBlockByNumber', [hex(head), false])).hash;
    expect(await hash(late)).toBe(await hash(first));
  }, 180_000);
});
