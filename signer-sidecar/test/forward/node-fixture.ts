import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { WebSocket, WebSocketServer } from 'ws';

/** Stand-in for a node: a proxy to the test's chain, with its own address and injectable failures. */
export class TestNode {
  /** `swallows` returns a hash for a raw transaction but drops it. `dies` mines it, then exits without a response. */
  mode: 'well' | 'hangs' | 'swallows' | 'dies' = 'well';
  /** Subtracted from the block numbers that eth_getBlockByNumber returns. */
  blocksBehind = 0;
  /** The last block that this node has imported. */
  height = Number.POSITIVE_INFINITY;
  readonly methods: string[] = [];
  readonly #target: string;
  readonly #sockets = new Set<Socket>();
  #server: Server | undefined;
  #port = 0;

  constructor(target: string) {
    this.#target = target;
  }

  get url(): string {
    return `http://127.0.0.1:${this.#port}`;
  }

  /** Starts the server, on the same port after a restart. */
  async start(): Promise<void> {
    const server = createServer((request, response) => void this.#handle(request, response));
    const sockets = new WebSocketServer({ server });
    sockets.on('connection', (client) => {
      const upstream = new WebSocket(this.#target.replace('http', 'ws'));
      const waiting: string[] = [];
      client.on('message', (text) => {
        if (upstream.readyState === WebSocket.OPEN) upstream.send(text.toString());
        else waiting.push(text.toString());
      });
      upstream.on('open', () => waiting.splice(0).map((text) => upstream.send(text)));
      upstream.on('message', (text) => client.send(text.toString()));
      upstream.on('error', () => client.terminate());
      client.on('close', () => upstream.terminate());
    });
    server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
    });
    this.#port ||= await freePort();
    server.listen(this.#port, '127.0.0.1');
    await once(server, 'listening');
    this.#server = server;
  }

  /** Resets all connections, as a killed process would. */
  kill(): void {
    this.#server?.close();
    for (const socket of this.#sockets) socket.resetAndDestroy();
    this.#server = undefined;
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    try {
      for await (const chunk of request) chunks.push(chunk as Buffer);
    } catch {
      return;
    }
    const body = JSON.parse(Buffer.concat(chunks).toString());
    const calls: { id: unknown; method: string; params: unknown[] }[] = Array.isArray(body) ? body : [body];
    this.methods.push(...calls.map(({ method }) => method));
    if (this.mode === 'hangs') return;
    const results = await Promise.all(calls.map((call) => this.#one(call)));
    if (this.mode === 'dies' && calls.some(({ method }) => method === 'eth_sendRawTransaction')) {
      await Promise.all(
        results.map((upstreamResponse) => this.#mined((upstreamResponse as { result: string }).result)),
      );
      this.kill();
      return;
    }
    response.writeHead(200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(Array.isArray(body) ? results : results[0]));
  }

  async #mined(hash: string): Promise<void> {
    const call = { id: 1, method: 'eth_getTransactionReceipt', params: [hash] };
    while (!((await this.#one(call)) as { result?: object | null }).result) await sleep(100);
  }

  async #one(call: { id: unknown; method: string; params: unknown[] }): Promise<unknown> {
    if (this.mode === 'swallows' && call.method === 'eth_sendRawTransaction') {
      return { jsonrpc: '2.0', id: call.id, result: `0x${'00'.repeat(32)}` };
    }
    const upstreamResponse = await fetch(this.#target, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ ...call, jsonrpc: '2.0' }),
    });
    const reply = (await upstreamResponse.json()) as { result?: { number?: string } };
    if (this.blocksBehind > 0 && call.method === 'eth_getBlockByNumber' && reply.result?.number) {
      reply.result.number = `0x${Math.max(Number(reply.result.number) - this.blocksBehind, 0).toString(16)}`;
    }
    return this.height === Number.POSITIVE_INFINITY ? reply : { ...reply, result: this.#atHeight(call, reply.result) };
  }

  #atHeight({ method, params }: { method: string; params: unknown[] }, result: unknown): unknown {
    if (method === 'eth_blockNumber') return `0x${Math.min(Number(result), this.height).toString(16)}`;
    if (method === 'eth_getBlockByNumber' && Number(params[0]) > this.height) return null;
    if (method !== 'eth_getLogs') return result;
    return (result as { blockNumber: string }[]).filter(({ blockNumber }) => Number(blockNumber) <= this.height);
  }
}
