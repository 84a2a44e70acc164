/**
 * Tests the controls about Tessera with the real Tessera sidecar and the Tessera stand-in, whose configuration, TLS
 * ports and keys mirror the operator's. Tessera's own code is not tested.
 */

import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tesseraSidecarConfigSchema } from '@quorum-operator/common/contracts/tessera-sidecar-config.ts';
import { type Ca, createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { type DatabaseTarget, probeDatabase } from '@quorum-operator/signer-sidecar/server/evidence/database.ts';
import { probeListener, probeUnixSocket } from '@quorum-operator/signer-sidecar/server/evidence/handshake.ts';
import { readEvidence } from '@quorum-operator/signer-sidecar/server/evidence/read.ts';
import { listeningSockets } from '@quorum-operator/signer-sidecar/server/evidence/sockets.ts';
import { tesseraBySocket } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/http-client.ts';
import { startTesseraSidecar } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/server.ts';
import { Tessera } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/tessera.ts';
import { postgresBinaries, TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { pino } from 'pino';
import { afterAll, afterEach, beforeAll, test } from 'vitest';
import { writeKeyPair } from '../../fixtures/tessera/key-pair.ts';
import { type RunningTessera, runTessera } from '../../fixtures/tessera/run.ts';
import { observations, pod, reading, waitForVerdict } from './observation-fixture.ts';

const folder = mkdtempSync(join(tmpdir(), 'truth-tessera-'));
const file = (name: string) => join(folder, name);
const read = (name: string) => readFileSync(file(name), 'utf8');
const today = new Date();
/** `members` issues the certificates of Tessera and its sidecar. Q2T accepts only certificates from `nodes`. */
const cas = {} as { members: Ca; nodes: Ca };
const ports = {} as { p2p: number; q2t: number; undeclared: number };
const publicKeys: string[] = [];
let running: RunningTessera | undefined;

beforeAll(async () => {
  for (const name of ['members', 'nodes'] as const) {
    cas[name] = await createCa({ commonName: name, now: today, days: 30 });
    writeFileSync(file(`${name}.crt`), cas[name].certificatePem);
  }
  const names = { commonName: 'tessera', dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'] };
  const own = await issueCertificate({
    ...names,
    ca: cas.members,
    now: today,
    days: 20,
    uris: ['quorum-operator://demo/alpha/tessera/alpha-tessera'],
    usages: ['server', 'client'],
    keyKind: 'rsa',
  });
  writeFileSync(file('tls.crt'), own.certificatePem);
  writeFileSync(file('tls.key'), own.keyPem);
  for (const name of ['old', 'new']) publicKeys.push(writeKeyPair(file(name)));
  Object.assign(ports, { p2p: await freePort(), q2t: await freePort(), undeclared: await freePort() });
}, 60_000);
afterEach(() => running?.stop());
afterAll(() => rmSync(folder, { recursive: true, force: true }));

interface Faults {
  readonly q2t?: readonly string[];
  readonly keys?: readonly string[];
  /** Whether ThirdParty listens on a TCP port, as in Tessera's documentation. */
  readonly thirdPartyPort?: boolean;
}

async function restart({ q2t = ['nodes'], keys = ['old', 'new'], thirdPartyPort = false }: Faults = {}): Promise<void> {
  running?.stop();
  const server = {
    tls: 'STRICT',
    serverTrustMode: 'CA',
    serverTlsKeyPath: file('tls.key'),
    serverTlsCertificatePath: file('tls.crt'),
  };
  const members = [file('members.crt')];
  const client = {
    clientTrustMode: 'CA',
    clientTlsKeyPath: file('tls.key'),
    clientTlsCertificatePath: file('tls.crt'),
    clientTrustCertificates: members,
  };
  const at = (port: number) => ({ communicationType: 'REST', serverAddress: `https://127.0.0.1:${port}` });
  const config = {
    useWhiteList: false,
    disablePeerDiscovery: true,
    features: { enableRemoteKeyValidation: true },
    jdbc: { url: `jdbc:h2:${file('h2')}/tessera;MODE=Oracle`, username: 'sa', password: 'x', autoCreateTables: true },
    serverConfigs: [
      {
        app: 'P2P',
        ...at(ports.p2p),
        sslConfig: {
          ...server,
          ...client,
          sslConfigType: 'SERVER_AND_CLIENT',
          serverTrustCertificates: members,
        },
      },
      {
        app: 'Q2T',
        ...at(ports.q2t),
        sslConfig: {
          ...server,
          sslConfigType: 'SERVER_ONLY',
          serverTrustCertificates: q2t.map((name) => file(`${name}.crt`)),
        },
      },
      {
        app: 'ThirdParty',
        communicationType: 'REST',
        serverAddress: thirdPartyPort ? `http://127.0.0.1:${ports.undeclared}` : `unix:${file('tessera.sock')}`,
      },
    ],
    peer: [],
    keys: {
      keyData: keys.map((name) => ({ privateKeyPath: file(`${name}.key`), publicKeyPath: file(`${name}.pub`) })),
    },
    alwaysSendTo: [],
  };
  writeFileSync(file('config.json'), JSON.stringify(config));
  running = await runTessera(['-configfile', file('config.json')], () => undefined);
}

/** Without `database`, Tessera uses its embedded database. */
async function observe(database?: DatabaseTarget) {
  const tls = {
    certFile: file('tls.crt'),
    keyFile: file('tls.key'),
    organizationCaFile: file('members.crt'),
    operatorCaFile: file('members.crt'),
  };
  const config = tesseraSidecarConfigSchema.parse({
    node: { name: 'alpha-tessera', namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo' },
    listen: { ops: { host: '127.0.0.1', port: 0 }, probes: { host: '127.0.0.1', port: 0 } },
    tls,
    tessera: {
      thirdParty: file('tessera.sock'),
      p2p: `https://127.0.0.1:${ports.p2p}`,
      publicKeys,
    },
  });
  const tesseraSidecar = await startTesseraSidecar(config, pino({ level: 'silent' }));
  try {
    const { certificatePem: organizationCa } = cas.members;
    const own = { organizationCa, cert: read('tls.crt'), key: read('tls.key') };
    const listeners = await Promise.all([
      probeListener({ name: 'P2P', port: ports.p2p, mutual: true }, own),
      probeListener({ name: 'Q2T', port: ports.q2t, mutual: true, foreign: true }, own),
      probeListener({ name: 'ops', port: tesseraSidecar.opsPort, mutual: true }, own),
    ]);
    // Ignore the ports of other programs on this host.
    const listening = listeningSockets()?.filter(({ port }) => port === ports.undeclared);
    const unixSockets = [await probeUnixSocket({ name: 'ThirdParty', path: config.tessera.thirdParty })];
    const { publicKeys: served } = await new Tessera(tesseraBySocket(config.tessera.thirdParty)).facts();
    const keys = publicKeys.map((publicKey, at) => ({
      name: ['old', 'new'][at]!,
      publicKey,
      createdAt: today.toISOString(),
    }));
    return observations({
      tesseras: [
        {
          kind: 'TesseraNode',
          namespace: 'demo-alpha',
          name: 'alpha-tessera',
          organization: 'alpha',
          declared: {
            metadata: { name: 'alpha-tessera' },
            spec: { keys: [], database: database ? { postgres: database } : { embedded: {} } },
          } as never,
          keys: reading(keys),
          pods: [
            {
              name: 'alpha-tessera-0',
              pod: reading(pod()),
              evidence: reading({
                ...readEvidence([{ container: 'tessera', uid: process.getuid!(), command: folder }]),
                ...(database && { database: await probeDatabase(database) }),
                listeners,
                unixSockets,
                listening,
              }) as never,
              status: reading({ publicKeys: served }) as never,
            },
          ],
        },
      ],
    });
  } finally {
    await tesseraSidecar.stop();
  }
}

test('tessera.mtls (stand-in) fails while Q2T trusts another CA or ThirdParty has a TCP port', async () => {
  await restart();
  await waitForVerdict('tessera.mtls', observe, 'Pass', /certificate/);
  await restart({ q2t: ['nodes', 'members'] });
  await waitForVerdict('tessera.mtls', observe, 'Fail', /Q2T .*another CA/);
  await restart();
  await waitForVerdict('tessera.mtls', observe, 'Pass', /certificate/);
  await restart({ thirdPartyPort: true });
  await waitForVerdict('tessera.mtls', observe, 'Fail', /undeclared/);
}, 200_000);

test('tessera.key-rotation (stand-in) fails while an old key is not served', async () => {
  await restart();
  await waitForVerdict('tessera.key-rotation', observe, 'Pass', /served/);
  await restart({ keys: ['new'] });
  await waitForVerdict('tessera.key-rotation', observe, 'Fail', /serve.* old\b/);
  await restart();
  await waitForVerdict('tessera.key-rotation', observe, 'Pass', /served/);
}, 200_000);

test('tessera.no-plaintext-connection fails while a password is in the process arguments', async () => {
  await restart();
  await waitForVerdict('tessera.no-plaintext-connection', observe, 'Pass', /credential/);
  const child = spawn(process.execPath, [
    '-e',
    'setInterval(() => undefined, 1_000)',
    folder,
    '--jdbc.password=secret',
  ]);
  try {
    await waitForVerdict('tessera.no-plaintext-connection', observe, 'Fail', /credential/);
  } finally {
    child.kill('SIGKILL');
  }
  await waitForVerdict('tessera.no-plaintext-connection', observe, 'Pass', /credential/);
}, 200_000);

test.skipIf(postgresBinaries() === undefined)(
  'tessera.mtls fails while Postgres accepts passwords, and tessera.no-plaintext-connection while it accepts plaintext',
  async () => {
    const postgres = await TestPostgres.start();
    const { host, port, database: name, user, directory } = { ...postgres.config, directory: postgres.directory };
    const rules = join(directory, 'hba.conf');
    const byCertificate = readFileSync(rules, 'utf8');
    const setHbaRule = async (rule: string) => {
      writeFileSync(rules, rule);
      await postgres.kill();
      await postgres.run();
    };
    const observeWithDatabase = async () => observe({ host, port, name, user });
    try {
      await restart();
      await waitForVerdict('tessera.mtls', observeWithDatabase, 'Pass', /certificate/);
      await setHbaRule('hostssl all all 127.0.0.1/32 scram-sha-256\n');
      await waitForVerdict('tessera.mtls', observeWithDatabase, 'Fail', /database .*certificate/);
      await waitForVerdict('tessera.no-plaintext-connection', observeWithDatabase, 'Pass', /unencrypted/);
      await setHbaRule('host all all 127.0.0.1/32 scram-sha-256\n');
      await waitForVerdict('tessera.no-plaintext-connection', observeWithDatabase, 'Fail', /database .*without TLS/);
      await setHbaRule(byCertificate);
      await waitForVerdict('tessera.mtls', observeWithDatabase, 'Pass', /certificate/);
      await waitForVerdict('tessera.no-plaintext-connection', observeWithDatabase, 'Pass', /unencrypted/);
    } finally {
      await postgres.stop();
    }
  },
  200_000,
);
