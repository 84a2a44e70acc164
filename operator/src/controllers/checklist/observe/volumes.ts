import { PERSISTENTVOLUMECLAIMS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { Reading } from '../../../domain/backup/looks.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import type { PodSeen, VolumeSeen } from '../observations.ts';
import type { Readings } from './readings.ts';

const PERSISTENTVOLUMES: ResourceType = {
  group: '',
  version: 'v1',
  plural: 'persistentvolumes',
  kind: 'PersistentVolume',
  namespaced: false,
};

/** A volume does not move, so it is read this often, seconds. */
const EVERY = 50;

const REGION = 'topology.kubernetes.io/region';
const HOST = 'kubernetes.io/hostname';
/** Each driver has a name of its own for it, `topology.gke.io/zone` say; its values are those of the machines' zones. */
const ZONE = /\/zone$/;

/** Where the volumes of a pod are. */
export function observeVolumes(
  { client, informers }: Pick<ControllerDeps, 'client' | 'informers'>,
  readings: Readings,
  namespace: string,
  pod: PodSeen,
): Promise<Reading<VolumeSeen[]>> {
  return readings.atMost(`volumes ${namespace}/${pod.name}`, EVERY, () =>
    Promise.all(
      pod.claims.map(async (claim) => {
        const known = informers.of<KubeObject>(PERSISTENTVOLUMECLAIMS).get({ namespace, name: claim });
        const name = (known ?? (await client.get(PERSISTENTVOLUMECLAIMS, { namespace, name: claim })))?.spec
          ?.volumeName as string | undefined;
        const volume = name === undefined ? undefined : await client.get(PERSISTENTVOLUMES, { name });
        return volumeSeen(claim, volume);
      }),
    ),
  );
}

interface Term {
  readonly matchExpressions?: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values?: readonly string[];
  }[];
}

/** Regions, zones and machines that a volume is bound to, by its labels and its affinity. */
export function volumeSeen(claim: string, volume: KubeObject | undefined): VolumeSeen {
  if (volume === undefined) return { claim, regions: [], machines: [] };
  const terms = (volume.spec?.nodeAffinity?.required?.nodeSelectorTerms ?? []) as Term[];
  const values = (key: string | RegExp) => [
    ...new Set(
      terms.flatMap(({ matchExpressions = [] }) =>
        matchExpressions.flatMap((one) => {
          const isMeant = typeof key === 'string' ? one.key === key : key.test(one.key);
          return isMeant && one.operator === 'In' ? (one.values ?? []) : [];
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
    machines: values(HOST),
    ...(zones.length === 0 ? {} : { zones }),
  };
}
