/** Takes the votes that a change causes with the operator's own decisions, on a network whose nodes all respond. */
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { selectingContract } from '@quorum-operator/common/api/validator-selection.ts';
import { faultTolerance } from '@quorum-operator/common/ethereum/quorum.ts';
import { identityOf, type Observation } from '@quorum-operator/operator/controllers/consortium/observation.ts';
import type { NodeObservation } from '@quorum-operator/operator/controllers/quorum-node/observation.ts';
import { confirmationOf, removal } from '@quorum-operator/operator/controllers/quorum-node/removal.ts';
import {
  membershipGoal,
  membershipVerdict,
} from '@quorum-operator/operator/controllers/quorum-node/validator-membership.ts';
import { allNodes } from '@quorum-operator/operator/domain/directory/directory.ts';
import { type Ballot, type Decision, decide, type Voter } from '@quorum-operator/operator/domain/voting/decide.ts';
import { findingOf } from '@quorum-operator/operator/domain/voting/messages.ts';
import { CONFIRM_JOINING_ANNOTATION, pendingVotes } from '@quorum-operator/operator/domain/voting/remote-validators.ts';
import { withholdsVotes } from '@quorum-operator/operator/domain/voting/voters.ts';
import { titleOf } from '../../manifests/identify.ts';
import type { Effect } from '../effect.ts';
import type { Published } from '../model/consortium.ts';
import { type Comparison, pairsOf } from './comparison.ts';

export interface Election {
  readonly before: readonly string[];
  readonly after: readonly string[];
  readonly effects: readonly Effect[];
}

interface Vote extends Pick<Ballot, 'subject' | 'goal' | 'confirmed'> {
  readonly resource: string;
  /** The validator's name in messages. */
  readonly name: string;
  /** Returns the condition that the operator reports while the vote does not pass. */
  report(decision: Decision): { readonly reason?: string; readonly message: string } | undefined;
}

/** @returns the validator sets and the effects, by name of the Consortium */
export function elections(comparison: Comparison): Map<string, Election> {
  return new Map(pairsOf(comparison, 'Consortium').map(([, one]) => [one.metadata.name, elect(comparison, one)]));
}

function elect(comparison: Comparison, consortium: Consortium): Election {
  const [earlier, later] = [comparison.before, comparison.after].map(
    ({ published }) => published.get(consortium.metadata.name)!,
  ) as [Published, Published];
  const declared = allNodes(earlier.directory).flatMap(({ address, validator }) => (validator ? address : []));
  const before = consortium.status?.validatorSet ?? declared;
  const organizations = new Map(
    [earlier, later].flatMap(({ directory }) => allNodes(directory)).map((one) => [one.address, one.organization]),
  );
  // A vote that is due without the change is not its effect.
  const due = new Set(votesOf(earlier, earlier, before, organizations, comparison.before.held).map(idOf));
  let pending = votesOf(earlier, later, before, organizations, comparison.after.held).filter(
    (vote) => !due.has(idOf(vote)),
  );
  let set = before;
  const effects: Effect[] = [];
  const decisionOn = (vote: Vote): Decision => decide({ ...vote, ...electorate(earlier, later, set) });
  const passes = (vote: Vote): boolean => {
    const decision = decisionOn(vote);
    return decision.kind === 'vote' && decision.progress.given.length >= decision.progress.needed;
  };
  // Removals come first, because a new validator has to start before it is proposed.
  for (let vote = pending.find(passes); vote; vote = pending.find(passes)) {
    const { subject, goal } = vote;
    effects.push(passed(vote, set.length));
    set = goal === 'in' ? [...set, subject] : set.filter((address) => address !== subject);
    pending = pending.filter((other) => other.subject !== subject);
  }
  effects.push(...pending.flatMap((vote) => failed(vote, decisionOn(vote))));
  const summary = effects.length > 0 ? [setEffect(consortium, before, set, organizations)] : [];
  return { before, after: set, effects: [...summary, ...effects, ...unvoted(earlier, later, set)] };
}

const idOf = ({ subject, goal, confirmed }: Vote): string => `${subject} ${goal} ${confirmed}`;

function nodesIn({ nodes }: Observation): QuorumNode[] {
  return nodes.flatMap(({ quorumNode }) => quorumNode ?? []);
}

function deletedNodes(earlier: Published, later: Published): QuorumNode[] {
  const staying = new Set(nodesIn(later.observation).map(titleOf));
  return nodesIn(earlier.observation).filter((node) => !staying.has(titleOf(node)));
}

function votesOf(
  earlier: Published,
  later: Published,
  set: readonly string[],
  organizations: ReadonlyMap<string, string>,
  held: ReadonlySet<string>,
): Vote[] {
  const { consortium } = later.observation;
  const [nodes, deleted] = [nodesIn(later.observation), deletedNodes(earlier, later)];
  const about = (node: QuorumNode): Pick<Vote, 'subject' | 'resource' | 'name'> => {
    return {
      subject: node.status!.address!,
      resource: titleOf(node),
      name: `${node.spec.organization}/${node.metadata.name}`,
    };
  };
  const leaving = deleted.flatMap((node): Vote | [] => {
    const confirmation = confirmationOf(node);
    if (!set.includes(node.status!.address!) || confirmation === 'without-vote') return [];
    const input = { name: node.metadata.name, namespace: node.metadata.namespace!, confirmation, organizations };
    const report = (ballot: Decision) =>
      removal({ ...input, ballot, consortiumLives: true, ran: true, lockedOut: false });
    return { ...about(node), goal: 'out', confirmed: confirmation === 'below-four', report };
  });
  const joining = nodes.flatMap((node): Vote | [] => {
    const gateway = { status: { isValidator: set.includes(node.status!.address!) } } as NodeObservation['gateway'];
    if (held.has(titleOf(node)) || gateway!.status!.isValidator) return [];
    if (membershipGoal({ node, consortium, gateway }) !== 'in') return [];
    const confirmed = node.metadata.annotations?.[CONFIRM_JOINING_ANNOTATION] === node.metadata.name;
    return {
      ...about(node),
      goal: 'in',
      confirmed,
      report: (one) => membershipVerdict(one, 'in', organizations, node),
    };
  });
  const connected = new Set(allNodes(later.directory).map(({ address }) => address));
  const voted = deleted.filter((node) => confirmationOf(node) !== 'without-vote');
  const electors = {
    consortium,
    directory: later.directory,
    nodes: [...nodes, ...voted],
    set,
    proposals: [],
    connected,
  };
  const remote = (consortium.spec.suspend ? [] : pendingVotes(electors))
    .filter(({ goal, subject }) => goal !== 'withdrawn' && set.includes(subject) !== (goal === 'in'))
    .map((vote): Vote => {
      const report = (one: Decision) => findingOf(vote, one, consortium.metadata.name, organizations);
      return {
        ...vote,
        resource: titleOf(consortium),
        name: `${vote.subject} of ${organizations.get(vote.subject)}`,
        report,
      };
    });
  return [...leaving, ...remote, ...joining];
}

/** Every hosted validator responds, also one in a namespace that the user may not read. */
function electorate(
  earlier: Published,
  later: Published,
  set: readonly string[],
): Pick<Ballot, 'voters' | 'idle' | 'contract'> {
  const { consortium } = later.observation;
  const nodes = [...nodesIn(later.observation), ...deletedNodes(earlier, later)];
  const withholding = new Set(nodes.filter(withholdsVotes).map(({ status }) => status!.address));
  const hosted = new Map(
    [earlier, later].flatMap(({ observation }) => observation.nodes).map((one) => [identityOf(one)!.address, one]),
  );
  const response = { block: 0, validators: set, proposals: {}, votes: [] };
  const voters = [...hosted].map(([address, { name, organization }]): Voter => {
    return { name, organization, address, withholds: withholding.has(address), response };
  });
  const contract = selectingContract(consortium.status?.genesis?.validatorSelection, later.forks.head ?? 0);
  return { voters, idle: [], contract };
}

function passed({ goal, resource, name }: Vote, size: number): Effect {
  const [reason, severity] = goal === 'in' ? (['VotedIn', 'Info'] as const) : (['VotedOut', 'Danger'] as const);
  const message = `Validator ${name} is voted ${goal} by the ${size} validators${goal === 'in' ? ', once it runs and has the chain' : ''}.`;
  return { section: 'validators', severity, reason, resource, message, details: { validator: name } };
}

/** Missing votes may yet come from validators in other clusters. */
function failed(vote: Vote, decision: Decision): Effect[] {
  const { reason, message } = vote.report(decision) ?? {};
  if (!reason || !message) return [];
  const common = { reason, resource: vote.resource, message, details: { validator: vote.name } };
  return decision.kind === 'vote'
    ? [{ section: 'validators', severity: 'Danger', ...common }]
    : [{ section: 'refused', severity: 'Error', ...common, remedy: `Follow docs/runbooks/${reason}.md.` }];
}

/** Finds the validators that are deleted without a vote, and so count as failed. */
function unvoted(earlier: Published, later: Published, set: readonly string[]): Effect[] {
  return deletedNodes(earlier, later)
    .filter((node) => confirmationOf(node) === 'without-vote' && set.includes(node.status!.address!))
    .map((node) => ({
      section: 'validators',
      severity: 'Danger',
      reason: 'RemovedWithoutVote',
      resource: titleOf(node),
      message: 'The validator stops without a vote. It stays in the validator set, where it counts as failed.',
    }));
}

function setEffect(
  consortium: Consortium,
  before: readonly string[],
  after: readonly string[],
  organizations: ReadonlyMap<string, string>,
): Effect {
  const [from, to] = [before, after].map((set) => ({
    validators: set.length,
    tolerates: faultTolerance(set.length),
    organizations: set.map((address) => organizations.get(address) ?? address).sort(),
  }));
  const text = (side: typeof from): string =>
    `${side!.validators} validators (${side!.organizations.join(', ')}), of which ${side!.tolerates} may fail`;
  return {
    section: 'validators',
    severity: to!.tolerates < from!.tolerates ? 'Danger' : 'Info',
    reason: 'ValidatorSet',
    resource: titleOf(consortium),
    message: `Before: ${text(from)}. After: ${text(to)}.`,
    details: { before: from, after: to },
  };
}
