import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { KubeClient } from './client.ts';
import { SECRETS } from './resources.ts';
import { ServerClock } from './server-clock.ts';

const START = Date.parse('2026-03-01T00:00:00.400Z');
const DAY = 86_400_000;

function simulated(skew: number) {
  const time = { elapsed: 0, skew };
  const clock = new ServerClock({ wall: () => START + time.elapsed + time.skew, monotonic: () => time.elapsed });
  const changes: (number | undefined)[] = [];
  clock.onChange = (seconds) => changes.push(seconds);
  const respond = (delay = 0) => clock.observe(new Date(START + time.elapsed - delay).toUTCString(), delay + 10);
  return { time, clock, changes, respond, error: () => clock.now().getTime() - START - time.elapsed };
}

it.each([DAY, -DAY, 60_000, -60_000])('corrects a skew of %i ms without running backwards', (skew) => {
  const { time, clock, changes, respond, error } = simulated(skew);
  let last = 0;
  for (; time.elapsed < 20_000; time.elapsed += 1_300) {
    respond();
    expect(Math.abs(error())).toBeLessThan(1_100);
    expect(clock.now().getTime()).toBeGreaterThan(last);
    last = clock.now().getTime();
  }
  expect(changes).toHaveLength(1);
});

it('uses the local clock if the skew is small, even after a slow response or an invalid Date header', () => {
  const { clock, changes, respond, error } = simulated(3_000);
  expect(error()).toBe(3_000);
  respond();
  respond(120_000);
  clock.observe('yesterday', 0);
  clock.observe(undefined, 0);
  expect(error()).toBe(3_000);
  expect(changes).toEqual([]);
});

it('corrects a jump of the local clock without waiting for the next response', () => {
  const { time, changes, respond, error } = simulated(0);
  respond();
  for (time.skew of [DAY, 20_000, 0]) expect(error()).toBe(0);
  expect(changes).toEqual([86_400, undefined]);
});

it('KubeClient takes the time from the Date header of responses', async () => {
  const server = createServer((_, response) => response.writeHead(200, { date: new Date(0).toUTCString() }).end('{}'));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const access = { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, headers: {}, tls: {} };
  const client = new KubeClient({ current: async () => access } as never);
  try {
    await client.get(SECRETS, { namespace: 'a', name: 'b' });
    expect(client.clock.now().getUTCFullYear()).toBe(1970);
  } finally {
    await client.close();
    server.close();
  }
});
