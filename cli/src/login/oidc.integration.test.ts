/** e2e/src/identity/device-login.integration.test.ts logs in at a real provider. */
import { expect, onTestFinished, test } from 'vitest';
import { unsignedToken } from '../../test/proxy/clients.ts';
import { DEVICE, type StandInProvider, type Step, startStandInProvider } from '../../test/proxy/stand-in-provider.ts';
import { deviceLogin, UNCLEAR_MS } from './oidc.ts';

const SOON = { timeout: 20_000 };
const PENDING: Step = [400, { error: 'authorization_pending' }];
const CODE: Step = [200, { ...DEVICE, verification_uri: 'https://login.test/device' }];
/** The provider's Nth token expires after N hours. */
const token = (number: number): string => unsignedToken(number * 3600);

async function setUp(next: Partial<StandInProvider['next']> = {}, waits = false) {
  let issued = 0;
  const provider = await startStandInProvider(() => token(++issued));
  Object.assign(provider.next, next);
  const lines: string[] = [];
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const clock = {
    ms: 0,
    delays: [] as number[],
    /** While set, a login does not poll. */
    held: undefined as Promise<void> | undefined,
    now: () => clock.ms,
    async sleep(ms: number): Promise<void> {
      await clock.held;
      clock.delays.push(ms / 1000);
      clock.ms += ms;
    },
  };
  const settings = { issuer: provider.issuer, clientId: 'kubectl', scope: 'openid offline_access', parameters: {} };
  return {
    provider,
    clock,
    lines,
    codes: () => lines.filter((line) => line.includes('confirm the code')).length,
    forms: (kind: string) => provider.requests.filter((request) => request.kind === kind).map(({ form }) => form),
    logIn: () => deviceLogin(settings, { log: (line) => lines.push(line), signal: stop.signal, waits, clock }),
  };
}

async function loggedIn(refresh: Step[], waits = false) {
  const rig = await setUp({ refresh }, waits);
  const next = await rig.logIn();
  expect(await next()).toBe(token(1));
  return { ...rig, next };
}

const OUTAGES: [string, Step][] = [
  ['503', [503, '<h1>Service Unavailable</h1>']],
  ['503 with an OAuth error', [503, { error: 'invalid_request' }]],
  ['429 with an OAuth error', [429, { error: 'too_many_requests' }]],
  ['temporarily_unavailable', [400, { error: 'temporarily_unavailable' }]],
  ['a dropped connection', 'drop'],
  ['a truncated response', 'cut'],
];
const UNCLEAR: [string, Step][] = [
  ["Dex's 500", [500, { error: 'invalid_request' }]],
  ['server_error', [400, { error: 'server_error' }]],
  ["an ingress's 404", [404, 'default backend']],
  ['a maintenance page', [200, '<h1>Back soon</h1>']],
];

test.each<[string, Step]>([
  ['invalid_grant', [400, { error: 'invalid_grant' }]],
  ["Dex's invalid_request", [400, { error: 'invalid_request' }]],
  ["Entra's interaction_required", [400, { error: 'interaction_required' }]],
  ['an unknown error', [403, { error: 'mfa_required' }]],
  ['a challenge', [401, { error: 'invalid_client' }, { 'www-authenticate': 'Basic realm="login"' }]],
  ['a response without a JWT', [200, { token_type: 'Bearer', access_token: 'opaque' }]],
])('logs in again after a refresh gets %s', async (_, step) => {
  const { next, codes, forms } = await loggedIn([step]);
  await expect(next()).rejects.toThrow(/login has expired/);
  await expect.poll(() => next().catch(() => undefined), SOON).toBe(token(2));
  expect([codes(), forms('refresh').length]).toEqual([2, 1]);
  expect(await next()).toBe(token(3));
});

test.each(OUTAGES)('keeps the refresh token through %s, however long it lasts', async (_, step) => {
  const { next, clock, forms } = await loggedIn([step, step]);
  await expect(next()).rejects.toThrow(/login at .* failed/);
  clock.ms += 10 * UNCLEAR_MS;
  await expect(next()).rejects.toThrow(/login at .* failed/);
  expect([await next(), forms('device').length]).toEqual([token(2), 1]);
});

test.each(UNCLEAR)('offers a login only after a minute of %s', async (_, step) => {
  const { next, clock, forms } = await loggedIn(Array(1000).fill(step));
  await expect(next()).rejects.toThrow(/login at .* failed/);
  clock.ms += UNCLEAR_MS - 1;
  await expect(next()).rejects.toThrow(/login at .* failed/);
  expect(forms('device')).toHaveLength(1);
  clock.ms += 1;
  await expect(next()).rejects.toThrow(/login has expired/);
  await expect.poll(() => next().catch(() => undefined), SOON).toBe(token(2));
});

test('uses the refresh token again if the provider recovers during the offered login', async () => {
  const { next, clock, codes } = await loggedIn([UNCLEAR[0]![1], UNCLEAR[0]![1]]);
  clock.held = new Promise(() => {});
  await expect(next()).rejects.toThrow(/HTTP 500/);
  clock.ms += UNCLEAR_MS;
  await expect(next()).rejects.toThrow(/login has expired/);
  await expect.poll(codes, SOON).toBe(2);
  expect(await next()).toBe(token(2));
});

test('makes a command wait for a new login, but only when its token has expired', async () => {
  const { next, clock, codes } = await loggedIn([[400, { error: 'invalid_request' }]], true);
  expect([await next(), codes()]).toEqual([token(1), 1]);
  clock.ms = 3_600_000;
  expect([await next(), codes()]).toEqual([token(2), 2]);
});

test.each([...OUTAGES, ...UNCLEAR])('completes a login with the same code after %s', async (_, step) => {
  const { logIn, codes, clock } = await setUp({ device: [CODE], poll: [PENDING, step, step, step, PENDING] });
  expect([await (await logIn())(), codes()]).toEqual([token(1), 1]);
  expect(clock.delays).toEqual([5, 5, 10, 20, 30, 5]);
});

test.each(OUTAGES)('repeats discovery and the request for a code after %s', async (name, step) => {
  const discovery = name === 'temporarily_unavailable' ? [] : [step];
  const { logIn } = await setUp({ discovery, device: [step] });
  expect(await (await logIn())()).toBe(token(1));
});

test('keeps the interval of slow_down through an outage, and honours Retry-After', async () => {
  const poll: Step[] = [[400, { error: 'slow_down' }], [503, '', { 'retry-after': '45' }], PENDING];
  const { logIn, clock } = await setUp({ device: [CODE], poll });
  await logIn();
  expect(clock.delays).toEqual([5, 10, 45, 10]);
});

test.each<[string, Partial<StandInProvider['next']>, RegExp]>([
  ['the user declines', { poll: [[400, { error: 'access_denied' }]] }, /access_denied/],
  ['an outage outlasts the code', { device: [CODE], poll: Array(100).fill('drop') }, /code expired/],
  ['discovery stays unavailable', { discovery: Array(5).fill([503, '']) }, /discovery failed.*503/],
  ['the issuer is wrong', { discovery: [[404, '']] }, /discovery failed.*404/],
])('ends a login when %s', async (_, next, problem) => {
  await expect((await setUp(next)).logIn()).rejects.toThrow(problem);
});

test("logs in with Google's field name, scopes and statuses", async () => {
  const { logIn, lines, forms } = await setUp({
    device: [
      [400, { error: 'invalid_scope' }],
      [200, { ...DEVICE, verification_url: 'https://www.google.com/device' }],
    ],
    poll: [
      [428, { error: 'authorization_pending' }],
      [403, { error: 'slow_down' }],
    ],
  });
  expect(await (await logIn())()).toBe(token(1));
  expect(lines).toEqual([expect.stringContaining('open https://www.google.com/device ')]);
  expect(forms('device').map(({ scope }) => scope)).toEqual(['openid offline_access', 'openid']);
});

test('uses the ID token if the access token has three parts but is no JWT', async () => {
  const { provider, logIn } = await setUp();
  const claims = { iss: provider.issuer, aud: 'kubectl', sub: 'alice', iat: 0, exp: 2 ** 32 };
  const parts = [{ alg: 'RS256' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'));
  const idToken = `${parts.join('.')}.c2ln`;
  provider.next.poll.push([200, { token_type: 'Bearer', access_token: 'ya29.c.opaque', id_token: idToken }]);
  expect(await (await logIn())()).toBe(idToken);
});
