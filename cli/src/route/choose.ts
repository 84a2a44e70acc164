/** Chooses a gateway, and a relay namespace that its NetworkPolicy admits. */

import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { reportsRejection } from '@quorum-operator/common/api/standing.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { requireAwake } from '../cluster/hibernation.ts';

export interface Organization {
  readonly namespace: string;
  readonly signers: readonly HsmSigner[];
  readonly nodes: readonly QuorumNode[];
  /** The pods that have a gateway. */
  readonly pods: readonly Pod[];
}

export interface TargetRequest {
  readonly signer?: string | undefined;
  readonly node?: string | undefined;
  /** Kind of target to choose if neither is named. `any` prefers a signer. */
  readonly needs: 'signer' | 'node' | 'any';
  readonly relayNamespace?: string | undefined;
}

/** A QuorumNode, or an HsmSigner with all the gateways that sign for it. */
export interface Target {
  readonly kind: 'HsmSigner' | 'QuorumNode';
  readonly name: string;
  readonly namespace: string;
  /** Never empty. */
  readonly gateways: readonly Gateway[];
}

interface Gateway {
  readonly pod: Pod;
  /** The resource whose `spec.rpc.clients` applies to the pod. */
  readonly owner: HsmSigner | QuorumNode;
  readonly kind: Target['kind'];
}

/** A namespace and labels with which the gateway admits a relay pod. */
export interface RelayPlacement {
  /** The Service to connect to, which is also the name in the certificate. */
  readonly host: string;
  readonly namespace: string;
  /** Required by the entry's podSelector. */
  readonly labels: Readonly<Record<string, string>>;
  /** The pod whose image and scheduling settings the relay uses. */
  readonly gatewayPod: Pod;
}

export const serviceHost = (name: string, namespace: string): string => `${name}.${namespace}.svc`;

const nameOf = ({ metadata }: { metadata: { name: string } }): string => metadata.name;
const labelOf = (pod: Pod, key: string): string | undefined => pod.metadata.labels?.[key];

const isReady = ({ pod }: Gateway): boolean =>
  pod.metadata.deletionTimestamp === undefined &&
  (pod.status?.conditions ?? []).some(({ type, status }) => type === 'Ready' && status === 'True');

/** Ranks gateways: ready first, then those that can sign, then members to spare validators, then nodes with Tessera for its private state. */
function gatewaysOf({ signers, nodes, pods }: Organization): Gateway[] {
  const gateways = pods.flatMap((pod): Gateway[] => {
    const kind = labelOf(pod, labels.component) === 'node' ? 'QuorumNode' : 'HsmSigner';
    const owner = [...(kind === 'QuorumNode' ? nodes : signers)].find(
      (one) => nameOf(one) === labelOf(pod, labels.instance),
    );
    return owner === undefined ? [] : [{ pod, owner, kind }];
  });
  const outdated = new Set(signers.flatMap(({ status }) => status?.database?.outdatedPods ?? []));
  const rank = (gateway: Gateway): number => {
    const { role, tesseraRef } = gateway.owner.spec as Partial<QuorumNode['spec']>;
    const state = (isReady(gateway) ? 0 : 8) + (outdated.has(nameOf(gateway.pod)) ? 4 : 0);
    return state + (role === 'Validator' ? 2 : 0) + (tesseraRef ? 0 : 1);
  };
  return gateways.sort((a, b) => rank(a) - rank(b) || nameOf(a.pod).localeCompare(nameOf(b.pod)));
}

/** @throws Error when there is no such resource, the choice is ambiguous, or no gateway is ready */
export function chooseTarget(organization: Organization, request: TargetRequest): Target {
  const { namespace } = organization;
  requireAwake(...organization.signers, ...organization.nodes);
  const all = gatewaysOf(organization);
  const { kind, name } = identify(organization, request, all);
  const gateways = all.filter((gateway) =>
    kind === 'HsmSigner'
      ? labelOf(gateway.pod, labels.signer) === name
      : gateway.kind === kind && nameOf(gateway.owner) === name,
  );
  // A node's Service also routes to an unready pod, whose gateway then forwards to the organization's other nodes.
  if (kind === 'QuorumNode' ? gateways.length === 0 : !gateways.some(isReady))
    throw new Error(`${kind} ${namespace}/${name} has no ready gateway; see kubectl quorum status -n ${namespace}`);
  return { kind, name, namespace, gateways };
}

function identify(
  organization: Organization,
  request: TargetRequest,
  all: readonly Gateway[],
): Pick<Target, 'kind' | 'name'> {
  const { namespace } = organization;
  const [signers, nodes] = [organization.signers.map(nameOf), organization.nodes.map(nameOf)];
  if (signers.length + nodes.length === 0)
    throw new Error(
      `namespace ${namespace} has no QuorumNode or HsmSigner. Find the right namespace with kubectl get quorumnodes -A`,
    );
  const name = request.node ?? request.signer;
  if (name !== undefined) {
    const node = organization.nodes.find((one) => nameOf(one) === name);
    if (node && request.node && request.signer && node.spec.signerRef?.name !== request.signer)
      throw new Error(`QuorumNode ${namespace}/${name} does not name HsmSigner ${request.signer} in spec.signerRef`);
    // Both kinds have a Service named after the resource, so either flag accepts either kind.
    if (node || signers.includes(name)) return { kind: node ? 'QuorumNode' : 'HsmSigner', name };
    const [kind, known] = request.node === undefined ? ['HsmSigner', signers] : ['QuorumNode', nodes];
    throw new Error(
      `${kind} ${namespace}/${name} does not exist. Available in that namespace: ${known.join(', ') || 'none'}`,
    );
  }
  const accepted = organization.signers.filter((one) => !reportsRejection(one)).map(nameOf);
  if (request.needs === 'signer' || (request.needs === 'any' && accepted.length > 0)) {
    if (accepted.length === 1 || signers.length === 1) return { kind: 'HsmSigner', name: accepted[0] ?? signers[0]! };
    const problem =
      signers.length === 0 ? 'no HsmSigner' : `HsmSigners ${signers.join(', ')}. Select one with --signer NAME`;
    throw new Error(`namespace ${namespace} has ${problem}`);
  }
  const ready = all.filter((gateway) => gateway.kind === 'QuorumNode' && isReady(gateway));
  const chosen = ready.find((gateway) => usableClients(gateway, request.relayNamespace).length > 0) ?? ready[0];
  if (chosen === undefined)
    throw new Error(`no QuorumNode in namespace ${namespace} is ready; see kubectl quorum status -n ${namespace}`);
  return { kind: 'QuorumNode', name: nameOf(chosen.owner) };
}

type Client = Pick<RelayPlacement, 'namespace' | 'labels'>;

const clientsOf = ({ owner }: Gateway): Client[] =>
  owner.spec.rpc.clients.map(({ namespace, podSelector }) => ({ namespace, labels: podSelector?.matchLabels ?? {} }));

/** The organization's namespace is used only on request, because admission refuses port-forward there. */
const usableClients = (gateway: Gateway, only: string | undefined): Client[] =>
  clientsOf(gateway).filter(({ namespace }) =>
    only === undefined ? namespace !== gateway.pod.metadata.namespace : namespace === only,
  );

const admits = (gateway: Gateway, pod: Client): boolean =>
  clientsOf(gateway).some(
    (client) =>
      client.namespace === pod.namespace &&
      Object.entries(client.labels).every(([key, value]) => pod.labels[key] === value),
  );

/**
 * Lists relay placements, best first. A signer's Service balances over its gateways, so it is used only if all of them
 * admit the relay.
 * @param only the namespace that the user requested
 * @throws Error that names the missing entry of `spec.rpc.clients`
 */
export function relayPlacements(target: Target, only: string | undefined): RelayPlacement[] {
  const usable = target.kind === 'QuorumNode' ? target.gateways : target.gateways.filter(isReady);
  const found = usable.flatMap((gateway) =>
    usableClients(gateway, only).map((client) => {
      const balanced = target.gateways.every((other) => admits(other, client));
      const host = serviceHost(balanced ? target.name : nameOf(gateway.owner), target.namespace);
      // An entry without a podSelector is better: the relay then need not carry an application's labels.
      const rank = (balanced ? 0 : 2) + (Object.keys(client.labels).length > 0 ? 1 : 0);
      return { rank, placement: { ...client, host, gatewayPod: gateway.pod } };
    }),
  );
  if (found.length === 0) throw missingEntry(usable[0]!, only);
  const ranked = found.sort((a, b) => a.rank - b.rank).map(({ placement }) => placement);
  return ranked.filter(({ namespace }, index) => ranked.findIndex((one) => one.namespace === namespace) === index);
}

function missingEntry(gateway: Gateway, only: string | undefined): Error {
  const { kind, owner } = gateway;
  const { name, namespace } = owner.metadata;
  const listed = [...new Set(clientsOf(gateway).map((client) => client.namespace))].join(', ');
  const problem =
    listed === ''
      ? 'is empty'
      : only === undefined
        ? "lists only the organization's own namespace, where the admission policies refuse port-forward"
        : `does not list namespace ${only} (it lists ${listed})`;
  const patch = [{ op: 'add', path: '/spec/rpc/clients/-', value: { namespace: only ?? 'NAMESPACE' } }];
  return new Error(
    `spec.rpc.clients of ${kind} ${namespace}/${name} ${problem}. Add a namespace in which you may run a relay pod:\n` +
      `  kubectl patch ${kind.toLowerCase()} ${name} -n ${namespace} --type json -p '${JSON.stringify(patch)}'`,
  );
}
