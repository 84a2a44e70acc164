/** Watches the file that lists the organization's other gateways, so that adding a node restarts no gateway. */
import { readFileSync } from 'node:fs';
import { type OtherGateway, otherGatewaysSchema } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Logger } from 'pino';

/** Short compared with the minute that kubelet can take to update a mounted ConfigMap. */
const POLL_MS = 5_000;

export class GatewaysFile {
  readonly #file: string;
  readonly #apply: (gateways: OtherGateway[]) => void;
  readonly #log: Logger;
  readonly #poll: NodeJS.Timeout;
  #text: string | undefined;

  /** @param apply called with the list immediately if the file exists, and on every change */
  constructor(file: string, apply: (gateways: OtherGateway[]) => void, log: Logger, pollMs = POLL_MS) {
    this.#file = file;
    this.#apply = apply;
    this.#log = log;
    this.check();
    this.#poll = setInterval(() => this.check(), pollMs).unref();
  }

  /** An invalid file leaves the previous list in place. */
  check(): void {
    try {
      const text = readFileSync(this.#file, 'utf8');
      if (text === this.#text) return;
      const { doors: gateways } = otherGatewaysSchema.parse(JSON.parse(text));
      this.#text = text;
      this.#apply(gateways);
      this.#log.info(
        { doors: gateways.map(({ name }) => name) },
        "loaded the list of the organization's other gateways",
      );
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
      this.#log.error(
        { err: error, file: this.#file },
        'failed to load the list of other gateways; keeping the previous list',
      );
    }
  }

  close(): void {
    clearInterval(this.#poll);
  }
}
