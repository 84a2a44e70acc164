import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { networkInterfaces } from 'node:os';
import { createServer as createTls } from 'node:tls';
import { Worker } from 'node:worker_threads';
import { type Evidence, evidenceSchema, type SelfTests } from '@quorum-operator/common/contracts/evidence.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  nodeUri,
  OPERATOR_URI,
  post,
  TestChain,
  TestPki,
  testConfig,
} from '../../../test/gateway/gateway-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { StoreUnavailableError } from '../../adapters/store/store.ts';
import { probeAddresses } from '../../base/probe-addresses.ts';
import { readTlsFiles } from '../../base/tls-files.ts';
import { serviceCheckpointKey } from '../../features/audit/checkpoints.ts';
import { auditEntry } from '../../features/audit/entry.ts';
import { AuditLog } from '../../features/audit/log.ts';
import { selfTestDigest } from '../../features/audit/self-test.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';
import { CANARY } from './canary.ts';
import { probeBurst, probeGateway } from './gateway.ts';
import { probeListener } from './handshake.ts';
import { parseReadOnlyRoot } from './parse.ts';
import { reach } from './reach.ts';
import { runSelfTests } from './self-tests.ts';
import { listeningSockets, parseSockets } from './sockets.ts';

// Allow for a busy host.
vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

const log = pino({ level: 'silent' });
let pki: TestPki;
let chain: TestChain;
let store: EmbeddedStore;
let gateway: RunningGateway;
const OLD = { name: 'old', address: `0x${'0d'.repeat(20)}`, keyId: '02' };

beforeAll(async () => {
  pki = await TestPki.create();
  chain = await TestChain.start('istanbul');
  store = new EmbeddedStore('memory://', log);
  await store.whenReady();
  const hsm = new MemoryHsm(31);
  const { name, address, keyId } = hsm.account;
  const options = { modulePath: 'x', tokenLabel: 'accounts', tokenSerial: '0123' };
  const config = testConfig(pki, {
    issuers: (await makeIssuer()).config,
    upstream: { http: chain.url },
    cors: { origins: ['https://app.example'] },
    // No host, as in a pod.
    listen: { door: { port: 0 }, ops: { port: 0 }, probes: { port: 0 } },
    signer: {
      name: 'alpha-signer',
      accounts: [
        { name, address, keyId },
        { ...OLD, retired: true },
      ],
      hsm: options,
      database: { kind: 'embedded', directory: 'memory://' },
    },
  });
  gateway = await startGateway(config, log, { hsm, store });
});

it('listens on every IP family of the host', async () => {
  const loopback = Object.values(networkInterfaces()).flatMap((all = []) => all.filter(({ internal }) => internal));
  const targets = loopback.flatMap(({ address }) => Object.values(gateway.ports).map((port) => ({ address, port })));
  expect(targets.length).toBeGreaterThanOrEqual(3);
  expect(await reach(targets)).toMatchObject(targets.map(() => ({ outcome: 'open' })));
});

afterAll(async () => {
  await gateway.stop();
  await chain.stop();
  pki.remove();
});

async function evidence(): Promise<Evidence> {
  const client = await pki.issue(pki.operator, OPERATOR_URI);
  const reply = await post(gateway.ports.ops, pki, undefined, { method: 'GET', path: '/evidence', client });
  expect(reply.status).toBe(200);
  return evidenceSchema.parse(reply.body);
}

describe('gateway evidence', () => {
  it("reports each listener's protocol, trust and refused handshakes", async () => {
    const { listeners = [] } = await evidence();
    const found = Object.fromEntries(listeners.map((one) => [one.name, one]));
    expect(found.door).toMatchObject({
      withoutCertificate: { outcome: 'accepted', protocol: 'TLSv1.3', trusted: true },
      oldProtocol: { outcome: 'refused' },
      plaintext: 'refused',
    });
    expect(found.ops).toMatchObject({
      withoutCertificate: { outcome: 'refused' },
      withCertificate: { outcome: 'accepted', trusted: true },
      oldProtocol: { outcome: 'refused' },
      plaintext: 'refused',
    });
  });

  it('reports the refused calls and the CORS results', async () => {
    const { door: observed, listening } = await evidence();
    expect(observed?.withoutToken.status).toBe(401);
    expect(observed?.foreignToken?.status).toBe(401);
    expect(observed?.wrongScope).toMatchObject({ code: -32001 });
    expect(observed?.neverExposed.length).toBeGreaterThan(0);
    for (const call of observed!.neverExposed) expect(call.code, call.what).toBeLessThan(0);
    expect(observed?.listedOrigin).toMatchObject({ status: 204, allowedOrigin: 'https://app.example' });
    expect(observed?.unlistedOrigin).toMatchObject({ status: 403 });
    expect(observed?.unlistedOrigin.allowedOrigin).toBeUndefined();
    expect(observed?.accounts).toEqual([]);
    expect(observed?.token).toEqual({ label: 'accounts', serial: '0123' });
    expect(observed?.limits.burst).toBe(400);
    expect(listening?.map(({ port }) => port)).toContain(gateway.ports.ops);
  });

  /** Probes the running gateway with a modified configuration and `admin_nodeInfo` response. */
  const probeWith = (nodeInfo: () => unknown, change: object = {}) => {
    const config = { ...testConfig(pki, { upstream: { http: chain.url } }), ...change };
    const call = async (method: string) => (method === 'admin_nodeInfo' ? nodeInfo() : []);
    const parts = { port: () => gateway.ports.door, tls: () => readTlsFiles(pki.tls) };
    return probeGateway({ ...parts, config, chain: { call } as never });
  };

  it('reports the database kind, retired accounts and both tokens', async () => {
    const client = await pki.issue(pki.operator, OPERATOR_URI);
    const { body } = await post(gateway.ports.ops, pki, undefined, { method: 'GET', path: '/status', client });
    expect(body.signer).toMatchObject({ database: { kind: 'embedded' }, retired: [OLD] });
    expect(body.signer.accounts).toHaveLength(1);
    const token = (tokenLabel: string) => ({ hsm: { tokenLabel, tokenSerial: '1' } });
    const signer = { ...token('accounts'), service: token('service') };
    expect(await probeWith(() => undefined, { signer })).toMatchObject({
      token: { label: 'accounts', serial: '1' },
      serviceToken: { label: 'service', serial: '1' },
    });
  });

  it("reports geth's chain configuration, and omits it if geth does not respond", async () => {
    const chainConfigurationWith = async (...of: Parameters<typeof probeWith>) =>
      (await probeWith(...of)).chainConfiguration;
    const settings = { config: { chainId: 83210, qbft: { blockperiodseconds: 2 } } };
    expect(
      await chainConfigurationWith(() => ({ protocols: { eth: settings, istanbul: settings, snap: {} } })),
    ).toEqual(settings.config);
    expect(await chainConfigurationWith(() => ({ protocols: { eth: settings } }))).toEqual(settings.config);
    expect(
      await chainConfigurationWith(() => ({ protocols: { eth: settings } }), { upstream: null }),
      'of another node',
    ).toBeUndefined();
    expect(await chainConfigurationWith(() => ({ enode: 'enode://' }))).toBeUndefined();
    expect(await chainConfigurationWith(() => Promise.reject(new Error('starting')))).toBeUndefined();
  });

  it('reports that a burst is rate-limited while another client is served', async () => {
    let burst: Evidence['burst'];
    await until(async () => {
      burst = (await evidence()).burst;
      return burst !== undefined;
    });
    expect(burst!.refused).toBeGreaterThan(0);
    expect(burst!.refused).toBeLessThan(burst!.sent);
    expect(burst!.othersServed).toBe(true);
  });

  it("counts a client's refused requests in the metrics, but not the probes", async () => {
    await until(async () => (await evidence()).burst !== undefined);
    const counted = async () =>
      (await gateway.metrics.registry.metrics()).match(
        /^quorum_door_(requests_total|unauthenticated_total|request_seconds_count)\{.*/gm,
      ) ?? [];
    // The first test of this file has also opened and closed connections, as an egress probe does.
    expect(await counted()).toEqual([]);
    const target = {
      config: testConfig(pki, { upstream: { http: chain.url } }),
      port: () => gateway.ports.door,
      tls: () => readTlsFiles(pki.tls),
      chain: { call: async () => [] } as never,
    };
    const listener = { name: 'door', port: gateway.ports.door, mutual: false, localAddress: probeAddresses.caller };
    await Promise.all([probeListener(listener, target.tls()), probeGateway(target), probeBurst(target)]);
    expect(await counted()).toEqual([]);
    const client = await pki.issue(pki.organization, nodeUri('node'));
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_accounts', params: [] });
    await post(gateway.ports.door, pki, body, { client });
    expect(await counted()).toContain('quorum_door_requests_total{method="eth_accounts",result="denied"} 1');
  });

  it('runs the self-tests without signing with an account key', async () => {
    let tests: SelfTests | undefined;
    await until(async () => {
      tests = (await evidence()).door?.selfTests;
      return tests !== undefined;
    });
    expect(tests?.passwords).toMatchObject({ ok: true });
    expect(tests?.userSecrets).toMatchObject({ ok: true, shown: expect.stringContaining('600000 iterations') });
    expect(tests?.funds).toMatchObject({ ok: true });
    expect(tests?.lowS).toBeUndefined();
  });

  it('allows only the operator to use /reach', async () => {
    const requestReach = async (ca: 'operator' | 'organization', uri: string) => {
      const client = await pki.issue(pki[ca], uri);
      const body = { targets: [{ address: '127.0.0.1', port: gateway.ports.door }] };
      return post(gateway.ports.ops, pki, JSON.stringify(body), { method: 'POST', path: '/reach', client });
    };
    expect((await requestReach('operator', OPERATOR_URI)).body).toEqual([
      { address: '127.0.0.1', port: gateway.ports.door, outcome: 'open' },
    ]);
    expect((await requestReach('organization', nodeUri('monitoring'))).status).toBe(403);
    expect((await requestReach('organization', nodeUri('node'))).status).toBe(403);
  });
});

describe('self-tests', () => {
  const chainWithout = { call: async () => '0x0', batch: async () => [] } as never;

  it('self-tests write the audit entry that their digests derive from before signing, and sign nothing without it', async () => {
    const own = new EmbeddedStore('memory://', log);
    await own.whenReady();
    const audit = new AuditLog({ store: own, node: 'alpha-member', organization: 'alpha' });
    const hsm = new MemoryHsm(7);
    const signed: string[] = [];
    const entries = () => own.query<{ entry: string }>('SELECT entry FROM audit');
    hsm.before = async (digest) => {
      signed.push(Buffer.from(digest).toString('hex'));
      expect(await entries()).toHaveLength(1);
    };
    const parts = { organization: 'alpha', queries: own, chain: chainWithout, audit };
    const key = serviceCheckpointKey(hsm, '01');
    expect((await runSelfTests({ ...parts, key })).lowS).toMatchObject({ ok: true });
    const entry = JSON.parse((await entries())[0]!.entry);
    expect(entry).toMatchObject({ method: 'self-test', purpose: { kind: 'self-test', signatures: 8 }, keyId: '01' });
    const seed = Buffer.from(entry.digest.slice(2), 'hex');
    expect(signed).toEqual(signed.map((_, index) => selfTestDigest(seed, index).toString('hex')));
    expect(signed).toHaveLength(8);
    await own.query('ALTER TABLE audit RENAME TO elsewhere');
    expect((await runSelfTests({ ...parts, key })).lowS).toMatchObject({ ok: false });
    expect(signed).toHaveLength(8);
    await own.close();
  });

  it('self-tests find the canary in idempotency keys, transactions and audit entries', async () => {
    const own = new EmbeddedStore('memory://', log);
    await own.whenReady();
    const audit = new AuditLog({ store: own, node: 'alpha-member', organization: 'alpha' });
    const passwords = async () => {
      const tests = await runSelfTests({
        organization: 'alpha',
        queries: own,
        chain: chainWithout,
        key: undefined,
        audit,
      });
      return tests.passwords?.ok;
    };
    expect(await passwords()).toBe(true);
    const id = '00000000-0000-0000-0000-000000000001';
    const leaks = [
      [
        "INSERT INTO idempotency_keys (issuer, subject, key, request_hash, transaction_id) VALUES ('i', 's', $1, 'h', $2)",
        'DELETE FROM idempotency_keys',
      ],
      [
        `INSERT INTO transactions (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node, error)
         VALUES ($2, '0x${'1'.repeat(40)}', 1, 'mined', 'request', 'h', '0x', '0x', 'i', 's', 'n', $1)`,
        'DELETE FROM transactions',
      ],
    ] as const;
    await own.query(
      `INSERT INTO accounts (address, name, key_id, chain_id, genesis_sha256, config_hash)
       VALUES ('0x${'1'.repeat(40)}', 'n', '01', 2, 'g', 'c')`,
    );
    for (const [leak, cleanUpSql] of leaks) {
      await own.query(leak, [`with ${CANARY}`, id]);
      expect(await passwords()).toBe(false);
      await own.query(cleanUpSql);
      expect(await passwords()).toBe(true);
    }
    const who = { issuer: 'i', subject: CANARY };
    const origin = { who, method: 'x', verdict: { result: 'allowed' as const, rules: [] } };
    const entry = auditEntry(origin, { address: '0x', keyId: '' }, new Uint8Array(32), { kind: 'message', bytes: 1 });
    await audit.append(own, [entry], 'credentials');
    expect(await passwords()).toBe(false);
    await own.close();
  });
});

describe('failing self-tests', () => {
  const audit = { node: 'n', append: async () => undefined, committed: () => undefined } as never;
  const rich = {
    call: async (method: string) => (method === 'eth_getBalance' ? '0xde0b6b3a7640000' : '0x1'),
    batch: async () => [],
  };

  it('self-tests report a stored canary, an unenforced funds check and a high s value', async () => {
    const tests = await runSelfTests({
      organization: 'alpha',
      queries: { query: async (sql: string) => (sql.includes('position(') ? [{ count: '1' }] : []) } as never,
      chain: rich as never,
      audit,
      key: {
        name: () => ({ address: '0x', keyId: '' }) as never,
        sign: async () => ({ r: '0x01', s: `0x${'f'.repeat(64)}`, yParity: 0 }),
      },
    });
    expect([tests.passwords?.ok, tests.funds?.ok, tests.lowS?.ok]).toEqual([false, false, false]);
  });

  it('self-tests say which of them could not run while the database is down', async () => {
    const broken = { query: () => Promise.reject(new StoreUnavailableError('down')) } as never;
    const tests = await runSelfTests({
      organization: 'alpha',
      queries: broken,
      chain: rich as never,
      key: undefined,
      audit,
    });
    for (const test of [tests.passwords, tests.funds]) expect(test).toMatchObject({ ok: false, needsDatabase: true });
    expect(tests.userSecrets).toMatchObject({ ok: true });
  });
});

describe('misconfigured listeners', () => {
  it('reports a listener that serves plaintext or accepts a client without a certificate', async () => {
    const plain: Server = createServer((socket) => socket.on('error', () => undefined).end('HTTP/1.1 200 OK\r\n\r\n'));
    const files = readTlsFiles(pki.tls);
    const lax = createTls({ cert: files.cert, key: files.key }, (socket) =>
      socket.on('error', () => undefined).end('HTTP/1.1 200 OK\r\n\r\n'),
    );
    for (const server of [plain, lax]) {
      server.listen(0, '127.0.0.1');
      await once(server, 'listening');
    }
    const port = (server: Server) => (server.address() as { port: number }).port;
    try {
      expect(await probeListener({ name: 'x', port: port(plain), mutual: true }, files)).toMatchObject({
        plaintext: 'answered',
      });
      expect(await probeListener({ name: 'x', port: port(lax), mutual: true }, files)).toMatchObject({
        plaintext: 'refused',
        withoutCertificate: { outcome: 'accepted' },
      });
    } finally {
      plain.close();
      lax.close();
    }
  });
});

describe('reach', () => {
  it('distinguishes open, closed and filtered ports', async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as { port: number };
    expect(await reach([{ address: '127.0.0.1', port }])).toMatchObject([{ outcome: 'open' }]);
    server.close();
    await once(server, 'close');
    expect(await reach([{ address: '127.0.0.1', port }])).toMatchObject([{ outcome: 'closed' }]);
    // A listener that never accepts fills its backlog. The kernel then drops further attempts, as a firewall does.
    const listener = new Worker(
      `const server = require('node:net').createServer().listen({ port: 0, host: '127.0.0.1', backlog: 1 }, () => {
        require('node:worker_threads').parentPort.postMessage(server.address().port);
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      });`,
      { eval: true },
    );
    onTestFinished(async () => void (await listener.terminate()));
    const [stuck] = await once(listener, 'message');
    const attempts = await reach(Array(4).fill({ address: '127.0.0.1', port: stuck }), 300);
    expect(attempts.at(-1)).toMatchObject({ outcome: 'filtered' });
  });
});

describe('/proc parsers', () => {
  it('parses IPv4 and IPv6 listening sockets', () => {
    const table = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0100007F:2161 00000000:0000 0A 00000000:00000000 00:00000000 00000000 10001        0 1 1 0
   1: 00000000:20FB 00000000:0000 0A 00000000:00000000 00:00000000 00000000 10003        0 2 1 0
   2: 0100007F:2161 0100007F:9999 01 00000000:00000000 00:00000000 00000000 10001        0 3 1 0
   3: 00000000000000000000000000000000:24E3 00000000000000000000000000000000:0000 0A 0:0 0:0 0 10003 0 4 1 0
   4: 00000000000000000000000001000000:1F40 00000000000000000000000000000000:0000 0A 0:0 0:0 0 10002 0 5 1 0
   5: 0000000000000000FFFF00000100007F:1F40 00000000000000000000000000000000:0000 0A 0:0 0:0 0 10002 0 5 1 0
`;
    expect(parseSockets(table)).toEqual([
      { address: '127.0.0.1', port: 8545, uid: 10001 },
      { address: '0.0.0.0', port: 8443, uid: 10003 },
      { address: '::', port: 9443, uid: 10003 },
      { address: '::1', port: 8000, uid: 10002 },
      { address: '::ffff:127.0.0.1', port: 8000, uid: 10002 },
    ]);
    expect(listeningSockets('/nowhere')).toBeUndefined();
  });

  it('detects a read-only root file system', () => {
    expect(parseReadOnlyRoot('21 1 0:1 / / ro,relatime - overlay overlay rw\n22 21 0:2 / /tmp rw - tmpfs t rw\n')).toBe(
      true,
    );
    expect(parseReadOnlyRoot('21 1 0:1 / / rw,relatime - overlay overlay rw\n')).toBe(false);
    expect(parseReadOnlyRoot('')).toBeUndefined();
  });
});
