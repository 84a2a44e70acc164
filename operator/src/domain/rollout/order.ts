/** The order in which nodes restart. The rollout rules enforce it, and `kubectl quorum rollout status` shows it. */
import { reasons } from '../reasons/quorum-node.ts';

/**
 * A node waits for the outdated nodes of earlier stages. Nodes of one stage take the lock in any order.
 *
 * - `Signer`: a newer gateway of the node's signer is running, so this node's gateway may be unable to sign.
 * - `Member`: a node outside the validator set, which meets a bad image before a validator does.
 */
const STAGES = ['Signer', 'Member', 'Validator'] as const;

export type Stage = (typeof STAGES)[number];

export interface Placement {
  readonly role: 'Validator' | 'Member';
  /** Undefined while unknown. */
  readonly inValidatorSet?: boolean | undefined;
  readonly goesFirst?: boolean | undefined;
}

/** The chain decides: a Member can be in the validator set, and a standby Validator is not. */
export function restartsAsValidator({ role, inValidatorSet }: Placement): boolean {
  return inValidatorSet ?? role === 'Validator';
}

export function stageOf(node: Placement): Stage {
  if (node.goesFirst) return 'Signer';
  return restartsAsValidator(node) ? 'Validator' : 'Member';
}

/** Negative if `one` restarts before `other`, and 0 if either may be first. */
export function compareStages(one: Placement, other: Placement): number {
  return STAGES.indexOf(stageOf(one)) - STAGES.indexOf(stageOf(other));
}

const ROLLOUT_REASONS: readonly string[] = [
  reasons.RolloutWaiting,
  reasons.RolloutPaused,
  reasons.RolloutUnderway,
  reasons.PodStarting,
];

/** Whether a node's turn in the order explains why its condition Ready is False with this reason. */
export function isRolloutReason(reason: string): boolean {
  return ROLLOUT_REASONS.includes(reason);
}
