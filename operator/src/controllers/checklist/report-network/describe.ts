import type { ChecklistNetwork, OrganizationAccess } from '@quorum-operator/common/api/checklist-network.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { namespacesOf } from '../../../domain/directory/claims.ts';
import { externalListeners } from '../../../domain/gateway/external-listener.ts';
import { type DeclaredIssuer, nodeIssuers, signerIssuers } from '../../../domain/gateway/issuers.ts';
import { formatPeer } from '../../../domain/network/allowed-connections.ts';
import { selectorOf } from '../../../domain/network/selector.ts';
import { podsIn } from '../../../domain/workload/networking/network-policy.ts';
import { formatExposure } from '../controls/gateway-exposure.ts';
import type { NodeObservation, Observations, PodAccessObservation, SignerObservation } from '../observations.ts';
import type { WithPods } from '../transient.ts';
import { connectionsOf, distinct, type PeerContext, sortedGroups } from './connections.ts';

type GatewayOwner = NodeObservation | SignerObservation;

export function describeNetwork(
  consortium: Consortium,
  observed: Observations,
  { operator, clusterId }: Pick<PeerContext, 'operator'> & Pick<ChecklistNetwork, 'clusterId'>,
): ChecklistNetwork {
  const resources = [...observed.nodes, ...observed.tesseras, ...observed.signers];
  // The resources of an organization that was removed from the spec may still run.
  const places = [
    ...resources,
    ...namespacesOf(consortium).map(({ namespace, organization }) => ({ namespace, organization: organization.name })),
  ];
  const owners = new Map(places.map(({ namespace, organization }) => [namespace, organization]));
  const names = distinct([...observed.organizations, ...resources].map(({ organization }) => organization));
  return {
    chainId: consortium.spec.chainId,
    genesisHash: consortium.status?.genesis?.hash,
    environment: consortium.spec.environment,
    clusterId,
    emergencies: [...(observed.cluster.emergencies ?? [])],
    organizations: names.map((name): OrganizationAccess => {
      const own = resources.filter(({ organization }) => organization === name);
      const gatewayOwners = own.filter((one) => one.kind !== 'TesseraNode');
      return {
        name,
        namespaces: distinct(places.filter((one) => one.organization === name).map(({ namespace }) => namespace)),
        clients: clientsOf(gatewayOwners),
        issuers: issuersOf(gatewayOwners),
        connections: connectionsOf(own.flatMap(podAccessOf), { organization: name, owners, operator }),
        unobserved: distinct(own.filter((one) => !isObserved(one)).map((one) => one.name)),
        omitted: 0,
      };
    }),
  };
}

function podAccessOf({ access }: WithPods): readonly PodAccessObservation[] {
  return access && 'value' in access ? access.value : [];
}

function hasOwnPods(resource: WithPods): boolean {
  return resource.kind !== 'HsmSigner' || resource.declared.spec.placement === 'Deployment';
}

function isObserved(resource: WithPods): boolean {
  if (!resource.access || 'error' in resource.access) return false;
  const components = podAccessOf(resource).map(({ component }) => component);
  const hasDatabase = resource.kind !== 'QuorumNode' && (resource.database !== undefined || 'databasePod' in resource);
  if (hasDatabase && !components.includes('database')) return false;
  return !hasOwnPods(resource) || components.some((component) => component !== 'database');
}

function clientsOf(resources: readonly GatewayOwner[]): OrganizationAccess['clients'] {
  const entries = resources.filter(hasOwnPods).flatMap(({ name, declared }) =>
    declared.spec.rpc.clients.map(({ namespace, podSelector }) => ({
      name,
      pods: formatPeer({
        kind: 'pods',
        namespaces: selectorOf(podsIn(namespace).namespaceSelector),
        pods: selectorOf(podSelector),
      }),
    })),
  );
  const external = resources.flatMap(({ name, declared }) =>
    externalListeners(declared).map((listener) => ({ name, pods: formatExposure(listener) })),
  );
  return sortedGroups([...entries, ...external], ({ pods }) => [pods]).map((group) => ({
    pods: group[0].pods,
    resources: distinct(group.map(({ name }) => name)),
  }));
}

function issuersOf(resources: readonly GatewayOwner[]): OrganizationAccess['issuers'] {
  const signers = resources.filter((one) => one.kind === 'HsmSigner');
  const trustedBy = ({ kind, declared }: GatewayOwner): DeclaredIssuer[] =>
    kind === 'HsmSigner'
      ? signerIssuers(declared)
      : nodeIssuers(declared, signers.find(({ name }) => name === declared.spec.signerRef?.name)?.declared);
  const entries = resources.flatMap((resource) =>
    trustedBy(resource).map(({ spec, audience }) => ({
      name: resource.name,
      trust: {
        issuer: spec.issuer,
        audiences: distinct([audience, ...(spec.additionalAudiences ?? [])]),
        keys: keySource(spec),
      },
    })),
  );
  return sortedGroups(entries, ({ trust }) => [trust]).map((group) => ({
    ...group[0].trust,
    resources: distinct(group.map(({ name }) => name)),
  }));
}

/** Names only the host of a URL, whose other parts can hold credentials. */
function keySource({ jwksConfigMapRef, jwksUri, discovery, kubernetes }: DeclaredIssuer['spec']): string {
  if (jwksConfigMapRef) return `ConfigMap ${jwksConfigMapRef.name}`;
  if (jwksUri) return `JWK Set at ${URL.parse(jwksUri)?.host ?? 'an invalid URL'}`;
  if (kubernetes) return 'Kubernetes API server';
  return discovery ? 'OpenID discovery' : 'JWK Set in the spec';
}
