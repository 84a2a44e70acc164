import { hash } from 'node:crypto';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { type Dispatcher, EnvHttpProxyAgent, request } from 'undici';
import type { ReadClient } from '../../domain/deps.ts';
import { type IssuerSpec, readConfigMapText } from '../../domain/gateway/issuers.ts';
import type { Jwks } from '../../domain/gateway/jwks.ts';
import { allowedUrl, discoveryUrl, displayUrl, FetchError, jwksUriOf, signatureKeysOf } from './documents.ts';
import type { Keys } from './key-sources.ts';

/** Total timeout of one fetch, including discovery and redirects. */
const TIMEOUT_MS = 10_000;
const MAX_RESPONSE_BYTES = 256 * 1024;
const MAX_REDIRECTS = 3;
const REDIRECTS = new Set([301, 302, 303, 307, 308]);

export interface HttpsOptions {
  readonly allowedHosts: readonly string[];
  /** CA bundle in PEM format. Replaces the public CAs. */
  readonly ca?: string | undefined;
  readonly timeoutMs?: number;
}

/** @throws FetchError, or an error of the Kubernetes client */
export async function fetchKeys(
  client: ReadClient,
  namespace: string,
  spec: IssuerSpec,
  allowedHosts: readonly string[],
): Promise<Keys> {
  if (spec.kubernetes) return { jwks: await fetchClusterKeys(client, spec.issuer), keySource: keySourceOf(spec) };
  const reference = spec.caConfigMapRef;
  const ca = reference && (await readConfigMapText(client, namespace, reference))?.trim();
  if (reference && !ca?.includes('-----BEGIN CERTIFICATE-----')) {
    throw new FetchError(
      `ConfigMap ${reference.name}, key ${reference.key}, is missing or contains no PEM certificate`,
    );
  }
  return { jwks: await fetchOverHttps(spec, { allowedHosts, ca }), keySource: keySourceOf(spec, ca) };
}

/** Identifies where an issuer's keys are fetched. Administrators confirm this source instead of the keys. */
export function keySourceOf(spec: IssuerSpec, ca?: string): Keys['keySource'] {
  if (spec.kubernetes) return { from: 'kubernetes' };
  const url = spec.jwksUri ?? discoveryUrl(spec.issuer);
  return { from: displayUrl(new URL(url)), sha256: hash('sha256', JSON.stringify([url, ca])) };
}

/** Ignores the document's `jwks_uri`, so the operator's credentials go to the API server only. */
async function fetchClusterKeys(client: ReadClient, issuer: string): Promise<Jwks> {
  const call = { method: 'GET', signal: AbortSignal.timeout(TIMEOUT_MS) } as const;
  jwksUriOf(await client.send({ ...call, path: '/.well-known/openid-configuration' }), issuer);
  return signatureKeysOf(await client.send({ ...call, path: '/openid/v1/jwks', accept: 'application/jwk-set+json' }));
}

/** Uses HTTPS_PROXY and NO_PROXY. Throws FetchError. */
export async function fetchOverHttps(
  { issuer, jwksUri }: Pick<IssuerSpec, 'issuer' | 'jwksUri'>,
  { allowedHosts, ca, timeoutMs = TIMEOUT_MS }: HttpsOptions,
): Promise<Jwks> {
  const tls = { ca, timeout: timeoutMs };
  const dispatcher = new EnvHttpProxyAgent({ connect: tls, requestTls: tls, maxResponseSize: MAX_RESPONSE_BYTES });
  const signal = AbortSignal.timeout(timeoutMs);
  // A request that is still connecting ignores its abort signal.
  signal.addEventListener('abort', () => void dispatcher.destroy().catch(() => undefined));
  const get = (url: string) => getJson(url, allowedHosts, dispatcher, signal);
  try {
    return signatureKeysOf(await get(jwksUri ?? jwksUriOf(await get(discoveryUrl(issuer)), issuer)));
  } finally {
    await dispatcher.destroy();
  }
}

async function getJson(
  first: string,
  allowedHosts: readonly string[],
  dispatcher: Dispatcher,
  signal: AbortSignal,
): Promise<unknown> {
  const headers = { accept: 'application/json, application/jwk-set+json', 'user-agent': 'quorum-operator' };
  let url = allowedUrl(first, allowedHosts);
  try {
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects += 1) {
      const response = await request(url, { dispatcher, signal, headers });
      if (response.statusCode === 200) return await response.body.json();
      await response.body.dump();
      const { location } = response.headers;
      if (!REDIRECTS.has(response.statusCode) || typeof location !== 'string') {
        throw new FetchError(`${displayUrl(url)} returned HTTP status ${response.statusCode}`);
      }
      url = allowedUrl(location, allowedHosts, url);
    }
    throw new FetchError(`${displayUrl(new URL(first))} redirects more than ${MAX_REDIRECTS} times`);
  } catch (error) {
    if (error instanceof FetchError) throw error;
    throw new FetchError(`${displayUrl(url)} ${explain(error, signal.aborted)}`, { cause: error });
  }
}

/** Describes a fetch error. Never quotes the response, or an address that changes between attempts. */
function explain(error: unknown, timedOut: boolean): string {
  const { code = (error as Error).name } = error as NodeJS.ErrnoException;
  if (timedOut || code === 'UND_ERR_CONNECT_TIMEOUT') {
    return "did not respond in time. Check the operator's NetworkPolicy and proxy settings";
  }
  if (error instanceof SyntaxError) return 'did not return JSON';
  if (code === 'UND_ERR_RES_EXCEEDED_MAX_SIZE') return `returned more than ${MAX_RESPONSE_BYTES / 1024} KiB`;
  if (/CERT|UNABLE_TO_VERIFY/.test(code)) {
    return `has a certificate that cannot be verified (${code}). For a private CA, set caConfigMapRef`;
  }
  if (/^Proxy response/.test(messageOf(error))) return `was refused by the proxy: ${messageOf(error)}`;
  return `cannot be reached (${code})`;
}
