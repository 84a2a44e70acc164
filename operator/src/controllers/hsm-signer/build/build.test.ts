import { tokenConfigSchema } from '@quorum-operator/common/contracts/token-config.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { expect, it } from 'vitest';
import { signer } from '../../../../test/hsm-signer/fixtures.ts';
import { goldenText } from '../../../../test/workload/golden.ts';
import { modulePlan } from '../../../domain/gateway/module.ts';
import { keyOpeningUrl, signingPods } from '../../../domain/gateway/signer.ts';
import { parentOf } from '../parent.ts';
import { postgresNetworkPolicy, postgresService, postgresStatefulSet } from './postgres.ts';
import { postgresConfigMap } from './postgres-config.ts';
import { generatePin, pinSecret, tokenSecret } from './secrets.ts';
import { signerOpsService, signerService } from './service.ts';
import { tokenNetworkPolicy, tokenRole, tokenRoleBinding, tokenServiceAccount } from './token-access.ts';
import { type TokenPlan, tokenConfig, tokenConfigMap, tokenJob } from './token-job.ts';

const parent = parentOf(signer());
const plan: TokenPlan = {
  sidecarImage: 'sidecar:1',
  module: modulePlan(signer(), 'softhsm:1'),
  pinSecret: 'alpha-signer-pin',
  pinVersion: '7',
  token: { label: 'alpha-signer' },
  service: { label: 'alpha-signer-service' },
  keys: [{ name: 'default', label: 'default' }],
};
const apiServer = [
  { address: '192.0.2.1', port: 6443 },
  { address: '2001:db8::1', port: 6443 },
];
const vendor: TokenPlan = {
  ...plan,
  module: modulePlan(
    signer({
      token: { pinSecretRef: { name: 'pins' } },
      module: {
        image: `registry.example/cloudhsm@sha256:${'ab'.repeat(32)}`,
        path: '/opt/cloudhsm/lib/libcloudhsm_pkcs11.so',
        libraries: ['/opt/cloudhsm/lib/libhelper.so.2'],
        config: { configMapRef: { name: 'cloudhsm' }, secretRef: { name: 'cloudhsm-client' } },
        environment: [{ name: 'VENDOR_CONFIG', value: '/etc/quorum/hsm-config/client.conf' }],
        egress: [{ cidr: '192.0.2.128/25', ports: [2223, 2224] }],
      },
    }),
    undefined,
  ),
  token: { label: 'hsm1', serial: '0001' },
  service: { label: 'hsm1', serial: '0001' },
  keys: [{ name: 'default', label: 'default', address: `0x${'11'.repeat(20)}` }],
};
const database = { image: 'postgres:1', storage: { size: '1Gi' }, regions: [] } as const;

const manifests: Record<string, KubeObject[]> = {
  token: [
    pinSecret(parent, () => 'a-pin'),
    tokenSecret(parent),
    tokenServiceAccount(parent),
    tokenRole(parent),
    tokenRoleBinding(parent),
    tokenNetworkPolicy(parent, apiServer, []),
    tokenConfigMap(parent, plan),
    tokenJob(parent, plan),
  ],
  'token-of-a-device': [
    tokenNetworkPolicy(parent, apiServer, vendor.module.egress),
    tokenConfigMap(parent, vendor),
    tokenJob(parent, vendor),
  ],
  service: [signerService(parent, signingPods(signer())), signerOpsService(parent, signingPods(signer()))],
  postgres: [
    postgresService(parent),
    postgresNetworkPolicy(parent),
    postgresConfigMap(parent),
    postgresStatefulSet(parent, database),
  ],
};

it.each(Object.entries(manifests))('%s: the manifests match the golden file', async (name, objects) => {
  await expect(goldenText(objects)).toMatchFileSnapshot(`../../../../test/golden/hsm-signer/${name}.yaml`);
});

it("the token Job's configuration matches its schema", () => {
  for (const each of [plan, vendor])
    expect(tokenConfigSchema.safeParse(tokenConfig(parent, each)).error).toBeUndefined();
});

it('generated PINs are unique and have 32 base64url characters', () => {
  const pins = new Set(Array.from({ length: 100 }, generatePin));
  expect(pins.size).toBe(100);
  for (const pin of pins) expect(pin).toMatch(/^[A-Za-z0-9_-]{32}$/);
});

it('PIN and token Secrets have an owner only with deletionPolicy Delete', () => {
  expect(pinSecret(parent).metadata.ownerReferences).toBeUndefined();
  expect(tokenSecret(parent).metadata.ownerReferences).toBeUndefined();
  const destroyed = parentOf(signer({ deletionPolicy: 'Delete' }));
  expect(pinSecret(destroyed).metadata.ownerReferences?.[0]?.uid).toBe('uid-of-signer');
});

it('token Job and Postgres pods lack the label that selects signing gateways', () => {
  for (const object of [tokenJob(parent, plan), postgresStatefulSet(parent, database)]) {
    expect(Object.keys(object.spec.template.metadata!.labels!)).not.toContain('quorum-operator.io/signer');
  }
});

it("the database is scheduled only in the organization's allowed regions", () => {
  const spec = (regions: string[]) => postgresStatefulSet(parent, { ...database, regions }).spec.template.spec;
  expect(spec([])).not.toHaveProperty('affinity');
  const terms = spec(['eu-2', 'eu-1']).affinity!.nodeAffinity!.requiredDuringSchedulingIgnoredDuringExecution;
  expect(terms!.nodeSelectorTerms).toEqual([
    { matchExpressions: [{ key: 'topology.kubernetes.io/region', operator: 'In', values: ['eu-1', 'eu-2'] }] },
  ]);
});

it("the database is in directory data of its PVC, and outside the official images' VOLUME", () => {
  const { volumeMounts } = postgresStatefulSet(parent, database).spec.template.spec.containers[0]!;
  const claim = volumeMounts!.find(({ name }) => name === 'data')!;
  expect(claim).not.toHaveProperty('subPath');
  expect(postgresConfigMap(parent).data!['start.sh']).toContain(`\ndata=${claim.mountPath}/data\n`);
  // The VOLUME is /var/lib/postgresql/data up to version 17, and /var/lib/postgresql from 18.
  expect(claim.mountPath).not.toMatch(/^\/var(\/|$)/);
});

it('every container is non-root and unprivileged, with a read-only root filesystem', () => {
  for (const object of [tokenJob(parent, plan), postgresStatefulSet(parent, database)]) {
    const { initContainers = [], containers } = object.spec.template.spec;
    for (const container of [...initContainers, ...containers]) {
      expect(container.securityContext).toMatchObject({
        runAsNonRoot: true,
        readOnlyRootFilesystem: true,
        allowPrivilegeEscalation: false,
        capabilities: { drop: ['ALL'] },
      });
    }
  }
});

it('the key-opening URL also resolves to gateways that are not ready', () => {
  const { metadata, spec } = signerOpsService(parent, signingPods(signer()));
  expect(keyOpeningUrl('alpha-signer', 'demo-alpha')).toBe(`https://${metadata.name}.${metadata.namespace}.svc:9443`);
  expect(spec).toMatchObject({ clusterIP: 'None', publishNotReadyAddresses: true });
});
