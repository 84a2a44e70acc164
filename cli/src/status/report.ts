import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { HIBERNATED } from '@quorum-operator/common/api/hibernation.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { acceptedBy } from '@quorum-operator/common/api/standing.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { readyCounts } from '@quorum-operator/common/api/validator-set.ts';
import { explainMissingPermission } from '../base/errors.ts';
import { age, table } from '../base/table.ts';
import { countsOfStatus, renderCounts } from '../checklist/summary.ts';
import { staleness } from '../checklist/view.ts';
import { type Freshness, renderFreshness } from '../cluster/freshness.ts';
import { namespaceOf, noneFound, organizationsIn } from '../cluster/namespaces.ts';
import { type ChecklistHeartbeat, membersOf, type NetworkState, withMembers } from '../cluster/read.ts';
import { blockCell, isSealing, renderChain, renderSealing, validatorsOfOrganization } from './chain.ts';
import { conditionOf, qualifiedName, type Resource } from './conditions.ts';
import { withControls } from './controls.ts';
import { type Problem, problemsOf, renderProblem, warningsAbout } from './problems.ts';
import { type TenantRow, tenancyOf, tenantRows } from './tenancies.ts';

type Row = readonly string[];

interface Network {
  readonly name: string;
  /** Absent if the Consortium does not exist or cannot be read. */
  readonly consortium: Consortium | undefined;
  readonly state: NetworkState;
  readonly resources: readonly Resource[];
  readonly checklist: ChecklistHeartbeat | undefined;
}

interface Context {
  readonly now: Date;
  readonly freshness: Freshness | undefined;
  readonly namespaces: readonly string[];
}

/** `checklists` is keyed by Consortium name. `namespaces` are those that `state` covers; empty for all. */
export function renderStatus(
  state: NetworkState,
  now: Date,
  checklists: ReadonlyMap<string, ChecklistHeartbeat> = new Map(),
  freshness?: Freshness,
  namespaces: readonly string[] = [],
): string {
  const warning = freshness ? renderFreshness(freshness) : '';
  const missing = state.missing
    .map((permission) => `Incomplete output: ${explainMissingPermission(permission)}\n`)
    .join('');
  const networks = networksOf(state, checklists).map((one) => renderNetwork(one, { now, freshness, namespaces }));
  const nothing = noneFound(namespaces.length === 0 ? 'Consortium' : 'resources', namespaces);
  return `${warning}${networks.join('\n') + missing || nothing}`;
}

/**
 * Whether all resources could be read and none has a problem. Warnings are not problems. Backups are optional, so that
 * a role for the other kinds is enough for a health check.
 */
export function isHealthy(
  state: NetworkState,
  now: Date,
  checklists: ReadonlyMap<string, ChecklistHeartbeat> = new Map(),
): boolean {
  const isComplete = state.missing.every(({ resource }) => resource === 'quorumbackups');
  return isComplete && networksOf(state, checklists).every((one) => allProblems(one, now).length === 0);
}

/** A missed checklist heartbeat also reveals an operator that holds its Lease but does no work. */
export function overdueChecklists(
  state: NetworkState,
  now: Date,
  checklists: ReadonlyMap<string, ChecklistHeartbeat>,
): string[] {
  return networksOf(state, checklists)
    .filter((network) => overdue(network, now).length > 0)
    .map(({ name }) => `the checklist of Consortium ${name} is overdue.`);
}

function networksOf(state: NetworkState, checklists: ReadonlyMap<string, ChecklistHeartbeat>): Network[] {
  const names = new Set([
    ...state.consortiums.map(({ metadata }) => metadata.name),
    ...membersOf(state).map(({ spec }) => spec.consortiumRef.name),
  ]);
  return [...names].map((name) => {
    const consortium = state.consortiums.find(({ metadata }) => metadata.name === name);
    const own = withMembers(state, name);
    const resources = [...(consortium ? [consortium] : []), ...membersOf(own)];
    return { name, consortium, state: own, resources, checklist: checklists.get(name) };
  });
}

function allProblems(network: Network, now: Date): Problem[] {
  return [...overdue(network, now), ...withControls(problemsOf(network.resources), network.resources)];
}

/** Without an operator, conditions keep their last value regardless of the network's state. */
function overdue({ consortium, checklist }: Network, now: Date): Problem[] {
  if (!consortium || !checklist || consortium.spec.suspend === true || consortium.metadata.deletionTimestamp) return [];
  if (staleness(checklist, now) === undefined) return [];
  const since = age(new Date(checklist.generatedAt), now);
  const text = `the operator last updated the checklist ${since} ago, so this status may be equally old. Check the operator's pods and logs.`;
  return [{ resources: [consortium], text, affects: [] }];
}

function renderNetwork(network: Network, context: Context): string {
  const { consortium, state } = network;
  const { now, freshness } = context;
  const isUpdated = freshness?.operator.state !== 'stopped' && overdue(network, now).length === 0;
  const tenants = consortium ? tenantRows(consortium, state) : [];
  const tableOf = (head: Row, rows: readonly Row[]) => (rows.length === 0 ? [] : [table([head, ...rows])]);
  return [
    ...(consortium ? [overview(consortium, network, context, isUpdated)] : []),
    ...tableOf(
      [
        'ORGANIZATION',
        'NAMESPACE',
        'VALIDATORS',
        'NODES',
        'TESSERA',
        'SIGNERS',
        ...(tenants.length > 0 ? ['TENANCY'] : []),
      ],
      consortium ? organizationRows(consortium, state, context.namespaces, tenants) : [],
    ),
    ...tableOf(
      ['NODE', 'ROLE', 'READY', 'SEALING', 'PEERS', 'BLOCK'],
      state.quorumNodes.map((node) => nodeRow(node, now, isUpdated)),
    ),
    ...tableOf(['TESSERA', 'READY', 'KEYS'], state.tesseraNodes.map(tesseraRow)),
    ...tableOf(['SIGNER', 'READY', 'TOKEN', 'ACCOUNTS'], state.hsmSigners.map(signerRow)),
    ...tableOf(['BACKUP', 'READY', 'LAST'], state.quorumBackups.map(backupRow)),
    findings(network, context),
  ].join('\n');
}

function overview(consortium: Consortium, network: Network, { now, freshness }: Context, isUpdated: boolean): string {
  const { metadata, spec, status } = consortium;
  const nodes = acceptedBy(consortium, network.state.quorumNodes);
  const title = [
    `Consortium ${metadata.name}`,
    `chain ${spec.chainId ?? status?.genesis?.chainId ?? '?'}`,
    spec.environment,
    freshness?.stale ? `status is stale (last reported: ${readiness(consortium)})` : readiness(consortium),
  ];
  return `${title.join(', ')}\n${table([
    ['Validators:', renderSealing(consortium, nodes, isUpdated)],
    ['Chain:', renderChain(nodes, now, isUpdated)],
    ...checklistRow(consortium, network.checklist, now),
  ])}`;
}

function checklistRow({ status }: Consortium, heartbeat: ChecklistHeartbeat | undefined, now: Date): Row[] {
  if (status?.checklist === undefined) return [];
  const counts = renderCounts(countsOfStatus(status.checklist));
  // Show the age only if stale. A current report is rewritten when a result changes, so its age is not the age of the
  // checks.
  const isStale = heartbeat !== undefined && staleness(heartbeat, now) !== undefined;
  return [['Checklist:', isStale ? `stale; ${age(new Date(heartbeat.generatedAt), now)} ago, ${counts}` : counts]];
}

function organizationRows(
  consortium: Consortium,
  state: NetworkState,
  namespaces: readonly string[],
  tenants: readonly TenantRow[],
): Row[] {
  const nodes = acceptedBy(consortium, state.quorumNodes);
  return organizationsIn(consortium, namespaces, membersOf(state)).map((name) => {
    const ready = (all: readonly (QuorumNode | TesseraNode | HsmSigner)[]) => {
      const own = acceptedBy(consortium, all).filter(({ spec }) => spec.organization === name);
      if (own.length === 0) return '-';
      const { ready, unknown } = readyCounts(own);
      return unknown === own.length ? 'unknown' : `${ready}/${own.length}${unknown > 0 ? ` (${unknown} unknown)` : ''}`;
    };
    return [
      name,
      namespaceOf(consortium, name) ?? '(other cluster)',
      String(validatorsOfOrganization(consortium, nodes, name)),
      ready(state.quorumNodes),
      ready(state.tesseraNodes),
      ready(state.hsmSigners),
      ...(tenants.length > 0 ? [tenancyOf(name, tenants)] : []),
    ];
  });
}

function readiness(resource: Resource): string {
  const ready = conditionOf(resource, 'Ready');
  if (ready === undefined) return 'no status yet';
  if (ready.reason === HIBERNATED) return HIBERNATED;
  return ready.status === 'True' ? 'Ready' : `not Ready (${ready.reason})`;
}

function yesNo(resource: Resource, type: string): string {
  const { status, reason } = conditionOf(resource, type) ?? {};
  if (reason === HIBERNATED) return 'hibernated';
  return status === undefined ? '-' : status === 'True' ? 'yes' : status === 'False' ? 'no' : 'unknown';
}

function nodeRow(node: QuorumNode, now: Date, isUpdated: boolean): Row {
  const sealing = isSealing(node);
  const validates = node.spec.role === 'Validator' || node.status?.validator === true;
  // A suspended node keeps the conditions and the peer count of its last check.
  const unknown = conditionOf(node, 'Sealing') === undefined ? '-' : 'unknown';
  return [
    qualifiedName(node),
    node.spec.role,
    yesNo(node, 'Ready'),
    validates ? (sealing === undefined ? unknown : sealing ? 'yes' : 'no') : '-',
    node.spec.suspend ? unknown : String(node.status?.peers ?? unknown),
    blockCell(node, now, isUpdated),
  ];
}

function tesseraRow(tessera: TesseraNode): Row {
  return [qualifiedName(tessera), yesNo(tessera, 'Ready'), (tessera.status?.publicKeys ?? []).join(' ') || '-'];
}

function signerRow(signer: HsmSigner): Row {
  const accounts = (signer.status?.accounts ?? []).map((account) => `${account.name}=${account.address}`);
  return [qualifiedName(signer), yesNo(signer, 'Ready'), yesNo(signer, 'TokenPresent'), accounts.join(' ') || '-'];
}

function backupRow(backup: QuorumBackup): Row {
  return [qualifiedName(backup), yesNo(backup, 'Ready'), backup.status?.lastBackup?.time ?? '-'];
}

function findings(network: Network, { now, freshness }: Context): string {
  const section = (title: string, all: readonly Problem[]) =>
    all.length === 0 ? [] : [`${title}\n${all.map((one) => renderProblem(one, now)).join('\n')}\n`];
  const problems = allProblems(network, now);
  const fine =
    freshness && renderFreshness(freshness) !== ''
      ? 'The stored status reports no problems, but it may be out of date.\n'
      : 'No problems found.\n';
  return [
    ...section('Warnings:', warningsAbout(network.resources)),
    ...(problems.length === 0 ? [fine] : section('Problems:', problems)),
  ].join('\n');
}
