import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { WebSocket } from 'ws';
import { PLUGIN } from '../plugin.ts';

// biome-ignore lint/suspicious/noExplicitAny: tests inspect responses of every shape
type Json = any;

/** A JWT with a dummy signature, which the proxy does not verify. `exp` is Unix time in seconds. */
export const unsignedToken = (exp: number): string =>
  `e30.${Buffer.from(JSON.stringify({ exp })).toString('base64url')}.c2ln`;

/** Sends an HTTP request. Unlike fetch, it can set Host. A body that is not a string is sent as JSON. */
export async function sendRequest(
  url: string,
  body: unknown,
  options: { method?: string; headers?: Record<string, string> } = {},
) {
  const outgoing = request(url, { method: 'POST', agent: false, ...options });
  outgoing.end(typeof body === 'string' ? body : JSON.stringify(body));
  const [response] = await once(outgoing, 'response');
  const received = await text(response);
  const json: Json = received === '' ? undefined : JSON.parse(received);
  return { status: response.statusCode as number, headers: response.headers, text: received, json };
}

export class TestSocket {
  readonly socket: WebSocket;
  readonly received: Json[] = [];
  readonly closed: Promise<number>;
  #lastId = 0;

  private constructor(socket: WebSocket) {
    this.socket = socket;
    this.closed = new Promise((resolve) => socket.on('close', resolve));
    socket.on('message', (frame) => this.received.push(JSON.parse(frame.toString())));
  }

  static async open(url: string, headers: Record<string, string> = {}): Promise<TestSocket> {
    const opened = new TestSocket(new WebSocket(url, { headers }));
    await once(opened.socket, 'open');
    return opened;
  }

  async call(method: string, params: unknown[] = []): Promise<Json> {
    this.#lastId += 1;
    const id = this.#lastId;
    this.socket.send(JSON.stringify({ jsonrpc: '2.0', id, method, params }));
    return new Promise((resolve) => {
      const check = (): void => {
        const received = this.received.find((message) => message.id === id);
        if (received === undefined) this.socket.once('message', check);
        else resolve(received);
      };
      check();
    });
  }

  events(subscription: string): Json[] {
    return this.received
      .filter(({ params }) => params?.subscription === subscription)
      .map(({ params }) => params.result);
  }
}

export class ProxyProcess {
  stdout = '';
  stderr = '';
  /** Rejects with standard error if the process exits first. */
  readonly url: Promise<string>;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #exited: Promise<number | null>;

  constructor(args: string[]) {
    this.#child = spawn(process.execPath, [PLUGIN, 'proxy', ...args]);
    this.#child.stderr.on('data', (chunk) => {
      this.stderr += chunk;
    });
    this.#exited = once(this.#child, 'close').then(([code]) => code);
    this.url = new Promise((resolve, reject) => {
      this.#child.stdout.on('data', (chunk) => {
        this.stdout += chunk;
        resolve(this.stdout.trim());
      });
      void this.#exited.then(() => reject(new Error(this.stderr)));
    });
  }

  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.#child.kill(signal);
    return this.#exited;
  }
}
