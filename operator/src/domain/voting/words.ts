import type { NewCondition } from '../../runtime/conditions.ts';
import type { VotingReason } from '../reasons/voting.ts';
import { type Decision, type Progress, SMALLEST_TOLERANT_SET } from './decide.ts';
import { CONFIRM_JOINING_ANNOTATION, CONFIRM_REMOVAL_ANNOTATION, type Question } from './elsewhere.ts';

/** `2 votes of alpha, bravo where 3 are needed; none of delta`. Organizations by name, unknown validators by address. */
export function progressText({ needed, given, missing }: Progress, organizations: ReadonlyMap<string, string>): string {
  const named = (addresses: readonly string[]) =>
    addresses
      .map((address) => organizations.get(address) ?? address)
      .sort()
      .join(', ');
  const votes =
    given.length > 0 ? `${given.length} ${given.length === 1 ? 'vote' : 'votes'} of ${named(given)}` : 'no vote';
  const none = missing.length > 0 ? `; none of ${named(missing)}` : '';
  return `${votes} where ${needed} ${needed === 1 ? 'is' : 'are'} needed${none}`;
}

/** Why a declared validator is not voted in, and what to do. @param command that says the person's word */
export function tooFewText(validators: number, command: string): string {
  return `the chain would have ${validators + 1} validators, and with fewer than ${SMALLEST_TOLERANT_SET} no fault is tolerated. Where more are to follow, or that is meant, confirm: ${command}`;
}

/** What stands in the way of a validator's seat, or is on its way. */
export interface Finding {
  readonly reason: VotingReason;
  readonly message: string;
}

/** What a question was answered with; `locked-out`: it was not asked, because another validator is being voted out. */
export type Answer = Decision | { readonly kind: 'locked-out' };

/** How it stands with one validator that has no QuorumNode here; undefined when there is nothing left to do. */
export function findingOf(
  question: Question,
  answer: Answer,
  consortium: string,
  organizations: ReadonlyMap<string, string>,
): Finding | undefined {
  const { subject, goal, obstacle } = question;
  const organization = organizations.get(subject);
  const who = organization === undefined ? subject : `${subject} of ${organization}`;
  const confirm = `kubectl annotate consortium ${consortium} ${CONFIRM_REMOVAL_ANNOTATION}=${subject} --overwrite`;
  const found = (reason: VotingReason, message: string): Finding => ({ reason, message: `${who} ${message}` });
  if (obstacle === 'not-connected')
    return found(
      'VotesMissing',
      'is declared a validator and not proposed yet: no node here is connected with a node of this address',
    );
  if (obstacle === 'never-declared')
    return found(
      'RemovalNeedsConfirmation',
      `is a validator of the chain and was never declared here: declare it, or have it voted out: ${confirm}`,
    );
  if (goal === 'withdrawn' || answer.kind === 'done' || answer.kind === 'settle') return undefined;
  const change = goal === 'in' ? 'in' : 'out';
  switch (answer.kind) {
    case 'unknown':
      return found('VotersUnreachable', `cannot be voted ${change}: no node here answers`);
    case 'vote': {
      const progress = progressText(answer.progress, organizations);
      return answer.progress.given.length >= answer.progress.needed
        ? found(goal === 'in' ? 'VotingIn' : 'VotingOut', `is being voted ${change}: ${progress}`)
        : found('VotesMissing', `is not voted ${change} yet: ${progress}`);
    }
    case 'locked-out':
      return found('RemovalWaiting', 'waits to be voted out: another validator goes first');
    case 'blocked':
      if (goal === 'out') return blocked(answer, found, confirm);
      return found(
        'JoiningNeedsConfirmation',
        `is not voted in: ${tooFewText(answer.set.length, `kubectl annotate consortium ${consortium} ${CONFIRM_JOINING_ANNOTATION}=${subject} --overwrite`)}`,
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
    case 'other-removal':
      return found('RemovalWaiting', 'waits to be voted out: another validator goes first');
    case 'would-halt':
      return found(
        'RemovalWouldHalt',
        `is not voted out: without it the chain would stand still, since too many of the other ${left} validators do not seal; bring them back first`,
      );
    case 'below-four':
      return found(
        'RemovalNeedsConfirmation',
        `is not voted out: only ${left} of ${set.length} validators would remain, and with fewer than ${SMALLEST_TOLERANT_SET} no fault is tolerated; add a validator first, or confirm: ${confirm}`,
      );
  }
}

/** What needs a person comes first. */
const URGENCY: readonly VotingReason[] = [
  'RemovalNeedsConfirmation',
  'JoiningNeedsConfirmation',
  'RemovalWouldHalt',
  'VotersUnreachable',
  'VotesMissing',
  'VotingOut',
  'VotingIn',
  'RemovalWaiting',
];

/** Condition of a Consortium; there only while the chain's validators elsewhere are others than it declares. */
export const VALIDATORS_AGREED = 'ValidatorsAgreed';

export function agreement(findings: readonly Finding[]): Omit<NewCondition, 'observedGeneration'> | undefined {
  const sorted = findings.toSorted((a, b) => URGENCY.indexOf(a.reason) - URGENCY.indexOf(b.reason));
  if (!sorted[0]) return undefined;
  const message = sorted.map((finding) => finding.message).join('. ');
  return { type: VALIDATORS_AGREED, status: 'False', reason: sorted[0].reason, message };
}
