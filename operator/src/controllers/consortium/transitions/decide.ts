import { MAX_DROPPED_TRANSITIONS } from '@quorum-operator/common/api/transitions.ts';
import { type Fork, type ForkRecord, forkKey, forkOf, isDecided, isDropped } from '../../../domain/consensus/forks.ts';
import { type Network, rollOutBlocks } from '../../../domain/rollout/pace.ts';

export interface ForkInput {
  readonly declared: readonly Fork[];
  /** `status.transitions`. */
  readonly recorded: readonly (Fork & Partial<ForkRecord>)[];
  /** `forkKey` of each transition in the stored chain configurations. Used when the status is lost. */
  readonly stored: ReadonlySet<string>;
  /** Block numbers of the transitions in the genesis itself. */
  readonly ofGenesis: readonly number[];
  /** `geth init` refuses every change of this genesis on existing data. */
  readonly initializesOnce?: boolean | undefined;
  /** Estimated current block number. Undefined until a node has reported a block. */
  readonly head?: number | undefined;
  /** A block that peers offer and that no hosted node has accepted. Its transition can still be changed. */
  readonly rejected?: number | undefined;
  /** Whether the chain may have blocks that no hosted node has reported, because it was imported or restored. */
  readonly old: boolean;
  readonly network: Network;
}

export interface ForkDecision {
  /** Transitions to configure on the nodes, sorted by block. */
  readonly accepted: readonly Fork[];
  /** Length of one rollout over all nodes, in blocks. A transition closer than this is refused. */
  readonly margin: number;
  /** First block at which a new transition is accepted. Undefined while the height is unknown. */
  readonly earliest?: number | undefined;
  /** Reason why the spec is not fully applied. */
  readonly refusal?: string | undefined;
}

/**
 * Decides which transitions the nodes get. geth checks little: a node without transitions accepts a past one and then
 * validates old blocks by the new rules, and some settings of a passed one can be changed silently. So:
 * - a new transition must leave enough time to restart every node;
 * - a near or past transition cannot be changed or removed;
 * - a missed transition is left out, whether or not it is still declared.
 */
export function decideForks(input: ForkInput): ForkDecision {
  const { recorded, ofGenesis, network, head } = input;
  const missed = new Set(recorded.filter(({ state }) => state === 'Missed').map(forkKey));
  const declared = input.declared.filter((fork) => !missed.has(forkKey(fork)));
  const margin = rollOutBlocks(network);
  const earliest = head === undefined ? (input.old ? undefined : 1) : head + margin + 1;
  const open = (block: number) => block === input.rejected || (earliest !== undefined && block >= earliest);
  const inForce: ForkInput['recorded'] =
    recorded.length > 0 ? recorded.filter((fork) => !isDropped(fork)) : recoverAccepted(input);
  const refusals: string[] = [];

  const kept = inForce.filter((fork) => {
    const now = declared.find(({ block }) => block === fork.block);
    if (now && forkKey(now) === forkKey(fork)) return true;
    if (!fork.passed && open(fork.block)) return false;
    const why = fork.passed ? 'the validators have sealed under it' : 'there is not enough time to restart every node';
    refusals.push(
      `The transition at block ${fork.block} can no longer be changed or removed: ${why}. Restore it as shown in status.transitions.`,
    );
    return true;
  });
  const added = declared.filter((fork) => {
    if (kept.some(({ block }) => block === fork.block)) return false;
    if (input.initializesOnce) {
      refusals.push(
        `The transition at block ${fork.block} cannot be applied: GoQuorum rejects any change to a genesis that has a transition with 2FPlus1Enabled. Remove the transition.`,
      );
      return false;
    }
    const last = Math.max(0, ...ofGenesis);
    if (fork.block <= last) {
      refusals.push(
        `The transition at block ${fork.block} must come after the last transition in the genesis, which is at block ${last}.`,
      );
      return false;
    }
    if (open(fork.block)) return true;
    refusals.push(tooLate(fork.block, earliest, margin));
    return false;
  });
  const accepted = [...kept, ...added].map(forkOf).sort((a, b) => a.block - b.block);
  return { accepted, margin, earliest, ...(refusals.length > 0 ? { refusal: refusals.join(' ') } : {}) };
}

/**
 * Builds the next `status.transitions`. A transition that is no longer accepted keeps its record, because nodes may
 * still have it and even seal under it.
 */
export function forkRecords(recorded: readonly ForkRecord[], accepted: readonly Fork[]): ForkRecord[] {
  const current = accepted.map((fork): ForkRecord => {
    const before = recorded.find((record) => forkKey(record) === forkKey(fork));
    return before && isDecided(before) ? before : { ...fork, passed: before?.passed ?? false, state: 'Pending' };
  });
  const dropped = recorded
    .filter((record) => !accepted.some((fork) => forkKey(record) === forkKey(fork)))
    .map((record): ForkRecord => (isDropped(record) ? record : { ...record, state: 'Withdrawn' }));
  return [...current, ...dropped.slice(-MAX_DROPPED_TRANSITIONS)].sort((a, b) => a.block - b.block);
}

/** Recovers the accepted transitions without a status: those that are both declared and stored. */
function recoverAccepted({ declared, stored }: ForkInput): readonly Fork[] {
  return declared.filter((fork) => stored.has(forkKey(fork)));
}

function tooLate(block: number, earliest: number | undefined, margin: number): string {
  if (earliest === undefined) {
    return `The transition at block ${block} cannot be applied yet: no node has reported the chain height, so the block might already be in the past.`;
  }
  return `The transition at block ${block} is too soon. Allowing ${margin} blocks to restart every node, the earliest possible block is ${earliest}.`;
}
