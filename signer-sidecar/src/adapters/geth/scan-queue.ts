/**
 * Limits concurrent scans on a node. GoQuorum builds the whole response in memory, at many times its size, before
 * sending a byte, and it continues after the gateway disconnects.
 */
import { nodeBusy } from '../../base/errors.ts';
import { ResponseBudget } from '../../base/response-budget.ts';

/** Read methods for which the node bounds neither the work nor the response size. */
const SCANS = new Set(['eth_getLogs', 'eth_getProof', 'txpool_content', 'txpool_inspect']);

export const SCAN_LIMITS = { atOnce: 4, perUser: 3, waitMs: 15_000 } as const;

export function isScan({ method }: { method: string }): boolean {
  return SCANS.has(method);
}

const ABANDONED_CHECK_MS = 250;

/** Runs `work` with a signal that aborts after the current request's client has disconnected. */
export function untilAbandoned<Result>(work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
  const gone = new AbortController();
  const timer = setInterval(() => ResponseBudget.isAbandoned() && gone.abort(nodeBusy()), ABANDONED_CHECK_MS);
  return work(gone.signal).finally(() => clearInterval(timer));
}

interface Waiting {
  readonly user: string | undefined;
  start(): void;
}

export class ScanQueue {
  /** The user of each running scan. */
  readonly #running: (string | undefined)[] = [];
  readonly #waiting = new Set<Waiting>();
  readonly #limits: Readonly<Record<keyof typeof SCAN_LIMITS, number>>;

  constructor(limits: Readonly<Record<keyof typeof SCAN_LIMITS, number>> = SCAN_LIMITS) {
    this.#limits = limits;
  }

  get hasWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /**
   * @param user undefined for another gateway, which may use all slots
   * @throws RpcError `node_busy` when the wait is too long
   */
  async run<Result>(user: string | undefined, scan: () => Promise<Result>): Promise<Result> {
    await new Promise<void>((start, reject) => {
      const timer = setTimeout(() => {
        this.#waiting.delete(waiting);
        reject(nodeBusy());
      }, this.#limits.waitMs);
      const waiting = {
        user,
        start: () => {
          clearTimeout(timer);
          start();
        },
      };
      this.#waiting.add(waiting);
      this.#startNext();
    });
    try {
      return await scan();
    } finally {
      this.#running.splice(this.#running.indexOf(user), 1);
      this.#startNext();
    }
  }

  #startNext(): void {
    if (this.#running.length >= this.#limits.atOnce) return;
    const running = ({ user }: Waiting) => this.#running.filter((other) => other === user).length;
    const [next] = [...this.#waiting]
      .filter((waiting) => waiting.user === undefined || running(waiting) < this.#limits.perUser)
      .sort((a, b) => running(a) - running(b));
    if (next === undefined) return;
    this.#waiting.delete(next);
    this.#running.push(next.user);
    next.start();
  }
}
