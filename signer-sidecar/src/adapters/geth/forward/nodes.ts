/**
 * The pod's geth, and the other nodes of the organization or its host through their gateways. A request goes to the first
 * node in order that responds, so it survives a node that is down, hangs or lags.
 */
import { withTimeout } from '@quorum-operator/common/base/timeout.ts';
import type { OtherGateway } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { BoundCa } from '@quorum-operator/common/contracts/tenants.ts';
import { keccak256 } from '@quorum-operator/common/ethereum/keccak.ts';
import type { Logger } from 'pino';
import { WebSocket } from 'ws';
import { cached } from '../../../base/cached.ts';
import { type RpcError, upstreamUnavailable } from '../../../base/errors.ts';
import { InFlightMap } from '../../../base/in-flight-map.ts';
import { type RpcCall, type RpcResponse, success } from '../../../base/jsonrpc.ts';
import { Repeater } from '../../../base/repeater.ts';
import { MAX_RESPONSE_BYTES } from '../../../base/response-budget.ts';
import type { TlsFiles } from '../../../base/tls-files.ts';
import {
  type CallForwarder,
  type ChainClient,
  getTransaction,
  type ReadOptions,
  type UpstreamResponse,
} from '../chain.ts';
import { isUnavailable } from '../node-errors.ts';
import type { RpcHeader } from '../rpc-types.ts';
import { Upstream, unsure } from '../upstream.ts';
import { bestHead, type Head, inOrder, isBehind, type NodeView } from './order.ts';

const POLL_MS = 2_000;
const POLL_TIMEOUT_MS = 3_000;
/** Missed polls until a node counts as down. A single timeout may be this process's own lack of CPU. */
const MISSES = 2;

const freshHead = (upstream: Upstream): Promise<RpcHeader> => upstream.head();

export interface NodesOptions {
  /** URLs of geth in this pod. Absent if the pod has no node. */
  own?: { http: string; ws: string } | undefined;
  ownUpstream?: Upstream | undefined;
  /** Name of the local node's TesseraNode. */
  tessera?: string | undefined;
  /** Returns the node's client certificate for other gateways, and the organization's CA. */
  tls: () => TlsFiles;
  log: Logger;
  pollMs?: number;
}

export interface NodeLink {
  /** Whether the link leads to the pod's geth, and not to another gateway. */
  readonly own: boolean;
  /** @throws Error if there is no node */
  connect(): WebSocket;
}

export class KnownNode implements NodeView {
  readonly name: string;
  readonly own: boolean;
  readonly upstream: Upstream;
  readonly webSocketUrl: string;
  /** Name of the node's TesseraNode. */
  readonly tessera: string | undefined;
  /** Runs before each request and health check. If it rejects, the request is not sent. */
  admit: (() => Promise<void>) | undefined;
  up = true;
  head: Head | undefined;
  /** Error that last marked the node as down. */
  lastFailure: string | undefined;
  readonly recentHead: () => Promise<RpcHeader> = cached(() => this.upstream.head(), 250);
  #misses = 0;
  /** The health check that follows a failed request. */
  #recheck: Promise<void> | undefined;
  /**
   * One reject callback per pending request, called when the node goes down so that the request can fail over.
   * One shared promise would retain every response until then.
   */
  readonly #waiting = new InFlightMap<number, (error: RpcError) => void>();
  #lastId = 0;

  constructor(name: string, own: boolean, upstream: Upstream, webSocketUrl: string, tessera?: string) {
    this.name = name;
    this.own = own;
    this.upstream = upstream;
    this.webSocketUrl = webSocketUrl;
    this.tessera = tessera;
  }

  /**
   * Runs a request, and rejects early if the node goes down meanwhile. A caller can make its own request fail, so a
   * failure only starts a health check (ADR 0076).
   */
  async request<Answer>(request: (upstream: Upstream) => Promise<Answer>): Promise<Answer> {
    const { promise, resolve, reject } = Promise.withResolvers<Answer>();
    const id = ++this.#lastId;
    this.#waiting.set(id, reject);
    try {
      this.#admitted(request).then(resolve, reject);
      return await promise;
    } catch (error) {
      if (isUnavailable(error) && this.up)
        this.#recheck ??= this.pollHead().finally(() => {
          this.#recheck = undefined;
        });
      throw error;
    } finally {
      this.#waiting.delete(id);
    }
  }

  #admitted<Answer>(request: (upstream: Upstream) => Promise<Answer>): Promise<Answer> {
    return this.admit === undefined ? request(this.upstream) : this.admit().then(() => request(this.upstream));
  }

  /** The health check. Only its result marks the node as up or down. */
  async pollHead(read: typeof freshHead = freshHead): Promise<void> {
    try {
      // `read` may return a head that was cached before the node went down.
      const { number, timestamp } = await withTimeout(this.#admitted(this.up ? read : freshHead), POLL_TIMEOUT_MS);
      this.head = { number: Number(number), time: Number(timestamp) };
      this.#misses = 0;
      this.up = true;
    } catch (error) {
      this.#miss(isUnavailable(error) ? MISSES : 1, error);
    }
  }

  #miss(weight: number, cause: unknown): void {
    this.#misses += weight;
    if (this.#misses < MISSES || !this.up) return;
    this.up = false;
    this.lastFailure = innermost(cause);
    const error = upstreamUnavailable(cause);
    for (const [, giveUp] of this.#waiting) giveUp(error);
  }
}

export class Nodes implements ChainClient, CallForwarder {
  /** The pod's own node. Other gateways are served only from it, which prevents forwarding loops. */
  readonly own: KnownNode | undefined;
  /** Set for a tenant. */
  host: BoundCa | undefined;
  readonly #options: NodesOptions;
  #others: KnownNode[] = [];
  readonly #repeater = new Repeater();
  #first: string | undefined;

  constructor(options: NodesOptions) {
    this.#options = options;
    const { own } = options;
    if (own === undefined) return;
    const upstream = options.ownUpstream ?? new Upstream(own.http, { webSocketUrl: own.ws });
    this.own = new KnownNode('own', true, upstream, own.ws, options.tessera);
  }

  start(): void {
    this.#repeater.start(async () => {
      await Promise.all(this.all().map((node) => node.pollHead(node.recentHead)));
      this.#logPreferredNode();
    }, this.#options.pollMs ?? POLL_MS);
  }

  /** Replaces the list of other gateways, whose order decides among equal nodes. Unchanged entries keep their connections. */
  setOthers(gateways: readonly OtherGateway[], host?: BoundCa): void {
    const hasNewCa = host?.ca !== this.host?.ca;
    this.host = host;
    if (hasNewCa) this.reconnect();
    const same = (node: KnownNode, { name, url, tessera }: OtherGateway) =>
      node.name === name && node.webSocketUrl === webSocketUrl(url) && node.tessera === tessera;
    const before = this.#others;
    this.#others = gateways.map((gateway) => before.find((node) => same(node, gateway)) ?? this.#open(gateway));
    for (const node of before) if (!this.#others.includes(node)) void node.upstream.close();
  }

  /** Call after a change of certificate or CA. Polls keep a connection open, even after its certificate has expired. */
  reconnect(): void {
    for (const { upstream } of this.#others) upstream.reconnect();
  }

  readonly #tls = (): { ca: string; cert: string; key: string } => {
    const { organizationCa, cert, key } = this.#options.tls();
    return { ca: this.host?.ca ?? organizationCa, cert, key };
  };

  #open({ name, url, tessera }: OtherGateway): KnownNode {
    const upstream = new Upstream(url, { tls: this.#tls, connections: 16 });
    return new KnownNode(name, false, upstream, webSocketUrl(url), tessera);
  }

  all(): KnownNode[] {
    return this.own === undefined ? this.#others : [this.own, ...this.#others];
  }

  #inOrder(): KnownNode[] {
    return inOrder(this.all(), this.#options.tessera);
  }

  first(): KnownNode | undefined {
    return this.#inOrder()[0];
  }

  ownLags(): boolean {
    const best = bestHead(this.all());
    if (this.own === undefined || best === undefined) return false;
    return !this.own.up || (this.own.head !== undefined && isBehind(this.own.head, best));
  }

  /** @throws RpcError with the node's error, or `node_unavailable` if none responds */
  async #requestInOrder<Answer>(
    request: (upstream: Upstream, isFirst: boolean) => Promise<Answer>,
    nodes = this.#inOrder(),
  ): Promise<Answer> {
    let last: unknown;
    for (const [index, node] of nodes.entries()) {
      try {
        return await node.request((upstream) => request(upstream, index === 0));
      } catch (error) {
        if (!isUnavailable(error)) throw error;
        last = error;
      }
    }
    throw last ?? upstreamUnavailable(new Error('no node is available'));
  }

  call(method: string, params: unknown[]): Promise<unknown> {
    return this.#requestInOrder((upstream) => upstream.call(method, params));
  }

  batch(calls: { method: string; params: unknown[] }[], options?: ReadOptions): Promise<UpstreamResponse[]> {
    return this.#requestInOrder(async (upstream, isFirst) => {
      const responses = await upstream.batch(calls, options);
      return isFirst ? responses : responses.map(unsure);
    });
  }

  pass(call: RpcCall): Promise<string> {
    return this.#requestInOrder(async (upstream, isFirst) => {
      const text = await upstream.pass(call);
      if (isFirst || call.method !== SEND) return text;
      return JSON.stringify(await resolveResend(upstream, call, JSON.parse(text) as RpcResponse));
    });
  }

  passBatch(calls: RpcCall[]): Promise<RpcResponse[]> {
    return this.#requestInOrder(async (upstream, isFirst) => {
      const responses = await upstream.passBatch(calls);
      return isFirst
        ? responses
        : Promise.all(responses.map((response, at) => resolveResend(upstream, calls[at]!, response)));
    });
  }

  /** Runs several calls against a single node. If that node fails, all of them are repeated on the next one. */
  atOneNode<Answer>(request: (node: CallForwarder) => Promise<Answer>): Promise<Answer> {
    return this.#requestInOrder(request);
  }

  pinned(): ChainClient {
    const first = this.#inOrder().slice(0, 1);
    return {
      call: (...call) => this.#requestInOrder((upstream) => upstream.call(...call), first),
      recentHead: () => this.#requestInOrder(() => first[0]!.recentHead(), first),
      unindexedReceipts: (block) =>
        this.#requestInOrder((upstream) => upstream.unindexedReceipts(block), first).catch(() => undefined),
      batch: (...batch) => this.#requestInOrder((upstream) => upstream.batch(...batch), first),
      blockReceipts: (hash) =>
        this.#requestInOrder((upstream) => upstream.blockReceipts(hash), first).catch(() => undefined),
    };
  }

  /** Returns a client for the local node only, to serve the organization's other gateways. */
  ownOnly(): CallForwarder {
    const own = this.own === undefined ? [] : [this.own];
    return {
      pass: (call) => this.#requestInOrder((upstream) => upstream.pass(call), own),
      passBatch: (calls) => this.#requestInOrder((upstream) => upstream.passBatch(calls), own),
    };
  }

  /** Returns the node for subscriptions that need no private state. */
  firstLink(ownOnly: boolean): NodeLink {
    return this.linkTo(ownOnly ? this.own : this.first());
  }

  linkTo(node: KnownNode | undefined): NodeLink {
    return { own: node?.own === true, connect: () => this.#connect(node) };
  }

  #connect(node: KnownNode | undefined): WebSocket {
    if (node === undefined) throw new Error('no node is available');
    const options = { perMessageDeflate: false, handshakeTimeout: 5_000, maxPayload: MAX_RESPONSE_BYTES };
    return new WebSocket(node.webSocketUrl, node.own ? options : { ...options, ...this.#tls() });
  }

  #logPreferredNode(): void {
    const [first] = this.#inOrder();
    if (first?.name === this.#first) return;
    const { log } = this.#options;
    const fields = {
      from: this.#first,
      to: first?.name,
      nodes: this.all().map(({ name, up, head, lastFailure }) => ({ name, up, head, lastFailure })),
    };
    if (this.#first !== undefined) log.warn(fields, 'the preferred node changed');
    this.#first = first?.name;
  }

  async close(): Promise<void> {
    void this.#repeater.stop();
    await Promise.all(this.all().map(({ upstream }) => upstream.close()));
  }
}

const SEND = 'eth_sendRawTransaction';

/**
 * Handles the refusal of a resent transaction. The first node may have accepted it before failing, so that this node
 * reports "nonce too low". A user who then signs again pays twice, so return the hash if it is known.
 */
async function resolveResend(
  upstream: Upstream,
  { id, method, params }: RpcCall,
  response: RpcResponse,
): Promise<RpcResponse> {
  if (method !== SEND || !('error' in response)) return response;
  const hash = await hashIfKnown(upstream, (params as unknown[])[0]);
  return hash === undefined ? response : success(id, hash);
}

/** @returns the hash of a signed transaction if the node has it in a block or its pool, otherwise undefined */
export async function hashIfKnown(upstream: ChainClient, raw: unknown): Promise<string | undefined> {
  if (typeof raw !== 'string') return undefined;
  const hash = `0x${Buffer.from(keccak256(Buffer.from(raw.slice(2), 'hex'))).toString('hex')}`;
  return (await getTransaction(upstream, hash)) === null ? undefined : hash;
}

function innermost(error: unknown): string {
  const { cause, message } = error as Error;
  return cause === undefined ? message : innermost(cause);
}

function webSocketUrl(url: string): string {
  return url.replace(/^http/, 'ws');
}
