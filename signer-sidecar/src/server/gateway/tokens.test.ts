import { generateKeyPairSync } from 'node:crypto';
import { exportJWK, exportSPKI, generateKeyPair, SignJWT, UnsecuredJWT } from 'jose';
import { beforeAll, describe, expect, test } from 'vitest';
import { RpcError } from '../../base/errors.ts';
import { bearer, TokenVerifier } from './tokens.ts';

const now = 1_800_000_000_000;
const seconds = now / 1000;
const issuer = 'https://login.alpha.example';
const audience = 'quorum-operator:demo:alpha';

type Keys = Awaited<ReturnType<typeof generateKeyPair>>;
let alpha: Keys;
let bravo: Keys;
let rsa: Keys;
let eddsa: Keys;
let verifier: TokenVerifier;

const claims = { iss: issuer, aud: audience, sub: 'alice', exp: seconds + 60, scope: 'rpc://eth_*' };

async function token(changes: Record<string, unknown> = {}, keys = alpha, header: Record<string, string> = {}) {
  const payload = Object.fromEntries(
    Object.entries({ ...claims, ...changes }).filter(([, value]) => value !== undefined),
  );
  return new SignJWT(payload).setProtectedHeader({ alg: 'ES256', kid: 'a', ...header }).sign(keys.privateKey);
}

async function publicJwk(keys: Keys, kid: string, alg: string) {
  return { ...(await exportJWK(keys.publicKey)), kid, alg } as { kty: 'EC'; kid: string; alg: string };
}

beforeAll(async () => {
  [alpha, bravo, rsa, eddsa] = await Promise.all([
    generateKeyPair('ES256', { extractable: true }),
    generateKeyPair('ES256', { extractable: true }),
    generateKeyPair('RS256', { extractable: true }),
    generateKeyPair('EdDSA', { extractable: true }),
  ]);
  verifier = new TokenVerifier(
    [
      {
        issuer,
        audience,
        jwks: {
          keys: [
            await publicJwk(alpha, 'a', 'ES256'),
            await publicJwk(rsa, 'r', 'RS256'),
            await publicJwk(eddsa, 'e', 'EdDSA'),
          ],
        },
      },
      { issuer: 'https://login.bravo.example', audience, jwks: { keys: [await publicJwk(bravo, 'a', 'ES256')] } },
    ],
    { now: () => now },
  );
});

const refusal = async (text: string | Promise<string>): Promise<string> => {
  try {
    await verifier.verify(await text);
  } catch (error) {
    expect(error).toBeInstanceOf(RpcError);
    expect((error as RpcError).code).toBe(-32001);
    expect((error as RpcError).httpStatus).toBe(401);
    expect((error as RpcError).data.action).not.toBe('');
    return (error as RpcError).message;
  }
  return 'accepted';
};

describe('token verification', () => {
  test('accepts valid ES256, RS256 and EdDSA tokens', async () => {
    const identity = await verifier.verify(await token());
    expect(identity).toMatchObject({ kind: 'token', issuer, subject: 'alice', expiresAt: now + 60_000 });
    expect(identity.scopes.allows('eth_call')).toBe(true);
    expect(await refusal(token({}, rsa, { alg: 'RS256', kid: 'r' }))).toBe('accepted');
    expect(await refusal(token({}, eddsa, { alg: 'EdDSA', kid: 'e' }))).toBe('accepted');
    expect(await refusal(token({ aud: ['x', audience] }))).toBe('accepted');
  });

  test('refuses alg none, with or without a signature part', async () => {
    const none = new UnsecuredJWT(claims).encode();
    expect(await refusal(none)).toContain('algorithm');
    expect(await refusal(`${none}AAAA`)).not.toBe('accepted');
  });

  test("refuses HS256 with the issuer's public key as the secret", async () => {
    const secret = new TextEncoder().encode(await exportSPKI(alpha.publicKey));
    const forged = await new SignJWT(claims).setProtectedHeader({ alg: 'HS256', kid: 'a' }).sign(secret);
    expect(await refusal(forged)).toContain('algorithm');
  });

  test.each([
    [{ aud: 'quorum-operator:demo:bravo' }, 'another audience'],
    [{ aud: undefined }, '"aud" is missing'],
    [{ iss: 'https://evil.example' }, 'issuer is not configured'],
    [{ iss: undefined }, 'issuer is not configured'],
    [{ exp: seconds - 6 }, 'has expired'],
    [{ exp: undefined }, '"exp" is missing'],
    [{ exp: 'tomorrow' }, '"exp" is not acceptable'],
    [{ nbf: seconds + 6 }, 'not valid yet'],
    [{ sub: undefined }, '"sub" is missing'],
    [{ sub: '' }, '"sub" is empty'],
  ])('refuses the claims %j: %s', async (changes, message) => {
    expect(await refusal(token(changes as Record<string, unknown>))).toContain(message);
  });

  test('tolerates five seconds of clock skew', async () => {
    expect(await refusal(token({ exp: seconds - 4 }))).toBe('accepted');
    expect(await refusal(token({ nbf: seconds + 5 }))).toBe('accepted');
  });

  test("refuses a token signed with another issuer's key", async () => {
    expect(await refusal(token({}, bravo))).toContain('signature');
    expect(await refusal(token({ iss: 'https://login.bravo.example' }, alpha))).toContain('signature');
  });

  test('refuses an unknown key, a changed payload and malformed tokens', async () => {
    expect(await refusal(token({}, bravo, { kid: 'z' }))).toContain('no key');
    const [header, , signature] = (await token()).split('.');
    const payload = Buffer.from(JSON.stringify({ ...claims, sub: 'root' })).toString('base64url');
    expect(await refusal(`${header}.${payload}.${signature}`)).toContain('signature');
    for (const garbage of ['', 'x', 'a.b.c', 'a.b.c.d.e', '.'.repeat(5000), 'x'.repeat(100_000)]) {
      expect(await refusal(garbage)).not.toBe('accepted');
    }
  });

  test('caches only valid tokens, until they expire and up to the size limit', async () => {
    let clock = now;
    const keys = [await publicJwk(alpha, 'a', 'ES256')];
    const small = new TokenVerifier([{ issuer, audience, jwks: { keys } }], { now: () => clock, maxCached: 2 });
    const [one, two, three] = await Promise.all([token({ jti: '1' }), token({ jti: '2' }), token({ jti: '3' })]);
    for (const text of [one, two, three]) await small.verify(text);
    expect(small.cached(one)).toBeUndefined();
    expect(small.cached(three)).toBeDefined();
    clock += 60_000;
    expect(small.cached(three)).toBeUndefined();
    await expect(small.verify(await token({ aud: 'x', exp: seconds + 600 }))).rejects.toThrow('audience');
    expect(small.cached(await token({ aud: 'x', exp: seconds + 600 }))).toBeUndefined();
  });
});

describe('issuer keys', () => {
  const verifierOf = (...keys: object[]) =>
    new TokenVerifier([{ issuer, audience, jwks: { keys } }], { now: () => now });
  const rsaPair = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const rsaJwk = { ...rsaPair.publicKey.export({ format: 'jwk' }), kid: 'a' };
  const signed = (alg: string) => new SignJWT(claims).setProtectedHeader({ alg, kid: 'a' }).sign(rsaPair.privateKey);

  test.each(['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'])(
    'verifies %s with a key that has or lacks alg',
    async (alg) => {
      for (const key of [rsaJwk, { ...rsaJwk, alg }]) {
        expect((await verifierOf(key).verify(await signed(alg))).subject).toBe('alice');
      }
    },
  );

  test.each(['ES384', 'ES512', 'Ed25519'])('verifies %s with a key that lacks alg', async (alg) => {
    const keys = await generateKeyPair(alg);
    const one = verifierOf({ ...(await exportJWK(keys.publicKey)), kid: 'a' });
    expect((await one.verify(await token({}, keys, { alg }))).subject).toBe('alice');
  });

  test.each([{ alg: 'RS256' }, { use: 'enc' }, { alg: 'RSA-OAEP' }, { key_ops: ['encrypt'] }])(
    'skips a key with %j for a PS256 token, and uses the matching key',
    async (members) => {
      const [other, text] = [{ ...rsaJwk, ...members }, await signed('PS256')];
      await expect(verifierOf(other).verify(text)).rejects.toThrow('no key');
      expect((await verifierOf(other, { kty: 'AKP' }, rsaJwk).verify(text)).subject).toBe('alice');
    },
  );

  test('accepts a token without kid while the issuer publishes two keys', async () => {
    const both = verifierOf(await publicJwk(bravo, 'b', 'ES256'), await publicJwk(alpha, 'a', 'ES256'));
    const text = await new SignJWT(claims).setProtectedHeader({ alg: 'ES256' }).sign(alpha.privateKey);
    expect((await both.verify(text)).subject).toBe('alice');
  });

  test('withdraws the cached tokens of a removed key and keeps the others', async () => {
    const [old, next] = [await publicJwk(alpha, 'a', 'ES256'), await publicJwk(bravo, 'b', 'ES256')];
    const [byOld, byNext] = [await token(), await token({}, bravo, { kid: 'b' })];
    const rotating = verifierOf(old, next);
    const [first, second] = [await rotating.verify(byOld), await rotating.verify(byNext)];
    rotating.replaceIssuers([{ issuer, audience, jwks: { keys: [{ ...next }] } }]);
    expect([first.withdrawn?.aborted, second.withdrawn?.aborted]).toEqual([true, false]);
    expect(rotating.cached(byNext)).toBe(second);
    await expect(rotating.verify(byOld)).rejects.toThrow('no key');
  });

  test('refuses a token whose key is removed during verification', async () => {
    const rotating = verifierOf(await publicJwk(alpha, 'a', 'ES256'));
    const verifying = rotating.verify(await token());
    rotating.replaceIssuers([{ issuer, audience, jwks: { keys: [] } }]);
    await expect(verifying).rejects.toThrow('no key');
  });

  test("removes a deleted grant's scopes from a cached token", async () => {
    const plain = { issuer, audience, jwks: { keys: [await publicJwk(alpha, 'a', 'ES256')] } };
    const [changing, text] = [verifierOf(), await token()];
    changing.replaceIssuers([{ ...plain, grants: [{ subjects: ['alice'], scopes: ['signer:admin'] }] }]);
    expect((await changing.verify(text)).scopes.has('signer:admin')).toBe(true);
    changing.replaceIssuers([plain]);
    expect((await changing.verify(text)).scopes.has('signer:admin')).toBe(false);
  });
});

test('accepts 200 long group names, and refuses a token over 32 KiB', async () => {
  const roles = Array.from({ length: 200 }, (_, index) => `${index}`.padEnd(100, 'x'));
  expect((await verifier.verify(await token({ roles }))).roles).toEqual(roles);
  expect(await refusal(token({ roles: [...roles, ...roles] }))).toContain('too long');
});

test('evicts large tokens by total length before the entry limit is reached', async () => {
  const padding = 'x'.repeat(24_000);
  const texts = await Promise.all(Array.from({ length: 270 }, (_, jti) => token({ padding, jti: `${jti}` })));
  for (const text of texts) await verifier.verify(text);
  expect(verifier.cached(texts[0]!)).toBeUndefined();
  expect(verifier.cached(texts.at(-1)!)).toBeDefined();
});

test.each([
  ['Bearer abc', 'abc'],
  ['bearer  abc ', 'abc'],
  ['Basic abc', undefined],
  ['Bearer', undefined],
  ['Bearer a b', undefined],
  [undefined, undefined],
])('parses the Authorization header %s', (header, expected) => {
  expect(bearer(header)).toBe(expected);
});
