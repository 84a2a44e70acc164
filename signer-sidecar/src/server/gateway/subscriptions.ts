/** A client's subscriptions and filters, over WebSockets of their own to the nodes. */
import { WebSocket } from 'ws';
import { upstreamUnavailable } from '../../base/errors.ts';
import { failure, type RpcCall, type RpcResponse } from '../../base/jsonrpc.ts';

/** Cuts off who has not answered one ping when the next is due: a machine that is gone, or hangs, closes nothing. */
export function watch(socket: WebSocket, pingMs: number): void {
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

/** One client's subscriptions and filters: those that need private state at a node that holds it, the others at the first node. */
export class ClientSubscriptions {
  readonly #atFirst: Subscriptions;
  readonly #atParty: Subscriptions;
  readonly #idsAtParty = new Set<unknown>();
  #toParty: (() => WebSocket) | undefined;

  constructor(toFirst: () => WebSocket, create: (open: () => WebSocket) => Subscriptions) {
    this.#atFirst = create(toFirst);
    this.#atParty = create(() => this.#toParty!());
  }

  async call(call: RpcCall, toParty?: () => WebSocket): Promise<RpcResponse> {
    if (toParty !== undefined) {
      this.#toParty = toParty;
      const response = await this.#atParty.call(call);
      if ('result' in response) this.#idsAtParty.add(response.result);
      return response;
    }
    const [id] = Array.isArray(call.params) ? call.params : [];
    if (!this.#idsAtParty.has(id)) return this.#atFirst.call(call);
    if (call.method === 'eth_unsubscribe' || call.method === 'eth_uninstallFilter') this.#idsAtParty.delete(id);
    return this.#atParty.call(call);
  }

  close(): void {
    this.#atFirst.close();
    this.#atParty.close();
  }
}

/** A node's WebSocket for one client, opened when it is first needed. Every call ends, at the latest with the WebSocket. */
export class Subscriptions {
  readonly #open: () => WebSocket;
  readonly #answerMs: number;
  readonly #pingMs: number;
  readonly #to: { notify(text: string): void; lost(): void };
  readonly #waiting = new Map<number, (response: RpcResponse) => void>();
  #socket: Promise<WebSocket> | undefined;
  #next = 0;
  #closed = false;

  constructor(
    open: () => WebSocket,
    answerMs: number,
    pingMs: number,
    to: { notify(text: string): void; lost(): void },
  ) {
    this.#open = open;
    this.#answerMs = answerMs;
    this.#pingMs = pingMs;
    this.#to = to;
  }

  async call(call: RpcCall): Promise<RpcResponse> {
    try {
      if (this.#closed) throw new Error('closed');
      this.#socket ??= this.#connect();
      const socket = await this.#socket;
      // one that is being closed drops what it is given without a word
      if (socket.readyState !== WebSocket.OPEN) throw new Error('closed');
      return { ...(await this.#ask(socket, call)), id: call.id };
    } catch (error) {
      return failure(call.id, upstreamUnavailable(error));
    }
  }

  async #ask(socket: WebSocket, { method, params }: RpcCall): Promise<RpcResponse> {
    this.#next += 1;
    const id = this.#next;
    const { promise, resolve } = Promise.withResolvers<RpcResponse>();
    this.#waiting.set(id, resolve);
    // a node that does not answer sends no events either
    const late = setTimeout(() => socket.terminate(), this.#answerMs);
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
    socket.on('open', () => {
      opened = true;
      watch(socket, this.#pingMs);
      if (this.#closed) socket.close();
      resolve(socket);
    });
    socket.on('error', reject);
    socket.on('message', (frame) => this.#message(frame.toString()));
    socket.on('close', () => {
      reject(new Error('closed'));
      this.#socket = undefined;
      this.#release();
      if (opened && !this.#closed) this.#to.lost();
    });
    return promise;
  }

  #release(): void {
    const error = failure(null, upstreamUnavailable(new Error('closed')));
    for (const resolve of this.#waiting.values()) resolve(error);
    this.#waiting.clear();
  }

  #message(text: string): void {
    let message: RpcResponse & { method?: string };
    try {
      message = JSON.parse(text);
    } catch {
      return;
    }
    if (message.method === 'eth_subscription') this.#to.notify(text);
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
