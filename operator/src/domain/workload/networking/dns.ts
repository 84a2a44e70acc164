import { type DnsStatus, dnsFailure, dnsFailureIn } from '@quorum-operator/common/contracts/dns.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import type { DnsRule } from '../../../base/config.ts';
import type { NewCondition, Verdict } from '../../../runtime/conditions.ts';

export const dnsReasons = {
  DnsAnswers: 'DnsAnswers',
  DnsUnreachable: 'DnsUnreachable',
} as const;

const TYPE = 'DnsReachable';

/** Locations of the cluster's DNS, in addition to the well-known DNS pods. */
export interface ClusterDns {
  /** From the operator's own resolv.conf. The kubelet gives every pod the same ones. */
  readonly nameservers?: readonly string[] | undefined;
  /** The Helm value `networkPolicy.dns`. */
  readonly rules?: readonly DnsRule[];
}

export type DnsCondition = Omit<NewCondition, 'observedGeneration'>;

export interface DnsReport {
  readonly pod: string;
  /** Absent while the sidecar does not respond or has no result yet. */
  readonly dns?: DnsStatus | undefined;
}

/**
 * Condition DnsReachable. It is absent until a pod has reported.
 * @param pods searched for an init container that failed for lack of DNS, before the sidecar could start
 */
export function dnsCondition(
  previous: readonly Pick<Condition, 'type'>[] | undefined,
  reports: readonly DnsReport[],
  pods: readonly Pod[] = [],
): DnsCondition[] {
  const [failure] = [
    ...reports.flatMap(({ pod, dns }) => (dns?.reachable === false ? [dnsFailure(pod, dns.servers)] : [])),
    ...pods.flatMap(initFailures),
  ];
  if (failure) return [{ type: TYPE, status: 'False', reason: dnsReasons.DnsUnreachable, message: `${failure}.` }];
  if (reports.some(({ dns }) => dns)) {
    return [{ type: TYPE, status: 'True', reason: dnsReasons.DnsAnswers, message: "The cluster's DNS is responding." }];
  }
  if (!previous?.some(({ type }) => type === TYPE)) return [];
  return [{ type: TYPE, status: 'Unknown', reason: 'NotObserved', message: 'No pod has reported its DNS status.' }];
}

function initFailures({ status }: Pod): string[] {
  return (status?.initContainerStatuses ?? [])
    .filter(({ ready }) => !ready)
    .flatMap(({ state, lastState }) => dnsFailureIn((state?.terminated ?? lastState?.terminated)?.message ?? '') ?? []);
}

/**
 * Names DNS as the cause of a pod's problem. A healthy pod stays Ready: consensus uses IP addresses, and a DNS outage
 * must not make healthy validators look failed.
 */
export function blameDns(problem: Verdict | undefined, [dns]: readonly DnsCondition[]): Verdict | undefined {
  if (!problem || dns?.status !== 'False') return problem;
  return { kind: 'failing', reason: dnsReasons.DnsUnreachable, message: `${dns.message} ${problem.message}` };
}
