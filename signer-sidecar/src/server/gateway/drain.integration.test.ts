/** Planned restarts of real gateways that share a database and a chain. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { connect } from 'node:tls';
import { until } from '@quorum-operator/common/test/until.ts';
import pino from 'pino';
import { Agent as Dispatcher, fetch as undiciFetch } from 'undici';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import { TestNode } from '../../../test/forward/node-fixture.ts';
import {
  makeIssuer,
  post,
  provider,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  testSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { TestService } from '../../../test/gateway/service-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import { type GatewayOverrides, startGateway } from '../../programs/gateway.ts';

const log = pino({ level: 'silent' });
const RECEIVER = `0x${'44'.repeat(20)}`;
const ACCOUNT = new MemoryHsm(7).account;

interface Pod {
  port: number;
  geth: TestNode;
  hsm: MemoryHsm;
  probe(path: string): Promise<number>;
  /** Makes this gateway forward to the other one when its own geth is down. */
  forwardTo(other: Pod): Promise<void>;
  stop(): Promise<void>;
}

describe.skipIf(postgresBinaries() === undefined)('gateway shutdown', () => {
  let pki: TestPki;
  let chain: TestChain;
  let postgres: TestPostgres;
  let issuer: Awaited<ReturnType<typeof makeIssuer>>;
  let token: string;
  let started = 0;
  const cleanUps: (() => unknown)[] = [];

  beforeAll(async () => {
    const starting = [TestPki.create(), TestChain.start('istanbul'), TestPostgres.start(), makeIssuer()] as const;
    [pki, chain, postgres, issuer] = await Promise.all(starting);
    token = await issuer.token('alice', 'rpc://eth_* rpc://eth_sign');
  });
  afterEach(() => Promise.all(cleanUps.splice(0).map((cleanUp) => cleanUp())));
  afterAll(async () => {
    await Promise.all([chain?.stop(), postgres?.stop()]);
    pki?.remove();
  });

  async function startPod(overrides: GatewayOverrides = {}, hsm = new MemoryHsm(7)): Promise<Pod> {
    const name = `node-${started++}`;
    const geth = new TestNode(chain.url);
    await geth.start();
    const gatewaysFile = pki.file(`${name}.json`);
    writeFileSync(gatewaysFile, '{"doors":[]}');
    const config = testConfig(pki, {
      node: { name, namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo', role: 'Member' },
      issuers: issuer.config,
      upstream: { http: geth.url, ws: geth.url.replace('http', 'ws') },
      doorsFile: gatewaysFile,
      limits: { requestsPerSecond: 10_000, burst: 10_000 },
      signer: testSigner(ACCOUNT, { database: postgres.config }),
    });
    const store = new PostgresStore(postgres.config, log);
    const gateway = await startGateway(config, log, {
      hsm,
      store,
      pollMs: 200,
      ledger: false,
      warmUpMs: 6e5,
      ...overrides,
    });
    let stopped: Promise<void> | undefined;
    const pod: Pod = {
      port: gateway.ports.door,
      geth,
      hsm,
      probe: async (path) => (await fetch(`http://127.0.0.1:${gateway.ports.probes}${path}`)).status,
      async forwardTo({ port }) {
        writeFileSync(gatewaysFile, JSON.stringify({ doors: [{ name: 'other', url: `https://localhost:${port}` }] }));
        await until(async () => /^quorum_door_nodes_up\S* 2$/m.test(await gateway.metrics.registry.metrics()));
      },
      stop: () => (stopped ??= gateway.stop()),
    };
    cleanUps.push(() => pod.stop().then(() => geth.kill()));
    if (hsm.ready()) await until(async () => (await pod.probe('/readyz')) === 200);
    return pod;
  }

  function keptAlive(): Agent {
    const agent = new Agent({ keepAlive: true });
    cleanUps.push(() => agent.destroy());
    return agent;
  }

  /** Sends reads and transactions continuously and without retries, through Node's agent, undici's fetch and ethers. */
  function startLoad(port: number): { hashes: string[]; stop(): Promise<string[]> } {
    const agent = keptAlive();
    const dispatcher = new Dispatcher({ connect: { ca: pki.organization.certificatePem } });
    const ethers = provider(port, pki, token);
    const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
    const result = (response: { result?: string }) =>
      response.result ?? Promise.reject(new Error(JSON.stringify(response)));
    const clients: ((method: string, params: unknown[]) => Promise<string>)[] = [
      async (method, params) => result((await post(port, pki, rpc(method, params), { token, agent })).body),
      async (method, params) => {
        const request = { method: 'POST', headers, body: JSON.stringify(rpc(method, params)), dispatcher };
        return result((await (await undiciFetch(`https://localhost:${port}/`, request)).json()) as object);
      },
      (method, params) => ethers.send(method, params),
    ];
    const hashes: string[] = [];
    const failures: string[] = [];
    let running = true;
    const repeat = async (call: () => Promise<unknown>) => {
      while (running) await call().catch((error) => failures.push(String(error)));
    };
    const loops = clients.flatMap((client) => [
      repeat(() => client('eth_blockNumber', [])),
      repeat(async () => hashes.push(await client('eth_sendTransaction', [{ from: ACCOUNT.address, to: RECEIVER }]))),
    ]);
    const stop = async () => {
      running = false;
      await Promise.all(loops);
      ethers.destroy();
      await dispatcher.destroy();
      return failures;
    };
    return { hashes, stop };
  }

  test('ends a long poll for events at the handover', async () => {
    const pod = await startPod({ preStopMs: 1_000 });
    const reader = { method: 'GET', token: await issuer.token('erp', 'signer:payments:read') };
    const order: unknown[] = [];
    const poll = post(pod.port, pki, '', { ...reader, path: '/v1/events?after=now&wait=60' });
    void poll.then(({ body }) => order.push(body.events));
    await post(pod.port, pki, '', { ...reader, path: '/v1/events' });
    order.push(await pod.probe('/prestop'));
    expect(order).toEqual([[], 200]);
  });

  test.each<[string, (pod: Pod) => Promise<void>]>([
    ['SIGTERM', (pod) => pod.stop()],
    [
      'the preStop hook, the exit of geth, then SIGTERM',
      async (pod) => {
        expect(await pod.probe('/prestop')).toBe(200);
        pod.geth.kill();
        await pod.stop();
      },
    ],
    [
      'the exit of geth, then SIGTERM',
      (pod) => {
        pod.geth.kill();
        return pod.stop();
      },
    ],
  ])('fails no request under load behind a Service: %s', async (_, terminate) => {
    const [leaving, staying] = await Promise.all([startPod({ preStopMs: 0, drain: { quietMs: 1_500 } }), startPod()]);
    await Promise.all([leaving.forwardTo(staying), staying.forwardTo(leaving)]);
    const service = new TestService();
    cleanUps.push(() => service.close());
    service.endpoints = [leaving.port];
    const load = startLoad(await service.listen());
    await until(() => load.hashes.length >= 10);

    service.endpoints = [leaving.port, staying.port];
    const before = service.routed.length;
    const terminated = terminate(leaving);
    // The endpoint is removed late: new connections still arrive at the terminating pod.
    await until(() => service.routed.slice(before).filter((port) => port === leaving.port).length >= 2);
    service.endpoints = [staying.port];
    await terminated;
    const sent = load.hashes.length;
    await until(() => load.hashes.length >= sent + 10);

    expect(await load.stop()).toEqual([]);
    expect(new Set(load.hashes).size).toBe(load.hashes.length);
    for (const hash of load.hashes) {
      await until(async () => (await chain.rpc('eth_getTransactionReceipt', [hash])) !== null);
    }
  });

  test('keeps an idle connection open and serves its next request with Connection: close', async () => {
    const pod = await startPod({ drain: { quietMs: 1_500 } });
    const [first, second] = [keptAlive(), keptAlive()];
    const read = (agent: Agent) => post(pod.port, pki, rpc('eth_blockNumber'), { token, agent });
    for (const agent of [first, second]) expect((await read(agent)).headers.connection).toBe('keep-alive');
    const [idle] = Object.values(second.freeSockets).flat();
    const stopped = pod.stop();
    const last = { status: 200, headers: { connection: 'close' } };
    expect(await read(first)).toMatchObject(last);
    expect(await pod.probe('/readyz')).toBe(503);
    expect(idle!.destroyed).toBe(false);
    const accounts = { token, agent: second, method: 'GET', path: '/v1/accounts' };
    expect(await post(pod.port, pki, '', accounts)).toMatchObject(last);
    await stopped;
  });

  test('answers every pipelined request', async () => {
    const pod = await startPod({ drain: { quietMs: 1_500 } });
    const socket = connect({ host: '127.0.0.1', port: pod.port, ca: pki.organization.certificatePem });
    await once(socket, 'secureConnect');
    const stopped = pod.stop();
    const request = `GET /v1/accounts HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer ${token}\r\n\r\n`;
    socket.write(request.repeat(3));
    expect((await socket.toArray()).join('').match(/HTTP\/1.1 200/g)).toHaveLength(3);
    await stopped;
  });

  test('keeps serving and resumes keep-alive if no shutdown follows the preStop hook', async () => {
    const pod = await startPod({ preStopMs: 0, drain: { resumeMs: 0 } });
    const agent = keptAlive();
    const read = () => post(pod.port, pki, rpc('eth_blockNumber'), { token, agent });
    await pod.probe('/prestop');
    expect(await pod.probe('/readyz')).toBe(200);
    await until(async () => (await read()).headers.connection === 'keep-alive');
  });

  test('returns 202 and the ID for a transfer that would wait beyond the grace period', async () => {
    const pod = await startPod({ drain: { maxMs: 0, graceMs: 6_000 } });
    await chain.rpc('anvil_setBalance', [ACCOUNT.address, '0x64']);
    await chain.rpc('evm_setIntervalMining', [0]);
    cleanUps.push(() => chain.rpc('evm_setIntervalMining', [1]));
    const reply = post(pod.port, pki, { amount: '1', receiver: RECEIVER, wait: 60 }, { token, path: '/v1/transfers' });
    await Promise.race([reply, until(() => pod.geth.methods.includes('eth_sendRawTransaction'))]);
    await pod.stop();
    expect(await reply).toMatchObject({ status: 202, body: { state: 'sent', id: expect.any(String) } });
  });

  test.each<[string, number, string, (pod: Pod) => unknown]>([
    ['the gateway stops', 1001, 'draining', (pod) => void pod.stop()],
    ['geth exits', 1013, 'node_unavailable', (pod) => pod.geth.kill()],
  ])('when %s, closes a WebSocket with %i after its calls in flight', async (_, code, reason, terminate) => {
    const pod = await startPod();
    const headers = { authorization: `Bearer ${token}` };
    const socket = new WebSocket(`wss://localhost:${pod.port}/`, { ca: pki.organization.certificatePem, headers });
    const responses = new Map<unknown, { result?: string; error?: { data: { reason: string } } }>();
    socket.on('message', (text) => responses.set(JSON.parse(String(text)).id, JSON.parse(String(text))));
    const closed = once(socket, 'close');
    const call = async (id: string, method: string, params: unknown[]) => {
      responses.delete(id);
      socket.send(JSON.stringify(rpc(method, params, id)));
      await until(() => responses.has(id));
      return responses.get(id)!;
    };
    await once(socket, 'open');
    await call('subscribe', 'eth_subscribe', ['newHeads']);
    const held = Promise.withResolvers<void>();
    cleanUps.push(held.resolve);
    const signing = vi.fn(() => held.promise);
    pod.hsm.before = signing;
    const signature = call('sign', 'eth_sign', [ACCOUNT.address, '0x1234']);
    await until(() => signing.mock.calls.length > 0);

    terminate(pod);
    await until(async () => (await call('late', 'eth_accounts', [])).error?.data.reason === reason);
    held.resolve();
    expect(await signature).toMatchObject({ result: expect.stringMatching(/^0x/) });
    expect((await closed)[0]).toBe(code);
  });

  test('reports a new pod ready only once it can sign, and keeps it ready if the HSM fails later', async () => {
    const hsm = new MemoryHsm(7);
    const ready = vi.spyOn(hsm, 'ready').mockReturnValue(false);
    const pod = await startPod({}, hsm);
    expect(await pod.probe('/readyz')).toBe(503);
    ready.mockReturnValue(true);
    await until(async () => (await pod.probe('/readyz')) === 200);
    ready.mockReturnValue(false);
    expect(await pod.probe('/readyz')).toBe(200);
    // A node whose signer is broken becomes ready after the warm-up.
    expect(await (await startPod({ warmUpMs: 0 }, hsm)).probe('/readyz')).toBe(200);
  });
});
