/** Wakes the observer on a new head, with a timeout as fallback. The heads themselves are not used. */
import type { Logger } from 'pino';
import { WebSocket } from 'ws';

const RECONNECT_MS = 2_000;
/** A subscription that is silent for this long is reopened. */
const SILENT_MS = 60_000;

export class HeadSignal {
  readonly #url: string | undefined;
  readonly #log: Logger;
  #socket: WebSocket | undefined;
  #timer: NodeJS.Timeout | undefined;
  #closed = false;
  #wake: (() => void) | undefined;
  #pending = false;

  /** @param url the node's WebSocket URL; if undefined, only timeouts apply */
  constructor(url: string | undefined, log: Logger) {
    this.#url = url;
    this.#log = log;
    this.#open();
  }

  /** Resolves on the next head or after the timeout, or immediately if a head arrived since the last call. */
  next(milliseconds: number): Promise<void> {
    if (this.#pending || this.#closed) {
      this.#pending = false;
      return Promise.resolve();
    }
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.#wake?.(), milliseconds);
      this.#wake = () => {
        clearTimeout(timer);
        this.#wake = undefined;
        this.#pending = false;
        resolve();
      };
    });
  }

  #open(): void {
    if (this.#url === undefined || this.#closed) return;
    const socket = new WebSocket(this.#url, { handshakeTimeout: 5_000, maxPayload: 1_048_576 });
    this.#socket = socket;
    let silence: NodeJS.Timeout | undefined;
    const resetSilenceTimer = () => {
      clearTimeout(silence);
      silence = setTimeout(() => socket.terminate(), SILENT_MS).unref();
    };
    socket.on('open', () => {
      resetSilenceTimer();
      socket.send(JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_subscribe', params: ['newHeads'] }));
    });
    socket.on('message', () => {
      resetSilenceTimer();
      if (this.#wake === undefined) this.#pending = true;
      else this.#wake();
    });
    socket.on('error', (error) => this.#log.debug({ reason: error.message }, 'the newHeads subscription failed'));
    socket.on('close', () => {
      clearTimeout(silence);
      if (!this.#closed) this.#timer = setTimeout(() => this.#open(), RECONNECT_MS).unref();
    });
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#timer);
    this.#socket?.terminate();
    this.#wake?.();
  }
}
