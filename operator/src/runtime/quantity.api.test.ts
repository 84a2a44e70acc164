import { customResourceDefinition, kindDefinitions } from '@quorum-operator/common/api/crd.ts';
import { quorumNodeDefinition } from '@quorum-operator/common/api/quorum-node.ts';
import { HSMSIGNERS, QUORUMBACKUPS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { connect, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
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
    [{ limits: { memory: '512m' } }, 'limits.memory'],
    [{ limits: { memory: 4096 } }, 'limits.memory'],
    [{ limits: { memory: '4Mi' } }, 'limits.memory'],
    [{ requests: { memory: '512m' } }, 'accepted'],
    [{ requests: { cpu: '500M' } }, 'requests.cpu'],
    [{ requests: { cpu: 2000 } }, 'requests.cpu'],
    [{ limits: { cpu: 2000 } }, 'limits.cpu'],
    [{ limits: { cpu: '2Gi' }, requests: { cpu: 1 } }, 'limits.cpu'],
    [{ limits: { cpu: 2000 }, requests: { cpu: 1 } }, 'accepted'],
  ])('%j is validated with result %s', async (resources, expected) => {
    expect(await dryRun(type, { resources })).toMatch(expected);
    const { spec } = kindDefinitions.find(({ resource }) => resource.kind === type.kind)!;
    expect(spec.safeParse(manifest(type, 'any', { resources }).spec).success).toBe(expected === 'accepted');
  });
});

const range = (cidr: string): object => ({ module: { egress: [{ cidr, ports: [1792] }] } });

it.each(
  [
    [QUORUMNODES, { resources: { limits: { memory: 0 } } }, 'accepted'],
    [QUORUMNODES, { storage: { size: 10 } }, 'accepted'],
    [QUORUMNODES, { storage: { size: 0 } }, 'storage.size'],
    [QUORUMNODES, { storage: { size: 0 }, adopt: { claimName: 'old' } }, 'accepted'],
    [TESSERANODES, { storage: { size: '0Gi' } }, 'storage.size'],
    [HSMSIGNERS, { database: { provision: { storage: { size: '0' } } } }, 'storage.size'],
    [
      HSMSIGNERS,
      { module: { daemon: { command: ['/d'], resources: { limits: { memory: '64m' } } } } },
      'limits.memory',
    ],
    [HSMSIGNERS, { module: { daemon: { command: ['/d'], resources: { limits: { memory: '8Mi' } } } } }, 'accepted'],
    [HSMSIGNERS, { ledger: { maxSize: '500m' } }, 'maxSize'],
    [HSMSIGNERS, { ledger: { maxSize: 20 } }, 'maxSize'],
    [HSMSIGNERS, { ledger: { maxSize: '500M' } }, 'accepted'],
    [HSMSIGNERS, range('010.0.8.5/024'), 'accepted'],
    [HSMSIGNERS, range('::ffff:10.0.8.5/120'), 'accepted'],
    [HSMSIGNERS, range('10.0.8.0/33'), 'module.egress'],
    [HSMSIGNERS, range('10.0.8/24'), 'module.egress'],
    [HSMSIGNERS, range('10.0.256.0/24'), 'module.egress'],
    [HSMSIGNERS, range('fd00::/129'), 'module.egress'],
  ].map(([type, spec, expected]) => ({
    type: type as ResourceType,
    spec: spec as object,
    expected: expected as string,
  })),
)('validates $spec of a $type.kind with result $expected', async ({ type, spec, expected }) => {
  expect(await dryRun(type, spec)).toMatch(expected);
  const definition = kindDefinitions.find(({ resource }) => resource.kind === type.kind)!;
  expect(definition.spec.safeParse(manifest(type, 'any', spec).spec).success).toBe(expected === 'accepted');
});

it("lowers the size of a signer's database only to the size that the status reports", async () => {
  const key = { namespace, name: 'sized' };
  const sized = (size: string) => ({ database: { provision: { storage: { size } } } });
  const resize = (size: string) => outcome(client.patch(HSMSIGNERS, key, { spec: sized(size) }));
  await client.create(HSMSIGNERS, manifest(HSMSIGNERS, 'sized', sized('50Gi')));
  expect(await resize('5Gi')).toMatch(/spec\.database\.provision\.storage\.size.*shrink/);
  await client.patch(HSMSIGNERS, key, { status: { volumeSize: '5Gi' } }, { subresource: 'status' });
  expect(await resize('4Gi')).toMatch('shrink');
  expect(await resize('5120Mi')).toBe('accepted');
  await client.delete(HSMSIGNERS, key);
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
  delete spec['x-kubernetes-validations'];
  const accepts = async () => (await dryRun(QUORUMNODES, { resources: INVERTED })) === 'accepted';
  try {
    await api.apply(withoutRule);
    await until(accepts, 'the CRD without the rule is served');
    const typos = { limits: { cpu: '2Gi', memory: '512m' }, requests: { cpu: '500M', memory: '2Gi' } };
    await client.create(QUORUMNODES, manifest(QUORUMNODES, 'kept', { resources: typos, storage: { size: 0 } }));
    await client.create(QUORUMNODES, manifest(QUORUMNODES, 'corrected', { resources: INVERTED }));
  } finally {
    await installCrds(api);
  }
  await until(async () => !(await accepts()), 'the CRD with the rule is served');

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
