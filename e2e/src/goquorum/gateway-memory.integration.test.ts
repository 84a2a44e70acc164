/** 50 users send the largest allowed requests through a signing gateway that has its container's memory limit. */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:https';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { nodeUri, post, type Reply, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { TestBed } from '@quorum-operator/tools/bench/gateway/test-bed.ts';
import { type Gateway, startGateway } from '@quorum-operator/tools/bench/gateway-process.ts';
import { LiveHeap } from '@quorum-operator/tools/bench/live-heap.ts';
import { canLimitMemory, MemoryCgroup } from '@quorum-operator/tools/bench/memory-cgroup.ts';
import { CHAIN_ID, LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { getCreateAddress, toBeHex, Wallet } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';

const binary = process.env.GOQUORUM_BIN;
const isPossible = binary !== undefined && process.env.QUORUM_NIGHTLY === '1' && canLimitMemory();

const MIB = 1024 * 1024;
const CALLERS = 50;
/** The gateway's limits in Development. Those of Production are no lower. */
const GATEWAYS = [
  { kind: 'postgres', limitMib: 384 },
  { kind: 'embedded', limitMib: 1024 },
] as const;
/** The heap limit at both of these limits, which is that of the image. */
const HEAP_MIB = 192;
/** GoQuorum's limit in Production. It also keeps a regression from exhausting the test host's memory. */
const NODE_MIB = 4096;
const RECEIVER = `0x${'44'.repeat(20)}`;
/** Init code of a contract that takes two words, a size and a count, and emits that many logs of that size. */
const EMITTER = '0x601380600b6000396000f36020355b6000356000a0600190038060035700';
const LARGEST_BODY = Buffer.from(JSON.stringify(rpc('web3_sha3', [`0x${'ab'.repeat(2.49 * MIB)}`])));
/** Acceptable refusal reasons. The numbers are WebSocket close codes. */
const REFUSALS = [
  'memory_exhausted',
  'answer_too_large',
  'node_busy',
  'trace_timeout',
  '1013',
  '1008',
  '1006',
  'aborted',
];

/** A block range and its first transaction. */
type Emitted = { transactionHash: string; fromBlock: string; toBlock: string };
/** One caller's request. Resolves to `ok` or the refusal reason for each response. */
type Load = (token: string) => Promise<string[]>;

/** Creates a database with 400 MB of random hex: rows as large as the largest transactions, and many small ones. */
async function filledDatabase(directory: string): Promise<DatabaseConfig> {
  const store = new EmbeddedStore(directory, pino({ level: 'silent' }));
  await store.whenReady();
  await store.query('CREATE TABLE history (raw text)');
  const insert = 'INSERT INTO history SELECT $1::text FROM generate_series(1, $2::int)';
  await store.query(insert, [randomBytes(128 * 1024).toString('hex'), 1_200]);
  await store.query(insert, [randomBytes(400).toString('hex'), 110_000]);
  await store.close();
  return { kind: 'embedded', directory };
}

/** Reads the database as a backup Job does. Returns the size of the dump in MiB. */
async function backUp({ opsPort: port, pki }: Gateway): Promise<number> {
  const { certificatePem: cert, keyPem: key } = await pki.issue(pki.organization, nodeUri('backup'));
  const ca = pki.organization.certificatePem;
  const [response] = await once(
    request({ host: 'localhost', port, path: '/backup/database', ca, cert, key, agent: false }).end(),
    'response',
  );
  expect(response.statusCode).toBe(200);
  let bytes = 0;
  for await (const chunk of response) bytes += chunk.length;
  return Math.round(bytes / MIB);
}

describe.skipIf(!isPossible).each(GATEWAYS)(
  'a gateway with database $kind in a memory cgroup (QUORUM_NIGHTLY, GOQUORUM_BIN)',
  { timeout: 300_000 },
  ({ kind, limitMib }) => {
    const stage = new TestBed();
    const wallet = new Wallet(`0x${'52'.repeat(32)}`);
    const emitter = getCreateAddress({ from: wallet.address, nonce: 0 });
    let nonce = 0;
    let replay: Worker;
    let network: LocalNetwork;
    let cgroup: MemoryCgroup;
    let nodeCgroup: MemoryCgroup;
    let gateway: Gateway;
    let liveHeap: LiveHeap;
    let tokens: string[];
    /** Blocks with almost 32 MiB of small logs, with 28 MiB in four logs, and with 8 MiB. */
    let [many, huge, quarter]: Emitted[] = [];

    const peakMib = (): number => (kind === 'embedded' ? cgroup.residentPeakMib() : cgroup.peakMib());

    async function mine(fields: object): Promise<Emitted> {
      const node = network.nodes[0]!;
      const body = { type: 0, chainId: CHAIN_ID, gasLimit: 59_000_000, nonce: nonce++, ...fields };
      const hash = await network.call<string>(node, 'eth_sendRawTransaction', [await wallet.signTransaction(body)]);
      const receipt = () =>
        network.call<{ blockNumber: string; status: string } | null>(node, 'eth_getTransactionReceipt', [hash]);
      await network.until('a receipt', 120, async () => (await receipt()) !== null);
      const { blockNumber, status } = (await receipt())!;
      expect(status).toBe('0x1');
      return { transactionHash: hash, fromBlock: blockNumber, toBlock: blockNumber };
    }

    /** Emits logs of `size` bytes, with one block for each count. */
    async function emit(size: number, ...counts: number[]): Promise<Emitted> {
      const blocks: Emitted[] = [];
      for (const count of counts) {
        blocks.push(await mine({ to: emitter, data: toBeHex(size, 32) + toBeHex(count, 32).slice(2) }));
      }
      return { ...blocks[0]!, toBlock: blocks.at(-1)!.toBlock };
    }

    beforeAll(async () => {
      const token = await stage.token();
      liveHeap = new LiveHeap(join(token.directory, 'live-heap'));
      const database =
        kind === 'embedded' ? await filledDatabase(join(token.directory, 'database')) : (await stage.postgres()).config;
      nodeCgroup = stage.adopt(new MemoryCgroup(NODE_MIB), () => nodeCgroup.remove());
      network = await LocalNetwork.start(binary!, { validators: 1, graphql: true, tracing: true });
      stage.defer(() => network.remove());
      nodeCgroup.add(network.nodes[0]!.process!.pid!);
      const { httpPort, wsPort } = network.nodes[0]!;
      await network.until('GoQuorum to respond', 60, async () => (await network.blockNumber(network.nodes[0]!)) >= 0);
      await mine({ data: EMITTER });
      many = await emit(1024, 6_700, 6_700, 500);
      huge = await emit(3.5 * MIB, 1, 1, 1, 1);
      quarter = await emit(1024, 3_500);
      cgroup = stage.adopt(new MemoryCgroup(limitMib), () => cgroup.remove());
      const workerData = { nodeUrl: `http://127.0.0.1:${httpPort}` };
      replay = new Worker(new URL('./replay-thread.ts', import.meta.url), { workerData, execArgv: [] });
      stage.defer(async () => void (await replay.terminate()));
      const [replayPort] = await once(replay, 'message');
      gateway = await startGateway({
        token,
        database,
        upstream: { http: `http://127.0.0.1:${replayPort}`, ws: `ws://127.0.0.1:${wsPort}` },
        receiver: RECEIVER,
        logLevel: 'info',
        tracing: { timeoutSeconds: 20, concurrency: 4 },
        launcher: cgroup.launcher,
        nodeFlags: kind === 'embedded' ? liveHeap.nodeFlags : [],
      });
      stage.defer(() => gateway.stop());
      const [scope, exp] = ['rpc://*_* rpc://debug_traceTransaction', Math.floor(Date.now() / 1000) + 3_600];
      tokens = await Promise.all(
        Array.from({ length: CALLERS }, (_, at) => gateway.token(`user-${at}`, scope, { exp })),
      );
      console.log(`limit ${limitMib} MiB, peak after the start ${peakMib()} MiB`);
    }, 400_000);
    afterAll(() => stage.disposeAsync(), 120_000);

    const blockOf = ({ fromBlock, toBlock }: Emitted) => ({ fromBlock, toBlock });
    /** A non-Latin-1 ID makes V8 use two bytes per character if the gateway holds the response as one string. */
    const logsOf = (emitted: Emitted) => rpc('eth_getLogs', [blockOf(emitted)], '€');
    const call = (token: string, body: unknown, path = '/') => post(gateway.port, gateway.pki, body, { token, path });
    const outcomes = (body: Reply['body']): string[] =>
      [body].flat().map(({ error }) => {
        if (error === undefined) return 'ok';
        return error.data?.reason ?? /\[(\w+)\]$/.exec(error.message)?.[1] ?? error.message;
      });
    /** On a busy host, this process can pause long enough to be disconnected as a slow client. */
    const http = (token: string, body: unknown, path?: string) =>
      call(token, body, path).then(
        (reply) => outcomes(reply.body),
        (error: Error) => [error.message],
      );

    async function connect(token: string): Promise<WebSocket> {
      const ca = gateway.pki.organization.certificatePem;
      const socket = new WebSocket(`wss://localhost:${gateway.port}`, {
        ca,
        headers: { authorization: `Bearer ${token}` },
        // Masking 250 MiB would stall this process.
        generateMask: (mask) => void mask.fill(0),
      });
      await once(socket, 'open');
      return socket.on('error', () => undefined);
    }

    function next(socket: WebSocket): Promise<string[]> {
      return new Promise((resolve) => {
        socket.once('message', (message: Buffer) => {
          // All subscribers receive an event at once. Parsing each copy would stall this process.
          const isEvent = message.subarray(0, 64).includes('eth_subscription');
          resolve(isEvent ? ['ok'] : outcomes(JSON.parse(String(message))));
        });
        socket.once('close', (code) => resolve([String(code)]));
      });
    }

    async function overWebSocket(token: string, body: unknown): Promise<string[]> {
      const socket = await connect(token);
      socket.send(Buffer.isBuffer(body) ? body : JSON.stringify(body));
      return next(socket).finally(() => socket.terminate());
    }

    /** Close functions of connections that read nothing. They stay open until the end of a test. */
    const stalled: (() => void)[] = [];
    let emitting: Promise<unknown> | undefined;

    const loads: Record<string, Load> = {
      'the largest response': (token) => http(token, logsOf(many!)),
      'four huge logs in a batch at /geth': (token) => http(token, [logsOf(huge!)], '/geth'),
      'a batch with a send and 20 steps of 8 MiB': async (token) => {
        const steps = Array.from({ length: 20 }, () => [logsOf(quarter!), rpc('eth_accounts')]).flat();
        const [send, ...rest] = await http(token, [rpc('eth_sendRawTransaction', ['0x00']), ...steps]);
        expect(send).toBe('node');
        return rest.filter((_, at) => at % 2 === 0);
      },
      'the largest response in a batch over a WebSocket': (token) => overWebSocket(token, [logsOf(many!)]),
      'the logs of a filter': async (token) => {
        const { body } = await call(token, rpc('eth_newFilter', [blockOf(many!)]));
        return body.error ? outcomes(body) : overWebSocket(token, rpc('eth_getFilterLogs', [body.result], '€'));
      },
      'a receipt of 15 MiB': (token) => http(token, rpc('eth_getTransactionReceipt', [many!.transactionHash], '€')),
      'opcode traces': (token) => http(token, rpc('debug_traceTransaction', [quarter!.transactionHash])),
      'the largest body': (token) => http(token, LARGEST_BODY),
      'the largest WebSocket message': (token) => overWebSocket(token, LARGEST_BODY),
      'bodies with the most JSON values': (token) => http(token, rpc('eth_accounts', Array(95_000).fill({}))),
      'an event of 7 MiB for every subscriber': async (token) => {
        const socket = await connect(token);
        socket.send(JSON.stringify(rpc('eth_subscribe', ['logs', {}])));
        const subscribed = await next(socket);
        if (subscribed[0] !== 'ok') return subscribed;
        const outcome = next(socket);
        // A transaction in flight may have been mined before the subscription.
        await emitting;
        emitting ??= emit(3.5 * MIB, 1).finally(() => (emitting = undefined));
        await emitting;
        return outcome.finally(() => socket.terminate());
      },
      'responses that are never read': async (token) => {
        const { port, pki } = gateway;
        const headers = { authorization: `Bearer ${token}` };
        const ca = pki.organization.certificatePem;
        const outgoing = request({ host: 'localhost', port, method: 'POST', ca, headers, agent: false });
        stalled.push(() => outgoing.destroy());
        const [response] = await once(outgoing.end(JSON.stringify(logsOf(many!))), 'response');
        for (const stream of [outgoing, response]) stream.on('error', () => undefined);
        return [response.statusCode === 503 ? 'memory_exhausted' : response.statusCode === 200 ? 'ok' : 'failed'];
      },
    };
    const kinds = Object.values(loads);
    loads['all of these at once'] = (token) => kinds[tokens.indexOf(token) % kinds.length]!(token);

    /** Repeats another user's small read and signed send until `done` is aborted. */
    async function payments(done: AbortSignal): Promise<string[]> {
      const send = rpc('eth_sendTransaction', [{ from: gateway.address, to: RECEIVER, data: '0xa9059cbb' }]);
      const options = { token: gateway.bearer, headers: { 'quorum-session': gateway.session } };
      const results: string[] = [];
      for (; !done.aborted; await sleep(100)) {
        results.push(
          ...outcomes((await post(gateway.port, gateway.pki, [rpc('eth_blockNumber'), send], options)).body),
        );
      }
      return results;
    }

    async function endure(name: string, load: Load): Promise<void> {
      const done = new AbortController();
      const twice = async (token: string) => [...(await load(token)), ...(await load(token))];
      const [results, paid] = await Promise.all([
        Promise.all(tokens.map(twice)).finally(() => done.abort()),
        payments(done.signal),
      ]).finally(() => {
        for (const close of stalled.splice(0)) close();
      });
      const counts = Object.entries(Object.groupBy(results.flat(), String)).map(
        ([kind, all]) => `${all!.length} ${kind}`,
      );
      console.log(
        `${name}: ${counts.join(', ')}; ${paid.length / 2} payments; peak so far ${peakMib()} MiB, GoQuorum ${nodeCgroup.peakMib()} MiB`,
      );
      expect([cgroup.oomKills(), nodeCgroup.oomKills()]).toEqual([0, 0]);
      expect([...new Set(paid)]).toEqual(['ok']);
      expect([...new Set(results.flat())].filter((outcome) => !REFUSALS.includes(outcome))).toEqual(['ok']);
    }

    test.each(Object.entries(loads))('payments continue while 50 users request %s', endure);

    if (kind === 'embedded') {
      test('a fifth of the limit and a third of the heap stay free while a backup is taken under load', async () => {
        const started = performance.now();
        const alone = await liveHeap.peakMib(async () => expect(await backUp(gateway)).toBeGreaterThan(380));
        console.log(`a backup alone: ${Math.round(performance.now() - started)} ms, live heap ${alone} MiB`);
        const loaded = await liveHeap.peakMib(() =>
          Promise.all([backUp(gateway), endure('with a backup', loads['all of these at once']!)]),
        );
        console.log(`a backup under load: live heap ${loaded} MiB`);
        expect(peakMib()).toBeLessThan(0.8 * limitMib);
        expect(alone).toBeLessThan(0.4 * HEAP_MIB);
        expect(loaded).toBeGreaterThan(0);
        expect(loaded).toBeLessThan((2 / 3) * HEAP_MIB);
      });
    }

    test('payments continue while 50 users request the largest response from GoQuorum uncached', async () => {
      replay.postMessage('stop caching');
      await endure('without replay', loads['the largest response']!);
    });

    test('serves the largest response after the load', async () => {
      await until(async () => (await call(tokens[0]!, logsOf(many!))).text.length > 31 * MIB);
    });
  },
);
