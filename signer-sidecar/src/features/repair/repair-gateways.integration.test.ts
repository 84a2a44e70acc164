/** A signer in its own Deployment repairs through the nodes' gateways, which limit batch sizes. */
import { writeFileSync } from 'node:fs';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  post,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  testSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';
import { STATUS } from '../transactions/rows.ts';

const COUNT = 150;
const log = pino({ level: 'silent' });
const hsm = new MemoryHsm(71_000);
let pki: TestPki;
let chain: TestChain;
let store: EmbeddedStore;
let node: RunningGateway;
let signing: RunningGateway;
let token: string;

beforeAll(async () => {
  [pki, chain] = await Promise.all([TestPki.create(), TestChain.start('istanbul')]);
  const issuer = await makeIssuer();
  token = await issuer.token('alice', 'rpc://eth_*');
  store = new EmbeddedStore('memory://', log);
  await store.whenReady();
  const common = { issuers: issuer.config };
  const upstream = { http: chain.url, ws: chain.url.replace('http', 'ws') };
  node = await startGateway(testConfig(pki, { ...common, upstream }), log);
  const gatewaysFile = pki.file('doors.json');
  writeFileSync(
    gatewaysFile,
    JSON.stringify({ doors: [{ name: 'member', url: `https://localhost:${node.ports.door}` }] }),
  );
  const signer = testSigner(hsm.account);
  const repair = { intervalMs: 200, graceSeconds: 0.5, resendSeconds: 1, giveUpSeconds: 60 };
  const config = testConfig(pki, { ...common, upstream: null, doorsFile: gatewaysFile, signer });
  signing = await startGateway(config, log, { hsm, store, repair, pollMs: 200 });
});
afterAll(async () => {
  await signing?.stop();
  await node?.stop();
  await store?.close();
  await chain?.stop();
  pki?.remove();
});

const send = async (): Promise<string | undefined> => {
  const transaction = { from: hsm.account.address, to: `0x${'44'.repeat(20)}`, gas: '0x5208' };
  return (await post(signing.ports.door, pki, rpc('eth_sendTransaction', [transaction]), { token })).body.result;
};
const countOf = async (status: string) => {
  const rows = await store.query(`SELECT id FROM transactions WHERE ${STATUS} = $1`, [status]);
  return rows.length;
};

test("marks all transactions as mined when a block has more than a gateway's batch limit", async () => {
  await until(async () => (await send()) !== undefined);
  await until(async () => (await countOf('mined')) === 1);
  await chain.rpc('evm_setIntervalMining', [0]);
  // The send window shrinks to 64 once the head block is 10 seconds old, and a slow host needs longer for the sends.
  await chain.rpc('evm_mine', [Math.floor(Date.now() / 1000) + 3_600]);
  const hashes = await Promise.all(Array.from({ length: COUNT }, send));
  expect(new Set(hashes).size).toBe(COUNT);
  await until(async () => (await countOf('sent')) === COUNT);
  await chain.rpc('evm_mine');
  await until(async () => (await countOf('mined')) === COUNT + 1);
});
