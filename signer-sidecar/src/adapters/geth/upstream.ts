/** A node, geth on loopback or another door: a pool of connections, calls of our own, and the passing of users' calls. */
import { buildConnector, Pool } from 'undici';
import { answerTooLarge, codes, RpcError, tooLargeForNode, upstreamUnavailable } from '../../base/errors.ts';
import type { RpcCall, RpcResponse } from '../../base/jsonrpc.ts';
import { type BlockReceipt, readBlockReceipts } from './block-receipts.ts';
import { CallSocket } from './call-socket.ts';
import { adviceOn } from './node-advice.ts';
import { postJson } from './post.ts';

/** geth's answer to one call. An error is `unsure` when another node was asked before and left without an answer: it may have done it. */
export type UpstreamAnswer =
  | { result: unknown }
  | { error: { code: number; message: string; data?: unknown }; unsure?: true };

export function unsure(answer: UpstreamAnswer): UpstreamAnswer {
  return 'error' in answer ? { ...answer, unsure: true } : answer;
}

/** An error that geth itself answered `method` with, passed to the client as it is. */
export class UpstreamRpcError extends RpcError {
  override name = 'UpstreamRpcError';
  readonly upstream: { code: number; message: string; data?: unknown };

  constructor(method: string, upstream: { code: number; message: string; data?: unknown }) {
    super(upstream.code, upstream.message, adviceOn(method, upstream));
    this.upstream = upstream;
  }
}

/** What transactions, status and repair need of a node. */
export interface ChainClient {
  /** @throws UpstreamRpcError (geth refused), RpcError (geth does not answer) */
  call(method: string, params: unknown[]): Promise<unknown>;
  /** One HTTP request, answered in order, each with a result or an error of its own. @throws RpcError, see isTooMuch */
  batch(calls: { method: string; params: unknown[] }[]): Promise<UpstreamAnswer[]>;
  /**
   * One and the same node for several questions whose answers must fit together: of two nodes one may be behind. Absent
   * where there is one node only.
   */
  pinned?(): ChainClient;
  /** All receipts of the block that holds a transaction. Never rejects. @returns undefined when they must be asked for one by one */
  blockReceipts?(transactionHash: string): Promise<BlockReceipt[] | undefined>;
}

/** What users' calls are passed to. */
export interface CallPasser {
  /** @returns the answer's text. @throws RpcError when it does not answer */
  pass(call: RpcCall): Promise<string>;
  passBatch(calls: RpcCall[]): Promise<RpcResponse[]>;
}

export interface UpstreamOptions {
  connections?: number;
  timeoutMs?: number;
  /** Of the same geth. Concurrent `eth_call`s share one connection to it. */
  webSocketUrl?: string;
  /** Of another door: asked at each connection, so that renewed certificates are used. */
  tls?: () => { ca: string; cert: string; key: string };
}

/**
 * Of an answer to a user, or to several calls at once. The door holds it several times over: a hundred MiB, such as the events of all blocks,
 * end a door with the memory that pods have, and with it everybody's requests.
 */
export const MAX_ANSWER_BYTES = 32 * 1024 * 1024;

/** Whether fewer calls at once may be answered. */
export function isTooMuch(error: unknown): boolean {
  return error instanceof RpcError && (error.data.reason === 'too_large' || error.data.reason === 'answer_too_large');
}

/** Errors with which a door says that it cannot answer now; another one may. */
const passing = new Set(['node_unavailable', 'overloaded', 'draining', 'rate_limited']);

export class Upstream implements ChainClient, CallPasser {
  readonly #pool: Pool;
  readonly #path: string;
  readonly #isDoor: boolean;
  readonly #callSocket: CallSocket | undefined;
  #callsInFlight = 0;

  constructor(url: string, options: UpstreamOptions = {}) {
    const { origin, pathname, search } = new URL(url);
    const timeout = options.timeoutMs ?? 30_000;
    this.#path = pathname + search;
    this.#isDoor = options.tls !== undefined;
    const limits = { timeoutMs: timeout, maxAnswerBytes: MAX_ANSWER_BYTES };
    this.#callSocket = options.webSocketUrl === undefined ? undefined : new CallSocket(options.webSocketUrl, limits);
    this.#pool = new Pool(origin, {
      connections: options.connections ?? 64,
      connect: options.tls === undefined ? { timeout: 2_000 } : doorConnector(options.tls),
      headersTimeout: timeout,
      bodyTimeout: timeout,
      keepAliveTimeout: 30_000,
    });
  }

  async call(method: string, params: unknown[]): Promise<unknown> {
    const answer = (await this.#post({ jsonrpc: '2.0', id: 1, method, params })) as UpstreamAnswer;
    if ('error' in answer) throw new UpstreamRpcError(method, answer.error);
    return answer.result;
  }

  async batch(calls: { method: string; params: unknown[] }[]): Promise<UpstreamAnswer[]> {
    if (calls.length === 0) return [];
    const requests = calls.map(({ method, params }, id) => ({ jsonrpc: '2.0', id, method, params }));
    const answers = await this.#post(requests, calls.length > 1 ? MAX_ANSWER_BYTES : undefined);
    if (!Array.isArray(answers)) throw upstreamUnavailable(new Error('geth returned an invalid response to a batch'));
    const byId = new Map(answers.map((answer: { id: number }) => [answer.id, answer as unknown as UpstreamAnswer]));
    const missing: UpstreamAnswer = { error: { code: codes.internal, message: 'the node did not answer this call' } };
    return calls.map((_, id) => byId.get(id) ?? missing);
  }

  async blockReceipts(transactionHash: string): Promise<BlockReceipt[] | undefined> {
    // A gateway does not serve its node's GraphQL.
    if (this.#isDoor) return undefined;
    const graphql = async (request: object) =>
      parse((await postJson(this.#pool, '/graphql', JSON.stringify(request), MAX_ANSWER_BYTES)).text);
    return this.call('eth_getTransactionReceipt', [transactionHash])
      .then((receipt) => readBlockReceipts(receipt as BlockReceipt | null, graphql))
      .catch(() => undefined);
  }

  /** Passes one call of a user; the answer's text is geth's own, so that nothing is lost in numbers. */
  async pass(call: RpcCall): Promise<string> {
    if (call.method !== 'eth_call') return this.#passOverHttp(call);
    this.#callsInFlight += 1;
    try {
      const shared = this.#callsInFlight > 1 ? await this.#callSocket?.pass(call) : undefined;
      return shared ?? (await this.#passOverHttp(call));
    } finally {
      this.#callsInFlight -= 1;
    }
  }

  async #passOverHttp(call: RpcCall): Promise<string> {
    const text = await this.#text(
      { jsonrpc: '2.0', id: call.id, method: call.method, params: call.params },
      MAX_ANSWER_BYTES,
    );
    // the answers of a door that has no node now are few and short, so that only these are looked into
    if (this.#isDoor && text.length < 2_000 && text.includes('"retryable":true')) this.#mustAnswer(parse(text));
    return text;
  }

  /** Passes several calls of a user in one request. */
  async passBatch(calls: RpcCall[]): Promise<RpcResponse[]> {
    const requests = calls.map(({ method, params }, id) => ({ jsonrpc: '2.0', id, method, params }));
    const answers = await this.#post(requests, MAX_ANSWER_BYTES);
    if (!Array.isArray(answers)) throw upstreamUnavailable(new Error('geth returned an invalid response to a batch'));
    const byId = new Map((answers as RpcResponse[]).map((answer) => [answer.id, answer]));
    const error = { code: codes.internal, message: 'the node did not answer this call' };
    return calls.map((call, id) => ({ ...(byId.get(id) ?? { jsonrpc: '2.0', error }), id: call.id }) as RpcResponse);
  }

  async #post(body: unknown, maxBytes?: number): Promise<unknown> {
    const answer = parse(await this.#text(body, maxBytes));
    for (const one of Array.isArray(answer) ? answer : [answer]) this.#mustAnswer(one);
    return answer;
  }

  #mustAnswer(answer: unknown): void {
    if (!this.#isDoor) return;
    const { error } = (answer ?? {}) as { error?: { data?: { reason?: unknown } } };
    const reason = error?.data?.reason;
    if (typeof reason === 'string' && passing.has(reason))
      throw upstreamUnavailable(new Error(`the upstream gateway returned ${reason}`));
    if (reason === 'answer_too_large') throw answerTooLarge(MAX_ANSWER_BYTES);
  }

  /** @param maxBytes of the answer; absent: any, as for one call of our own */
  async #text(body: unknown, maxBytes = Number.POSITIVE_INFINITY): Promise<string> {
    try {
      const { status, text } = await postJson(this.#pool, this.#path, JSON.stringify(body), maxBytes);
      if (status === 413) throw tooLargeForNode();
      if (status !== 200 && !this.#isAnswer(status, text)) throw new Error(`HTTP ${status}`);
      // A stopping geth answers 200 without a body (serveSingleRequest in rpc/server.go).
      if (text === '') throw new Error('empty response');
      return text;
    } catch (error) {
      throw error instanceof RpcError ? error : upstreamUnavailable(error);
    }
  }

  /**
   * A gateway also reports the failure of a single call by status. One that rejects our certificate has not answered. One that denies
   * a single method has: counting it as down would abort every other request that waits for it.
   */
  #isAnswer(status: number, text: string): boolean {
    if (!this.#isDoor) return false;
    return status === 403 ? text.includes('"reason":"missing_scope"') : [500, 502, 503].includes(status);
  }

  close(): Promise<void> {
    this.#callSocket?.close();
    return this.#pool.destroy();
  }
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw upstreamUnavailable(error);
  }
}

function doorConnector(tls: NonNullable<UpstreamOptions['tls']>): buildConnector.connector {
  return (options, callback) => buildConnector({ ...tls(), timeout: 2_000 })(options, callback);
}
