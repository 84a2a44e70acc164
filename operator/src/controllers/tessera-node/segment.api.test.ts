import { X509Certificate } from 'node:crypto';
import { CONSORTIUMS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  CONFIGMAPS,
  LIMITRANGES,
  NAMESPACES,
  NETWORKPOLICIES,
  PODS,
  RESOURCEQUOTAS,
  ROLEBINDINGS,
  SECRETS,
  SERVICEACCOUNTS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { objectsIn } from '../../../test/kube/objects.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { quorumNodeController } from '../quorum-node/controller.ts';
import { tesseraNodeController } from './controller.ts';

const unique = Date.now().toString(36);
const consortium = `ts${unique}`;
const organizationNamespace = `${consortium}-alpha`;
const segment = `${organizationNamespace}-tessera`;
const operatorNamespace = `ts-operator-${unique}`;

let client: KubeClient;
let operator: TestOperator;

const { get, exists, becomes } = objectsIn(() => client, segment);

function tesseraNode(name: string, namespace: string, segmentOf: string): UntypedObject {
  const keys = [{ name: 'default', secretRef: { name: `${name}-key`, generate: true } }];
  const spec = { keys, database: { embedded: {} }, segment: segmentOf };
  const tessera = testMember(consortium, 'TesseraNode', name, spec);
  return { ...tessera, metadata: { ...tessera.metadata, namespace } };
}

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await startOperator(apiServer().kubeconfig, operatorNamespace, [
    tesseraNodeController,
    quorumNodeController,
  ]);
  const { spec, ...rest } = testConsortium(consortium);
  const organizations = [{ name: 'alpha', transactionManagers: 'Namespace' }, { name: 'bravo' }];
  await client.create<UntypedObject>(CONSORTIUMS, { ...rest, spec: { ...spec, organizations } });
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe('a dedicated Tessera namespace', () => {
  it("creates the namespace with labels, RBAC, policies and quotas, but without the CA's key", async () => {
    await exists(CONFIGMAPS, `${consortium}-members`);
    expect((await client.get(NAMESPACES, { name: segment }))?.metadata.labels).toMatchObject({
      [labels.consortium]: consortium,
      [labels.organization]: 'alpha',
      [labels.environment]: 'Development',
      'pod-security.kubernetes.io/enforce': 'restricted',
    });
    const expected: [ResourceType, string][] = [
      [ROLEBINDINGS, 'quorum-operator'],
      [NETWORKPOLICIES, 'default-deny'],
      [NETWORKPOLICIES, 'allow-dns'],
      [RESOURCEQUOTAS, 'organization'],
      [LIMITRANGES, 'organization'],
      [CONFIGMAPS, 'operator-ca'],
      [CONFIGMAPS, 'organization-ca'],
      [CONFIGMAPS, 'members-ca'],
    ];
    for (const [type, name] of expected) await exists(type, name);
    expect(await get(SECRETS, 'organization-ca')).toBeUndefined();
    expect(await client.get(NAMESPACES, { name: `${consortium}-bravo-tessera` })).toBeUndefined();
  });

  it('gets a deleted NetworkPolicy back', async () => {
    await client.delete(NETWORKPOLICIES, { namespace: segment, name: 'default-deny' });
    await exists(NETWORKPOLICIES, 'default-deny');
  });
});

describe('a TesseraNode in a dedicated namespace', () => {
  it("has its workload and keys there, and a certificate from the organization's CA", async () => {
    await client.create(TESSERANODES, tesseraNode('box', segment, 'Namespace'));
    const statefulSet = await exists(STATEFULSETS, 'box');
    await Promise.all([
      exists(SERVICES, 'box'),
      exists(NETWORKPOLICIES, 'box'),
      exists(SECRETS, 'box-key'),
      exists(SECRETS, 'box-nodes-ca'),
    ]);
    const certificate = new X509Certificate(secretText((await exists(SECRETS, 'box-tls'))!, 'tls.crt')!);
    const ca = secretText((await exists(SECRETS, 'organization-ca', organizationNamespace))!, 'tls.crt')!;
    expect(certificate.verify(new X509Certificate(ca).publicKey)).toBe(true);
    expect(certificate.subjectAltName).toContain(`DNS:box.${segment}.svc.cluster.local`);
    expect(certificate.subjectAltName).toContain(`quorum-operator://${consortium}/alpha/tessera/box`);
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace: segment, name: 'default' } };
    await client.apply(SERVICEACCOUNTS, account, { fieldManager: 'test' });
    await client.apply(PODS, podOf(statefulSet!), { fieldManager: 'test', dryRun: true });
    expect(await get(STATEFULSETS, 'box', organizationNamespace)).toBeUndefined();
  });

  it('lists the Tessera with its URL in the member directory of every namespace', async () => {
    const url = `https://box.${segment}.svc.cluster.local:9000/`;
    for (const namespace of [organizationNamespace, segment, `${consortium}-bravo`])
      await until(async () => {
        const found = await get(CONFIGMAPS, `${consortium}-members`, namespace);
        return String(found?.data?.['members.json']).includes(url);
      }, `the directory in ${namespace} lists the Tessera`);
  });

  it("can be used by a node in the organization's namespace", async () => {
    const tesseraRef = { name: 'box', namespace: segment };
    await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'mem', { role: 'Member', tesseraRef }));
    const ptm = await exists(SECRETS, 'mem-ptm-tls', organizationNamespace);
    const nodes = secretText((await get(SECRETS, 'box-nodes-ca'))!, 'tls.crt')!;
    const certificate = new X509Certificate(secretText(ptm!, 'tls.crt')!);
    expect(certificate.verify(new X509Certificate(nodes).publicKey)).toBe(true);
    const policy = (await exists(NETWORKPOLICIES, 'mem', organizationNamespace))!;
    const out = policy.spec.egress!.find((rule) => rule.ports![0]?.port === 9101);
    expect(out!.to![0]!.namespaceSelector!.matchLabels).toEqual({ 'kubernetes.io/metadata.name': segment });
    const into = (await get(NETWORKPOLICIES, 'box'))!.spec.ingress;
    const q2t = into!.find((rule) => rule.ports![0]?.port === 9101);
    expect(q2t!.from![0]!.namespaceSelector!.matchLabels).toEqual({
      'kubernetes.io/metadata.name': organizationNamespace,
    });
    // The node reports the Tessera as not Ready, not as missing.
    expect((await becomes(QUORUMNODES, 'mem', 'TesseraNotReady', organizationNamespace)).message).toContain(
      'TesseraNode box',
    );
  });

  it("cannot be used by another organization's node", async () => {
    const node = testMember(consortium, 'QuorumNode', 'thief', {
      organization: 'bravo',
      role: 'Member',
      tesseraRef: { name: 'box', namespace: segment },
    });
    node.metadata.namespace = `${consortium}-bravo`;
    await client.create(QUORUMNODES, node);
    await becomes(QUORUMNODES, 'thief', 'TesseraMismatch', `${consortium}-bravo`);
    expect(await get(SECRETS, 'thief-ptm-tls', `${consortium}-bravo`)).toBeUndefined();
  });

  it('blocks a later TesseraNode of the same name in the organization', async () => {
    // creationTimestamp, which decides which is older, has a resolution of one second.
    const createdAt = Date.parse((await get(TESSERANODES, 'box'))!.metadata.creationTimestamp!);
    await until(() => Date.now() - createdAt > 1_000, 'a second later');
    await client.create(TESSERANODES, tesseraNode('box', organizationNamespace, 'Shared'));
    expect((await becomes(TESSERANODES, 'box', 'NameTaken', organizationNamespace)).message).toContain(
      `${segment}/box`,
    );
    expect(await get(SECRETS, 'box-tls', organizationNamespace)).toBeUndefined();
    await client.delete(TESSERANODES, { namespace: organizationNamespace, name: 'box' });
  });

  it('names the correct namespace when spec.segment does not match', async () => {
    await client.create(TESSERANODES, tesseraNode('stray', segment, 'Shared'));
    expect((await becomes(TESSERANODES, 'stray', 'NamespaceMismatch')).message).toContain(
      `namespace ${organizationNamespace}.`,
    );
  });
});

it('a TesseraNode stalls in a dedicated namespace that the Consortium does not declare', async () => {
  const namespace = `${consortium}-bravo-tessera`;
  const held = { [labels.consortium]: consortium, [labels.organization]: 'bravo' };
  await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels: held } });
  const tessera = tesseraNode('lost', namespace, 'Namespace');
  tessera.spec.organization = 'bravo';
  await client.create(TESSERANODES, tessera);
  expect((await becomes(TESSERANODES, 'lost', 'SegmentNotDeclared', namespace)).message).toContain(
    'organization bravo',
  );
});
