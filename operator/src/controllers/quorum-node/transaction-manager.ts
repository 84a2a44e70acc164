import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { objectNames, ports } from '@quorum-operator/common/base/names.ts';
import type { PodTemplateSpec } from '@quorum-operator/common/kube/manifests.ts';
import { isSame, managerInPod, managerOf, type TransactionManager } from '../../domain/tessera/node-link.ts';
import { shortHash } from '../../domain/workload/hash.ts';
import { organizationOf, tesseraNamespaceOf } from '../../domain/workload/membership.ts';
import type { NodeObservation } from './observation.ts';

/** Returns the name and Q2T URL of the node's TesseraNode. */
export function transactionManagerOf(node: QuorumNode): { name: string; url: string } | undefined {
  const manager = managerOf(node);
  return manager && { name: manager.name, url: `https://${manager.name}.${manager.namespace}.svc:${ports.tesseraQ2T}` };
}

/**
 * Returns the TesseraNode that a pod or template of the node uses. Another organization's Tessera is ignored, because
 * the node would otherwise get a certificate that reads its payloads.
 */
export function managerIn(
  made: PodTemplateSpec | undefined,
  { node, consortium }: Pick<NodeObservation, 'node' | 'consortium'>,
): TransactionManager | undefined {
  const manager = managerInPod(made);
  const places = [node.metadata.namespace, tesseraNamespaceOf(consortium, organizationOf(node, consortium))];
  return manager && places.includes(manager.namespace) ? manager : undefined;
}

/** Lists the Tesseras that the node must reach: the one in its spec, and any that its pod or template still uses. */
export function managersInUse(observation: NodeObservation): TransactionManager[] {
  return distinct([managerOf(observation.node), ...managersMade(observation)]);
}

/** Lists the Tesseras in the node's pod and template. */
export function managersMade(observation: NodeObservation): TransactionManager[] {
  return distinct(podsMade(observation).map((made) => managerIn(made, observation)));
}

function distinct(managers: readonly (TransactionManager | undefined)[]): TransactionManager[] {
  const all = managers.filter((one) => one !== undefined);
  return all.filter((one, index) => all.findIndex((other) => isSame(one, other)) === index);
}

/** Returns the node's template and pod, where they exist. */
function podsMade({ statefulSet, pod }: Pick<NodeObservation, 'statefulSet' | 'pod'>): PodTemplateSpec[] {
  return [statefulSet?.spec?.template, pod].filter((made) => made !== undefined);
}

/**
 * Names the Secret with the node's client certificate for a Tessera. Each Tessera has its own client CA and so its own
 * Secret, which lets a pod use the previous Tessera until it is replaced. The first Tessera's Secret keeps its name
 * without a hash, because renaming it would restart the pod.
 */
export function certificateSecretOf(manager: TransactionManager, observation: NodeObservation): string {
  const { node } = observation;
  const first = objectNames.ptmTls(node.metadata.name);
  const made = podsMade(observation);
  const holder = made.find((one) => mounts(one, first));
  const isFirst = holder ? isSame(managerIn(holder, observation), manager) : made.length === 0;
  return isFirst ? first : objectNames.ptmTls(node.metadata.name, shortHash(manager.namespace, manager.name));
}

function mounts(made: PodTemplateSpec, secretName: string): boolean {
  const volumes = made.spec?.volumes ?? [];
  return volumes.some(({ secret }) => secret?.secretName === secretName);
}
