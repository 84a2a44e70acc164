import type { IncomingMessage } from 'node:http';
import type { Agent } from 'node:https';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { ConnectionLostError, type HttpRequest, readResponse, sendRequest } from '../base/http.ts';
import { printable } from '../base/printable.ts';
import type { TokenSource } from '../login/token.ts';
import { type Address, directAgent } from '../route/agent.ts';
import { describeForeignResponse, isFromGateway } from './foreign-response.ts';

export type GatewayClientOptions = { readonly token: string | TokenSource } & (
  | { readonly url: string; readonly agent: Agent }
  | (Address & { readonly ca: string })
);

/** Problem details (RFC 9457). Each reason has further fields. */
export interface Problem {
  readonly title?: string;
  readonly action?: string;
  readonly reason?: string;
  readonly retryable?: boolean;
  readonly [field: string]: unknown;
}

export class GatewayError extends Error {
  override name = 'GatewayError';
  readonly status: number;
  readonly reason: string;
  readonly problem: Problem;

  constructor(status: number, problem: Problem) {
    const parts = [problem.title, problem.action].filter((part) => part !== undefined);
    super(`the gateway rejected the request (${status}): ${printable(parts.join('. '))}`);
    this.status = status;
    this.reason = problem.reason ?? '';
    this.problem = problem;
  }
}

/** Returns an error handler for a route that the gateway lacks, for example because it has no signer. */
export function explainMissingRoute(what: string): (cause: unknown) => never {
  return (cause) => {
    if (!(cause instanceof GatewayError) || cause.status !== 404 || !['', 'http'].includes(cause.reason)) throw cause;
    throw new Error(`this gateway does not serve ${what}. Use a signing gateway of the same release as the plugin`, {
      cause,
    });
  };
}

/** A failure on an established connection. The agent explains connection failures. */
export class NoResponseError extends Error {
  override name = 'NoResponseError';

  constructor(url: string, cause: Error) {
    super(`the request to ${url} got no response and may have been executed: ${printable(cause.message)}`, { cause });
  }
}

/** A response from something in front of the gateway, or from another server. The request's outcome is unknown. */
export class ForeignResponseError extends Error {
  override name = 'ForeignResponseError';
  readonly status: number;

  constructor(status: number) {
    super(describeForeignResponse(status));
    this.status = status;
  }
}

/** A JSON-RPC path reports the reason in `error.data`. */
function isTokenRefusal(error: unknown): boolean {
  if (!(error instanceof GatewayError) || error.status !== 401) return false;
  const inRpcError = (error.problem.error as { data?: Problem } | undefined)?.data?.reason;
  return (inRpcError ?? error.reason) === 'invalid_token';
}

const TIMEOUT_SECONDS = 30;

/** REST client for a signing gateway. */
export class GatewayClient {
  readonly #options: GatewayClientOptions;
  readonly #agent: Agent;

  constructor(options: GatewayClientOptions) {
    this.#options = options;
    this.#agent = 'agent' in options ? options.agent : directAgent(options);
  }

  /**
   * @param waitSeconds how long the request asks the gateway to wait, which extends the timeout
   * @throws GatewayError, NoResponseError, ForeignResponseError, or Error when the gateway cannot be reached or trusted
   */
  async call<T>(
    method: string,
    path: string,
    body?: object,
    headers: Record<string, string> = {},
    waitSeconds = 0,
  ): Promise<T> {
    return this.#withToken(async (authorization) => {
      const request = { method, headers: { authorization, ...headers }, body: body && JSON.stringify(body) };
      const response = await this.#send(path, request, waitSeconds);
      return (await this.#read(response)) as T;
    });
  }

  /** Returns the body of a GET request as a stream, which fails if the body is cut off. Throws like `call`. */
  async download(path: string): Promise<IncomingMessage> {
    return this.#withToken(async (authorization) => {
      const response = await this.#send(path, { headers: { authorization } });
      if (response.statusCode === 200 && isFromGateway({ status: 200, headers: response.headers })) return response;
      await this.#read(response);
      throw new GatewayError(response.statusCode!, { title: 'expected status 200' });
    });
  }

  /** Retries once with a new token. This is safe because the gateway checks the token before it reads the body. */
  async #withToken<T>(attempt: (authorization: string) => Promise<T>): Promise<T> {
    const { token: source } = this.#options;
    if (typeof source === 'string') return attempt(`Bearer ${source}`);
    const token = await source();
    try {
      return await attempt(`Bearer ${token}`);
    } catch (error) {
      if (!isTokenRefusal(error)) throw error;
      const renewed = await source(token).catch(() => token);
      if (renewed === token) throw error;
      return attempt(`Bearer ${renewed}`);
    }
  }

  async #read(response: IncomingMessage): Promise<unknown> {
    const status = response.statusCode!;
    const text = await readResponse(response).catch(this.#explain);
    const value = parseJson(text);
    if (!isFromGateway({ status, headers: response.headers }, text) || (value === undefined && status !== 204))
      throw new ForeignResponseError(status);
    if (status >= 300) throw new GatewayError(status, value as Problem);
    return value;
  }

  #send(path: string, request: HttpRequest, waitSeconds = 0): Promise<IncomingMessage> {
    const options = { ...request, agent: this.#agent, idleTimeoutMs: (TIMEOUT_SECONDS + waitSeconds) * 1000 };
    return sendRequest(new URL(path, this.#options.url), options).catch(this.#explain);
  }

  readonly #explain = (error: Error): never => {
    throw error instanceof ConnectionLostError ? new NoResponseError(this.#options.url, error) : error;
  };
}
