import type { IncomingHttpHeaders } from 'node:http';
import { type ConnectionOptions, TLSSocket } from 'node:tls';
import { buildConnector, Client, type Dispatcher, request } from 'undici';
import { withTimeout } from './timeout.ts';

export interface HttpRequest {
  /** Defaults to POST with a body, and to GET without. */
  readonly method?: string | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | Buffer | undefined;
  /** Limit for the whole exchange, so that a server cannot trickle its response forever. */
  readonly timeoutMs: number;
  /** A shorter limit for connecting and for each silence after that, precise to about a second. */
  readonly silenceMs?: number | undefined;
  /** Limit for the response body. Defaults to 1 MiB. */
  readonly maxBytes?: number | undefined;
  /** Options of a connection for this request alone. */
  readonly connect?: ConnectionOptions & { readonly socketPath?: string; readonly localAddress?: string };
  /** Receives the server's certificate in DER after the handshake, even if the request then fails. */
  readonly onCertificate?: (certificate: Buffer) => void;
  /** The caller's connection pool, which replaces `connect` and `onCertificate`. */
  readonly dispatcher?: Dispatcher | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/**
 * Sends one request and reads the response, whatever its status. Follows no redirects and uses no proxy.
 * @throws Error with the `code` of the socket, of TLS or of undici; ETIMEDOUT after `timeoutMs`; EMSGSIZE above `maxBytes`
 */
export async function httpRequest(url: string | URL, options: HttpRequest): Promise<HttpResponse> {
  const { body, method = body === undefined ? 'GET' : 'POST', headers, timeoutMs, silenceMs = 0 } = options;
  const finished = new AbortController();
  const { signal } = finished;
  const dispatcher = options.dispatcher ?? singleConnection(new URL(url).origin, options, signal);
  const limits = { signal, headersTimeout: silenceMs, bodyTimeout: silenceMs };
  const exchange = request(url, { dispatcher, method, headers, body, ...limits }).then(async (response) => ({
    status: response.statusCode,
    headers: response.headers,
    text: await readText(response.body, options.maxBytes ?? 2 ** 20),
  }));
  try {
    return await withTimeout(exchange, timeoutMs);
  } finally {
    if (dispatcher !== options.dispatcher) void dispatcher.destroy();
    finished.abort();
  }
}

/** The socket gets the signal because undici cannot abort a connection that is still being opened. */
function singleConnection(origin: string, options: HttpRequest, signal: AbortSignal): Client {
  const { connect, onCertificate, silenceMs: timeout = 0 } = options;
  const open = buildConnector({ ...connect, signal, timeout, allowH2: false } as buildConnector.BuildOptions);
  return new Client(origin, {
    pipelining: 0,
    connect: (target, done) =>
      open(
        { ...target, servername: connect?.servername ?? target.servername, localAddress: connect?.localAddress },
        (...result) => {
          const certificate = result[1] instanceof TLSSocket ? result[1].getPeerCertificate().raw : undefined;
          if (certificate) onCertificate?.(certificate);
          done(...result);
        },
      ),
  });
}

/**
 * Reads a body as UTF-8, and then overwrites its buffers, which can hold a key.
 * @throws Error with the code EMSGSIZE above `maxBytes`, after destroying the stream
 */
export async function readText(body: AsyncIterable<Buffer>, maxBytes: number): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of body) {
    size += chunk.length;
    if (size > maxBytes) throw Object.assign(new Error('the response is too large'), { code: 'EMSGSIZE' });
    chunks.push(chunk);
  }
  const whole = Buffer.concat(chunks);
  const text = whole.toString('utf8');
  for (const buffer of [whole, ...chunks]) buffer.fill(0);
  return text;
}
