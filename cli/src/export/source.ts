import { request as plain } from 'node:http';
import { type Agent, request } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeForeignResponse } from '../gateway/foreign-response.ts';
import { jsonIn } from '../proxy/json-rpc.ts';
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
      const replies = jsonIn(await this.#send(text)) as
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
    const source = this.#endpoint.token;
    let isRenewed = false;
    for (let attempt = 1; ; attempt += 1) {
      try {
        const token = await source?.();
        const { status, body, retryAfter } = await this.#post(text, token);
        if (status === 200) return body;
        if (status === 401 && source) {
          isRenewed = !isRenewed && (await source(token).catch(() => token)) !== token;
          if (isRenewed && attempt < TRIES) continue;
          throw new Error(
            `${this.#endpoint.url} returned HTTP 401: ${body.slice(0, 300)}. Keep a current token in --token-file, or use --token-command or --oidc-issuer, and run the command again to resume`,
          );
        }
        if (![429, 502, 503, 504].includes(status) || attempt === TRIES)
          throw new Error(`${this.#endpoint.url} returned HTTP ${status}: ${body.slice(0, 300)}`);
        await sleep(Math.min(retryAfter ?? 2 ** attempt, 30) * 1000);
      } catch (error) {
        const code = (error as NodeJS.ErrnoException).code ?? '';
        if (!['ECONNRESET', 'ETIMEDOUT', 'EPIPE', 'ECONNREFUSED'].includes(code) || attempt === TRIES) throw error;
        await sleep(2 ** attempt * 250);
      }
    }
  }

  #post(
    text: string,
    token: string | undefined,
  ): Promise<{ status: number; body: string; retryAfter?: number | undefined }> {
    const { url, agent } = this.#endpoint;
    const secure = url.startsWith('https:');
    const headers = {
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(text),
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
    };
    const options = { method: 'POST', headers, agent };
    return new Promise((resolve, reject) => {
      const outgoing = (secure ? request : plain)(new URL('/', url), options, async (response) => {
        try {
          const chunks: Buffer[] = [];
          for await (const chunk of response) chunks.push(chunk as Buffer);
          const retryAfter = Number(response.headers['retry-after']);
          resolve({
            status: response.statusCode!,
            body: Buffer.concat(chunks).toString('utf8'),
            retryAfter: Number.isFinite(retryAfter) ? retryAfter : undefined,
          });
        } catch (error) {
          reject(error);
        }
      });
      outgoing.setTimeout(60_000, () =>
        outgoing.destroy(Object.assign(new Error('no response within 60 s'), { code: 'ETIMEDOUT' })),
      );
      outgoing.on('error', reject);
      outgoing.end(text);
    });
  }
}
