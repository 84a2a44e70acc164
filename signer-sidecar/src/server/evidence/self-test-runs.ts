import type { SelfTests } from '@quorum-operator/common/contracts/evidence.ts';

const EVERY_MS = 300_000;
/** Interval between quick runs, which cost a few queries and detect changes in the database or the node. */
const QUICK_MS = 15_000;
/** Shorter interval after a failure, which may stem from a component that was still starting. */
const RETRY_MS = 25_000;

/** Runs all self-tests every few minutes and the quick ones more often, in the background. */
export class SelfTestRuns {
  readonly #run: (all: boolean) => Promise<SelfTests>;
  readonly #now: () => number;
  #tests: SelfTests | undefined;
  #endedAt = Number.NEGATIVE_INFINITY;
  #quickAt = Number.NEGATIVE_INFINITY;
  #startedAt: number | undefined;

  constructor(run: (all: boolean) => Promise<SelfTests>, now: () => number = () => performance.now()) {
    this.#run = run;
    this.#now = now;
  }

  /** Returns the last results, which carry their own timestamp, and starts a run if one is due. */
  latest(): SelfTests | undefined {
    const now = this.#now();
    const { time: _, ...each } = this.#tests ?? { time: '' };
    const good = this.#tests !== undefined && Object.values(each).every((one) => one.ok);
    // A run that hangs on the database or the HSM must not block later runs.
    const free = this.#startedAt === undefined || now - this.#startedAt > EVERY_MS;
    if (free && now - this.#endedAt > (good ? EVERY_MS : RETRY_MS)) this.#start(now, true);
    else if (free && good && now - Math.max(this.#endedAt, this.#quickAt) > QUICK_MS) this.#start(now, false);
    return this.#tests;
  }

  #start(startedAt: number, all: boolean): void {
    this.#startedAt = startedAt;
    const end = (found: SelfTests | undefined) => {
      if (this.#startedAt !== startedAt) return;
      this.#startedAt = undefined;
      if (all) this.#endedAt = this.#now();
      else this.#quickAt = this.#now();
      // A quick run keeps the timestamp of the last full run.
      this.#tests = all || found === undefined ? found : { ...found, ...this.#tests, ...quickOf(found) };
    };
    this.#run(all).then(end, () => end(undefined));
  }
}

function quickOf({ passwords, funds }: SelfTests): Pick<SelfTests, 'passwords' | 'funds'> {
  return { ...(passwords ? { passwords } : {}), ...(funds ? { funds } : {}) };
}
