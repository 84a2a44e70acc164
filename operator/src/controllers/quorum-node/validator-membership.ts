import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { Logger } from 'pino';
import type { ControllerDeps } from '../../domain/deps.ts';
import { type Reason, reasons } from '../../domain/reasons/quorum-node.ts';
import { nodesOf } from '../../domain/rollout/other-nodes.ts';
import { takeVote } from '../../domain/voting/ballot.ts';
import type { Ballot, Decision } from '../../domain/voting/decide.ts';
import { contractText, progressText, tooFewText } from '../../domain/voting/messages.ts';
import { CONFIRM_JOINING_ANNOTATION } from '../../domain/voting/remote-validators.ts';
import { votingNodes } from '../../domain/voting/voters.ts';
import { getCondition, type Verdict } from '../../runtime/conditions.ts';
import { organizationsByAddress } from './deletion.ts';
import { isDeclaredValidator, type NodeObservation } from './observation.ts';

/** A confirmation changes the node and triggers a reconcile, so a stalled vote is polled less often. */
export function voteRequeueSeconds({ kind }: Verdict): number {
  return kind === 'stalled' ? 15 : 3;
}

/** Ready reasons of a vote in progress. They show a restarted operator that there are proposals to discard. */
const VOTING_REASONS: readonly string[] = [
  reasons.VotingIn,
  reasons.VotesMissing,
  reasons.VotersUnreachable,
  reasons.JoiningNeedsConfirmation,
];

export function membershipGoal(
  observation: Pick<NodeObservation, 'node' | 'consortium' | 'gateway'>,
): Ballot['goal'] | undefined {
  const { node, gateway } = observation;
  const inSet = gateway?.status?.isValidator;
  if (inSet === undefined || !node.status?.address) return undefined;
  const before = getCondition(node.status.conditions, 'Ready')?.reason;
  const inProgress = VOTING_REASONS.includes(before ?? '');
  const declared = isDeclaredValidator(observation) && node.spec.role === 'Validator';
  if (declared && (!inSet || inProgress)) return 'in';
  return inProgress ? 'withdrawn' : undefined;
}

export function membershipVerdict(
  decision: Decision,
  goal: Ballot['goal'],
  organizations: ReadonlyMap<string, string>,
  { metadata }: Pick<QuorumNode, 'metadata'>,
): Verdict | undefined {
  const progressing = (reason: Reason, message: string): Verdict => ({ kind: 'progressing', reason, message });
  if (decision.kind === 'done') return undefined;
  if (decision.kind === 'unknown') {
    return progressing(reasons.VotersUnreachable, 'This node cannot be voted in because no validator is reachable.');
  }
  if (decision.kind === 'contract') {
    const message = `The node is declared as a validator but is not in the validator set: ${contractText(decision.contract, 'Add it to')} (see status.address), or remove it from spec.validators.`;
    return { kind: 'stalled', reason: reasons.SelectedByContract, message };
  }
  if (decision.kind === 'blocked') {
    const { name, namespace } = metadata;
    const command = `kubectl annotate quorumnode ${name} -n ${namespace} ${CONFIRM_JOINING_ANNOTATION}=${name} --overwrite`;
    const message = `The node is declared as a validator but has not been voted in: ${tooFewText(decision.set.length, command)}`;
    return { kind: 'stalled', reason: reasons.JoiningNeedsConfirmation, message };
  }
  if (decision.kind !== 'vote') {
    const state = goal === 'in' ? 'The node was voted in' : 'The node is no longer declared as a validator';
    return progressing(reasons.VotingIn, `${state}. Discarding the proposals.`);
  }
  const progress = progressText(decision.progress, organizations);
  return decision.progress.given.length >= decision.progress.needed
    ? progressing(reasons.VotingIn, `The node is declared as a validator and is being voted in: ${progress}.`)
    : progressing(
        reasons.VotesMissing,
        `The node is declared as a validator but has not been voted in yet: ${progress}.`,
      );
}

/** Votes a declared validator into the validator set. Joining removes no validator, so it needs no lock. */
export class ValidatorMembership {
  readonly #deps: ControllerDeps;

  constructor(deps: ControllerDeps) {
    this.#deps = deps;
  }

  /** Takes one voting step for a serving node, which has peers and recent blocks. */
  async reconcile({ node, consortium, gateway }: NodeObservation, log: Logger): Promise<Verdict | undefined> {
    const goal = membershipGoal({ node, consortium, gateway });
    const subject = node.status?.address;
    if (!goal || !subject) return undefined;
    const { informers, gateways, preconditions } = this.#deps;
    const nodes = nodesOf(informers, node.spec.consortiumRef.name);
    const voters = votingNodes(informers, nodes);
    const { name, annotations } = node.metadata;
    const confirmed = annotations?.[CONFIRM_JOINING_ANNOTATION] === name;
    const selection = consortium?.status?.genesis?.validatorSelection;
    const beforeProposal = () => preconditions.requireUnchanged(node, consortium);
    const decision = await takeVote(gateways, { subject, goal, confirmed, voters, selection, beforeProposal }, log);
    if (decision.kind === 'done' && goal === 'in') {
      const message = `The node was voted in. The validator set now has ${decision.set.length} validators.`;
      this.#deps.events.event(node, { type: 'Normal', reason: reasons.VotedIn, message, action: 'Vote' });
    }
    return membershipVerdict(decision, goal, organizationsByAddress(this.#deps, node), node);
  }
}
