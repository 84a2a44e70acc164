/**
 * Gives out nonces. One database transaction takes the account's row lock, has the audit entries committed apart from itself, signs, stores
 * the signed bytes and moves the nonce on; so a nonce is used up exactly when a transaction that uses it is stored, whatever crashes, and no
 * signature is without an entry. Requests that wait while one such transaction runs go together into the next: one lock and two commits for
 * up to 64 signatures.
 */
import { randomUUID } from 'node:crypto';
import type { Logger } from 'pino';
import type { ChainClient } from '../../../adapters/geth/upstream.ts';
import { CommitUnknownError, type Queries, type Store, type Transaction } from '../../../adapters/store/store.ts';
import {
  countKnown,
  insertTransactions,
  lockNonce,
  type NewTransaction,
  setNextNonce,
} from '../../../adapters/store/transactions.ts';
import { databaseError, databaseUnavailable, idempotencyConflict, outcomeUnknown } from '../../../base/errors.ts';
import type { SignedTransaction } from '../../accounts/sign.ts';
import type { AuditLog } from '../../audit/log.ts';
import { LockedAccount } from './locked.ts';
import {
  type Decision,
  lookUp,
  type NonceRequest,
  prepareInOrder,
  repeated,
  Silence,
  type StoredTransaction,
  signInOrder,
  type Waiting,
} from './nonce-batch.ts';

export type { NonceRequest, StoredTransaction } from './nonce-batch.ts';

const MAX_BATCH = 64;
const FLOOR_TTL_MS = 1_000;
const COMMIT_LOOKUP_MS = 8_000;

interface Queue {
  waiting: Waiting[];
  running: boolean;
  floor?: { at: number; value: Promise<number> } | undefined;
}

export class NonceAllocator {
  readonly #store: Store;
  readonly #chain: ChainClient;
  readonly #audit: AuditLog;
  readonly #log: Logger;
  readonly #onForeign: (address: string, count: number) => void;
  readonly #silence = new Silence();
  readonly #queues = new Map<string, Queue>();

  /** @param onForeign told of nonces that the chain has used and this database does not know */
  constructor(
    store: Store,
    chain: ChainClient,
    audit: AuditLog,
    log: Logger,
    onForeign: (address: string, count: number) => void = () => undefined,
  ) {
    this.#onForeign = onForeign;
    this.#store = store;
    this.#chain = chain;
    this.#audit = audit;
    this.#log = log;
  }

  /**
   * Signs with the account's next nonce and stores the result.
   * @returns after COMMIT; in the order of nonces
   * @throws RpcError with nothing stored, except outcome_unknown
   */
  allocate(address: string, request: NonceRequest): Promise<StoredTransaction> {
    const queue = this.#queue(address);
    return new Promise((resolve, reject) => {
      queue.waiting.push({ id: randomUUID(), acceptedAt: new Date().toISOString(), request, resolve, reject });
      if (!queue.running) void this.#run(address, queue);
    });
  }

  /** Forgets what the node said: somebody else used a nonce of this account. */
  forgetFloor(address: string): void {
    this.#queue(address).floor = undefined;
  }

  #queue(address: string): Queue {
    const known = this.#queues.get(address);
    if (known !== undefined) return known;
    const queue: Queue = { waiting: [], running: false };
    this.#queues.set(address, queue);
    return queue;
  }

  async #run(address: string, queue: Queue): Promise<void> {
    queue.running = true;
    while (queue.waiting.length > 0) {
      const batch = queue.waiting.splice(0, MAX_BATCH);
      try {
        await this.#settle(address, batch, await this.#floor(address, queue));
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
    }
    queue.running = false;
  }

  /** No nonce below this is free, says the node. */
  #floor(address: string, queue: Queue): Promise<number> {
    const now = performance.now();
    if (queue.floor === undefined || now - queue.floor.at > FLOOR_TTL_MS) {
      const value = chainNonce(this.#chain, address);
      queue.floor = { at: now, value };
      value.catch(() => {
        queue.floor = undefined;
      });
    }
    return queue.floor.value;
  }

  async #settle(address: string, batch: Waiting[], floor: number): Promise<void> {
    let decisions: Map<Waiting, Decision>;
    try {
      const decided = await this.#store.transaction((queries) => this.#decide(queries, address, batch, floor));
      if (decided.foreign > 0) this.#foreign(address, decided.foreign);
      decisions = decided.decisions;
    } catch (error) {
      if (!(error instanceof CommitUnknownError)) throw databaseError(error);
      decisions = await this.#afterUnknownCommit(address, batch, floor, error);
    }
    for (const waiting of batch) {
      const decision = decisions.get(waiting) ?? { error: databaseUnavailable(new Error('no decision')) };
      if ('stored' in decision) waiting.resolve(decision.stored);
      else waiting.reject(decision.error);
    }
  }

  async #decide(
    queries: Transaction,
    address: string,
    batch: Waiting[],
    floor: number,
  ): Promise<{ decisions: Map<Waiting, Decision>; foreign: number }> {
    const next = await lockNonce(queries, address, floor);
    const first = Math.max(next, floor);
    const foreign = floor > next ? floor - next - (await countKnown(queries, address, next, floor)) : 0;
    const { decisions, repeats } = await this.#claimKeys(queries, batch);
    const fresh = batch.filter((waiting) => !decisions.has(waiting) && !repeats.has(waiting));
    const account = new LockedAccount(queries, address);
    const prepared = await prepareInOrder(fresh, first, decisions, account);
    const entries = prepared.map(({ transaction }) => transaction.entry);
    await this.#audit.commit(entries, address, queries.apart);
    const signed = await signInOrder(prepared, decisions, this.#silence);
    await this.#releaseKeys(queries, fresh, decisions);
    await insertTransactions(
      queries,
      signed.map(({ waiting, nonce, transaction }) => this.#row(address, waiting, nonce, transaction)),
    );
    await account.save(new Map(signed.map(({ waiting, nonce }) => [waiting.id, nonce])));
    if (signed.length > 0) await setNextNonce(queries, address, first + signed.length);
    for (const { waiting, nonce, transaction } of signed) {
      const { privateSend } = waiting.request;
      decisions.set(waiting, { stored: { id: waiting.id, nonce, ...transaction, privateSend, fresh: true } });
    }
    for (const [waiting, id] of repeats) decisions.set(waiting, await repeated(queries, id, decisions, batch));
    return { decisions, foreign };
  }

  #foreign(address: string, count: number): void {
    const text = 'nonces of this account are used that its database does not know: somebody else uses the account';
    this.#log.error({ account: address, count }, text);
    this.#onForeign(address, count);
  }

  #row(address: string, waiting: Waiting, nonce: number, transaction: SignedTransaction): NewTransaction {
    const { id, acceptedAt, request } = waiting;
    const { issuer, subject, requestHash, idempotencyKey, privateSend } = request;
    const { raw, hash } = transaction;
    const { node } = this.#audit;
    const asked = {
      purpose: 'request' as const,
      requestHash,
      idempotencyKey,
      issuer,
      subject,
      acceptedAt,
      privateSend,
    };
    return { id, address, nonce, raw, hash, node, ...asked };
  }

  /** Takes the idempotency keys of a batch; finds those that were used before. */
  async #claimKeys(
    queries: Queries,
    batch: Waiting[],
  ): Promise<{ decisions: Map<Waiting, Decision>; repeats: Map<Waiting, string> }> {
    const decisions = new Map<Waiting, Decision>();
    const repeats = new Map<Waiting, string>();
    for (const waiting of batch) {
      const { issuer, subject, idempotencyKey, requestHash } = waiting.request;
      if (idempotencyKey === undefined) continue;
      const claimed = await queries.query(
        `INSERT INTO idempotency_keys (issuer, subject, key, request_hash, transaction_id)
         VALUES ($1, $2, $3, $4, $5) ON CONFLICT DO NOTHING RETURNING key`,
        [issuer, subject, idempotencyKey, requestHash, waiting.id],
      );
      if (claimed.length > 0) continue;
      const [known] = await queries.query<{ request_hash: string; transaction_id: string; lives: boolean }>(
        `SELECT k.request_hash, k.transaction_id, coalesce(t.status IN ('signed', 'sent', 'mined'), false) AS lives
         FROM idempotency_keys k LEFT JOIN transactions t ON t.id = k.transaction_id
         WHERE k.issuer = $1 AND k.subject = $2 AND k.key = $3`,
        [issuer, subject, idempotencyKey],
      );
      if (known?.lives === false && !batch.some(({ id }) => id === known.transaction_id)) {
        // its transaction was given up; or the embedded database committed the key with an audit entry, and no transaction after that
        const taken = await queries.query(
          `UPDATE idempotency_keys SET request_hash = $4, transaction_id = $5, created_at = now()
           WHERE issuer = $1 AND subject = $2 AND key = $3 AND transaction_id = $6 RETURNING key`,
          [issuer, subject, idempotencyKey, requestHash, waiting.id, known.transaction_id],
        );
        if (taken.length > 0) continue;
      }
      if (known?.request_hash === requestHash) repeats.set(waiting, known.transaction_id);
      else decisions.set(waiting, { error: idempotencyConflict() });
    }
    return { decisions, repeats };
  }

  async #releaseKeys(queries: Queries, fresh: Waiting[], decisions: Map<Waiting, Decision>): Promise<void> {
    for (const waiting of fresh) {
      const { issuer, subject, idempotencyKey } = waiting.request;
      if (!decisions.has(waiting) || idempotencyKey === undefined) continue;
      await queries.query(
        'DELETE FROM idempotency_keys WHERE issuer = $1 AND subject = $2 AND key = $3 AND transaction_id = $4',
        [issuer, subject, idempotencyKey, waiting.id],
      );
    }
  }

  /**
   * The row lock is the witness: once we hold it, the transaction whose COMMIT was not answered has ended one way or the
   * other, and its rows are there or not.
   */
  async #afterUnknownCommit(
    address: string,
    batch: Waiting[],
    floor: number,
    cause: unknown,
  ): Promise<Map<Waiting, Decision>> {
    const deadline = performance.now() + COMMIT_LOOKUP_MS;
    while (performance.now() < deadline) {
      try {
        return await this.#store.transaction(async (queries) => {
          await lockNonce(queries, address, floor); // also where that transaction is the one that makes the row
          return lookUp(queries, batch, cause);
        });
      } catch (error) {
        this.#log.warn({ err: error }, 'looking for the outcome of a commit');
        await new Promise((resolve) => setTimeout(resolve, 250));
      }
    }
    return new Map(batch.map((waiting) => [waiting, { error: outcomeUnknown(waiting.id, cause) }]));
  }
}

/** The lowest nonce that the chain and the node's pool leave free. */
export async function chainNonce(chain: ChainClient, address: string): Promise<number> {
  const [pending, latest] = await Promise.all([
    chain.call('eth_getTransactionCount', [address, 'pending']),
    chain.call('eth_getTransactionCount', [address, 'latest']),
  ]);
  return Math.max(Number(BigInt(pending as string)), Number(BigInt(latest as string)));
}
