/** Decides when a node must offer its pool to a peer again, and to which peer (ADR 0077). */
import type { PoolContent } from '../../adapters/geth/pool.ts';
import { isSameOffer, isStranded, nextWait, type SealedBlock, type Wait } from '../transactions/stranded.ts';

/** The pause before a reconnection doubles with each one that did not help the transaction. */
const MIN_PAUSE_MS = 10_000;
const MAX_PAUSE_MS = 600_000;

/** geth dials a peer at most every 35 s. The side that opened an older connection dials again at once. */
const MIN_CONNECTION_AGE_MS = 36_000;

interface Waiting {
  readonly since: number;
  /** Its count of missed blocks starts again at each reconnection. */
  wait: Wait;
  reconnections: number;
}

/** Follows the next transaction of each account in a node's pool. Times are monotonic, in milliseconds. */
export class ReconnectionSchedule {
  #waiting = new Map<string, Waiting>();
  #reconnectedAt = Number.NEGATIVE_INFINITY;
  /** Not the latest suggestion, which rises when others outbid a valid payment. */
  #lowestPrice: bigint | undefined;

  /** Records the pool after a new block. */
  observe(pending: PoolContent['pending'], head: SealedBlock, now: number): void {
    const before = this.#waiting;
    this.#waiting = new Map();
    for (const [sender, [next]] of pending) {
      const known = before.get(sender);
      const wait = nextWait(known?.wait, next!, head);
      const isSame = known !== undefined && isSameOffer(known.wait.transaction, next!);
      this.#waiting.set(sender, isSame ? { ...known, wait } : { since: now, wait, reconnections: 0 });
    }
  }

  /** Forgets all transactions, because none needs a reconnection. */
  clear(): void {
    this.#waiting.clear();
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
      const pause = waiting.wait.transaction.gasPrice < lowest ? MAX_PAUSE_MS : doubled;
      return isStranded(waiting.wait) && now - Math.max(waiting.since, this.#reconnectedAt) >= pause;
    };
    return [...this.#waiting].flatMap(([sender, waiting]) => (isDue(waiting) ? sender : []));
  }

  reconnected(now: number): void {
    this.#reconnectedAt = now;
    for (const waiting of this.#waiting.values()) {
      if (isStranded(waiting.wait)) waiting.reconnections += 1;
      waiting.wait = { ...waiting.wait, missedBlocks: 0 };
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
