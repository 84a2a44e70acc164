import { organizationOf, tesseraNamespaceOf } from '@quorum-operator/common/api/membership.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { objectNames, ports } from '@quorum-operator/common/base/names.ts';
import type { PodTemplateSpec } from '@quorum-operator/common/kube/manifests.ts';
import { isSameTessera, type TesseraRef, tesseraInPod, tesseraOf } from '../../domain/tessera/node-link.ts';
import { shortHash } from '../../domain/workload/children/hash.ts';
import type { NodeObservation } from './observation.ts';

export function tesseraEndpointOf(node: QuorumNode): { name: string; url: string } | undefined {
  const tessera = tesseraOf(node);
  return tessera && { name: tessera.name, url: `https://${tessera.name}.${tessera.namespace}.svc:${ports.tesseraQ2T}` };
}

/** Ignores another organization's Tessera, or the node would get a certificate that reads its payloads. */
export function tesseraIn(
  pods: PodTemplateSpec | undefined,
  { node, consortium }: Pick<NodeObservation, 'node' | 'consortium'>,
): TesseraRef | undefined {
  const tessera = tesseraInPod(pods);
  const namespaces = [node.metadata.namespace, tesseraNamespaceOf(consortium, organizationOf(node, consortium))];
  return tessera && namespaces.includes(tessera.namespace) ? tessera : undefined;
}

export function tesserasInUse(observation: NodeObservation): TesseraRef[] {
  return distinct([tesseraOf(observation.node), ...deployedTesseras(observation)]);
}

export function deployedTesseras(observation: NodeObservation): TesseraRef[] {
  return distinct(podAndTemplate(observation).map((pods) => tesseraIn(pods, observation)));
}

function distinct(tesseras: readonly (TesseraRef | undefined)[]): TesseraRef[] {
  const all = tesseras.filter((one) => one !== undefined);
  return all.filter((one, index) => all.findIndex((other) => isSameTessera(one, other)) === index);
}

function podAndTemplate({ statefulSet, pod }: Pick<NodeObservation, 'statefulSet' | 'pod'>): PodTemplateSpec[] {
  return [statefulSet?.spec?.template, pod].filter((pods) => pods !== undefined);
}

/**
 * Names the Secret with the node's client certificate for a Tessera. Each Tessera has its own client CA and so its own
 * Secret, which lets a pod use the previous Tessera until it is replaced. The first Tessera's Secret keeps its name
 * without a hash, because renaming it would restart the pod.
 */
export function certificateSecretOf(tessera: TesseraRef, observation: NodeObservation): string {
  const { node } = observation;
  const first = objectNames.ptmTls(node.metadata.name);
  const pods = podAndTemplate(observation);
  const holder = pods.find((one) => mounts(one, first));
  const isFirst = holder ? isSameTessera(tesseraIn(holder, observation), tessera) : pods.length === 0;
  return isFirst ? first : objectNames.ptmTls(node.metadata.name, shortHash(tessera.namespace, tessera.name));
}

function mounts(pods: PodTemplateSpec, secretName: string): boolean {
  const volumes = pods.spec?.volumes ?? [];
  return volumes.some(({ secret }) => secret?.secretName === secretName);
}
