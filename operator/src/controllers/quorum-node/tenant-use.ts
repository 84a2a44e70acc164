import type { TenantUse } from '@quorum-operator/common/api/tenancy.ts';

const COUNTER = /^quorum_door_tenant_(calls|waits)_total\{[^}]*\btenant="([^"]*)"[^}]*\} (\d+)$/gm;

/** Sums the tenants' counters in a gateway's metrics. The gateway also keeps those of former tenants, which are left out. */
export function tenantUseIn(metrics: string, tenants: readonly string[]): TenantUse[] {
  const use = new Map(tenants.map((organization) => [organization, { organization, calls: 0, waits: 0 }]));
  for (const [, counter, tenant, count] of metrics.matchAll(COUNTER)) {
    const found = use.get(tenant!);
    if (found) found[counter as 'calls' | 'waits'] += Number(count);
  }
  return [...use.values()];
}
