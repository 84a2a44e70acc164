/** The test API server has no garbage collector and runs no pods, so the tests do the work of both. */

import { CONSORTIUMS, HSMSIGNERS, QUORUMBACKUPS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  CONFIGMAPS,
  JOBS,
  PERSISTENTVOLUMECLAIMS,
  PODS,
  SECRETS,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import {
  controllerReference,
  type KubeObject,
  type ResourceType,
  type ResourceWithStatus,
} from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { createdToken } from '../../test/hsm-signer/fixtures.ts';
import { untilCached } from '../../test/kube/cached.ts';
import { objectsIn } from '../../test/kube/objects.ts';
import { shortenRequeues } from '../../test/kube/requeues.ts';
import { applyDefaultAccount } from '../../test/workload/namespace-setup.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../test/workload/operator-testing.ts';
import { PER_NAMESPACE } from '../domain/informers.ts';
import { secretData } from '../domain/pki/secrets.ts';
import { USED_KEYS_ANNOTATION } from '../domain/retention/remnants.ts';
import { ROTATE_KEY_ANNOTATION } from '../domain/tessera/key-names.ts';
import { generateTesseraKey } from '../domain/tessera/keys.ts';
import { getCondition } from '../runtime/conditions.ts';
import { quorumBackupController } from './backup/controller.ts';
import { hsmSignerController } from './hsm-signer/controller.ts';
import { tesseraNodeController } from './tessera-node/controller.ts';

const consortium = `rt${Date.now().toString(36)}`;
const namespace = `${consortium}-alpha`;
const CLAIMS = PERSISTENTVOLUMECLAIMS;
const POLL = { timeout: 20_000, interval: 50 };
const RECIPIENT = 'age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p';
const STORE = { apiVersion: 'external-secrets.io/v1', kind: 'ExternalSecret', name: 'store', uid: 'store' };

let client: KubeClient;
let operator: TestOperator;

const start = () =>
  startOperator(
    apiServer().kubeconfig,
    `${consortium}-operator`,
    [tesseraNodeController, hsmSignerController, quorumBackupController],
    undefined,
    { DEFAULT_POSTGRES_IMAGE: 'postgres:1' },
  );
const { get, exists, setStatus, patch } = objectsIn(() => client, namespace);
const createSecret = (name: string, data: Record<string, string>) =>
  client.create(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name }, data });
const setRecord = (type: ResourceType, name: string, value: string | null) =>
  patch(type, name, { metadata: { annotations: { [USED_KEYS_ANNOTATION]: value } } });
const recordOf = (type: ResourceType, name: string) =>
  expect.poll(async () => (await get(type, name))?.metadata.annotations?.[USED_KEYS_ANNOTATION], POLL);
const ownersOf = (name: string, type: ResourceType = SECRETS) =>
  expect.poll(async () => ((await get(type, name))!.metadata.ownerReferences ?? []).map(({ kind }) => kind), POLL);
const reasonOf = (type: ResourceType, name: string, condition = 'Ready') =>
  expect.poll(
    async () => getCondition(((await get(type, name)) as ResourceWithStatus).status?.conditions, condition)?.reason,
    POLL,
  );

async function destroy(type: ResourceType, name: string): Promise<void> {
  if (type === CLAIMS) await patch(type, name, { metadata: { finalizers: null } });
  await client.delete(type, { namespace, name }, { propagationPolicy: 'Background' });
}

/** Deletes a resource and what it owns, and runs `meanwhile`, while the operator is stopped. */
async function remove(type: ResourceType, name: string, meanwhile: () => Promise<unknown>): Promise<void> {
  await operator.stop();
  const { uid } = (await get(type, name))!.metadata;
  await destroy(type, name);
  for (const child of PER_NAMESPACE) {
    for (const { metadata } of (await client.list(child, { namespace })).items)
      if (metadata.ownerReferences?.some((owner) => owner.uid === uid)) await destroy(child, metadata.name);
  }
  await meanwhile();
  operator = await start();
}

async function createClaim(statefulSet: string): Promise<void> {
  const { selector, volumeClaimTemplates } = (await exists(STATEFULSETS, statefulSet)).spec;
  const { metadata, spec } = volumeClaimTemplates![0]!;
  await client.create(CLAIMS, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      namespace,
      name: `data-${statefulSet}-0`,
      labels: { ...metadata!.labels, ...selector.matchLabels },
      finalizers: ['kubernetes.io/pvc-protection'],
    },
    spec: spec!,
  });
}

function provisionClaim(name: string): Promise<KubeObject> {
  return client.create(CLAIMS, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name, finalizers: ['kubernetes.io/pvc-protection'] },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '5Gi' } } },
  });
}

function createTessera(name: string, spec: object = {}): Promise<KubeObject> {
  const keys = [{ name: 'default', secretRef: { name: `${name}-key`, generate: true } }];
  return client.create(
    TESSERANODES,
    testMember(consortium, 'TesseraNode', name, { keys, database: { embedded: {} }, ...spec }),
  );
}

async function runTessera(name: string): Promise<void> {
  await createTessera(name);
  await createClaim(name);
  await recordOf(CLAIMS, `data-${name}-0`).toContain('default');
}

function createSigner(name: string): Promise<KubeObject> {
  const spec = { database: { provision: {} }, token: { label: createdToken.file.label } };
  return client.create(HSMSIGNERS, testMember(consortium, 'HsmSigner', name, spec));
}

function tokenData(address = createdToken.file.keys[0]!.address): Record<string, string> {
  const file = { ...createdToken.file, keys: [{ ...createdToken.file.keys[0]!, address }] };
  return secretData({ 'token.json': JSON.stringify(file), 'token.tar.gz': 'archive' });
}

async function runSigner(name: string): Promise<void> {
  await createSigner(name);
  await createClaim(`${name}-postgres`);
  await exists(JOBS, `${name}-token`);
  await patch(SECRETS, `${name}-token`, { data: tokenData() });
  await reasonOf(HSMSIGNERS, name).toBe('DatabaseStarting');
  await destroy(JOBS, `${name}-token`);
  await recordOf(CLAIMS, `data-${name}-postgres-0`).toContain('0x');
  await recordOf(SECRETS, `${name}-pin`).toContain('0x');
}

shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, `${consortium}-operator`);
  operator = await start();
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await exists(CONFIGMAPS, 'organization-ca');
  await applyDefaultAccount(client, namespace);
});

afterEach(async () => {
  for (const type of [TESSERANODES, HSMSIGNERS] as ResourceType[])
    for (const { metadata } of (await client.list(type, { namespace })).items) await destroy(type, metadata.name);
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe.each([
  {
    kind: 'TesseraNode',
    type: TESSERANODES as ResourceType,
    create: createTessera,
    run: runTessera,
    workload: '',
    key: 'key',
    password: 'database',
    starting: 'PodStarting',
    otherKey: () => {
      const { privateKey, publicKey } = generateTesseraKey();
      return secretData({ privateKey: privateKey.toString('base64'), publicKey });
    },
  },
  {
    kind: 'HsmSigner',
    type: HSMSIGNERS as ResourceType,
    create: createSigner,
    run: runSigner,
    workload: '-postgres',
    key: 'token',
    password: 'pin',
    starting: 'DatabaseStarting',
    otherKey: () => tokenData(`0x${'1'.repeat(40)}`),
  },
])('$kind', ({ kind, type, create, run, starting, otherKey, ...suffix }) => {
  async function running(prefix: string) {
    const name = `${prefix}-${kind.toLowerCase()}`;
    await run(name);
    const statefulSet = name + suffix.workload;
    return {
      name,
      statefulSet,
      claim: `data-${statefulSet}-0`,
      key: `${name}-${suffix.key}`,
      password: `${name}-${suffix.password}`,
    };
  }

  it('is KeyLost when recreated without its key or with another key, and starts when the key is restored', async () => {
    const { name, key, statefulSet } = await running('lost');
    const { data } = (await get(SECRETS, key))!;
    await remove(type, name, () => destroy(SECRETS, key));
    await create(name);
    await reasonOf(type, name).toBe('KeyLost');
    expect(await get(SECRETS, key)).toBeUndefined();
    await remove(type, name, () => createSecret(key, otherKey()));
    await create(name);
    await reasonOf(type, name).toBe('KeyLost');
    const { status } = (await get(type, name)) as ResourceWithStatus;
    for (const field of ['keys', 'publicKeys', 'token', 'accounts']) expect(status).not.toHaveProperty(field);
    expect(await get(STATEFULSETS, statefulSet)).toBeUndefined();
    await patch(SECRETS, key, { data });
    await reasonOf(type, name).toBe(starting);
  });

  it('is KeyLost when recreated without its password or PINs', async () => {
    const { name, password } = await running('locked');
    await remove(type, name, () => destroy(SECRETS, password));
    await create(name);
    await reasonOf(type, name).toBe('KeyLost');
    expect(await get(SECRETS, password)).toBeUndefined();
  });

  it('is KeyLost beside a claim without a record of its keys, and starts afresh once the claim is deleted', async () => {
    const { name, key, password, claim } = await running('old');
    await remove(type, name, () =>
      Promise.all([
        destroy(SECRETS, key),
        destroy(SECRETS, password),
        setRecord(CLAIMS, claim, null),
        destroy(CONFIGMAPS, `${name}-tesseranode-used-keys`),
      ]),
    );
    const createdAt = Date.parse((await get(CLAIMS, claim))!.metadata.creationTimestamp!);
    await until(() => Date.now() > createdAt + 1000, 'a new object gets a later creation time');
    await create(name);
    await reasonOf(type, name).toBe('KeyLost');
    await client.delete(CLAIMS, { namespace, name: claim });
    await reasonOf(type, name).toBe('RemnantsTerminating');
    expect(await get(SECRETS, key)).toBeUndefined();
    await destroy(CLAIMS, claim);
    await exists(SECRETS, key);
  });

  it('generates its key beside a claim that the user provisioned', async () => {
    const name = `new-${kind.toLowerCase()}`;
    await provisionClaim(`data-${name}${suffix.workload}-0`);
    await create(name);
    await exists(SECRETS, `${name}-${suffix.key}`);
  });

  it('keeps an outdated pod while its claim is Terminating, and restarts it once the claim is replaced', async () => {
    const { name, statefulSet, claim } = await running('held');
    const live = (await get(STATEFULSETS, statefulSet))!;
    const pod = (await client.create(PODS, podOf(live))).metadata.name;
    await setStatus(PODS, pod, { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] });
    await operator.stop();
    await client.delete(CLAIMS, { namespace, name: claim });
    await setStatus(STATEFULSETS, statefulSet, { observedGeneration: 99, updateRevision: 'new', replicas: 1 });
    operator = await start();
    await reasonOf(type, name, 'VolumesRetained').toBe('VolumeTerminating');
    await operator.stop();
    const kept = await get(PODS, pod);
    await destroy(CLAIMS, claim);
    await createClaim(statefulSet);
    operator = await start();
    expect(kept).toBeDefined();
    await reasonOf(type, name, 'VolumesRetained').toBeUndefined();
    await expect.poll(() => get(PODS, pod), POLL).toBeUndefined();
  });

  it('warns of a key that has a foreign owner, and leaves that owner alone', async () => {
    const { name, key, password } = await running('owned');
    await patch(SECRETS, key, { metadata: { ownerReferences: [STORE] } });
    await reasonOf(type, name, 'KeysRetained').toBe('KeyHasOwner');
    await patch(type, name, { spec: { deletionPolicy: 'Delete' } });
    await ownersOf(password).toEqual([kind]);
    await ownersOf(key).toEqual(['ExternalSecret']);
    await patch(SECRETS, key, { metadata: { ownerReferences: null } });
    await reasonOf(type, name, 'KeysRetained').toBeUndefined();
  });

  it('follows deletionPolicy back and forth, even while its workload cannot be applied', async () => {
    const { name, key, password, claim } = await running('policy');
    const setSuspend = (suspend: boolean) => client.patch(CONSORTIUMS, { name: consortium }, { spec: { suspend } });
    await setSuspend(true);
    const ready = async () =>
      getCondition((await client.get(CONSORTIUMS, { name: consortium }))!.status!.conditions, 'Ready');
    await expect.poll(ready, POLL).toMatchObject({ reason: 'Suspended' });
    await destroy(CONFIGMAPS, 'organization-ca');
    try {
      await reasonOf(type, name).toBe('OrganizationNotPrepared');
      for (const deletionPolicy of ['Delete', 'Retain', 'Delete']) {
        await patch(type, name, { spec: { deletionPolicy } });
        for (const secret of [key, password]) await ownersOf(secret).toEqual(deletionPolicy === 'Delete' ? [kind] : []);
        await ownersOf(claim, CLAIMS).toEqual(deletionPolicy === 'Delete' ? [kind] : []);
      }
    } finally {
      await setSuspend(false);
    }
  });

  // A TesseraNode cannot leave its embedded database.
  if (kind === 'HsmSigner')
    it('releases the claim of its former database when deletionPolicy becomes Retain', async () => {
      const { name, claim } = await running('moved');
      await patch(type, name, { spec: { deletionPolicy: 'Delete' } });
      await ownersOf(claim, CLAIMS).toEqual([kind]);
      const postgres = { host: 'db.example', name: 'moved', user: 'moved', certificate: {} };
      await patch(type, name, {
        spec: { deletionPolicy: 'Retain', database: { provision: null, postgres } },
      });
      await ownersOf(claim, CLAIMS).toEqual([]);
    });

  it('takes over a stored claim that its StatefulSet owns', async () => {
    const { name, statefulSet, claim } = await running('older');
    await operator.stop();
    await patch(type, name, { spec: { deletionPolicy: 'Delete' } });
    const spec = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } };
    const owner = controllerReference(await patch(STATEFULSETS, statefulSet, { spec }));
    await patch(CLAIMS, claim, { metadata: { ownerReferences: [owner] } });
    operator = await start();
    await ownersOf(claim, CLAIMS).toEqual([kind]);
    const live = await get(STATEFULSETS, statefulSet);
    expect(live?.spec.persistentVolumeClaimRetentionPolicy?.whenDeleted).toBe('Retain');
  });

  it('does not use the keys that are being deleted with its predecessor', async () => {
    const { name, key } = await running('doomed');
    await patch(type, name, { spec: { deletionPolicy: 'Delete' } });
    await ownersOf(key).toEqual([kind]);
    await untilCached(operator, SECRETS, { namespace, name: key });
    await destroy(type, name);
    await create(name);
    await reasonOf(type, name).toBe('RemnantsTerminating');
  });
});

it('a recreated TesseraNode misses its newest rotated key, and finds it when it is restored without labels', async () => {
  await runTessera('rotated');
  await patch(TESSERANODES, 'rotated', { metadata: { annotations: { [ROTATE_KEY_ANNOTATION]: 'once' } } });
  await recordOf(CLAIMS, 'data-rotated-0').toContain('default-g2');
  const { data } = (await get(SECRETS, 'rotated-key-g2'))!;
  await remove(TESSERANODES, 'rotated', () => destroy(SECRETS, 'rotated-key-g2'));
  await createTessera('rotated');
  await reasonOf(TESSERANODES, 'rotated').toBe('KeyLost');
  await createSecret('rotated-key-g2', data!);
  await reasonOf(TESSERANODES, 'rotated').toBe('PodStarting');
});

it('a recreated TesseraNode with an external database is KeyLost until its record is deleted', async () => {
  const postgres = { host: 'db.example', name: 'tessera', user: 'tessera', certificate: {} };
  const spec = { database: { postgres } };
  await createTessera('external', spec);
  await recordOf(CONFIGMAPS, 'external-tesseranode-used-keys').toContain('default');
  await remove(TESSERANODES, 'external', () => destroy(SECRETS, 'external-key'));
  await createTessera('external', spec);
  await reasonOf(TESSERANODES, 'external').toBe('KeyLost');
  await destroy(CONFIGMAPS, 'external-tesseranode-used-keys');
  await exists(SECRETS, 'external-key');
});

it('deletionPolicy Delete spares a key that another TesseraNode uses', async () => {
  await createTessera('giver', { deletionPolicy: 'Delete' });
  await exists(SECRETS, 'giver-key');
  await ownersOf('giver-key').toEqual(['TesseraNode']);
  await createTessera('taker', {
    deletionPolicy: 'Delete',
    keys: [{ name: 'default', secretRef: { name: 'giver-key' } }],
  });
  await ownersOf('giver-key').toEqual([]);
});

it.each(['organization-ca', 'alpha-validator-nodekey'])(
  'a Consortium warns while Secret %s has an owner',
  async (name) => {
    const warning = async () =>
      getCondition((await client.get(CONSORTIUMS, { name: consortium }))!.status!.conditions, 'KeysRetained');
    await patch(SECRETS, name, { metadata: { ownerReferences: [STORE] } });
    await expect.poll(warning, POLL).toMatchObject({ reason: 'KeyHasOwner', message: expect.stringContaining(name) });
    await patch(SECRETS, name, { metadata: { ownerReferences: null } });
    await expect.poll(warning, POLL).toBeUndefined();
  },
);

it('a QuorumBackup starts no Job while its claim is Terminating', async () => {
  await provisionClaim('backups');
  await client.delete(CLAIMS, { namespace, name: 'backups' });
  const spec = { recipients: [RECIPIENT], destination: { volume: { claimName: 'backups' } } };
  await client.create(QUORUMBACKUPS, testMember(consortium, 'QuorumBackup', 'nightly', spec));
  await reasonOf(QUORUMBACKUPS, 'nightly').toBe('VolumeTerminating');
  expect((await get(QUORUMBACKUPS, 'nightly'))!.status!.running).toBeUndefined();
});

describe('a resource over an existing claim', () => {
  const storage = { size: '5Gi', storageClassName: 'fast' };

  it.each<[ResourceType, string, string, object]>([
    [
      TESSERANODES,
      'moved',
      'data-moved-0',
      {
        keys: [{ name: 'default', secretRef: { name: 'moved-key', generate: true } }],
        database: { embedded: {} },
        storage,
      },
    ],
    [HSMSIGNERS, 'moved-signer', 'data-moved-signer-postgres-0', { database: { provision: { storage } } }],
  ])('reports that the storage class differs (%#)', async (type, name, claim, spec) => {
    await provisionClaim(claim);
    await client.create(type, testMember(consortium, type.kind, name, spec));
    await reasonOf(type, name, 'VolumesMatch').toBe('VolumeDiffers');
  });
});
