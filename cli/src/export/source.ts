import type { Agent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { backoff } from '@quorum-operator/common/base/backoff.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { readResponse, sendRequest } from '../base/http.ts';
import { describeForeignResponse } from '../gateway/foreign-response.ts';
import type { TokenSource } from '../login/token.ts';

export interface Call {
  readonly method: string;
  readonly params: readonly unknown[];
}

export class RpcFailure extends Error {
  override name = 'RpcFailure';
  readonly code: number;

  constructor(method: string, { code, message }: { code: number; message: string }) {
    super(`${method}: ${message}`);
    this.code = code;
  }
}

/** Calls per request. A gateway accepts 100 by default. */
const BATCH = 50;
/** Attempts for a request that is temporarily refused or lost. */
const TRIES = 6;

interface Endpoint {
  readonly url: string;
  readonly agent?: Agent;
  /** Asked for every request, because a long export outlasts most tokens. */
  readonly token?: TokenSource;
}

/** JSON-RPC client for a node, through its gateway or directly on loopback. */
export class Source {
  readonly #endpoint: Endpoint;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  /** @throws RpcFailure */
  async one<T>(method: string, ...params: readonly unknown[]): Promise<T> {
    const [result] = await this.all<T>([{ method, params }]);
    return result as T;
  }

  /** Returns the results in call order. Throws RpcFailure for the first failed call. */
  async all<T>(calls: readonly Call[]): Promise<T[]> {
    const results: T[] = [];
    for (let start = 0; start < calls.length; start += BATCH) {
      const batch = calls.slice(start, start + BATCH);
      const text = JSON.stringify(batch.map((call, id) => ({ jsonrpc: '2.0', id, ...call })));
      const replies = parseJson(await this.#send(text)) as
        | undefined
        | { id: number; result?: T; error?: { code: number; message: string } }[]
        | { error?: { code: number; message: string } };
      if (!replies) throw new Error(describeForeignResponse(200));
      if (!Array.isArray(replies))
        throw new RpcFailure(batch[0]!.method, replies.error ?? { code: 0, message: 'no response' });
      for (const [id, { method }] of batch.entries()) {
        const reply = replies.find((one) => one.id === id);
        if (reply?.error || !reply) throw new RpcFailure(method, reply?.error ?? { code: 0, message: 'no response' });
        results.push(reply.result as T);
      }
    }
    return results;
  }

  async #send(text: string): Promise<string> {
    const { url, agent, token: source } = this.#endpoint;
    let isRenewed = false;
    for (let attempt = 1; ; attempt += 1) {
      try {
        const token = await source?.();
        const headers = token === undefined ? undefined : { authorization: `Bearer ${token}` };
        const request = { method: 'POST', headers, body: text, agent, idleTimeoutMs: 60_000 };
        const response = await sendRequest(new URL('/', url), request);
        const [status, body] = [response.statusCode!, await readResponse(response)];
        if (status === 200) return body;
        if (status === 401 && source) {
          isRenewed = !isRenewed && (await source(token).catch(() => token)) !== token;
          if (isRenewed && attempt < TRIES) continue;
          throw new Error(
            `${url} returned HTTP 401: ${body.slice(0, 300)}. Keep a current token in --token-file, or use --token-command or --oidc-issuer, and run the command again to resume`,
          );
        }
        if (![429, 502, 503, 504].includes(status) || attempt === TRIES)
          throw new Error(`${url} returned HTTP ${status}: ${body.slice(0, 300)}`);
        const retryAfter = Number(response.headers['retry-after']);
        await sleep(Math.min(Number.isFinite(retryAfter) ? retryAfter : backoff(attempt - 1, 2), 30) * 1000);
      } catch (error) {
        const code = (error as NodeJS.ErrnoException).code ?? '';
        if (!['ECONNRESET', 'ETIMEDOUT', 'EPIPE', 'ECONNREFUSED'].includes(code) || attempt === TRIES) throw error;
        await sleep(backoff(attempt - 1, 500));
      }
    }
  }
}
