/** Events of contracts, as ethers and viem follow them over HTTP, and filters where one node keeps them: over a WebSocket. */
import { once } from 'node:events';
import { Contract, id, Wallet } from 'ethers';
import { pino } from 'pino';
import { createPublicClient, custom, type Hex, parseAbi } from 'viem';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import {
  makeIssuer,
  post,
  provider,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  until,
} from '../../../test/gateway/door-fixture.ts';
import { type RunningDoor, startDoor } from '../../programs/door.ts';

/** A contract that answers every call with the event `Called()`. */
const CREATION = `0x602780600b6000396000f37f${id('Called()').slice(2)}60006000a100`;
const FREE = { type: 0, gasPrice: 0, gasLimit: 200_000 };

let pki: TestPki;
let chain: TestChain;
let door: RunningDoor;
let token: string;

beforeAll(async () => {
  const issuer = await makeIssuer();
  [pki, chain, token] = await Promise.all([
    TestPki.create(),
    TestChain.start('istanbul'),
    issuer.token('alice', 'rpc://eth_* rpc://net_*'),
  ]);
  const upstream = { http: chain.url, ws: chain.url.replace('http', 'ws') };
  door = await startDoor(testConfig(pki, { issuers: issuer.config, upstream }), pino({ level: 'silent' }));
});
afterAll(async () => {
  await door?.stop();
  await chain?.stop();
  pki?.remove();
});

const ask = async (method: string, params: unknown[] = []) =>
  (await post(door.ports.door, pki, rpc(method, params), { token })).body;

test('over HTTP the events of a contract arrive, at ethers and at viem', async () => {
  const user = provider(door.ports.door, pki, token);
  const wallet = new Wallet(id('a key'), user);
  const created = await (await wallet.sendTransaction({ ...FREE, data: CREATION })).wait();
  const address = created!.contractAddress as Hex;
  const seen = { ethers: 0, viem: 0 };
  await new Contract(address, ['event Called()'], user).on('Called', () => {
    seen.ethers += 1;
  });
  const request = async ({ method, params }: { method: string; params?: unknown[] }) => {
    const { result, error } = await ask(method, params);
    if (error) throw error;
    return result;
  };
  const client = createPublicClient({ transport: custom({ request }), pollingInterval: 100 });
  const unwatch = client.watchContractEvent({
    address,
    abi: parseAbi(['event Called()']),
    onLogs: (logs) => {
      seen.viem += logs.length;
    },
  });
  await until(async () => {
    await (await wallet.sendTransaction({ ...FREE, to: address })).wait();
    return seen.ethers > 1 && seen.viem > 1;
  });
  unwatch();
  user.destroy();
});

test.each([
  'eth_newFilter',
  'eth_newBlockFilter',
  'eth_newPendingTransactionFilter',
  'eth_getFilterChanges',
  'eth_getFilterLogs',
  'eth_uninstallFilter',
  'eth_subscribe',
])('over HTTP %s is refused, with what to do instead', async (method) => {
  const { error } = await ask(method, [{}]);
  expect(error).toMatchObject({ code: -32601, data: { reason: 'method_not_exposed', method } });
  expect(error.data.action).toMatch(/eth_getLogs.*wss:/);
});

test('over a WebSocket a filter works: it stays with one node', async () => {
  const socket = new WebSocket(`wss://localhost:${door.ports.door}/`, {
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
  // what the node refuses says what to do here, too
  const { error } = await call('eth_subscribe', ['nonsense']);
  expect(error.data).toMatchObject({ reason: 'node', method: 'eth_subscribe', action: expect.any(String) });
  socket.close();
});
