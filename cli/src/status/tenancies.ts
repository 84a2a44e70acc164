import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { reportsServing } from '@quorum-operator/common/api/hibernation.ts';
import { acceptedBy } from '@quorum-operator/common/api/standing.ts';
import { namespaceOf } from '../cluster/namespaces.ts';
import type { NetworkState } from '../cluster/read.ts';
import { conditionOf } from './conditions.ts';

/** One organization at one host. */
export interface TenantRow {
  readonly consortium: string;
  readonly tenant: string;
  /** Absent for a declared tenant that no node lists, and whose signer names no host. */
  readonly host: string | undefined;
  /** `Ready`, the reason why it does not serve, or `Unknown` without a signer that has reported. */
  readonly state: string;
  /** Addresses of the accounts. */
  readonly accounts: readonly string[];
  /** Names of the host's nodes that list the tenant. */
  readonly nodes: readonly string[];
  /** Sums over those nodes, since each gateway started. Absent if none of them has reported. */
  readonly calls: number | undefined;
  readonly waits: number | undefined;
}

/** Lists the organizations that are declared as tenants, name a host, or are listed by a node. */
export function tenantRows(
  consortium: Consortium,
  state: Pick<NetworkState, 'quorumNodes' | 'hsmSigners'>,
): TenantRow[] {
  const hostNodes = acceptedBy(consortium, state.quorumNodes).filter(({ spec }) => spec.tenants);
  const signersOf = Map.groupBy(acceptedBy(consortium, state.hsmSigners), ({ spec }) => spec.organization);
  return consortium.spec.organizations.flatMap(({ name, tenant: isDeclared }) => {
    const signers = signersOf.get(name) ?? [];
    const listing = hostNodes.filter(({ spec }) => spec.tenants!.organizations.includes(name));
    const hosts = new Set([
      ...signers.flatMap(({ spec }) => spec.host?.organization ?? []),
      ...listing.map(({ spec }) => spec.organization),
    ]);
    const problem = consortium.status?.organizations?.find((one) => one.name === name)?.problem?.reason;
    return (hosts.size === 0 && isDeclared ? [undefined] : [...hosts]).map((host): TenantRow => {
      const nodes = listing.filter(({ spec }) => spec.organization === host);
      const reports = nodes.flatMap(({ status }) => (status?.tenants ? [status.tenants] : []));
      const used = reports.flat().filter(({ organization }) => organization === name);
      const sum = (field: 'calls' | 'waits') =>
        reports.length === 0 ? undefined : used.reduce((total, one) => total + one[field], 0);
      const hosted = signers.filter(({ spec }) => spec.host?.organization === host);
      const troubled = hosted.filter((signer) => !reportsServing(signer));
      const isReady = hosted.length > 0 && troubled.length === 0;
      const reason = troubled.map((signer) => conditionOf(signer, 'Ready')?.reason)[0];
      return {
        consortium: consortium.metadata.name,
        tenant: name,
        host,
        state: problem ?? (isReady ? 'Ready' : (reason ?? 'Unknown')),
        accounts: hosted.flatMap(({ status }) => status?.accounts ?? []).map(({ address }) => address),
        nodes: nodes.map(({ metadata }) => metadata.name),
        calls: sum('calls'),
        waits: sum('waits'),
      };
    });
  });
}

/** Keeps the rows whose tenant or host has one of the namespaces. An empty list keeps all. */
export function rowsIn(consortium: Consortium, rows: readonly TenantRow[], namespaces: readonly string[]): TenantRow[] {
  const isSelected = (name: string | undefined) =>
    name !== undefined && namespaces.includes(namespaceOf(consortium, name) ?? '');
  return rows.filter(({ tenant, host }) => namespaces.length === 0 || isSelected(tenant) || isSelected(host));
}

/** Describes an organization's part in the tenancies, such as "tenant of alpha" or "host of 2". */
export function tenancyOf(organization: string, rows: readonly TenantRow[]): string {
  const hosts = rows.filter(({ tenant }) => tenant === organization).map(({ host }) => host);
  const served = rows.filter(({ host }) => host === organization).length;
  const asTenant = hosts.map((host) => (host === undefined ? 'tenant' : `tenant of ${host}`));
  return [...asTenant, ...(served > 0 ? [`host of ${served}`] : [])].join(', ') || '-';
}
