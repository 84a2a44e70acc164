import type { PersistentVolume } from '@quorum-operator/common/kube/manifests.ts';
import { PERSISTENTVOLUMECLAIMS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import type { PodObservation, VolumeObservation } from '../observations.ts';
import type { Readings } from './readings.ts';

const PERSISTENTVOLUMES: ResourceType<PersistentVolume> = {
  group: '',
  version: 'v1',
  plural: 'persistentvolumes',
  kind: 'PersistentVolume',
  namespaced: false,
};

/** A volume does not move, so it is read less often than every round. */
const INTERVAL_SECONDS = 50;

const REGION = 'topology.kubernetes.io/region';
const HOST = 'kubernetes.io/hostname';
/** Each driver has its own zone key, such as `topology.gke.io/zone`. The values match the zones of Kubernetes nodes. */
const ZONE = /\/zone$/;

export function observeVolumes(
  { client, informers }: ReadDeps,
  readings: Readings,
  namespace: string,
  pod: PodObservation,
): Promise<Reading<VolumeObservation[]>> {
  return readings.readCached(`volumes ${namespace}/${pod.name}`, INTERVAL_SECONDS, () =>
    Promise.all(
      pod.claims.map(async (claim) => {
        const known = informers.of(PERSISTENTVOLUMECLAIMS).get({ namespace, name: claim });
        const name = (known ?? (await client.get(PERSISTENTVOLUMECLAIMS, { namespace, name: claim })))?.spec.volumeName;
        const volume = name === undefined ? undefined : await client.get(PERSISTENTVOLUMES, { name });
        return volumeObservation(claim, volume);
      }),
    ),
  );
}

export function volumeObservation(claim: string, volume: PersistentVolume | undefined): VolumeObservation {
  if (volume === undefined) return { claim, regions: [], kubeNodes: [] };
  const terms = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const values = (key: string | RegExp) => [
    ...new Set(
      terms.flatMap(({ matchExpressions = [] }) =>
        matchExpressions.flatMap((one) => {
          const matchesKey = typeof key === 'string' ? one.key === key : key.test(one.key);
          return matchesKey && one.operator === 'In' ? (one.values ?? []) : [];
        }),
      ),
    ),
  ];
  const label = volume.metadata.labels?.[REGION];
  const zones = values(ZONE);
  return {
    claim,
    volume: volume.metadata.name,
    regions: label === undefined ? values(REGION) : [label],
    kubeNodes: values(HOST),
    ...(zones.length === 0 ? {} : { zones }),
  };
}
