import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { objectNames, ports } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { isSame, managerInPod, managerOf, type TransactionManager } from '../../domain/tessera/node-link.ts';
import { shortHash } from '../../domain/workload/hash.ts';
import { organizationOf, tesseraNamespaceOf } from '../../domain/workload/membership.ts';
import type { NodeObservation } from './observation.ts';

/** Name and address of the node's TesseraNode. */
export function transactionManagerOf(node: QuorumNode): { name: string; url: string } | undefined {
  const manager = managerOf(node);
  return manager && { name: manager.name, url: `https://${manager.name}.${manager.namespace}.svc:${ports.tesseraQ2T}` };
}

/**
 * The TesseraNode that a pod, or a template, of the node was made with. One of another organization is none, whoever wrote it there: the node
 * would get a certificate that opens its payloads.
 */
export function managerIn(
  made: { readonly spec?: KubeObject['spec'] } | undefined,
  { node, consortium }: Pick<NodeObservation, 'node' | 'consortium'>,
): TransactionManager | undefined {
  const manager = managerInPod(made);
  const places = [node.metadata.namespace, tesseraNamespaceOf(consortium, organizationOf(node, consortium))];
  return manager && places.includes(manager.namespace) ? manager : undefined;
}

/** Those that the node has to reach: the one that it names, and that of before for as long as its pod, or the next one, has that. */
export function managersInUse(observation: NodeObservation): TransactionManager[] {
  return distinct([managerOf(observation.node), ...managersMade(observation)]);
}

/** Those that its pod, and the next one, are made with. */
export function managersMade(observation: NodeObservation): TransactionManager[] {
  return distinct(podsMade(observation).map((made) => managerIn(made, observation)));
}

function distinct(managers: readonly (TransactionManager | undefined)[]): TransactionManager[] {
  const all = managers.filter((one) => one !== undefined);
  return all.filter((one, index) => all.findIndex((other) => isSame(one, other)) === index);
}

/** The template and the pod, as far as there are any. */
function podsMade({ statefulSet, pod }: Pick<NodeObservation, 'statefulSet' | 'pod'>): { spec?: KubeObject['spec'] }[] {
  return [statefulSet?.spec?.template, pod].filter((made) => made !== undefined);
}

/**
 * Secret with the certificate that the node shows to a manager. Each manager lets nodes in by an authority of its own, so each has its own Secret: a pod shows what the
 * manager of before takes until it is replaced. That of the manager that a node began with has a name without hash, and keeps it: another name would be a restart.
 */
export function certificateSecretOf(manager: TransactionManager, observation: NodeObservation): string {
  const { node } = observation;
  const first = objectNames.ptmTls(node.metadata.name);
  const made = podsMade(observation);
  const holder = made.find((one) => mounts(one, first));
  const isFirst = holder ? isSame(managerIn(holder, observation), manager) : made.length === 0;
  return isFirst ? first : objectNames.ptmTls(node.metadata.name, shortHash(manager.namespace, manager.name));
}

function mounts(made: { readonly spec?: KubeObject['spec'] }, secretName: string): boolean {
  const volumes = (made.spec?.volumes ?? []) as readonly { secret?: { secretName?: string } }[];
  return volumes.some(({ secret }) => secret?.secretName === secretName);
}
