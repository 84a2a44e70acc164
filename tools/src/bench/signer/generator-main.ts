/**
 * Load generator for a gateway. It is a separate process, so that its CPU time and pauses do not affect the benchmark.
 * Reads a GeneratorStart line and then one line per run from stdin, and prints one line per run.
 */
import { createInterface } from 'node:readline';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import { Connections, type Endpoint } from '../connections.ts';
import { type OpenLoop, openLoop } from '../open-loop.ts';

export interface GeneratorStart {
  readonly endpoint: Endpoint;
  readonly connections: number;
  /** The request body is `before`, a hex nonce, and `after`. */
  readonly before: string;
  readonly after: string;
}

/** An open-loop run of `perSecond` calls in requests of `batch` calls, or a closed-loop run of `count` requests. */
export type GeneratorRun = { perSecond: number; seconds: number; batch: number } | { count: number };
export type GeneratorResult = OpenLoop | { wallSeconds: number };

/** @param batch calls per request; more than one makes a JSON-RPC batch */
type Send = (batch: number) => Promise<void>;

function sender(connections: Connections, { before, after }: GeneratorStart): Send {
  let nonce = 1;
  return async (batch) => {
    const calls = Array.from({ length: batch }, () => `${before}${hex(nonce++)}${after}`).join(',');
    const response = await connections.post(batch === 1 ? calls : `[${calls}]`);
    if (response.split('"result":').length - 1 !== batch) throw new Error(`the gateway refused: ${response}`);
  };
}

async function all(send: Send, count: number, inFlight: number): Promise<GeneratorResult> {
  const started = performance.now();
  await inParallel(count, inFlight, () => send(1));
  return { wallSeconds: (performance.now() - started) / 1000 };
}

/** Rates count calls, not requests. Calls in a batch share its latency. */
async function atRate(
  send: Send,
  { perSecond, seconds, batch }: Exclude<GeneratorRun, { count: number }>,
): Promise<OpenLoop> {
  const loop = await openLoop(perSecond / batch, seconds, () => send(batch));
  return { ...loop, goodPerSecond: loop.goodPerSecond * batch, failed: loop.failed * batch };
}

async function main(): Promise<void> {
  const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  const start = JSON.parse((await lines.next()).value ?? '') as GeneratorStart;
  using connections = await Connections.open(start.endpoint, start.connections);
  const send = sender(connections, start);
  for (;;) {
    const { value, done } = await lines.next();
    if (done === true) break;
    const run = JSON.parse(value) as GeneratorRun;
    const response: GeneratorResult =
      'count' in run ? await all(send, run.count, start.connections) : await atRate(send, run);
    process.stdout.write(`${JSON.stringify(response)}\n`);
  }
}

await main();
