import type { QuorumNode, QuorumNodeSpec } from '@quorum-operator/common/api/quorum-node.ts';
import { GATEWAY, labels } from '@quorum-operator/common/base/names.ts';
import type { PodTemplateSpec, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { CONTROLLERREVISIONS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { shortHash, stableJson } from '../../../domain/workload/children/hash.ts';
import { requestedImages } from '../../../domain/workload/pod-template/requested-images.ts';
import { IMAGES_ANNOTATION, imagesKey } from '../build/stateful-set.ts';
import type { NodeObservation } from '../observation.ts';
import { gethImage, podSettingsOf } from '../observation.ts';

type Requested = Pick<NodeObservation, 'node' | 'operator'>;

export function imagesOf(observation: Requested): string {
  return imagesKey({
    geth: gethImage(observation as NodeObservation) ?? '',
    sidecar: observation.operator.sidecarImage,
  });
}

export function imagesApplied(statefulSet: StatefulSet | undefined): string {
  return statefulSet?.metadata.annotations?.[IMAGES_ANNOTATION] ?? imagesIn(statefulSet?.spec?.template);
}

export function imagesIn(pod: PodTemplateSpec | undefined): string {
  const images = requestedImages(pod);
  return imagesKey({ geth: images.get('geth') ?? '', sidecar: images.get(GATEWAY) ?? '' });
}

/** Fields that do not end a rollback when they change. Moving a field in or out changes stored hashes. */
type Unhashed =
  | 'consortiumRef'
  | 'organization'
  | 'environment'
  | 'role'
  | 'tesseraRef'
  | 'signerRef'
  | 'tenants'
  | 'exposure'
  | 'storage'
  | 'adopt'
  | 'rollout'
  | 'deletionPolicy'
  | 'suspend';
type UnhashedRpc = 'clients' | 'cors' | 'issuers' | 'limits' | 'exposure';

/** Every other field, so that a new one does not compile until it is hashed or listed above. */
type Hashed = Exclude<keyof QuorumNodeSpec, Unhashed | 'rpc'> | Exclude<keyof QuorumNodeSpec['rpc'], UnhashedRpc>;

/**
 * Hashes the user's settings for the pod. Certificate renewals and similar changes do not affect the hash. A new field
 * must be undefined while it is unused, so that a node keeps the hash already in its status.
 */
export function templateKey(observation: Requested): string {
  const { extraArgs, resources, gcMode, logging, gateway, rpc } = observation.node.spec;
  const { image, pod, ...settings } = {
    image: imagesOf(observation),
    pod: podSettingsOf(observation),
    extraArgs,
    resources,
    gcMode,
    logging,
    gateway,
    tracing: rpc.tracing?.enabled ? rpc.tracing : undefined,
  } satisfies Record<Hashed, unknown>;
  return shortHash(stableJson({ images: image, ...settings, ...pod }));
}

export function isRolledBack(observation: Requested): boolean {
  const { spec, status } = observation.node;
  return (
    spec.rollout.onFailure === 'RollBack' &&
    status?.rollout?.phase === 'RolledBack' &&
    status.rollout.failed?.template === templateKey(observation)
  );
}

/** Restores the template with which the node last served. Returns false if it is gone or already in place. */
export async function rollBack(
  deps: Pick<ControllerDeps, 'client' | 'applier'>,
  { node, statefulSet }: Pick<NodeObservation, 'node' | 'statefulSet'>,
): Promise<boolean> {
  const good = node.status?.rollout?.goodRevision;
  if (!good || !statefulSet || statefulSet.status?.updateRevision === good) return false;
  const { name, namespace } = node.metadata;
  const template = await templateOf(deps.client, node, good);
  if (!template) return false;
  const { labels: objectLabels, ownerReferences } = statefulSet.metadata;
  const manifest: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: {
      name,
      namespace,
      ...(objectLabels ? { labels: objectLabels } : {}),
      ...(ownerReferences ? { ownerReferences } : {}),
    },
    spec: { ...statefulSet.spec, template },
  };
  await deps.applier.apply(STATEFULSETS, manifest, statefulSet);
  return true;
}

/** A ControllerRevision stores the template as a patch. Returns undefined if the revision is gone. */
export async function templateOf(
  client: Pick<ControllerDeps['client'], 'list'>,
  { metadata }: QuorumNode,
  revision: string,
): Promise<PodTemplateSpec | undefined> {
  const revisions = await client.list(CONTROLLERREVISIONS, {
    namespace: metadata.namespace,
    labelSelector: `${labels.instance}=${metadata.name}`,
  });
  const found = revisions.items.find(({ metadata: { name } }) => name === revision);
  const template = (found?.data as { spec?: { template?: PodTemplateSpec & { $patch?: string } } } | undefined)?.spec
    ?.template;
  if (!template) return undefined;
  const { $patch: _, ...rest } = template;
  return rest;
}
