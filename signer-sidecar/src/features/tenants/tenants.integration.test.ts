/** The host alpha and its tenants acme and globex, on anvil. */
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { Agent } from 'node:https';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { type BaseWallet, Wallet } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { MemoryHsm, noCheckpoints } from '../../../test/accounts/memory-hsm-fixture.ts';
import {
  CHAIN_ID,
  makeIssuer,
  nodeUri,
  OPERATOR_URI,
  post,
  type Reply,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  testSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { issueGatewayCertificate, listTenants, mount, nameHost } from '../../../test/gateway/tenancy-fixture.ts';
import { LOCAL_METHODS, PASSED_METHODS, PRIVATE_METHODS, TRACE_METHOD } from '../../base/methods.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

const [alpha, acme, globex, issuer] = await Promise.all([
  TestPki.create(),
  TestPki.create(),
  TestPki.create(),
  makeIssuer(),
]);
const client = await acme.issue(acme.organization, nodeUri('node', 'acme'));
const token = await issuer.token('alice', 'rpc://eth_* rpc://txpool_*');
const hsm = new MemoryHsm(93_000);
const BLOCK = rpc('eth_blockNumber');
const HANDSHAKE = /socket hang up|ECONNRESET|alert/;
const privateFor = [Buffer.alloc(32).toString('base64')];
let chain: TestChain;
let host: RunningGateway;
let tenant: RunningGateway;
let reloads = 0;

const log = pino(
  {},
  {
    write: (line) => {
      if (/loaded the list|TLS files changed/.test(line)) reloads += 1;
    },
  },
);
const start = (pki: TestPki, changes: object) =>
  startGateway(testConfig(pki, { issuers: issuer.config, ...changes }), log, {
    hsm,
    checkpoints: noCheckpoints,
    ledger: false,
    pollMs: 50,
    tlsPollMs: 50,
  });
const hostSettings = () => ({
  upstream: { http: chain.url, ws: chain.url.replace('http', 'ws') },
  doorsFile: alpha.file('doors.json'),
});
const atHost = (body: unknown, options = {}) => post(host.ports.door, alpha, body, { client, ...options });
const atTenant = (body: unknown, options = {}) => post(tenant.ports.door, acme, body, { token, ...options });
const reasonOf = ({ body }: Pick<Reply, 'body'>) => body.error?.data.reason ?? body.reason;
const sign = (wallet: BaseWallet, nonce: number, chainId = CHAIN_ID) =>
  wallet.signTransaction({ type: 0, chainId, nonce, to: wallet.address, gasLimit: 21_000, gasPrice: 0 });

async function reloadAfter(change: () => unknown) {
  const before = reloads;
  await change();
  await until(() => reloads > before);
}

beforeAll(async () => {
  chain = await TestChain.start('istanbul', ['--no-mining']);
  await issueGatewayCertificate(acme, 'acme');
  listTenants(alpha, { acme, globex }, { pendingTransactions: 4 });
  host = await start(alpha, { ...hostSettings(), signer: testSigner(hsm.account) });
  tenant = await start(acme, {
    node: { name: 'signer', namespace: 'demo-acme', organization: 'acme', consortium: 'demo', role: 'Signer' },
    upstream: null,
    limits: { requestsPerSecond: 100_000 },
    doorsFile: nameHost(acme, alpha, [host.ports.door]),
  });
});

afterAll(async () => {
  await tenant?.stop();
  await host?.stop();
  await chain?.stop();
  for (const pki of [alpha, acme, globex]) pki.remove();
});

describe("a tenant's certificate at the host", () => {
  test('allows only public reads and raw transactions', async () => {
    const methods = [...PASSED_METHODS, ...LOCAL_METHODS, ...PRIVATE_METHODS, TRACE_METHOD];
    const allowed = [];
    const agent = new Agent({
      ca: alpha.organization.certificatePem,
      cert: client.certificatePem,
      key: client.keyPem,
      keepAlive: true,
    });
    for (const method of methods)
      if ((await atHost(rpc(method), { agent })).body.error?.data?.reason !== 'method_not_exposed')
        allowed.push(method);
    agent.destroy();
    expect(allowed.join(' ').replaceAll('eth_', '')).toMatchInlineSnapshot(
      `"blockNumber call chainId createAccessList estimateGas feeHistory gasPrice getBalance getBlockByHash getBlockByNumber getBlockReceipts getBlockTransactionCountByHash getBlockTransactionCountByNumber getCode getHeaderByHash getHeaderByNumber getLogs getProof getRawTransactionByBlockHashAndIndex getRawTransactionByBlockNumberAndIndex getRawTransactionByHash getStorageAt getTransactionByBlockHashAndIndex getTransactionByBlockNumberAndIndex getTransactionByHash getTransactionCount getTransactionReceipt getUncleByBlockHashAndIndex getUncleByBlockNumberAndIndex getUncleCountByBlockHash getUncleCountByBlockNumber maxPriorityFeePerGas protocolVersion sendRawTransaction storageRoot syncing net_listening net_version web3_clientVersion web3_sha3"`,
    );
  });

  test('sends and estimates no private transaction', async () => {
    const raw = await sign(Wallet.createRandom(), 0, 1);
    for (const call of [rpc('eth_sendRawTransaction', [raw]), rpc('eth_estimateGas', [{ data: '0x01', privateFor }])])
      expect(reasonOf(await atHost(call))).toBe('private_refused');
  });

  test.each([
    nodeUri('node', 'alpha'),
    nodeUri('node', 'globex'),
    nodeUri('node', 'acme').replace('demo', 'other'),
    OPERATOR_URI,
    ...['operator', 'monitoring', 'backup', 'tessera', 'signer', 'postgres'].map((role) => nodeUri(role, 'acme')),
  ])('is refused if it names %s', async (uri) => {
    expect(reasonOf(await atHost(BLOCK, { client: await acme.issue(acme.organization, uri) }))).toBe(
      'invalid_certificate',
    );
  });

  test.each(['/v1/me', '/v1/accounts', '/v1/transactions'])("is refused at the host's %s", async (path) => {
    expect(reasonOf(await atHost('', { method: 'GET', path }))).toBe('invalid_certificate');
  });

  test('fails the handshake of the ops port', async () => {
    const status = (as: typeof client) =>
      post(host.ports.ops, alpha, '', { method: 'GET', path: '/status', client: as });
    await expect(status(client)).rejects.toThrow(HANDSHAKE);
    expect((await status(await alpha.issue(alpha.operator, OPERATOR_URI))).status).toBe(200);
  });

  test('is refused by a pod that still has Tessera', async () => {
    const { certFile, keyFile, organizationCaFile: caFile } = alpha.tls;
    const tessera = {
      name: 'tessera',
      url: `https://127.0.0.1:${host.ports.door}`,
      tls: { certFile, keyFile, caFile },
    };
    const party = await start(alpha, { ...hostSettings(), tessera });
    const reply = await post(party.ports.door, alpha, BLOCK, { client }).finally(() => party.stop());
    expect(reasonOf(reply)).toBe('invalid_certificate');
  });
});

describe("a tenant's gateway", () => {
  test("names the host in its refusal of a private transaction, and passes on the host's refusals", async () => {
    expect((await atTenant(rpc('eth_estimateGas', [{ data: '0x01', privateFor }]))).body.error).toMatchObject({
      message: expect.stringContaining('alpha'),
      data: { reason: 'private_not_available' },
    });
    expect(reasonOf(await atTenant(rpc('txpool_status')))).toBe('method_not_exposed');
  });

  test.each(['alpha', 'acme'])("refuses a client certificate from the host's CA for %s", async (organization) => {
    const client = await alpha.issue(alpha.organization, nodeUri('node', organization));
    expect(reasonOf(await post(tenant.ports.door, acme, BLOCK, { client }))).toBe('invalid_certificate');
    await expect(post(tenant.ports.ops, acme, '', { method: 'GET', path: '/metrics', client })).rejects.toThrow(
      HANDSHAKE,
    );
  });

  test("refuses a node whose certificate is not from the host's CA", async () => {
    await reloadAfter(() => nameHost(acme, globex, [host.ports.door]));
    expect(reasonOf(await atTenant(BLOCK))).toBe('node_unavailable');
    await reloadAfter(() => nameHost(acme, alpha, [host.ports.door]));
  });
});

test('holds transactions beyond the share until a block is mined, and refuses them if none comes', async () => {
  const wallet = Wallet.createRandom();
  const calls = await Promise.all(
    Array.from({ length: 9 }, async (_, id) => ({ ...rpc('eth_sendRawTransaction', [await sign(wallet, id)]), id })),
  );
  const nonce = async (tag: string) => Number(await chain.rpc('eth_getTransactionCount', [wallet.address, tag]));
  const sent = atTenant(calls);
  await expect.poll(() => nonce('pending')).toBe(4);
  await chain.rpc('evm_mine');
  expect((await sent).body.map((body: unknown) => reasonOf({ body }))).toEqual([...Array(8), 'over_share']);
  expect([await nonce('latest'), await nonce('pending')]).toEqual([4, 8]);
}, 30_000);

test("closes a tenant's connections when its CA or its consent is withdrawn, and loads the others beside bad entries", async () => {
  const connect = async ({ certificatePem: cert, keyPem: key }: typeof client) => {
    const socket = new WebSocket(`wss://127.0.0.1:${host.ports.door}`, {
      ca: alpha.organization.certificatePem,
      cert,
      key,
    });
    await once(socket, 'open');
    return socket;
  };
  const [ofAcme, ofGlobex] = [
    await connect(client),
    await connect(await globex.issue(globex.organization, nodeUri('node', 'globex'))),
  ];
  // A damaged entry must not affect the other tenants.
  const damaged = { organization: 'acme', ca: '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n' };
  listTenants(alpha, { globex }, undefined, [{ organization: 'initech', ca: '' }, damaged]);
  await once(ofAcme, 'close');
  expect(reasonOf(await atTenant(BLOCK))).toBe('node_unavailable');
  expect((await fetch(`http://127.0.0.1:${tenant.ports.probes}/readyz`)).status).toBe(200);
  ofGlobex.send(JSON.stringify(rpc('eth_subscribe', ['newHeads'])));
  expect(JSON.parse((await once(ofGlobex, 'message'))[0])).toHaveProperty('result');

  rmSync(alpha.file('tenants.json'));
  await once(ofGlobex, 'close');
  await reloadAfter(() => listTenants(alpha, { acme }));
  expect((await atTenant(BLOCK)).body).toHaveProperty('result');
});

test("fails no request while the tenant's and the host's CAs are rotated", async () => {
  const next = await Promise.all(
    ['acme', 'alpha'].map((commonName) => createCa({ commonName, now: new Date(), days: 2 })),
  );
  const agent = new Agent({ ca: [acme.organization, next[0]!].map((ca) => ca.certificatePem), keepAlive: true });
  const reasons: unknown[] = [];
  let isOver = false;
  const load = Array.from({ length: 8 }, async () => {
    while (!isOver) reasons.push(reasonOf(await atTenant(BLOCK, { agent })));
  });
  for (const [pki, name, ca, publish] of [
    [acme, 'acme', next[0]!, () => listTenants(alpha, { acme })],
    [alpha, 'alpha', next[1]!, () => nameHost(acme, alpha, [host.ports.door])],
  ] as const) {
    for (const step of [
      () => mount(pki, 'organization-ca.crt', `${pki.organization.certificatePem}\n${ca.certificatePem}`),
      publish,
      () => issueGatewayCertificate(pki, name, ca),
      () => mount(pki, 'organization-ca.crt', ca.certificatePem),
      publish,
    ]) {
      await reloadAfter(step);
      const count = reasons.length;
      await until(() => reasons.length > count + 100);
    }
    if (pki === acme) expect(reasonOf(await atHost(BLOCK))).toBe('invalid_certificate');
  }
  isOver = true;
  await Promise.all(load);
  agent.destroy();
  expect(reasons.filter(Boolean)).toEqual([]);
}, 60_000);
