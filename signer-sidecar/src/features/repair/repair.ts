/**
 * The repair loop. It records mined transactions, sends the others unchanged and in nonce order as far as the send
 * window allows, and fills nonce gaps. Every gateway runs it, and all steps are idempotent.
 */
import type { Logger } from 'pino';
import { type ChainClient, chainNonce, getNonce, getTransaction, oneNode } from '../../adapters/geth/chain.ts';
import type { Outcome } from '../../adapters/geth/outcome.ts';
import { receiptsOf } from '../../adapters/geth/receipts.ts';
import { type PrivateSender, sendPrivate, sendRaw } from '../../adapters/geth/send-raw.ts';
import { Repeater } from '../../base/repeater.ts';
import type { Account, Accounts } from '../accounts/accounts.ts';
import { releaseNonce } from '../nonces/rows.ts';
import { settleLostNonce } from '../replacements/lost-nonce.ts';
import { rowById, uncomparedBelow } from '../replacements/rows.ts';
import { endTransaction, markMined, type OpenTransaction, openTransactions } from '../transactions/rows.ts';
import type { Sender } from '../transactions/sender.ts';
import { reopenLost } from './chain-rollback.ts';
import { type FillerTools, fillGaps } from './nonce-gaps.ts';
import { failedBelow, markFollowed, markSent } from './rows.ts';

const PASS_SIZE = 1_000;
const SEND_AT_ONCE = 64;
/** Finding the transaction that took a nonce can need 30 calls. */
const SEARCHES_AT_ONCE = 32;
const FORGET_KEYS_MS = 3_600_000;
/** A single failure may be transient. Warn after this many in a row, and then about once a minute. */
const WARN_AT = 5;
const WARN_EVERY = 30;
const PRIVATE_GRACE = 5;
/** An account whose transactions are all mined is compared with the chain in one of this many passes. */
const SETTLED_PASSES = 5;

export interface RepairOptions {
  intervalMs: number;
  /**
   * Age at which the loop sends a `signed` transaction. Until then, its request is still sending it. A private
   * transaction gets five times as long, because the Tesseras must first connect or time out.
   */
  graceSeconds: number;
  /** Time after which an unmined `sent` transaction is resent. */
  resendSeconds: number;
  /**
   * Age at which a dropped transaction that nodes now refuse, for example for lack of funds, is abandoned. It would
   * otherwise block all later ones.
   */
  giveUpSeconds: number;
}

export const defaultRepair: RepairOptions = {
  intervalMs: 2_000,
  graceSeconds: 3,
  resendSeconds: 15,
  giveUpSeconds: 60,
};

export interface RepairReport {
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
  /** Number of transactions that were sent to a node that lacked them. */
  resent: number;
  /** Number of resent transactions that a node had accepted and then silently dropped. */
  dropped: number;
  filled: number;
  /** Number of nonces used by another sender. */
  foreign: number;
}

type Resent = Pick<RepairReport, 'resent' | 'dropped'>;

/** Further work for each account in each pass, by its name in the log. */
type Sweeps = Readonly<Record<string, (address: string) => Promise<void>>>;

export interface RepairContext extends FillerTools {
  readonly accounts: Accounts;
  readonly chain: ChainClient;
  readonly privates: PrivateSender | undefined;
  readonly sender: Sender;
  readonly log: Logger;
}

export class Repair {
  readonly #context: RepairContext;
  readonly #log: Logger;
  readonly #options: RepairOptions;
  readonly #sweeps: Sweeps;
  readonly #onReport: (account: Account, report: RepairReport) => void;
  /**
   * By account, the transactions that lacked a receipt although their nonce is used. A second pass confirms them as
   * replaced.
   */
  readonly #suspects = new Map<string, ReadonlySet<string>>();
  /** Consecutive failures, by account and step. */
  readonly #failures = new Map<string, number>();
  /** Accounts whose last pass found no transaction open and no nonce unmined. */
  readonly #settled = new Set<string>();
  #passes = 0;
  #foreign = 0;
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
    await this.#context.store
      .query("DELETE FROM idempotency_keys WHERE created_at < now() - interval '7 days'")
      .catch((error) => this.#log.debug({ err: error }, 'failed to delete expired idempotency keys'));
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
    const { next, open } = await openTransactions(this.#context.store, account.address, PASS_SIZE);
    if (next === undefined) {
      return { open: 0, mined: 0, nonceGap: 0, oldestSeconds: 0, resent: 0, dropped: 0, filled: 0, foreign: 0 };
    }
    // Use one node for the whole pass, because a lagging node would lack receipts for nonces that another reports as
    // used.
    const chain = oneNode(this.#context.chain);
    const latest = await getNonce(chain, account.address);
    this.#foreign = 0;
    const used = open.filter(({ nonce }) => nonce < latest);
    const waiting = open.filter(({ nonce }) => nonce >= latest);
    const mined = await this.#attempt(account, 'fetching receipts', () => this.#settle(chain, account, used));
    await this.#attempt(account, 'rechecking abandoned transactions', () =>
      this.#recheckAbandoned(chain, account, latest),
    );
    const sent = await this.#attempt(account, 'resending transactions', () => this.#sendWindow(account, open, latest));
    const filled = await this.#attempt(account, 'filling nonce gaps', () =>
      this.#fill(chain, account, waiting, latest, next),
    );
    return {
      open: open.length,
      mined: mined ?? 0,
      nonceGap: Math.max(next - latest, 0),
      oldestSeconds: waiting.reduce((oldest, { ageSeconds }) => Math.max(oldest, ageSeconds), 0),
      pendingNonce: waiting[0]?.nonce,
      isStranded: waiting.length > 0 && this.#context.sender.windows.strandedNonce(account.address) === latest,
      resent: sent?.resent ?? 0,
      dropped: sent?.dropped ?? 0,
      filled: filled ?? 0,
      foreign: this.#foreign,
    };
  }

  /** Marks transactions whose nonce is used on the chain as mined or replaced. Returns the number mined. */
  async #settle(chain: ChainClient, account: Account, used: OpenTransaction[]): Promise<number> {
    const receipts = await this.#recordReceipts(chain, used);
    const missing = used.filter((_, index) => receipts[index] === undefined);
    const suspects = this.#suspects.get(account.address);
    for (const transaction of missing.filter(({ id }) => suspects?.has(id)).slice(0, SEARCHES_AT_ONCE)) {
      await this.#lostNonce(chain, account, transaction);
    }
    this.#suspects.set(account.address, new Set(missing.map(({ id }) => id)));
    return used.length - missing.length;
  }

  async #recordReceipts(chain: ChainClient, rows: { id: string; hash: string }[]): ReturnType<typeof receiptsOf> {
    const receipts = await receiptsOf(chain, rows);
    const mined = receipts.filter((receipt) => receipt !== undefined);
    await markMined(this.#context.store, mined);
    return receipts;
  }

  /** A stalled or restarted node, or another sender, may have got an abandoned transaction's call mined anyway. */
  async #recheckAbandoned(chain: ChainClient, { address }: Account, latest: number): Promise<void> {
    const { store } = this.#context;
    const failed = await failedBelow(store, address, latest);
    const receipts = await this.#recordReceipts(chain, failed);
    for (const { nonce, hash } of failed.filter((_, index) => receipts[index] !== undefined))
      this.#log.warn({ account: address, nonce: Number(nonce), hash }, 'an abandoned transaction was mined');
    for (const row of await uncomparedBelow(store, address, latest, SEARCHES_AT_ONCE))
      await settleLostNonce(store, chain, row);
  }

  async #lostNonce(chain: ChainClient, account: Account, transaction: OpenTransaction): Promise<void> {
    const { id, nonce, hash, purpose, status, ageSeconds } = transaction;
    const { store } = this.#context;
    const row = await rowById(store, id);
    // Until a request returns, no other transaction can be meant as its replacement, and the request takes a new nonce.
    const isInRequest = row?.status === 'signed' && status === 'signed' && ageSeconds < this.#options.giveUpSeconds;
    if (row?.status !== 'signed' && row?.status !== 'sent') return;
    if (!(await settleLostNonce(store, chain, row, isInRequest))) return;
    this.#foreign += 1;
    const fields = { account: account.address, nonce, hash, purpose };
    this.#log.error(fields, 'another sender is using this account: a different transaction has this nonce');
  }

  async #fill(
    chain: ChainClient,
    account: Account,
    waiting: OpenTransaction[],
    latest: number,
    next: number,
  ): Promise<number> {
    if (waiting.length >= Math.min(next - latest, PASS_SIZE)) return 0;
    const lost = await reopenLost(this.#context.store, chain, account.address, latest, this.#options.giveUpSeconds);
    if (lost > 0) {
      const text = 'the chain was rolled back; resending transactions from the removed blocks';
      this.#log.warn({ account: account.address, count: lost }, text);
      return 0;
    }
    // The pool may hold another sender's transactions, which the database lacks.
    const free = await chainNonce(chain, account.address);
    const filled = await fillGaps(this.#context, account, Math.max(free, latest));
    if (filled.length > 0) this.#log.warn({ account: account.address, nonces: filled }, 'nonce gaps filled');
    return filled.length;
  }

  /** @param open the account's first open transactions */
  async #sendWindow(account: Account, open: OpenTransaction[], latest: number): Promise<Resent> {
    const counts = { resent: 0, dropped: 0 };
    if (open.length === 0) return counts;
    const { address } = account;
    const { pending, limit } = await this.#context.sender.windows.read(address);
    for (let page = open; ; ) {
      const inWindow = page.filter(({ nonce }) => nonce >= latest && nonce < limit);
      await this.#resend(account, inWindow, counts);
      // Beyond the first page, read only the transactions that the node lacks.
      const from = Math.max(pending, (page.at(-1)?.nonce ?? limit) + 1);
      if (page.length < PASS_SIZE || from >= limit) break;
      ({ open: page } = await openTransactions(this.#context.store, address, Math.min(PASS_SIZE, limit - from), from));
    }
    const { resent, dropped } = counts;
    if (dropped > 0)
      this.#log.warn(
        { account: address, dropped },
        "a node's transaction pool dropped transactions that it had accepted",
      );
    if (resent > 0) this.#log.info({ account: address, resent }, 'resent transactions');
    return counts;
  }

  async #resend(account: Account, waiting: OpenTransaction[], counts: Resent): Promise<void> {
    const due = await this.#followed(waiting.filter((transaction) => this.#isDue(account, transaction)));
    for (let at = 0; at < due.length; at += SEND_AT_ONCE) {
      const batch = due.slice(at, at + SEND_AT_ONCE);
      const outcomes = await this.#send(batch);
      const accepted = batch.filter((_, index) => outcomes[index]!.kind === 'accepted');
      if (accepted.length > 0) {
        await markSent(
          this.#context.store,
          accepted.map(({ id }) => id),
        );
      }
      for (const [index, transaction] of batch.entries()) {
        const outcome = outcomes[index]!;
        // "already known" is no progress: the node does not offer that transaction to its peers again.
        if (outcome.kind === 'accepted' && !outcome.known) {
          counts.resent += 1;
          if (transaction.status === 'sent') counts.dropped += 1;
        }
        if (outcome.kind === 'accepted' || outcome.kind === 'taken') continue; // a `taken` nonce is settled once it is mined
        await this.#notAccepted(account, transaction, outcome);
      }
    }
  }

  /**
   * Marks transactions as followed, so that a refusal seen by their request no longer closes them. Omits those closed
   * meanwhile.
   */
  async #followed(due: OpenTransaction[]): Promise<OpenTransaction[]> {
    const open = await markFollowed(
      this.#context.store,
      due.map(({ id }) => id),
    );
    return due.filter(({ id }) => open.has(id));
  }

  /** Sends public transactions as one batch in nonce order, and private ones concurrently. */
  async #send(batch: OpenTransaction[]): Promise<Outcome[]> {
    const open = batch.filter(({ privateSend }) => privateSend === undefined);
    const [sent, privates] = await Promise.all([
      sendRaw(
        this.#context.chain,
        open.map(({ raw }) => raw),
      ),
      Promise.all(
        batch.map(({ raw, privateSend }) => privateSend && sendPrivate(this.#context.privates, raw, privateSend)),
      ),
    ]);
    const byId = new Map(open.map(({ id }, index) => [id, sent[index]!]));
    return batch.map(({ id }, index) => privates[index] ?? byId.get(id)!);
  }

  async #notAccepted(
    account: Account,
    { id, nonce, hash, status, purpose, ageSeconds }: OpenTransaction,
    outcome: { kind: 'later' | 'refused'; message: string },
  ): Promise<void> {
    const fields = { account: account.address, nonce, hash, reason: outcome.message };
    this.#log.warn(fields, 'the node did not accept a transaction');
    if (outcome.kind !== 'refused') return;
    // Wait before abandoning it. A node may have accepted it without responding and still have it in its pool, and a
    // private transaction may be waiting for the recipients' Tesseras.
    if ((status === 'sent' || purpose === 'request') && ageSeconds < this.#options.giveUpSeconds) return;
    // The node may have received it from another gateway meanwhile.
    if ((await getTransaction(this.#context.chain, hash)) !== null) return;
    if (purpose === 'request') {
      // The nonce gets a filler and not another request, which would be lost if this transaction were mined after all.
      await endTransaction(this.#context.store, id, 'failed', outcome.message);
    } else {
      const floor = await chainNonce(this.#context.chain, account.address);
      await releaseNonce(this.#context.store, account, { id, nonce }, floor, outcome.message);
    }
    this.#log.error(fields, 'abandoned a transaction');
  }

  #isDue({ address }: Account, { nonce, status, ageSeconds, sentSecondsAgo, privateSend }: OpenTransaction): boolean {
    const { graceSeconds } = this.#options;
    if (status === 'signed' && this.#context.sender.windows.wasHeld(address, nonce)) return true;
    if (status === 'signed') return ageSeconds >= graceSeconds * (privateSend === undefined ? 1 : PRIVATE_GRACE);
    return (sentSecondsAgo ?? ageSeconds) >= this.#options.resendSeconds;
  }
}
