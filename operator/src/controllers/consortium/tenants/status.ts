/** Reports a Consortium's tenants, and the organizations that have left, in its status, events and metrics. */
import type { Consortium, ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { MAX_DEPARTED, MAX_LISTED, MAX_PROBLEM_LENGTH } from '@quorum-operator/common/api/tenancy.ts';
import { Gauge, type Registry } from 'prom-client';
import { declaredTenants } from '../../../domain/directory/tenants.ts';
import { inspect } from '../../../domain/pki/inspect.ts';
import { trustedIn } from '../../../domain/pki/request.ts';
import { named } from '../../../domain/pki/rotation-message.ts';
import { reasons } from '../../../domain/reasons/consortium.ts';
import type { EventNote } from '../../../runtime/events.ts';
import { warningConditions } from '../../../runtime/warnings.ts';
import type { Decision } from '../decide.ts';
import { type Observation, type ObservedOrganization, tenantOrganizations } from '../observation.ts';

type OrganizationRecord = NonNullable<ConsortiumStatus['organizations']>[number];
type TenantRecord = Pick<OrganizationRecord, 'tenant' | 'problem' | 'peers' | 'cas'>;
type Problem = NonNullable<OrganizationRecord['problem']>;

export const tenantWarnings = warningConditions({
  TenantDegraded: 'TenantsHealthy',
  OrganizationRemains: 'DeparturesComplete',
});

/** Returns the fields of `status.organizations` that concern tenants, by organization. */
export function tenantRecords(observation: Observation, { tenantFindings }: Decision): Map<string, TenantRecord> {
  const { consortium, failures, now } = observation;
  const [tenants, declared] = [tenantOrganizations(observation), declaredTenants(consortium)];
  const observed = new Map(observation.organizations.map((one) => [one.name, one]));
  const findings = Map.groupBy(tenantFindings, ({ organization }) => organization);
  const before = new Map(consortium.status?.organizations?.map((one) => [one.name, one]));
  const recordOf = (name: string): TenantRecord => {
    const [one, tenant] = [observed.get(name), tenants.has(name)];
    const problems = [
      ...(one?.outdatedCas ?? []).map((message) => ({ reason: reasons.TenantLeftBehind, message })),
      ...(failures?.has(name) ? [failures.get(name)!] : []),
      ...(findings.get(name) ?? []),
      ...(one && tenant ? expiredCa(one, now) : []),
    ];
    // A namespace that cannot be read keeps its records.
    const peers = one ? peersOf(observation, one) : before.get(name)?.peers;
    const cas = one?.managed?.bundle === undefined ? before.get(name)?.cas : trustedIn(one.managed.bundle);
    return {
      ...(tenant && { tenant }),
      ...(problems.length > 0 && { problem: combined(problems) }),
      ...(declared.has(name) && peers?.length && { peers }),
      ...(tenant && consortium.spec.issuerRef && cas && { cas }),
    };
  };
  return new Map(consortium.spec.organizations.map(({ name }) => [name, recordOf(name)]));
}

function combined(problems: readonly Problem[]): Problem {
  const message = problems.map((one) => one.message).join(' ');
  return { reason: problems[0]!.reason, message: message.slice(0, MAX_PROBLEM_LENGTH) };
}

function expiredCa({ ca, namespace }: ObservedOrganization, now: Date): Problem[] {
  if (ca.kind !== 'present' || inspect(ca.value).notAfter > now) return [];
  return [{ reason: reasons.CertificateExpired, message: `The CA of namespace ${namespace} has expired.` }];
}

function peersOf({ nodes }: Observation, { name, tesseraNodes }: ObservedOrganization): string[] {
  return [
    ...nodes.filter(({ organization }) => organization === name).map((node) => `QuorumNode/${node.name}`),
    ...tesseraNodes.map(({ metadata }) => `TesseraNode/${metadata.name}`).sort(),
  ].slice(0, MAX_LISTED);
}

export function departedRecords({ departed = [] }: Observation): ConsortiumStatus['departed'] {
  const records = departed.slice(0, MAX_DEPARTED).map((one) => ({ ...one, remains: one.remains.slice(0, MAX_LISTED) }));
  return records.length > 0 ? records : undefined;
}

/** Returns the messages for `tenantWarnings`. */
export function tenantMessages({
  organizations = [],
  departed = [],
}: Pick<ConsortiumStatus, 'organizations' | 'departed'>): Parameters<typeof tenantWarnings.set>[1] {
  const degraded = organizations.flatMap(({ name, problem }) => (problem ? `${name} (${problem.reason})` : []));
  const left = departed.map(({ name, remains }) => `${name} (${named(remains)})`);
  return {
    TenantDegraded:
      degraded.length > 0 ? `Tenants with a problem: ${named(degraded)}. See status.organizations[].problem.` : [],
    OrganizationRemains:
      left.length > 0
        ? `Organizations that spec.organizations does not list still have consent or a namespace: ${named(left)}. A new organization of the same name would inherit them. See status.departed.`
        : [],
  };
}

/** Returns an event for each organization that was added while something of that name remained. */
export function inheritanceEvents({ spec, status }: Consortium): EventNote[] {
  return (status?.departed ?? [])
    .filter(({ name }) => spec.organizations.some((one) => one.name === name))
    .map(({ name, remains }) => ({
      type: 'Warning',
      reason: reasons.OrganizationRemains,
      message: `Organization ${name} was added, and inherits the consent or data that existed under its name: ${named(remains)}.`,
    }));
}

export function tenantMetrics(registry: Registry, consortiums: () => readonly Consortium[]): void {
  new Gauge({
    name: 'quorum_tenant_problem',
    help: '1 for each tenant that has a problem in status.organizations of its Consortium.',
    labelNames: ['consortium', 'organization', 'reason'],
    registers: [registry],
    collect() {
      this.reset();
      for (const { metadata, status } of consortiums())
        for (const { name, problem } of status?.organizations ?? [])
          if (problem) this.set({ consortium: metadata.name, organization: name, reason: problem.reason }, 1);
    },
  });
}
