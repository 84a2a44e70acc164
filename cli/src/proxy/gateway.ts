import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Agent } from 'node:https';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { GETH_PATH, reasonOf } from '@quorum-operator/common/contracts/gateway-paths.ts';
import { WebSocket } from 'ws';
import { ConnectionLostError, readResponse, sendRequest } from '../base/http.ts';
import { describeForeignResponse, isFromGateway } from '../gateway/foreign-response.ts';
import type { TokenSource } from '../login/token.ts';
import { errorIn, ProxyError, withAdviceInMessage } from './json-rpc.ts';

export interface GatewayRoute {
  /** `https://host:port` */
  readonly url: string;
  /** Must provide a socket only after the TLS handshake. */
  readonly agent: Agent;
}

export interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export type Headers = Readonly<Record<string, string | undefined>>;

/** Response format. `geth` matches geth's own. `gateway` is that of the path `/`, with an object in `error.data`. */
export type Shapes = 'geth' | 'gateway';

const MAX_RESPONSE_BYTES = 256 * 1024 * 1024;
/** Response timeout. Exceeds the time that a REST request may wait for a receipt. */
const RESPONSE_TIMEOUT_MS = 150_000;
const CONNECT_MS = 30_000;

const BEFORE_REPEATING = "Before you repeat a transaction, check the account's transactions or give its nonce.";

export class Gateway {
  readonly token: TokenSource;
  readonly #url: string;
  readonly #agent: Agent;
  readonly #rpcPath: string;

  constructor({ url, agent }: GatewayRoute, token: TokenSource, shapes: Shapes) {
    this.token = token;
    this.#url = url;
    this.#agent = agent;
    this.#rpcPath = shapes === 'geth' ? GETH_PATH : '/';
  }

  /** @throws ProxyError if there is no token, or no response from the gateway itself */
  send(method: string, path: string, body?: string | Buffer, headers: Headers = {}): Promise<Reply> {
    return this.#withToken((token) =>
      this.#request(method, path, body, { ...headers, ...bearer(token) }).then(refuseForeign),
    );
  }

  sendRpc(body: string, headers: Headers = {}): Promise<Reply> {
    return this.send('POST', this.#rpcPath, body, headers);
  }

  /** @throws ProxyError if the gateway refuses or cannot be reached */
  async openWebSocket(): Promise<{ socket: WebSocket; token: string }> {
    const reply = await this.#withToken((token) => this.#upgrade(token));
    if (reply.opened === undefined) throw refusalOf(refuseForeign(reply));
    return reply.opened;
  }

  /** Retries once with a new token. This is safe because the gateway checks the token before it reads the body. */
  async #withToken<R extends Reply>(attempt: (token: string) => Promise<R>): Promise<R> {
    const token = await this.token();
    const reply = await attempt(token);
    if (reply.status !== 401 || refusalOf(reply).reason !== 'invalid_token') return reply;
    const renewed = await this.token(token);
    return renewed === token ? reply : attempt(renewed);
  }

  #request(method: string, path: string, body: string | Buffer | undefined, all: Headers): Promise<Reply> {
    const headers = Object.fromEntries(Object.entries(all).filter((entry): entry is [string, string] => !!entry[1]));
    const request = { method, path, headers, body, agent: this.#agent, idleTimeoutMs: RESPONSE_TIMEOUT_MS };
    return sendRequest(new URL(this.#url), request)
      .then(replyOf)
      .catch((error: Error) => {
        throw error instanceof ConnectionLostError ? lost(error) : unreachable(error);
      });
  }

  #upgrade(token: string): Promise<Reply & { opened?: { socket: WebSocket; token: string } }> {
    const options = {
      agent: this.#agent,
      headers: bearer(token),
      handshakeTimeout: CONNECT_MS,
      perMessageDeflate: false,
    };
    const socket = new WebSocket(new URL(this.#rpcPath, this.#url.replace(/^https/, 'wss')), options);
    return new Promise((resolve, reject) => {
      socket.on('open', () => resolve({ status: 101, headers: {}, text: '', opened: { socket, token } }));
      socket.on('error', (error) => reject(unreachable(error)));
      socket.on('unexpected-response', (_, response) => {
        replyOf(response)
          .then(resolve, (error: Error) => reject(unreachable(error)))
          .finally(() => socket.terminate());
      });
    });
  }
}

const bearer = (token: string) => ({ authorization: `Bearer ${token}` });

async function replyOf(response: IncomingMessage): Promise<Reply> {
  const text = await readResponse(response, MAX_RESPONSE_BYTES);
  return { status: response.statusCode!, headers: response.headers, text };
}

/** Reports a foreign response like a lost one, because a client would take its 4xx for a refusal and its 200 for success. */
function refuseForeign(reply: Reply): Reply {
  if (isFromGateway(reply, reply.text)) return reply;
  throw new ProxyError(`${describeForeignResponse(reply.status)}. ${BEFORE_REPEATING}`);
}

export function refusalOf({ status, text }: Reply): ProxyError {
  const problem = (parseJson(text) ?? {}) as { title?: string; code?: number; reason?: string; action?: string };
  const { title = describeForeignResponse(status), code = -32000 } = problem;
  const error = errorIn(text) ?? { code, message: title, data: problem };
  const reason = reasonOf(error) ?? 'proxy';
  return new ProxyError(withAdviceInMessage(error).message, { code: error.code, reason, status });
}

function unreachable({ message }: Error): ProxyError {
  return new ProxyError(`the proxy cannot reach the gateway, and the request was not sent: ${message}`);
}

function lost({ message }: Error): ProxyError {
  return new ProxyError(
    `the proxy got no response from the gateway (${message}). The request may have been executed. ${BEFORE_REPEATING}`,
  );
}
