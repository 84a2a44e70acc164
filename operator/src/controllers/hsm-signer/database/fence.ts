/** Finds the gateways that the database refuses. See docs/adr/0081-one-fence-for-outdated-gateways.md. */
import type { HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { reasons } from '../../../domain/reasons/hsm-signer.ts';
import { podIsReady } from '../../../domain/workload/pod-status/pod.ts';
import type { Verdict } from '../../../runtime/conditions.ts';
import type { SignerObservation } from '../observation.ts';
import { decideDatabase } from './decide.ts';

const MAX_LISTED = 16;

export interface FenceDecision {
  /** The version that a gateway needs to write. Undefined until a gateway has reported it. */
  readonly minWriter: number | undefined;
  /** Names of the pods whose gateways are older. */
  readonly outdated: readonly string[];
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
  const outdated = gateways
    .filter(({ signing }) => signing !== undefined && (signing.fence?.version ?? 0) < (minWriter ?? 0))
    .flatMap(({ pod }) => pod ?? [])
    .sort();
  const writers = (gatewayPods?.pods ?? []).filter(
    (pod) =>
      podIsReady(pod) && !outdated.includes(pod.metadata.name) && users.some((user) => user.pod === pod.metadata.name),
  );
  return { minWriter, outdated, writers };
}

/** Whether clients must be kept from outdated gateways. Without another gateway they stay, because reads still work. */
export const excludesOutdated = ({ outdated, writers }: FenceDecision): boolean =>
  outdated.length > 0 && writers.length > 0;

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
  const { outdated, writers } = decideFence(observation);
  if (outdated.length === 0) return undefined;
  const problem = `A newer gateway has migrated the database, so the gateways of these pods cannot sign: ${outdated.slice(0, MAX_LISTED).join(', ')}.`;
  const advice =
    'Let the rollout finish. After a rollback, set the Helm value images.sidecar to the newer image again.';
  return writers.length > 0
    ? { kind: 'progressing', reason: reasons.GatewayOutdated, message: `${problem} The others sign. ${advice}` }
    : { kind: 'failing', reason: reasons.GatewayOutdated, message: `${problem} No other gateway is ready. ${advice}` };
}
