/** The access that the specs and Helm values declare, whether or not a controller has applied it. */
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { namespaceOf, organizationOf } from '@quorum-operator/common/api/membership.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { ports } from '@quorum-operator/common/base/names.ts';
import type { NetworkPolicy } from '@quorum-operator/common/kube/manifests.ts';
import type { OperatorConfig } from '../../base/config.ts';
import { inPodSigner } from '../gateway/signer.ts';
import { tesseraOf } from '../tessera/node-link.ts';
import type { NodeParent } from '../workload/children/node-parent.ts';
import { addressRange, podsIn } from '../workload/networking/network-policy.ts';
import {
  type AllowedConnection,
  allowedConnections,
  type SelectablePod,
  undeclaredConnections,
} from './allowed-connections.ts';
import { nodeAccess, nodeNetworkPolicy } from './node-policy.ts';
import { postgresPolicySpec, signerPolicySpec } from './signer-policy.ts';
import { tesseraAccess, tesseraNetworkPolicy } from './tessera-policy.ts';

type PolicySpec = NetworkPolicy['spec'];

export interface Declarations {
  readonly resource: QuorumNode | TesseraNode | HsmSigner;
  readonly consortium: Consortium;
  /** The HsmSigner that a QuorumNode references. */
  readonly signer?: HsmSigner | undefined;
  /** The nodes that serve a tenant's HsmSigner. */
  readonly hostNodes?: readonly QuorumNode[] | undefined;
  readonly operator: Pick<OperatorConfig, 'namespace' | 'clusterDomain' | 'monitoringNamespace' | 'dnsRules'>;
}

const DNS_PORTS: readonly number[] = [53, 5353];
const PRIVATE_RANGES: readonly string[] = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '169.254.0.0/16',
  'fd00::/8',
];
const SINGLE_ADDRESS = /^[\d.]+\/32$|\/128$/;

/** Returns the entries of `allowed` that go beyond what is declared for a pod of the resource. */
export function beyondSpec(
  pod: SelectablePod,
  allowed: readonly AllowedConnection[],
  declarations: Declarations,
): AllowedConnection[] {
  const policies = [namespaceRules(declarations), ...resourceRules(declarations)].map(
    (spec): NetworkPolicy => ({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'declared', namespace: pod.namespace },
      spec,
    }),
  );
  return undeclaredConnections(allowed, allowedConnections(pod, policies)).filter(
    (one) => !(isDns(one) && one.peer.kind === 'addresses' && SINGLE_ADDRESS.test(one.peer.cidr)),
  );
}

export function isDns({ direction, ports: range }: AllowedConnection): boolean {
  return direction === 'Egress' && range !== undefined && range.first === range.last && DNS_PORTS.includes(range.first);
}

/** Includes the DNS policies that admission lets users add: to pods, private ranges and single addresses. */
function namespaceRules({ operator: { monitoringNamespace, dnsRules } }: Declarations): PolicySpec {
  const dns = DNS_PORTS.flatMap((port) => ['UDP', 'TCP'].map((protocol) => ({ port, protocol })));
  return {
    podSelector: {},
    policyTypes: ['Ingress', 'Egress'],
    ingress: monitoringNamespace ? [{ from: [podsIn(monitoringNamespace)], ports: [{ port: ports.ops }] }] : [],
    egress: [
      { to: [{ namespaceSelector: {} }, ...PRIVATE_RANGES.map(addressRange)], ports: dns },
      ...dnsRules.map((rule) => ({ to: rule.to, ports: rule.ports ?? dns })),
    ],
  };
}

/** Leaves out what a controller keeps open during a change: a node's previous Tessera, and members being voted out. */
function resourceRules({ resource, consortium, signer, hostNodes, operator }: Declarations): PolicySpec[] {
  const { name, namespace = '' } = resource.metadata;
  const { organization, environment } = resource.spec;
  const parent: Omit<NodeParent, 'role'> = {
    owner: resource,
    name,
    namespace,
    consortium: consortium.metadata.name,
    organization,
    environment,
  };
  switch (resource.kind) {
    case 'QuorumNode': {
      const tessera = tesseraOf(resource);
      const access = nodeAccess({ node: resource, consortium, signer, operator }, tessera ? [tessera] : []);
      const signs = inPodSigner({ node: resource, signer });
      return [nodeNetworkPolicy({ ...parent, role: resource.spec.role, signer: signs }, access).spec];
    }
    case 'TesseraNode': {
      const member = organizationOf(resource, consortium);
      const { embedded, postgres } = resource.spec.database;
      const access = tesseraAccess({
        tessera: resource,
        consortium,
        operator,
        organizationNamespace: member ? namespaceOf(consortium, member) : namespace,
        databasePort: embedded ? undefined : (postgres?.port ?? ports.postgres),
      });
      return [tesseraNetworkPolicy({ ...parent, clusterDomain: operator.clusterDomain }, access).spec];
    }
    case 'HsmSigner':
      return [
        postgresPolicySpec(name),
        ...(resource.spec.placement === 'Deployment'
          ? [signerPolicySpec({ signer: resource, consortium, hostNodes, operator })]
          : []),
      ];
  }
}
