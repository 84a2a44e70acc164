import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { serviceNames } from '../networking/service-names.ts';
import type { Environment } from '../sizing/resources.ts';
import { childLabels, selectorLabels } from './labels.ts';

/** The fields of a QuorumNode that all of its children's builders share. */
export interface NodeFrame {
  readonly owner: KubeObject;
  readonly name: string;
  readonly namespace: string;
  readonly consortium: string;
  readonly organization: string;
  readonly environment: Environment;
  readonly role: 'Validator' | 'Member';
  /** Name of the HsmSigner that the pod's gateway signs for. */
  readonly signer?: string | undefined;
}

export function frameLabels(frame: NodeFrame): Record<string, string> {
  return childLabels({
    program: 'goquorum',
    instance: frame.name,
    consortium: frame.consortium,
    organization: frame.organization,
    component: 'node',
    role: frame.role,
    signer: frame.signer,
  });
}

/** Labels for immutable objects such as the claim template. Omits role and signer, which can change. */
export function claimLabels({ name, consortium, organization }: NodeFrame): Record<string, string> {
  return childLabels({ program: 'goquorum', instance: name, consortium, organization, component: 'node' });
}

export function frameSelector(frame: Pick<NodeFrame, 'name'>): Record<string, string> {
  return selectorLabels({ instance: frame.name, component: 'node' });
}

/** Host names of the node's gateway, most used first. */
export function gatewayNames(frame: Pick<NodeFrame, 'name' | 'namespace' | 'signer'>, clusterDomain: string): string[] {
  const names = [frame.name, ...(frame.signer ? [frame.signer] : [])];
  return names.flatMap((name) => serviceNames(name, frame.namespace, clusterDomain));
}
