/**
 * Access tokens: JWTs of the issuers in the configuration, signed with ES256, RS256 or EdDSA. Keys come with the
 * configuration (inline JWKS); the door never fetches one.
 */
import { hash } from 'node:crypto';
import type { DoorConfig } from '@quorum-operator/common/contracts/door-config.ts';
import { createLocalJWKSet, decodeJwt, errors, type JSONWebKeySet, type JWTPayload, jwtVerify } from 'jose';
import { badToken, RpcError } from '../../base/errors.ts';
import { type Identity, identityKey } from '../../base/identity.ts';
import { scopesOf } from '../../base/scopes.ts';

const ALGORITHMS = ['ES256', 'RS256', 'EdDSA'];
const CLOCK_TOLERANCE_SECONDS = 5;
const MAX_TOKEN_LENGTH = 8192;

/** What a token says of itself. Anybody can write that. */
interface Claim {
  /** See identityKey. */
  user: string;
  /** A good token of this user was here before. */
  isKnown: boolean;
}

interface Issuer {
  issuer: string;
  audience: string;
  keys: ReturnType<typeof createLocalJWKSet>;
}

export class TokenVerifier {
  readonly #issuers: Issuer[];
  readonly #now: () => number;
  readonly #maxCached: number;
  /** Verified tokens by their sha256, in order of last use. The token itself is not kept. */
  readonly #verified = new Map<string, Identity>();
  /** Users of good tokens, in order of their last new one. */
  readonly #users = new Set<string>();

  /** @param options.now milliseconds since 1970 */
  constructor(issuers: DoorConfig['issuers'], options: { now?: () => number; maxCached?: number } = {}) {
    this.#issuers = issuers.map(({ issuer, audience, jwks }) => ({
      issuer,
      audience,
      keys: createLocalJWKSet(jwks as JSONWebKeySet),
    }));
    this.#now = options.now ?? Date.now;
    this.#maxCached = options.maxCached ?? 4096;
  }

  /** Who a token stands for if it was verified before and has not ended; costs one sha256. */
  cached(token: string): Identity | undefined {
    const key = hash('sha256', token, 'base64');
    const identity = this.#verified.get(key);
    if (identity === undefined) return undefined;
    const ended = identity.expiresAt <= this.#now();
    // each move leaves garbage that only a full collection finds: none before there is anything to forget soon
    if (ended || this.#verified.size > this.#maxCached / 2) this.#verified.delete(key);
    if (ended) return undefined;
    this.#verified.set(key, identity);
    return identity;
  }

  /** Whose a token says it is; undefined when it cannot be good. No signature is verified. */
  claim(token: string): Claim | undefined {
    if (token.length > MAX_TOKEN_LENGTH) return undefined;
    let claims: JWTPayload;
    try {
      claims = decodeJwt(token);
    } catch {
      return undefined;
    }
    const { iss, aud, sub, exp } = claims;
    const isOurs = this.#issuers.some(({ issuer, audience }) => issuer === iss && [aud].flat().includes(audience));
    if (!isOurs || typeof sub !== 'string' || !(Number(exp) * 1000 > this.#now())) return undefined;
    const user = identityKey({ issuer: iss as string, subject: sub });
    return { user, isKnown: this.#users.has(user) };
  }

  /** @throws RpcError -32001 that says what is wrong with the token and never repeats it */
  async verify(token: string): Promise<Identity> {
    const known = this.cached(token);
    if (known !== undefined) return known;
    if (token.length > MAX_TOKEN_LENGTH) throw badToken('it is too long', 'Use a token of at most 8 KiB.');
    const claims = await this.#verifyWith(this.#candidates(token), token);
    const identity: Identity = {
      kind: 'token',
      issuer: claims.iss as string,
      subject: claims.sub as string,
      scopes: scopesOf(claims),
      roles: rolesOf(claims),
      expiresAt: (claims.exp as number) * 1000,
    };
    if (identity.expiresAt > this.#now()) this.#remember(hash('sha256', token, 'base64'), identity);
    return identity;
  }

  /** The configured issuers that the token says it is from. */
  #candidates(token: string): Issuer[] {
    let issuer: unknown;
    try {
      issuer = decodeJwt(token).iss;
    } catch {
      throw badToken('it is not a JWT', 'Send a signed JWT (three parts joined by dots).');
    }
    const candidates = this.#issuers.filter((known) => known.issuer === issuer);
    if (candidates.length === 0) {
      throw badToken(
        'its issuer is not known here',
        'Add the issuer to spec.rpc.issuers, or use a token of a known one.',
      );
    }
    return candidates;
  }

  async #verifyWith(candidates: Issuer[], token: string): Promise<JWTPayload> {
    let last: unknown;
    for (const candidate of candidates) {
      try {
        const { payload } = await jwtVerify(token, candidate.keys, {
          algorithms: ALGORITHMS,
          issuer: candidate.issuer,
          audience: candidate.audience,
          clockTolerance: CLOCK_TOLERANCE_SECONDS,
          requiredClaims: ['iss', 'aud', 'exp', 'sub'],
          currentDate: new Date(this.#now()),
        });
        if (typeof payload.sub !== 'string' || payload.sub === '') {
          throw badToken('its claim "sub" is empty', 'Use a token that names its user.');
        }
        return payload;
      } catch (error) {
        last = error;
      }
    }
    throw last instanceof RpcError ? last : refusal(last);
  }

  #remember(key: string, identity: Identity): void {
    this.#verified.set(key, identity);
    const user = identityKey(identity);
    this.#users.delete(user);
    this.#users.add(user);
    for (const remembered of [this.#verified, this.#users]) {
      const [oldest] = remembered.keys();
      if (remembered.size > this.#maxCached) remembered.delete(oldest!);
    }
  }
}

const MAX_ROLES = 64;

/** The claim `roles`, an array of strings. */
function rolesOf({ roles }: JWTPayload): string[] {
  if (!Array.isArray(roles)) return [];
  return roles.filter((role) => typeof role === 'string').slice(0, MAX_ROLES);
}

function refusal(error: unknown): RpcError {
  const another = 'Get a new token from your issuer.';
  if (error instanceof errors.JWTExpired) return badToken('it has expired', another);
  if (error instanceof errors.JWTClaimValidationFailed) {
    if (error.reason === 'missing') return badToken(`its claim "${error.claim}" is missing`, another);
    if (error.claim === 'aud') return badToken('it is for another audience', "Ask for this organization's audience.");
    if (error.claim === 'nbf') return badToken('it is not valid yet (nbf)', 'Wait, or set the clocks right.');
    return badToken(`its claim "${error.claim}" is not acceptable`, another);
  }
  if (error instanceof errors.JOSEAlgNotAllowed) {
    return badToken('its algorithm is not allowed', `Sign tokens with one of ${ALGORITHMS.join(', ')}.`);
  }
  if (error instanceof errors.JWKSNoMatchingKey || error instanceof errors.JWKSMultipleMatchingKeys) {
    return badToken('no key of its issuer fits', "Add the issuer's current keys (with kid) to its JWKS.");
  }
  if (error instanceof errors.JWSSignatureVerificationFailed) return badToken('its signature is wrong', another);
  return badToken('it cannot be verified', another);
}

/** The token of an Authorization header, undefined when there is none of the kind Bearer. */
export function bearer(authorization: string | undefined): string | undefined {
  const match = authorization === undefined ? null : /^Bearer +([^\s]+) *$/i.exec(authorization);
  return match?.[1];
}
