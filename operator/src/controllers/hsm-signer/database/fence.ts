/** Finds the gateways that the database refuses. See docs/adr/0081-one-fence-for-outdated-gateways.md. */
import type { HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { reasons } from '../../../domain/reasons/hsm-signer.ts';
import { podIsReady } from '../../../domain/workload/pod-status/pod.ts';
import type { Verdict } from '../../../runtime/conditions.ts';
import type { SignerObservation } from '../observation.ts';
import type { GatewayPolicies } from '../policies.ts';
import { decideDatabase } from './decide.ts';

const MAX_LISTED = 16;

export interface FenceDecision {
  /** The version that a gateway needs to write. Undefined until a gateway has reported it. */
  readonly minWriter: number | undefined;
  /** Names of the pods whose gateways are older. */
  readonly outdated: readonly string[];
  /** Names of the newer pods that leave the database to `writers` until clients come to them. */
  readonly waiting: readonly string[];
  /** The Ready pods whose gateways may write. */
  readonly writers: readonly Pod[];
}

export function decideFence(observation: SignerObservation): FenceDecision {
  const { signer, gateways = [], gatewayPods } = observation;
  const { id } = decideDatabase(observation).record;
  const users = gateways.filter(({ signing }) => signing?.identity?.state === 'serving' && signing.identity.id === id);
  const reported = users.flatMap(({ signing }) => signing?.fence?.minWriter ?? []);
  // After a rollback of every pod, no gateway may be left that reports the minimum.
  const recorded = signer.status?.database?.id === id ? signer.status?.database?.minWriter : undefined;
  const minWriter = reported.length > 0 ? Math.max(...reported) : recorded;
  const versionOf = ({ signing }: GatewayPolicies): number => signing?.fence?.version ?? 0;
  const podsOf = (list: readonly GatewayPolicies[]): string[] => list.flatMap(({ pod }) => pod ?? []).sort();
  const outdated = podsOf(gateways.filter((each) => each.signing !== undefined && versionOf(each) < (minWriter ?? 0)));
  const writers = (gatewayPods?.pods ?? []).filter(
    (pod) =>
      podIsReady(pod) && !outdated.includes(pod.metadata.name) && users.some((user) => user.pod === pod.metadata.name),
  );
  const newest = Math.max(...users.map(versionOf));
  const waiting = writers.length > 0 ? podsOf(gateways.filter((each) => versionOf(each) > newest)) : [];
  return { minWriter, outdated, waiting, writers };
}

/** Whether clients must be led to `writers` only. Without one, outdated gateways stay, because reads still work. */
export const selectsWriters = ({ outdated, waiting, writers }: FenceDecision): boolean =>
  outdated.length + waiting.length > 0 && writers.length > 0;

export function fenceStatus(
  observation: SignerObservation,
): Pick<NonNullable<HsmSignerStatus['database']>, 'minWriter' | 'outdatedPods'> {
  const { minWriter, outdated } = decideFence(observation);
  return {
    ...(minWriter !== undefined && { minWriter }),
    ...(outdated.length > 0 && { outdatedPods: outdated.slice(0, MAX_LISTED) }),
  };
}

export function fenceVerdict(observation: SignerObservation): Verdict | undefined {
  const { outdated, waiting, writers } = decideFence(observation);
  if (outdated.length === 0) {
    if (waiting.length === 0) return undefined;
    const older = writers.map(({ metadata }) => metadata.name).slice(0, MAX_LISTED);
    const message = `Pods with an older gateway sign until the rollout replaces them: ${older.join(', ')}. The newer gateways then migrate the database. If this lasts, run kubectl quorum rollout status.`;
    return { kind: 'progressing', reason: reasons.GatewayOutdated, message };
  }
  const problem = `A newer gateway has migrated the database, so the gateways of these pods cannot sign: ${outdated.slice(0, MAX_LISTED).join(', ')}.`;
  const advice =
    'Let the rollout finish. After a rollback, set the Helm value images.sidecar to the newer image again.';
  return writers.length > 0
    ? { kind: 'progressing', reason: reasons.GatewayOutdated, message: `${problem} The others sign. ${advice}` }
    : { kind: 'failing', reason: reasons.GatewayOutdated, message: `${problem} No other gateway is ready. ${advice}` };
}
