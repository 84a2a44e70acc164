import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { type IssuersFileEntry, issuersVersion } from '@quorum-operator/common/contracts/issuers-file.ts';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { collect } from '../../base/body.ts';
import { FollowedIssuers, type FollowOptions } from './followed-issuers.ts';

const issuer = 'https://login.example';

async function makeKey(kid: string) {
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const sign = (aud: string) =>
    new SignJWT({ iss: issuer, aud, sub: kid })
      .setProtectedHeader({ alg: 'ES256', kid })
      .setExpirationTime('1h')
      .sign(privateKey);
  const jwk = { ...(await exportJWK(publicKey)), kty: 'EC' as const, kid };
  return { jwk, token: await sign('gateway'), forOthers: await sign('others') };
}
const [first, second] = [await makeKey('first'), await makeKey('second')];
type Key = typeof first;

const entry = (keys: Key[], fetched = true): IssuersFileEntry => ({
  issuer,
  audience: 'gateway',
  jwks: { keys: keys.map(({ jwk }) => jwk) },
  fetched,
});

/** By default a token waits longer than any test, so an unexpected wait fails the test. */
function follow(initial: IssuersFileEntry | undefined, options: Partial<FollowOptions> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-issuers-'));
  const file = join(folder, 'issuers.json');
  const write = (...issuers: IssuersFileEntry[]) => {
    writeFileSync(file, JSON.stringify({ issuers }));
    return issuersVersion(JSON.stringify({ issuers }));
  };
  if (initial) write(initial);
  const all = { pollMs: 5, waitMs: 3_600_000, ...options };
  const verifier = new FollowedIssuers([entry([first])], file, pino({ level: 'silent' }), all);
  onTestFinished(() => {
    verifier.close();
    rmSync(folder, { recursive: true });
  });
  return { verifier, write, file };
}

test('requests a fetch for a token with an unknown key, and accepts the token when the key arrives', async () => {
  const { verifier, write } = follow(entry([first]));
  const waiting = verifier.verify(second.token);
  expect(verifier.status().wanted).toEqual([issuer]);
  const version = write(entry([first, second]));
  expect(await waiting).toMatchObject({ subject: 'second' });
  expect(verifier.status()).toEqual({ version, wanted: [] });
});

test('refuses a token whose key does not arrive in time, and accepts it once the key is there', async () => {
  const { verifier, write } = follow(entry([first]), { waitMs: 10 });
  await expect(verifier.verify(second.token)).rejects.toMatchObject({ httpStatus: 401 });
  expect(verifier.status().wanted).toEqual([issuer]);
  write(entry([second]));
  verifier.reload();
  expect(await verifier.verify(second.token)).toMatchObject({ subject: 'second' });
});

test('limits the number of waiting requests, and serves known keys meanwhile', async () => {
  const { verifier, write } = follow(entry([first]), { maxWaiting: 1 });
  const waiting = verifier.verify(second.token);
  await expect(verifier.verify(second.token)).rejects.toMatchObject({ httpStatus: 503, data: { retryable: true } });
  expect(await verifier.verify(first.token)).toMatchObject({ subject: 'first' });
  write(entry([second]));
  await waiting;
});

test.each([
  ['of an issuer with static keys', entry([first], false), second.token],
  ['for another audience', entry([first]), second.forOthers],
])('refuses a token %s without waiting or requesting a fetch', async (_, initial, token) => {
  const { verifier } = follow(initial);
  await expect(verifier.verify(token)).rejects.toMatchObject({ httpStatus: 401 });
  expect(verifier.status().wanted).toEqual([]);
});

test('refuses a cached token as soon as its key is removed', async () => {
  const { verifier, write } = follow(entry([first]));
  await verifier.verify(first.token);
  write(entry([second]));
  await expect.poll(() => verifier.cached(first.token)).toBeUndefined();
  await expect(verifier.verify(first.token)).rejects.toMatchObject({ httpStatus: 401 });
});

test('keeps the issuers when the file is invalid or missing', async () => {
  const { verifier, file } = follow(entry([second]));
  for (const damage of [() => writeFileSync(file, '{"issuers":'), () => rmSync(file)]) {
    damage();
    verifier.reload();
    expect(verifier.issuers).toEqual([entry([second])]);
  }
});

test('does not trust the keys in door.json while the issuers file is missing', async () => {
  await expect(follow(undefined).verifier.verify(first.token)).rejects.toMatchObject({
    data: { reason: 'invalid_token' },
    message: expect.stringContaining('not configured'),
  });
});

test('fails to read the body of a client that disconnected while its token waited', async () => {
  await expect(collect(new PassThrough().destroy(), 1)).rejects.toThrow('aborted');
});
