import { type Reason, reasons } from '../../domain/reasons/quorum-node.ts';
import { type Decision, SMALLEST_TOLERANT_SET } from '../../domain/voting/decide.ts';
import { contractText, LAST_VALIDATOR, progressText } from '../../domain/voting/messages.ts';

/** The node's name as value allows a set below four validators, and `force` skips the vote. */
export const CONFIRM_REMOVAL_ANNOTATION = 'quorum-operator.io/confirm-removal';
const FORCE = 'force';

export type Confirmation = 'none' | 'below-four' | 'without-vote';

export function confirmationOf(node: {
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
}): Confirmation {
  const value = node.metadata.annotations?.[CONFIRM_REMOVAL_ANNOTATION];
  if (value === FORCE) return 'without-vote';
  return value === node.metadata.name ? 'below-four' : 'none';
}

export interface RemovalInput {
  readonly name: string;
  readonly namespace: string;
  /** Whether the Consortium exists and is not being deleted. */
  readonly consortiumLives: boolean;
  /** Whether the node has ever run, so that the chain may depend on it. */
  readonly ran: boolean;
  readonly confirmation: Confirmation;
  /** State of the vote. Absent if the validators were not queried. */
  readonly ballot?: Decision | undefined;
  readonly lockedOut: boolean;
  /** Organization of each known validator, by lowercase address. */
  readonly organizations: ReadonlyMap<string, string>;
}

export type Removal =
  /** The finalizer may be removed. */
  | { readonly kind: 'release'; readonly reason: Reason; readonly message: string; readonly warning: boolean }
  | { readonly kind: 'wait' | 'stalled'; readonly reason: Reason; readonly message: string };

export function removalWithoutVote(
  input: Pick<RemovalInput, 'consortiumLives' | 'ran' | 'confirmation'>,
): Extract<Removal, { kind: 'release' }> | undefined {
  const release = (reason: Reason, message: string, warning = false) =>
    ({ kind: 'release', reason, message, warning }) as const;
  if (!input.consortiumLives)
    return release(
      reasons.RemovalWithoutVote,
      'The validator is removed without a vote because its Consortium no longer exists.',
    );
  if (!input.ran) {
    return release(
      reasons.RemovalWithoutVote,
      'The validator is removed without a vote because it never ran. If the genesis lists it, it is voted out once you remove it from spec.validators.',
    );
  }
  if (input.confirmation === 'without-vote') {
    return release(
      reasons.RemovedWithoutVote,
      `The validator is removed without a vote because of annotation ${CONFIRM_REMOVAL_ANNOTATION}: ${FORCE}. It may still be in the validator set. Vote it out on the other validators, or recreate it with the same key.`,
      true,
    );
  }
  return undefined;
}

export function removal(input: RemovalInput): Removal {
  const { ballot } = input;
  const without = removalWithoutVote(input);
  if (without) return without;
  const wait = (reason: Reason, message: string): Removal => ({ kind: 'wait', reason, message });
  if (input.lockedOut) {
    return wait(reasons.RemovalWaiting, 'Another validator is being voted out. Validators are removed one at a time.');
  }
  const annotate = (value: string) =>
    `kubectl annotate quorumnode ${input.name} -n ${input.namespace} ${CONFIRM_REMOVAL_ANNOTATION}=${value} --overwrite`;
  if (!ballot || ballot.kind === 'unknown') {
    return wait(
      reasons.VotersUnreachable,
      `No vote is possible because no validator in this cluster is both reachable and in sync. Removal continues when one is. To remove this validator without a vote, run: ${annotate(FORCE)}`,
    );
  }
  if (ballot.kind === 'done') {
    const rest = `${ballot.set.length} validators remain`;
    return {
      kind: 'release',
      reason: reasons.VotedOut,
      message: `The validator was voted out. ${rest}.`,
      warning: false,
    };
  }
  if (ballot.kind === 'settle') {
    return wait(
      reasons.VotingOut,
      `The validator was voted out. Discarding the proposals on ${ballot.discard.length} ${ballot.discard.length === 1 ? 'validator' : 'validators'}.`,
    );
  }
  if (ballot.kind === 'contract') {
    const message = `The node is still in the validator set: ${contractText(ballot.contract, 'Remove it from')}, and the deletion continues. To delete it while it is in the set, run: ${annotate(FORCE)}`;
    return { kind: 'stalled', reason: reasons.SelectedByContract, message };
  }
  if (ballot.kind === 'blocked') return blocked(input, ballot, annotate);
  const { given, needed } = ballot.progress;
  const progress = progressText(ballot.progress, input.organizations);
  if (given.length >= needed) return wait(reasons.VotingOut, `The validator is being voted out: ${progress}.`);
  return wait(
    reasons.VotesMissing,
    `The validator cannot be voted out yet: ${progress}. Removal continues when enough validators have voted. To remove it without a vote, run: ${annotate(FORCE)}`,
  );
}

function blocked(
  { name }: RemovalInput,
  ballot: Extract<Decision, { kind: 'blocked' }>,
  annotate: (value: string) => string,
): Removal {
  const left = ballot.set.length - 1;
  const keep = `If the validator was deleted by mistake, run: ${annotate(FORCE)} and apply the QuorumNode again once it is gone. It keeps its key, its volume and its place in the validator set.`;
  switch (ballot.why) {
    case 'last-validator':
      return {
        kind: 'stalled',
        reason: reasons.RemovalNeedsConfirmation,
        message: `The validator is not voted out: ${LAST_VALIDATOR}. ${keep} To replace it, add another validator. To remove the network, delete the Consortium: with deletionPolicy Delete, that destroys this node's key and chain data at once.`,
      };
    case 'other-removal':
      return {
        kind: 'wait',
        reason: reasons.RemovalWaiting,
        message: 'Another validator is being voted out. Validators are removed one at a time.',
      };
    case 'would-halt':
      return {
        kind: 'wait',
        reason: reasons.RemovalWouldHalt,
        message: `Removing this validator would halt the chain: too many of the other ${left} validators are not sealing blocks. Restore them first. To remove it without a vote, run: ${annotate(FORCE)}`,
      };
    case 'below-four':
      return {
        kind: 'stalled',
        reason: reasons.RemovalNeedsConfirmation,
        message: `Only ${left} of ${ballot.set.length} validators would remain, and a network with fewer than ${SMALLEST_TOLERANT_SET} tolerates no failure. ${keep} Otherwise add a validator first, or confirm the removal, after which deletionPolicy Delete destroys the node's volumes: ${annotate(name)}`,
      };
  }
}
