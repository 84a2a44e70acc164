/** Uses a stand-in geth that records debug calls. differential.integration.test.ts uses real GoQuorum. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { GatewayConfigInput } from '@quorum-operator/common/contracts/gateway-config.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import {
  makeIssuer,
  nodeUri,
  post,
  rpc,
  type Send,
  TestPki,
  testConfig,
} from '../../../../test/gateway/gateway-fixture.ts';
import { MAX_RESPONSE_BYTES, ResponseBudget } from '../../../base/response-budget.ts';
import { type RunningGateway, startGateway } from '../../../programs/gateway.ts';
import { MAX_STEPS, Tracing } from './tracing.ts';

const hashOf = (digit: number) => `0x${String(digit).repeat(64)}`;
const [PUBLIC, PRIVATE, MARKER, UNKNOWN] = [1, 2, 3, 4].map(hashOf) as [string, string, string, string];
const transactions: Record<string, object> = {
  [PUBLIC]: { v: '0x28a37', to: null },
  [PRIVATE]: { v: '0x26', to: null },
  [MARKER]: { v: '0x28a37', to: `0x${'0'.repeat(38)}7a` },
};
const CALLS = { tracer: 'callTracer' };

let debugCalls: [string, ...unknown[]][];
let traced: () => unknown;
const node = createServer(async (request, response) => {
  const { id, method, params } = (await json(request)) as { id: number; method: string; params: string[] };
  const isDebug = method?.startsWith('debug_');
  if (isDebug) debugCalls.push([method, ...params]);
  const result = isDebug ? await traced() : (transactions[params?.[0] ?? ''] ?? null);
  response.end(JSON.stringify({ jsonrpc: '2.0', id, result }));
});

let url: string;
let pki: TestPki;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;
let gateways: Record<'tracing' | 'plain' | 'validator', RunningGateway>;
let token: string;

beforeAll(async () => {
  await once(node.listen(0, '127.0.0.1'), 'listening');
  url = `http://127.0.0.1:${(node.address() as AddressInfo).port}`;
  [pki, issuer] = await Promise.all([TestPki.create(), makeIssuer()]);
  token = await issuer.token('explorer', 'rpc://debug_traceTransaction rpc://debug_* rpc://*_*');
  const start = (changes: Partial<GatewayConfigInput>) =>
    startGateway(
      testConfig(pki, { issuers: issuer.config, upstream: { http: url }, ...changes }),
      pino({ level: 'silent' }),
      { ledger: false },
    );
  const tracing = { timeoutSeconds: 60, concurrency: 2 };
  const validator = { ...testConfig(pki, {}).node, role: 'Validator' } as const;
  gateways = {
    tracing: await start({ tracing }),
    plain: await start({}),
    validator: await start({ tracing, node: validator }),
  };
});
beforeEach(() => {
  debugCalls = [];
  traced = () => ({ type: 'CALL' });
});
afterAll(async () => {
  await Promise.all(Object.values(gateways).map((gateway) => gateway.stop()));
  node.close();
  pki.remove();
});

const callGateway = async (body: unknown, send: Send = { token }, gateway = gateways.tracing) =>
  (await post(gateway.ports.door, pki, body, send)).body;
const trace = (...params: unknown[]) => rpc('debug_traceTransaction', params);

test('passes options to the node within the limits, and applies onlyTopCall itself', async () => {
  const options = { ...CALLS, timeout: '9h', reexec: 9e9, tracerConfig: { onlyTopCall: true } };
  traced = () => ({ type: 'CALL', calls: [{}] });
  expect((await callGateway(trace(PUBLIC, options))).result).toEqual({ type: 'CALL' });
  expect(debugCalls).toEqual([['debug_traceTransaction', PUBLIC, { ...CALLS, timeout: '60000ms', reexec: 128 }]]);
});

test.each(['plain', 'validator'] as const)('the %s gateway explains how to enable tracing', async (name) => {
  const { error } = await callGateway(trace(PUBLIC, CALLS), { token }, gateways[name]);
  expect(error).toMatchObject({ code: -32601, data: { action: expect.stringContaining('spec.rpc.tracing.enabled') } });
  expect(debugCalls).toEqual([]);
});

test("wildcard scopes and another gateway's certificate do not grant tracing", async () => {
  const wild = await issuer.token('alice', 'rpc://*_* rpc://debug_* rpc://debug rpc://*_traceTransaction');
  for (const send of [{ token: wild }, { client: await pki.issue(pki.organization, nodeUri('node')) }]) {
    expect((await callGateway(trace(PUBLIC, CALLS), send)).error.data).toMatchObject({
      scope: 'rpc://debug_traceTransaction',
    });
  }
  expect(debugCalls).toEqual([]);
});

test('other debug methods, scripts, and private or unknown transactions do not reach the debug API', async () => {
  const others = ['debug_traceCall', 'debug_traceBlockByNumber', 'debug_setHead', 'debug_dumpBlock', 'debug_subscribe'];
  const batch = [
    trace(PUBLIC, { tracer: '{}' }),
    trace(PRIVATE, CALLS),
    trace(PRIVATE),
    trace(MARKER, CALLS),
    trace(UNKNOWN, CALLS),
  ];
  const responses = await callGateway([...batch, ...others.map((method) => rpc(method))]);
  expect(responses.map(({ error }: { error: { data: { reason: string } } }) => error.data.reason)).toEqual([
    ...['invalid_params', 'private_refused', 'private_refused', 'private_refused', 'node'],
    ...others.map(() => 'method_not_exposed'),
  ]);
  expect(debugCalls).toEqual([]);
});

test.each([
  ['too many steps', 'JUMPDEST', MAX_STEPS + 1],
  ['a deep stack', 'PUSH1', 2_000],
  ['many storage slots', 'SLOAD', 2_000],
])('refuses an opcode trace with %s after the sizing pass', async (_, op, length) => {
  traced = () => ({ structLogs: Array.from({ length }, () => ({ op, depth: 1 })) });
  expect((await callGateway(trace(PUBLIC))).error.data.reason).toBe('answer_too_large');
  const bare = { disableMemory: true, disableReturnData: true, disableStack: true, disableStorage: true };
  expect(debugCalls).toEqual([['debug_traceTransaction', PUBLIC, { ...bare, limit: MAX_STEPS + 1, reexec: 128 }]]);
});

test("limits the concurrency of a batch's traces and applies one size limit to all", async () => {
  const held = Promise.withResolvers<void>();
  let [running, most] = [0, 0];
  traced = async () => {
    most = Math.max(most, ++running);
    await held.promise;
    running -= 1;
    return 'x'.repeat(MAX_RESPONSE_BYTES / 4);
  };
  const responses = callGateway(Array.from({ length: 5 }, () => trace(PUBLIC, CALLS)));
  await until(() => running >= 2);
  await callGateway(rpc('eth_chainId'));
  held.resolve();
  expect((await responses).filter((response: object) => 'result' in response)).toHaveLength(3);
  expect(most).toBe(2);
});

test('a trace times out at its deadline but keeps its slot until the node finishes', async () => {
  const tracing = new Tracing(url, { timeoutSeconds: 60, concurrency: 1 });
  const held = Promise.withResolvers<string>();
  traced = () => held.promise;
  const start = () => tracing.trace([PUBLIC, CALLS], 'alice', new ResponseBudget()).catch(({ message }) => message);
  const timers = vi.spyOn(globalThis, 'setTimeout');
  const late = Array.from({ length: 200 }, start);
  const deadlines = timers.mock.calls.filter(([, ms]) => ms === 60_000).map(([expire]) => expire);
  timers.mockRestore();
  await until(() => debugCalls.length === 1);
  for (const expire of deadlines) expire();
  expect(new Set(await Promise.all(late))).toEqual(new Set(['execution timeout', expect.stringContaining('waiting')]));
  const next = start();
  held.resolve('done');
  expect(await next).toBe('done');
  expect(debugCalls).toHaveLength(2);
  await tracing.close();
});
