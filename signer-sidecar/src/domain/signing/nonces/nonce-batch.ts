/** What becomes of requests that go together into one database transaction, and which nonce each gets. */
import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../../adapters/store/store.ts';
import { readPrivateSend } from '../../../adapters/store/transactions.ts';
import { databaseUnavailable, outcomeUnknown, RpcError, transactionRejected } from '../../../base/errors.ts';
import type { PrivateSend } from '../../../base/private-args.ts';
import type { SignedTransaction } from '../../accounts/sign.ts';
import type { Admission, LockedAccount } from './locked.ts';

export interface NonceRequest {
  issuer: string;
  subject: string;
  /** sha256 of what was asked for, so that a key's second use can be compared. */
  requestHash: string;
  idempotencyKey?: string | undefined;
  /** The client gave a nonce: it must be the next one. */
  nonce?: number | undefined;
  /** Of a private transaction: stored with it, since it is sent again with it. */
  privateSend?: PrivateSend | undefined;
  /** Asked under the account's lock, before `prepare`; a refusal fails this request alone. */
  admit?: Admission | undefined;
  /** @param rules that `admit` named */
  prepare(nonce: number, rules: readonly string[]): PreparedTransaction | Promise<PreparedTransaction>;
}

/** A transaction whose nonce is known: its audit entry is written before `sign` is called. */
export interface PreparedTransaction {
  entry: AuditEntry;
  sign(): Promise<SignedTransaction>;
}

export interface StoredTransaction {
  id: string;
  nonce: number;
  raw: string;
  hash: string;
  privateSend?: PrivateSend | undefined;
  /** False: an earlier request with the same idempotency key made it. */
  fresh: boolean;
}

/** A request in line. */
export interface Waiting {
  id: string;
  acceptedAt: string;
  request: NonceRequest;
  resolve(stored: StoredTransaction): void;
  reject(error: unknown): void;
}

/** What one database transaction decided for each request. */
export type Decision = { stored: StoredTransaction } | { error: unknown };

interface AtNonce<Transaction> {
  waiting: Waiting;
  nonce: number;
  transaction: Transaction;
}

/** Gives rising nonces to those who ask for none, or for the one that is next; a wrong nonce fails alone, and so does a refusal. */
export async function prepareInOrder(
  fresh: Waiting[],
  first: number,
  decisions: Map<Waiting, Decision>,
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
      const rules = (await waiting.request.admit?.(account, waiting.id, nonce)) ?? [];
      prepared.push({ waiting, nonce, transaction: await waiting.request.prepare(nonce, rules) });
    } catch (error) {
      if (!(error instanceof RpcError)) throw error; // the database transaction is broken: nobody's request can go on
      decisions.set(waiting, { error });
    }
  }
  return prepared;
}

/** So long a device is silent at least before it is taken to hang, milliseconds; and before it has shown what it needs. */
const SILENCE_MS = 250;
const FIRST_SILENCE_MS = 1_000;
/** What hangs is silent for so many times as long as the device usually is. */
const SILENCE_TIMES = 4;

/** How long an HSM is silent while it signs: one that is slow must not be asked for each signature twice. */
export class Silence {
  #usualMs = FIRST_SILENCE_MS / SILENCE_TIMES;

  get limitMs(): number {
    return Math.max(SILENCE_MS, this.#usualMs * SILENCE_TIMES);
  }

  /** @param longestMs before a signature of a batch that the device made when it was asked once */
  learn(longestMs: number): void {
    this.#usualMs = Math.max(longestMs, this.#usualMs * 0.8);
  }
}

/**
 * Asks for all signatures at once, and once more for those that hang: the account is locked until the last one is there, and nobody of
 * all its users can wait for a deadline.
 */
async function signAll(
  transactions: readonly PreparedTransaction[],
  silence: Silence,
): Promise<PromiseSettledResult<SignedTransaction>[]> {
  const hanging = Promise.withResolvers<boolean>();
  const timer = setTimeout(hanging.resolve, silence.limitMs, true);
  let endedAt = performance.now();
  let longestMs = 0;
  const failed = () => {
    timer.refresh();
    return false;
  };
  const made = () => {
    const now = performance.now();
    longestMs = Math.max(longestMs, now - endedAt);
    endedAt = now;
    return failed();
  };
  const one = async (transaction: PreparedTransaction) => {
    const first = transaction.sign();
    const hangs = await Promise.race([first.then(made, failed), hanging.promise]);
    return hangs ? Promise.any([first, transaction.sign()]).catch(() => first) : first;
  };
  const results = await Promise.allSettled(transactions.map(one));
  clearTimeout(timer);
  if (longestMs > 0) silence.learn(longestMs);
  return results;
}

/** Signs all at once. When the HSM fails at one, those behind it fail with it: they would leave a gap. */
export async function signInOrder(
  prepared: AtNonce<PreparedTransaction>[],
  decisions: Map<Waiting, Decision>,
  silence: Silence,
): Promise<AtNonce<SignedTransaction>[]> {
  const signed: AtNonce<SignedTransaction>[] = [];
  const results = await signAll(
    prepared.map(({ transaction }) => transaction),
    silence,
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

function wrongNonce(given: number | undefined, next: number): RpcError | undefined {
  if (given === undefined || given === next) return undefined;
  return transactionRejected(
    given < next ? 'nonce too low' : 'nonce too high',
    `The next nonce is ${next}. Omit the nonce and the signer assigns it. All users of the account share one nonce sequence.`,
  );
}

/** What a request gets that came before with the same idempotency key, in this batch or an earlier one. */
export async function repeated(
  queries: Queries,
  id: string,
  decisions: Map<Waiting, Decision>,
  batch: Waiting[],
): Promise<Decision> {
  const sibling = batch.find((waiting) => waiting.id === id);
  if (sibling !== undefined) {
    const decision = decisions.get(sibling)!;
    return 'stored' in decision ? { stored: { ...decision.stored, fresh: false } } : decision;
  }
  const [row] = await queries.query<{ nonce: string | number; raw: string; hash: string; private_args: string | null }>(
    'SELECT nonce, raw, hash, private_args FROM transactions WHERE id = $1',
    [id],
  );
  if (row === undefined) return { error: databaseUnavailable(new Error(`transaction ${id} is missing`)) };
  const privateSend = readPrivateSend(row.private_args);
  return { stored: { id, nonce: Number(row.nonce), raw: row.raw, hash: row.hash, privateSend, fresh: false } };
}

/** What was stored of a batch whose COMMIT was not answered. */
export async function lookUp(queries: Queries, batch: Waiting[], cause: unknown): Promise<Map<Waiting, Decision>> {
  const rows = await queries.query<{ id: string; nonce: string | number; raw: string; hash: string; status: string }>(
    'SELECT id, nonce, raw, hash, status FROM transactions WHERE id = ANY($1::uuid[])',
    [batch.map(({ id }) => id)],
  );
  const byId = new Map(rows.map((row) => [row.id, row]));
  const decisions = new Map<Waiting, Decision>();
  for (const waiting of batch) {
    const row = byId.get(waiting.id);
    if (row === undefined) decisions.set(waiting, { error: databaseUnavailable(cause) });
    else if (row.status === 'failed') decisions.set(waiting, { error: outcomeUnknown(row.id, cause) });
    else {
      const { privateSend } = waiting.request;
      const { id, raw, hash } = row;
      decisions.set(waiting, { stored: { id, raw, hash, nonce: Number(row.nonce), privateSend, fresh: true } });
    }
  }
  return decisions;
}
