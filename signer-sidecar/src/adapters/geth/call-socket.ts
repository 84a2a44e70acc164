/**
 * A WebSocket to the pod's own node, shared by concurrent `eth_call`s. geth runs each message in its own goroutine, so
 * a slow call does not block others as it would in a batch. Many calls fit in one write and one read, which saves both
 * processes most of the HTTP overhead.
 */
import type { Socket } from 'node:net';
import { WebSocket } from 'ws';
import { nodeBusy } from '../../base/errors.ts';
import { InFlightMap } from '../../base/in-flight-map.ts';
import type { RpcCall, RpcId } from '../../base/jsonrpc.ts';

/** Equal to the number of connections in the HTTP pool. */
const MAX_PENDING = 64;
/** In characters. Larger calls would delay the others, and only HTTP reports the node's own size limit. */
const MAX_REQUEST = 16 * 1024;
const RECONNECT_MS = 5_000;

interface Pending {
  readonly id: RpcId;
  readonly timer: NodeJS.Timeout;
  resolve(text: string | undefined): void;
}

export class CallSocket {
  readonly #url: string;
  readonly #limits: { timeoutMs: number; maxResponseBytes: number };
  readonly #pending = new InFlightMap<unknown, Pending>();
  #webSocket: WebSocket | undefined;
  #socket: Socket | undefined;
  #connectAfter = 0;
  #lastId = 0;

  constructor(url: string, limits: { timeoutMs: number; maxResponseBytes: number }) {
    this.#url = url;
    this.#limits = limits;
  }

  /**
   * Sends a call, which must be read-only: after a lost connection, the node may have run it without responding.
   * @returns the response text, or undefined if the caller must use HTTP
   * @throws RpcError `node_busy` after the timeout
   */
  async pass({ id, method, params }: RpcCall): Promise<string | undefined> {
    const webSocket = this.#webSocket ?? this.#connect();
    if (webSocket?.readyState !== WebSocket.OPEN || this.#pending.size >= MAX_PENDING) return undefined;
    // Users choose their ids, so the ids can collide.
    const ownId = ++this.#lastId;
    const request = JSON.stringify({ jsonrpc: '2.0', id: ownId, method, params });
    if (request.length > MAX_REQUEST) return undefined;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        reject(nodeBusy());
        webSocket.terminate();
      }, this.#limits.timeoutMs);
      this.#pending.set(ownId, { id, timer, resolve });
      this.#cork(this.#socket!);
      webSocket.send(request);
    });
  }

  /** Combines the calls of one event loop iteration into one write. */
  #cork(socket: Socket): void {
    if (socket.writableCorked > 0) return;
    socket.cork();
    setImmediate(() => socket.uncork());
  }

  #connect(): WebSocket | undefined {
    if (performance.now() < this.#connectAfter) return undefined;
    this.#connectAfter = performance.now() + RECONNECT_MS;
    const options = {
      perMessageDeflate: false,
      handshakeTimeout: RECONNECT_MS,
      maxPayload: this.#limits.maxResponseBytes,
    };
    const webSocket = new WebSocket(this.#url, options);
    webSocket.on('upgrade', ({ socket }) => {
      this.#socket = socket;
    });
    webSocket.on('message', (message) => this.#onMessage(webSocket, message.toString()));
    webSocket.on('error', () => webSocket.terminate());
    webSocket.on('close', () => {
      this.#webSocket = undefined;
      for (const ownId of this.#pending.keys()) this.#take(ownId)?.resolve(undefined);
    });
    this.#webSocket = webSocket;
    return webSocket;
  }

  #onMessage(webSocket: WebSocket, text: string): void {
    try {
      const response = JSON.parse(text) as { id: unknown };
      const pending = this.#take(response.id);
      pending?.resolve(JSON.stringify({ ...response, id: pending.id }));
    } catch {
      webSocket.terminate();
    }
  }

  #take(ownId: unknown): Pending | undefined {
    const pending = this.#pending.get(ownId);
    this.#pending.delete(ownId);
    clearTimeout(pending?.timer);
    return pending;
  }

  close(): void {
    this.#connectAfter = Number.POSITIVE_INFINITY;
    this.#webSocket?.terminate();
  }
}
