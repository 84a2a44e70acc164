import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { LEASE_NAME } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Lease } from '@quorum-operator/common/kube/manifests.ts';
import { LEASES } from '@quorum-operator/common/kube/resources.ts';
import { missingPermission } from '../base/errors.ts';
import { age } from '../base/table.ts';

/** Whether an operator is updating status, according to its leader Lease. */
export type OperatorState =
  | { readonly state: 'running' }
  | { readonly state: 'stopped' | 'unknown'; readonly message: string };

export interface Clock {
  now(): Date;
  sleep(ms: number): Promise<unknown>;
}

type LeaseReader = Pick<KubeClient, 'get' | 'list'>;

/** The leader renews every 2 s, and a standby takes a released Lease within 2.4 s. */
const RECHECK = { times: 5, everyMs: 1_000 } as const;

/**
 * Determines the operator's state from the leader Lease. A Lease that appears expired is polled for a few seconds,
 * because the operator's clock may differ from the local one. Never throws.
 * @param namespaces values of `status.operatorNamespace`; if empty, all namespaces are searched
 */
export async function operatorState(
  client: LeaseReader,
  namespaces: readonly string[],
  clock: Clock = { now: () => new Date(), sleep },
): Promise<OperatorState> {
  try {
    const leases = await readLeases(client, namespaces);
    if (leases.some((lease) => isCurrent(lease, clock.now()))) return { state: 'running' };
    const latest = leases.toSorted((a, b) => renewedAt(a) - renewedAt(b)).at(-1);
    if (!latest) return withoutLease(namespaces);
    const versions = new Set(leases.map(({ metadata }) => metadata.resourceVersion));
    for (let round = 0; round < RECHECK.times; round += 1) {
      await clock.sleep(RECHECK.everyMs);
      const later = await readLeases(client, namespaces);
      if (later.some(({ metadata, spec }) => spec?.holderIdentity && !versions.has(metadata.resourceVersion)))
        return { state: 'running' };
    }
    return { state: 'stopped', message: whyStopped(latest, clock.now()) };
  } catch (error) {
    return { state: 'unknown', message: whyUnknown(error) };
  }
}

async function readLeases(client: LeaseReader, namespaces: readonly string[]): Promise<Lease[]> {
  if (namespaces.length === 0)
    return (await client.list(LEASES, { fieldSelector: `metadata.name=${LEASE_NAME}` })).items;
  // After a reinstallation, some status may still name the earlier namespace, where the permission is gone.
  const reads = await Promise.allSettled(
    namespaces.map((namespace) => client.get(LEASES, { namespace, name: LEASE_NAME })),
  );
  const leases = reads.flatMap((read) => (read.status === 'fulfilled' && read.value ? [read.value] : []));
  const failed = reads.find((read) => read.status === 'rejected');
  if (leases.length === 0 && failed) throw failed.reason;
  return leases;
}

function renewedAt({ spec }: Lease): number {
  return Date.parse(spec?.renewTime ?? '') || 0;
}

function isCurrent(lease: Lease, now: Date): boolean {
  const { holderIdentity, leaseDurationSeconds = 0 } = lease.spec ?? {};
  return Boolean(holderIdentity) && Math.abs(now.getTime() - renewedAt(lease)) <= leaseDurationSeconds * 1000;
}

function withoutLease(namespaces: readonly string[]): OperatorState {
  return namespaces.length > 0
    ? { state: 'stopped', message: `the operator is uninstalled. Lease ${namespaces[0]}/${LEASE_NAME} does not exist.` }
    : {
        state: 'unknown',
        message: `no namespace has a Lease ${LEASE_NAME}. The operator is not installed, or runs without leader election.`,
      };
}

function whyStopped(lease: Lease, now: Date): string {
  const { namespace, name } = lease.metadata;
  const since =
    renewedAt(lease) > 0 && renewedAt(lease) < now.getTime() ? age(new Date(renewedAt(lease)), now) : undefined;
  const cause = lease.spec?.holderIdentity
    ? `has not been renewed${since ? ` for ${since}` : ''}: the operator has crashed, hangs, or cannot reach the API server`
    : `was released${since ? ` ${since} ago` : ''}: the operator was scaled to 0, stopped or uninstalled`;
  return `no operator is running. Lease ${namespace}/${name} ${cause}. See kubectl -n ${namespace} get deployments,pods`;
}

function whyUnknown(error: unknown): string {
  const missing = missingPermission(error);
  if (!missing) return `the operator's Lease cannot be read: ${messageOf(error)}`;
  const unknown = 'cannot determine whether the operator is running.';
  return missing.namespace === undefined
    ? `${unknown} No status names its namespace, and you lack permission to list Leases in all namespaces.`
    : `${unknown} You lack permission to get Lease ${missing.namespace}/${LEASE_NAME}. Either the operator is uninstalled, or the Helm value statusReaders.groups lists none of your groups.`;
}
