import type { ContainerStatus, Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { NOW, pod, statefulSet } from '../../../test/quorum-node/testing.ts';
import {
  inSegment,
  keyReading,
  observe,
  PUBLIC_KEY,
  postgresReading,
  segmented,
  tesseraNode,
} from '../../../test/tessera-node/testing.ts';
import { CERTIFICATE_ANNOTATION } from '../../domain/pki/annotations.ts';
import { generateTesseraKey, publicKeyOf } from '../../domain/tessera/keys.ts';
import { isRestarting } from '../../domain/tessera/pod-state.ts';
import { headline } from '../../runtime/finding.ts';
import { PASSWORD_ANNOTATION } from './build/stateful-set.ts';
import { decide } from './decide.ts';
import type { TesseraObservation } from './observation.ts';
import { restartIsOver, rollout } from './rollout/decide.ts';
import { failedImages } from './rollout/failed-images.ts';
import { status, verdict } from './status.ts';

const known = { ...tesseraNode(), status: { publicKeys: [PUBLIC_KEY] } };
const one = { name: 'default', lineage: 'default', generation: 1, source: 'secretRef' } as const;
const missing = (generate: boolean): TesseraObservation['keys'] => [
  { kind: 'missing', ...one, secretName: 'alpha-tessera-key', generate },
];
const sealed = { name: 'default', hsmSealed: { signerRef: { name: 'alpha-signer' } } };
const sealedMissing: TesseraObservation['keys'] = [
  { kind: 'missing', ...one, source: 'hsmSealed', secretName: 'alpha-tessera-default-sealed', generate: true },
];
const hashicorp = (url: string) => ({
  url,
  secretEngine: 'e',
  secretName: 's',
  credentialsSecretRef: { name: 'vault-login' },
});
const inVault = (name: string, url = 'https://vault.data.svc:8200') => ({
  name,
  vault: { publicKey: PUBLIC_KEY, hashicorp: hashicorp(url) },
});
const withPassword = (version?: string) =>
  postgresReading({ secretName: 'db', authentication: { kind: 'password', key: 'password', version } });

const cases: [string, Partial<TesseraObservation>, 'waiting' | 'stalled', string, string[]][] = [
  ['no Consortium', { consortium: undefined }, 'waiting', 'ConsortiumNotFound', ['Consortium demo']],
  [
    "an environment that differs from the Consortium's",
    { tessera: { ...tesseraNode(), spec: { ...tesseraNode().spec, environment: 'Production' } } },
    'stalled',
    'EnvironmentMismatch',
    ['Production', 'Development'],
  ],
  [
    'a dedicated namespace that the Consortium does not declare',
    { tessera: inSegment() },
    'stalled',
    'SegmentNotDeclared',
    ['transactionManagers: Namespace', 'organization alpha'],
  ],
  [
    "segment Namespace in the organization's namespace",
    { consortium: segmented, tessera: tesseraNode({ segment: 'Namespace' }) },
    'stalled',
    'NamespaceMismatch',
    ['demo-alpha', 'namespace demo-alpha-tessera'],
  ],
  [
    'segment Shared in the dedicated Tessera namespace',
    { consortium: segmented, tessera: inSegment({ segment: 'Shared' }) },
    'stalled',
    'NamespaceMismatch',
    ['demo-alpha-tessera', 'namespace demo-alpha.'],
  ],
  [
    'a name that is taken',
    { namesake: 'demo-alpha/alpha-tessera' },
    'stalled',
    'NameTaken',
    ['demo-alpha/alpha-tessera'],
  ],
  [
    "a signer missing from the organization's namespace",
    { consortium: segmented, tessera: inSegment({ keys: [sealed] }), keys: sealedMissing, signers: {} },
    'waiting',
    'SignerNotFound',
    ['namespace demo-alpha.'],
  ],
  [
    'no image',
    { operator: { clusterDomain: 'cluster.local', namespace: 'o', sidecarImage: 's' } },
    'stalled',
    'ImageMissing',
    ['DEFAULT_TESSERA_IMAGE'],
  ],
  [
    'a missing members CA bundle',
    { caBundles: { organization: 'P', operator: 'P' } },
    'waiting',
    'OrganizationNotPrepared',
    ['members-ca'],
  ],
  [
    'a missing key that is not to be generated',
    { keys: missing(false) },
    'waiting',
    'KeyNotFound',
    ['alpha-tessera-key', 'generate: true'],
  ],
  ['a lost key', { tessera: known, keys: missing(true) }, 'stalled', 'KeyLost', ['alpha-tessera-key', PUBLIC_KEY]],
  [
    'an invalid key pair',
    { keys: [{ kind: 'invalid', ...one, secretName: 's', problem: 'too short' }] },
    'stalled',
    'KeyInvalid',
    ['too short'],
  ],
  [
    'a key that differs from the recorded one',
    { tessera: known, keys: [{ ...keyReading, publicKey: 'b3RoZXI=' }] },
    'stalled',
    'KeyInvalid',
    ['b3RoZXI=', PUBLIC_KEY],
  ],
  [
    'a lost key from a rotation',
    {
      tessera: {
        ...tesseraNode(),
        status: { keys: [{ name: 'default-g2', publicKey: 'TWO', source: 'secretRef', current: true }] },
      } as never,
      keys: [
        keyReading,
        {
          ...one,
          kind: 'missing',
          name: 'default-g2',
          generation: 2,
          secretName: 'alpha-tessera-key-g2',
          generate: true,
        },
      ],
    },
    'stalled',
    'KeyLost',
    ['alpha-tessera-key-g2', 'TWO'],
  ],
  [
    'a lost first key that only a later generation reveals',
    { keys: [missing(true)[0]!, { ...keyReading, name: 'default-g2', generation: 2 }] },
    'stalled',
    'KeyLost',
    ['alpha-tessera-key'],
  ],
  [
    'a key removed from the spec',
    {
      tessera: {
        ...tesseraNode(),
        status: { keys: [{ name: 'old-g3', publicKey: 'O', source: 'secretRef', current: false }] },
      } as never,
    },
    'stalled',
    'KeyRemoved',
    ['Key old ', 'forget-key: old'],
  ],
  [
    'a signer that does not exist',
    { tessera: tesseraNode({ keys: [sealed] }), keys: sealedMissing, signers: { 'alpha-signer': { kind: 'missing' } } },
    'waiting',
    'SignerNotFound',
    ['alpha-signer'],
  ],
  [
    "another organization's signer",
    {
      tessera: tesseraNode({ keys: [sealed] }),
      keys: sealedMissing,
      signers: { 'alpha-signer': { kind: 'foreign', organization: 'bravo' } },
    },
    'stalled',
    'SignerMismatch',
    ['bravo'],
  ],
  [
    'a signer that cannot seal',
    {
      tessera: tesseraNode({ keys: [sealed] }),
      keys: sealedMissing,
      signers: { 'alpha-signer': { kind: 'noSealingKey', problem: 'CKM_RSA_PKCS_OAEP is missing' } },
    },
    'waiting',
    'SealingKeyNotReady',
    ['CKM_RSA_PKCS_OAEP is missing'],
  ],
  [
    'two keys in one Secret',
    {
      tessera: tesseraNode({
        keys: [
          { name: 'a', secretRef: { name: 'same' } },
          { name: 'b', secretRef: { name: 'same' } },
        ],
      }),
    },
    'stalled',
    'KeyInvalid',
    ['a and b', 'same'],
  ],
  [
    'two sources for one key',
    {
      tessera: tesseraNode({ keys: [sealed, inVault('again')] }),
      keys: [
        { ...keyReading, source: 'hsmSealed' },
        { ...keyReading, name: 'again', lineage: 'again', source: 'vault', secretName: undefined },
      ],
    },
    'stalled',
    'KeyInvalid',
    [PUBLIC_KEY, 'default (hsmSealed) and again (vault)'],
  ],
  [
    "a Secret that holds another entry's key",
    {
      tessera: {
        ...tesseraNode({ keys: [sealed, inVault('again')] }),
        status: { keys: [{ name: 'default', publicKey: 'OWN', source: 'hsmSealed', current: true }] },
      } as never,
      keys: [
        { ...keyReading, source: 'hsmSealed' },
        { ...keyReading, name: 'again', lineage: 'again', source: 'vault', secretName: undefined },
      ],
    },
    'stalled',
    'KeyInvalid',
    ['key default', 'OWN', 'backup'],
  ],
  [
    'two vaults of the same type',
    { tessera: tesseraNode({ keys: [inVault('a'), inVault('b', 'https://other.data.svc')] }), keys: [] },
    'stalled',
    'KeySourceUnsupported',
    ['a and b'],
  ],
  [
    'missing vault credentials',
    {
      tessera: tesseraNode({ keys: [inVault('default')] }),
      keys: [{ kind: 'missing', ...one, source: 'vault', secretName: 'vault-login', generate: false }],
    },
    'waiting',
    'VaultCredentialsNotFound',
    ['vault-login'],
  ],
  [
    'a missing database password',
    { database: withPassword() },
    'waiting',
    'DatabaseCredentialsNotFound',
    ['Secret db', 'password'],
  ],
  [
    'an expired database client certificate',
    {
      database: postgresReading({
        secretName: 'own-tls',
        authentication: {
          kind: 'certificate',
          issued: false,
          credentials: { certificate: 'C', key: 'K' },
          given: { kind: 'usable', secretName: 'own-tls', notAfter: new Date('2026-03-01T11:00:00Z') },
        },
      }),
    },
    'waiting',
    'CertificateExpired',
    ['Secret own-tls', '2026-03-01T11:00:00'],
  ],
  [
    'a missing database CA',
    { database: { ...withPassword('1'), caBundle: undefined } },
    'waiting',
    'DatabaseCredentialsNotFound',
    ['ConfigMap organization-ca'],
  ],
  [
    'a lost embedded database password',
    { tessera: known, database: { kind: 'embedded', hasPassword: false }, statefulSet: statefulSet('one') },
    'stalled',
    'KeyLost',
    ['alpha-tessera-database'],
  ],
  ['a missing member directory', { directory: undefined }, 'waiting', 'DirectoryNotReady', ['demo']],
  [
    'a Tessera that the directory does not list yet',
    { tesseras: ['demo-delta/delta-tessera'] },
    'waiting',
    'DirectoryNotReady',
    ['demo-delta/delta-tessera'],
  ],
];

describe('the TesseraNode checks', () => {
  it('pass when all inputs exist', () => expect(decide(observe())).toEqual([]));

  it.each(cases)('report %s', (_, change, kind, reason, fragments) => {
    const finding = headline(decide(observe(change)));
    expect(finding).toMatchObject({ kind, reason });
    for (const fragment of fragments) expect(finding!.message).toContain(fragment);
  });

  it('pass when a missing key is about to be generated', () =>
    expect(decide(observe({ keys: missing(true) }))).toEqual([]));

  it('ignore an unlisted Tessera once this one has started', () => {
    const tesseras = ['demo-delta/delta-tessera'];
    expect(decide(observe({ tesseras, statefulSet: statefulSet('one') }))).toEqual([]);
  });

  it('report no lost password when vault keys are recorded before the first start', () => {
    expect(decide(observe({ tessera: known, database: { kind: 'embedded', hasPassword: false } }))).toEqual([]);
  });
});

it('a key that differs from the recorded one is reported on every reconcile', () => {
  const keys = [{ ...keyReading, publicKey: 'b3RoZXI=' }];
  let tessera = known;
  for (let round = 0; round < 3; round += 1) {
    const observation = observe({ tessera, keys });
    expect(headline(decide(observation))?.reason).toBe('KeyInvalid');
    const next = status(observation, verdict(observation, decide(observation), { kind: 'none' }), new Date());
    expect(next).toMatchObject({ publicKeys: [PUBLIC_KEY], keys: [{ name: 'default', publicKey: PUBLIC_KEY }] });
    tessera = { ...tessera, status: next as typeof known.status };
  }
});

function since(minutes: number, of: Pod): Pod {
  const lastTransitionTime = new Date(NOW.getTime() - minutes * 60_000).toISOString();
  const conditions = of.status?.conditions?.map((condition) => ({ ...condition, lastTransitionTime }));
  return { ...of, status: { ...of.status, conditions } };
}

describe('the pod of another Tessera', () => {
  const failed = { ready: false, restartCount: 4, lastState: { terminated: { exitCode: 1 } } };
  const stuck = pod({ ready: false, deleting: true });
  const deletionTimestamp = '2026-03-01T11:54:00Z';
  it.each([
    ['counts as restarting while it starts', since(4, pod({ ready: false })), true],
    ['stops counting as restarting after five minutes of starting', since(6, pod({ ready: false })), false],
    ['counts as restarting while it terminates', pod({ deleting: true }), true],
    [
      'stops counting as restarting after five minutes of terminating',
      { ...stuck, metadata: { ...stuck.metadata, deletionTimestamp } },
      false,
    ],
    ['does not count as restarting while it serves', pod(), false],
    ['does not count as restarting when it keeps crashing', pod({ ready: false, geth: failed }), false],
    [
      'does not count as restarting in CrashLoopBackOff',
      pod({ ready: false, geth: { ready: false, state: { waiting: { reason: 'CrashLoopBackOff' } } } }),
      false,
    ],
  ])('%s', (_, other, expected) => expect(isRestarting(other, NOW)).toBe(expected));
});

describe('the restart of a Tessera', () => {
  const failing = { ready: false, state: { waiting: { reason: 'CrashLoopBackOff' } } };
  const unschedulable = pod({ ready: false });
  unschedulable.status = { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] };
  it.each([
    ['is over when the new pod serves', [pod()], 'uid-of-old', true],
    ['is over when the new pod keeps crashing', [pod({ ready: false, geth: failing })], 'o', true],
    ['continues while the new pod starts', [since(4, pod({ ready: false }))], 'uid-of-old', false],
    ['is over after five minutes of starting', [since(6, pod({ ready: false }))], 'uid-of-old', true],
    ['continues while the new pod is unschedulable', [unschedulable], 'uid-of-old', false],
    ['continues while the deleted pod is still cached', [pod()], pod().metadata.uid, false],
    ['continues while there is no pod', [], 'uid-of-old', false],
  ])('%s', (_, pods, deleted, expected) => expect(restartIsOver(pods, 1, deleted, NOW)).toBe(expected));
});

describe('an image on another Tessera', () => {
  const NEW = 'tessera:2';
  const running = (image: string, state: object = { ready: true }, ready = !('state' in state)): Pod => {
    const of = since(10, pod({ ready }));
    const containerStatuses = [partial<ContainerStatus>({ name: 'tessera', image, ...state })];
    return {
      ...of,
      spec: { initContainers: [{ name: 'companion', image: 'sidecar:1' }], containers: [{ name: 'tessera', image }] },
      status: { ...of.status, containerStatuses },
    };
  };
  const waiting = (reason: string) => ({ ready: false, state: { waiting: { reason } } });
  const other = (name: string, one: Pod, databaseLost = false) => ({ name, pods: [one], databaseLost });
  const bravo = (state: object, databaseLost = false) => other('bravo-tessera', running(NEW, state), databaseLost);
  const charlie = other('charlie-tessera', running(NEW));

  it.each([
    ['is marked as failed when it cannot be pulled', [bravo(waiting('ImagePullBackOff'))], [NEW]],
    [
      'is marked as failed when it cannot be pulled, even if one pod serves with a cached copy',
      [bravo(waiting('ErrImagePull')), charlie],
      [NEW],
    ],
    ['is marked as failed when the container crashes', [bravo(waiting('CrashLoopBackOff'))], [NEW]],
    [
      'is marked as failed when the container never becomes Ready',
      [bravo({ ready: false, state: { running: {} } })],
      [NEW],
    ],
    ['is not blamed when the database is unreachable', [bravo(waiting('CrashLoopBackOff'), true)], []],
    ['is not blamed when other Tesseras serve with it', [bravo(waiting('CrashLoopBackOff')), charlie], []],
    ['is not blamed when that Tessera serves', [charlie], []],
  ])('%s', (_, tesseras, images) => expect([...failedImages(tesseras, NOW).keys()]).toEqual(images));

  it('blocks only rollouts to that image once it has failed, and the message names it', () => {
    const failed = failedImages([bravo(waiting('ImagePullBackOff'))], NOW);
    const change = (from: string, to: string, ready = true) => {
      const { metadata, spec, status: podStatus } = running(from, { ready }, ready);
      const held = { ...metadata, labels: { 'controller-revision-hash': 'one' } };
      const set = partial<StatefulSet>({ ...statefulSet('two'), spec: { template: { spec: running(to).spec } } });
      const observation = observe({
        statefulSet: set,
        pods: [{ apiVersion: 'v1', kind: 'Pod', metadata: held, spec, status: podStatus }],
        failedImages: failed,
      });
      return { observation, decision: rollout(observation, undefined) };
    };
    const { observation, decision } = change('tessera:1', NEW);
    const { message, reason } = verdict(observation, [], decision);
    expect(reason).toBe('RolloutWaiting');
    expect(message).toMatch(/TesseraNode bravo-tessera.* tessera:2/);
    expect(change('tessera:1', NEW, false).decision.kind).toBe('wait');
    expect(change('tessera:1', 'tessera:1').decision.kind).toBe('restart');
    expect(change('tessera:1', 'tessera:3').decision.kind).toBe('restart');
    expect(change(NEW, NEW).decision.kind).toBe('restart');
  });
});

describe('the rollout decision', () => {
  const twin = (change: Parameters<typeof pod>[0] = {}) => {
    const { metadata, ...rest } = pod(change);
    return { ...rest, metadata: { ...metadata, name: 'alpha-validator-1', uid: 'uid-twin' } };
  };
  const two = partial<StatefulSet>({ ...statefulSet('two'), spec: { replicas: 2 } });
  const old = pod({ revision: 'one' });
  const outdated = { statefulSet: statefulSet('two'), pods: [old] };
  it.each([
    ['leaves a current pod alone', { statefulSet: statefulSet('one'), pods: [pod()] }, undefined, 'none'],
    ['restarts an outdated pod', outdated, undefined, 'restart'],
    ['waits while another Tessera restarts', { ...outdated, restartingElsewhere: 'bravo-tessera' }, undefined, 'wait'],
    ['waits while another Tessera holds the lock', outdated, 'demo-bravo/bravo-tessera', 'wait'],
    [
      'restarts an outdated pod that is not Ready, even while another Tessera restarts',
      { ...outdated, pods: [pod({ revision: 'one', ready: false })], restartingElsewhere: 'b' },
      undefined,
      'restart',
    ],
    ['is under way while the pod terminates', { ...outdated, pods: [pod({ deleting: true })] }, undefined, 'underway'],
    [
      'restarts the first of two outdated replicas',
      { statefulSet: two, pods: [old, twin({ revision: 'one' })] },
      undefined,
      'restart',
    ],
    ['is under way while the other replica is missing', { statefulSet: two, pods: [old] }, undefined, 'underway'],
    [
      'is under way while the other replica starts',
      { statefulSet: two, pods: [old, twin({ revision: 'two', ready: false })] },
      undefined,
      'underway',
    ],
    [
      'restarts the second replica once the first is current',
      { statefulSet: two, pods: [old, twin({ revision: 'two' })] },
      undefined,
      'restart',
    ],
  ])('%s', (_, observation, lockedBy, kind) => {
    expect(rollout(observe(observation), lockedBy).kind).toBe(kind);
  });

  it('names the change that causes a restart', () => {
    const podTemplate = (annotations: Record<string, string>, secretName: string) => ({
      metadata: { annotations },
      spec: { volumes: [{ name: 'config', secret: { secretName } }], containers: [{ image: 'i' }] },
    });
    const template = podTemplate({ [CERTIFICATE_ANNOTATION]: 'new' }, 'config-2');
    const of = (running: ReturnType<typeof podTemplate>) => {
      const { metadata, ...rest } = old;
      const held = partial<Pod>({ ...rest, spec: running.spec, metadata: { ...metadata, ...running.metadata } });
      const set = partial<StatefulSet>({ ...statefulSet('two'), spec: { template } });
      const decision = rollout(observe({ statefulSet: set, pods: [held] }), undefined);
      return decision.kind === 'restart' ? decision.why : decision.kind;
    };
    expect(of(podTemplate({ [CERTIFICATE_ANNOTATION]: 'old' }, 'config-2'))).toMatch(/^[\w ]*certificate\. /);
    expect(of(podTemplate({ [CERTIFICATE_ANNOTATION]: 'new' }, 'config-1'))).toMatch(/^[\w ]*configuration \(members/);
    const password = { [CERTIFICATE_ANNOTATION]: 'new', [PASSWORD_ANNOTATION]: '1' };
    expect(of(podTemplate(password, 'config-2'))).toMatch(/^[\w ]*password\. /);
    expect(of(template)).toMatch(/^[\w ]*template\. /);
  });
});

describe('the TesseraNode status', () => {
  const now = new Date('2026-03-01T12:00:00Z');
  const statusOf = (observation: TesseraObservation) =>
    status(observation, verdict(observation, decide(observation), { kind: 'none' }), now);

  it('lists the URL and public keys of a serving Tessera', () => {
    const serving = statusOf(observe({ statefulSet: statefulSet('one'), pods: [pod()] }));
    expect(serving).toMatchObject({
      observedGeneration: 1,
      url: 'https://alpha-tessera.demo-alpha.svc.cluster.local:9000/',
      publicKeys: [PUBLIC_KEY],
    });
    expect(serving.conditions?.find(({ type }) => type === 'Ready')).toMatchObject({
      status: 'True',
      reason: 'Serving',
    });
  });

  it('keeps a public key whose Secret is gone or was not read', () => {
    expect(statusOf(observe({ tessera: known, keys: missing(true) })).publicKeys).toEqual([PUBLIC_KEY]);
    expect(statusOf(observe({ tessera: known, keys: [], database: { kind: 'unread' } })).publicKeys).toEqual([
      PUBLIC_KEY,
    ]);
  });

  it('adds a key that was appended', () => {
    const tessera = {
      ...tesseraNode({ keys: [...known.spec.keys, { name: 'next', secretRef: { name: 'n' } }] }),
      status: known.status,
    };
    const keys = [keyReading, { ...keyReading, name: 'next', lineage: 'next', publicKey: 'second' }];
    expect(statusOf(observe({ tessera, keys })).publicKeys).toEqual([PUBLIC_KEY, 'second']);
  });
});

describe('a Tessera key', () => {
  it('derives its public key by X25519 (RFC 7748, section 6.1)', () => {
    const privateKey = Buffer.from('5dab087e624a8a4b79e17f8b83800ee66f3bb1292618b6fd1c2f8b27ff88e0eb', 'hex');
    const publicKey = Buffer.from('de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f', 'hex');
    expect(publicKeyOf(privateKey.toString('base64'))).toBe(publicKey.toString('base64'));
  });

  it('generates a fresh, matching 32-byte key pair', () => {
    const [first, second] = [generateTesseraKey(), generateTesseraKey()];
    expect(first.privateKey.equals(second.privateKey)).toBe(false);
    expect(publicKeyOf(first.privateKey.toString('base64'))).toBe(first.publicKey);
    expect(first.privateKey).toHaveLength(32);
  });

  it('refuses a key of the wrong length without quoting it', () => {
    expect(() => publicKeyOf('c2VjcmV0')).toThrow(/32 bytes/);
    expect(() => publicKeyOf('c2VjcmV0')).not.toThrow(/c2VjcmV0/);
  });
});
