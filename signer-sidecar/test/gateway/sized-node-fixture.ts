import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { type WebSocket, WebSocketServer } from 'ws';

interface Call {
  id: unknown;
  method: string;
  params: unknown[];
}

export const SENT_HASH = `0x${'ab'.repeat(32)}`;

/** Stand-in for a node whose result is set by the call's first parameter: `{ bytes }` or `{ text }`. In eth_getLogs, that is the first topic. */
export class SizedNode {
  /** Calls with `{ held: true }` wait for this promise. */
  gate: Promise<unknown> = Promise.resolve();
  /** Whether every eth_getLogs waits for `gate`. */
  holdsLogs = false;
  /** Number of calls that have reached the gate. */
  held = 0;
  /** The WebSocket of each subscription, by id. */
  readonly subscriptions = new Map<unknown, WebSocket>();
  /** The latest block. */
  head = 1;
  /** Size of the one log of each block, for queries with `fromBlock`. */
  logBytes = 0;
  /** Number of such queries. */
  logQueries = 0;
  readonly #server: Server;
  #lastId = 0;

  constructor() {
    this.#server = createServer(async (request, response) => {
      const body = (await json(request).catch(() => [])) as Call | Call[];
      const results = await Promise.all([body].flat().map((call) => this.#respond(call)));
      response.end(JSON.stringify(Array.isArray(body) ? results : results[0]));
    });
    new WebSocketServer({ server: this.#server }).on('connection', (socket) => {
      socket.on('error', () => undefined);
      socket.on('message', async (text) =>
        socket.send(JSON.stringify(await this.#respond(JSON.parse(`${text}`), socket))),
      );
    });
  }

  async start(): Promise<{ http: string; ws: string }> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    const host = `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    return { http: `http://${host}`, ws: `ws://${host}` };
  }

  emit(subscription: string, bytes: number): void {
    const event = { jsonrpc: '2.0', method: 'eth_subscription', params: { subscription, result: 'e'.repeat(bytes) } };
    this.subscriptions.get(subscription)!.send(JSON.stringify(event));
  }

  stop(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  async #respond({ id, method, params }: Call, socket?: WebSocket): Promise<object> {
    const first = (params[0] as { topics?: unknown[] } | undefined)?.topics?.[0] ?? params[0];
    const { bytes, text, held } = (first ?? {}) as { bytes?: number; text?: string; held?: true };
    if (held || (this.holdsLogs && method === 'eth_getLogs')) {
      this.held += 1;
      await this.gate;
    }
    return {
      jsonrpc: '2.0',
      id,
      result: bytes === undefined ? (text ?? this.#result(method, params, socket)) : 'x'.repeat(bytes),
    };
  }

  #logs({ fromBlock, toBlock, topics }: Record<string, string>): object[] {
    this.logQueries += 1;
    const length = this.logBytes === 0 || topics?.length === 5 ? 0 : Number(toBlock) - Number(fromBlock) + 1;
    return Array.from({ length }, (_, at) => ({
      blockNumber: Number(fromBlock) + at,
      data: 'x'.repeat(this.logBytes),
    }));
  }

  #result(method: string, params: unknown[], socket: WebSocket | undefined): unknown {
    if (method === 'eth_sendRawTransaction') return SENT_HASH;
    if (method === 'eth_getBlockByNumber') return { number: '0x1', timestamp: '0x1' };
    if (method === 'eth_blockNumber') return `0x${this.head.toString(16)}`;
    if (method === 'eth_getLogs') return this.#logs(params[0] as Record<string, string>);
    if (method === 'txpool_content') return { pending: {} };
    if (method === 'eth_unsubscribe') return this.subscriptions.delete(params[0]);
    if (socket === undefined) return '0x1';
    const id = `0x${(++this.#lastId).toString(16)}`;
    this.subscriptions.set(id, socket);
    return id;
  }
}
