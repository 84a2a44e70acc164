import { serviceNames } from '../networking/service-names.ts';
import { childLabels, selectorLabels } from './labels.ts';
import type { ChildMetadata } from './manifest.ts';
import type { Parent } from './parent.ts';

/** The fields of a QuorumNode that all of its children's builders share. */
export interface NodeParent extends Parent {
  readonly role: 'Validator' | 'Member';
  /** Name of the HsmSigner that the pod's gateway signs for. */
  readonly signer?: string | undefined;
}

export function nodeLabels(parent: NodeParent): Record<string, string> {
  return childLabels({
    program: 'goquorum',
    instance: parent.name,
    consortium: parent.consortium,
    organization: parent.organization,
    component: 'node',
    role: parent.role,
    signer: parent.signer,
  });
}

export function nodeChild(parent: NodeParent): ChildMetadata {
  return { namespace: parent.namespace, labels: nodeLabels(parent), owner: parent.owner };
}

/** Labels for immutable objects such as the claim template. Omits role and signer, which can change. */
export function claimLabels({ name, consortium, organization }: NodeParent): Record<string, string> {
  return childLabels({ program: 'goquorum', instance: name, consortium, organization, component: 'node' });
}

export function nodePodSelector(parent: Pick<NodeParent, 'name'>): Record<string, string> {
  return selectorLabels({ instance: parent.name, component: 'node' });
}

/** Host names of the node's gateway, most used first. */
export function gatewayNames(
  parent: Pick<NodeParent, 'name' | 'namespace' | 'signer'>,
  clusterDomain: string,
): string[] {
  const names = [parent.name, ...(parent.signer ? [parent.signer] : [])];
  return names.flatMap((name) => serviceNames(name, parent.namespace, clusterDomain));
}
