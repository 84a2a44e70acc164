import { type ClientRequest, request as httpRequest, type IncomingMessage } from 'node:http';
import { Agent, request as httpsRequest } from 'node:https';
import { createInterface } from 'node:readline';
import { parse } from 'yaml';
import type { Credential } from './certificates.ts';

export interface RestOptions {
  server: string;
  ca?: string;
  user?: Credential;
}

export interface Reply {
  status: number;
  text: string;
  // biome-ignore lint/suspicious/noExplicitAny: raw JSON of any resource
  json(): any;
}

/**
 * Minimal API client for bringing up a cluster. It uses only node:https, so that long-lived cluster programs such as
 * the volume provisioner start quickly and need no dependencies.
 */
export class Rest {
  readonly #options: RestOptions;
  readonly #agent: Agent | undefined;

  constructor(options: RestOptions) {
    this.#options = options;
    if (options.server.startsWith('https:')) {
      this.#agent = new Agent({
        keepAlive: true,
        ca: options.ca,
        cert: options.user?.certificate,
        key: options.user?.key,
      });
    }
  }

  /** Resolves for any HTTP status. Rejects only on a broken connection or after `timeoutMs` (default 10 s). */
  request(
    method: string,
    path: string,
    options: { body?: unknown; contentType?: string; timeoutMs?: number } = {},
  ): Promise<Reply> {
    return new Promise((resolve, reject) => {
      const request = this.#open(method, path, options.contentType, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('error', reject);
        response.on('end', () => {
          const text = Buffer.concat(chunks).toString();
          resolve({ status: response.statusCode ?? 0, text, json: () => JSON.parse(text) });
        });
      });
      const milliseconds = options.timeoutMs ?? 10_000;
      request.setTimeout(milliseconds, () => request.destroy(new Error(`no answer within ${milliseconds} ms`)));
      request.on('error', reject);
      request.end(options.body === undefined ? undefined : JSON.stringify(options.body));
    });
  }

  /** Applies one object server-side at its path. Throws with the API server's message on refusal. */
  async apply(path: string, object: object): Promise<void> {
    const query = 'fieldManager=quorum-operator-cluster&force=true';
    const reply = await this.request('PATCH', `${path}?${query}`, {
      body: object,
      contentType: 'application/apply-patch+yaml',
    });
    if (reply.status >= 300) throw new Error(`apply ${path}: ${reply.status} ${reply.text.slice(0, 500)}`);
  }

  /** Reads one watch stream until the server or `signal` closes it. Each line is an event `{type, object}`. */
  watch(
    path: string,
    // biome-ignore lint/suspicious/noExplicitAny: raw JSON of any resource
    onEvent: (event: { type: string; object: any }) => void,
    signal?: AbortSignal,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const request = this.#open('GET', path, undefined, (response) => {
        if (response.statusCode !== 200) {
          response.resume();
          reject(new Error(`watch ${path}: status ${response.statusCode}`));
          return;
        }
        const lines = createInterface({ input: response });
        lines.on('line', (line) => onEvent(JSON.parse(line)));
        // readline re-emits its input's errors, and an unhandled error would crash the process.
        lines.on('error', reject);
        lines.on('close', resolve);
      });
      request.on('error', reject);
      signal?.addEventListener('abort', () => request.destroy(), { once: true });
      request.end();
    });
  }

  close(): void {
    this.#agent?.destroy();
  }

  #open(
    method: string,
    path: string,
    contentType: string | undefined,
    onResponse: (response: IncomingMessage) => void,
  ): ClientRequest {
    const headers = { accept: 'application/json', 'content-type': contentType ?? 'application/json' };
    const options = { method, headers, agent: this.#agent };
    const url = new URL(path, this.#options.server);
    return (this.#agent ? httpsRequest : httpRequest)(url, options, onResponse);
  }
}

/** Creates a client from a kubeconfig's text, as its first user, which must have a client certificate. */
export function restOf(kubeconfig: string): Rest {
  const config = parse(kubeconfig);
  const text = (base64: string) => Buffer.from(base64, 'base64').toString();
  return new Rest({
    server: config.clusters[0].cluster.server,
    ca: text(config.clusters[0].cluster['certificate-authority-data']),
    user: {
      certificate: text(config.users[0].user['client-certificate-data']),
      key: text(config.users[0].user['client-key-data']),
    },
  });
}
