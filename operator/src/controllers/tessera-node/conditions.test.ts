import type { TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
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
const says = (change: Partial<TesseraStatus> = {}): TesseraStatus => ({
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

function tell(...answers: (Partial<TesseraStatus> | undefined)[]) {
  return told({
    companions: answers.map((one) => (one ? { at: now, status: says(one) } : { at: now, error: 'refused' })),
  });
}

function told(change: Partial<TesseraObservation>) {
  const pods = (change.companions ?? [{}]).map((_, index) => {
    const { metadata, ...rest } = pod();
    return { ...rest, metadata: { ...metadata, name: `alpha-tessera-${index}`, uid: `uid-${index}` } };
  });
  const observation = observe({ statefulSet: statefulSet('one'), pods, ...change });
  return status(observation, verdict(observation, decide(observation), { kind: 'none' }), now);
}

const condition = (all: ReturnType<typeof told>, type: string) => all.conditions?.find((one) => one.type === type);

describe('what the companions say', () => {
  it('becomes status and conditions', () => {
    const all = tell({});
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

  it('that a peer is away names it and why, unless the twin reaches it', () => {
    const away = {
      peers: [{ name: 'bravo-tessera', url: 'https://b:9000/', reachable: false, error: 'ECONNREFUSED' }],
    };
    const all = tell(away);
    expect(all.peers).toEqual({ reachable: [], unreachable: ['bravo-tessera'] });
    expect(condition(all, 'PeersReachable')).toMatchObject({ status: 'False', reason: 'PeersUnreachable' });
    expect(condition(all, 'PeersReachable')?.message).toContain('bravo-tessera (ECONNREFUSED)');
    expect(condition(tell(away, {}), 'PeersReachable')).toMatchObject({ status: 'True' });
  });

  it('tells peers apart that have one name, by their organizations', () => {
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
    const all = tell({ peers: peers.map((peer) => ({ ...peer, reachable: peer.name.startsWith('bravo') })) });
    expect(all.peers).toEqual({
      reachable: ['bravo/tessera'],
      unreachable: ['charlie/tessera', 'echo/203.0.113.7:31900'],
    });
  });

  it('that the database is away names it', () => {
    const all = tell({ ready: false, database: { state: 'unreachable', message: 'it answered 500' } });
    expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'False', reason: 'DatabaseUnreachable' });
    expect(all.database).toMatchObject({ reachable: false, message: expect.stringContaining('it answered 500') });
  });

  it('that the database takes nothing new names a full disk, and the pod stays in use', () => {
    const all = tell({ database: { state: 'readOnly', message: 'it answered 500' } }, {});
    expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'False', reason: 'DatabaseUnreachable' });
    expect(condition(all, 'DatabaseReachable')?.message).toMatch(/writes.*it answered 500.*disk/);
    expect(condition(all, 'Ready')).toMatchObject({ status: 'False', reason: 'DatabaseNotWritable' });
    expect(condition(all, 'Ready')?.message).toContain('spec.storage.size');
    expect(all.replicas).toBe(2);
  });

  it.each<[string, Partial<TesseraStatus> | undefined, string]>([
    ['ends when the database stores again', {}, 'Serving'],
    ['stays while the sidecar does not answer', undefined, 'DatabaseNotWritable'],
    ['stays while the sidecar does not know', { database: { state: 'unknown', message: '' } }, 'DatabaseNotWritable'],
  ])('DatabaseNotWritable %s', (_, answer, reason) => {
    const tessera = { ...tesseraNode(), status: tell({ database: { state: 'readOnly', message: 'full' } }) };
    const companions = [answer ? { at: now, status: says(answer) } : { at: now, error: 'refused' }];
    expect(condition(told({ tessera, companions }), 'Ready')?.reason).toBe(reason);
  });

  it('a waiting rollout does not hide a full database', () => {
    const companions = [{ at: now, status: says({ database: { state: 'readOnly', message: 'full' } }) }];
    const observation = observe({ database: postgresReading(), pods: [pod()], companions });
    expect(verdict(observation, [], { kind: 'wait', message: 'for bravo.' })).toMatchObject({
      kind: 'failing',
      reason: 'DatabaseNotWritable',
      message: expect.stringMatching(/db\.data\.svc.*read-only.*for bravo\.$/),
    });
  });

  it('that a key is not loaded names it', () => {
    const all = tell({ missingKeys: [PUBLIC_KEY] });
    expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'False', reason: 'KeysNotLoaded' });
    expect(condition(all, 'KeysAvailable')?.message).toContain('alpha-tessera-0');
    expect(condition(all, 'KeysAvailable')?.message).toContain(PUBLIC_KEY);
  });

  it.each<[string, Partial<TesseraStatus['jvm']>]>([
    ['a limit that is not 0', { coreLimitZero: false }],
    ['a filter that cannot be read', { coreFilterZero: undefined as never }],
    ['a heap that is open', { heapOpenedBy: ['DisableAttachMechanism off'] }],
    ['a companion of before, which does not tell of the heap', { heapOpenedBy: undefined as never }],
    ['no JVM', { runtime: 'other' }],
  ])('of dumps: %s is not off', (_, change) => {
    expect(tell({ jvm: { ...jvm, ...change } }).jvm?.dumpsOff).toBe(false);
  });

  it('of two pods the one that may leave a dump is told, once its manager runs', () => {
    const open = { ...jvm, heapOpenedBy: ['-javaagent'] };
    expect(tell({}, { jvm: open }).jvm).toMatchObject({ dumpsOff: false, heapOpenedBy: ['-javaagent'] });
    expect(tell({}, { jvm: { ...jvm, runtime: 'other' }, reachable: false }).jvm?.dumpsOff).toBe(true);
  });

  it('that a pod shows an expired certificate, whatever its Secret holds, names both', () => {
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
      companions: [{}, { certificate: { file: facts, served: { notAfter, sha256: 'cd' } } }].map((one) => ({
        at: now,
        status: says(one),
      })),
    });
    const found = condition(told(served('2026-02-28T00:00:00Z')), 'CertificatesValid');
    expect(found).toMatchObject({ status: 'False', reason: 'CertificateExpired' });
    for (const word of ['alpha-tessera-1 since 2026-02-28', 'demo-alpha/alpha-tessera-tls'])
      expect(found?.message).toContain(word);
    expect(condition(told(served('2026-03-02T00:00:00Z')), 'CertificatesValid')).toMatchObject({ status: 'True' });
  });

  it('is not claimed while nobody answers', () => {
    const all = tell(undefined);
    for (const type of ['KeysAvailable', 'DatabaseReachable', 'PeersReachable'])
      expect(condition(all, type)).toMatchObject({ status: 'Unknown', reason: 'NotObserved' });
    expect(condition(all, 'DatabaseReachable')?.message).toContain('refused');
    expect(condition(tell({ reachable: false }), 'KeysAvailable')).toMatchObject({ status: 'Unknown' });
  });
});

it.each([
  ['24.4.2', 'True', 'newest'],
  ['24.4.0', 'True', '24.4.0.*24.4.2'],
  ['23.4.0', 'False', '23.4.0.*24.4.2'],
  ['unknown', 'False', 'unknown.*24.4.2'],
])('version %s is supported: %s', (version, supported, words) => {
  const found = condition(tell({ version }), 'VersionSupported');
  expect(found).toMatchObject({ status: supported, message: expect.stringMatching(words) });
});

it('of two versions the one that is not supported is told', () => {
  const found = condition(tell({ version: '24.4.2' }, { version: '23.4.0' }), 'VersionSupported');
  expect(found).toMatchObject({ status: 'False', message: expect.stringContaining('23.4.0') });
});

it('the last words of the container that opens keys are told', () => {
  const { status: state, ...rest } = pod({ ready: false });
  const terminated = { exitCode: 1, message: 'KeyRefused: alpha-signer refuses key default' };
  const initContainerStatuses = [
    { name: 'keys', state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: { terminated } },
  ];
  const all = told({ pods: [{ ...rest, status: { ...state, initContainerStatuses } }], companions: undefined });
  expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'False', reason: 'KeysNotLoaded' });
  for (const type of ['KeysAvailable', 'Ready'])
    expect(condition(all, type)?.message).toContain('KeyRefused: alpha-signer refuses key default');
});

describe('Tessera that ends at its start', () => {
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

  function ending(message: string, change: Partial<TesseraObservation> = {}, how: object = {}, ready = false) {
    const { status: state, ...rest } = pod({ ready });
    const containerStatuses = [
      {
        name: 'tessera',
        ready,
        ...(ready ? {} : { state: { waiting: { reason: 'CrashLoopBackOff' } } }),
        lastState: { terminated: { exitCode: 2, message, ...how } },
      },
    ];
    return told({ pods: [{ ...rest, status: { ...state, containerStatuses } }], companions: undefined, ...change });
  }

  const refused = [
    '2026-03-01 12:00:00.000 [main] INFO  com.quorum.tessera.launcher.Main - starting',
    'ERROR: Cause is Status 403 Forbidden [kv/data/alpha/tessera]: permission denied',
    '\tat com.quorum.tessera.launcher.Main.main(Main.java:1)',
  ].join('\n');
  const password =
    'ERROR: Cause is Failed to initialize pool: FATAL: password authentication failed for user "tessera"';

  it('without keys out of its vault: where, as whom, and what the vault said', () => {
    const all = ending(refused, { tessera: inVault, keys: [vaulted] });
    const message = condition(all, 'KeysAvailable')?.message;
    expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'False', reason: 'KeysNotLoaded' });
    for (const words of ['vaulted (kv/alpha/tessera at https://vault.data.svc:8200', 'tessera-role', 'vault-login'])
      expect(message).toContain(words);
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
  ])('by a vault whose %s is called after a database: the database is not blamed', (_, change, words) => {
    const vault = { publicKey: PUBLIC_KEY, hashicorp: { ...hashicorp, ...change } };
    const tessera = tesseraNode({ keys: [{ name: 'vaulted', vault }] });
    const all = ending(`ERROR: Cause is ${words}`, { tessera, keys: [vaulted], database: postgresReading() });
    expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'False', reason: 'KeysNotLoaded' });
    expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'Unknown' });
  });

  it.each([
    ['since it hung at its start: what it said until then', '12:03:05', 'False'],
    ['later, when it had come up: nothing is made of its log', '12:20:00', 'Unknown'],
  ])('that was stopped %s', (_, finished, expected) => {
    const message = `12:02:18 [Thread-5] ERROR c.a.c.i.AccessTokenCache - Failed to acquire a new access token.`;
    const [startedAt, finishedAt] = ['12:00:00', finished].map((time) => `2026-03-01T${time}Z`);
    const all = ending(message, { tessera: inVault, keys: [vaulted] }, { exitCode: 143, startedAt, finishedAt });
    expect(condition(all, 'KeysAvailable')?.status).toBe(expected);
    if (expected === 'False')
      expect(condition(all, 'KeysAvailable')?.message).toMatch(/Failed to acquire a new access token/);
  });

  it('by its database: that is told of, and no key', () => {
    const all = ending(password, { tessera: inVault, keys: [vaulted], database: postgresReading() });
    expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'False', reason: 'DatabaseUnreachable' });
    for (const type of ['DatabaseReachable', 'Ready'])
      expect(condition(all, type)?.message).toContain('password authentication failed for user "tessera"');
    expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'Unknown' });
  });

  it('by anything else: its own words', () => {
    expect(condition(ending('ERROR: Config validation issue'), 'Ready')?.message).toContain('Config validation issue');
  });

  it.each([
    ['that was stopped', 143, false],
    ['that is Ready since', 2, true],
  ])('%s is no failure', (_, exitCode, ready) => {
    expect(condition(ending(password, {}, { exitCode }, ready), 'DatabaseReachable')).toMatchObject({
      status: 'Unknown',
    });
  });
});

it('a lost key is told by both conditions, and stays in the status', () => {
  const tessera = {
    ...observe().tessera,
    status: { keys: [{ name: 'default', publicKey: PUBLIC_KEY, source: 'secretRef', current: true }] },
  } as never;
  const { kind: _, publicKey: __, ...key } = keyReading;
  const all = told({ tessera, keys: [{ ...key, kind: 'missing', secretName: 's', generate: true }] });
  for (const type of ['KeysAvailable', 'Ready'])
    expect(condition(all, type)).toMatchObject({ status: 'False', reason: 'KeyLost' });
  expect(all.keys).toEqual([{ name: 'default', publicKey: PUBLIC_KEY, source: 'secretRef', current: true }]);
});

it('the lost password of an embedded database is told of the database, and of no key', () => {
  const tessera = { ...observe().tessera, status: { publicKeys: [PUBLIC_KEY] } } as never;
  const companions = [{ at: now, status: says() }];
  const all = told({ tessera, companions, database: { kind: 'embedded', hasPassword: false } });
  const words = expect.stringContaining('Secret alpha-tessera-database');
  expect(condition(all, 'DatabaseReachable')).toMatchObject({ status: 'False', reason: 'KeyLost', message: words });
  expect(condition(all, 'KeysAvailable')).toMatchObject({ status: 'True' });
});

it('of a Postgres server status tells host and how Tessera proves itself, and no credential', () => {
  const database = postgresReading({ authentication: { kind: 'password', key: 'password', version: '7' } });
  expect(told({ database }).database).toEqual({ kind: 'Postgres', host: 'db.data.svc', authentication: 'Password' });
});

it('a pod that is not Ready and has no DNS names the Helm value', () => {
  const dns = { reachable: false, servers: ['10.96.0.10'] };
  const all = told({ pods: [pod({ ready: false })], companions: [{ at: now, status: says({ dns }) }] });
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
  const containerStatuses = [
    { name, ready: false, restartCount: 3, state: { running: {} }, lastState: { terminated } },
  ];
  const companions = [{ at: now, error: 'connect ECONNREFUSED' }];
  const all = told({ pods: [{ ...rest, status: { ...state, containerStatuses } }], companions });
  expect(condition(all, 'Ready')).toMatchObject({
    reason: 'ContainerFailing',
    message: expect.stringMatching(expected),
  });
  expect(JSON.stringify(all)).not.toMatch(/ECONNREFUSED|hunter22/);
});
