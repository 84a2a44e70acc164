import type { SelfTests } from '@quorum-operator/common/contracts/evidence.ts';

/** Milliseconds between two runs. */
const EVERY_MS = 300_000;
/** Between two runs of those that find what somebody else has broken: the database, or the node. They cost some queries. */
const QUICK_MS = 15_000;
/** What did not come out well may have been tried while something was still starting. */
const AGAIN_MS = 25_000;

/** Has the self-tests made every few minutes, and the quick ones of them with each look; nobody waits for them. */
export class SelfTestRuns {
  readonly #run: (all: boolean) => Promise<SelfTests>;
  readonly #now: () => number;
  #tests: SelfTests | undefined;
  #endedAt = Number.NEGATIVE_INFINITY;
  #quickAt = Number.NEGATIVE_INFINITY;
  /** When the run that is under way began. */
  #begun: number | undefined;

  /** @param run makes all, or the quick ones */
  constructor(run: (all: boolean) => Promise<SelfTests>, now: () => number = () => performance.now()) {
    this.#run = run;
    this.#now = now;
  }

  /** What the last run has found; it says itself of when it is. */
  latest(): SelfTests | undefined {
    const now = this.#now();
    const { time: _, ...each } = this.#tests ?? { time: '' };
    const good = this.#tests !== undefined && Object.values(each).every((one) => one.ok);
    // a run that hangs, on a database or an HSM, does not keep the next from being made
    const free = this.#begun === undefined || now - this.#begun > EVERY_MS;
    if (free && now - this.#endedAt > (good ? EVERY_MS : AGAIN_MS)) this.#start(now, true);
    else if (free && good && now - Math.max(this.#endedAt, this.#quickAt) > QUICK_MS) this.#start(now, false);
    return this.#tests;
  }

  #start(begun: number, all: boolean): void {
    this.#begun = begun;
    const end = (found: SelfTests | undefined) => {
      if (this.#begun !== begun) return;
      this.#begun = undefined;
      if (all) this.#endedAt = this.#now();
      else this.#quickAt = this.#now();
      // the time stays that of the others
      this.#tests = all || found === undefined ? found : { ...found, ...this.#tests, ...quickOf(found) };
    };
    this.#run(all).then(end, () => end(undefined));
  }
}

function quickOf({ passwords, funds }: SelfTests): Pick<SelfTests, 'passwords' | 'funds'> {
  return { ...(passwords ? { passwords } : {}), ...(funds ? { funds } : {}) };
}
