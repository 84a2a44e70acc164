import { AsyncLocalStorage } from 'node:async_hooks';
import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';
import { MAX_FILE_ROWS } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Caller } from '../../base/caller.ts';
import type { FileApproval } from '../approvals/approval.ts';
import { ApprovedRun, type RunResult } from './approved-run.ts';
import { RowBudget } from './row-budget.ts';
import { POLL_MS, type SigningContext } from './signing.ts';

const HOLD_MS = 3_600_000;
const STALLED_MS = 4_000;
const SHUTDOWN_MS = 3_000;

export interface FileContext extends SigningContext {
  readonly approvedRuns: ApprovedRuns;
  readonly chainConfig: { readonly chainId: number };
}

/** The approved files that this gateway is paying. */
export class ApprovedRuns {
  readonly #context: SigningContext;
  readonly #runs = new Map<string, ApprovedRun>();
  readonly #budget = new RowBudget(MAX_FILE_ROWS);
  /** A run must not use the response budget of the request that started it, which ends with that request's connection. */
  readonly #detached = AsyncLocalStorage.snapshot();

  constructor(context: SigningContext) {
    this.#context = context;
  }

  /**
   * Starts the run of a request that has all of its approvals, unless it is running, and waits for its end or `isOver`.
   * @param payer the requester, with the approver whose session opens the hold, if any
   * @returns undefined while rows are being signed. A stalled run has an empty result, so that its client gets the rows.
   */
  async follow(request: FileApproval, payer: Caller, isOver: () => boolean): Promise<RunResult | undefined> {
    const run = this.#runs.get(request.id) ?? (await this.#start(request, payer));
    do {
      const result = await waitAtMost(run.done, POLL_MS);
      if (result !== undefined) return result;
    } while (run.progressAt === undefined || !isOver());
    return performance.now() - run.progressAt > STALLED_MS ? { errors: [] } : undefined;
  }

  async #start(request: FileApproval, payer: Caller): Promise<ApprovedRun> {
    const { id } = request;
    const { identity, rules } = payer;
    const hold = await this.#context.authorization.openHold(payer.approver ?? payer, id, HOLD_MS);
    const concurrent = this.#runs.get(id);
    if (concurrent !== undefined) {
      hold.release();
      return concurrent;
    }
    const run = this.#detached(() => new ApprovedRun(this.#context, request, { identity, rules, hold }, this.#budget));
    this.#runs.set(id, run);
    void run.done.then(() => this.#runs.delete(id));
    return run;
  }

  async stop(): Promise<void> {
    const runs = [...this.#runs.values()];
    for (const run of runs) run.stop('the gateway was shut down');
    await waitAtMost(Promise.all(runs.map(({ done }) => done)), SHUTDOWN_MS);
  }
}
