import { once } from 'node:events';
import { createServer, get, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterEach, expect, test } from 'vitest';
import { CLIENT_GRACE_MS, MemoryPool } from '../../base/memory-pool.ts';
import { IDLE_MS, overdueAt, partsOf, UnreadResponses } from './unread.ts';

const MIB = 1024 * 1024;
const log = pino({ level: 'silent' });
let server: Server;
let pool: MemoryPool;
/** Offset of the pool's clock. */
let laterMs: number;

/** Responds with 30 MiB, more than the socket buffers hold. The request path names the user. */
async function serve({ idleMs, hasSent = false }: { idleMs?: number; hasSent?: boolean }): Promise<void> {
  laterMs = 0;
  pool = new MemoryPool({ limit: 64 * MIB, reserve: 0, now: () => performance.now() + laterMs });
  const unread = new UnreadResponses(pool, log, idleMs);
  server = createServer(({ url: user }, response) =>
    unread.send(response, partsOf([Buffer.alloc(30 * MIB, 'x')]), { user, hasSent }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
}
afterEach(() => {
  server.closeAllConnections();
  server.close();
});

/** Leaves the body unread. The returned function reads it, pausing after every 3 MiB, and counts the bytes. */
async function startResponse(user: string): Promise<(pauseMs?: number) => Promise<number>> {
  const request = get({ port: (server.address() as AddressInfo).port, path: `/${user}`, agent: false });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return async (pauseMs = 0) => {
    let bytes = 0;
    try {
      for await (const chunk of response) {
        const before = bytes;
        bytes += (chunk as Buffer).length;
        const turn = Math.floor(bytes / (3 * MIB)) > Math.floor(before / (3 * MIB));
        if (turn && pauseMs > 0) await new Promise((resolve) => setTimeout(resolve, pauseMs));
      }
    } catch {
      // The server closed the connection.
    }
    return bytes;
  };
}

test('disconnects a client that does not read, and completes the response to a slow reader', async () => {
  await serve({ idleMs: 1_000 });
  const [idle, slow] = await Promise.all([startResponse('mallory'), startResponse('alice')]);
  expect(await slow(300)).toBe(30 * MIB);
  expect(await idle()).toBeLessThan(30 * MIB);
});

test.each([
  ['a read', false, CLIENT_GRACE_MS],
  ['a send', true, IDLE_MS],
])('evicts the unread response to %s for another user only after its grace period', async (_, hasSent, graceMs) => {
  await serve({ hasSent });
  const stalled = await startResponse('mallory');
  const alice = pool.open('/alice');
  laterMs = graceMs - CLIENT_GRACE_MS;
  expect([pool.bytes, alice.take(40 * MIB)]).toEqual([30 * MIB, false]);
  laterMs = graceMs;
  expect(alice.take(40 * MIB)).toBe(true);
  expect(await stalled()).toBeLessThan(30 * MIB);
});

test('treats a client that keeps reading as overdue only after a minute', () => {
  const reader = { user: 'alice', hasSent: false };
  expect([0, 25_000, 55_000].map((readAt) => overdueAt(reader, 0, readAt))).toEqual([10_000, 35_000, 60_000]);
});

test("releases a response's memory when it is read or its client disconnects", async () => {
  await serve({});
  const [read] = await Promise.all([startResponse('alice'), startResponse('bob')]);
  expect(await read()).toBe(30 * MIB);
  await until(() => pool.bytes === 30 * MIB);
  server.closeAllConnections();
  await until(() => pool.bytes === 0);
});
