import { Agent, request } from 'node:https';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { makeIssuer, post, rpc, TestPki, testConfig } from '../../../test/gateway/gateway-fixture.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

const log = pino({ level: 'silent' });
let pki: TestPki;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;
let gateway: RunningGateway;

const realNow = performance.now.bind(performance);
let aheadMs = 0;
let stoppedAt: number | undefined;

/** Freezes the gateway's monotonic clock until the test ends. Returns a function that advances it. */
function stopClock(): (ms: number) => void {
  stoppedAt = Math.ceil(performance.now());
  onTestFinished(() => {
    aheadMs = Math.max(aheadMs, stoppedAt! - realNow());
    stoppedAt = undefined;
  });
  return (ms) => {
    stoppedAt! += ms;
  };
}

beforeAll(async () => {
  vi.spyOn(performance, 'now').mockImplementation(() => stoppedAt ?? realNow() + aheadMs);
  [pki, issuer] = await Promise.all([TestPki.create(), makeIssuer()]);
  gateway = await startGateway(testConfig(pki, { issuers: issuer.config }), log);
});
afterAll(async () => {
  await gateway?.stop();
  pki?.remove();
  vi.restoreAllMocks();
});

function send(localAddress: string, token?: string, agent?: Agent): Promise<number | 'dropped'> {
  return new Promise((resolve) => {
    const outgoing = request(
      {
        host: '127.0.0.1',
        localAddress,
        port: gateway.ports.door,
        servername: 'localhost',
        ca: pki.organization.certificatePem,
        method: 'POST',
        agent: agent ?? false,
        headers: { 'content-type': 'application/json', ...(token ? { authorization: `Bearer ${token}` } : {}) },
      },
      (response) => {
        response.resume();
        resolve(response.statusCode!);
      },
    );
    outgoing.on('error', () => resolve('dropped'));
    outgoing.end(JSON.stringify(rpc('eth_accounts')));
  });
}

/** Sends requests until one is dropped. Reuses one connection, because handshakes would be too slow on a busy host. */
async function flood(address: string, times: number): Promise<(number | 'dropped')[]> {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const statuses: (number | 'dropped')[] = [];
  while (statuses.length < times && statuses.at(-1) !== 'dropped') statuses.push(await send(address, undefined, agent));
  agent.destroy();
  return statuses;
}

/** Runs `work` while `address` keeps exceeding its rate limit. */
async function flooded(address: string, token: string | undefined, work: () => Promise<void>): Promise<void> {
  const agent = new Agent({ keepAlive: true, maxSockets: 8 });
  let [refused, ended] = [0, false];
  const senders = Array.from({ length: 8 }, async () => {
    while (!ended) if ((await send(address, token, agent)) === 429) refused += 1;
  });
  await until(() => refused > 20);
  const before = refused;
  await work();
  ended = true;
  await Promise.all(senders);
  agent.destroy();
  expect(refused).toBeGreaterThan(before);
}

test('refuses, rate-limits and then drops a flooding address, and serves other addresses', async () => {
  const advance = stopClock();
  const statuses = await flood('127.0.5.1', 1_000);
  expect(statuses[0]).toBe(401);
  expect(statuses).toContain(429);
  expect(statuses.at(-1)).toBe('dropped');
  const letThrough = async () => {
    const later: (number | 'dropped')[] = [];
    while (later.length < 20) later.push(await send('127.0.5.1'));
    return later.filter((response) => response !== 'dropped').length;
  };
  // One connection is admitted every two seconds.
  advance(1_900);
  expect(await letThrough()).toBe(0);
  advance(200);
  expect(await letThrough()).toBe(1);
  const good = await issuer.token('alice', 'rpc://eth_*');
  expect(await send('127.0.5.2', good)).toBe(200);
  const metrics = await post(gateway.ports.ops, pki, '', {
    method: 'GET',
    path: '/metrics',
    client: await pki.issue(pki.operator, 'quorum-operator://operator/operator/operator/quorum-operator'),
  });
  expect(metrics.text).toMatch(/^quorum_door_banned_addresses 1$/m);
});

test('admits a valid client from a banned address after the flood, and lifts the ban', async () => {
  const address = '127.0.5.6';
  const good = await issuer.token('heidi', 'rpc://eth_*');
  const advance = stopClock();
  expect((await flood(address, 1_000)).at(-1)).toBe('dropped');
  // Well within the first ban of 15 s.
  advance(2_100);
  expect(await send(address, good)).toBe(200);
  expect(await send(address)).not.toBe('dropped');
});

test('rate-limits but never drops an address that a valid client shares', async () => {
  const good = await issuer.token('bob', 'rpc://eth_*');
  expect(await send('127.0.5.3', good)).toBe(200);
  const statuses = await flood('127.0.5.3', 500);
  expect(statuses).toContain(429);
  expect(statuses).not.toContain('dropped');
  expect(await send('127.0.5.3', good)).toBe(200);
});

test('accepts new tokens from an address that is being flooded without tokens', async () => {
  const address = '127.0.5.4';
  expect(await send(address, await issuer.token('carol', 'rpc://eth_*'))).toBe(200);
  await flooded(address, undefined, async () => {
    for (let user = 0; user < 20; user += 1) {
      expect(await send(address, await issuer.token(`user-${user}`, 'rpc://eth_*'))).toBe(200);
    }
  });
});

test("accepts a returning user's new tokens during a flood of forged tokens", async () => {
  const address = '127.0.5.5';
  expect(await send(address, await issuer.token('grace', 'rpc://eth_*'))).toBe(200);
  const forged = await (await makeIssuer()).token('mallory', 'rpc://eth_*');
  await flooded(address, forged, async () => {
    for (let renewal = 0; renewal < 20; renewal += 1) {
      expect(await send(address, await issuer.token('grace', 'rpc://eth_*', { jti: `${renewal}` }))).toBe(200);
    }
  });
});
