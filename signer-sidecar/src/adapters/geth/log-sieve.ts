import { answerTooLarge } from '../../base/errors.ts';
import { MAX_RESPONSE_BYTES } from '../../base/response-budget.ts';
import type { MinedLog } from './rpc-types.ts';

/** A log is an object that contains no other, and whose strings are hex. */
const INNERMOST_OBJECT = /,?(\{[^{}]*\})/g;
/** Hex digits of a log's data that are kept. */
const LONG_DATA = /("data":"0x[0-9a-f]{1024})[0-9a-f]+/g;

/**
 * Takes the logs out of a JSON-RPC response while it arrives. Any member can fill one transaction with hundreds of
 * megabytes of logs, and the node can only return them all at once.
 */
export class LogSieve {
  readonly #onLog: (log: MinedLog) => void;
  #done = '';
  /** The text from the comma before an object that has not ended. */
  #open = '';

  constructor(onLog: (log: MinedLog) => void) {
    this.#onLog = onLog;
  }

  /** @throws RpcError if the response is too large even without its logs */
  add(ascii: string): void {
    const text = (this.#open + ascii).replace(LONG_DATA, '$1').replace(INNERMOST_OBJECT, (all, object: string) => {
      if (!object.includes('"logIndex":')) return all;
      this.#onLog(JSON.parse(object));
      return '';
    });
    const start = text.lastIndexOf('{');
    const cut = Math.max((start > text.lastIndexOf('}') ? start : text.length) - 1, 0);
    this.#done += text.slice(0, cut);
    this.#open = text.slice(cut);
    if (this.#done.length + this.#open.length > MAX_RESPONSE_BYTES) throw answerTooLarge(MAX_RESPONSE_BYTES);
  }

  /** Returns the response with empty lists of logs. */
  end(): string {
    return this.#done + this.#open;
  }
}
