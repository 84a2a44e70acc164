/** Refuses JSON-RPC calls from HTTP and WebSocket, handles them locally, or forwards them to geth. */
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { Logger } from 'pino';
import type { CallForwarder } from '../../adapters/geth/chain.ts';
import { ExplainedCalls } from '../../adapters/geth/explained-calls.ts';
import type { NodeLink, Nodes } from '../../adapters/geth/forward/nodes.ts';
import type { PrivateRoute } from '../../adapters/geth/forward/private-route.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import { errorFor } from '../../adapters/geth/log-scan.ts';
import { isErrorText, textWithAdvice, withAdvice } from '../../adapters/geth/node-advice.ts';
import { UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import { refusePrivate, refusePrivateRaw } from '../../adapters/geth/private-guard.ts';
import { normalizedParams } from '../../adapters/geth/read-params.ts';
import type { Tracing } from '../../adapters/geth/tracing/tracing.ts';
import type { Caller } from '../../base/caller.ts';
import {
  accessDenied,
  methodNotExposed,
  notForTenants,
  type RpcError,
  ticketReads,
  toRpcError,
  tracingDisabled,
} from '../../base/errors.ts';
import { noteLargeMessage } from '../../base/garbage.ts';
import { identityKey } from '../../base/identity.ts';
import { jsonParts } from '../../base/json-parts.ts';
import { exactIds, failure, type ParsedBody, type RpcCall, type RpcResponse, success } from '../../base/jsonrpc.ts';
import {
  isFilterMethod,
  isReadOnly,
  type LocalMethod,
  methodKind,
  needsWebSocket,
  refuseOverHttp,
} from '../../base/methods.ts';
import type { CallResult, Metrics } from '../../base/metrics.ts';
import type { ResponseBudget } from '../../base/response-budget.ts';
import { scopeFor } from '../../base/scopes.ts';
import { Turns } from '../../base/turns.ts';
import type { Filters } from '../../features/filters/filters.ts';
import { SocketFilters } from '../../features/filters/socket-filters.ts';
import { PendingEstimates } from '../../features/gas/pending-estimates.ts';
import { isPrivateEstimate, PrivateEstimates } from '../../features/gas/private-gas.ts';
import { PendingNonces } from '../../features/nonces/pending-nonces.ts';
import type { TenantCalls } from '../../features/tenants/calls.ts';
import { receiptFor } from '../../features/transactions/private-outcomes.ts';
import type { DisabledUsers } from '../../features/users/disabled-users.ts';
import type { Signer } from '../signer/signer.ts';
import { type Admitted, stepsOf } from './batch-steps.ts';
import { CallChecks } from './call-checks.ts';
import { type Dialect, inDialect } from './dialect.ts';

export interface RpcCaller extends Omit<Caller, 'rules'> {
  /** Response format. Defaults to the gateway's own. */
  dialect?: Dialect | undefined;
  /** The caller's WebSocket subscriptions. `toParty` is given for a subscription that needs a node with the private state. */
  subscriptions?: { call(call: RpcCall, toParty?: NodeLink): Promise<RpcResponse> } | undefined;
  filters?: SocketFilters | undefined;
}

/** JSON text. A large body is split into parts. */
export type Body = string | Buffer[];

export interface HttpResponse {
  /** HTTP status. Always 200 for a batch. */
  status: number;
  body: Body;
  error?: RpcError;
  headers?: Record<string, string> | undefined;
}

/** A response before serialization. A string body is already JSON text. */
type Reply = Omit<HttpResponse, 'body'> & { body: string | object };

/** Responses above this size are serialized in parts. */
const PARTS_BYTES = 1024 * 1024;

/** Served from Tessera, outside the response budget, so a batch's payloads are fetched and charged one by one. */
const PAYLOAD_METHOD = 'eth_getQuorumPayload';

/** Charges a result that was not charged while it was read. Throws RpcError. */
function chargeResult(result: unknown, budget: ResponseBudget): unknown {
  budget.keep(JSON.stringify(result ?? null).length);
  return result;
}

export class Dispatcher {
  readonly #chainId: number;
  readonly #nodes: Nodes;
  readonly #checks: CallChecks;
  readonly #privates: PrivateRoute;
  readonly #state: PrivateState;
  readonly #filters: Filters;
  readonly #tracing: Tracing | undefined;
  readonly #corrected: CallForwarder;
  readonly #estimates: PrivateEstimates;
  /** Send order per WebSocket, whose messages are ordered like the calls of a batch. */
  readonly #turns = new WeakMap<object, Turns>();
  readonly #signer: Signer | undefined;
  readonly #disabled: DisabledUsers | undefined;
  readonly #tenantCalls: TenantCalls;
  readonly #metrics: Metrics;
  readonly #log: Logger;

  constructor(parts: {
    chainId: number;
    nodes: Nodes;
    privates: PrivateRoute;
    state: PrivateState;
    filters: Filters;
    tracing: Tracing | undefined;
    signer: Signer | undefined;
    disabled: DisabledUsers | undefined;
    tenantCalls: TenantCalls;
    metrics: Metrics;
    log: Logger;
  }) {
    this.#chainId = parts.chainId;
    this.#nodes = parts.nodes;
    this.#checks = new CallChecks(parts.nodes, parts.state);
    this.#privates = parts.privates;
    this.#state = parts.state;
    this.#filters = parts.filters;
    this.#tracing = parts.tracing;
    const explained = new ExplainedCalls(new PendingEstimates(parts.state, parts.nodes), parts.nodes);
    this.#corrected = parts.signer ? new PendingNonces(explained, parts.signer.context) : explained;
    this.#estimates = new PrivateEstimates(parts.nodes, parts.privates);
    this.#signer = parts.signer;
    this.#disabled = parts.disabled;
    this.#tenantCalls = parts.tenantCalls;
    this.#metrics = parts.metrics;
    this.#log = parts.log;
  }

  /** Creates the filters of a new WebSocket, which must close them. */
  filtersFor({ identity }: RpcCaller): SocketFilters {
    return new SocketFilters(this.#filters, identity);
  }

  /** @throws RpcError only if a tenant is too far ahead of its rate */
  async dispatch(parsed: ParsedBody, caller: RpcCaller, budget: ResponseBudget): Promise<HttpResponse> {
    const { tenant } = caller.identity;
    if (tenant !== undefined) await this.#tenantCalls.pace(tenant, parsed.calls);
    const { body, ...response } = await budget.run(() =>
      parsed.batch ? this.#batch(parsed.calls, caller, budget) : this.#single(parsed.calls[0]!, caller, budget),
    );
    const exact = (text: string) => exactIds(parsed, text);
    if (typeof body === 'string') return { ...response, body: exact(body) };
    if (budget.bytes <= PARTS_BYTES) return { ...response, body: exact(JSON.stringify(body)) };
    noteLargeMessage(budget.bytes);
    return { ...response, body: jsonParts(body, exact) };
  }

  async #single(call: ParsedBody['calls'][number], caller: RpcCaller, budget: ResponseBudget): Promise<Reply> {
    const { dialect } = caller;
    try {
      if ('error' in call) throw call.error;
      if (this.#admit(call, caller) === 'passed') {
        await this.#check(call, caller);
        const body = await this.#forwarderFor(caller).pass(call);
        this.#metrics.call(caller.remoteAddress, call.method, 'ok');
        if (dialect !== 'geth' || !isErrorText(body)) return { status: 200, body: textWithAdvice(call.method, body) };
        const refusal = withAdvice(call.method, { ...JSON.parse(body), id: call.id });
        return { status: 200, body: inDialect(dialect, refusal) };
      }
      const response = await this.#local(call, caller, this.#turnsOf(caller), budget);
      return { status: 200, body: inDialect(dialect, response, call.method) };
    } catch (thrown) {
      const { response, error } = this.#failed(call, caller, thrown);
      // geth returns 200 for every call, and web3.py and others discard the body of any other status.
      if (dialect === 'geth') return { status: 200, body: inDialect(dialect, response) };
      return { status: error.httpStatus, body: response, error };
    }
  }

  /** In each step, forwarded calls go to geth in one request, and local calls run concurrently. */
  async #batch(calls: ParsedBody['calls'], caller: RpcCaller, budget: ResponseBudget): Promise<Reply> {
    const batchResponses: (RpcResponse | undefined)[] = calls.map(() => undefined);
    const admitted: Admitted[] = [];
    for (const [index, call] of calls.entries()) {
      try {
        if ('error' in call) throw call.error;
        admitted.push({ index, call, where: this.#admit(call, caller) });
      } catch (error) {
        batchResponses[index] = this.#failed(call, caller, error).response;
      }
    }
    const turns = this.#turnsOf(caller);
    const handleLocally = async ({ index, call }: Admitted) => {
      const idempotencyKey = caller.idempotencyKey === undefined ? undefined : `${caller.idempotencyKey}#${index}`;
      batchResponses[index] = await this.#local(call, { ...caller, idempotencyKey }, turns, budget).catch(
        (error) => this.#failed(call, caller, error).response,
      );
    };
    for (const step of stepsOf(admitted)) {
      const passed = step.filter(({ where }) => where === 'passed');
      const local = step.filter(({ where }) => where === 'here');
      await Promise.all([...local.map(handleLocally), this.#passBatch(caller, passed, batchResponses)]);
    }
    const shaped = calls.map((call, at) =>
      inDialect(caller.dialect, batchResponses[at]!, 'method' in call ? call.method : undefined),
    );
    return { status: 200, body: shaped };
  }

  #turnsOf({ subscriptions }: RpcCaller): Turns {
    const turns = (subscriptions && this.#turns.get(subscriptions)) ?? new Turns();
    if (subscriptions !== undefined) this.#turns.set(subscriptions, turns);
    return turns;
  }

  /** Another gateway is served only by this pod's node, which prevents forwarding loops. */
  #forwarderFor({ identity }: RpcCaller): CallForwarder {
    if (identity.tenant !== undefined) return this.#tenantCalls.forwarderFor(identity.tenant);
    return identity.isNode ? this.#nodes.ownOnly() : this.#corrected;
  }

  async #passBatch(caller: RpcCaller, calls: Admitted[], batchResponses: (RpcResponse | undefined)[]): Promise<void> {
    const refuse = ({ index, call }: Admitted, error: unknown) => {
      batchResponses[index] = this.#failed(call, caller, error).response;
    };
    await Promise.all(calls.map((one) => this.#check(one.call, caller).catch((error) => refuse(one, error))));
    const passed = calls.filter(({ index }) => batchResponses[index] === undefined);
    if (passed.length === 0) return;
    try {
      const responses = await this.#forwarderFor(caller).passBatch(passed.map(({ call }) => call));
      for (const [at, { index, call }] of passed.entries()) {
        batchResponses[index] = withAdvice(call.method, responses[at]!);
        this.#metrics.call(caller.remoteAddress, call.method, 'ok');
      }
    } catch (error) {
      for (const one of passed) refuse(one, errorFor(one.call, error));
    }
  }

  /** Skips calls that another gateway has already checked. */
  async #check(call: RpcCall, { identity }: RpcCaller): Promise<void> {
    if (!identity.isNode) await this.#checks.check(call);
  }

  /** Authorizes a call and decides where it is handled. Throws RpcError if it is refused. */
  #admit(call: RpcCall, { identity, subscriptions }: RpcCaller): 'passed' | 'here' {
    const kind = methodKind(call.method);
    if (kind.kind === 'refused') throw kind.error;
    if (identity.tenant !== undefined && !identity.scopes.allows(call.method)) throw notForTenants(call.method);
    if (kind.kind === 'trace' && this.#tracing === undefined) throw tracingDisabled();
    if (identity.kind === 'ticket' && !isReadOnly(call.method)) throw ticketReads(call.method);
    if (!identity.scopes.allows(call.method)) throw accessDenied(call.method, scopeFor(call.method), identity);
    this.#disabled?.admit(identity, call);
    if (kind.kind !== 'passed') return 'here';
    if (call.method === 'eth_sendRawTransaction') refusePrivateRaw(call.params);
    call.params = normalizedParams(call, this.#chainId);
    if (isPrivateEstimate(call) && identity.tenant === undefined) return 'here';
    refusePrivate(call.params);
    const needsOwner = call.method === 'eth_getTransactionReceipt' && this.#state.tesseras().length > 1;
    const hasMinimum = call.method === 'eth_gasPrice' && this.#signer?.context.policies?.engine.snapshot()?.minGasPrice;
    if ((needsOwner || hasMinimum) && this.#signer !== undefined && !identity.isNode) return 'here';
    if (isFilterMethod(call.method) || call.method === PAYLOAD_METHOD) return 'here';
    if (!needsWebSocket(call.method)) return 'passed';
    if (subscriptions !== undefined) return 'here';
    throw refuseOverHttp(call.method);
  }

  async #local(call: RpcCall, caller: RpcCaller, turns: Turns, budget: ResponseBudget): Promise<RpcResponse> {
    if (call.method === PAYLOAD_METHOD) return budget.enqueue(() => this.#payload(call, caller, budget));
    if (caller.subscriptions !== undefined && needsWebSocket(call.method)) {
      const toParty = caller.identity.isNode ? undefined : await this.#state.webSocketFor(call);
      const response = withAdvice(call.method, await caller.subscriptions.call(call, toParty));
      chargeResult(response, budget);
      this.#metrics.call(caller.remoteAddress, call.method, 'error' in response ? 'error' : 'ok');
      return response;
    }
    const kind = methodKind(call.method);
    let result: unknown;
    if (kind.kind === 'private') result = await this.#privates.handle(kind.method, call.params, caller.identity);
    else if (isPrivateEstimate(call)) result = await this.#estimates.estimate(call);
    else if (kind.kind === 'trace')
      result = await this.#tracing!.trace(call.params, identityKey(caller.identity), budget);
    else if (isFilterMethod(call.method))
      result = await (caller.filters?.handle(call, budget) ?? this.#filters.handle(call, caller.identity, budget));
    else if (call.method === 'eth_gasPrice') result = hex((await this.#signer!.context.facts.get()).gasPrice);
    else if (kind.kind === 'passed')
      result = chargeResult(
        await receiptFor(this.#signer!.context.store, this.#state, call.params, caller.identity),
        budget,
      );
    else result = chargeResult(await this.#sign(call, caller, turns), budget);
    this.#metrics.call(caller.remoteAddress, call.method, 'ok');
    return success(call.id, result);
  }

  async #payload(call: RpcCall, caller: RpcCaller, budget: ResponseBudget): Promise<RpcResponse> {
    const text = await budget.borrow(() => this.#forwarderFor(caller).pass(call));
    budget.keep(text.length);
    this.#metrics.call(caller.remoteAddress, call.method, 'ok');
    return withAdvice(call.method, { ...JSON.parse(text), id: call.id });
  }

  async #sign(call: RpcCall, rpcCaller: RpcCaller, turns: Turns): Promise<unknown> {
    if (this.#signer !== undefined) {
      const { identity, access, idempotencyKey, remoteAddress, stopWaiting } = rpcCaller;
      const granting = identity.scopes.granting(call.method);
      const rules = granting === undefined ? [] : [`scope ${granting}`];
      const turn = call.method === 'eth_sendTransaction' ? turns.next() : undefined;
      const caller: Caller = { identity, rules, idempotencyKey, access, remoteAddress, turn, stopWaiting };
      return this.#signer
        .handle(call.method as LocalMethod, call.params, caller)
        .finally(turn?.pass)
        .catch((error) => this.#disabled?.rethrow(identity, error) ?? Promise.reject(error));
    }
    if (call.method === 'eth_accounts') return [];
    throw methodNotExposed(
      call.method,
      'this node has no signer',
      'Use the gateway of a QuorumNode that has spec.signerRef set.',
    );
  }

  #failed(
    call: ParsedBody['calls'][number],
    caller: RpcCaller,
    thrown: unknown,
  ): { response: RpcResponse; error: RpcError } {
    const error = toRpcError(thrown);
    if (error.data.reason === 'internal') this.#log.error({ err: error.cause }, 'unexpected error');
    if ('method' in call) this.#metrics.call(caller.remoteAddress, call.method, resultOf(error));
    if (error instanceof UpstreamRpcError) {
      // Keep the node's error unchanged, especially revert bytes. Add advice only if the node sent no `data`.
      return { response: { jsonrpc: '2.0', id: call.id, error: { data: error.data, ...error.upstream } }, error };
    }
    return { response: failure(call.id, error), error };
  }
}

function resultOf(error: RpcError): CallResult {
  if (error.httpStatus === 401 || error.httpStatus === 403) return 'denied';
  if (error.httpStatus === 429) return 'limited';
  return error.httpStatus >= 500 ? 'unavailable' : 'error';
}
