import { membershipFinding } from '@quorum-operator/common/api/membership.ts';
import { CONSORTIUMS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import {
  CONFIGMAPS,
  PODDISRUPTIONBUDGETS,
  PODS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import { type KubeObject, keyOf, keyString, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ReadDeps } from '../../domain/deps.ts';
import { isAccepted, standing, tenantRefusal } from '../../domain/directory/accepted.ts';
import { readDirectory } from '../../domain/gateway/inputs.ts';
import { MEMBER_CAS_ANNOTATION } from '../../domain/pki/annotations.ts';
import { stableTrustBundle } from '../../domain/pki/ca.ts';
import { withMissingClass } from '../../domain/retention/missing-class.ts';
import { recordedKeys } from '../../domain/retention/objects.ts';
import { cordonedKubeNode } from '../../domain/rollout/cordoned-nodes.ts';
import { readKeys, readSecret, readSigners } from '../../domain/tessera/gather-keys.ts';
import { knownUrl } from '../../domain/tessera/parent.ts';
import { containersOf, isServing, podsOf } from '../../domain/tessera/pod-state.ts';
import { nodesCaName } from '../../domain/tessera/secrets.ts';
import type { StoreReader } from '../../runtime/store.ts';
import { inClusterAliases } from './exposure.ts';
import { readDatabase } from './gather-database.ts';
import { readNodesCa } from './nodes-ca.ts';
import type { TesseraObservation } from './observation.ts';
import { organizationNamespaceOf } from './organization-namespace.ts';
import { readPendingLoad } from './restore.ts';
import { readRetained } from './retention.ts';
import { observeOtherTesseras, type Workload } from './rollout/other-tesseras.ts';

type GatherDeps = ReadDeps<'config' | 'now'>;

/** Index of TesseraNodes by Consortium name, registered by the controller. */
export const BY_CONSORTIUM = 'consortium';

export function tesserasOf(tesseras: Pick<StoreReader<TesseraNode>, 'byIndex'>, consortium: string): TesseraNode[] {
  return tesseras.byIndex(BY_CONSORTIUM, consortium);
}

/**
 * Reads all inputs for a TesseraNode. User-supplied Secrets are not cached, so they come from the API server.
 * @param prepared whether the operator may read the namespace. If not, keys and credentials are skipped.
 */
export async function gather(deps: GatherDeps, tessera: TesseraNode, prepared: boolean): Promise<TesseraObservation> {
  const { namespace } = tessera.metadata;
  const cached = <T extends KubeObject>(type: ResourceType<T>, name: string) =>
    deps.informers.of(type).get({ name, namespace });
  const consortiumName = tessera.spec.consortiumRef.name;
  const consortium = deps.informers.of(CONSORTIUMS).get({ name: consortiumName });
  // Skip non-members and TesseraNodes in the wrong namespace: the directory would never list them.
  const placed = tesserasOf(deps.informers.of(TESSERANODES), consortiumName).filter(
    (candidate) =>
      membershipFinding(candidate, consortium, 'Either') === undefined &&
      standing(deps.informers, candidate) !== 'misplaced',
  );
  const tesseras = placed.filter((one) => one.metadata.uid === tessera.metadata.uid || isAccepted(deps.informers, one));
  const directory = readDirectory(cached(CONFIGMAPS, objectNames.members(consortiumName)));
  const { retained, databaseRecord } = prepared ? await readRetained(deps, tessera) : {};
  const [nodesSecret, keys, database] = await Promise.all([
    prepared ? readSecret(deps, namespace, nodesCaName(tessera.metadata.name)) : undefined,
    prepared ? readKeys(deps, tessera, Object.keys(recordedKeys(tessera, retained))) : [],
    prepared ? readDatabase(deps, tessera) : ({ kind: 'unread' } as const),
  ]);
  const statefulSet = cached(STATEFULSETS, tessera.metadata.name);
  const pods = await Promise.all(podsOf(deps, keyOf(tessera)).map((pod) => withMissingClass(deps, pod)));
  const organizationNamespace = organizationNamespaceOf({ tessera, consortium });
  const nodesCa = readNodesCa(deps, nodesSecret, { statefulSet, pods, organizationNamespace });
  const others = tesseras
    .filter(({ metadata }) => metadata.uid !== tessera.metadata.uid)
    .map((other) => workloadOf(deps, other));
  const now = deps.now();
  const { clusterDomain } = deps.config;
  return {
    now,
    tessera,
    consortium,
    operator: {
      namespace: deps.config.namespace,
      clusterDomain,
      sidecarImage: deps.config.sidecarImage,
      defaultTesseraImage: deps.config.defaultImages.tessera,
    },
    directory,
    caBundles: {
      organization: cached(CONFIGMAPS, objectNames.organizationCa)?.data?.['ca.crt'],
      operator: cached(CONFIGMAPS, objectNames.operatorCa)?.data?.['ca.crt'],
      members: cached(CONFIGMAPS, objectNames.membersCa)?.data?.['ca.crt'],
      memberOwners: cached(CONFIGMAPS, objectNames.membersCa)?.metadata.annotations?.[MEMBER_CAS_ANNOTATION],
      // Use a stable order, so that switching the issuing CA does not cause another restart.
      nodes: nodesCa?.kind === 'usable' ? stableTrustBundle(nodesCa.rotation.state) : undefined,
    },
    nodesCa,
    keys,
    signers: readSigners(deps, tessera, organizationNamespace),
    database,
    retained,
    databaseRecord,
    pendingLoad: readPendingLoad(deps, tessera),
    // The directory lists only Tesseras that have a URL.
    tesseras: tesseras
      .filter((candidate) => knownUrl(candidate, clusterDomain))
      .map((candidate) => keyString(keyOf(candidate)))
      .sort(),
    namesake: namesakeOf(tessera, placed),
    tenantRefusal: tenantRefusal(deps.informers, tessera),
    statefulSet,
    externalService: cached(SERVICES, objectNames.externalPeerService(tessera.metadata.name)),
    aliases: inClusterAliases(directory, keyOf(tessera), clusterDomain, (key) => deps.informers.of(SERVICES).get(key)),
    pods,
    cordoned: pods.flatMap((pod) => cordonedKubeNode(deps.informers, pod) ?? []),
    ...observeOtherTesseras(others, pods, now, (image) => nodesRunning(deps, image)),
  };
}

export function namesakeOf({ metadata, spec }: TesseraNode, tesseras: readonly TesseraNode[]): string | undefined {
  const age = ({ creationTimestamp = '', uid = '' }: KubeObject['metadata']) => `${creationTimestamp} ${uid}`;
  const older = tesseras.find(
    (other) =>
      other.metadata.name === metadata.name &&
      other.metadata.namespace !== metadata.namespace &&
      other.spec.organization === spec.organization &&
      age(other.metadata) < age(metadata),
  );
  return older && keyString(keyOf(older));
}

function workloadOf(deps: Pick<GatherDeps, 'informers'>, tessera: TesseraNode): Workload {
  const key = keyOf(tessera);
  const pods = podsOf(deps, key);
  return {
    tessera,
    statefulSet: deps.informers.of(STATEFULSETS).get(key),
    budget: deps.informers.of(PODDISRUPTIONBUDGETS).get(key),
    pods,
    cordoned: pods.some((pod) => cordonedKubeNode(deps.informers, pod) !== undefined),
  };
}

/** Counts the Kubernetes nodes on which a serving pod runs the image. Gateways count: they share the sidecar image. */
function nodesRunning(deps: Pick<GatherDeps, 'informers'>, image: string): number {
  const running = deps.informers
    .of(PODS)
    .list()
    .filter((pod) => isServing(pod) && containersOf(pod.spec).some((container) => container.image === image));
  return new Set(running.map(({ spec }) => spec.nodeName)).size;
}
