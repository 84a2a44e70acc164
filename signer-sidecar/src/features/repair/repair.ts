/**
 * The repair loop. For each account, it records mined transactions, resends the others and fills nonce gaps. Every
 * gateway runs it, and all steps are idempotent.
 */
import type { Logger } from 'pino';
import { getNonce, oneNode } from '../../adapters/geth/chain.ts';
import { Repeater } from '../../base/repeater.ts';
import type { Account } from '../accounts/accounts.ts';
import { deleteExpiredKeys } from '../transactions/idempotency.ts';
import { openTransactions } from '../transactions/rows.ts';
import { PASS_SIZE, type Pass, type RepairContext, type RepairOptions } from './context.ts';
import { closeGaps } from './nonce-gaps.ts';
import { type Resent, resendWindow } from './resend.ts';
import { UsedNonces } from './used-nonces.ts';

const FORGET_KEYS_MS = 3_600_000;
/** A single failure may be transient. Warn after this many in a row, and then about once a minute. */
const WARN_AT = 5;
const WARN_EVERY = 30;
/** An account whose transactions are all mined is compared with the chain in one of this many passes. */
const SETTLED_PASSES = 5;

export const defaultRepair: RepairOptions = {
  intervalMs: 2_000,
  graceSeconds: 3,
  resendSeconds: 15,
  giveUpSeconds: 60,
};

export interface RepairReport extends Resent {
  open: number;
  /** Number of open transactions that were found in a block. */
  mined: number;
  /** Allocated but unmined nonces: the next nonce minus the chain's transaction count. */
  nonceGap: number;
  oldestSeconds: number;
  /** The lowest unmined nonce, if a transaction waits. */
  pendingNonce?: number | undefined;
  /** Whether validators seal blocks with room, but without the node's transaction with `pendingNonce`. */
  isStranded?: boolean;
  filled: number;
}

/** Further work for each account in each pass, by its name in the log. */
type Sweeps = Readonly<Record<string, (address: string) => Promise<void>>>;

export class Repair {
  readonly #context: RepairContext;
  readonly #log: Logger;
  readonly #options: RepairOptions;
  readonly #sweeps: Sweeps;
  readonly #onReport: (account: Account, report: RepairReport) => void;
  readonly #usedNonces = new UsedNonces();
  /** Consecutive failures, by account and step. */
  readonly #failures = new Map<string, number>();
  /** Accounts whose last pass found no transaction open and no nonce unmined. */
  readonly #settled = new Set<string>();
  #passes = 0;
  #forgotKeysAt = Number.NEGATIVE_INFINITY;
  readonly #repeater = new Repeater();

  constructor(
    context: RepairContext,
    onReport: (account: Account, report: RepairReport) => void,
    options: RepairOptions,
    sweeps: Sweeps,
  ) {
    this.#sweeps = sweeps;
    this.#context = context;
    this.#log = context.log;
    this.#onReport = onReport;
    this.#options = options;
  }

  start(): void {
    this.#repeater.start(() => this.#all(), this.#options.intervalMs);
  }

  async stop(): Promise<void> {
    await this.#repeater.stop();
  }

  async #forgetKeys(): Promise<void> {
    if (performance.now() - this.#forgotKeysAt < FORGET_KEYS_MS) return;
    this.#forgotKeysAt = performance.now();
    await deleteExpiredKeys(this.#context.store).catch((error) =>
      this.#log.debug({ err: error }, 'failed to delete expired idempotency keys'),
    );
  }

  async #all(): Promise<void> {
    await this.#forgetKeys();
    if (++this.#passes % SETTLED_PASSES === 0) this.#settled.clear();
    for (const account of this.#context.accounts.all()) {
      if (this.#repeater.stopped) return;
      await this.#attempt(account, 'checking pending transactions', async () => {
        const { address } = account;
        if (this.#settled.has(address) && (await openTransactions(this.#context.store, address, 1)).open.length === 0)
          return;
        this.#settled.delete(address);
        let report: RepairReport;
        // One pass per interval would settle at most 500 transactions a second, fewer than a chain mines.
        do {
          report = await this.repairAccount(account);
          this.#onReport(account, report);
        } while (report.mined === PASS_SIZE && !this.#repeater.stopped);
        if (report.open + report.nonceGap === 0) this.#settled.add(address);
      });
      for (const [step, sweep] of Object.entries(this.#sweeps)) {
        await this.#attempt(account, step, () => sweep(account.address));
      }
    }
  }

  /** Logs a failure and returns undefined. The next pass retries the step. */
  async #attempt<T>(account: Account, step: string, work: () => Promise<T>): Promise<T | undefined> {
    const key = `${account.address} ${step}`;
    try {
      const result = await work();
      this.#failures.delete(key);
      return result;
    } catch (error) {
      const times = (this.#failures.get(key) ?? 0) + 1;
      this.#failures.set(key, times);
      const level = times % WARN_EVERY === WARN_AT ? 'warn' : 'debug';
      this.#log[level]({ err: error, account: account.address, times }, `${step} failed`);
      return undefined;
    }
  }

  /** Each step runs even if an earlier one failed: filling a gap needs the HSM, but resending does not. */
  async repairAccount(account: Account): Promise<RepairReport> {
    // A database that is behind the chain may have open transactions that were cancelled or paid again since.
    const isCompared = await this.#attempt(account, 'comparing nonces with the chain', () =>
      this.#context.allocator.compareIfDue(account.address).then(() => true as const),
    );
    const { next, heldFrom, open } = await openTransactions(this.#context.store, account.address, PASS_SIZE);
    if (next === undefined) {
      return { open: 0, mined: 0, nonceGap: 0, oldestSeconds: 0, resent: 0, dropped: 0, filled: 0 };
    }
    const node = oneNode(this.#context.chain);
    const latest = await getNonce(node, account.address);
    const pass: Pass = { ...this.#context, options: this.#options, account, node, latest };
    const used = open.filter(({ nonce }) => nonce < latest);
    const waiting = open.filter(({ nonce }) => nonce >= latest);
    const mined = await this.#attempt(account, 'fetching receipts', () => this.#usedNonces.settle(pass, used));
    await this.#attempt(account, 'rechecking abandoned transactions', () => this.#usedNonces.recheckAbandoned(pass));
    const ifCompared = async <T>(step: string, work: () => Promise<T>) =>
      isCompared && this.#attempt(account, step, work);
    const sent = await ifCompared('resending transactions', () => resendWindow(pass, open, heldFrom));
    const filled = await ifCompared('filling nonce gaps', () => closeGaps(pass, waiting.length, next));
    // Transactions that a freeze holds are not stuck.
    const isFrozen = open.length > 0 && (await pass.freezes.stopsSending(account.address));
    const end = isFrozen ? (heldFrom ?? next) : next;
    const expected = isFrozen ? waiting.filter(({ nonce }) => nonce < end) : waiting;
    return {
      open: open.length,
      mined: mined ?? 0,
      nonceGap: Math.max(end - latest, 0),
      oldestSeconds: expected.reduce((oldest, { ageSeconds }) => Math.max(oldest, ageSeconds), 0),
      pendingNonce: expected[0]?.nonce,
      isStranded: waiting.length > 0 && this.#context.sender.windows.strandedNonce(account.address) === latest,
      resent: sent?.resent ?? 0,
      dropped: sent?.dropped ?? 0,
      filled: filled ?? 0,
    };
  }
}
