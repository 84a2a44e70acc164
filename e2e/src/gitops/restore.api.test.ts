import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { reportsRejection } from '@quorum-operator/common/api/standing.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { PERSISTENTVOLUMECLAIMS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { hsmSignerController } from '@quorum-operator/operator/controllers/hsm-signer/controller.ts';
import { quorumNodeController } from '@quorum-operator/operator/controllers/quorum-node/controller.ts';
import { tesseraNodeController } from '@quorum-operator/operator/controllers/tessera-node/controller.ts';
import { STARTED_ANNOTATION } from '@quorum-operator/operator/domain/retention/restored-volumes.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { Resource } from './cases.ts';
import { restored } from './velero.ts';

// Tests that the steps of docs/runbooks/KeyLost.md restore a lost key, and the rule of VolumeNotRestored.md.

const unique = Date.now().toString(36);
const consortium = `kl${unique}`;
const namespace = `${consortium}-alpha`;

let client: KubeClient;
let operator: TestOperator;
let folder: string;
let kubectlPath: string;

const kubectl = async (args: string[], input?: string) =>
  (await run(kubectlPath, ['--kubeconfig', apiServer().kubeconfig, ...args], input === undefined ? {} : { input }))
    .stdout;

const reasonIs = (type: ResourceType<Resource>, name: string, expected: RegExp) =>
  vi.waitFor(
    async () => {
      const object = await client.get(type, { name, ...(type.namespaced ? { namespace } : {}) });
      const conditions = object?.status?.conditions ?? [];
      expect(conditions.find((condition) => condition.type === 'Ready')?.reason).toMatch(expected);
    },
    { timeout: 60_000, interval: 100 },
  );

/** Removes the metadata that the runbook says to remove from a backed-up manifest. */
function withoutServerMetadata(backup: string): string {
  const object = JSON.parse(backup);
  for (const field of ['uid', 'resourceVersion', 'creationTimestamp', 'ownerReferences', 'managedFields'])
    delete object.metadata[field];
  return JSON.stringify(object);
}

beforeAll(async () => {
  kubectlPath = (await ensurePrograms(['kubectl'], () => {})).kubectl;
  folder = await mkdtemp(join(tmpdir(), 'restore-'));
  client = await prepareCluster(apiServer().kubeconfig, `kl-operator-${unique}`);
  operator = await startOperator(apiServer().kubeconfig, `kl-operator-${unique}`, [
    hsmSignerController,
    quorumNodeController,
    tesseraNodeController,
  ]);
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await reasonIs(CONSORTIUMS, consortium, /^ValidatorsNotReady$/);
  const keys = [{ name: 'default', secretRef: { name: 'box-key', generate: true } }];
  await client.create(TESSERANODES, testMember(consortium, 'TesseraNode', 'box', { keys, database: { embedded: {} } }));
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'reader', { role: 'Member' }));
  await reasonIs(QUORUMNODES, 'reader', /^PodStarting$/);
  await reasonIs(TESSERANODES, 'box', /^PodStarting$/);
}, 180_000);

afterAll(async () => {
  await operator?.stop();
  await client?.close();
  if (folder) await rm(folder, { recursive: true });
});

test('restores a node key from its raw value, without labels', async () => {
  const nodekey = await kubectl(['get', 'secret', 'reader-nodekey', '-n', namespace, '-o', 'jsonpath={.data.nodekey}']);
  const file = join(folder, 'nodekey');
  await writeFile(file, Buffer.from(nodekey, 'base64'), { mode: 0o600 });
  await kubectl(['delete', 'secret', 'reader-nodekey', '-n', namespace]);
  await reasonIs(QUORUMNODES, 'reader', /^KeyLost$/);
  await kubectl(['create', 'secret', 'generic', 'reader-nodekey', '-n', namespace, `--from-file=nodekey=${file}`]);
  await reasonIs(QUORUMNODES, 'reader', /^PodStarting$/);
}, 180_000);

test('restores a Tessera key from a backed-up manifest', async () => {
  const backup = await kubectl(['get', 'secret', 'box-key', '-n', namespace, '-o', 'json']);
  await kubectl(['delete', 'secret', 'box-key', '-n', namespace]);
  await reasonIs(TESSERANODES, 'box', /^KeyLost$/);
  await kubectl(['create', '-f', '-'], withoutServerMetadata(backup));
  await reasonIs(TESSERANODES, 'box', /^PodStarting$/);
  expect((await client.get(SECRETS, { namespace, name: 'box-key' }))?.data).toEqual(JSON.parse(backup).data);
}, 180_000);

test('restores a CA with kubectl create secret tls', async () => {
  const secret = await client.get(SECRETS, { namespace, name: 'organization-ca' });
  const files = { cert: join(folder, 'tls.crt'), key: join(folder, 'tls.key') };
  await writeFile(files.cert, Buffer.from(secret!.data!['tls.crt']!, 'base64'));
  await writeFile(files.key, Buffer.from(secret!.data!['tls.key']!, 'base64'), { mode: 0o600 });
  await kubectl(['delete', 'secret', 'organization-ca', '-n', namespace]);
  await reasonIs(CONSORTIUMS, consortium, /^KeyLost$/);
  const create = ['create', 'secret', 'tls', 'organization-ca', '-n', namespace];
  await kubectl([...create, `--cert=${files.cert}`, `--key=${files.key}`]);
  await reasonIs(CONSORTIUMS, consortium, /^ValidatorsNotReady$/);
}, 180_000);

function restoreEmptyClaim(name: string, labels: Record<string, string> = {}): Promise<Manifest> {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '100Gi' } } };
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name, namespace, labels }, spec };
  return client.create(PERSISTENTVOLUMECLAIMS, restored(claim, 'fileSystem'));
}

const nodeLabels = (name: string): Record<string, string> => ({
  'app.kubernetes.io/managed-by': 'quorum-operator',
  'app.kubernetes.io/instance': name,
  'quorum-operator.io/component': 'node',
});
const keysOf = (name: string): object[] => [{ name: 'default', secretRef: { name: `${name}-key`, generate: true } }];
const statefulSet = (name: string): Promise<Manifest> => client.get(STATEFULSETS, { namespace, name });

test.for<[claim: string, ResourceType<Manifest>, name: string, spec: object, labels?: Record<string, string>]>([
  ['data-chain-0', QUORUMNODES, 'chain', { role: 'Member' }],
  ['old-chain', QUORUMNODES, 'adopter', { role: 'Member', adopt: { claimName: 'old-chain', mode: 'InPlace' } }],
  ['payer-signer-database', QUORUMNODES, 'payer', { role: 'Member' }, nodeLabels('payer')],
  ['data-h2-0', TESSERANODES, 'h2', { keys: keysOf('h2'), database: { embedded: {} } }],
  [
    'pg-2',
    TESSERANODES,
    'cnpg',
    { keys: keysOf('cnpg'), database: { clusterRef: { name: 'pg' } } },
    { 'cnpg.io/cluster': 'pg' },
  ],
  ['data-bank-postgres-0', HSMSIGNERS, 'bank', { database: { provision: { image: 'test.local/postgres:1' } } }],
])('creates no workload or key for the empty restored claim %s', async ([claim, type, name, spec, labels]) => {
  await restoreEmptyClaim(claim, labels);
  if (labels && type === QUORUMNODES)
    await until(() => operator.deps.informers.persistentVolumeClaims.get({ namespace, name: claim }), 'the cache');
  await client.create(type, testMember(consortium, type.kind, name, spec));
  await reasonIs(type, name, /^VolumeNotRestored$/);
  const resource = await client.get(type, { namespace, name });
  expect(resource.status.conditions).toContainEqual(
    expect.objectContaining({ type: 'Stalled', message: expect.stringContaining(claim) }),
  );
  expect(reportsRejection(resource)).toBe(false);
  const query = { namespace, labelSelector: `app.kubernetes.io/instance=${name}` };
  expect([...(await client.list(SECRETS, query)).items, ...(await client.list(STATEFULSETS, query)).items]).toEqual([]);
});

test("starts a validator, even a deleted one, only when the user removes Velero's label from its claim", async () => {
  await restoreEmptyClaim('data-alpha-validator-0', nodeLabels('alpha-validator'));
  await client.create(
    QUORUMNODES,
    restored(testMember(consortium, 'QuorumNode', 'alpha-validator', { role: 'Validator' }), 'fileSystem'),
  );
  await reasonIs(QUORUMNODES, 'alpha-validator', /^VolumeNotRestored$/);
  // With a restored status, a deleted validator is maintained until it is voted out.
  const status = { lastBlock: { number: 7, time: '2026-01-01T00:00:00Z' } };
  await client.patch(QUORUMNODES, { namespace, name: 'alpha-validator' }, { status }, { subresource: 'status' });
  await kubectl(['delete', 'quorumnode', 'alpha-validator', '-n', namespace, '--wait=false']);
  await vi.waitFor(async () => {
    const { metadata, status } = (await client.get(QUORUMNODES, { namespace, name: 'alpha-validator' }))!;
    const applied = { type: 'Applied', reason: 'VolumeNotRestored', observedGeneration: metadata.generation };
    expect(status?.conditions).toContainEqual(expect.objectContaining(applied));
  }, 60_000);
  expect(await statefulSet('alpha-validator')).toBeUndefined();
  await kubectl(['label', 'pvc', 'data-alpha-validator-0', '-n', namespace, 'velero.io/restore-name-']);
  await until(() => statefulSet('alpha-validator'), 'the StatefulSet');
});

test('stalls a signer with an embedded database until the restored claim of its node is accepted', async () => {
  await client.create(HSMSIGNERS, testMember(consortium, 'HsmSigner', 'till', { database: { embedded: {} } }));
  await reasonIs(HSMSIGNERS, 'till', /^(?!VolumeNotRestored)./);
  await restoreEmptyClaim('teller-signer-database', nodeLabels('teller'));
  const spec = { role: 'Member', signerRef: { name: 'till' } };
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'teller', spec));
  await reasonIs(HSMSIGNERS, 'till', /^VolumeNotRestored$/);
  await kubectl(['label', 'pvc', 'teller-signer-database', '-n', namespace, 'velero.io/restore-name-']);
  await reasonIs(HSMSIGNERS, 'till', /^(?!VolumeNotRestored)./);
}, 180_000);

test('keeps a node that already runs on a restored claim, and recreates its StatefulSet', async () => {
  const { name, uid } = (await restoreEmptyClaim('data-reader-0', nodeLabels('reader'))).metadata;
  const isRecorded = async (): Promise<boolean> =>
    (await client.get(PERSISTENTVOLUMECLAIMS, { namespace, name }))?.metadata.annotations?.[STARTED_ANNOTATION] === uid;
  await until(isRecorded, 'the annotation');
  await kubectl(['delete', 'statefulset', 'reader', '-n', namespace]);
  await until(() => statefulSet('reader'), 'the StatefulSet');
});
