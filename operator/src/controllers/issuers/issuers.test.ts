import { issuer as issuerSchema } from '@quorum-operator/common/api/issuer.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { describe, expect, test, vi } from 'vitest';
import { issuerFinding, withIssuerKeysCondition } from '../../domain/gateway/issuer-status.ts';
import { type IssuerReading, readSuppliedKeys } from '../../domain/gateway/issuers.ts';
import { issuersSecret, type StoredIssuers, storedIssuers } from '../../domain/gateway/issuers-secret.ts';
import type { Jwks } from '../../domain/gateway/jwks.ts';
import { fetchEvents, nextIssuers } from './decide.ts';
import { allowedUrl, discoveryUrl, HostNotAllowedError, jwksUriOf, signatureKeysOf } from './documents.ts';
import { KeySources, type KeysResult } from './key-sources.ts';
import { removedUsersOfNode, removedUsersOfSigner } from './removed-users.ts';

const issuer = 'https://login.example';
const key = (kid: string) => ({ kty: 'EC' as const, crv: 'P-256', kid, x: 'AA', y: 'AA' });
const set = (...kids: string[]): Jwks => ({ keys: kids.map(key) });

test.each([
  [{}, 'one source'],
  [{ discovery: {}, jwksUri: `${issuer}/keys` }, 'one source'],
  [{ jwksUri: 'http://login.example/keys' }, 'pattern'],
  [{ issuer: 'http://login.example', discovery: {} }, 'https://'],
  [{ kubernetes: {}, caConfigMapRef: { name: 'ca' } }, 'caConfigMapRef'],
])('an issuer with %j is refused', (fields, message) => {
  expect(issuerSchema.safeParse({ issuer, ...fields }).error?.message).toContain(message);
});

describe('allowed hosts', () => {
  const hosts = ['Login.example', 'keys.example:8443', '*.tenants.example', 'explicit.example:443', '[2001:db8::1]'];

  test.each([
    'https://login.example/keys',
    'https://LOGIN.example:443/keys',
    'https://keys.example:8443/',
    'https://a.b.tenants.example/',
    'https://explicit.example/',
    'https://[2001:db8::1]/',
  ])('include %s', (url) => expect(allowedUrl(url, hosts)).toEqual(new URL(url)));

  test.each([
    'https://login.example:8443/',
    'https://keys.example/',
    'https://sub.login.example/',
    'https://login.example.other.example/',
    'https://tenants.example/',
    'https://othertenants.example/',
    'https://a.tenants.example:8443/',
    'https://other.example/login.example',
    'https://other.example\\@login.example/',
  ])('exclude %s', (url) => expect(() => allowedUrl(url, hosts)).toThrow(HostNotAllowedError));

  test('allows no host by default', () => expect(() => allowedUrl(issuer, [])).toThrow('issuerKeys.allowedHosts'));

  test.each([
    ['http://login.example/', /https.* http$/],
    ['https://user:secret@login.example/', /^(?!.*(user|secret)).*https:\/\/login.example\/.*credentials/],
    ['/keys', 'invalid URL'],
  ])('reject the invalid URL %s', (url, message) => expect(() => allowedUrl(url, hosts)).toThrow(message));
});

describe('discovery', () => {
  test.each([issuer, `${issuer}/`])('discovers %s at the well-known path below the issuer', (name) => {
    expect(discoveryUrl(name)).toBe(`${issuer}/.well-known/openid-configuration`);
  });

  test("refuses another issuer's document and names that issuer", () => {
    expect(() => jwksUriOf({ issuer: `${issuer}/`, jwks_uri: 'x' }, issuer)).toThrow(`"${issuer}/"`);
    expect(() => jwksUriOf(null, issuer)).toThrow(/issuer.*jwks_uri/);
  });
});

describe('a fetched JWK Set', () => {
  test('keeps only the public signature keys, in a stable order', () => {
    const unusable = [{ ...key('e'), use: 'enc' }, { ...key('p'), d: 'AA' }, { kty: 'oct', k: 'AA' }, { kty: 'AKP' }];
    const keys = [{ ...key('b'), x5c: ['MII'] }, null, { ...key('n'), kid: 5 }, ...unusable, key('a')];
    expect(signatureKeysOf({ keys })).toEqual(set('a', 'b'));
  });

  test.each([
    [[], 'no "keys" array'],
    [{ keys: [] }, 'RSA'],
    [set(...Array.from({ length: 1_000 }, (_, index) => `key-number-${index}`)), '56 KiB'],
  ])('refuses an unusable JWK Set (%#)', (document, message) => {
    expect(() => signatureKeysOf(document)).toThrow(message);
  });
});

test.each([
  ['a BOM and CRLF', { data: { 'jwks.json': `\uFEFF${JSON.stringify(set('a'))}\r\n` } }],
  [
    'UTF-16',
    { binaryData: { 'jwks.json': Buffer.from(`\uFEFF${JSON.stringify(set('a'))}`, 'utf16le').toString('base64') } },
  ],
])('keys are read from a ConfigMap created from a file with %s', async (_, configMap) => {
  const client = { get: async () => configMap } as unknown as KubeClient;
  const spec = issuerSchema.parse({ issuer, jwksConfigMapRef: { name: 'keys' } });
  expect(await readSuppliedKeys(client, 'demo', spec)).toEqual({ kind: 'ok', jwks: set('a') });
});

describe('a key source', () => {
  test('reads the source once per interval for any number of callers, and sooner after a failure', async () => {
    let now = 0;
    const sources = new KeySources(() => now);
    const read = vi.fn(async () => ({ jwks: set('a') }));
    const readsAt = async (time: number, everyMs: number) => {
      now = time;
      await Promise.all([1, 2, 3].map(() => sources.get('one', everyMs, read)));
      return read.mock.calls.length;
    };
    expect([await readsAt(0, 60_000), await readsAt(4_999, 5_000), await readsAt(20_000, 60_000)]).toEqual([1, 1, 1]);
    read.mockRejectedValue(new Error('down'));
    expect([await readsAt(20_001, 5_000), await readsAt(35_000, 60_000), await readsAt(35_001, 60_000)]).toEqual([
      2, 2, 3,
    ]);
  });

  test('does not block its caller or start a second read while a read hangs', async () => {
    const sources = new KeySources(() => 0, 1);
    const response = Promise.withResolvers<{ jwks: Jwks }>();
    const read = vi.fn(() => response.promise);
    expect(await sources.get('one', 0, read)).toBeUndefined();
    expect(await sources.get('one', 0, read)).toBeUndefined();
    response.resolve({ jwks: set('a') });
    expect(await sources.get('one', 0, read)).toEqual({ kind: 'ok', jwks: set('a') });
    expect(read).toHaveBeenCalledOnce();
  });
});

describe('the issuers Secret', () => {
  const empty: StoredIssuers = { issuers: [], origins: [], fetches: [] };
  const spec = issuerSchema.parse({ issuer, discovery: {}, rolePrefix: 'sso:' });
  const next = (stored: StoredIssuers, result: KeysResult | undefined) =>
    nextIssuers([{ spec, audience: 'a', field: 'f', result }], stored);
  const good = next(empty, { kind: 'ok', jwks: set('a', 'b') });
  const failure: KeysResult = { kind: 'failed', error: new Error('down') };

  test("holds each issuer's settings and keys, and reads back unchanged", () => {
    expect(good.issuers).toEqual([{ issuer, audience: 'a', rolePrefix: 'sso:', jwks: set('a', 'b'), fetched: true }]);
    const owner = { apiVersion: 'v1', kind: 'X', metadata: { name: 'x', namespace: 'n', uid: 'u' } };
    expect(storedIssuers(issuersSecret(owner, {}, good))).toEqual(good);
  });

  test.each([undefined, { from: 'https://editor.example/keys' }])(
    'keeps the source %j of stored keys until a fetch replaces them',
    (keySource) => {
      const edited = next(good, { kind: 'ok', jwks: set('editor'), keySource });
      for (const result of [failure, undefined]) expect(next(edited, result).origins).toEqual([{ issuer, keySource }]);
      const fetched = { kind: 'ok', jwks: set('a'), keySource: { from: 'discovery' } } as const;
      expect(next(edited, fetched).origins).toEqual([{ issuer, keySource: { from: 'discovery' } }]);
    },
  );

  test('keeps the last good keys while a fetch fails or is in progress', () => {
    expect(next(good, failure).issuers).toEqual(good.issuers);
    expect(next(good, undefined)).toEqual(good);
  });

  test('drops a key that the issuer has removed, and an issuer that the user has removed', () => {
    expect(next(good, { kind: 'ok', jwks: set('b') }).issuers[0]!.jwks).toEqual(set('b'));
    expect(nextIssuers([], good)).toEqual(empty);
  });

  test('causes one event per change', () => {
    const failed = next(good, failure);
    expect(fetchEvents(good, failed)).toMatchObject([{ type: 'Warning', reason: 'JwksFetchFailed' }]);
    expect(fetchEvents(failed, next(failed, failure))).toEqual([]);
    expect(fetchEvents(failed, good)).toMatchObject([{ type: 'Normal', message: expect.stringContaining('a, b') }]);
  });
});

test.each([
  ['ok', undefined, undefined, undefined],
  ['ok', 'JwksFetched', 'True', undefined],
  ['ok', 'JwksFetchFailed', 'False', undefined],
  ['ok', 'JwksHostNotAllowed', 'False', undefined],
  ['unfetched', 'JwksFetchFailed', 'False', 'waiting'],
  ['unfetched', 'JwksHostNotAllowed', 'False', 'stalled'],
] as const)('keys %s after %s give IssuerKeysReady %s and finding %s', (kind, reason, status, finding) => {
  const fetch = reason && { fetch: { issuer, reason, message: 'why' } };
  const issuers: IssuerReading[] = [{ issuer, audience: 'a', field: 'f', keys: { kind, jwks: set('a') }, ...fetch }];
  const [condition] = withIssuerKeysCondition([], issuers, 1, new Date(0));
  expect([condition?.status, condition?.reason, issuerFinding(issuers)?.kind]).toEqual([status, reason, finding]);
});

describe('disabled users', () => {
  const list = (...disabled: string[]) => ({ disabled, deleted: [] });
  const tooMany = list(...Array.from({ length: 30_001 }, (_, index) => String(index)));

  test.each([
    ['are unknown until a pod reports them', [], undefined, null],
    ['stay while no pod reports them', [], list('a'), list('a')],
    ['are those of any pod', [list('c', 'b'), list('b')], list('a'), list('b', 'c')],
    ['are unknown if they do not fit into the Secret', [tooMany], list('a'), null],
  ])('of a signer %s', (_, reports, stored, expected) => {
    expect(removedUsersOfSigner(reports, stored)).toEqual(expected);
  });

  test.each([
    ["are its Deployment's", {}, 'Deployment', list('new'), list('new')],
    ['are unknown until its Deployment has a Secret', {}, 'Deployment', undefined, null],
    ['stay when its signer moves into the pod', {}, 'Sidecar', undefined, list('old')],
    ['stay when its signer is deleted', {}, undefined, undefined, list('old')],
    ['are none without signerRef', undefined, undefined, undefined, undefined],
  ])('of a node %s', (_, signerRef, placement, ofSigner, expected) => {
    const [node, signer] = [{ spec: { signerRef } }, placement && { spec: { placement } }] as [never, never];
    expect(removedUsersOfNode(node, signer, ofSigner, list('old'))).toEqual(expected);
  });
});
