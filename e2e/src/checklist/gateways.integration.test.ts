/** Breaks a real gateway, and queries it with the operator's certificate. */
import crypto, { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createNode } from 'node:http';
import { createServer, type Server } from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type Evidence, evidenceSchema } from '@quorum-operator/common/contracts/evidence.ts';
import type { GatewayConfigInput } from '@quorum-operator/common/contracts/gateway-config.ts';
import { ChainedLog } from '@quorum-operator/common/formats/logs/chain.ts';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type {
  GatewayObservation,
  SignerObservation,
} from '@quorum-operator/operator/controllers/checklist/observations.ts';
import { parseMetrics } from '@quorum-operator/operator/controllers/checklist/observe/metrics-text.ts';
import { backupSpec, passingObservations } from '@quorum-operator/operator/test/checklist/testing.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { readTlsFiles } from '@quorum-operator/signer-sidecar/base/tls-files.ts';
import { AuditCheck } from '@quorum-operator/signer-sidecar/features/audit/audit-check.ts';
import {
  accountCheckpointKey,
  Checkpointer,
  type CheckpointKey,
  defaultCheckpoints,
} from '@quorum-operator/signer-sidecar/features/audit/checkpoints.ts';
import { auditEntry, ownOrigin } from '@quorum-operator/signer-sidecar/features/audit/entry.ts';
import { AuditLog } from '@quorum-operator/signer-sidecar/features/audit/log.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { CANARY } from '@quorum-operator/signer-sidecar/server/evidence/canary.ts';
import { probeGateway } from '@quorum-operator/signer-sidecar/server/evidence/gateway.ts';
import { probeListener } from '@quorum-operator/signer-sidecar/server/evidence/handshake.ts';
import { runSelfTests } from '@quorum-operator/signer-sidecar/server/evidence/self-tests.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  nodeUri,
  OPERATOR_URI,
  post,
  TestChain,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { pino } from 'pino';
import { Registry } from 'prom-client';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { node, observations, pod, reading, verdictOf, waitForVerdict } from './observation-fixture.ts';

const log = pino({ level: 'silent' });
const ORIGIN = 'https://app.example';
const LIMITS = { requestsPerSecond: 200, burst: 400, concurrency: 256, maxBodyBytes: 5_242_880, maxBatch: 100 };
let pki: TestPki;
let chain: TestChain;
let issuers: GatewayConfigInput['issuers'];

beforeAll(async () => {
  pki = await TestPki.create();
  chain = await TestChain.start('istanbul');
  issuers = (await makeIssuer()).config;
  // The CA must outlast the three days of remaining validity that the control requires.
  const now = new Date();
  Object.assign(pki, { organization: await createCa({ commonName: 'organization', now, days: 60 }) });
  writeFileSync(pki.file('organization-ca.crt'), pki.organization.certificatePem);
  await renew();
});

async function renew(ca = pki.organization): Promise<void> {
  const { certificatePem, keyPem } = await issueCertificate({
    ca,
    now: new Date(),
    days: 30,
    commonName: 'test',
    dnsNames: ['localhost'],
    ipAddresses: ['127.0.0.1'],
    uris: [nodeUri('node')],
    usages: ['client', 'server'],
  });
  writeFileSync(pki.file('tls.key'), keyPem);
  writeFileSync(pki.file('tls.crt'), certificatePem);
}
afterAll(async () => {
  await chain?.stop();
  pki?.remove();
});

async function open(changes: Partial<GatewayConfigInput> = {}): Promise<RunningGateway> {
  const config = testConfig(pki, { issuers, upstream: { http: chain.url }, cors: { origins: [ORIGIN] }, ...changes });
  return startGateway(config, log, { tlsPollMs: 200 });
}

async function evidenceOf(gateway: RunningGateway): Promise<Evidence> {
  const client = await pki.issue(pki.operator, OPERATOR_URI);
  const reply = await post(gateway.ports.ops, pki, undefined, { method: 'GET', path: '/evidence', client });
  if (reply.status !== 200) throw new Error(`/evidence answered ${reply.status}`);
  return evidenceSchema.parse(reply.body);
}

const spec = { rpc: { cors: [ORIGIN], clients: [], issuers: [], limits: LIMITS } };
const observe = (gateway: () => RunningGateway) => async () =>
  observations({ nodes: [node({ spec, pod: reading(pod()), evidence: reading(await evidenceOf(gateway())) })] });

test('client.tls fails while the gateway has a certificate from another CA', async () => {
  const gateway = await open();
  const files = readTlsFiles(pki.tls);
  const evidence = await evidenceOf(gateway);
  const observeTls = async () => {
    // Probe as the gateway's evidence collector does, but without its cache of a few seconds.
    const own = readTlsFiles(pki.tls);
    const listeners = await Promise.all([
      probeListener({ name: 'door', port: gateway.ports.door, mutual: false }, own),
      probeListener(
        { name: 'ops', port: gateway.ports.ops, mutual: true },
        { ...own, cert: files.cert, key: files.key },
      ),
    ]);
    return observations({ nodes: [node({ evidence: reading({ ...evidence, listeners }) })] });
  };
  try {
    await waitForVerdict('client.tls', observeTls, 'Pass', /TLS 1\.2/);
    await renew(await createCa({ commonName: 'stranger', now: new Date(), days: 60 }));
    await waitForVerdict('client.tls', observeTls, 'Fail', /gateway port .*(\bCA\b|handshake)/);
    await renew();
    await waitForVerdict('client.tls', observeTls, 'Pass', /TLS 1\.2/);
  } finally {
    await renew();
    await gateway.stop();
  }
}, 120_000);

test('client.cors passes with the payments page, and lists it as evidence', async () => {
  const gateway = await open({ page: { issuer: 'https://login.example', clientId: 'payments' } });
  const observeGateway = observe(() => gateway);
  await waitForVerdict('client.cors', observeGateway, 'Pass');
  expect(verdictOf('client.cors', await observeGateway()).evidence).toContain(
    'payments page, with sign-in at https://login.example as client payments',
  );
  await gateway.stop();
});

test('client.cors fails while the gateway allows an undeclared origin', async () => {
  let gateway = await open();
  const observeGateway = observe(() => gateway);
  await waitForVerdict('client.cors', observeGateway, 'Pass');
  await gateway.stop();
  gateway = await open({ cors: { origins: [ORIGIN, 'https://evil.example'] } });
  await waitForVerdict('client.cors', observeGateway, 'Fail', /spec\.rpc\.cors/);
  await gateway.stop();
  gateway = await open();
  await waitForVerdict('client.cors', observeGateway, 'Pass');
  await gateway.stop();
});

test("host.dos fails while the gateway's limits differ from the spec", async () => {
  let gateway = await open();
  const observeGateway = observe(() => gateway);
  await waitForVerdict('host.dos', observeGateway, 'Pass');
  await gateway.stop();
  gateway = await open({ limits: { ...LIMITS, burst: 5_000, concurrency: 5_000 } });
  await waitForVerdict('host.dos', observeGateway, 'Fail', /spec\.rpc\.limits \(burst, concurrency\)/);
  await gateway.stop();
  gateway = await open();
  await waitForVerdict('host.dos', observeGateway, 'Pass');
  await gateway.stop();
}, 180_000);

test("client.authorization and hsm.trust fail while the gateway's port accepts unauthenticated requests", async () => {
  const gateway = await open();
  const files = readTlsFiles(pki.tls);
  const lax: Server = createServer({ cert: files.cert, key: files.key }, (request, response) => {
    request
      .resume()
      .on('end', () =>
        response.setHeader('content-type', 'application/json').end('{"jsonrpc":"2.0","id":1,"result":"0x1"}'),
      );
  });
  lax.listen(0, '127.0.0.1');
  await once(lax, 'listening');
  let port = gateway.ports.door;
  const config = testConfig(pki, { issuers, upstream: { http: chain.url }, cors: { origins: [ORIGIN] } });
  const none = { call: async () => [] } as never;
  const observePort = async () => {
    const tried = await probeGateway({ config, port: () => port, tls: () => files, chain: none } as never);
    const evidence = reading({ ...(await evidenceOf(gateway)), door: tried });
    return observations({ nodes: [node({ spec, evidence })], signers: [signer([{ name: 'alpha-member', evidence }])] });
  };
  try {
    await waitForVerdict('client.authorization', observePort, 'Pass');
    await waitForVerdict('hsm.trust', observePort, 'Pass');
    port = (lax.address() as { port: number }).port;
    await waitForVerdict('client.authorization', observePort, 'Fail', /token/);
    await waitForVerdict('hsm.trust', observePort, 'Fail', /issuer/);
    port = gateway.ports.door;
    await waitForVerdict('hsm.trust', observePort, 'Pass');
    await waitForVerdict('client.authorization', observePort, 'Pass');
  } finally {
    lax.closeAllConnections();
    lax.close();
    await gateway.stop();
  }
});

describe('a signing gateway', () => {
  let store: EmbeddedStore;
  const hsm = new MemoryHsm(31);
  const honest = { key: accountCheckpointKey(hsm, hsm.account) };
  let parts: { key: CheckpointKey } = honest;
  let fakesBalance = false;
  const geth = createNode(async (request, response) => {
    const body = await text(request);
    const { id, method } = JSON.parse(body);
    const headers = { 'content-type': 'application/json' };
    const result =
      fakesBalance && method === 'eth_getBalance'
        ? JSON.stringify({ jsonrpc: '2.0', id, result: '0xde0b6b3a7640000' })
        : await (await fetch(chain.url, { method: 'POST', headers, body })).text();
    response.writeHead(200, headers).end(result);
  });
  let upstream: Upstream;
  let run = runSelfTests;
  const folder = mkdtempSync(join(tmpdir(), 'door-'));
  let written = { log: new ChainedLog({ write: () => true }, 'door', CANARY), folder };

  beforeAll(async () => {
    geth.listen(0, '127.0.0.1');
    await once(geth, 'listening');
    upstream = new Upstream(`http://127.0.0.1:${(geth.address() as { port: number }).port}`);
    store = new EmbeddedStore('memory://', log);
    await store.whenReady();
  });
  afterAll(async () => {
    await upstream?.close();
    geth.close();
    await store.close();
    rmSync(folder, { recursive: true });
  });

  const observe = async () => {
    const audit = new AuditLog({ store, node: 'alpha-member', organization: 'alpha' });
    const selfTests = await run({ organization: 'alpha', queries: store, audit, written, chain: upstream, ...parts });
    const evidence = reading({ ...emptyEvidence, door: { ...emptyGateway, selfTests } });
    return observations({ nodes: [node({ evidence })], signers: [signer([{ name: 'alpha-member', evidence }])] });
  };

  test('user.passwords fails while a password is stored in the database', async () => {
    await waitForVerdict('user.passwords', observe, 'Pass');
    await waitForVerdict('hsm.user-secrets', observe, 'Pass');
    await store.query('INSERT INTO credential_failures (key, failures, last_at) VALUES ($1, 1, now())', [
      `alice typed ${CANARY}`,
    ]);
    await waitForVerdict('user.passwords', observe, 'Fail', /self-test.*failed/);
    await store.query('DELETE FROM credential_failures', []);
    await waitForVerdict('user.passwords', observe, 'Pass');
  }, 120_000);

  test("user.passwords fails when a password is in the gateway's log or in a file", async () => {
    written.log.write(`{"msg":"alice typed ${CANARY}"}\n`);
    await waitForVerdict('user.passwords', observe, 'Fail', /self-test.*failed/);
    // A new log simulates a restart of the gateway.
    written = { log: new ChainedLog({ write: () => true }, 'door', CANARY), folder };
    await waitForVerdict('user.passwords', observe, 'Pass');
    writeFileSync(join(folder, 'core'), `alice typed ${CANARY}`);
    await waitForVerdict('user.passwords', observe, 'Fail', /self-test.*failed/);
    rmSync(join(folder, 'core'));
    await waitForVerdict('user.passwords', observe, 'Pass');
  }, 120_000);

  test('hsm.user-secrets fails while PBKDF2 ignores the password', async () => {
    await waitForVerdict('hsm.user-secrets', observe, 'Pass');
    const { pbkdf2 } = crypto;
    const startWith = async (library: typeof pbkdf2) => {
      Object.assign(crypto, { pbkdf2: library });
      syncBuiltinESMExports();
      vi.resetModules();
      ({ runSelfTests: run } = await import('@quorum-operator/signer-sidecar/server/evidence/self-tests.ts'));
    };
    try {
      await startWith((_, ...rest) => pbkdf2('', ...rest));
      await waitForVerdict('hsm.user-secrets', observe, 'Fail', /self-test.*failed/);
    } finally {
      await startWith(pbkdf2);
    }
    await waitForVerdict('hsm.user-secrets', observe, 'Pass');
  }, 120_000);

  test('logs.backup fails while an audit log entry is modified', async () => {
    const { key } = honest;
    const registry = new Registry();
    const check = new AuditCheck({ store, publicKeys: () => [key.name()!.publicKey], registry, log });
    const audit = new AuditLog({ store, node: 'alpha-member', organization: 'alpha' });
    const options = { ...defaultCheckpoints, everyEntries: 1 };
    const checkpoints = new Checkpointer({ store, audit, key, organization: 'alpha', chainId: 1, log, options });
    const sign = async (rule: string) => {
      const origin = ownOrigin('alpha-member', 'self-test', rule);
      await audit.commit([auditEntry(origin, key.name()!, randomBytes(32), { kind: 'self-test', signatures: 1 })]);
      await checkpoints.poll();
    };
    /** Modifies audit entries as the database's owner could, by disabling the triggers. */
    const change = async (from: string, to: string) => {
      await store.query('ALTER TABLE audit DISABLE TRIGGER ALL');
      await store.query('UPDATE audit SET entry = replace(entry, $1, $2)', [from, to]);
      await store.query('ALTER TABLE audit ENABLE TRIGGER ALL');
    };
    const time = new Date().toISOString();
    const newest = { name: 'nightly-1', time, verified: true, contents: ['AuditLog'] };
    const backup = { name: 'nightly', spec: backupSpec('alpha'), store: reading({ newest, damaged: [] }) };
    const observeAuditLog = async () => {
      await check.verifyTail();
      await check.verifyHistory();
      const metrics = reading(parseMetrics(await registry.metrics()));
      return observations({
        organization: { backups: reading([backup]) },
        signers: [signer([{ name: 'alpha-member', metrics }])],
      });
    };
    await sign('the first');
    await waitForVerdict('logs.backup', observeAuditLog, 'Pass');
    await sign('for alice');
    await change('for alice', 'for malice');
    await waitForVerdict('logs.backup', observeAuditLog, 'Fail', /changed/);
    await change('for malice', 'for alice');
    await waitForVerdict('logs.backup', observeAuditLog, 'Pass');
    // Modify an entry that an earlier check has already verified.
    await change('the first', 'the last');
    await waitForVerdict('logs.backup', observeAuditLog, 'Fail', /changed/);
    await change('the last', 'the first');
    await waitForVerdict('logs.backup', observeAuditLog, 'Pass');
  }, 120_000);

  test('hsm.funds fails while the node reports a false balance', async () => {
    await waitForVerdict('hsm.funds', observe, 'Pass');
    fakesBalance = true;
    await waitForVerdict('hsm.funds', observe, 'Fail', /self-test.*failed/);
    fakesBalance = false;
    await waitForVerdict('hsm.funds', observe, 'Pass');
  }, 120_000);

  test('hsm.low-s fails while signatures have a high s', async () => {
    await waitForVerdict('hsm.low-s', observe, 'Pass');
    const sign = async (digest: Uint8Array) => {
      const { s, ...rest } = await honest.key.sign(digest);
      return { ...rest, s: `0x${(CURVE_ORDER - BigInt(s)).toString(16)}` as const };
    };
    parts = { key: { ...honest.key, sign } };
    await waitForVerdict('hsm.low-s', observe, 'Fail', /self-test.*failed/);
    parts = honest;
    await waitForVerdict('hsm.low-s', observe, 'Pass');
  }, 120_000);
});

/** Order n of secp256k1. If s is a valid signature value, so is n - s. */
const CURVE_ORDER = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;

const signer = (gateways: readonly GatewayObservation[]): SignerObservation => ({
  kind: 'HsmSigner',
  namespace: 'demo-alpha',
  name: 'alpha-signer',
  organization: 'alpha',
  declared: passingObservations().signers[0]!.declared,
  gateways,
});

const emptyEvidence: Evidence = {
  time: new Date().toISOString(),
  own: { uid: 10003, gid: 10003, readOnlyRoot: true },
  processes: [],
  missing: [],
} as never;
const emptyGateway = {
  time: new Date().toISOString(),
  limits: LIMITS,
  origins: [],
  neverExposed: [],
} as never as NonNullable<Evidence['door']>;
