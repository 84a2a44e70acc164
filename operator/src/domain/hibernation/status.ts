import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { MemberResource } from '@quorum-operator/common/api/standing.ts';
import { getCondition, readyFrom, type Verdict } from '../../runtime/conditions.ts';
import { CHECKLIST_APPLIED, SECURE } from '../reasons/checklist.ts';
import { hibernationReasons } from '../reasons/hibernation.ts';

/** Conditions that describe running pods or change with time. The others record facts that hibernation leaves true. */
const LIVE_CONDITIONS: ReadonlySet<string> = new Set([
  ...['Sealing', 'PeersConnected', 'InValidatorSet', 'TesseraReachable', 'PeersReachable', 'DnsReachable'],
  ...['DatabaseReady', 'DatabaseReachable', 'KeysAvailable', 'SignersReady', 'PoliciesLoaded', 'TransactionsMined'],
  ...['CertificatesValid', 'IssuerKeysReady', 'BackupsCurrent'],
]);

/** Status fields of the same nature. */
const LIVE_FIELDS: ReadonlySet<string> = new Set(['peers', 'replicas', 'readyReplicas', 'running', 'nextSchedule']);

export function hibernationVerdict({ metadata, status }: Consortium): Verdict {
  const { phase, waitingFor } = status?.hibernation ?? {};
  if (phase === 'Stopped') {
    const message = `Consortium ${metadata.name} is hibernated: its pods are stopped, and its keys and volumes are kept. To wake it, set its spec.hibernate to false.`;
    return { kind: 'ready', reason: hibernationReasons.Hibernated, message };
  }
  const message = `Consortium ${metadata.name} is stopping its pods.${waitingFor ? ` Waiting for ${waitingFor}.` : ''}`;
  return { kind: 'progressing', reason: hibernationReasons.Hibernating, message };
}

/** Keeps a stall until the spec changes, because it still needs action and decides whether the resource is rejected. */
export function memberVerdict({ metadata, status }: MemberResource, consortium: Consortium): Verdict {
  const stalled = getCondition(status?.conditions, 'Stalled');
  if (stalled?.status === 'True' && stalled.observedGeneration === metadata.generation)
    return { kind: 'stalled', reason: stalled.reason, message: stalled.message };
  // Without the list of pods, or each pod that stops would rewrite the status of every resource.
  const hibernation = consortium.status?.hibernation && { ...consortium.status.hibernation, waitingFor: undefined };
  return hibernationVerdict({ ...consortium, status: { hibernation } });
}

/** Returns the stored status with a new readiness, and without what only running pods can show. */
export function hibernatedStatus({ metadata, status }: MemberResource, verdict: Verdict, now: Date): object {
  const generation = metadata.generation ?? 0;
  const conditions = (status?.conditions ?? [])
    .filter(({ type }) => !LIVE_CONDITIONS.has(type))
    // An edit must not drop a record such as TokenPresent. The checklist dates its own conditions.
    .map((one) => ([SECURE, CHECKLIST_APPLIED].includes(one.type) ? one : { ...one, observedGeneration: generation }));
  const fields = Object.entries(status ?? {}).filter(([name]) => !LIVE_FIELDS.has(name));
  return { ...Object.fromEntries(fields), ...readyFrom({ ...status, conditions }, verdict, generation, now) };
}
