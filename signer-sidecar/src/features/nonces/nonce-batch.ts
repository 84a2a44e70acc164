/** Assigns nonces to, and signs, the requests that share one database transaction. */
import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { databaseUnavailable, outcomeUnknown, RpcError, transactionRejected } from '../../base/errors.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import type { SignedTransaction } from '../accounts/sign.ts';
import type { NeedsApproval } from '../policies/authorizer.ts';
import type { UnnamedRequest } from '../transactions/identical-rows.ts';
import type { StoredTransaction } from '../transactions/rows.ts';
import { type StoredRow, storedEarlier } from '../transactions/rows.ts';
import type { LockedAccount } from './locked.ts';

/** `Unsigned` is the result with which `prepare` may leave the batch. */
export interface NonceRequest<Unsigned extends NeedsApproval = never> {
  issuer: string;
  subject: string;
  /** SHA-256 of the request, for comparison when its idempotency key is reused. */
  requestHash: string;
  idempotencyKey?: string | undefined;
  reference?: string | undefined;
  /** Set if the request has neither a reference nor a chosen key. */
  unnamed?: UnnamedRequest | undefined;
  /** An explicit nonce from the client. It must be the account's next nonce. */
  nonce?: number | undefined;
  /** Arguments of a private transaction. They are stored, because resending needs them. */
  privateSend?: PrivateSend | undefined;
  /** Called under the account's lock. An RpcError fails only this request. `id` is that of the new transaction. */
  prepare(
    nonce: number,
    locked: LockedAccount,
    id: string,
  ): PreparedTransaction | Promise<PreparedTransaction | Unsigned>;
}

/** A transaction whose nonce is known: its audit entry is written before `sign` is called. */
export interface PreparedTransaction {
  entry: AuditEntry;
  sign(): Promise<SignedTransaction>;
}

export interface QueuedRequest {
  id: string;
  acceptedAt: string;
  request: NonceRequest<NeedsApproval>;
  resolve(result: StoredTransaction | NeedsApproval): void;
  reject(error: unknown): void;
}

export type Decision = { stored: StoredTransaction } | NeedsApproval | { error: unknown };

interface AtNonce<Transaction> {
  waiting: QueuedRequest;
  nonce: number;
  transaction: Transaction;
}

/** Assigns consecutive nonces and prepares the transactions. A wrong nonce or a refusal fails only its request. */
export async function prepareInOrder(
  fresh: QueuedRequest[],
  first: number,
  decisions: Map<QueuedRequest, Decision>,
  account: LockedAccount,
): Promise<AtNonce<PreparedTransaction>[]> {
  const prepared: AtNonce<PreparedTransaction>[] = [];
  for (const waiting of fresh) {
    const nonce = first + prepared.length;
    const wrong = wrongNonce(waiting.request.nonce, nonce);
    if (wrong !== undefined) {
      decisions.set(waiting, { error: wrong });
      continue;
    }
    try {
      const transaction = await waiting.request.prepare(nonce, account, waiting.id);
      if ('needsApproval' in transaction) decisions.set(waiting, transaction);
      else prepared.push({ waiting, nonce, transaction });
    } catch (error) {
      if (!(error instanceof RpcError)) throw error; // the database transaction is broken, so the whole batch fails
      decisions.set(waiting, { error });
    }
  }
  return prepared;
}

/** Minimum time without a signature before the HSM counts as hung, and the initial limit before any measurement. */
const MIN_HANG_MS = 250;
const INITIAL_HANG_MS = 1_000;
/** The hang limit as a multiple of the usual gap between signatures. */
const HANG_FACTOR = 4;

/** Adapts the hang limit to the HSM's speed, so that a slow HSM does not get every signing request twice. */
export class HangLimit {
  #usualMs = INITIAL_HANG_MS / HANG_FACTOR;

  get limitMs(): number {
    return Math.max(MIN_HANG_MS, this.#usualMs * HANG_FACTOR);
  }

  /** @param longestMs the longest gap between a batch's signatures, not counting retries */
  learn(longestMs: number): void {
    this.#usualMs = Math.max(longestMs, this.#usualMs * 0.8);
  }
}

/**
 * Requests all signatures concurrently, and retries those that hang once. The account stays locked until the last one
 * finishes, so waiting for a deadline would block all its users.
 */
async function signAll(
  transactions: readonly PreparedTransaction[],
  hangLimit: HangLimit,
): Promise<PromiseSettledResult<SignedTransaction>[]> {
  const hanging = Promise.withResolvers<boolean>();
  const timer = setTimeout(hanging.resolve, hangLimit.limitMs, true);
  let endedAt = performance.now();
  let longestMs = 0;
  const failed = () => {
    timer.refresh();
    return false;
  };
  const succeeded = () => {
    const now = performance.now();
    longestMs = Math.max(longestMs, now - endedAt);
    endedAt = now;
    return failed();
  };
  const one = async (transaction: PreparedTransaction) => {
    const first = transaction.sign();
    const hangs = await Promise.race([first.then(succeeded, failed), hanging.promise]);
    return hangs ? Promise.any([first, transaction.sign()]).catch(() => first) : first;
  };
  const results = await Promise.allSettled(transactions.map(one));
  clearTimeout(timer);
  if (longestMs > 0) hangLimit.learn(longestMs);
  return results;
}

/** Signs concurrently. If one signature fails, all later ones fail too, because they would leave a nonce gap. */
export async function signInOrder(
  prepared: AtNonce<PreparedTransaction>[],
  decisions: Map<QueuedRequest, Decision>,
  hangLimit: HangLimit,
): Promise<AtNonce<SignedTransaction>[]> {
  const signed: AtNonce<SignedTransaction>[] = [];
  const results = await signAll(
    prepared.map(({ transaction }) => transaction),
    hangLimit,
  );
  for (const [index, result] of results.entries()) {
    const { waiting, nonce } = prepared[index]!;
    if (result.status === 'rejected') {
      for (const rest of prepared.slice(index)) decisions.set(rest.waiting, { error: result.reason });
      break;
    }
    signed.push({ waiting, nonce, transaction: result.value });
  }
  return signed;
}

function wrongNonce(requested: number | undefined, next: number): RpcError | undefined {
  if (requested === undefined || requested === next) return undefined;
  return transactionRejected(
    requested < next ? 'nonce too low' : 'nonce too high',
    `The next nonce is ${next}. Omit the nonce and the signer assigns it. All users of the account share one nonce sequence.`,
  );
}

/** Returns the result for a request whose idempotency key was already used, in this batch or an earlier one. */
export async function repeated(
  queries: Queries,
  id: string,
  decisions: Map<QueuedRequest, Decision>,
  batch: QueuedRequest[],
): Promise<Decision> {
  const sibling = batch.find((waiting) => waiting.id === id);
  if (sibling !== undefined) {
    const decision = decisions.get(sibling)!;
    return 'stored' in decision ? { stored: { ...decision.stored, fresh: false } } : decision;
  }
  const [row] = await queries.query<StoredRow>(
    'SELECT id, nonce, raw, hash, private_args FROM transactions WHERE id = $1',
    [id],
  );
  if (row === undefined) return { error: databaseUnavailable(new Error(`transaction ${id} is missing`)) };
  return { stored: storedEarlier(row) };
}

/** Finds which requests were stored after a COMMIT that got no response. */
export async function lookUp(
  queries: Queries,
  batch: QueuedRequest[],
  cause: unknown,
): Promise<Map<QueuedRequest, Decision>> {
  const rows = await queries.query<StoredRow & { status: string }>(
    'SELECT id, nonce, raw, hash, private_args, status FROM transactions WHERE id = ANY($1::uuid[])',
    [batch.map(({ id }) => id)],
  );
  const byId = new Map(rows.map((row) => [row.id, row]));
  const decisions = new Map<QueuedRequest, Decision>();
  for (const waiting of batch) {
    const row = byId.get(waiting.id);
    if (row === undefined) decisions.set(waiting, { error: databaseUnavailable(cause) });
    else if (row.status === 'failed') decisions.set(waiting, { error: outcomeUnknown(row.id, cause) });
    else decisions.set(waiting, { stored: { ...storedEarlier(row), fresh: true } });
  }
  return decisions;
}
