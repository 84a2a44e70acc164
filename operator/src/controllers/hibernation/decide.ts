import { labels } from '@quorum-operator/common/base/names.ts';
import { quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { type KubeObject, keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import type { Workload } from '../../domain/hibernation/workloads.ts';

export interface HibernationInput {
  readonly now: Date;
  /** Start of the hibernation. */
  readonly since: Date;
  readonly jobs: readonly Job[];
  readonly workloads: readonly Workload[];
  readonly pods: readonly Pod[];
  /** `namespace/name` of the hosted nodes in the validator set. */
  readonly validators: readonly string[];
  readonly tenantNamespaces: ReadonlySet<string>;
}

export interface StopStep {
  readonly deletions: readonly Job[];
  readonly scaleDowns: readonly Workload[];
  /** The objects that delay the next stage or the end. Empty once everything has stopped. */
  readonly awaited: readonly KubeObject[];
}

/**
 * A stage stops once the earlier ones have. Jobs need gateways, signers need nodes, geth exits without its Tessera, and
 * a gateway writes to its database until it exits.
 *
 * `halting` has just enough validators to halt the chain. The others then agree on the last block, and any later
 * quorum includes one of them. If all stopped together, one could keep a block that the rest replace after waking.
 */
const STAGES = ['job', 'signer', 'halting', 'node', 'tessera', 'postgres'] as const;
type Stage = (typeof STAGES)[number];

/** Time in which a running Job may finish. A deleted Job is repeated after waking. */
const JOB_SECONDS = 60;
/** Time after the end of a pod's grace period at which its Kubernetes node counts as lost. */
const LOST_SECONDS = 60;
/** Time after which nothing in a tenant's namespace delays the others. */
const TENANT_SECONDS = 300;

/** Decides the next step from the cluster's objects alone, so an operator restart loses nothing. */
export function decideStop(input: HibernationInput): StopStep {
  const { now, since, tenantNamespaces } = input;
  const isPast = (time: Date | string | undefined, seconds: number): boolean =>
    time !== undefined && now.getTime() - new Date(time).getTime() >= seconds * 1000;
  const jobs = input.jobs.filter(isUnfinished);
  const scaled = input.workloads.filter(({ spec }) => spec?.replicas !== 0);
  const pods = input.pods.filter(({ status }) => status?.phase !== 'Succeeded' && status?.phase !== 'Failed');
  const remaining = [...jobs, ...scaled, ...pods].filter(
    ({ metadata }) => !(tenantNamespaces.has(metadata.namespace!) && isPast(since, TENANT_SECONDS)),
  );
  const halting = haltingValidators(input.validators);
  const rank = (object: KubeObject): number => STAGES.indexOf(stageOf(object, halting));
  const holding = remaining.filter(({ metadata }) => !isPast(metadata.deletionTimestamp, LOST_SECONDS));
  const current = holding.reduce((lowest: number, object) => Math.min(lowest, rank(object)), STAGES.length);
  return {
    deletions: isPast(since, JOB_SECONDS) ? jobs.filter(({ metadata }) => !metadata.deletionTimestamp) : [],
    scaleDowns: scaled.filter((workload) => rank(workload) <= current),
    awaited: remaining.filter((object) => rank(object) <= current),
  };
}

function haltingValidators(validators: readonly string[]): ReadonlySet<string> {
  return new Set(validators.toSorted().slice(0, validators.length - quorumSize(validators.length) + 1));
}

function stageOf({ kind, metadata }: KubeObject, halting: ReadonlySet<string>): Stage {
  const { [labels.component]: component, [labels.instance]: name = '' } = metadata.labels ?? {};
  if (kind === 'Job' || metadata.ownerReferences?.some((owner) => owner.kind === 'Job')) return 'job';
  if (component === 'node' && halting.has(keyString(keyOf({ metadata: { ...metadata, name } })))) return 'halting';
  return STAGES.find((stage) => stage === component) ?? 'job';
}

function isUnfinished({ status }: Job): boolean {
  return !status?.conditions?.some(
    ({ type, status }) => (type === 'Complete' || type === 'Failed') && status === 'True',
  );
}
