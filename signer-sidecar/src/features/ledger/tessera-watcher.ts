/** Reports whether the node's Tessera is up. The Tessera sidecar watches Tessera's peers. */
import { readFileSync } from 'node:fs';
import { httpRequest } from '@quorum-operator/common/base/http.ts';
import type { TesseraConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { LineOutput } from '@quorum-operator/common/formats/logs/output.ts';
import { Gauge, type Registry } from 'prom-client';
import { Repeater } from '../../base/repeater.ts';
import { type LineContext, lineHead } from './events.ts';
import type { LedgerStore } from './store.ts';
import type { ObservedEvent } from './store-types.ts';

const TIMEOUT_MS = 3_000;
/** Consecutive failed polls until Tessera counts as down, so that a quick restart is not reported. */
const FAILURES_UNTIL_DOWN = 2;

export interface TesseraWatcherParts {
  config: TesseraConfig;
  context: LineContext;
  output: LineOutput;
  registry: Registry;
  store?: LedgerStore | undefined;
}

export class TesseraWatcher {
  readonly #parts: TesseraWatcherParts;
  readonly #gauge: Gauge;
  #up: boolean | undefined;
  #failures = 0;
  #waiting: ObservedEvent[] = [];
  readonly #repeater = new Repeater();

  constructor(parts: TesseraWatcherParts) {
    this.#parts = parts;
    this.#gauge = new Gauge({
      name: 'quorum_node_tessera_up',
      help: "1 while the node's Tessera responds over mutual TLS.",
      registers: [parts.registry],
    });
    this.#gauge.remove();
  }

  start(everyMs = 5_000): void {
    this.#repeater.start(() => this.poll().catch(() => undefined), everyMs);
  }

  async stop(): Promise<void> {
    await this.#repeater.stop();
  }

  async poll(): Promise<void> {
    const { config, context, output, store } = this.#parts;
    const up = await upcheck(config).catch(() => false);
    this.#failures = up ? 0 : this.#failures + 1;
    const reported = up ? true : this.#failures >= FAILURES_UNTIL_DOWN ? false : this.#up;
    if (reported !== undefined && reported !== this.#up) {
      this.#up = reported;
      this.#gauge.set(reported ? 1 : 0);
      const event = reported ? 'tessera_up' : 'tessera_down';
      const time = new Date().toISOString();
      const { node } = context;
      const id = `${node}/${event}/${time}`;
      await output.write([
        lineHead(context, time) + JSON.stringify({ event, id, subject: config.url, member: config.name }).slice(1),
      ]);
      // Buffer the last 1000 changes, which is more than occur during a database outage.
      this.#waiting = [
        ...this.#waiting,
        { id, time, event, node, subject: config.url, member: config.name, detail: {} },
      ].slice(-1_000);
    }
    if (store === undefined || this.#waiting.length === 0 || !store.ready()) return;
    await store.events(this.#waiting);
    this.#waiting = [];
  }
}

/** Reads the TLS files on each call to pick up renewed certificates. */
async function upcheck({ url, tls }: TesseraConfig): Promise<boolean> {
  const [ca, cert, key] = [tls.caFile, tls.certFile, tls.keyFile].map((file) => readFileSync(file, 'utf8'));
  const options = { connect: { ca, cert, key }, silenceMs: TIMEOUT_MS, timeoutMs: 3 * TIMEOUT_MS };
  const { status } = await httpRequest(new URL('upcheck', url.endsWith('/') ? url : `${url}/`), options);
  return status === 200;
}
