import type { NewCondition } from '../../runtime/conditions.ts';
import type { VotingReason } from '../reasons/voting.ts';
import { type Decision, type Progress, SMALLEST_TOLERANT_SET } from './decide.ts';
import { CONFIRM_JOINING_ANNOTATION, CONFIRM_REMOVAL_ANNOTATION, type PendingVote } from './remote-validators.ts';

/** For example `2 votes (alpha, bravo), 3 required, no vote from delta`. Unknown validators appear by address. */
export function progressText({ needed, given, missing }: Progress, organizations: ReadonlyMap<string, string>): string {
  const named = (addresses: readonly string[]) =>
    addresses
      .map((address) => organizations.get(address) ?? address)
      .sort()
      .join(', ');
  const votes =
    given.length > 0 ? `${given.length} ${given.length === 1 ? 'vote' : 'votes'} (${named(given)})` : 'no votes';
  const none = missing.length > 0 ? `, no vote from ${named(missing)}` : '';
  return `${votes}, ${needed} required${none}`;
}

export function tooFewText(validators: number, command: string): string {
  return `the validator set would grow to ${validators + 1}, and a network with fewer than ${SMALLEST_TOLERANT_SET} validators tolerates no failure. If more validators will follow, or this size is intended, confirm: ${command}`;
}

export const LAST_VALIDATOR = 'the chain needs it as its last validator, which no confirmation overrides';

export function contractText(contract: string, change: 'Add it to' | 'Remove it from'): string {
  return `contract ${contract} selects the validators, so votes have no effect. ${change} the contract`;
}

export interface Finding {
  readonly reason: VotingReason;
  readonly message: string;
}

/** Outcome of a vote. `locked-out` means that it was skipped because another validator is being voted out. */
export type VoteOutcome = Decision | { readonly kind: 'locked-out' };

export function findingOf(
  vote: PendingVote,
  outcome: VoteOutcome,
  consortium: string,
  organizations: ReadonlyMap<string, string>,
  contract?: string,
): Finding | undefined {
  const { subject, goal, obstacle } = vote;
  const organization = organizations.get(subject);
  const validator = organization === undefined ? subject : `${subject} of ${organization}`;
  const confirm = `kubectl annotate consortium ${consortium} ${CONFIRM_REMOVAL_ANNOTATION}=${subject} --overwrite`;
  const found = (reason: VotingReason, message: string): Finding => ({ reason, message: `${validator} ${message}` });
  if (contract && (obstacle || outcome.kind === 'contract'))
    return found(
      'SelectedByContract',
      goal === 'in' || obstacle === 'not-connected'
        ? `is declared but is not in the validator set: ${contractText(contract, 'Add it to')}, or remove it from spec.validators`
        : `is in the validator set but is not declared: ${contractText(contract, 'Remove it from')}, or add it to spec.validators`,
    );
  if (obstacle === 'not-connected')
    return found(
      'VotesMissing',
      'is declared as a validator but has not been proposed yet: no node in this cluster is connected to a node with this address',
    );
  if (obstacle === 'never-declared')
    return found(
      'RemovalNeedsConfirmation',
      `is in the validator set but was never declared in this Consortium. Declare it, or vote it out: ${confirm}`,
    );
  if (goal === 'withdrawn' || outcome.kind === 'done' || outcome.kind === 'settle' || outcome.kind === 'contract')
    return undefined;
  const change = goal === 'in' ? 'in' : 'out';
  switch (outcome.kind) {
    case 'unknown':
      return found('VotersUnreachable', `cannot be voted ${change}: no node in this cluster is reachable`);
    case 'vote': {
      const progress = progressText(outcome.progress, organizations);
      return outcome.progress.given.length >= outcome.progress.needed
        ? found(goal === 'in' ? 'VotingIn' : 'VotingOut', `is being voted ${change}: ${progress}`)
        : found('VotesMissing', `has not been voted ${change} yet: ${progress}`);
    }
    case 'locked-out':
      return found('RemovalWaiting', 'is waiting to be voted out: another validator is being removed first');
    case 'blocked':
      if (goal === 'out') return blocked(outcome, found, confirm);
      return found(
        'JoiningNeedsConfirmation',
        `has not been voted in: ${tooFewText(outcome.set.length, `kubectl annotate consortium ${consortium} ${CONFIRM_JOINING_ANNOTATION}=${subject} --overwrite`)}`,
      );
  }
}

function blocked(
  { why, set }: Extract<Decision, { kind: 'blocked' }>,
  found: (reason: VotingReason, message: string) => Finding,
  confirm: string,
): Finding {
  const left = set.length - 1;
  switch (why) {
    case 'last-validator':
      return found(
        'RemovalNeedsConfirmation',
        `has not been voted out: ${LAST_VALIDATOR}. Declare it in spec.validators and keep it running until another validator has been voted in. If the chain has no blocks yet, see docs/runbooks/GenesisValidatorsAbsent.md`,
      );
    case 'other-removal':
      return found('RemovalWaiting', 'is waiting to be voted out: another validator is being removed first');
    case 'would-halt':
      return found(
        'RemovalWouldHalt',
        `cannot be voted out without halting the chain: too many of the other ${left} validators are not sealing blocks. Restore them first`,
      );
    case 'below-four':
      return found(
        'RemovalNeedsConfirmation',
        `has not been voted out: only ${left} of ${set.length} validators would remain, and a network with fewer than ${SMALLEST_TOLERANT_SET} tolerates no failure. Add a validator first, or confirm the removal: ${confirm}`,
      );
  }
}

/** Reasons that need user action come first. */
const URGENCY: readonly VotingReason[] = [
  'SelectedByContract',
  'RemovalNeedsConfirmation',
  'JoiningNeedsConfirmation',
  'RemovalWouldHalt',
  'VotersUnreachable',
  'VotesMissing',
  'VotingOut',
  'VotingIn',
  'RemovalWaiting',
];

/** Consortium condition, present only while the chain's remote validators differ from the declared ones. */
export const VALIDATORS_AGREED = 'ValidatorsAgreed';

export function agreement(findings: readonly Finding[]): Omit<NewCondition, 'observedGeneration'> | undefined {
  const sorted = findings.toSorted((a, b) => URGENCY.indexOf(a.reason) - URGENCY.indexOf(b.reason));
  if (!sorted[0]) return undefined;
  const message = sorted.map((finding) => finding.message).join('. ');
  return { type: VALIDATORS_AGREED, status: 'False', reason: sorted[0].reason, message };
}
