/** Decides when a node must offer its pool to a peer again, and to which peer (ADR 0077). */
import { type PoolContent, STRANDED_BLOCKS } from '../../adapters/geth/pool.ts';

/** The pause before a reconnection doubles with each one that did not help the transaction. */
const MIN_PAUSE_MS = 10_000;
const MAX_PAUSE_MS = 600_000;

/** geth dials a peer at most every 35 s. The side that opened an older connection dials again at once. */
const MIN_CONNECTION_AGE_MS = 36_000;

interface Waiting {
  readonly nonce: number;
  readonly gasPrice: bigint;
  readonly since: number;
  /** Blocks with room for the transaction since it was first observed, or since the last reconnection. */
  missedBlocks: number;
  reconnections: number;
}

/** Follows the next transaction of each account in a node's pool. Times are monotonic, in milliseconds. */
export class ReconnectionSchedule {
  #waiting = new Map<string, Waiting>();
  #reconnectedAt = Number.NEGATIVE_INFINITY;
  /** Not the latest suggestion, which rises when others outbid a valid payment. */
  #lowestPrice: bigint | undefined;

  /** Records the pool after a new block, which left `unusedGas`. */
  observe(pending: PoolContent['pending'], unusedGas: number, now: number): void {
    const before = this.#waiting;
    this.#waiting = new Map();
    for (const [sender, [next]] of pending) {
      const { nonce, gas, gasPrice } = next!;
      const known = before.get(sender);
      const isSame = known?.nonce === nonce && known.gasPrice === gasPrice;
      if (isSame && gas <= unusedGas) known.missedBlocks += 1;
      this.#waiting.set(sender, isSame ? known : { nonce, gasPrice, since: now, missedBlocks: 0, reconnections: 0 });
    }
  }

  /**
   * Returns the accounts for which a reconnection is due.
   * @param gasPrice the node's suggestion. Any caller can leave a transaction in the pool that offers less than the
   * node has ever suggested, so that one waits the longest pause.
   */
  due(gasPrice: bigint, now: number): string[] {
    const lowest = this.#lowestPrice !== undefined && this.#lowestPrice < gasPrice ? this.#lowestPrice : gasPrice;
    this.#lowestPrice = lowest;
    const isDue = (waiting: Waiting): boolean => {
      const doubled = Math.min(MIN_PAUSE_MS * 2 ** waiting.reconnections, MAX_PAUSE_MS);
      const pause = waiting.gasPrice < lowest ? MAX_PAUSE_MS : doubled;
      return waiting.missedBlocks >= STRANDED_BLOCKS && now - Math.max(waiting.since, this.#reconnectedAt) >= pause;
    };
    return [...this.#waiting].flatMap(([sender, waiting]) => (isDue(waiting) ? sender : []));
  }

  reconnected(now: number): void {
    this.#reconnectedAt = now;
    for (const waiting of this.#waiting.values()) {
      if (waiting.missedBlocks >= STRANDED_BLOCKS) waiting.reconnections += 1;
      waiting.missedBlocks = 0;
    }
  }
}

export interface Connection {
  /** The peer's account address, in lower case. */
  readonly address: string;
  /** When the connection was first observed. */
  readonly since: number;
}

/** Chooses the oldest connection to a validator, so that validators take turns. Without one, any peer can relay. */
export function peerToReconnect<Peer extends Connection>(
  peers: readonly Peer[],
  validators: readonly string[],
  now: number,
): Peer | undefined {
  const direct = peers.filter(({ address }) => validators.includes(address));
  const [oldest] = (direct.length > 0 ? direct : peers).toSorted((a, b) => a.since - b.since);
  return oldest !== undefined && now - oldest.since >= MIN_CONNECTION_AGE_MS ? oldest : undefined;
}
