import { type Fork, forkKey, forkOf } from '../../../domain/consensus/forks.ts';
import { type Network, rollOutBlocks } from '../../../domain/rollout/pace.ts';

export interface ForkInput {
  readonly declared: readonly Fork[];
  /** `status.transitions`. */
  readonly recorded: readonly Fork[];
  /** `forkKey` of each transition in the stored chain configurations. Used when the status is lost. */
  readonly stored: ReadonlySet<string>;
  /** Block numbers of the transitions in the genesis itself. */
  readonly ofGenesis: readonly number[];
  /** `geth init` refuses every change of this genesis on existing data. */
  readonly initializesOnce?: boolean | undefined;
  /** Estimated current block number. Undefined until a node has reported a block. */
  readonly head?: number | undefined;
  /** Whether the chain may have blocks that no hosted node has reported, because it was imported or restored. */
  readonly old: boolean;
  readonly network: Network;
}

export interface ForkDecision {
  /** Transitions to configure on the nodes, sorted by block. */
  readonly accepted: readonly Fork[];
  /** Length of one rollout over all nodes, in blocks. A transition closer than this is refused. */
  readonly margin: number;
  /** Reason why the spec is not fully applied. */
  readonly refusal?: string | undefined;
}

/**
 * Decides which transitions the nodes get. geth checks little: a node without transitions accepts a past one and then
 * validates old blocks by the new rules, and some settings of a passed one can be changed silently. So:
 * - a new transition must leave enough time to restart every node;
 * - a near or past transition cannot be changed or removed;
 * - the last transition cannot be removed, because geth would not start.
 */
export function decideForks(input: ForkInput): ForkDecision {
  const { declared, ofGenesis, network, head } = input;
  const margin = rollOutBlocks(network);
  const earliest = head === undefined ? (input.old ? undefined : 1) : head + margin + 1;
  const open = (block: number) => earliest !== undefined && block >= earliest;
  const inForce = input.recorded.length > 0 ? input.recorded : recoverAccepted(input);
  const refusals: string[] = [];

  const kept = inForce.filter((fork) => {
    const now = declared.find(({ block }) => block === fork.block);
    if (now && forkKey(now) === forkKey(fork)) return true;
    if (open(fork.block)) return false;
    refusals.push(
      `The transition at block ${fork.block} can no longer be changed or removed: the chain has passed it, or there is not enough time to restart every node. Restore it as shown in status.transitions.`,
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
  const last = inForce.length > 0 && accepted.length === 0 ? inForce.map(forkOf) : accepted;
  if (last !== accepted)
    refusals.push(
      'The only remaining transition cannot be removed: a node that has had a transition does not start without one.',
    );
  return { accepted: last, margin, ...(refusals.length > 0 ? { refusal: refusals.join(' ') } : {}) };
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
