import { X509Certificate } from 'node:crypto';
import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, NETWORKPOLICIES, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { identifyCertificate } from '@quorum-operator/signer-sidecar/base/certificates.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  prepareCluster,
  startControllers,
  type TestOperator,
  testConsortium,
} from '../../../test/workload/operator-testing.ts';
import { consortiumController } from '../../controllers/consortium/controller.ts';
import { certificatesOf } from '../pki/inspect.ts';
import { secretText } from '../pki/secrets.ts';
import { MONITORING_CA, MONITORING_SECRET } from './access.ts';

const unique = Date.now().toString(36);
const name = `mon${unique}`;
const operatorNamespace = `mon-operator-${unique}`;
let client: KubeClient;
let operator: TestOperator;

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  const environment = {
    OPERATOR_NAMESPACE: operatorNamespace,
    SIDECAR_IMAGE: 'sidecar',
    MONITORING_NAMESPACE: 'monitoring',
  };
  operator = await startControllers(apiServer().kubeconfig, environment, (deps) => [consortiumController(deps)]);
  await client.create(CONSORTIUMS, testConsortium(name));
});

afterAll(async () => {
  await operator.stop();
  await client.close();
});

it('each organization allows only the monitoring namespace to reach the ops port', async () => {
  for (const organization of ['alpha', 'bravo']) {
    const key = { namespace: `${name}-${organization}`, name: 'allow-monitoring' };
    await until(async () => (await client.get(NETWORKPOLICIES, key)) !== undefined, 'the NetworkPolicy exists');
    const policy = await client.get(NETWORKPOLICIES, key);
    expect(policy!.spec.ingress).toEqual([
      {
        from: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'monitoring' } } }],
        ports: [{ port: 9443, protocol: 'TCP' }],
      },
    ]);
    expect(policy!.spec.policyTypes).toEqual(['Ingress']);
  }
});

it('Prometheus gets a monitoring certificate that every organization accepts, and all of their CAs', async () => {
  const where = { namespace: operatorNamespace };
  await until(async () => {
    const bundle = await client.get(CONFIGMAPS, { ...where, name: MONITORING_CA });
    return certificatesOf(String(bundle?.data?.['ca.crt'] ?? '')).length >= 2;
  }, 'both CAs are in the bundle');
  const secret = await client.get(SECRETS, { ...where, name: MONITORING_SECRET });
  const { raw } = new X509Certificate(secretText(secret, 'tls.crt')!);
  for (const organization of ['alpha', 'bravo']) {
    const namespace = `${name}-${organization}`;
    const text = async (configMap: string) => {
      const found = async () => (await client.get(CONFIGMAPS, { namespace, name: configMap }))?.data?.['ca.crt'];
      await until(async () => (await found()) !== undefined, `${configMap} exists`);
      return String(await found());
    };
    const trusted = { operatorCa: await text('operator-ca'), organizationCa: await text('organization-ca') };
    expect(identifyCertificate(raw, trusted, { consortium: name, organization })).toMatchObject({ role: 'monitoring' });
  }
});

it('closes the ops port when the monitoring namespace is cleared', async () => {
  await operator.stop();
  const environment = { OPERATOR_NAMESPACE: operatorNamespace, SIDECAR_IMAGE: 'sidecar' };
  operator = await startControllers(apiServer().kubeconfig, environment, (deps) => [consortiumController(deps)]);
  for (const namespace of [`${name}-alpha`, `${name}-bravo`]) {
    const names = async () =>
      (await client.list(NETWORKPOLICIES, { namespace })).items.map(({ metadata }) => metadata.name);
    await expect.poll(names, { timeout: 30_000 }).toEqual(['allow-dns', 'default-deny']);
  }
});
