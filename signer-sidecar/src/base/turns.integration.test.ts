import { once } from 'node:events';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { MemoryHsm } from '../../test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  post,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  testSigner,
} from '../../test/gateway/gateway-fixture.ts';
import { EmbeddedStore } from '../adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '../programs/gateway.ts';

const log = pino({ level: 'silent' });
const hsm = new MemoryHsm(2_718);
const { address: from, keyId } = hsm.account;
const to = `0x${'44'.repeat(20)}`;
const store = new EmbeddedStore('memory://', log);
let pki: TestPki;
let chain: TestChain;
let gateway: RunningGateway;
let token: string;

const send = async (body: unknown) => (await post(gateway.ports.door, pki, body, { token })).body;
const nextNonce = async () => Number(await chain.rpc('eth_getTransactionCount', [from, 'pending']));
const quantity = (number: number) => `0x${number.toString(16)}`;
/** Builds send requests. Every second one needs no gas estimate, so it is ready before its predecessor. */
const sends = (count: number, fields: (index: number) => object = () => ({})) =>
  Array.from({ length: count }, (_, index) =>
    rpc('eth_sendTransaction', [{ from, to, ...(index % 2 === 1 && { gas: '0x186a0' }), ...fields(index) }], index),
  );

async function noncesOf(responses: { result?: string; error?: { message: string } }[]): Promise<unknown[]> {
  const nonceOf = async (hash: unknown) =>
    ((await chain.rpc('eth_getTransactionByHash', [hash])) as { nonce: string }).nonce;
  return Promise.all(responses.map(async ({ result, error }) => error?.message ?? Number(await nonceOf(result))));
}

const rising = (first: number, count: number) => Array.from({ length: count }, (_, index) => first + index);

beforeAll(async () => {
  [pki, chain] = await Promise.all([TestPki.create(), TestChain.start('istanbul'), store.whenReady()]);
  const issuer = await makeIssuer();
  token = await issuer.token('alice', 'rpc://eth_*');
  const config = testConfig(pki, {
    issuers: issuer.config,
    upstream: { http: chain.url },
    signer: testSigner({ name: 'default', address: from, keyId }),
  });
  gateway = await startGateway(config, log, { hsm, store, ledger: false });
  await until(async () => (await send(rpc('eth_signTransaction', [{ from, to, nonce: '0x0' }]))).result);
}, 120_000);

afterAll(async () => {
  await gateway?.stop();
  await chain?.stop();
  pki?.remove();
});

test('a batch gets its nonces in array order', async () => {
  const first = await nextNonce();
  expect(await noncesOf(await send(sends(8)))).toEqual(rising(first, 8));
});

test('a batch with consecutive nonces is accepted whole', async () => {
  const first = await nextNonce();
  const batch = sends(80, (index) => ({ nonce: quantity(first + index) }));
  expect(await noncesOf(await send(batch))).toEqual(rising(first, 80));
});

test('a refused transaction does not block or reorder later ones', async () => {
  const first = await nextNonce();
  const batch = sends(4, (index) => (index === 1 ? { gas: '0x1' } : {}));
  expect(await noncesOf(await send(batch))).toEqual([first, 'intrinsic gas too low', first + 1, first + 2]);
});

test('a read in a batch sees the transactions before it and none after it', async () => {
  const first = await nextNonce();
  const count = rpc('eth_getTransactionCount', [from, 'pending']);
  const [one, two] = sends(2);
  const [before, , between, , after] = await send([count, one, count, two, count]);
  expect([before, between, after].map(({ result }) => Number(result))).toEqual(rising(first, 3));
});

test('messages of one WebSocket get their nonces in the order they were sent', async () => {
  const first = await nextNonce();
  const socket = new WebSocket(`wss://localhost:${gateway.ports.door}`, {
    ca: pki.organization.certificatePem,
    headers: { authorization: `Bearer ${token}` },
  });
  await once(socket, 'open');
  const responses: { id: number; result?: string }[] = [];
  socket.on('message', (text) => responses.push(JSON.parse(String(text))));
  for (const call of sends(8, (index) => ({ nonce: quantity(first + index) }))) socket.send(JSON.stringify(call));
  await until(() => responses.length === 8);
  socket.close();
  expect(await noncesOf(responses.sort((a, b) => a.id - b.id))).toEqual(rising(first, 8));
});
