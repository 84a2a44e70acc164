/** Client for one upstream node: geth on loopback, or another gateway. */
import { buildConnector, errors, Pool } from 'undici';
import {
  answerTooLarge,
  codes,
  type LogRange,
  memoryExhausted,
  nodeBusy,
  RpcError,
  tooLargeForNode,
  upstreamUnavailable,
} from '../../base/errors.ts';
import type { RpcCall, RpcResponse } from '../../base/jsonrpc.ts';
import { charged, MAX_RESPONSE_BYTES, type Meter, ownMeter, ResponseBudget } from '../../base/response-budget.ts';
import { readBlockReceipts, readUnindexedReceipts } from './block-receipts.ts';
import { CallSocket } from './call-socket.ts';
import {
  type CallForwarder,
  type ChainClient,
  HEALTH_CHECK,
  isHealthCheck,
  type ReadOptions,
  type UpstreamResponse,
  WITHOUT_LOGS,
} from './chain.ts';
import type { LogCriteria } from './log-criteria.ts';
import { LOG_SCAN_MS, LogScanner, type LogSource, namingRange, rangeCriteria } from './log-scan.ts';
import { LogSieve } from './log-sieve.ts';
import { gethLogSource } from './log-source.ts';
import { UpstreamRpcError } from './node-errors.ts';
import { type PostOptions, postJson } from './post.ts';
import { isScan, isSimulation, ReadQueue, SCAN_LIMITS, untilAbandoned } from './read-queue.ts';
import type { RpcHeader, RpcReceipt } from './rpc-types.ts';

export function unsure(response: UpstreamResponse): UpstreamResponse {
  return 'error' in response ? { ...response, unsure: true } : response;
}

export interface UpstreamOptions {
  connections?: number;
  timeoutMs?: number;
  /** WebSocket URL of the same geth. Concurrent `eth_call`s share one connection to it. */
  webSocketUrl?: string;
  /** Set for a geth with Tessera. */
  hasPrivateState?: boolean;
  /** TLS credentials for another gateway. Called for each connection, so that renewed certificates are used. */
  tls?: () => { ca: string; cert: string; key: string };
}

/** A larger response closes the shared WebSocket. Its calls are repeated over HTTP, where responses are metered. */
const MAX_SHARED_BYTES = 1024 * 1024;

const isSend = ({ method }: { method: string }): boolean => method.startsWith('eth_sendRaw');

/** The gateway's own query for one block is sent as it is, so that its logs can be streamed. */
function severalBlocks(call: Omit<RpcCall, 'id'>): LogCriteria | undefined {
  const criteria = rangeCriteria(call);
  return criteria?.from === criteria?.to ? undefined : criteria;
}

/** Time for another gateway to queue a log query, read its pieces and report a timeout itself. */
const FORWARDED_SCAN_MS = SCAN_LIMITS.waitMs + LOG_SCAN_MS + 5_000;

interface Lane extends PostOptions {
  readonly pool: Pool;
  readonly meter: Meter;
  readonly queue?: ReadQueue | undefined;
}

interface Pools {
  /** For the gateway's own calls and for sends, which must not queue behind users' slow reads. */
  readonly own: Pool;
  /** For requests that must not wait for a connection: the health check, and reads that have a slot. */
  readonly unlimited: Pool;
}

/** Reasons with which a gateway reports that it is temporarily unavailable. Another gateway may succeed. */
const TRANSIENT_REASONS = new Set(['node_unavailable', 'overloaded', 'draining', 'rate_limited']);

export class Upstream implements ChainClient, CallForwarder {
  #pools: Pools;
  readonly #openPools: () => Pools;
  readonly #path: string;
  readonly #isGateway: boolean;
  readonly #callSocket: CallSocket | undefined;
  readonly #scans = new ReadQueue(SCAN_LIMITS);
  readonly #simulations = new ReadQueue();
  /** The gateway's own gas estimates, which precede a user's send. */
  readonly #estimates = new ReadQueue();
  readonly #lookups = new ReadQueue();
  readonly #logSource: LogSource;
  readonly #logs: LogScanner;
  #callsInFlight = 0;

  constructor(url: string, options: UpstreamOptions = {}) {
    const { origin, pathname, search } = new URL(url);
    const timeout = options.timeoutMs ?? 30_000;
    this.#path = pathname + search;
    this.#isGateway = options.tls !== undefined;
    const limits = { timeoutMs: timeout, maxResponseBytes: MAX_SHARED_BYTES };
    this.#callSocket = options.webSocketUrl === undefined ? undefined : new CallSocket(options.webSocketUrl, limits);
    const poolOptions: Pool.Options = {
      connect: options.tls === undefined ? { timeout: 2_000 } : gatewayConnector(options.tls),
      headersTimeout: timeout,
      bodyTimeout: timeout,
      keepAliveTimeout: 30_000,
    };
    this.#openPools = () => ({
      own: new Pool(origin, { ...poolOptions, connections: options.connections ?? 64 }),
      unlimited: new Pool(origin, poolOptions),
    });
    this.#pools = this.#openPools();
    this.#logSource = gethLogSource(
      (request, meter, more) => this.#text(request, { pool: this.#pools.own, meter, ...more }),
      options.hasPrivateState === true,
    );
    this.#logs = new LogScanner(this.#logSource, () => this.#scans.hasWaiting);
  }

  /** Sends later requests over new connections, and lets those in flight finish. */
  reconnect(): void {
    for (const pool of [this.#pools.own, this.#pools.unlimited]) pool.close(() => {});
    this.#pools = this.#openPools();
  }

  /** A batch has a lower size limit, because the caller can split it. */
  #ownLane(calls: { method: string }[], { maxBytes, onLog }: ReadOptions = {}): Lane {
    const request = calls.every(isSimulation) ? ResponseBudget.current() : undefined;
    const meter = request ?? ownMeter(maxBytes ?? (calls.length > 1 ? MAX_RESPONSE_BYTES : undefined));
    const queue = calls.some(({ method }) => method === 'eth_estimateGas') ? this.#estimates : undefined;
    return { pool: this.#pools.own, meter, queue, sieve: onLog && new LogSieve(onLog) };
  }

  /** Responses to sends are small. They are not charged to the request, whose budget may be spent. */
  #userLane(calls: RpcCall[]): Lane {
    if (calls.every(isSend)) return this.#ownLane(calls);
    const lane = { pool: this.#pools.unlimited, meter: ResponseBudget.current() ?? ownMeter(MAX_RESPONSE_BYTES) };
    // A scan already has its slot, which it keeps for all of its pieces. Another gateway's health check needs none.
    if (calls.some(isScan) || isHealthCheck(calls)) return lane;
    return { ...lane, queue: calls.some(isSimulation) ? this.#simulations : this.#lookups };
  }

  /** Reads the latest header as the health check, which waits for no other request. */
  async head(): Promise<RpcHeader> {
    const lane = { pool: this.#pools.unlimited, meter: ownMeter() };
    const response = (await this.#post({ jsonrpc: '2.0', id: 1, ...HEALTH_CHECK }, lane)) as UpstreamResponse;
    if ('error' in response) throw new UpstreamRpcError(HEALTH_CHECK.method, response.error);
    return response.result as RpcHeader;
  }

  async call(method: string, params: unknown[], options?: ReadOptions): Promise<unknown> {
    const response = await this.#ownCall({ id: 1, method, params }, options);
    if ('error' in response) throw new UpstreamRpcError(method, response.error);
    return response.result;
  }

  async #ownCall(call: RpcCall, options?: ReadOptions): Promise<UpstreamResponse> {
    const criteria = this.#isGateway ? undefined : severalBlocks(call);
    if (criteria !== undefined)
      return parse(await this.#logs.scan(call, criteria, ownMeter(options?.maxBytes))) as UpstreamResponse;
    return (await this.#post({ jsonrpc: '2.0', ...call }, this.#ownLane([call], options))) as UpstreamResponse;
  }

  async batch(calls: { method: string; params: unknown[] }[], options?: ReadOptions): Promise<UpstreamResponse[]> {
    if (calls.length === 0) return [];
    if (calls.some(severalBlocks)) {
      const responses: UpstreamResponse[] = [];
      for (const [id, { method, params }] of calls.entries())
        responses.push(await this.#ownCall({ id, method, params }));
      return responses;
    }
    const requests = calls.map(({ method, params }, id) => ({ jsonrpc: '2.0', id, method, params }));
    const responses = await this.#post(requests, this.#ownLane(calls, options));
    if (!Array.isArray(responses)) throw upstreamUnavailable(new Error('geth returned an invalid response to a batch'));
    const byId = new Map(
      responses.map((response: { id: number }) => [response.id, response as unknown as UpstreamResponse]),
    );
    const missing: UpstreamResponse = { error: { code: codes.internal, message: 'the node did not answer this call' } };
    return calls.map((_, id) => byId.get(id) ?? missing);
  }

  async blockReceipts(transactionHash: string): Promise<RpcReceipt[] | undefined> {
    // A gateway does not serve its node's GraphQL.
    if (this.#isGateway) return undefined;
    return this.call('eth_getTransactionReceipt', [transactionHash], WITHOUT_LOGS)
      .then((receipt) => readBlockReceipts(receipt as RpcReceipt | null, this.#graphql))
      .catch(() => undefined);
  }

  async unindexedReceipts(block: { hash: string; number: string }): Promise<RpcReceipt[] | undefined> {
    if (this.#isGateway) return undefined;
    const byzantiumBlock = async () => {
      const node = (await this.call('admin_nodeInfo', [])) as {
        protocols: { eth: { config: { byzantiumBlock?: number } } };
      };
      return node.protocols.eth.config.byzantiumBlock;
    };
    return readUnindexedReceipts(block, this.#graphql, byzantiumBlock).catch(() => undefined);
  }

  readonly #graphql = async (request: object): Promise<unknown> =>
    parse((await postJson(this.#pools.own, '/graphql', bytesOf(request), ownMeter(MAX_RESPONSE_BYTES))).text);

  /** Forwards one user call. Returns geth's response as text, so that large numbers keep their precision. */
  async pass(call: RpcCall): Promise<string> {
    if (isScan(call)) return this.#scan(call);
    if (call.method !== 'eth_call') return this.#passOverHttp(call);
    this.#callsInFlight += 1;
    try {
      const shared = this.#callsInFlight > 1 ? await this.#callSocket?.pass(call) : undefined;
      return shared === undefined ? await this.#passOverHttp(call) : charged(shared);
    } finally {
      this.#callsInFlight -= 1;
    }
  }

  async #passOverHttp(call: RpcCall, options?: PostOptions): Promise<string> {
    const text = await this.#text(
      { jsonrpc: '2.0', id: call.id, method: call.method, params: call.params },
      { ...this.#userLane([call]), ...options },
    );
    // Errors of a gateway without a node are short, so only short responses are parsed.
    if (this.#isGateway && text.length < 2_000 && text.includes('"retryable":true'))
      this.#throwGatewayFailure(parse(text), call);
    return text;
  }

  /** Forwards a user's batch in one request. Scans are sent one by one, so that they stop once the budget is spent. */
  async passBatch(calls: RpcCall[]): Promise<RpcResponse[]> {
    const others = calls.filter((call) => !isScan(call));
    const together = others.length === 0 ? [] : await this.#passTogether(others);
    const responses: RpcResponse[] = [];
    for (const call of calls) {
      responses.push(isScan(call) ? await this.#scanInBatch(call) : together.shift()!);
    }
    return responses;
  }

  async #scanInBatch(call: RpcCall): Promise<RpcResponse> {
    const response = parse(await this.#scan({ ...call, id: 0 })) as RpcResponse;
    this.#throwGatewayFailure(response, call);
    return { ...response, id: call.id };
  }

  #scan(call: RpcCall): Promise<string> {
    const send = async (): Promise<string> => {
      if (ResponseBudget.isAbandoned()) throw nodeBusy();
      const criteria = rangeCriteria(call);
      // A block hash can name the head, whose private logs are found only after this.
      if (criteria === undefined && call.method === 'eth_getLogs' && !this.#isGateway) await this.#logSource.head();
      if (criteria === undefined) return this.#passOverHttp(call);
      // Only the gateway next to geth divides the range.
      if (this.#isGateway)
        return untilAbandoned((signal) => this.#passOverHttp(call, { signal, headersTimeout: FORWARDED_SCAN_MS }));
      return this.#logs.scan(call, criteria, this.#userLane([call]).meter, ResponseBudget.isAbandoned);
    };
    return this.#scans.run(ResponseBudget.currentUser(), send);
  }

  async #passTogether(calls: RpcCall[]): Promise<RpcResponse[]> {
    const requests = calls.map(({ method, params }, id) => ({ jsonrpc: '2.0', id, method, params }));
    const responses = await this.#post(requests, this.#userLane(calls));
    if (!Array.isArray(responses)) throw upstreamUnavailable(new Error('geth returned an invalid response to a batch'));
    const byId = new Map((responses as RpcResponse[]).map((response) => [response.id, response]));
    const error = { code: codes.internal, message: 'the node did not answer this call' };
    return calls.map((call, id) => ({ ...(byId.get(id) ?? { jsonrpc: '2.0', error }), id: call.id }) as RpcResponse);
  }

  async #post(request: object, lane: Lane): Promise<unknown> {
    const response = parse(await this.#text(request, lane));
    for (const one of Array.isArray(response) ? response : [response]) this.#throwGatewayFailure(one);
    return response;
  }

  #throwGatewayFailure(response: unknown, call?: RpcCall): void {
    if (!this.#isGateway) return;
    const { error } = (response ?? {}) as { error?: { data?: { reason?: unknown; range?: LogRange } } };
    const reason = error?.data?.reason;
    if (typeof reason === 'string' && TRANSIENT_REASONS.has(reason))
      throw upstreamUnavailable(new Error(`the upstream gateway returned ${reason}`));
    const range = error?.data?.range;
    const named = (limit: RpcError): RpcError => (call && range ? namingRange(limit, call, range) : limit);
    if (reason === 'answer_too_large') throw named(answerTooLarge(MAX_RESPONSE_BYTES));
    if (reason === 'memory_exhausted') throw memoryExhausted();
    if (reason === 'node_busy') throw named(nodeBusy());
  }

  #text(request: object, lane: Lane): Promise<string> {
    const [body, hasSend] = [bytesOf(request), ([request].flat() as RpcCall[]).some(isSend)];
    const post = (): Promise<string> => this.#exchange(body, lane, hasSend);
    return lane.queue?.run(ResponseBudget.currentUser(), post) ?? post();
  }

  /**
   * A read that times out is not repeated at another node, which it would keep busy too. The health check in
   * `KnownNode` detects a hung node sooner, and then moves its requests.
   */
  async #exchange(body: Buffer, lane: Lane, hasSend: boolean): Promise<string> {
    try {
      const { status, text } = await postJson(lane.pool, this.#path, body, lane.meter, lane);
      if (status === 413) throw tooLargeForNode();
      if (status !== 200 && !this.#isRpcResponse(status, text)) throw new Error(`HTTP ${status}`);
      // A stopping geth answers 200 without a body (serveSingleRequest in rpc/server.go).
      if (text === '' && lane.consume === undefined) throw new Error('empty response');
      return text;
    } catch (error) {
      if (error instanceof RpcError) throw error;
      throw error instanceof errors.HeadersTimeoutError && !hasSend ? nodeBusy() : upstreamUnavailable(error);
    }
  }

  /**
   * Whether a non-200 status still carries a JSON-RPC response, as a gateway's failure of a single call does. A
   * rejected certificate does not. A denied method does, because the next gateway would deny it too.
   */
  #isRpcResponse(status: number, text: string): boolean {
    if (!this.#isGateway) return false;
    return status === 403 ? text.includes('"reason":"missing_scope"') : [500, 502, 503].includes(status);
  }

  async close(): Promise<void> {
    this.#callSocket?.close();
    await Promise.all([this.#pools.own.destroy(), this.#pools.unlimited.destroy()]);
  }
}

/** Encodes to bytes, so that a large request's text does not stay in the heap while the node works. */
function bytesOf(request: unknown): Buffer {
  return Buffer.from(JSON.stringify(request));
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw upstreamUnavailable(error);
  }
}

function gatewayConnector(tls: NonNullable<UpstreamOptions['tls']>): buildConnector.connector {
  return (options, callback) => buildConnector({ ...tls(), timeout: 2_000 })(options, callback);
}
