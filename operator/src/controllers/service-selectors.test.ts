/** Amazon EKS filters egress before a cluster IP is translated, so a rule must match the Service as well as its pods. */

import { labels, ports } from '@quorum-operator/common/base/names.ts';
import type { NetworkPolicy, Service } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { expect, it } from 'vitest';
import { knownStatus, signer } from '../../test/hsm-signer/fixtures.ts';
import { quorumNode } from '../../test/quorum-node/testing.ts';
import { tesseraNode } from '../../test/tessera-node/testing.ts';
import { peerService } from '../domain/consensus/peer-service.ts';
import { externalListeners } from '../domain/gateway/external-listener.ts';
import { databaseAccess, signingPods } from '../domain/gateway/signer.ts';
import { externalGatewayService } from '../domain/gateway-exposure/service.ts';
import { nodeNetworkPolicy } from '../domain/network/node-policy.ts';
import { selectorOf, selects } from '../domain/network/selector.ts';
import { signerPolicySpec } from '../domain/network/signer-policy.ts';
import { tesseraAccess, tesseraNetworkPolicy } from '../domain/network/tessera-policy.ts';
import type { TesseraParent } from '../domain/tessera/parent.ts';
import type { NodeParent } from '../domain/workload/children/node-parent.ts';
import { NAMESPACE_NAME, policySpec } from '../domain/workload/networking/network-policy.ts';
import type { BackupObservation } from './backup/observation.ts';
import { planOf } from './backup/plan.ts';
import { allowDns } from './consortium/build/allow-dns.ts';
import { postgresService } from './hsm-signer/build/postgres.ts';
import { signerOpsService, signerService } from './hsm-signer/build/service.ts';
import { parentOf } from './hsm-signer/parent.ts';
import { externalPeerService } from './quorum-node/build/external-service.ts';
import { gatewayService } from './quorum-node/build/service.ts';
import { externalTesseraService, tesseraService } from './tessera-node/build/service.ts';

type Spec = NetworkPolicy['spec'];

const ALPHA = 'demo-alpha';
const operator = { namespace: 'quorum-system' };
const hsm = signer({ placement: 'Deployment', database: { provision: {} } }, knownStatus);

function parent(name: string, organization = 'alpha', namespace = `demo-${organization}`): NodeParent & TesseraParent {
  const fixed = { consortium: 'demo', environment: 'Development', role: 'Member', clusterDomain: 'local' } as const;
  return { ...fixed, owner: hsm, name, namespace, organization };
}

function nodeServices(node: NodeParent): Service[] {
  const exposure = { type: 'NodePort', hosts: ['a.example'], sourceRanges: ['192.0.2.0/24'] };
  const owner = quorumNode({ organization: node.organization, rpc: { exposure } }, { name: node.name });
  const external = externalGatewayService(
    { owner, namespace: node.namespace, labels: {} },
    externalListeners(owner)[0]!,
  );
  return [
    gatewayService(node),
    external,
    peerService({ ...node, node: node.name }),
    externalPeerService(node, 'NodePort', []),
  ];
}

function tesseraServices(tessera: TesseraParent): Service[] {
  const exposed = { ...tessera, external: { host: 'tessera.example', port: 443 } };
  return [tesseraService(tessera), externalTesseraService(exposed, { type: 'Address', sources: [] })];
}

function foreignService(namespace: string, name: string, port: number, selector: Record<string, string>): Service {
  const spec = { selector, ports: [{ port, targetPort: port }] };
  return { apiVersion: 'v1', kind: 'Service', metadata: { namespace, name }, spec };
}

const SEGMENTED = parent('segmented', 'alpha', 'demo-alpha-tessera');
const SERVICES: readonly Service[] = [
  ...[parent('node'), parent('bravo-node', 'bravo')].flatMap(nodeServices),
  ...[parent('tessera'), SEGMENTED, parent('bravo-tessera', 'bravo')].flatMap(tesseraServices),
  ...[signerService, signerOpsService, postgresService].map((build) => build(parentOf(hsm), signingPods(hsm))),
  foreignService(ALPHA, 'payloads-rw', 5432, { 'cnpg.io/cluster': 'payloads', 'cnpg.io/instanceRole': 'primary' }),
  foreignService('databases', 'postgres', 5432, { app: 'postgres' }),
  foreignService('secrets', 'vault', 8200, { app: 'vault' }),
  foreignService('storage', 's3', 9000, { app: 's3' }),
  foreignService('kube-system', 'kube-dns', 53, { 'k8s-app': 'kube-dns' }),
];

/** Lists `<Service>:<port>` for the cluster IPs that a policy in namespace `from` allows. A rule names the target port. */
function allowedServices({ egress = [] }: Spec, from: string): string[] {
  return SERVICES.flatMap(({ metadata: { name, namespace = '' }, spec }) => {
    if (spec?.clusterIP === 'None') return [];
    const ofNamespace = { [NAMESPACE_NAME]: namespace, [labels.consortium]: namespace.split('-')[0]! };
    const rules = egress.filter(({ to = [] }) =>
      to.some(
        ({ ipBlock, namespaceSelector, podSelector }) =>
          !ipBlock &&
          (namespaceSelector ? selects(selectorOf(namespaceSelector), ofNamespace) : namespace === from) &&
          selects(selectorOf(podSelector), spec!.selector!),
      ),
    );
    const allowed = rules.flatMap((rule) => rule.ports!.map(({ port }) => port));
    return spec!.ports!.filter(({ targetPort }) => allowed.includes(targetPort)).map(({ port }) => `${name}:${port}`);
  });
}

function ofNode(tessera: TesseraParent): Spec {
  return nodeNetworkPolicy(parent('node'), {
    operatorNamespace: operator.namespace,
    rpcClients: [],
    remote: { cidrs: [], peers: [] },
    exposed: false,
    tesseras: [tessera],
    database: databaseAccess(hsm),
    hsm: [],
  }).spec;
}

const withSpec = (spec: object) => ({ ...tesseraNode(), spec: { ...tesseraNode().spec, ...spec } });
const EMBEDDED = withSpec({ database: { embedded: {} } });
const CLOUDNATIVEPG = withSpec({ database: { clusterRef: { name: 'payloads' } } });
const EXTERNAL = withSpec({
  database: { postgres: { host: 'postgres.databases.svc', port: 5432, podLabels: { app: 'postgres' } } },
  keys: [
    {
      name: 'main',
      vault: { hashicorp: { url: 'https://vault.secrets.svc:8200', credentialsSecretRef: { name: 'vault' } } },
    },
  ],
});

function ofTessera(own: TesseraParent, tessera: typeof EMBEDDED): Spec {
  const access = tesseraAccess({ tessera, operator, organizationNamespace: ALPHA, databasePort: ports.postgres });
  return tesseraNetworkPolicy(own, access).spec;
}

function ofBackup(): Spec {
  const s3 = { endpoint: 'https://s3.storage.svc:9000', bucket: 'backups', credentialsSecretRef: { name: 's3' } };
  const observation = partial<BackupObservation>({
    backup: {
      metadata: { name: 'nightly', namespace: ALPHA },
      spec: {
        consortiumRef: { name: 'demo' },
        organization: 'alpha',
        contents: ['TesseraDatabase'],
        destination: { s3 },
      },
    },
    operator: {},
    nodes: [],
    signers: [],
    sources: [],
  });
  return policySpec({}, [], planOf({ ...observation, tesseras: [EMBEDDED, CLOUDNATIVEPG, EXTERNAL] }, 'b', 't').egress);
}

const NODE_PEERS = ['node', 'bravo-node'].flatMap((name) => [`${name}-p2p:30303`, `${name}-p2p-external:30303`]);
const TESSERA_PEERS = ['tessera', 'segmented', 'bravo-tessera'].flatMap((name) => [
  `${name}:9000`,
  `${name}-p2p-external:443`,
]);
const SIGNING = ['node:8443', 'alpha-signer-postgres:5432'];

it.each([
  ['a node', ofNode(parent('tessera')), ALPHA, [...NODE_PEERS, ...SIGNING, 'tessera:9101']],
  ['a node with Tessera in another namespace', ofNode(SEGMENTED), ALPHA, [...NODE_PEERS, ...SIGNING, 'segmented:9101']],
  ['Tessera', ofTessera(parent('tessera'), CLOUDNATIVEPG), ALPHA, [...TESSERA_PEERS, 'payloads-rw:5432']],
  [
    'Tessera in its own namespace',
    ofTessera(SEGMENTED, EXTERNAL),
    SEGMENTED.namespace,
    [...TESSERA_PEERS, 'postgres:5432', 'vault:8200'],
  ],
  ['a signer Deployment', signerPolicySpec({ signer: hsm, operator }), ALPHA, SIGNING],
  ['a backup', ofBackup(), ALPHA, ['tessera:9443', 'payloads-rw:5432', 'postgres:5432', 's3:9000']],
  ['a namespace', allowDns(parent('')).spec, ALPHA, ['kube-dns:53']],
])('on EKS, the policy of %s allows the cluster IPs that it needs and no other', (_, spec, from, expected) => {
  expect(allowedServices(spec, from).sort()).toEqual(expected.toSorted());
});

it("Tessera and backups reach a signer's ops port at pod addresses", () => {
  expect(signerOpsService(parentOf(hsm), signingPods(hsm)).spec?.clusterIP).toBe('None');
});

it.each([
  ['node', 'goquorum', nodeServices],
  ['tessera', 'tessera', tesseraServices],
])('the Services of a %s select a pod that has yet to be replaced', (component, program, build) => {
  // The labels that every running pod has, without those that a spec can change. Never add one.
  const running = (instance: string): Record<string, string> => ({
    'app.kubernetes.io/managed-by': 'quorum-operator',
    'app.kubernetes.io/name': program,
    'app.kubernetes.io/instance': instance,
    'quorum-operator.io/consortium': 'demo',
    'quorum-operator.io/organization': 'alpha',
    'quorum-operator.io/component': component,
  });
  for (const { spec } of build({ ...parent('one'), signer: 'added-since' })) {
    expect(running('one')).toMatchObject(spec!.selector!);
    expect(running('another')).not.toMatchObject(spec!.selector!);
  }
});
