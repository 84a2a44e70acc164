/** Compares log queries and subscriptions through a gateway with GoQuorum's own, and measures GoQuorum's memory. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { until } from '@quorum-operator/common/test/until.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  makeIssuer,
  post,
  type Reply,
  rpc,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { CHAIN_ID, LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { concat, getCreateAddress, toBeHex, Wallet, ZeroAddress } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';

const binary = process.env.GOQUORUM_BIN;
const isPossible = binary !== undefined && process.env.QUORUM_NIGHTLY === '1' && process.platform === 'linux';

const MIB = 1024 * 1024;
/** Init code of a contract that takes a size and a count, and emits that many logs. Their topic counts down to 1. */
const EMITTER = '0x601480600b6000396000f36020355b806000356000a1600190038060035700';
const wallet = new Wallet(`0x${'52'.repeat(32)}`);
const emitter = getCreateAddress({ from: wallet.address, nonce: 0 });
const [ONE, TWO] = [toBeHex(1, 32), toBeHex(2, 32)];

/** Without those that the gateway reads differently, which differential-cases.ts has. */
const TAGS = [undefined, null, 'earliest', 'latest', '0x4', '0X2A', '0x04', 4, '0x8000000000000000'];
const SELECTIONS = [
  ...[emitter, [ZeroAddress, emitter.toUpperCase()], ZeroAddress, [], null, [null], [[emitter]], '0x1', 1].map(
    (address) => ({ address }),
  ),
  ...[
    [],
    [ONE],
    [[ONE, TWO]],
    [null],
    [[]],
    [ONE, null],
    [[ONE, null, 1]],
    [[1, null]],
    [[[ONE]]],
    ONE,
    Array(4).fill(null),
  ].map((topics) => ({ topics })),
  { topics: 1, Topics: null },
  { 'FROMBLOC\u212a': '0x0', other: null },
  { blockHash: ONE },
];
const CRITERIA: unknown[] = [
  ...TAGS.flatMap((fromBlock) => TAGS.map((toBlock) => ({ fromBlock, toBlock }))),
  ...SELECTIONS.map((selection) => ({ fromBlock: '0x0', ...selection })),
  ...[{ blockHash: ONE }, { blockHash: '0x1' }, null, [], 'x'],
];

/** The gateway refuses a range from the latest block to an earlier one. */
function endsBeforeLatest(criteria: unknown): boolean {
  const { fromBlock, toBlock } = (criteria ?? {}) as Record<string, unknown>;
  return (fromBlock ?? 'latest') === 'latest' && (toBlock ?? 'latest') !== 'latest';
}

describe.skipIf(!isPossible)('logs of GoQuorum (QUORUM_NIGHTLY, GOQUORUM_BIN)', { timeout: 300_000 }, () => {
  let network: LocalNetwork;
  let node: LocalNode;
  let pki: TestPki;
  let gateway: RunningGateway;
  let tokens: string[];
  let nonce = 0;

  /** Mines each transaction in its own block. Reads no receipt, which would add to the node's memory. */
  async function mine(fields: object, blocks = 1): Promise<void> {
    for (let sent = 0; sent < blocks; sent += 1) {
      const body = { type: 0, chainId: CHAIN_ID, gasLimit: 59_990_000, nonce: nonce++, ...fields };
      await network.call(node, 'eth_sendRawTransaction', [await wallet.signTransaction(body)]);
    }
    const mined = async () => Number(await network.call(node, 'eth_getTransactionCount', [wallet.address, 'latest']));
    await network.until('the transactions', 200, async () => (await mined()) === nonce);
  }
  const emit = (size: number, count: number, blocks?: number): Promise<void> =>
    mine({ to: emitter, data: concat([toBeHex(size, 32), toBeHex(count, 32)]) }, blocks);
  const responding = (): Promise<void> =>
    network.until('GoQuorum', 60, async () => (await network.blockNumber(node)) >= 0);

  async function restart(without: string[] = []): Promise<void> {
    await network.stop(node, 'SIGTERM');
    await network.run(node, without);
    await responding();
  }

  /** Returns the peak resident memory of a fresh GoQuorum process after `load`, in MiB. */
  async function peakOf(name: string, load: () => Promise<unknown>): Promise<number> {
    await restart();
    await load();
    const peak = Math.round(
      Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${node.process!.pid}/status`, 'utf8'))![1]) / 1024,
    );
    console.log(`${name}: GoQuorum ${peak} MiB`);
    return peak;
  }

  const atGateway = (body: unknown, token = tokens[0]!, path = '/geth'): Promise<Reply> =>
    post(gateway.ports.door, pki, body, { token, path });
  const atNode = (body: unknown): Promise<Response> =>
    fetch(`http://127.0.0.1:${node.httpPort}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });

  /** Connects to the gateway, or without a token to the node. */
  async function connect(token?: string): Promise<WebSocket> {
    const options = { ca: pki.organization.certificatePem, headers: { authorization: `Bearer ${token}` } };
    const socket = token
      ? new WebSocket(`wss://localhost:${gateway.ports.door}/geth`, options)
      : new WebSocket(`ws://127.0.0.1:${node.wsPort}`);
    onTestFinished(() => socket.terminate());
    await once(socket, 'open');
    return socket;
  }

  beforeAll(async () => {
    network = await LocalNetwork.start(binary!, { validators: 1, blockPeriodSeconds: 1 });
    node = network.nodes[0]!;
    await responding();
    const issuer = await makeIssuer();
    pki = await TestPki.create();
    const exp = Math.floor(Date.now() / 1000) + 3_600;
    tokens = await Promise.all(Array.from({ length: 50 }, (_, at) => issuer.token(`user-${at}`, 'rpc://*_*', { exp })));
    const upstream = { http: `http://127.0.0.1:${node.httpPort}`, ws: `ws://127.0.0.1:${node.wsPort}` };
    const limits = { requestsPerSecond: 100_000, burst: 100_000, concurrency: 1_000 };
    gateway = await startGateway(
      testConfig(pki, { issuers: issuer.config, upstream, limits }),
      pino({ level: 'silent' }),
      { ledger: false },
    );
    await mine({ data: EMITTER });
  }, 120_000);
  afterAll(async () => {
    await gateway?.stop();
    await network?.remove();
    pki?.remove();
  });

  test('subscriptions return the same errors and mined logs', async () => {
    const calls = [
      ...CRITERIA.filter((one) => !JSON.stringify(one).includes('blockHash')).map((one) => ['logs', one]),
      ['logs'],
      ['logs', {}, 1],
      ['newHeads', 1],
      ['other'],
      ['newPendingTransactions'],
    ];
    const record = async (token?: string): Promise<() => unknown[]> => {
      const socket = await connect(token);
      const messages: Reply['body'][] = [];
      socket.on('message', (text) => messages.push(JSON.parse(String(text))));
      for (const [id, params] of calls.entries()) socket.send(JSON.stringify(rpc('eth_subscribe', params, id)));
      await until(() => messages.length === calls.length);
      const responses = messages.splice(0).sort((a, b) => a.id - b.id);
      const eventsOf = (id: string) =>
        messages.filter(({ params }) => params.subscription === id).map(({ params }) => JSON.stringify(params.result));
      return () => responses.map(({ id, result, error }) => [calls[id], error ?? eventsOf(result)]);
    };
    const [expected, actual] = [await record(), await record(tokens[0])];
    await emit(32, 3, 5);
    await expect.poll(() => (expected()[0] as unknown[])[1], { timeout: 30_000 }).toHaveLength(15);
    await vi.waitFor(() => expect(actual()).toEqual(expected()), 30_000);
  });

  test('queries return the same results and errors, alone and in a batch', async () => {
    await emit(32, 3, 40);
    await restart(['--mine']);
    const { hash } = await network.call<{ hash: string }>(node, 'eth_getBlockByNumber', ['0x20', false]);
    for (const criteria of [...CRITERIA, { blockHash: hash }]) {
      const call = rpc('eth_getLogs', [criteria], 'a');
      const expected = await (await atNode(call)).text();
      if (endsBeforeLatest(criteria) && 'result' in JSON.parse(expected)) continue;
      expect((await atGateway(call)).text.trim(), JSON.stringify(criteria)).toBe(expected.trim());
      expect((await atGateway([call])).body).toEqual([JSON.parse(expected)]);
    }
  });

  test('50 subscribers to an event of 7 MiB cost a fraction of the memory', async () => {
    const subscribers = (through: (string | undefined)[]) => async () => {
      const sockets = await Promise.all(through.map(connect));
      for (const [at, socket] of sockets.entries()) {
        socket.send(JSON.stringify(rpc('eth_subscribe', ['logs', { address: [emitter, toBeHex(at, 20)] }])));
        await once(socket, 'message');
      }
      const sizes = sockets.map(async (socket) => (await once(socket, 'message'))[0].length);
      await emit(3.5 * MIB, 1);
      expect(Math.min(...(await Promise.all(sizes)))).toBeGreaterThan(7 * MIB);
    };
    const direct = await peakOf('50 subscribers, direct', subscribers(tokens.map(() => undefined)));
    expect(await peakOf('50 subscribers, gateway', subscribers(tokens))).toBeLessThan(direct / 2);
  });

  test('a query for 400 MiB of logs costs a fraction of the memory, and names a range that fits', async () => {
    await restart();
    await network.until('empty blocks', 120, async () => (await network.blockNumber(node)) > 40);
    await emit(100_000, 70, 30);
    const call = rpc('eth_getLogs', [{ fromBlock: '0x0' }]);
    // After 30 s, geth closes the connection instead of writing the response that it has built. Its peak is the same.
    const direct = await peakOf('one query, direct', async () =>
      (await atNode(call).catch(() => null))?.body?.cancel(),
    );
    const single = await peakOf('one query, gateway', async () => {
      const { data } = (await atGateway(call, tokens[0], '/')).body.error;
      expect(data.reason).toBe('answer_too_large');
      expect((await atGateway(rpc('eth_getLogs', [data.range]))).body.result).toBeInstanceOf(Array);
    });
    const many = await peakOf('50 queries, gateway', () => Promise.all(tokens.map((token) => atGateway(call, token))));
    expect(Math.max(single, many)).toBeLessThan(direct / 2);
  });
});
