import { type Jwks, keyProblem } from '../../domain/gateway/jwks.ts';

/** Sixteen issuers with keys of this size fit into one Secret. */
const MAX_KEYS_BYTES = 56 * 1024;
/** JWK members needed to verify a signature. Omits certificate chains (`x5c`), the bulk of a provider's JWK Set. */
const KEPT_MEMBERS = ['kty', 'kid', 'use', 'key_ops', 'alg', 'crv', 'x', 'y', 'n', 'e'];

/** A failed fetch. The message is for the resource's status. */
export class FetchError extends Error {
  override name = 'FetchError';
}

export class HostNotAllowedError extends FetchError {
  override name = 'HostNotAllowedError';
}

/** Formats a URL for messages. Omits the query, which may hold a credential or change with each redirect. */
export const displayUrl = (url: URL): string => `${url.origin}${url.pathname}`.slice(0, 256);

/**
 * @param allowedHosts `host` (port 443), `host:port`, or `*.domain` for all of its subdomains
 * @param base base for the relative URL of a redirect
 * @throws FetchError unless the URL is HTTPS on an allowed host
 */
export function allowedUrl(text: string, allowedHosts: readonly string[], base?: URL): URL {
  const url = URL.parse(text, base?.href);
  if (url === null) throw new FetchError('the issuer returned an invalid URL');
  if (url.protocol !== 'https:')
    throw new FetchError(`the URL must use https, not ${url.protocol.slice(0, 16).replace(/:$/, '')}`);
  if (url.username || url.password) throw new FetchError(`the URL for ${displayUrl(url)} must not contain credentials`);
  // URL.host is in lower case and has no default port.
  const isAllowed = allowedHosts
    .map((host) => host.toLowerCase().replace(/:443$/, ''))
    .some((host) => (host.startsWith('*.') ? url.host.endsWith(host.slice(1)) : url.host === host));
  if (isAllowed) return url;
  throw new HostNotAllowedError(
    `host ${url.host.slice(0, 260)} is not allowed. Ask the cluster administrator to add it to the Helm value issuerKeys.allowedHosts`,
  );
}

/** OpenID Connect Discovery 1.0, section 4.1. */
export const discoveryUrl = (issuer: string): string => `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;

/** @throws FetchError if the document is another issuer's (OpenID Connect Discovery 1.0, section 4.3) */
export function jwksUriOf(document: unknown, issuer: string): string {
  const { issuer: named, jwks_uri: uri } = (document ?? {}) as Record<string, unknown>;
  if (typeof named !== 'string' || typeof uri !== 'string') {
    throw new FetchError('the discovery document is missing issuer or jwks_uri');
  }
  if (named === issuer) return uri;
  throw new FetchError(
    `the discovery document is for issuer ${JSON.stringify(named.slice(0, 512))}. Set issuer to exactly the iss claim of the tokens`,
  );
}

/**
 * Returns the public signature keys of a JWK Set in a stable order. Other entries are skipped, per RFC 7517, section 5.
 * @throws FetchError if no key is left, or if the keys are too large
 */
export function signatureKeysOf(document: unknown): Jwks {
  const entries = (document as { keys?: unknown } | null)?.keys;
  if (!Array.isArray(entries)) throw new FetchError('the response is not a JWK Set: it has no "keys" array');
  const texts = entries
    .filter((key) => keyProblem(key) === undefined && (key.use ?? 'sig') === 'sig')
    .map((key) => JSON.stringify(key, KEPT_MEMBERS));
  if (texts.length === 0) throw new FetchError('the JWK Set has no public signature key of type RSA, EC or OKP');
  if (Buffer.byteLength(texts.join()) > MAX_KEYS_BYTES) {
    throw new FetchError(
      `the signature keys are larger than ${MAX_KEYS_BYTES / 1024} KiB. Remove old keys at the issuer`,
    );
  }
  return { keys: texts.sort().map((text) => JSON.parse(text)) };
}
