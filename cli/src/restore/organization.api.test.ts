import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { quorumNodeController } from '@quorum-operator/operator/controllers/quorum-node/controller.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { objectFiles, storeBackup } from '../../test/stored-backup.ts';
import { restore } from './command.ts';

const unique = Date.now().toString(36);
const consortium = `lo${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `lo-operator-${unique}`;
const folder = mkdtempSync(join(tmpdir(), 'quorum-organization-'));
const destinationPath = join(folder, 'place');
const NODES = ['alpha-validator', 'alpha-member'];

let client: KubeClient;
let operator: TestOperator;

const get = <T extends KubeObject>(type: ResourceType<T>, name: string) => client.get(type, { namespace, name });
const start = () => startOperator(apiServer().kubeconfig, operatorNamespace, [quorumNodeController]);
const resource = (name: string) =>
  testMember(consortium, 'QuorumNode', name, { role: name.endsWith('member') ? 'Member' : 'Validator' });
const identityOf = (name: string) =>
  until(
    async () => {
      const status = (await get(QUORUMNODES, name))?.status;
      return status?.address && status.enode && (await get(STATEFULSETS, name))
        ? { address: status.address, id: /^enode:..([0-9a-f]+)@/.exec(status.enode)![1] }
        : undefined;
    },
    `${name} has an address`,
    40_000,
  );

async function backup(recipient: string): Promise<void> {
  const included: [ResourceType<UntypedObject>, string][] = [
    ...NODES.map((name): [ResourceType<UntypedObject>, string] => [SECRETS, `${name}-nodekey`]),
    [SECRETS, 'organization-ca'],
    [CONFIGMAPS, `${consortium}-genesis`],
  ];
  const objects = [];
  for (const [type, name] of included) {
    const { data, type: secretType, immutable, metadata } = (await get(type, name))!;
    const { labels, annotations } = metadata;
    const object = { apiVersion: 'v1', kind: type.kind, metadata: { name, namespace, labels, annotations }, data };
    objects.push({ ...object, type: secretType, immutable });
  }
  const about = { name: 'b1', time: '2026-01-01T00:00:00Z', consortium, recipients: [recipient] };
  await storeBackup(folder, objectFiles(objects), { ...about, contents: ['NodeKeys', 'Genesis', 'Authority'] });
}

/** Deletes the namespace's contents one by one, because a bare API server has no namespace controller. */
async function deleteAll(): Promise<void> {
  const types: ResourceType[] = [QUORUMNODES, STATEFULSETS, SECRETS, CONFIGMAPS];
  for (const type of types) {
    for (const { metadata } of (await client.list(type, { namespace })).items) {
      const key = { namespace, name: metadata.name };
      if (metadata.finalizers) await client.patch(type, key, { metadata: { finalizers: null } });
      await client.delete(type, key, {});
    }
  }
}

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await start();
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await until(() => get(SECRETS, `${NODES[0]}-nodekey`), 'the namespace is prepared', 40_000);
  for (const name of NODES) await client.create(QUORUMNODES, resource(name));
  vi.spyOn(console, 'log').mockImplementation(() => undefined);
}, 120_000);
afterAll(async () => {
  vi.restoreAllMocks();
  await operator?.stop();
  await client?.close();
  rmSync(folder, { recursive: true });
});

it('restores a deleted organization with its original node identities and CA', async () => {
  const before = await Promise.all(NODES.map(identityOf));
  const caCertificate = (await get(SECRETS, 'organization-ca'))!.data!['tls.crt'];
  const key = await generateX25519Identity();
  const identity = join(folder, 'identity');
  writeFileSync(identity, key);
  await backup(await identityToRecipient(key));

  await operator.stop();
  await deleteAll();
  expect(await get(SECRETS, 'alpha-member-nodekey')).toBeUndefined();

  const restored = [
    'b1',
    '--from',
    destinationPath,
    '--identity',
    identity,
    '--apply',
    '--kubeconfig',
    apiServer().kubeconfig,
  ];
  expect(await restore(restored)).toBe(0);
  operator = await start();
  for (const name of NODES) await client.create(QUORUMNODES, resource(name));
  expect(await Promise.all(NODES.map(identityOf))).toEqual(before);
  expect((await get(SECRETS, 'organization-ca'))!.data!['tls.crt']).toBe(caCertificate);
}, 120_000);
