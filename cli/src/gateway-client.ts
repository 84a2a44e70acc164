import { type Agent, request } from 'node:https';
import { type Address, directAgent } from './route/agent.ts';

export type GatewayClientOptions = { readonly token: string } & (
  | { readonly url: string; readonly agent: Agent }
  | (Address & { readonly ca: string })
);

export class GatewayError extends Error {
  override name = 'GatewayError';
  readonly reason: string;

  constructor(status: number, { title, action, reason }: { title?: string; action?: string; reason?: string }) {
    super(
      `the gateway rejected the request (${status}): ${[title, action].filter((part) => part !== undefined).join('. ')}`,
    );
    this.reason = reason ?? '';
  }
}

/** REST client for a signing gateway. */
export class GatewayClient {
  readonly #options: GatewayClientOptions;
  readonly #agent: Agent;

  constructor(options: GatewayClientOptions) {
    this.#options = options;
    this.#agent = 'agent' in options ? options.agent : directAgent(options);
  }

  /** @throws GatewayError, or Error when the gateway cannot be reached or trusted */
  call<T>(method: string, path: string, body?: object, headers: Record<string, string> = {}): Promise<T> {
    const { url, token } = this.#options;
    const text = body === undefined ? undefined : JSON.stringify(body);
    return new Promise((resolve, reject) => {
      let connected = false;
      const outgoing = request(
        new URL(path, url),
        {
          method,
          agent: this.#agent,
          headers: {
            authorization: `Bearer ${token}`,
            ...(text === undefined
              ? {}
              : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) }),
            ...headers,
          },
        },
        async (response) => {
          try {
            const chunks: Buffer[] = [];
            for await (const chunk of response) chunks.push(chunk as Buffer);
            const responseText = Buffer.concat(chunks).toString('utf8');
            const value = responseText === '' ? undefined : JSON.parse(responseText);
            if (response.statusCode! >= 400) reject(new GatewayError(response.statusCode!, value ?? {}));
            else resolve(value as T);
          } catch (error) {
            reject(error);
          }
        },
      );
      outgoing.on('socket', () => {
        connected = true;
      });
      outgoing.setTimeout(30_000, () => outgoing.destroy(new Error('timed out after 30 s')));
      outgoing.on('error', (error) => reject(connected ? interrupted(url, error) : error));
      outgoing.end(text);
    });
  }
}

/** Wraps a failure on an established connection. The agent explains connection failures. */
function interrupted(url: string, error: Error): Error {
  return new Error(`the request to ${url} got no response and may have been executed: ${error.message}`, {
    cause: error,
  });
}
