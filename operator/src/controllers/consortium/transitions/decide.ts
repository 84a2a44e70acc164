import { type Fork, forkKey, forkOf } from '../../../domain/consensus/forks.ts';
import { type Network, rollOutBlocks } from '../../../domain/rollout/pace.ts';

/** All that the decision about transitions rests on. */
export interface ForkInput {
  /** `spec.transitions`. */
  readonly declared: readonly Fork[];
  /** `status.transitions`. */
  readonly recorded: readonly Fork[];
  /** `forkKey` of those in configurations that are stored in namespaces: what a Consortium rests on that lost its status. */
  readonly stored: ReadonlySet<string>;
  /** Blocks of transitions that the genesis itself has. */
  readonly ofGenesis: readonly number[];
  /** `geth init` refuses every change of this genesis on existing data. */
  readonly initializesOnce?: boolean | undefined;
  /** Head of the chain, where it should be by now; undefined while no node has reported a block. */
  readonly head?: number | undefined;
  /** The chain may have blocks although nobody here has reported one: it was taken over, or its resources were restored. */
  readonly old: boolean;
  /** Who has to restart, and how fast the chain is. */
  readonly network: Network;
}

export interface ForkDecision {
  /** What nodes are given, by block. */
  readonly accepted: readonly Fork[];
  /** Blocks that one roll-out over all nodes takes; a transition closer than that comes too late. */
  readonly margin: number;
  /** Why the spec is not followed. */
  readonly refusal?: string | undefined;
}

/**
 * Which transitions nodes are given. geth itself guards little here: given a transition of the past it takes it if it had none before, and then
 * checks old blocks by new rules; some settings of a passed one can be changed without a word. So: only for a block far enough ahead for every node to be
 * restarted before, nothing that is near or past is changed or taken back, and never none where there was one, with which geth does not start any more.
 */
export function decideForks(input: ForkInput): ForkDecision {
  const { declared, ofGenesis, network, head } = input;
  const margin = rollOutBlocks(network);
  const earliest = head === undefined ? (input.old ? undefined : 1) : head + margin + 1;
  const open = (block: number) => earliest !== undefined && block >= earliest;
  const law = input.recorded.length > 0 ? input.recorded : lawOf(input);
  const refusals: string[] = [];

  const kept = law.filter((fork) => {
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
  const last = law.length > 0 && accepted.length === 0 ? law.map(forkOf) : accepted;
  if (last !== accepted)
    refusals.push(
      'The only remaining transition cannot be removed: a node that has had a transition does not start without one.',
    );
  return { accepted: last, margin, ...(refusals.length > 0 ? { refusal: refusals.join(' ') } : {}) };
}

/** Without a record: what is declared and was given to nodes before. */
function lawOf({ declared, stored }: ForkInput): readonly Fork[] {
  return declared.filter((fork) => stored.has(forkKey(fork)));
}

function tooLate(block: number, earliest: number | undefined, margin: number): string {
  if (earliest === undefined) {
    return `The transition at block ${block} cannot be applied yet: no node has reported the chain height, so the block might already be in the past.`;
  }
  return `The transition at block ${block} is too soon. Allowing ${margin} blocks to restart every node, the earliest possible block is ${earliest}.`;
}
