import type { Condition } from '@quorum-operator/common/api/common.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { RELAXED } from './checklist/text.ts';
import { staleness } from './checklist/view.ts';
import { type Freshness, renderFreshness } from './freshness.ts';
import type { Kept, NetworkState } from './read.ts';
import { tellRight } from './rights.ts';
import { age, table } from './table.ts';

type Row = readonly string[];

interface Reported {
  kind: string;
  metadata: { namespace?: string; name: string };
  status?: { conditions?: Condition[] };
}

/** Conditions that a healthy resource has as False, or that say nothing is wrong either way. */
const NOT_A_FAULT = new Set(['Reconciling', 'Stalled', 'BreakGlass']);

/**
 * A network at a glance: who takes part, who seals, and for each thing that is not well, why.
 * @param checklists when each was written last, by the name of the consortium
 */
export function renderStatus(
  state: NetworkState,
  now: Date,
  checklists: ReadonlyMap<string, Kept> = new Map(),
  freshness?: Freshness,
): string {
  return `${freshness ? renderFreshness(freshness) : ''}${renderNetworks(state, now, checklists, freshness)}`;
}

function renderNetworks(
  state: NetworkState,
  now: Date,
  checklists: ReadonlyMap<string, Kept>,
  freshness: Freshness | undefined,
): string {
  const missing = state.missing.map((right) => `Not shown: ${tellRight(right)}\n`).join('');
  if (state.consortiums.length > 0) {
    return (
      state.consortiums
        .map((consortium) =>
          renderConsortium(consortium, state, now, checklists.get(consortium.metadata.name), freshness),
        )
        .join('\n') + missing
    );
  }
  // the resources can be read where the Consortium cannot: shown as they are
  const rest = [...state.quorumNodes, ...state.tesseraNodes, ...state.hsmSigners];
  if (rest.length === 0) return missing === '' ? 'No Consortium in this cluster.\n' : missing;
  return `${parts(state.quorumNodes, state.tesseraNodes, state.hsmSigners, now)}\n${troubles(rest, now, freshness)}${missing}`;
}

/** Whether nothing is wrong, as far as it could be read. */
export function isHealthy(state: NetworkState, now: Date, checklists: ReadonlyMap<string, Kept> = new Map()): boolean {
  const all: Reported[] = [...state.consortiums, ...state.quorumNodes, ...state.tesseraNodes, ...state.hsmSigners];
  const isLeft = state.consortiums.some((one) => leftAlone(one, checklists.get(one.metadata.name), now).length > 0);
  return state.missing.length === 0 && !isLeft && all.every((object) => faults(object).length === 0);
}

/** Consortiums whose checklist has missed its heartbeat. That also shows an operator that holds its Lease and does no work. */
export function unattended(state: NetworkState, now: Date, checklists: ReadonlyMap<string, Kept>): string[] {
  return state.consortiums
    .filter((one) => leftAlone(one, checklists.get(one.metadata.name), now).length > 0)
    .map(({ metadata }) => `the checklist of Consortium ${metadata.name} is overdue.`);
}

/** What to say where no operator looks any more: conditions stay as they were then, however the network is. */
function leftAlone({ metadata, spec }: Consortium, kept: Kept | undefined, now: Date): string[] {
  if (kept === undefined || spec.suspend === true || metadata.deletionTimestamp !== undefined) return [];
  if (staleness(kept, now) === undefined) return [];
  const since = age(new Date(kept.generatedAt), now);
  return [
    `  Consortium ${metadata.name}: no operator has looked at it for ${since}, and all that is shown here is as old: see the operator's pods and their log`,
  ];
}

function renderConsortium(
  consortium: Consortium,
  state: NetworkState,
  now: Date,
  kept: Kept | undefined,
  freshness: Freshness | undefined,
): string {
  const belongs = (object: { spec: { consortiumRef: { name: string } } }) =>
    object.spec.consortiumRef.name === consortium.metadata.name;
  const nodes = state.quorumNodes.filter(belongs);
  const tesseras = state.tesseraNodes.filter(belongs);
  const signers = state.hsmSigners.filter(belongs);
  const genesis = consortium.status?.genesis;
  const title = [
    `Consortium ${consortium.metadata.name}`,
    `chain ${consortium.spec.chainId ?? genesis?.chainId ?? '?'}`,
    consortium.spec.environment,
    freshness?.stale ? `status is stale (last reported: ${readyWord(consortium)})` : readyWord(consortium),
  ].join(', ');
  return [
    title,
    `${glance(consortium, nodes, now)}${checklistOf(consortium, kept, now)}`,
    '',
    table([
      ['ORGANIZATION', 'WHERE', 'VALIDATORS', 'NODES', 'TESSERA', 'SIGNERS'],
      ...(consortium.spec.organizations ?? []).map((organization): Row => {
        const of = ({ spec }: { spec: { organization: string } }) => spec.organization === organization.name;
        const validators = (consortium.spec.validators ?? []).filter((each) => each.organization === organization.name);
        return [
          organization.name,
          organization.hosted === false ? 'elsewhere' : namespaceOf(consortium, organization.name),
          String(validators.length),
          readyOf(nodes.filter(of)),
          readyOf(tesseras.filter(of)),
          readyOf(signers.filter(of)),
        ];
      }),
    ]),
    parts(nodes, tesseras, signers, now),
    troubles([consortium, ...nodes, ...tesseras, ...signers], now, freshness, leftAlone(consortium, kept, now)),
  ].join('\n');
}

function parts(
  nodes: readonly QuorumNode[],
  tesseras: readonly TesseraNode[],
  signers: readonly HsmSigner[],
  now: Date,
): string {
  return [
    table([
      ['NODE', 'ROLE', 'READY', 'SEALS', 'PEERS', 'BLOCK', 'BLOCK AGE'],
      ...nodes.map((node) => nodeRow(node, now)),
    ]),
    ...(tesseras.length === 0 ? [] : [table([['TESSERA', 'READY', 'KEYS'], ...tesseras.map(tesseraRow)])]),
    ...(signers.length === 0 ? [] : [table([['SIGNER', 'READY', 'TOKEN', 'ACCOUNTS'], ...signers.map(signerRow)])]),
  ].join('\n');
}

/** How the chain is, in a line: how many seal of how many that have to, and the newest block. */
function glance(consortium: Consortium, nodes: readonly QuorumNode[], now: Date): string {
  const declared = consortium.spec.validators?.length ?? 0;
  const validators = nodes.filter(({ spec }) => spec.role === 'Validator');
  const sealing = validators.filter((node) => condition(node, 'Sealing')?.status === 'True').length;
  const newest = nodes
    .flatMap(({ status }) => status?.lastBlock ?? [])
    .reduce<{ number: number; time: string } | undefined>(
      (best, block) => (best === undefined || block.number > best.number ? block : best),
      undefined,
    );
  const quorum = Math.ceil((2 * declared) / 3);
  const seal = `${sealing} of ${declared} validators seal${declared === validators.length ? '' : ' here'}, ${quorum} are needed`;
  const block =
    newest === undefined ? 'no block is known' : `block ${newest.number}, ${age(new Date(newest.time), now)} old`;
  return `${seal}; ${block}`;
}

/** The counts of the checklist and how old they are: they stay in the status when nobody looks any more. */
function checklistOf({ status }: Consortium, kept: Kept | undefined, now: Date): string {
  const { checklist } = (status ?? {}) as {
    checklist?: { passing: number; failing: number; relaxed?: number; attested: number };
  };
  if (checklist === undefined) return '';
  const relaxed = checklist.relaxed ? ` (${checklist.relaxed} of them ${RELAXED})` : '';
  const counts = `${checklist.passing} pass, ${checklist.failing} fail${relaxed}, ${checklist.attested} attested`;
  if (kept === undefined) return `; checklist, of unknown age: ${counts}`;
  const old = `${age(new Date(kept.generatedAt), now)} old`;
  if (staleness(kept, now) !== undefined)
    return `; checklist: none that holds, no operator keeps it (${old}: ${counts})`;
  return `; checklist: ${counts}, ${old}`;
}

function namespaceOf({ status, metadata }: Consortium, organization: string): string {
  const known = status?.organizations?.find(({ name }) => name === organization)?.namespace;
  return known ?? `${metadata.name}-${organization}`;
}

function readyOf(objects: readonly Reported[]): string {
  if (objects.length === 0) return '-';
  return `${objects.filter((object) => condition(object, 'Ready')?.status === 'True').length}/${objects.length}`;
}

function condition(object: { status?: { conditions?: Condition[] } }, type: string): Condition | undefined {
  return object.status?.conditions?.find((entry) => entry.type === type);
}

function readyWord(object: { status?: { conditions?: Condition[] } }): string {
  const ready = condition(object, 'Ready');
  if (ready === undefined) return 'not seen by the operator';
  return ready.status === 'True' ? 'Ready' : `not Ready (${ready.reason})`;
}

function yesNo(status: string | undefined): string {
  return status === undefined ? '-' : status === 'True' ? 'yes' : status === 'False' ? 'no' : 'unknown';
}

const name = ({ metadata }: { metadata: { namespace?: string; name: string } }) =>
  metadata.namespace === undefined ? metadata.name : `${metadata.namespace}/${metadata.name}`;

function nodeRow(node: QuorumNode, now: Date): Row {
  const block = node.status?.lastBlock;
  return [
    name(node),
    node.spec.role,
    yesNo(condition(node, 'Ready')?.status),
    node.spec.role === 'Validator' ? yesNo(condition(node, 'Sealing')?.status) : '-',
    String(node.status?.peers ?? '-'),
    String(block?.number ?? '-'),
    block === undefined ? '-' : age(new Date(block.time), now),
  ];
}

function tesseraRow(tessera: TesseraNode): Row {
  return [
    name(tessera),
    yesNo(condition(tessera, 'Ready')?.status),
    (tessera.status?.publicKeys ?? []).join(' ') || '-',
  ];
}

function signerRow(signer: HsmSigner): Row {
  const accounts = (signer.status?.accounts ?? []).map((account) => `${account.name}=${account.address}`);
  return [
    name(signer),
    yesNo(condition(signer, 'Ready')?.status),
    yesNo(condition(signer, 'TokenPresent')?.status),
    accounts.join(' ') || '-',
  ];
}

/** Ready first; other conditions that are False too, where their words are not those of Ready again. */
function faults(object: Reported): { condition?: Condition; text: string }[] {
  const ready = condition(object, 'Ready');
  if (ready === undefined) return [{ text: 'the operator has not seen it yet' }];
  const others = (object.status?.conditions ?? []).filter(
    ({ type, status, reason, message }) =>
      type !== 'Ready' &&
      !NOT_A_FAULT.has(type) &&
      status === 'False' &&
      !(
        ready.status !== 'True' &&
        (type === 'Applied' ? ready.message.includes(message) : reason === ready.reason && message === ready.message)
      ),
  );
  return [...(ready.status === 'True' ? [] : [ready]), ...others].map((entry) => ({
    condition: entry,
    text: `${entry.type === 'Ready' ? '' : `${entry.type} is False: `}${entry.reason}: ${entry.message}`,
  }));
}

function troubles(
  objects: readonly Reported[],
  now: Date,
  freshness: Freshness | undefined,
  first: readonly string[] = [],
): string {
  const found = objects.flatMap((object) =>
    faults(object).map(({ condition: entry, text }) => {
      const since = entry === undefined ? '' : ` (${age(new Date(entry.lastTransitionTime), now)})`;
      return `  ${object.kind} ${name(object)}: ${text}${since}`;
    }),
  );
  const lines = [...first, ...found];
  if (lines.length === 0 && freshness && renderFreshness(freshness) !== '')
    return 'The stored status reports no fault, but is not known to be current.\n';
  return lines.length === 0 ? 'Nothing is wrong.\n' : `What is wrong, and why:\n${lines.join('\n')}\n`;
}
