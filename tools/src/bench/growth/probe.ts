/**
 * Runs inside a gateway of the growth benchmark, through `--import`. On the Unix socket in its URL's query, it reports
 * the gateway's CPU time and stalls, and runs SQL in the embedded database, which no other process can open.
 */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { isMainThread } from 'node:worker_threads';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';

export interface Reading {
  readonly cpuMs: number;
  /** The longest time since the last reading in which no timer could run. */
  readonly stallMs: number;
}

/** Also the most by which a stall is overstated. */
const TICK_MS = 20;

/** The event loop's time outside of its wait for events, without the time in which other processes had the cores. */
const busyMs = (): number =>
  performance.eventLoopUtilization().active - Number(readFileSync('/proc/self/schedstat', 'utf8').split(' ')[1]) / 1e6;

function listen(socket: string): void {
  let store: EmbeddedStore;
  const { ready } = EmbeddedStore.prototype;
  EmbeddedStore.prototype.ready = function (this: EmbeddedStore) {
    store = this;
    return ready.call(this);
  };
  let [busyAtTick, stallMs] = [busyMs(), 0];
  const tick = (): void => {
    const busy = busyMs();
    [busyAtTick, stallMs] = [busy, Math.max(stallMs, busy - busyAtTick)];
  };
  const read = (): Reading => {
    tick();
    const { user, system } = process.cpuUsage();
    const reading = { cpuMs: (user + system) / 1_000, stallMs };
    stallMs = 0;
    return reading;
  };
  setInterval(tick, TICK_MS).unref();
  const server = createServer(async (request, response) => {
    const [sql, parameters] = (await json(request)) as [string?, unknown[]?];
    try {
      response.end(JSON.stringify(sql === undefined ? read() : await store.query(sql, parameters)));
    } catch (error) {
      response.writeHead(500).end(String(error));
    }
  });
  server.keepAliveTimeout = 0;
  server.listen(socket).unref();
}

// The gateway's threads inherit its flags.
if (isMainThread) listen(new URL(import.meta.url).searchParams.get('socket')!);
