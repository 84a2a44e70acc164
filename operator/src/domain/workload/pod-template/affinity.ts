import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { Affinity, PodAffinityTerm } from '@quorum-operator/common/kube/manifests.ts';
import type { DatabasePods } from '../networking/database-pods.ts';
import type { Environment } from '../sizing/resources.ts';

const HOSTNAME = 'kubernetes.io/hostname';

/** @param database an additional database to avoid, whose pods lack the operator's labels */
function onSeparateHosts(consortiumName: string, database: DatabasePods | undefined): Affinity['podAntiAffinity'] {
  const consortium = { matchLabels: { [labels.consortium]: consortiumName } };
  return {
    requiredDuringSchedulingIgnoredDuringExecution: [
      {
        topologyKey: HOSTNAME,
        namespaceSelector: consortium,
        labelSelector: {
          ...consortium,
          matchExpressions: [{ key: labels.component, operator: 'In', values: ['node', 'tessera', 'postgres'] }],
        },
      },
      ...(database ? [avoidHostsOf(database)] : []),
    ],
  };
}

/** A term without `namespaces` applies to the pod's own namespace. */
function avoidHostsOf({ namespace, labels: matchLabels }: DatabasePods): PodAffinityTerm {
  return {
    topologyKey: HOSTNAME,
    namespaces: namespace ? [namespace] : undefined,
    labelSelector: { matchLabels },
  };
}

/**
 * Prefers the zone with the fewest validators of the consortium. A topology spread constraint would count one namespace only.
 * It is a preference, because a validator whose volume is bound, or whose cluster has one zone or none, must still be scheduled.
 */
function acrossZones(consortiumName: string): Affinity['podAntiAffinity'] {
  const consortium = { [labels.consortium]: consortiumName };
  const podAffinityTerm: PodAffinityTerm = {
    topologyKey: 'topology.kubernetes.io/zone',
    namespaceSelector: { matchLabels: consortium },
    labelSelector: { matchLabels: { ...consortium, [labels.component]: 'node', [labels.role]: 'validator' } },
  };
  return { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] };
}

export const REGION_LABEL = 'topology.kubernetes.io/region';

/** Also restricts the pod's volume, which is provisioned where the pod is scheduled or else pins the pod. */
function withinRegions(regions: readonly string[]): Affinity['nodeAffinity'] {
  const expression = { key: REGION_LABEL, operator: 'In', values: [...regions].sort() };
  return {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: [expression] }] },
  };
}

/** The official Tessera image and its vault variants, in any registry. Captures the repository, the tag and the digest. */
export const OFFICIAL_TESSERA = /^((?:.*\/)?quorumengineering\/tessera)(?::([^@]+))?(@.+)?$/;

/** Tessera is published for amd64 only. This is only a preference, because an arm64 node may emulate amd64, as Docker Desktop does. */
export function architecturePreference(images: readonly string[]): Affinity['nodeAffinity'] {
  if (!images.some((image) => OFFICIAL_TESSERA.test(image))) return undefined;
  const preference = { matchExpressions: [{ key: 'kubernetes.io/arch', operator: 'In', values: ['amd64'] }] };
  return { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] };
}

export interface Placement {
  readonly environment: Environment;
  readonly consortium: string;
  /** Set only for a GoQuorum node. */
  readonly role?: 'Validator' | 'Member' | undefined;
  /** Regions that may store the organization's data. Empty allows any. */
  readonly regions: readonly string[];
  /** Pods of the workload's database, if known. */
  readonly database?: DatabasePods | undefined;
  /** The image of the pod's main container. */
  readonly image?: string;
}

export function podAffinity({ environment, consortium, role, regions, database, image = '' }: Placement): {
  affinity?: Affinity;
} {
  const podAntiAffinity = {
    ...(environment === 'Production' ? onSeparateHosts(consortium, database) : {}),
    ...(role === 'Validator' ? acrossZones(consortium) : {}),
  };
  const nodeAffinity = { ...(regions.length > 0 ? withinRegions(regions) : {}), ...architecturePreference([image]) };
  const affinity: Affinity = {
    nodeAffinity: Object.keys(nodeAffinity).length > 0 ? nodeAffinity : undefined,
    podAntiAffinity: Object.keys(podAntiAffinity).length > 0 ? podAntiAffinity : undefined,
  };
  return affinity.nodeAffinity || affinity.podAntiAffinity ? { affinity } : {};
}

export function regionsOf(consortium: Consortium | undefined, organization: string): readonly string[] {
  return consortium?.spec.organizations.find(({ name }) => name === organization)?.jurisdictions ?? [];
}
