/**
 * Sends requests to a door, in a process of its own: its CPU time and its pauses are nobody else's. It knows of HTTP just enough for
 * that, so that it takes a tenth of what it measures and not as much again: texts made beforehand, kept connections, no parser.
 * Reads one line with the door and then one line a run from standard input; answers each run with one line.
 */
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { connect, type TLSSocket } from 'node:tls';
import { type OpenLoop, openLoop } from './open-loop.ts';

/** Where to send, and what. */
export interface GeneratorStart {
  readonly port: number;
  readonly ca: string;
  readonly connections: number;
  /** Of HTTP: `name: value`. */
  readonly headers: readonly string[];
  /** The body is `before`, a nonce as quantity, `after`. */
  readonly before: string;
  readonly after: string;
}

/** So many calls a second, `batch` to a request, whatever becomes of them; or `count` requests with all connections busy. */
export type GeneratorRun = { perSecond: number; seconds: number; batch: number } | { count: number };
export type GeneratorAnswer = OpenLoop | { wallSeconds: number };

/** One kept connection; one request at a time. */
class Connection {
  readonly #socket: TLSSocket;
  #seen: Buffer = Buffer.alloc(0);
  #waiting: { results: number; resolve: () => void; reject: (error: Error) => void } | undefined;

  constructor(socket: TLSSocket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.on('data', (chunk) => this.#read(chunk));
    socket.on('error', (error) => this.#fail(error));
    socket.on('close', () => this.#fail(new Error('the door closed the connection')));
  }

  /** @throws Error for any answer but so many results */
  send(text: string, results: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting = { results, resolve, reject };
      this.#socket.write(text);
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #fail(error: Error): void {
    this.#waiting?.reject(error);
    this.#waiting = undefined;
  }

  #read(chunk: Buffer): void {
    this.#seen = this.#seen.length === 0 ? chunk : Buffer.concat([this.#seen, chunk]);
    const text = this.#seen.toString('latin1');
    const head = text.indexOf('\r\n\r\n');
    if (head === -1) return;
    const length = Number(/\r\ncontent-length: (\d+)/i.exec(text.slice(0, head))?.[1] ?? Number.NaN);
    const body = text.slice(head + 4, head + 4 + length);
    if (body.length < length) return;
    this.#seen = this.#seen.subarray(head + 4 + length);
    if (body.split('"result":').length - 1 !== this.#waiting?.results) {
      this.#fail(new Error(`the door refused: ${text}`));
      return;
    }
    this.#waiting.resolve();
    this.#waiting = undefined;
  }
}

/** Connections, and who waits for one. */
class Connections {
  readonly #free: Connection[];
  readonly #waiting: ((connection: Connection) => void)[] = [];
  readonly #start: GeneratorStart;
  #nonce = 1;

  constructor(start: GeneratorStart, connections: Connection[]) {
    this.#start = start;
    this.#free = connections;
  }

  /** @param batch calls in the request: a JSON-RPC batch when there are more than one */
  async send(batch: number): Promise<void> {
    const { headers, before, after } = this.#start;
    const calls = Array.from({ length: batch }, () => `${before}0x${(this.#nonce++).toString(16)}${after}`).join(',');
    const body = batch === 1 ? calls : `[${calls}]`;
    const lines = ['POST / HTTP/1.1', 'host: localhost', ...headers, `content-length: ${body.length}`];
    const connection = this.#free.pop() ?? (await new Promise<Connection>((resolve) => this.#waiting.push(resolve)));
    try {
      await connection.send(`${lines.join('\r\n')}\r\n\r\n${body}`, batch);
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#free.push(connection);
      else next(connection);
    }
  }
}

async function all(connections: Connections, count: number, inFlight: number): Promise<GeneratorAnswer> {
  const started = performance.now();
  let left = count;
  const worker = async () => {
    while (left-- > 0) await connections.send(1);
  };
  await Promise.all(Array.from({ length: inFlight }, worker));
  return { wallSeconds: (performance.now() - started) / 1000 };
}

/** @returns what came of the calls; those of a batch have its latency */
async function atRate(
  connections: Connections,
  { perSecond, seconds, batch }: Exclude<GeneratorRun, { count: number }>,
): Promise<OpenLoop> {
  const loop = await openLoop(perSecond / batch, seconds, () => connections.send(batch));
  return { ...loop, goodPerSecond: loop.goodPerSecond * batch, failed: loop.failed * batch };
}

async function main(): Promise<void> {
  const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  const start = JSON.parse((await lines.next()).value ?? '') as GeneratorStart;
  const { port, ca, connections: inFlight } = start;
  const sockets = await Promise.all(
    Array.from({ length: inFlight }, async () => {
      const socket = connect({ host: '127.0.0.1', port, ca, servername: 'localhost', ALPNProtocols: ['http/1.1'] });
      await once(socket, 'secureConnect');
      return new Connection(socket);
    }),
  );
  const connections = new Connections(start, [...sockets]);
  for (;;) {
    const { value, done } = await lines.next();
    if (done === true) break;
    const run = JSON.parse(value) as GeneratorRun;
    const answer: GeneratorAnswer =
      'count' in run ? await all(connections, run.count, inFlight) : await atRate(connections, run);
    process.stdout.write(`${JSON.stringify(answer)}\n`);
  }
  for (const socket of sockets) socket.close();
}

await main();
