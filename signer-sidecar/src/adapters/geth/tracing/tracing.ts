/**
 * Serves debug_traceTransaction for public transactions, on this pod's node only and with limited concurrency. This is
 * the only caller of geth's `debug` API.
 */
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { codes, tooManyTraces, traceOfPrivate, traceTimeout, traceTooLarge } from '../../../base/errors.ts';
import { InFlight } from '../../../base/limits.ts';
import { TRACE_METHOD } from '../../../base/methods.ts';
import { MAX_RESPONSE_BYTES, type ResponseBudget } from '../../../base/response-budget.ts';
import { getTransaction } from '../chain.ts';
import { isBatchTooLarge, UpstreamRpcError } from '../node-errors.ts';
import { isPrivateV, PRIVACY_MARKER } from '../rpc-types.ts';
import { Upstream } from '../upstream.ts';
import { parseTrace, type TraceRequest } from './options.ts';
import { type Step, traceSize } from './step-size.ts';

export const MAX_STEPS = 100_000;
/** The estimate is an upper bound, so it may exceed the limit of the response itself. */
const MAX_ESTIMATED_BYTES = 2 * MAX_RESPONSE_BYTES;
/** Limit of running plus queued traces. Block explorers send batches. */
const MAX_TRACES = 256;
/** A trace that misses its deadline keeps its slot for up to this long, because the node is still working on it. */
const NODE_TIMEOUT_MS = 300_000;

export class Tracing {
  /** A dedicated connection pool, so that a slow trace does not mark the node as down. */
  readonly #node: Upstream;
  readonly #timeoutMs: number;
  readonly #admitted = new InFlight(MAX_TRACES);
  readonly #waiting = new Set<() => void>();
  readonly #beforeReplay: ((hash: string) => Promise<void>) | undefined;
  #free: number;

  /**
   * @param url of geth on loopback
   * @param beforeReplay throws if Tessera cannot serve the private transactions that geth replays first
   */
  constructor(
    url: string,
    { timeoutSeconds, concurrency }: NonNullable<GatewayConfig['tracing']>,
    beforeReplay?: (hash: string) => Promise<void>,
  ) {
    this.#beforeReplay = beforeReplay;
    this.#node = new Upstream(url, { connections: concurrency, timeoutMs: NODE_TIMEOUT_MS });
    this.#timeoutMs = timeoutSeconds * 1000;
    this.#free = concurrency;
  }

  /** The timeout includes queueing. `user` is an `identityKey`. */
  async trace(params: unknown, user: string, budget: ResponseBudget): Promise<unknown> {
    const request = parseTrace(params, this.#timeoutMs);
    if (!this.#admitted.enter(user)) throw tooManyTraces();
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const late = new AbortController();
    const start = () => {
      this.#waiting.delete(start);
      this.#free -= 1;
      void this.#run(request, budget, late.signal)
        .then(resolve, reject)
        .finally(() => {
          this.#free += 1;
          this.#waiting.values().next().value?.();
        });
    };
    const timer = setTimeout(() => {
      this.#waiting.delete(start);
      late.abort();
      reject(traceTimeout());
    }, this.#timeoutMs);
    if (this.#free > 0) start();
    else this.#waiting.add(start);
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      this.#admitted.leave(user);
    }
  }

  async #run(
    { hash, timeoutMs, reexec, output }: TraceRequest,
    budget: ResponseBudget,
    late: AbortSignal,
  ): Promise<unknown> {
    await this.#refusePrivate(hash);
    await this.#beforeReplay?.(hash);
    const runTrace = (options: object) => {
      late.throwIfAborted();
      return this.#callNode([hash, { ...options, reexec }]);
    };
    if ('tracer' in output) {
      const trace = await budget.run(() => runTrace({ tracer: output.tracer, timeout: `${timeoutMs}ms` }));
      return output.onlyTopCall ? { ...(trace as object), calls: undefined } : trace;
    }
    const limit = output.limit === 0 ? MAX_STEPS + 1 : Math.min(output.limit, MAX_STEPS + 1);
    const always = { limit, disableMemory: true, disableReturnData: true };
    await budget.borrow(async () => {
      const bare = { ...always, disableStack: true, disableStorage: true };
      const { structLogs } = (await runTrace(bare)) as { structLogs: Step[] };
      if (structLogs.length > MAX_STEPS) throw traceTooLarge(`has more than ${MAX_STEPS} steps`);
      if (traceSize(structLogs, output) > MAX_ESTIMATED_BYTES) throw tooManyBytes();
    });
    return budget.run(() => runTrace({ ...output, ...always }));
  }

  /** Also refuses an unknown transaction, because it could arrive before the next call and be private. */
  async #refusePrivate(hash: string): Promise<void> {
    const found = await getTransaction(this.#node, hash);
    if (found === null) {
      throw new UpstreamRpcError(TRACE_METHOD, {
        code: codes.server,
        message: `transaction ${hash.toLowerCase()} not found`,
      });
    }
    if (isPrivateV(found.v) || found.to?.toLowerCase() === PRIVACY_MARKER) throw traceOfPrivate();
  }

  async #callNode(params: unknown[]): Promise<unknown> {
    const text = await this.#node.pass({ id: 1, method: TRACE_METHOD, params }).catch((error: unknown) => {
      throw isBatchTooLarge(error) ? tooManyBytes() : error;
    });
    const { result, error } = JSON.parse(text);
    if (error !== undefined) throw new UpstreamRpcError(TRACE_METHOD, error);
    return result;
  }

  close(): Promise<void> {
    return this.#node.close();
  }
}

const tooManyBytes = () => traceTooLarge(`does not fit into a response of ${MAX_RESPONSE_BYTES} bytes`);
