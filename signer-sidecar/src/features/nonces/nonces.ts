/**
 * Allocates nonces. One database transaction locks the account's row, commits the audit entries separately, signs,
 * stores the signed bytes and advances the nonce. Whatever crashes, a nonce is thus used exactly when its transaction
 * is stored, and every signature has an audit entry. Requests that queue meanwhile form the next batch: one lock and
 * two commits for up to 64 signatures.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { type ChainClient, chainNonce, getNonce } from '../../adapters/geth/chain.ts';
import { CommitUnknownError, type Store, type Transaction } from '../../adapters/store/store.ts';
import { cached } from '../../base/cached.ts';
import { databaseError, databaseUnavailable, outcomeUnknown, throwDatabaseError } from '../../base/errors.ts';
import { lockLineage } from '../accounts/lineages.ts';
import type { SignedTransaction } from '../accounts/sign.ts';
import type { AuditLog } from '../audit/log.ts';
import type { NeedsApproval } from '../policies/authorizer.ts';
import { insertTransactions, type NewTransaction, type StoredTransaction } from '../transactions/rows.ts';
import type { SendWindows } from '../transactions/send-window.ts';
import { claimKeys, releaseKeys } from './claim-keys.ts';
import type { FailoverRecovery } from './failover.ts';
import { lockNonceOnServer, readNonceRow } from './failover-rows.ts';
import { advanceNonce } from './held-rows.ts';
import { LockedAccount } from './locked.ts';
import {
  type Decision,
  HangLimit,
  lookUp,
  type NonceRequest,
  prepareInOrder,
  type QueuedRequest,
  repeated,
  signInOrder,
} from './nonce-batch.ts';
import type { NonceCheck, NonceState } from './nonce-check.ts';
import { readNextNonce } from './rows.ts';

const MAX_BATCH = 64;
const COMMIT_LOOKUP_MS = 8_000;
/** After a failover, a batch waits this long for the other gateways. */
const RECOVERY_WAIT_MS = 3_000;
const RETRY_MS = 250;

interface Queue {
  waiting: QueuedRequest[];
  running: boolean;
  /** Result of the request that was queued last. */
  last?: Promise<unknown>;
  floor?: (() => Promise<number>) | undefined;
  readonly mined: () => Promise<number>;
  readonly compared: () => Promise<void>;
}

interface Decided extends NonceState {
  readonly decisions: Map<QueuedRequest, Decision>;
  readonly rows: NewTransaction[];
}

export class NonceAllocator {
  readonly #store: Store;
  readonly #chain: ChainClient;
  readonly #audit: AuditLog;
  readonly #log: Logger;
  readonly #comparison: NonceCheck;
  readonly #recovery: FailoverRecovery | undefined;
  readonly #windows: SendWindows | undefined;
  readonly #hangLimit = new HangLimit();
  readonly #queues = new Map<string, Queue>();

  /**
   * @param recovery absent for the embedded database, which has no failover
   * @param windows without them, no backlog is held
   */
  constructor(
    store: Store,
    chain: ChainClient,
    audit: AuditLog,
    log: Logger,
    comparison: NonceCheck,
    recovery?: FailoverRecovery,
    windows?: SendWindows,
  ) {
    this.#windows = windows;
    this.#recovery = recovery;
    this.#comparison = comparison;
    this.#store = store;
    this.#chain = chain;
    this.#audit = audit;
    this.#log = log;
  }

  /**
   * Signs with the account's next nonce and stores the result.
   * @returns after COMMIT, in nonce order
   * @throws RpcError. Nothing was stored, unless the reason is `outcome_unknown`.
   */
  allocate<Unsigned extends NeedsApproval = never>(
    address: string,
    request: NonceRequest<Unsigned>,
  ): Promise<StoredTransaction | Unsigned> {
    const queue = this.#queue(address);
    const stored = new Promise<StoredTransaction | NeedsApproval>((resolve, reject) => {
      queue.waiting.push({ id: randomUUID(), acceptedAt: new Date().toISOString(), request, resolve, reject });
      if (!queue.running) void this.#run(address, queue);
    });
    queue.last = stored;
    return stored as Promise<StoredTransaction | Unsigned>;
  }

  /** The account's next nonce after the requests that are queued now. Takes no lock. */
  async nextNonce(address: string): Promise<number> {
    await this.#queue(address).last?.catch(() => undefined);
    const next = await readNextNonce(this.#store, address).catch(throwDatabaseError);
    return Math.max(next ?? 0, await chainNonce(this.#chain, address));
  }

  /** Reads the account's mined nonce at most once a second. An outdated value is too low. */
  minedNonce(address: string): Promise<number> {
    return this.#queue(address).mined();
  }

  /** Freezes the account if the chain has a nonce that the records do not explain. Takes no lock unless it may have. */
  async compareIfDue(address: string): Promise<void> {
    // Not through the cache, which would give an idle account's next request an outdated floor.
    const floor = await chainNonce(this.#chain, address);
    const row = await readNonceRow(this.#store, address);
    if (row === undefined || this.#comparison.isDue(address, { ...row, floor }))
      await this.locked(address, async () => ({}), floor);
  }

  /** Like `compareIfDue`, at most once a second. */
  compareRecently(address: string): Promise<void> {
    return this.#queue(address).compared();
  }

  /** Freezes the account if an unexplained transaction took `nonce`. Call it before the nonce's own transaction is closed. */
  async compareTaken(address: string, nonce: number): Promise<void> {
    this.#queue(address).floor = undefined;
    await this.#comparison.compare(address, await this.#onCheckedServer(address, async (_, lock) => lock), nonce);
  }

  #queue(address: string): Queue {
    const known = this.#queues.get(address);
    if (known !== undefined) return known;
    const queue: Queue = {
      waiting: [],
      running: false,
      mined: cached(() => getNonce(this.#chain, address)),
      compared: cached(() => this.compareIfDue(address)),
    };
    this.#queues.set(address, queue);
    return queue;
  }

  async #run(address: string, queue: Queue): Promise<void> {
    queue.running = true;
    while (queue.waiting.length > 0) {
      const batch = queue.waiting.splice(0, MAX_BATCH);
      try {
        await this.#settle(address, batch);
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
    }
    queue.running = false;
  }

  /** Returns the lowest unused nonce according to the node, cached briefly. */
  #floor(address: string, queue: Queue): Promise<number> {
    queue.floor ??= cached(() => chainNonce(this.#chain, address));
    return queue.floor();
  }

  async #settle(address: string, batch: QueuedRequest[]): Promise<void> {
    let decided: Decided | undefined;
    let decisions: Map<QueuedRequest, Decision>;
    try {
      for (const key of this.#comparison.otherKeys(address)) await this.compareRecently(key);
      const { rows, server, ...rest } = await this.locked(address, async (queries, lock) => {
        decided = await this.#decide(queries, address, batch, lock);
        return decided;
      });
      this.#recovery?.remember({ rows, server, confirmed: true });
      decisions = rest.decisions;
    } catch (error) {
      if (!(error instanceof CommitUnknownError)) throw databaseError(error);
      if (decided === undefined) throw databaseUnavailable(error);
      decisions = await this.#afterUnknownCommit(address, batch, decided, error);
    }
    for (const waiting of batch) {
      const decision = decisions.get(waiting) ?? {
        error: databaseUnavailable(new Error('the nonce allocation returned no result')),
      };
      if ('error' in decision) waiting.reject(decision.error);
      else waiting.resolve('stored' in decision ? decision.stored : decision);
    }
  }

  /** Like `#onCheckedServer`, once the account has been compared with the chain. The comparison may have frozen it. */
  async locked<T extends object>(
    address: string,
    work: (queries: Transaction, lock: NonceState) => Promise<T>,
    knownFloor?: number,
  ): Promise<T> {
    for (let last: { floor: number; through: number } | undefined; ; ) {
      const workUnlessDue = async (queries: Transaction, lock: NonceState) =>
        this.#comparison.isDue(address, lock, last?.through) ? { due: lock } : { result: await work(queries, lock) };
      const outcome = await this.#onCheckedServer(address, workUnlessDue, last?.floor ?? knownFloor);
      if (outcome.due === undefined) return outcome.result;
      const floor = await this.#comparison.compare(address, outcome.due);
      last = { floor, through: Math.max(floor, outcome.due.next) };
    }
  }

  /** Runs `work` in a transaction that has the account's lock, on a server that every gateway has checked for lost transactions. */
  async #onCheckedServer<T extends object>(
    address: string,
    work: (queries: Transaction, lock: NonceState) => Promise<T>,
    knownFloor?: number,
  ): Promise<T> {
    const deadline = performance.now() + RECOVERY_WAIT_MS;
    for (let attempt = 1; ; attempt += 1) {
      const floor = knownFloor ?? (await this.#floor(address, this.#queue(address)));
      const result = await this.#store.transaction(async (queries) => {
        const row = await lockNonceOnServer(queries, address, floor);
        if (this.#recovery !== undefined && (row.unchecked || !this.#recovery.hasChecked(row.server))) return undefined;
        return work(queries, { ...row, floor });
      });
      if (result !== undefined) return result;
      if (attempt > 1) {
        if (performance.now() > deadline)
          throw databaseUnavailable(new Error('waiting for all gateways to check the new database server'));
        await sleep(RETRY_MS);
      }
      await this.#recovery?.check();
      this.#queue(address).floor = undefined;
    }
  }

  async #decide(queries: Transaction, address: string, batch: QueuedRequest[], lock: NonceState): Promise<Decided> {
    const rulesVersion = await lockLineage(queries, address);
    const { next, floor } = lock;
    const first = Math.max(next, floor);
    const { decisions, repeats } = await claimKeys(queries, batch);
    const fresh = batch.filter((waiting) => !decisions.has(waiting) && !repeats.has(waiting));
    const account = new LockedAccount(queries, address, rulesVersion);
    await account.findNewReferences(fresh.flatMap(({ request }) => request.reference ?? []));
    await account.findIdentical(fresh.flatMap(({ request }) => request.unnamed ?? []));
    const prepared = await prepareInOrder(fresh, first, decisions, account);
    // The node is asked while the batch is signed.
    const window = this.#windows?.limitFor(address, first + prepared.length - 1);
    const entries = prepared.map(({ transaction }) => transaction.entry);
    await this.#audit.commit(entries, address, queries.apart);
    const signed = await signInOrder(prepared, decisions, this.#hangLimit);
    await releaseKeys(queries, fresh, decisions);
    const rows = signed.map(({ waiting, nonce, transaction }) => ({
      ...this.#row(address, waiting, nonce, transaction),
      ...account.records.get(waiting.id),
    }));
    await insertTransactions(queries, rows);
    await account.save(new Map(signed.map(({ waiting, nonce }) => [waiting.id, nonce])));
    // A client that chose its nonce may ask a node for the next one, so the window does not hold it back.
    const chosen = signed.findLast(({ waiting }) => waiting.request.nonce !== undefined)?.nonce ?? -1;
    const limit = Math.max((await window) ?? first + rows.length, chosen + 1);
    const decidedAt = performance.now();
    const heldFrom = rows.length === 0 ? first : await advanceNonce(queries, rows, limit);
    for (const { waiting, nonce, transaction } of signed) {
      const { privateSend } = waiting.request;
      const releasedAt = nonce < heldFrom ? decidedAt : undefined;
      decisions.set(waiting, {
        stored: { id: waiting.id, nonce, ...transaction, privateSend, fresh: true, releasedAt },
      });
    }
    for (const [waiting, id] of repeats) decisions.set(waiting, await repeated(queries, id, decisions, batch));
    return { ...lock, decisions, rows };
  }

  #row(address: string, waiting: QueuedRequest, nonce: number, transaction: SignedTransaction): NewTransaction {
    const { id, acceptedAt, request } = waiting;
    const { issuer, subject, requestHash, idempotencyKey, privateSend } = request;
    const { raw, hash } = transaction;
    const { node } = this.#audit;
    const requestFields = {
      purpose: 'request' as const,
      requestHash,
      idempotencyKey,
      issuer,
      subject,
      acceptedAt,
      privateSend,
    };
    return { id, address, nonce, raw, hash, node, ...requestFields };
  }

  /**
   * Determines the outcome of an unconfirmed COMMIT. Once the row lock is acquired again, that transaction has
   * committed or rolled back, so its rows show the outcome.
   */
  async #afterUnknownCommit(
    address: string,
    batch: QueuedRequest[],
    { floor, rows, server }: Decided,
    cause: unknown,
  ): Promise<Map<QueuedRequest, Decision>> {
    const recent = { rows, server, confirmed: false };
    this.#recovery?.remember(recent);
    const deadline = performance.now() + COMMIT_LOOKUP_MS;
    while (performance.now() < deadline) {
      try {
        const found = await this.#onCheckedServer(address, (queries) => lookUp(queries, batch, cause), floor);
        recent.confirmed = [...found.values()].some((decision) => 'stored' in decision);
        return found;
      } catch (error) {
        this.#log.warn({ err: error }, 'failed to determine whether a commit succeeded; retrying');
        await sleep(RETRY_MS);
      }
    }
    return new Map(batch.map((waiting) => [waiting, { error: outcomeUnknown(waiting.id, cause) }]));
  }
}
