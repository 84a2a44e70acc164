/** Verifies access tokens: JWTs of the configured issuers. The operator supplies their keys; the gateway never fetches one. */
import { hash } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { type TokenRules, tokenRulesOf } from '@quorum-operator/common/api/token-rules.ts';
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import {
  createLocalJWKSet,
  decodeJwt,
  decodeProtectedHeader,
  errors,
  type JWK,
  type JWTPayload,
  jwtVerify,
} from 'jose';
import { badToken, type RpcError } from '../../base/errors.ts';
import { type Identity, identityKey } from '../../base/identity.ts';
import { isForAudience, subjectOf, userOf } from './claims.ts';

/** Every asymmetric signature algorithm of RFC 7518, RFC 8037 and RFC 9864 that providers offer. */
const ALGORITHMS = 'RS256 RS384 RS512 PS256 PS384 PS512 ES256 ES384 ES512 EdDSA Ed25519'.split(' ');
const CLOCK_TOLERANCE_SECONDS = 5;
/** Room for 200 group IDs (11 KiB), and for 200 group names of 100 characters. */
export const MAX_TOKEN_LENGTH = 32 * 1024;
/** A token without `kid` matches several keys in a rotation. Capped, because any client can trigger the attempts. */
const MAX_KEYS_TRIED = 4;
/** A cached identity holds its token's roles, so the cache is bounded by the length of the tokens too. */
const MAX_CACHED_LENGTH = 8 * 1024 * 1024;

export interface TokenIssuer extends TokenRules {
  issuer: string;
  audience: string;
  jwks: { keys: readonly object[] };
}

/** The unverified user that a token claims to be. */
interface Claim {
  /** See `identityKey`. */
  user: string;
  /** Whether a valid token of this user was verified before. */
  isKnown: boolean;
}

interface TrustedKey {
  issuer: TokenIssuer;
  kid: string | undefined;
  /** Refuses a token whose algorithm does not fit the key's `kty`, `crv`, `alg`, `use` or `key_ops`. */
  select: ReturnType<typeof createLocalJWKSet>;
  trust: AbortController;
}

export class TokenVerifier {
  #issuers: readonly TokenIssuer[] = [];
  /** Keyed by a hash of the key and its issuer's rules. */
  #keys = new Map<string, TrustedKey>();
  readonly #now: () => number;
  readonly #maxCached: number;
  /** Verified tokens by their sha256, in order of last use. The token itself is not kept. */
  readonly #verified = new Map<string, { identity: Identity; length: number }>();
  #cachedLength = 0;
  /** Users of verified tokens, ordered by their latest new token. */
  readonly #users: BoundedMap<string, true>;

  /** @param options.now returns the Unix time in milliseconds */
  constructor(issuers: readonly TokenIssuer[], options: { now?: () => number; maxCached?: number } = {}) {
    this.#now = options.now ?? Date.now;
    this.#maxCached = options.maxCached ?? 4096;
    this.#users = new BoundedMap(this.#maxCached);
    this.replaceIssuers(issuers);
  }

  /** Withdraws an identity if its verifying key is gone or its issuer's rules changed. Others stay cached. */
  replaceIssuers(issuers: readonly TokenIssuer[]): void {
    const keys = new Map<string, TrustedKey>();
    for (const issuer of issuers) {
      const rules = hash('sha256', sortedJson([issuer.issuer, issuer.audience, tokenRulesOf(issuer)]));
      for (const jwk of issuer.jwks.keys) {
        const id = hash('sha256', rules + sortedJson(jwk));
        keys.set(id, this.#keys.get(id) ?? trustedKey(issuer, jwk));
      }
    }
    const removed = [...this.#keys].filter(([id]) => !keys.has(id));
    this.#issuers = issuers;
    this.#keys = keys;
    for (const [, { trust }] of removed) trust.abort();
  }

  /** Returns the identity of an already verified, unexpired token. Costs one SHA-256. */
  cached(token: string): Identity | undefined {
    const key = hash('sha256', token, 'base64');
    const entry = this.#verified.get(key);
    if (entry === undefined) return undefined;
    const { identity } = entry;
    if (identity.expiresAt <= this.#now() || identity.withdrawn?.aborted) {
      this.#forget(key);
      return undefined;
    }
    // Reordering leaves garbage that only a full collection frees, so skip it until the cache is half full.
    if (this.#verified.size > this.#maxCached / 2 || this.#cachedLength > MAX_CACHED_LENGTH / 2) {
      this.#verified.delete(key);
      this.#verified.set(key, entry);
    }
    return identity;
  }

  /** Returns a token's claimed user without verifying the signature, or undefined if the token cannot be valid. */
  claim(token: string): Claim | undefined {
    const claims = token.length > MAX_TOKEN_LENGTH ? undefined : decoded(token)?.claims;
    if (claims === undefined || !(Number(claims.exp) * 1000 > this.#now())) return undefined;
    const known = this.#issuers.find((issuer) => issuer.issuer === claims.iss && isForAudience(claims, issuer));
    const subject = known && subjectOf(claims, known);
    if (known === undefined || subject === undefined) return undefined;
    const user = identityKey({ issuer: known.issuer, subject });
    return { user, isKnown: this.#users.has(user) };
  }

  /** @throws RpcError -32001 that explains the problem and never contains the token */
  async verify(token: string): Promise<Identity> {
    if (token.length > MAX_TOKEN_LENGTH) {
      const action = `Use a token of at most ${MAX_TOKEN_LENGTH / 1024} KiB. Configure the issuer to include fewer groups or claims.`;
      throw badToken('it is too long', action);
    }
    const known = this.cached(token);
    if (known !== undefined) return known;
    const { claims, key } = await this.#verifyWith(this.#candidates(token), token);
    // The issuers were replaced during the verification.
    if (key.trust.signal.aborted) return this.verify(token);
    const client = claims.azp ?? claims.client_id ?? claims.appid ?? claims.cid;
    const identity: Identity = {
      kind: 'token',
      issuer: key.issuer.issuer,
      ...userOf(claims, key.issuer),
      ...(typeof client === 'string' && { client }),
      expiresAt: (claims.exp as number) * 1000,
      withdrawn: key.trust.signal,
    };
    if (identity.expiresAt > this.#now()) this.#remember(token, identity);
    return identity;
  }

  #candidates(token: string): TrustedKey[] {
    const parts = decoded(token);
    if (parts === undefined) throw badToken('it is not a JWT', 'Send a signed JWT (three parts joined by dots).');
    const { header, claims } = parts;
    const named = this.#issuers.filter(({ issuer }) => issuer === claims.iss);
    if (named.length === 0) {
      throw badToken(
        'its issuer is not configured',
        'Add the issuer to spec.issuers of the HsmSigner or spec.rpc.issuers of the QuorumNode, or use a token from a configured issuer.',
      );
    }
    if (!ALGORITHMS.includes(header.alg as string)) {
      throw badToken('its algorithm is not allowed', `Sign tokens with one of ${ALGORITHMS.join(', ')}.`);
    }
    // A configuration may list one issuer once per audience.
    const { issuer, audience } = named.find((entry) => isForAudience(claims, entry)) ?? named[0]!;
    return [...this.#keys.values()].filter(
      (key) =>
        key.issuer.issuer === issuer &&
        key.issuer.audience === audience &&
        (header.kid === undefined || header.kid === key.kid),
    );
  }

  async #verifyWith(candidates: TrustedKey[], token: string): Promise<{ claims: JWTPayload; key: TrustedKey }> {
    const failures: unknown[] = [];
    for (const key of candidates) {
      try {
        const { payload } = await jwtVerify(token, key.select, {
          algorithms: ALGORITHMS,
          clockTolerance: CLOCK_TOLERANCE_SECONDS,
          requiredClaims: ['exp'],
          currentDate: new Date(this.#now()),
        });
        return { claims: payload, key };
      } catch (error) {
        if (error instanceof errors.JWKSNoMatchingKey) continue;
        // Claims are checked after the signature, so this was the right key.
        if (error instanceof errors.JWTExpired || error instanceof errors.JWTClaimValidationFailed)
          throw refusal(error);
        if (failures.push(error) === MAX_KEYS_TRIED) break;
      }
    }
    if (failures.length > 0) throw refusal(failures[0]);
    throw badToken('no key of its issuer matches', "Add the issuer's current keys (with kid) to its JWKS.");
  }

  #remember(token: string, identity: Identity): void {
    const key = hash('sha256', token, 'base64');
    this.#forget(key);
    this.#verified.set(key, { identity, length: token.length });
    this.#cachedLength += token.length;
    for (const oldest of this.#verified.keys()) {
      if (this.#verified.size <= this.#maxCached && this.#cachedLength <= MAX_CACHED_LENGTH) break;
      this.#forget(oldest);
    }
    this.#users.set(identityKey(identity), true);
  }

  #forget(key: string): void {
    this.#cachedLength -= this.#verified.get(key)?.length ?? 0;
    this.#verified.delete(key);
  }
}

function trustedKey(issuer: TokenIssuer, jwk: JWK): TrustedKey {
  const trust = new AbortController();
  // One listener per open WebSocket.
  setMaxListeners(0, trust.signal);
  return { issuer, kid: jwk.kid, select: createLocalJWKSet({ keys: [jwk] }), trust };
}

function decoded(token: string): { header: { alg?: unknown; kid?: unknown }; claims: JWTPayload } | undefined {
  try {
    return { header: decodeProtectedHeader(token), claims: decodeJwt(token) };
  } catch {
    return undefined;
  }
}

function refusal(error: unknown): RpcError {
  const another = 'Get a new token from your issuer.';
  if (error instanceof errors.JWTExpired) return badToken('it has expired', another);
  if (error instanceof errors.JWTClaimValidationFailed) {
    if (error.reason === 'missing') return badToken(`its claim "${error.claim}" is missing`, another);
    if (error.claim === 'nbf')
      return badToken('it is not valid yet (nbf)', 'Wait, or synchronize the clocks of the issuer and the cluster.');
    return badToken(`its claim "${error.claim}" is not acceptable`, another);
  }
  if (error instanceof errors.JWSSignatureVerificationFailed) return badToken('its signature is wrong', another);
  return badToken('it cannot be verified', another);
}

export function bearer(authorization: string | undefined): string | undefined {
  const match = authorization === undefined ? null : /^Bearer +([^\s]+) *$/i.exec(authorization);
  return match?.[1];
}
