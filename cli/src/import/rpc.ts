import { parseJson } from '@quorum-operator/common/base/json.ts';
import { z } from 'zod';
import { readResponse, sendRequest } from '../base/http.ts';
import { proxyFor, TunnelError } from '../base/outbound.ts';

export interface RpcEndpoint {
  /** Print only the origin. Any other part can contain credentials. */
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  /** CA certificate in PEM. */
  readonly ca?: Buffer | undefined;
}

/** `reason` is printable. `message` comes from the server and can echo credentials. */
export type RpcResponse = { readonly result: unknown } | { readonly reason: string; readonly message?: string };

const TIMEOUT_SECONDS = 60;
const MAX_RESPONSE_BYTES = 64 * 1024 * 1024;

const reply = z.object({
  result: z.unknown().optional(),
  error: z.object({ code: z.number(), message: z.string() }).nullish(),
});

/**
 * Sends one JSON-RPC call. Redirects are not followed, so the headers reach no other host.
 * @throws Error when the server cannot be reached or is overloaded
 */
export async function call(endpoint: RpcEndpoint, method: string, params: readonly unknown[]): Promise<RpcResponse> {
  const proxy = proxyFor(endpoint.url);
  const where = `${endpoint.url.origin}${proxy ? ` through proxy ${proxy.host}` : ''}`;
  const signal = AbortSignal.timeout(TIMEOUT_SECONDS * 1000);
  const { status, body } = await post(
    endpoint,
    JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
    signal,
  ).catch((error: NodeJS.ErrnoException) => {
    if (error instanceof TunnelError) throw error;
    const cause = signal.aborted ? `timeout after ${TIMEOUT_SECONDS} s` : (error.code ?? error.message);
    const hint = /CERT|SIGNATURE/.test(cause) ? "the server's certificate and --ca-file" : 'the --rpc URL';
    throw new Error(`${method} at ${where} failed (${cause}); check ${hint}`);
  });
  if (status === 407) throw new Error(`${where} returned HTTP 407. Put the proxy's user and password in HTTP_PROXY`);
  if (status === 429 || status >= 500) throw new Error(`${where} returned HTTP ${status}. Try again`);
  if (status === 401 || status === 403)
    return {
      reason: `HTTP ${status}; give --token-file or --header-file, or check geth's --http.vhosts${proxy ? ' and NO_PROXY' : ''}`,
    };
  if (status !== 200) return { reason: `HTTP ${status}` };
  const { data } = reply.safeParse(parseJson(body));
  if (data === undefined) return { reason: 'the response is not JSON-RPC' };
  const { result, error } = data;
  return error ? { reason: `JSON-RPC error ${error.code}`, message: error.message } : { result };
}

async function post(
  { url, headers, ca }: RpcEndpoint,
  body: string,
  signal: AbortSignal,
): Promise<{ status: number; body: string }> {
  const response = await sendRequest(url, { method: 'POST', headers, body, signal, ...(ca && { ca }) });
  try {
    return { status: response.statusCode!, body: await readResponse(response, MAX_RESPONSE_BYTES) };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EMSGSIZE') return { status: 413, body: '' };
    throw error;
  }
}
