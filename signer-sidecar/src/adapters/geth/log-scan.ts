/**
 * Reads the logs of a block range from geth in pieces (ADR 0060). geth builds a whole response in memory, and the size
 * of one piece says nothing about the next. So a piece of several blocks is requested only after a fast dry run.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { toQuantity } from 'ethers';
import { blockNotReached, invalidParams, type LogRange, nodeBusy, RpcError, withLogRange } from '../../base/errors.ts';
import { failure, type RpcCall } from '../../base/jsonrpc.ts';
import type { Meter } from '../../base/response-budget.ts';
import { Turns } from '../../base/turns.ts';
import { LogAnswer } from './log-answer.ts';
import { fieldOf, type LogCriteria, MAX_TOPICS, readLogCriteria } from './log-criteria.ts';
import { type BlockRange, CACHE_FILLER, firstUnindexed, LogPieces } from './log-pieces.ts';

/** Time for all pieces of one query. Pieces can take ten times as long as one call, for which geth allows 30 s. */
export const LOG_SCAN_MS = 300_000;
/** Time after which a query gives up its slot to a waiting one. */
const CONTENDED_SCAN_MS = 60_000;

/** A client can know a block from another node. A query waits for a block that is at most this far ahead. */
const CATCH_UP = { blocks: 8, polls: 20, pollMs: 100 } as const;

export interface LogQuery {
  readonly fromBlock: string;
  readonly toBlock: string;
  readonly address: string[];
  readonly topics: (string[] | null)[];
}

/** All methods throw RpcError if geth does not respond. */
export interface LogSource {
  /** The latest block, once a query finds all of its logs. */
  head(): Promise<number>;
  read(query: LogQuery, into: LogAnswer): Promise<void>;
  /** Discards the response. Disconnects after `limitMs`, which stops geth in indexed blocks, and then returns false. */
  dryRun(query: LogQuery, limitMs?: number): Promise<boolean>;
}

type Selection = Pick<LogCriteria, 'addresses' | 'topics'>;

interface Scan {
  readonly criteria: LogCriteria;
  readonly head: number;
  readonly pieces: LogPieces;
  readonly answer: LogAnswer;
}

function queryOf({ addresses, topics }: Selection, { from, to }: BlockRange, positions = topics.length): LogQuery {
  return {
    fromBlock: toQuantity(from),
    toBlock: toQuantity(to),
    address: [...addresses],
    topics: Array.from({ length: positions }, (_, at) => (topics[at]?.size ? [...topics[at]] : null)),
  };
}

/** With a fifth topic, geth reads the same receipts and keeps no log. */
function dryRunOf(selection: Selection, range: BlockRange): LogQuery {
  return queryOf(selection, range, MAX_TOPICS + 1);
}

/** Returns the criteria of a valid eth_getLogs without `blockHash`. */
export function rangeCriteria({ method, params }: Omit<RpcCall, 'id'>): LogCriteria | undefined {
  if (method !== 'eth_getLogs' || !Array.isArray(params) || params.length !== 1) return undefined;
  return fieldOf(params[0], 'blockhash').at(-1) ? undefined : readLogCriteria(params[0]);
}

/**
 * A range whose numbers are reversed is empty. ethers polls for such ranges, and fails on an error.
 * @returns an error for a range that geth would silently shorten, or whose start was left out
 */
function rangeOf({ from, to }: LogCriteria, head: number): BlockRange | RpcError {
  const range = { from: from === 'latest' ? head : from, to: to === 'latest' ? head : to };
  if (range.to > head && range.from <= range.to) return blockNotReached(head);
  if (from !== 'latest' || range.to === head) return range;
  return invalidParams('fromBlock: is the latest block if it is omitted, which is after toBlock', {
    field: 'fromBlock',
    action: 'Set fromBlock to a block number, or to "earliest".',
  });
}

export class LogScanner {
  readonly #source: LogSource;
  readonly #othersWait: () => boolean;
  readonly #now: () => number;
  /** One piece of several blocks runs at a time, so that scans do not fill the receipt cache for each other. */
  readonly #turns = new Turns();

  /** @param now milliseconds, monotonic */
  constructor(source: LogSource, othersWait: () => boolean, now: () => number = () => performance.now()) {
    this.#source = source;
    this.#othersWait = othersWait;
    this.#now = now;
  }

  /**
   * @param criteria `rangeCriteria` of the call
   * @returns the response text
   * @throws RpcError. `answer_too_large` and `node_busy` name a first part of the range that fits.
   */
  async scan(call: RpcCall, criteria: LogCriteria, meter: Meter, isAbandoned?: () => boolean): Promise<string> {
    const started = this.#now();
    const head = await this.#headFor(criteria);
    const range = rangeOf(criteria, head);
    // As a response, because a thrown error fails every read of a batch.
    if (range instanceof RpcError) return JSON.stringify(failure(call.id, range));
    const pieces = new LogPieces(range, head);
    const answer = new LogAnswer(call.id, meter);
    // The named range leaves half the time as a margin, so that a retry finishes.
    let unread = range.from;
    try {
      for (let piece = pieces.next(); piece !== undefined && answer.error === undefined; piece = pieces.next()) {
        const elapsed = this.#now() - started;
        if (elapsed < CONTENDED_SCAN_MS / 2) unread = piece.from;
        answer.throwIfRefused();
        if (isAbandoned?.() || elapsed > (this.#othersWait() ? CONTENDED_SCAN_MS : LOG_SCAN_MS)) throw nodeBusy();
        await this.#step({ criteria, head, pieces, answer }, piece);
      }
      return answer.finish();
    } catch (error) {
      answer.discard();
      if (!(error instanceof RpcError) || unread === range.from) throw error;
      throw namingRange(error, call, { fromBlock: toQuantity(range.from), toBlock: toQuantity(unread - 1) });
    }
  }

  async #headFor({ to }: LogCriteria): Promise<number> {
    for (let polls = 0; ; polls += 1) {
      const head = await this.#source.head();
      if (to === 'latest' || to <= head || to > head + CATCH_UP.blocks || polls === CATCH_UP.polls) return head;
      await sleep(CATCH_UP.pollMs);
    }
  }

  async #step(scan: Scan, piece: BlockRange): Promise<void> {
    if (piece.from === piece.to) return this.#read(scan, piece, 0);
    const { criteria, head, pieces } = scan;
    const turn = this.#turns.next();
    await turn.reached;
    try {
      // 1. Measure a call that reads no receipts.
      if (!Number.isFinite(pieces.allowedMs)) pieces.timed(await this.#time(dryRunOf(criteria, { from: 0, to: 0 })));
      // 2. Evict cached receipts, which would take no time however large they are.
      await this.#source.dryRun(dryRunOf({ addresses: new Set(), topics: [] }, CACHE_FILLER));
      // 3. Time the dry run. A delay in the gateway only makes the piece smaller.
      const limitMs = piece.to < firstUnindexed(head) ? pieces.allowedMs : undefined;
      const elapsed = await this.#time(dryRunOf(criteria, piece), limitMs);
      pieces.timed(elapsed);
      if (elapsed > pieces.allowedMs) pieces.tooSlow(piece);
      else await this.#read(scan, piece, elapsed);
    } finally {
      turn.pass();
    }
  }

  async #time(query: LogQuery, limitMs?: number): Promise<number> {
    const started = this.#now();
    return (await this.#source.dryRun(query, limitMs)) ? this.#now() - started : Number.POSITIVE_INFINITY;
  }

  async #read({ criteria, pieces, answer }: Scan, piece: BlockRange, dryRunMs: number): Promise<void> {
    const before = answer.bytes;
    await this.#source.read(queryOf(criteria, piece), answer);
    pieces.advance(piece, answer.bytes - before, dryRunMs);
  }
}

/** The call that each error with a range is about, and the same error without the range. */
const origins = new WeakMap<object, { params: RpcCall['params']; general: RpcError }>();

/** Adds a range that fits to an error that a shorter range avoids. */
export function namingRange(error: RpcError, { params }: Pick<RpcCall, 'params'>, range: LogRange): RpcError {
  if (error.data.reason !== 'answer_too_large' && error.data.reason !== 'node_busy') return error;
  const named = withLogRange(error, range);
  origins.set(named, { params, general: error });
  return named;
}

/** Removes the range from the error of a batch, unless the range belongs to this call. */
export function errorFor({ params }: RpcCall, error: unknown): unknown {
  const origin = origins.get(error as object);
  return origin === undefined || origin.params === params ? error : origin.general;
}
