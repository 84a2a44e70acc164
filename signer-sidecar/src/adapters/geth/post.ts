import { isAscii } from 'node:buffer';
import { StringDecoder } from 'node:string_decoder';
import type { Dispatcher } from 'undici';
import type { Meter, MeteredRead } from '../../base/response-budget.ts';
import { Spool } from '../../base/spool.ts';
import type { LogSieve } from './log-sieve.ts';

const HEADERS = ['content-type', 'application/json'];

export interface PostResponse {
  readonly status: number;
  readonly text: string;
}

export interface PostOptions {
  /** Closes the connection, and rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Replaces the dispatcher's timeout, in milliseconds. */
  readonly headersTimeout?: number;
  /** Receives the body of a 200 response, whose `text` is then empty. Must not keep the bytes. */
  readonly consume?: (body: Buffer) => void;
  /** Receives the body in place of the meter. */
  readonly sieve?: LogSieve | undefined;
}

/** Escapes JSON to ASCII. One other character can make V8 use two bytes per character for the whole response. */
export function escaped(json: string): Buffer {
  const escapeOne = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return Buffer.from(json.replace(/[\u0080-\uffff]/g, escapeOne));
}

/**
 * Posts JSON and collects the response. Uses `dispatch`, because `request` creates a stream and an async resource for
 * each response.
 * @throws RpcError when `meter` refuses the response, leaving the rest unread; undici's error for an incomplete
 * response
 */
export function postJson(
  dispatcher: Dispatcher,
  path: string,
  body: Buffer,
  meter: Meter,
  { signal, headersTimeout, consume, sieve }: PostOptions = {},
): Promise<PostResponse> {
  return new Promise((resolve, reject) => {
    const spool = new Spool();
    let reading: MeteredRead | undefined;
    let decoder: StringDecoder | undefined;
    let status = 0;
    const decode = (bytes: Buffer): string => {
      if (consume === undefined || status !== 200) return String(bytes);
      consume(bytes);
      return '';
    };
    dispatcher.dispatch(
      { method: 'POST', path, headers: HEADERS, body, headersTimeout: headersTimeout ?? null },
      {
        onRequestStart: (controller) => {
          if (signal?.aborted) controller.abort(signal.reason);
          else signal?.addEventListener('abort', () => controller.abort(signal.reason));
        },
        onResponseStart: (_, statusCode) => {
          status = statusCode;
        },
        onResponseData: (controller, received) => {
          let chunk = received;
          if (!isAscii(chunk)) {
            decoder ??= new StringDecoder();
            chunk = escaped(decoder.write(chunk));
          }
          // undici aborts the request with an error that a handler throws.
          if (sieve !== undefined) return sieve.add(String(chunk));
          reading ??= meter((error) => controller.abort(error));
          const refusal = reading.add(chunk.length);
          if (refusal === undefined) spool.add(chunk);
          else controller.abort(refusal);
        },
        onResponseEnd: () => {
          reading?.end(true);
          try {
            resolve({ status, text: sieve?.end() ?? spool.take(decode) });
          } catch (error) {
            reject(error);
          }
        },
        onResponseError: (_, error) => {
          reading?.end(false);
          spool.discard();
          reject(error);
        },
      },
    );
  });
}
