import type { TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { ContainerStatus } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { pod, statefulSet } from '../../../test/quorum-node/testing.ts';
import { keyReading, observe, PUBLIC_KEY, postgresReading, tesseraNode } from '../../../test/tessera-node/testing.ts';
import type { EnsuredCertificate } from '../../domain/pki/request.ts';
import { decide } from './decide.ts';
import type { TesseraObservation } from './observation.ts';
import { peersOf } from './plan.ts';
import { status, verdict } from './status.ts';

const now = new Date('2026-03-01T12:00:00Z');
const facts = { notAfter: '2026-04-01T00:00:00Z', sha256: 'ab' };
const jvm: TesseraStatus['jvm'] = {
  runtime: 'java',
  coreLimitZero: true,
  coreFilterZero: true,
  heapDumpOnOutOfMemory: 'off',
  coreDumpOnCrash: 'off',
  attachDisabled: 'on',
  perfData: 'off',
  heapOpenedBy: [],
};
const sidecarStatus = (change: Partial<TesseraStatus> = {}): TesseraStatus => ({
  time: now.toISOString(),
  reachable: true,
  ready: true,
  version: '24.4.1',
  publicKeys: [PUBLIC_KEY],
  missingKeys: [],
  database: { state: 'reachable' },
  peers: [{ name: 'bravo-tessera', url: 'https://b:9000/', reachable: true }],
  certificate: { file: facts, served: facts },
  jvm,
  ...change,
});

function statusFromReports(...reports: (Partial<TesseraStatus> | undefined)[]) {
  return statusOf({
    tesseraSidecars: reports.map((one) =>
      one ? { at: now, status: sidecarStatus(one) } : { at: now, error: 'refused' },
    ),
  });
}

function statusOf(change: Partial<TesseraObservation>) {
  const pods = (change.tesseraSidecars ?? [{}]).map((_, index) => {
    const { metadata, ...rest } = pod();
    return { ...rest, metadata: { ...metadata, name: `alpha-tessera-${index}`, uid: `uid-${index}` } };
  });
  const observation = observe({ statefulSet: statefulSet('one'), pods, ...change });
  return status(observation, verdict(observation, decide(observation), { kind: 'none' }), now);
}

const condition = (all: ReturnType<typeof statusOf>, type: string) => all.conditions?.find((one) => one.type === type);

describe("the TesseraNode status, given the Tessera sidecars' reports", () => {
  it('shows the version, peers, database, JVM and keys of a healthy Tessera', () => {
    const all = statusFromReports({});
    expect(all).toMatchObject({
      version: '24.4.1',
      peers: { reachable: ['bravo-tessera'], unreachable: [] },
      database: { kind: 'Embedded', reachable: true },
      jvm: { runtime: 'java', dumpsOff: true },
      replicas: 1,
      keys: [{ name: 'default', publicKey: PUBLIC_KEY, source: 'secretRef', current: true }],
    });
    expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'True', reason: 'KeysPresent' });
    expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'True' });
    expect(condition(all, 'PeersReachable')).toMatchObject({
      status: 'True',
      message: expect.stringMatching(/: bravo-tessera\.$/),
    });
  });

  it('names an unreachable peer and the error, unless the other replica reaches it', () => {
    const unreachable = {
      peers: [{ name: 'bravo-tessera', url: 'https://b:9000/', reachable: false, error: 'ECONNREFUSED' }],
    };
    const all = statusFromReports(unreachable);
    expect(all.peers).toEqual({ reachable: [], unreachable: ['bravo-tessera'] });
    expect(condition(all, 'PeersReachable')).toMatchObject({ status: 'False', reason: 'PeersUnreachable' });
    expect(condition(all, 'PeersReachable')?.message).toContain('bravo-tessera (ECONNREFUSED)');
    expect(condition(statusFromReports(unreachable, {}), 'PeersReachable')).toMatchObject({ status: 'True' });
  });

  it('distinguishes peers with the same name by organization', () => {
    const peers = peersOf(
      {
        ...observe().directory!,
        organizations: ['alpha', 'bravo', 'charlie', 'echo'].map((name) => ({
          ...observe().directory!.organizations[0]!,
          name,
          tesseras: [
            name === 'echo'
              ? { name: '203.0.113.7', url: 'https://203.0.113.7:31900/' }
              : {
                  name: 'tessera',
                  namespace: `demo-${name}`,
                  url: `https://tessera.demo-${name}.svc.cluster.local:9000/`,
                },
          ],
        })),
      },
      { clusterDomain: 'cluster.local', name: 'tessera', namespace: 'demo-alpha' },
    );
    const all = statusFromReports({
      peers: peers.map((peer) => ({ ...peer, reachable: peer.name.startsWith('bravo') })),
    });
    expect(all.peers).toEqual({
      reachable: ['bravo/tessera'],
      unreachable: ['charlie/tessera', 'echo/203.0.113.7:31900'],
    });
  });

  it('reports an unreachable database with its error', () => {
    const all = statusFromReports({ ready: false, database: { state: 'unreachable', message: 'it answered 500' } });
    expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'False', reason: 'DatabaseUnreachable' });
    expect(all.database).toMatchObject({ reachable: false, message: expect.stringContaining('it answered 500') });
  });

  it('suggests a full disk when the database rejects writes, and still counts the pod', () => {
    const all = statusFromReports({ database: { state: 'readOnly', message: 'it answered 500' } }, {});
    expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'False', reason: 'DatabaseUnreachable' });
    expect(condition(all, 'DatabaseReachable')?.message).toMatch(/writes.*it answered 500.*disk/);
    expect(condition(all, 'Ready')).toMatchObject({ status: 'False', reason: 'DatabaseNotWritable' });
    expect(condition(all, 'Ready')?.message).toContain('spec.storage.size');
    expect(all.replicas).toBe(2);
  });

  it.each<[string, Partial<TesseraStatus> | undefined, string]>([
    ['clears when the database accepts writes again', {}, 'Serving'],
    ['persists while the sidecar does not respond', undefined, 'DatabaseNotWritable'],
    [
      'persists while the database state is unknown',
      { database: { state: 'unknown', message: '' } },
      'DatabaseNotWritable',
    ],
  ])('DatabaseNotWritable %s', (_, report, reason) => {
    const tessera = {
      ...tesseraNode(),
      status: statusFromReports({ database: { state: 'readOnly', message: 'full' } }),
    };
    const tesseraSidecars = [report ? { at: now, status: sidecarStatus(report) } : { at: now, error: 'refused' }];
    expect(condition(statusOf({ tessera, tesseraSidecars }), 'Ready')?.reason).toBe(reason);
  });

  it('reports a full database even while a rollout is waiting', () => {
    const tesseraSidecars = [{ at: now, status: sidecarStatus({ database: { state: 'readOnly', message: 'full' } }) }];
    const observation = observe({ database: postgresReading(), pods: [pod()], tesseraSidecars });
    expect(verdict(observation, [], { kind: 'wait', message: 'for bravo.' })).toMatchObject({
      kind: 'failing',
      reason: 'DatabaseNotWritable',
      message: expect.stringMatching(/db\.data\.svc.*read-only.*for bravo\.$/),
    });
  });

  it('names a key that is not loaded, and its pod', () => {
    const all = statusFromReports({ missingKeys: [PUBLIC_KEY] });
    expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'False', reason: 'KeysNotLoaded' });
    expect(condition(all, 'KeysAvailable')?.message).toContain('alpha-tessera-0');
    expect(condition(all, 'KeysAvailable')?.message).toContain(PUBLIC_KEY);
  });

  it.each<[string, Partial<TesseraStatus['jvm']>]>([
    ['the core size limit is not 0', { coreLimitZero: false }],
    ['the core dump filter cannot be read', { coreFilterZero: undefined as never }],
    ['the heap is accessible', { heapOpenedBy: ['DisableAttachMechanism off'] }],
    ['the heap is not reported', { heapOpenedBy: undefined as never }],
    ['the runtime is not a JVM', { runtime: 'other' }],
  ])('does not report dumps as off when %s', (_, change) => {
    expect(statusFromReports({ jvm: { ...jvm, ...change } }).jvm?.dumpsOff).toBe(false);
  });

  it('reports the replica that can leave a dump, once its Tessera is running', () => {
    const open = { ...jvm, heapOpenedBy: ['-javaagent'] };
    expect(statusFromReports({}, { jvm: open }).jvm).toMatchObject({ dumpsOff: false, heapOpenedBy: ['-javaagent'] });
    expect(statusFromReports({}, { jvm: { ...jvm, runtime: 'other' }, reachable: false }).jvm?.dumpsOff).toBe(true);
  });

  it('names the pod and the Secret when a pod serves an expired certificate', () => {
    const renewed: EnsuredCertificate = {
      secretName: 'alpha-tessera-tls',
      notAfter: '2026-05-01T00:00:00Z',
      renewAt: new Date('2026-04-01T00:00:00Z'),
      fingerprint: 'ab',
      trusts: '',
      renewed: false,
    };
    const served = (notAfter: string) => ({
      certificates: [renewed],
      tesseraSidecars: [{}, { certificate: { file: facts, served: { notAfter, sha256: 'cd' } } }].map((one) => ({
        at: now,
        status: sidecarStatus(one),
      })),
    });
    const found = condition(statusOf(served('2026-02-28T00:00:00Z')), 'CertificatesValid');
    expect(found).toMatchObject({ status: 'False', reason: 'CertificateExpired' });
    for (const fragment of ['alpha-tessera-1 since 2026-02-28', 'demo-alpha/alpha-tessera-tls'])
      expect(found?.message).toContain(fragment);
    expect(condition(statusOf(served('2026-03-02T00:00:00Z')), 'CertificatesValid')).toMatchObject({ status: 'True' });
  });

  it('has Unknown conditions while no sidecar responds', () => {
    const all = statusFromReports(undefined);
    for (const type of ['KeysAvailable', 'DatabaseReachable', 'PeersReachable'])
      expect(condition(all, type)).toMatchObject({ status: 'Unknown', reason: 'NotObserved' });
    expect(condition(all, 'DatabaseReachable')?.message).toContain('refused');
    expect(condition(statusFromReports({ reachable: false }), 'KeysAvailable')).toMatchObject({ status: 'Unknown' });
  });
});

it.each([
  ['24.4.2', 'True', 'newest'],
  ['24.4.0', 'True', '24.4.0.*24.4.2'],
  ['23.4.0', 'False', '23.4.0.*24.4.2'],
  ['unknown', 'False', 'unknown.*24.4.2'],
])('version %s sets VersionSupported to %s', (version, supported, text) => {
  const found = condition(statusFromReports({ version }), 'VersionSupported');
  expect(found).toMatchObject({ status: supported, message: expect.stringMatching(text) });
});

it('VersionSupported reports the unsupported version when replicas differ', () => {
  const found = condition(statusFromReports({ version: '24.4.2' }, { version: '23.4.0' }), 'VersionSupported');
  expect(found).toMatchObject({ status: 'False', message: expect.stringContaining('23.4.0') });
});

it('the termination message of the keys container appears in KeysAvailable and Ready', () => {
  const { status: state, ...rest } = pod({ ready: false });
  const terminated = { exitCode: 1, message: 'KeyRefused: alpha-signer refuses key default' };
  const initContainerStatuses = partial<ContainerStatus[]>([
    { name: 'keys', state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: { terminated } },
  ]);
  const all = statusOf({
    pods: [{ ...rest, status: { ...state, initContainerStatuses } }],
    tesseraSidecars: undefined,
  });
  expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'False', reason: 'KeysNotLoaded' });
  for (const type of ['KeysAvailable', 'Ready'])
    expect(condition(all, type)?.message).toContain('KeyRefused: alpha-signer refuses key default');
});

describe('the conditions when Tessera exits at startup', () => {
  const hashicorp = {
    url: 'https://vault.data.svc:8200',
    secretEngine: 'kv',
    secretName: 'alpha/tessera',
    approlePath: 'tessera-role',
    credentialsSecretRef: { name: 'vault-login' },
  };
  const inVault = tesseraNode({ keys: [{ name: 'vaulted', vault: { publicKey: PUBLIC_KEY, hashicorp } }] });
  const vaulted = {
    ...keyReading,
    name: 'vaulted',
    lineage: 'vaulted',
    source: 'vault',
    secretName: undefined,
  } as const;

  function statusAfterExit(message: string, change: Partial<TesseraObservation> = {}, how: object = {}, ready = false) {
    const { status: state, ...rest } = pod({ ready });
    const containerStatuses = partial<ContainerStatus[]>([
      {
        name: 'tessera',
        ready,
        ...(ready ? {} : { state: { waiting: { reason: 'CrashLoopBackOff' } } }),
        lastState: { terminated: { exitCode: 2, message, ...how } },
      },
    ]);
    return statusOf({
      pods: [{ ...rest, status: { ...state, containerStatuses } }],
      tesseraSidecars: undefined,
      ...change,
    });
  }

  const refused = [
    '2026-03-01 12:00:00.000 [main] INFO  com.quorum.tessera.launcher.Main - starting',
    'ERROR: Cause is Status 403 Forbidden [kv/data/alpha/tessera]: permission denied',
    '\tat com.quorum.tessera.launcher.Main.main(Main.java:1)',
  ].join('\n');
  const password =
    'ERROR: Cause is Failed to initialize pool: FATAL: password authentication failed for user "tessera"';

  it("name the vault path, the role and the vault's error when a key is refused", () => {
    const all = statusAfterExit(refused, { tessera: inVault, keys: [vaulted] });
    const message = condition(all, 'KeysAvailable')?.message;
    expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'False', reason: 'KeysNotLoaded' });
    for (const text of ['vaulted (kv/alpha/tessera at https://vault.data.svc:8200', 'tessera-role', 'vault-login'])
      expect(message).toContain(text);
    expect(message).toMatch(/Cause is Status 403 Forbidden \[kv\/data\/alpha\/tessera\]: permission denied$/);
    expect(condition(all, 'Ready')).toMatchObject({
      reason: 'ContainerFailing',
      message: expect.stringContaining('403'),
    });
    expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'Unknown' });
  });

  it.each([
    [
      'host',
      { url: 'https://vault.database.svc:8200' },
      'I/O error on POST request for "https://vault.database.svc:8200/v1/auth/x/login"',
    ],
    ['path', { secretName: 'sql/tessera' }, 'Status 403 Forbidden [kv/data/sql/tessera]: permission denied'],
  ])("does not blame the database when the vault's %s resembles a database name", (_, change, text) => {
    const vault = { publicKey: PUBLIC_KEY, hashicorp: { ...hashicorp, ...change } };
    const tessera = tesseraNode({ keys: [{ name: 'vaulted', vault }] });
    const all = statusAfterExit(`ERROR: Cause is ${text}`, { tessera, keys: [vaulted], database: postgresReading() });
    expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'False', reason: 'KeysNotLoaded' });
    expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'Unknown' });
  });

  it.each([
    ['report the log of a Tessera that was killed while it hung at startup', '12:03:05', 'False'],
    ['ignore the log of a Tessera that was stopped after it had started', '12:20:00', 'Unknown'],
  ])('%s', (_, finished, expected) => {
    const message = `12:02:18 [Thread-5] ERROR c.a.c.i.AccessTokenCache - Failed to acquire a new access token.`;
    const [startedAt, finishedAt] = ['12:00:00', finished].map((time) => `2026-03-01T${time}Z`);
    const all = statusAfterExit(
      message,
      { tessera: inVault, keys: [vaulted] },
      { exitCode: 143, startedAt, finishedAt },
    );
    expect(condition(all, 'KeysAvailable')?.status).toBe(expected);
    if (expected === 'False')
      expect(condition(all, 'KeysAvailable')?.message).toMatch(/Failed to acquire a new access token/);
  });

  it('attribute a database error to the database, not to the keys', () => {
    const all = statusAfterExit(password, { tessera: inVault, keys: [vaulted], database: postgresReading() });
    expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'False', reason: 'DatabaseUnreachable' });
    for (const type of ['DatabaseReachable', 'Ready'])
      expect(condition(all, type)?.message).toContain('password authentication failed for user "tessera"');
    expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'Unknown' });
  });

  const timeout = 'java.net.SocketTimeoutException: Connect timed out';
  it.each([
    ['transaction.EncodedPayloadManager', timeout, ['DatabaseUnreachable']],
    ['transaction.EncodedPayloadManager', 'java.net.UnknownHostException: pg.example', ['DatabaseUnreachable']],
    ['privacygroup.ResidentGroupHandler', 'java.io.EOFException', ['DatabaseUnreachable']],
    ['enclave.Enclave', timeout, ['KeysNotLoaded']],
    ['enclave.Enclave', 'java.net.UnknownHostException: database-proxy', ['KeysNotLoaded']],
    ['transaction.EncodedPayloadManager', 'java.lang.ClassNotFoundException: java.sql.Driver', []],
    ['enclave.Enclave', 'java.lang.OutOfMemoryError: Metaspace', []],
    ['discovery.Discovery', 'java.net.URISyntaxException: Illegal character', []],
  ])('attribute a failure of service %s with root cause %s to %j', (name, cause, expected) => {
    const service = `com.quorum.tessera.${name}`;
    const log = `\t... 40 common frames omitted\n${service}: public static ${service} ${service}Provider.provider() failed\n${cause}\n`;
    const all = statusAfterExit(
      log,
      { tessera: inVault, keys: [vaulted], database: postgresReading() },
      { exitCode: 5 },
    );
    const both = [condition(all, 'KeysAvailable'), condition(all, 'DatabaseReachable')];
    expect(both.flatMap((one) => (one?.status === 'False' ? one.reason : []))).toEqual(expected);
    expect(condition(all, 'Ready')?.message).toContain(cause);
  });

  it('quote any other error in Ready', () => {
    expect(condition(statusAfterExit('ERROR: Config validation issue'), 'Ready')?.message).toContain(
      'Config validation issue',
    );
  });

  it.each([
    ['was stopped by SIGTERM', 143, false],
    ['has since become Ready', 2, true],
  ])('report no failure for a container that %s', (_, exitCode, ready) => {
    expect(condition(statusAfterExit(password, {}, { exitCode }, ready), 'DatabaseReachable')).toMatchObject({
      status: 'Unknown',
    });
  });
});

it('a lost key is reported in KeysAvailable and Ready, and stays in the status', () => {
  const tessera = {
    ...observe().tessera,
    status: { keys: [{ name: 'default', publicKey: PUBLIC_KEY, source: 'secretRef', current: true }] },
  } as never;
  const { kind: _, publicKey: __, ...key } = keyReading;
  const all = statusOf({ tessera, keys: [{ ...key, kind: 'missing', secretName: 's', generate: true }] });
  for (const type of ['KeysAvailable', 'Ready'])
    expect(condition(all, type)).toMatchObject({ status: 'False', reason: 'KeyLost' });
  expect(all.keys).toEqual([{ name: 'default', publicKey: PUBLIC_KEY, source: 'secretRef', current: true }]);
});

it('a lost embedded database password is reported in DatabaseReachable, not in KeysAvailable', () => {
  const tessera = { ...observe().tessera, status: { publicKeys: [PUBLIC_KEY] } } as never;
  const tesseraSidecars = [{ at: now, status: sidecarStatus() }];
  const all = statusOf({ tessera, tesseraSidecars, database: { kind: 'embedded', hasPassword: false } });
  const text = expect.stringContaining('Secret alpha-tessera-database');
  expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'False', reason: 'KeyLost', message: text });
  expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'True' });
});

it('the status of a Postgres database has the host and authentication method, but no credential', () => {
  const database = postgresReading({ authentication: { kind: 'password', key: 'password', version: '7' } });
  expect(statusOf({ database }).database).toEqual({
    kind: 'Postgres',
    host: 'db.data.svc',
    authentication: 'Password',
  });
});

it('the conditions name the Helm value when a pod is not Ready and cannot reach DNS', () => {
  const dns = { reachable: false, servers: ['10.96.0.10'] };
  const all = statusOf({
    pods: [pod({ ready: false })],
    tesseraSidecars: [{ at: now, status: sidecarStatus({ dns }) }],
  });
  const expected = { status: 'False', reason: 'DnsUnreachable', message: expect.stringContaining('networkPolicy.dns') };
  expect(condition(all, 'DnsReachable')).toMatchObject(expected);
  expect(condition(all, 'Ready')).toMatchObject(expected);
});

it.each([
  ['companion', { exitCode: 1, message: 'cannot read its certificate' }, /code 1: cannot read its certificate/],
  ['tessera', { exitCode: 137, reason: 'OOMKilled' }, /OOMKilled.*memory/],
  [
    'tessera',
    { exitCode: 2, message: 'ERROR: bad option secret=hunter22' },
    /code 2; ERROR: bad option secret=\[redacted]/,
  ],
])('container %s in a crash loop is reported while it runs briefly: %j', (name, terminated, expected) => {
  const { status: state, ...rest } = pod({ ready: false });
  const containerStatuses = partial<ContainerStatus[]>([
    { name, ready: false, restartCount: 3, state: { running: {} }, lastState: { terminated } },
  ]);
  const tesseraSidecars = [{ at: now, error: 'connect ECONNREFUSED' }];
  const all = statusOf({ pods: [{ ...rest, status: { ...state, containerStatuses } }], tesseraSidecars });
  expect(condition(all, 'Ready')).toMatchObject({
    reason: 'ContainerFailing',
    message: expect.stringMatching(expected),
  });
  expect(JSON.stringify(all)).not.toMatch(/ECONNREFUSED|hunter22/);
});
