/** The gateway in these tests has no signer. */
import { once } from 'node:events';
import { until } from '@quorum-operator/common/test/until.ts';
import { Contract, id, Wallet } from 'ethers';
import { pino } from 'pino';
import { createPublicClient, custom, type Hex, parseAbi } from 'viem';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import {
  makeIssuer,
  nodeUri,
  post,
  provider,
  rpc,
  TestChain,
  TestPki,
  testConfig,
} from '../../../test/gateway/gateway-fixture.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

/** Creation code of a contract that emits `Called()` on every call. */
const CREATION = `0x602780600b6000396000f37f${id('Called()').slice(2)}60006000a100`;
const FREE = { type: 0, gasPrice: 0, gasLimit: 200_000 };

let pki: TestPki;
let chain: TestChain;
let gateway: RunningGateway;
let token: string;

beforeAll(async () => {
  const issuer = await makeIssuer();
  [pki, chain, token] = await Promise.all([
    TestPki.create(),
    TestChain.start('istanbul'),
    issuer.token('alice', 'rpc://eth_* rpc://net_*'),
  ]);
  const upstream = { http: chain.url, ws: chain.url.replace('http', 'ws') };
  gateway = await startGateway(testConfig(pki, { issuers: issuer.config, upstream }), pino({ level: 'silent' }));
});
afterAll(async () => {
  await gateway?.stop();
  await chain?.stop();
  pki?.remove();
});

const send = async (method: string, params: unknown[] = []) =>
  (await post(gateway.ports.door, pki, rpc(method, params), { token })).body;

test('delivers contract events to ethers and viem over HTTP', async () => {
  const user = provider(gateway.ports.door, pki, token);
  const wallet = new Wallet(id('a key'), user);
  const created = await (await wallet.sendTransaction({ ...FREE, data: CREATION })).wait();
  const address = created!.contractAddress as Hex;
  const events = { ethers: 0, viem: 0 };
  await new Contract(address, ['event Called()'], user).on('Called', () => {
    events.ethers += 1;
  });
  const request = async ({ method, params }: { method: string; params?: unknown[] }) => {
    const { result, error } = await send(method, params);
    if (error) throw error;
    return result;
  };
  const client = createPublicClient({ transport: custom({ request }), pollingInterval: 100 });
  const unwatch = client.watchContractEvent({
    address,
    abi: parseAbi(['event Called()']),
    onLogs: (logs) => {
      events.viem += logs.length;
    },
  });
  await until(async () => {
    await (await wallet.sendTransaction({ ...FREE, to: address })).wait();
    return events.ethers > 1 && events.viem > 1;
  });
  unwatch();
  user.destroy();
});

test('refuses a subscription over HTTP and names the alternatives', async () => {
  const { error } = await send('eth_subscribe', ['newHeads']);
  expect(error).toMatchObject({ code: -32601, data: { reason: 'method_not_exposed', method: 'eth_subscribe' } });
  expect(error.data.action).toMatch(/eth_newFilter.*wss:/);
});

test("returns geth's error format at /geth for calls, batches, WebSockets and refused requests", async () => {
  const calls = [rpc('web3_clientVersion'), rpc('eth_getFilterChanges', ['0x1']), rpc('eth_getBalance', ['0x1'])];
  const socket = new WebSocket(`wss://localhost:${gateway.ports.door}/geth`, {
    ca: pki.organization.certificatePem,
    headers: { authorization: `Bearer ${token}` },
  });
  await once(socket, 'open');
  const http = (body: unknown) => post(gateway.ports.door, pki, body, { token, path: '/geth' });
  for (const body of [...calls, calls, '{']) {
    socket.send(typeof body === 'string' ? body : JSON.stringify(body));
    const [[frame], reply] = await Promise.all([once(socket, 'message'), http(body)]);
    expect(reply.status).toBe(200);
    // anvil returns an empty list for an unknown filter, so the second call may succeed over a WebSocket.
    const errors = [reply.body, JSON.parse(String(frame))].flat().flatMap(({ error }) => error ?? []);
    expect(errors.length).toBeGreaterThan(0);
    for (const error of errors) expect(Object.keys(error)).toEqual(['code', 'message']);
  }
  socket.close();
  expect((await http(calls[1])).body.error).toEqual({ code: -32000, message: 'filter not found' });
  const anonymous = await post(gateway.ports.door, pki, calls[0], { path: '/geth/' });
  expect([anonymous.status, Object.keys(anonymous.body.error)]).toEqual([401, ['code', 'message']]);
  const released = await post(gateway.ports.door, pki, calls[0], { token });
  expect(released).toMatchObject({ status: 403, body: { error: { data: { reason: 'missing_scope' } } } });
  expect((await post(gateway.ports.door, pki, calls[0], { token, path: '/geth/x' })).status).toBe(404);
});

test('creates, polls and uninstalls a filter over a WebSocket', async () => {
  const socket = new WebSocket(`wss://localhost:${gateway.ports.door}/`, {
    ca: pki.organization.certificatePem,
    headers: { authorization: `Bearer ${token}` },
  });
  await once(socket, 'open');
  const call = async (method: string, params: unknown[]) => {
    socket.send(JSON.stringify(rpc(method, params)));
    return JSON.parse(String((await once(socket, 'message'))[0]));
  };
  const { result: filter } = await call('eth_newBlockFilter', []);
  await until(async () => (await call('eth_getFilterChanges', [filter])).result.length > 0);
  expect((await call('eth_uninstallFilter', [filter])).result).toBe(true);
  // The node's errors carry advice over a WebSocket too.
  const { error } = await call('eth_subscribe', ['nonsense']);
  expect(error.data).toMatchObject({ reason: 'node', method: 'eth_subscribe', action: expect.any(String) });
  socket.close();
});

test("keeps the filter of another gateway's WebSocket itself, so that HTTP finds it too", async () => {
  const client = await pki.issue(pki.organization, nodeUri('node'));
  const socket = new WebSocket(`wss://localhost:${gateway.ports.door}/`, {
    ca: pki.organization.certificatePem,
    cert: client.certificatePem,
    key: client.keyPem,
  });
  await once(socket, 'open');
  socket.send(JSON.stringify(rpc('eth_newBlockFilter')));
  const { result: filter } = JSON.parse(String((await once(socket, 'message'))[0]));
  const { body } = await post(gateway.ports.door, pki, rpc('eth_uninstallFilter', [filter]), { client });
  expect(body.result).toBe(true);
  socket.close();
});
