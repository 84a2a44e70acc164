/**
 * The nodes that a door can ask: the pod's own, and the organization's others through their doors. A question goes to
 * the first in order that answers, so that users' requests survive a node that is down, hangs or is behind.
 */

import type { OtherDoor } from '@quorum-operator/common/contracts/door-config.ts';
import { keccak256 } from '@quorum-operator/common/ethereum/keccak.ts';
import type { Logger } from 'pino';
import { WebSocket } from 'ws';
import { MAX_ANSWER_BYTES } from '../../adapters/geth/answer-budget.ts';
import {
  type CallPasser,
  type ChainClient,
  Upstream,
  type UpstreamAnswer,
  unsure,
} from '../../adapters/geth/upstream.ts';
import { RpcError, upstreamUnavailable } from '../../base/errors.ts';
import { type RpcCall, type RpcResponse, success } from '../../base/jsonrpc.ts';
import type { TlsFiles } from '../../base/tls-files.ts';
import { bestHead, type Head, inOrder, isBehind, type NodeView } from './order.ts';

const LOOK_MS = 2_000;
const ANSWER_MS = 3_000;
/** A look that times out once may be our own lack of CPU. */
const MISSES = 2;

export interface NodesOptions {
  /** geth in this pod; absent: there is none. */
  own?: { http: string; ws: string } | undefined;
  /** The client for the own node. Default: a plain Upstream. */
  ownUpstream?: Upstream | undefined;
  /** Name of its transaction manager. */
  tessera?: string | undefined;
  /** The node's certificate, shown to other doors, and the organization's authority. */
  tls: () => TlsFiles;
  log: Logger;
  lookMs?: number;
}

/** A node as the door sees it. */
export class KnownNode implements NodeView {
  readonly name: string;
  readonly own: boolean;
  readonly upstream: Upstream;
  readonly webSocketUrl: string;
  /** Name of its TesseraNode. */
  readonly tessera: string | undefined;
  up = true;
  head: Head | undefined;
  /** Why it was last found to be down. */
  lastFailure: string | undefined;
  #misses = 0;
  /**
   * Called when the node is found to be down: what waits for it goes on elsewhere. One a question, and gone with it: a
   * promise for all would hold every answer there ever was until the node goes down. An array, as a Set that changes
   * with each question leaves old tables that hold what was in it until the next full collection.
   */
  readonly #waiting: (((error: RpcError) => void) | undefined)[] = [];
  readonly #free: number[] = [];

  constructor(name: string, own: boolean, upstream: Upstream, webSocketUrl: string, tessera?: string) {
    this.name = name;
    this.own = own;
    this.upstream = upstream;
    this.webSocketUrl = webSocketUrl;
    this.tessera = tessera;
  }

  /** Runs a question; it ends early when the node goes down meanwhile. */
  async ask<Answer>(question: (upstream: Upstream) => Promise<Answer>): Promise<Answer> {
    const { promise, resolve, reject } = Promise.withResolvers<Answer>();
    const place = this.#free.pop() ?? this.#waiting.length;
    this.#waiting[place] = reject;
    try {
      question(this.upstream).then(resolve, reject);
      return await promise;
    } catch (error) {
      if (isUnavailable(error)) this.#miss(MISSES, error);
      throw error;
    } finally {
      this.#waiting[place] = undefined;
      this.#free.push(place);
    }
  }

  /** Asks for the last block. */
  async look(): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error('the request timed out')), ANSWER_MS);
    });
    try {
      const block = await Promise.race([this.upstream.call('eth_getBlockByNumber', ['latest', false]), late]);
      const { number, timestamp } = block as { number: string; timestamp: string };
      this.head = { number: Number(number), time: Number(timestamp) };
      this.#misses = 0;
      this.up = true;
    } catch (error) {
      this.#miss(isUnavailable(error) ? MISSES : 1, error);
    } finally {
      clearTimeout(timer);
    }
  }

  #miss(weight: number, cause: unknown): void {
    this.#misses += weight;
    if (this.#misses < MISSES || !this.up) return;
    this.up = false;
    this.lastFailure = innermost(cause);
    const error = upstreamUnavailable(cause);
    for (const giveUp of this.#waiting) giveUp?.(error);
  }
}

export class Nodes implements ChainClient, CallPasser {
  /** The pod's own node alone, which is all that other doors are given: two doors must not ask each other in circles. */
  readonly own: KnownNode | undefined;
  readonly #options: NodesOptions;
  #others: KnownNode[] = [];
  #timer: NodeJS.Timeout | undefined;
  #first: string | undefined;
  #closed = false;

  constructor(options: NodesOptions) {
    this.#options = options;
    const { own } = options;
    if (own === undefined) return;
    const upstream = options.ownUpstream ?? new Upstream(own.http, { webSocketUrl: own.ws });
    this.own = new KnownNode('own', true, upstream, own.ws, options.tessera);
  }

  /** Looks at all nodes now and again and again. */
  start(): void {
    const turn = async () => {
      await Promise.all(this.all().map((node) => node.look()));
      this.#tell();
      if (!this.#closed) this.#timer = setTimeout(() => void turn(), this.#options.lookMs ?? LOOK_MS).unref();
    };
    void turn();
  }

  /** The organization's other doors as they are now. Connections to those that stay are kept. */
  setOthers(doors: readonly OtherDoor[]): void {
    const same = (node: KnownNode, { name, url, tessera }: OtherDoor) =>
      node.name === name && node.webSocketUrl === webSocketUrl(url) && node.tessera === tessera;
    const kept = this.#others.filter((node) => doors.some((door) => same(node, door)));
    const gone = this.#others.filter((node) => !kept.includes(node));
    const fresh = doors.filter((door) => !kept.some((node) => same(node, door))).map((door) => this.#open(door));
    this.#others = [...kept, ...fresh].sort((a, b) => (a.name < b.name ? -1 : 1));
    for (const node of gone) void node.upstream.close();
  }

  #open({ name, url, tessera }: OtherDoor): KnownNode {
    const tls = () => {
      const { organizationCa, cert, key } = this.#options.tls();
      return { ca: organizationCa, cert, key };
    };
    return new KnownNode(name, false, new Upstream(url, { tls, connections: 16 }), webSocketUrl(url), tessera);
  }

  /** Own and others, in no order. */
  all(): KnownNode[] {
    return this.own === undefined ? this.#others : [this.own, ...this.#others];
  }

  #inOrder(): KnownNode[] {
    return inOrder(this.all(), this.#options.tessera);
  }

  /** The node that is asked first. */
  first(): KnownNode | undefined {
    return this.#inOrder()[0];
  }

  /** True while a node answers that has seen a block. */
  answers(): boolean {
    return this.all().some(({ up, head }) => up && head !== undefined);
  }

  /** The own node is down, or further behind than others. */
  ownLags(): boolean {
    const best = bestHead(this.all());
    if (this.own === undefined || best === undefined) return false;
    return !this.own.up || (this.own.head !== undefined && isBehind(this.own.head, best));
  }

  /** @throws RpcError: the node's own answer, or that none answers */
  async #ask<Answer>(
    question: (upstream: Upstream, isFirst: boolean) => Promise<Answer>,
    nodes = this.#inOrder(),
  ): Promise<Answer> {
    let last: unknown;
    for (const [index, node] of nodes.entries()) {
      try {
        return await node.ask((upstream) => question(upstream, index === 0));
      } catch (error) {
        if (!isUnavailable(error)) throw error;
        last = error;
      }
    }
    throw last ?? upstreamUnavailable(new Error('no node is available'));
  }

  call(method: string, params: unknown[]): Promise<unknown> {
    return this.#ask((upstream) => upstream.call(method, params));
  }

  batch(calls: { method: string; params: unknown[] }[]): Promise<UpstreamAnswer[]> {
    return this.#ask(async (upstream, isFirst) => {
      const answers = await upstream.batch(calls);
      return isFirst ? answers : answers.map(unsure);
    });
  }

  pass(call: RpcCall): Promise<string> {
    return this.#ask(async (upstream, isFirst) => {
      const text = await upstream.pass(call);
      if (isFirst || call.method !== SEND) return text;
      return JSON.stringify(await settled(upstream, call, JSON.parse(text) as RpcResponse));
    });
  }

  passBatch(calls: RpcCall[]): Promise<RpcResponse[]> {
    return this.#ask(async (upstream, isFirst) => {
      const answers = await upstream.passBatch(calls);
      return isFirst ? answers : Promise.all(answers.map((answer, at) => settled(upstream, calls[at]!, answer)));
    });
  }

  /** Several calls that one and the same node must answer. If that node fails, the next one gets the whole question. */
  atOneNode<Answer>(question: (node: CallPasser) => Promise<Answer>): Promise<Answer> {
    return this.#ask(question);
  }

  pinned(): ChainClient {
    const first = this.#inOrder().slice(0, 1);
    return {
      call: (method, params) => this.#ask((upstream) => upstream.call(method, params), first),
      batch: (calls) => this.#ask((upstream) => upstream.batch(calls), first),
      blockReceipts: (hash) => this.#ask((upstream) => upstream.blockReceipts(hash), first).catch(() => undefined),
    };
  }

  /** Only the own node; for other doors of the organization. */
  ownOnly(): CallPasser {
    const own = this.own === undefined ? [] : [this.own];
    return {
      pass: (call) => this.#ask((upstream) => upstream.pass(call), own),
      passBatch: (calls) => this.#ask((upstream) => upstream.passBatch(calls), own),
    };
  }

  /** A WebSocket to the first node in order. @throws Error when there is none */
  openWebSocket(ownOnly: boolean): WebSocket {
    const node = ownOnly ? this.own : this.first();
    if (node === undefined) throw new Error('no node is available');
    return this.connect(node);
  }

  connect(node: KnownNode): WebSocket {
    const { organizationCa: ca, cert, key } = this.#options.tls();
    const options = { perMessageDeflate: false, handshakeTimeout: 5_000, maxPayload: MAX_ANSWER_BYTES };
    return new WebSocket(node.webSocketUrl, node.own ? options : { ...options, ca, cert, key });
  }

  #tell(): void {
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
    this.#closed = true;
    clearTimeout(this.#timer);
    await Promise.all(this.all().map(({ upstream }) => upstream.close()));
  }
}

const SEND = 'eth_sendRawTransaction';

/**
 * A user's transaction that a node was given before, which then left without an answer: it may have taken it, and this one refuses the same
 * bytes ("nonce too low"). Who signs anew for that pays twice, so it is looked for first.
 */
async function settled(upstream: Upstream, { id, method, params }: RpcCall, answer: RpcResponse): Promise<RpcResponse> {
  if (method !== SEND || !('error' in answer)) return answer;
  const hash = await hashIfKnown(upstream, (params as unknown[])[0]);
  return hash === undefined ? answer : success(id, hash);
}

/** @returns the hash of a signed transaction that the node has, in a block or waiting for one; else undefined */
export async function hashIfKnown(upstream: ChainClient, raw: unknown): Promise<string | undefined> {
  if (typeof raw !== 'string') return undefined;
  const hash = `0x${Buffer.from(keccak256(Buffer.from(raw.slice(2), 'hex'))).toString('hex')}`;
  return (await upstream.call('eth_getTransactionByHash', [hash])) === null ? undefined : hash;
}

/** The node did not answer; what it answered itself, an error included, is not this. */
export function isUnavailable(error: unknown): boolean {
  return error instanceof RpcError && error.data.reason === 'node_unavailable';
}

function innermost(error: unknown): string {
  const { cause, message } = error as Error;
  return cause === undefined ? message : innermost(cause);
}

function webSocketUrl(url: string): string {
  return url.replace(/^http/, 'ws');
}
