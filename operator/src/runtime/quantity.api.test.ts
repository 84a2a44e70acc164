import { customResourceDefinition, kindDefinitions } from '@quorum-operator/common/api/crd.ts';
import { quorumNodeDefinition } from '@quorum-operator/common/api/quorum-node.ts';
import { QUORUMBACKUPS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { connect, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { eventually, testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { testMember } from '../../test/workload/operator-testing.ts';

const SPECS: Readonly<Record<string, object>> = {
  QuorumNode: { role: 'Member' },
  TesseraNode: { keys: [{ name: 'default', secretRef: { name: 'key', generate: true } }], database: { embedded: {} } },
  QuorumBackup: {
    recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
    destination: { volume: { claimName: 'backups' } },
  },
};
const INVERTED = { limits: { memory: '1500Mi' }, requests: { memory: '2Gi' } };

let api: ApiClient;
let client: KubeClient;
let namespace: string;

function manifest({ kind }: ResourceType, name: string, spec: object): UntypedObject {
  return { ...testMember('demo', kind, name, { ...SPECS[kind], ...spec }), metadata: { name, namespace } };
}

const outcome = (write: Promise<unknown>): Promise<string> =>
  write.then(
    () => 'accepted',
    (error: Error) => error.message,
  );
const dryRun = (type: ResourceType, spec: object): Promise<string> =>
  outcome(client.create(type, manifest(type, 'any', spec), { dryRun: true }));

beforeAll(async () => {
  api = new ApiClient(apiServer().kubeconfig);
  await installCrds(api);
  client = connect({ kubeconfig: apiServer().kubeconfig });
  namespace = await testNamespace(client);
});
afterAll(async () => {
  api.close();
  await client.close();
});

describe.each([QUORUMNODES, TESSERANODES, QUORUMBACKUPS])('spec.resources of a $kind', (type) => {
  it.each([
    [INVERTED, /requests\.memory.*limits\.memory/],
    [{ limits: { memory: '2G' }, requests: { memory: 2 ** 31 } }, /requests\.memory.*limits\.memory/],
    [{ limits: { cpu: '1500m' }, requests: { cpu: 2 } }, /requests\.cpu.*limits\.cpu/],
    [{ limits: { cpu: 1 }, requests: { cpu: '1.001' } }, /requests\.cpu.*limits\.cpu/],
    [{ limits: { cpu: 2, memory: 2 ** 33 }, requests: { cpu: '2000m', memory: '8Gi' } }, 'accepted'],
    [{ limits: { cpu: '10m' }, requests: { memory: '64Gi' } }, 'accepted'],
    [{ requests: { cpu: '0.5' } }, 'accepted'],
    [{ requests: { cpu: 0.5 } }, '500m'],
    [{ requests: { cpu: -1 } }, 'greater than or equal to 0'],
    [{ requests: { cpu: 'two' } }, 'should match'],
  ])('%j is validated with result %s', async (resources, expected) => {
    expect(await dryRun(type, { resources })).toMatch(expected);
    const { spec } = kindDefinitions.find(({ resource }) => resource.kind === type.kind)!;
    expect(spec.safeParse(manifest(type, 'any', { resources }).spec).success).toBe(expected === 'accepted');
  });
});

it('the memory floor of a backup also applies to a number', async () => {
  expect(await dryRun(QUORUMBACKUPS, { resources: { limits: { memory: 2 ** 29 } } })).toMatch(/limits\.memory.*1Gi/);
});

it('a volume size may be a number, and does not shrink in either form', async () => {
  await client.create(QUORUMNODES, manifest(QUORUMNODES, 'sized', { storage: { size: 2 ** 34 } }));
  const resize = (size: string | number) =>
    outcome(client.patch(QUORUMNODES, { namespace, name: 'sized' }, { spec: { storage: { size } } }));
  expect(await resize('15Gi')).toMatch(/spec\.storage\.size.*shrink/);
  expect(await resize('17Gi')).toBe('accepted');
  expect(await resize(2 ** 34)).toMatch(/spec\.storage\.size.*shrink/);
});

it('an object stored before the rule existed can be updated, corrected and deleted', async () => {
  const withoutRule = JSON.parse(JSON.stringify(customResourceDefinition(quorumNodeDefinition)));
  const { spec } = withoutRule.spec.versions[0].schema.openAPIV3Schema.properties;
  delete spec.properties.resources['x-kubernetes-validations'];
  const accepts = async () => (await dryRun(QUORUMNODES, { resources: INVERTED })) === 'accepted';
  try {
    await api.apply(withoutRule);
    await eventually(accepts, 'the CRD without the rule is served');
    for (const name of ['kept', 'corrected'])
      await client.create(QUORUMNODES, manifest(QUORUMNODES, name, { resources: INVERTED }));
  } finally {
    await installCrds(api);
  }
  await eventually(async () => !(await accepts()), 'the CRD with the rule is served');

  const key = { namespace, name: 'kept' };
  await client.patch(QUORUMNODES, key, { status: { observedGeneration: 1 } }, { subresource: 'status' });
  await client.patch(QUORUMNODES, key, { metadata: { finalizers: ['example.com/hold'] }, spec: { suspend: true } });
  const request = (name: string, memory: string) =>
    outcome(client.patch(QUORUMNODES, { namespace, name }, { spec: { resources: { requests: { memory } } } }));
  expect(await request('kept', '3Gi')).toMatch(/requests\.memory.*limits\.memory/);
  expect(await request('corrected', '1Gi')).toBe('accepted');
  await client.delete(QUORUMNODES, key);
  await client.patch(QUORUMNODES, key, { metadata: { finalizers: null } });
  expect(await client.get(QUORUMNODES, key)).toBeUndefined();
  await client.delete(QUORUMNODES, { namespace, name: 'corrected' });
});
