/** A client's subscriptions: from the shared feed for the pod's node, and over the client's own WebSockets for other nodes. */
import { WebSocket } from 'ws';
import type { NodeLink } from '../../adapters/geth/forward/nodes.ts';
import { invalidParams, tooManySubscriptions, upstreamUnavailable } from '../../base/errors.ts';
import { failure, type RpcCall, type RpcResponse, success } from '../../base/jsonrpc.ts';
import type { InFlight } from '../../base/limits.ts';
import type { Charge } from '../../base/memory-pool.ts';
import { FILTER_LIMITS } from '../../features/filters/filter.ts';
import { type EventFeed, type Interest, interestOf, type Listener, newSubscriptionId } from './event-feed.ts';
import { chargePartialMessages } from './partial-messages.ts';

export const SUBSCRIPTION_LIMITS = { perWebSocket: 256, perGateway: 4_096 } as const;

/** Prefix of GoQuorum's subscription events. Matching it avoids parsing them. */
const EVENT_START = Buffer.from('{"jsonrpc":"2.0","method":"eth_subscription",');

interface Receiver extends Listener {
  /**
   * Opens a memory charge for the node's messages while they arrive. The feed has none, because a shortage would
   * disconnect the subscribers of all users.
   */
  openCharge?(): Charge;
}

interface ClientParts {
  toFirst(): NodeLink;
  create(open: () => WebSocket, receiver: Receiver): Subscriptions;
  readonly receiver: Receiver;
  readonly feed: EventFeed;
}

/** Terminates a socket that misses a ping, because a host that dies or hangs does not close its connections. */
export function terminateIfSilent(socket: WebSocket, pingMs: number): void {
  let alive = true;
  const timer = setInterval(() => {
    if (!alive) {
      socket.terminate();
      return;
    }
    alive = false;
    socket.ping();
  }, pingMs);
  socket.on('pong', () => {
    alive = true;
  });
  socket.on('close', () => clearInterval(timer));
}

/** One client's subscriptions. Those on private state go to a party, the rest to the preferred node. */
export class ClientSubscriptions {
  readonly #parts: ClientParts;
  readonly #idsAtFeed = new Set<string>();
  readonly #atFirst: Subscriptions;
  readonly #atParty: Subscriptions;
  readonly #idsAtParty = new Set<unknown>();
  readonly #ids = new Set<unknown>();
  readonly #slots: InFlight;
  readonly #user: string | undefined;
  #toParty: NodeLink | undefined;
  /** Subscriptions that the node has not confirmed yet. */
  #requested = 0;
  #closed = false;

  /** @param limit the gateway's subscription slots, and the user whose share they count against */
  constructor(parts: ClientParts, limit: { slots: InFlight; user: string | undefined }) {
    this.#slots = limit.slots;
    this.#user = limit.user;
    this.#parts = parts;
    this.#atFirst = parts.create(() => parts.toFirst().connect(), parts.receiver);
    this.#atParty = parts.create(() => this.#toParty!.connect(), parts.receiver);
  }

  /** @throws RpcError when a new subscription exceeds a limit */
  async call(call: RpcCall, toParty?: NodeLink): Promise<RpcResponse> {
    if (call.method === 'eth_subscribe') return this.#subscribe(call, toParty);
    const response = await this.#route(call, toParty);
    const isEnded = call.method === 'eth_unsubscribe' && 'result' in response && response.result === true;
    if (isEnded && this.#ids.delete((call.params as unknown[])[0])) this.#slots.leave(this.#user);
    return response;
  }

  /** Takes the slot before calling the node, so that concurrent calls cannot exceed the limits. */
  async #subscribe(call: RpcCall, toParty: NodeLink | undefined): Promise<RpcResponse> {
    const { perWebSocket } = SUBSCRIPTION_LIMITS;
    if (JSON.stringify(call.params).length > FILTER_LIMITS.criteriaBytes) {
      throw invalidParams(`invalid argument 1: the filter is larger than ${FILTER_LIMITS.criteriaBytes} bytes`, {
        action: 'Divide the addresses and topics among several subscriptions.',
      });
    }
    if (this.#ids.size + this.#requested >= perWebSocket) throw tooManySubscriptions('WebSocket', perWebSocket);
    if (!this.#slots.enter(this.#user)) throw tooManySubscriptions('gateway', this.#slots.limit);
    this.#requested += 1;
    const link = toParty ?? this.#parts.toFirst();
    const interest = link.own && !this.#closed ? interestOf(call.params) : undefined;
    const response = await (interest === undefined ? this.#route(call, toParty) : this.#join(call, interest, link));
    this.#requested -= 1;
    if ('result' in response && !this.#closed && !this.#ids.has(response.result)) this.#ids.add(response.result);
    else this.#slots.leave(this.#user);
    return response;
  }

  async #join(call: RpcCall, interest: Interest, link: NodeLink): Promise<RpcResponse> {
    const { feed, receiver, create } = this.#parts;
    const id = newSubscriptionId();
    this.#idsAtFeed.add(id);
    const refusal = await feed.subscribe(id, interest, receiver, (listener) => create(link.connect, listener));
    if (refusal === undefined) return success(call.id, id);
    this.#idsAtFeed.delete(id);
    return { ...refusal, id: call.id };
  }

  async #route(call: RpcCall, toParty: NodeLink | undefined): Promise<RpcResponse> {
    if (toParty !== undefined) {
      this.#toParty = toParty;
      const response = await this.#atParty.call(call);
      if ('result' in response) this.#idsAtParty.add(response.result);
      return response;
    }
    const [id] = Array.isArray(call.params) ? call.params : [];
    if (call.method === 'eth_unsubscribe' && call.params.length === 1 && this.#idsAtFeed.delete(id as string)) {
      this.#parts.feed.unsubscribe(id as string);
      return success(call.id, true);
    }
    if (!this.#idsAtParty.has(id)) return this.#atFirst.call(call);
    if (call.method === 'eth_unsubscribe') this.#idsAtParty.delete(id);
    return this.#atParty.call(call);
  }

  close(): void {
    this.#closed = true;
    for (const _ of this.#ids) this.#slots.leave(this.#user);
    this.#ids.clear();
    for (const id of this.#idsAtFeed) this.#parts.feed.unsubscribe(id);
    this.#atFirst.close();
    this.#atParty.close();
  }
}

/** A WebSocket to a node, opened on first use. Every call settles, at the latest when the socket closes. */
export class Subscriptions {
  readonly #open: () => WebSocket;
  readonly #responseTimeoutMs: number;
  readonly #pingMs: number;
  readonly #receiver: Receiver;
  readonly #waiting = new Map<number, (response: RpcResponse) => void>();
  #socket: Promise<WebSocket> | undefined;
  #next = 0;
  #closed = false;

  constructor(open: () => WebSocket, responseTimeoutMs: number, pingMs: number, receiver: Receiver) {
    this.#open = open;
    this.#responseTimeoutMs = responseTimeoutMs;
    this.#pingMs = pingMs;
    this.#receiver = receiver;
  }

  async call(call: RpcCall): Promise<RpcResponse> {
    try {
      if (this.#closed) throw new Error('closed');
      this.#socket ??= this.#connect();
      const socket = await this.#socket;
      // A closing WebSocket silently drops what is sent to it.
      if (socket.readyState !== WebSocket.OPEN) throw new Error('closed');
      return { ...(await this.#request(socket, call)), id: call.id };
    } catch (error) {
      return failure(call.id, upstreamUnavailable(error));
    }
  }

  async #request(socket: WebSocket, { method, params }: RpcCall): Promise<RpcResponse> {
    this.#next += 1;
    const id = this.#next;
    const { promise, resolve } = Promise.withResolvers<RpcResponse>();
    this.#waiting.set(id, resolve);
    // A node that does not respond sends no events either, so drop the connection.
    const late = setTimeout(() => socket.terminate(), this.#responseTimeoutMs);
    socket.send(JSON.stringify({ jsonrpc: '2.0', id, method, params }));
    try {
      return await promise;
    } finally {
      clearTimeout(late);
    }
  }

  /** @throws Error when there is no node */
  #connect(): Promise<WebSocket> {
    const socket = this.#open();
    const { promise, resolve, reject } = Promise.withResolvers<WebSocket>();
    let opened = false;
    socket.on('upgrade', (response) =>
      socket.once('open', () => {
        const charge = this.#receiver.openCharge?.();
        if (charge !== undefined) chargePartialMessages(socket, response.socket, charge, () => socket.terminate());
      }),
    );
    socket.on('open', () => {
      opened = true;
      terminateIfSilent(socket, this.#pingMs);
      if (this.#closed) socket.close();
      resolve(socket);
    });
    socket.on('error', reject);
    socket.on('message', (frame) => {
      try {
        this.#message(frame as Buffer);
      } catch {
        // Subscribers must not miss an unreadable event unnoticed.
        socket.terminate();
      }
    });
    socket.on('close', () => {
      reject(new Error('closed'));
      this.#socket = undefined;
      this.#release();
      if (opened && !this.#closed) this.#receiver.lost();
    });
    return promise;
  }

  #release(): void {
    const error = failure(null, upstreamUnavailable(new Error('closed')));
    for (const resolve of this.#waiting.values()) resolve(error);
    this.#waiting.clear();
  }

  #message(frame: Buffer): void {
    let message: RpcResponse & { method?: string };
    try {
      const isEvent = EVENT_START.equals(frame.subarray(0, EVENT_START.length));
      message = isEvent ? { method: 'eth_subscription' } : JSON.parse(frame.toString());
    } catch {
      return;
    }
    if (message.method === 'eth_subscription') this.#receiver.notify(frame);
    else {
      const resolve = this.#waiting.get(message.id as number);
      this.#waiting.delete(message.id as number);
      resolve?.(message);
    }
  }

  close(): void {
    this.#closed = true;
    this.#release();
    this.#socket?.then((socket) => socket.close()).catch(() => undefined);
  }
}
