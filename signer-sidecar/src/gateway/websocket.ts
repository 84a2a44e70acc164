/** One client's WebSocket. Calls go the same way as over HTTP; subscriptions have a WebSocket of their own to geth. */
import type { Logger } from 'pino';
import { WebSocket } from 'ws';
import { upstreamUnavailable } from '../errors.ts';
import type { RpcCaller } from './dispatch.ts';
import type { Identity } from './identity.ts';
import { failure, type RpcCall, type RpcResponse } from './jsonrpc.ts';

const MAX_BUFFERED_BYTES = 16 * 1024 * 1024;
const PING_MS = 30_000;
/** As long as a node has for a call over HTTP. */
const ANSWER_MS = 30_000;
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

export interface SessionParts {
  client: WebSocket;
  identity: Identity;
  /** Opens a WebSocket to a node. @throws Error when there is none */
  openUpstream(): WebSocket;
  log: Logger;
  /** @param closing the WebSocket closes once earlier calls are answered, so this one must be refused */
  answer(text: string, subscriptions: NonNullable<RpcCaller['subscriptions']>, closing: boolean): Promise<string>;
  onClose(): void;
  /** How long a node may take for an answer. */
  answerMs?: number;
  /** How long client and node may take to answer a ping. */
  pingMs?: number;
}

/** Cuts off who has not answered one ping when the next is due: a machine that is gone, or hangs, closes nothing. */
function watch(socket: WebSocket, pingMs: number): void {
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

export class WebSocketSession {
  readonly #parts: SessionParts;
  readonly #subscriptions: ClientSubscriptions;
  readonly #expiry: NodeJS.Timeout;
  #unanswered = 0;
  #closing: { code: number; reason: string } | undefined;

  constructor(parts: SessionParts) {
    this.#parts = parts;
    const { client, identity, openUpstream, onClose, answerMs = ANSWER_MS, pingMs = PING_MS } = parts;
    const to = {
      notify: (text: string) => this.#send(text),
      lost: () => this.closeWhenAnswered(1013, 'the node closed its subscriptions: connect and subscribe again'),
    };
    this.#subscriptions = new ClientSubscriptions(
      openUpstream,
      (open) => new Subscriptions(open, answerMs, pingMs, to),
    );
    const left = Math.max(identity.expiresAt - Date.now(), 0);
    this.#expiry = setTimeout(() => this.end(), Math.min(left, MAX_TIMEOUT_MS));
    watch(client, pingMs);
    client.on('message', (frame) => void this.#frame(frame));
    client.on('error', (error) => parts.log.debug({ err: error }, 'WebSocket error'));
    client.on('close', () => {
      clearTimeout(this.#expiry);
      this.#subscriptions.close();
      onClose();
    });
  }

  async #frame(frame: import('ws').RawData): Promise<void> {
    // a connection that is being closed still brings calls, and takes no answers
    if (this.#parts.client.readyState !== WebSocket.OPEN) return;
    const bytes = Array.isArray(frame) ? Buffer.concat(frame) : Buffer.from(frame as Buffer);
    this.#unanswered += 1;
    this.#send(await this.#parts.answer(bytes.toString('utf8'), this.#subscriptions, this.#closing !== undefined));
    this.#unanswered -= 1;
    if (this.#closing !== undefined) this.closeWhenAnswered(this.#closing.code, this.#closing.reason);
  }

  /** Closes once the calls in flight are answered. A call that the client has no answer to by then was not run. */
  closeWhenAnswered(code: number, reason: string): void {
    this.#closing ??= { code, reason };
    if (this.#unanswered === 0) this.close(code, reason);
  }

  /** A client that does not read is cut off before it fills our memory. */
  #send(text: string): void {
    const { client } = this.#parts;
    if (client.readyState !== WebSocket.OPEN) return;
    if (client.bufferedAmount > MAX_BUFFERED_BYTES) this.close(1008, 'the client reads too slowly');
    else client.send(text);
  }

  /** What it was opened by has ended. */
  end(): void {
    const { kind } = this.#parts.identity;
    this.close(1008, kind === 'ticket' ? 'the ticket has ended: get another one' : 'the access token has expired');
  }

  close(code: number, reason: string): void {
    const { client } = this.#parts;
    client.close(code, reason);
    setTimeout(() => client.terminate(), 2_000).unref();
  }
}

/** One client's subscriptions and filters: those that need private state at a node that holds it, the others at the first node. */
class ClientSubscriptions {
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
class Subscriptions {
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
