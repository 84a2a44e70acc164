/** Signs the rows of one approved file under a hold, without a client (ADR 0069). */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { printable } from '@quorum-operator/common/base/printable.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import type { ApprovalHold, Caller } from '../../base/caller.ts';
import { databaseError, type RpcError } from '../../base/errors.ts';
import { Repeater } from '../../base/repeater.ts';
import { lostVote } from '../approvals/admission.ts';
import type { FileApproval } from '../approvals/approval.ts';
import { rowsOfRequest, unsignedTotals } from '../approvals/file-rows.ts';
import { requestedTransfer } from '../approvals/requested.ts';
import { reread } from '../approvals/rows.ts';
import { claimRun, endRun, renewRun } from '../approvals/run-rows.ts';
import { countedVotes } from '../approvals/state.ts';
import { countOf } from '../payments/file.ts';
import { checkRows, type FileRule } from './checks.ts';
import { doubtProblems, isOutage, problemOf } from './problems.ts';
import type { RowBudget } from './row-budget.ts';
import { attemptsOf } from './rows.ts';
import { type SigningContext, signRows } from './signing.ts';

const RETRYING = 'paying an approved file failed; retrying';
const WATCH_MS = 1_000;
/** A run outlasts an outage or a halted chain for this long. */
const MAX_STALL_MINUTES = 5;

/** Rows are named by their references, because the requester may have reordered the file. */
export interface RunResult {
  readonly errors: readonly (FileProblem & { readonly reference?: string | undefined })[];
  /** Set if the policies require more approvals than the request has. */
  readonly rule?: FileRule | undefined;
  readonly failures?: ReadonlyMap<string, RpcError>;
}

export class ApprovedRun {
  /** Never rejects. */
  readonly done: Promise<RunResult>;
  /** When rows were last signed, by any gateway, in milliseconds of performance.now(). Unset during the first checks. */
  progressAt: number | undefined;
  readonly #context: SigningContext;
  readonly #request: FileApproval;
  readonly #payer: Caller & { hold: ApprovalHold };
  readonly #id = randomUUID();
  readonly #stopping = new AbortController();
  #hasLease = false;
  #unsigned: number | undefined;
  #result: RunResult = { errors: [] };

  /** @param request with all of its approvals */
  constructor(
    context: SigningContext,
    request: FileApproval,
    payer: Caller & { hold: ApprovalHold },
    budget: RowBudget,
  ) {
    this.#context = context;
    this.#request = request;
    const { accepted: accept, reviewedVersion } = request;
    this.#payer = { ...payer, accept, reviewedVersion, stopWaiting: this.#stopping.signal };
    this.done = this.#run(budget);
  }

  /** Rows in flight are still signed, if their own checks allow it. */
  stop(problem: string): void {
    this.#stopping.abort(problem);
  }

  async #run(budget: RowBudget): Promise<RunResult> {
    const { store, log } = this.#context;
    const { id, file } = this.#request;
    const { signal } = this.#stopping;
    const watcher = new Repeater();
    watcher.start(() => this.#watch().catch((error) => this.#fail(error)), WATCH_MS);
    while (!signal.aborted) {
      try {
        // While another gateway has the lease, this run stands by to take over.
        this.#hasLease ||= await claimRun(store, id, this.#id);
        using room = this.#hasLease ? budget.take(countOf(file!.totals)) : undefined;
        // Waiting for other files is no stall.
        if (this.#hasLease && room === undefined) this.progressAt = performance.now();
        if (room !== undefined && (await this.#pay())) break;
      } catch (error) {
        this.#fail(error);
      }
      this.progressAt ??= performance.now();
      await sleep(WATCH_MS, undefined, { signal }).catch(() => undefined);
    }
    this.#payer.hold.release();
    await watcher.stop();
    const problem = signal.aborted ? printable(signal.reason) : undefined;
    await endRun(store, id, this.#id, problem).catch((err) =>
      log.warn({ err, id }, "failed to release a file's lease"),
    );
    return this.#result;
  }

  /** Checks and signs the unsigned rows, and returns whether none is left. */
  async #pay(): Promise<boolean> {
    const context = this.#context;
    const { id, address, file } = this.#request;
    const stored = await rowsOfRequest(context.store, id, requestedTransfer(context, this.#request));
    const unsigned = stored.filter(({ signed }) => !signed);
    const attempts = await attemptsOf(context.store, address, unsigned);
    const rows = unsigned.filter(({ reference }) => !attempts.get(reference)?.holds);
    if (rows.length === 0) return true;
    await context.policies?.confirmed.load();
    const due = {
      rows,
      totals: file!.totals,
      payer: context.policies?.confirmed.begin(this.#payer) ?? this.#payer,
      approval: { id, approvers: countedVotes(this.#request) },
    };

    const { rule, ...checked } = await checkRows(context, due, {
      simulate: unsigned.length === stored.length,
      audit: true,
    });
    const doubts = await context.payments.doubtsOf(rows);
    const errors = [...checked.errors, ...doubtProblems(doubts, this.#payer.accept)];
    if (errors.length > 0 || rule !== undefined) {
      const references = new Map(rows.map(({ line, reference }) => [line, reference]));
      this.#result = { rule, errors: errors.map((error) => ({ ...error, reference: references.get(error.line!) })) };
      this.stop(errors[0] ? causeOf(errors[0]) : 'the policies require more approvals');
    }
    const isOver = (): boolean => this.#stopping.signal.aborted || !this.#hasLease;
    if (isOver()) return false;

    const { signed, failures } = await signRows(context, due, doubts, () => {
      this.progressAt ??= performance.now();
      return isOver();
    });
    // The watcher or the next checks name the cause of a missing approval or an ended hold.
    const refused = [...failures].filter(
      ([, error]) => !isOutage(error) && !['approval_required', 'session_required'].includes(error.data.reason),
    );
    if (refused.length > 0) {
      this.#result = { errors: [], failures: new Map(refused.map(([row, error]) => [row.reference, error])) };
      const [{ line }, error] = refused[0]!;
      this.stop(causeOf(problemOf(error, line)));
    } else if (failures.size > 0) {
      // A refusal can quote a row's amount.
      context.log.warn({ err: [...failures.values()].find(isOutage), id }, RETRYING);
    }
    return signed === rows.length;
  }

  /** Renews the lease. Each row has its own checks, but a run that is waiting must end for the same causes. */
  async #watch(): Promise<void> {
    const { store, freezes } = this.#context;
    const { id } = this.#request;
    if (!this.#payer.hold.isOpen()) return this.stop('the time for signing ran out, or the HSM was logged out');
    if (performance.now() - (this.progressAt ?? Infinity) > MAX_STALL_MINUTES * 60_000)
      return this.stop(`no row could be signed for ${MAX_STALL_MINUTES} minutes`);
    if (this.#hasLease) this.#hasLease = await renewRun(store, id, this.#id);
    const latest = await reread(store, this.#request);
    if (latest.state === 'signed') return;
    if (lostVote(latest, countedVotes(this.#request))) return this.stop('an approval was revoked');
    await freezes.check(requestedTransfer(this.#context, latest).account);
    const unsigned = countOf(await unsignedTotals(store, id));
    if (unsigned < (this.#unsigned ?? 0)) this.progressAt = performance.now();
    this.#unsigned = unsigned;
  }

  #fail(cause: unknown): void {
    const error = databaseError(cause);
    if (isOutage(error)) this.#context.log.warn({ err: cause, id: this.#request.id }, RETRYING);
    else if (!this.#stopping.signal.aborted) {
      this.#result = { errors: [problemOf(error)] };
      this.stop(causeOf(problemOf(error)));
    }
  }
}

const causeOf = ({ line, message }: FileProblem): string => `${line === undefined ? '' : `line ${line}: `}${message}`;
