import { once } from 'node:events';
import { createServer, get, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pino } from 'pino';
import { afterEach, expect, test } from 'vitest';
import { UnreadAnswers } from './unread.ts';

const MIB = 1024 * 1024;
const log = pino({ level: 'silent' });
let server: Server;

/** Answers with 30 MiB, more than the system takes for a connection, to the user whose name is the path. */
async function serve(options: { maxBytes?: number; idleMs?: number }): Promise<void> {
  const unread = new UnreadAnswers(log, options);
  server = createServer((request, response) => unread.send(response, Buffer.alloc(30 * MIB, 'x'), request.url));
  await once(server.listen(0, '127.0.0.1'), 'listening');
}
afterEach(() => {
  server.closeAllConnections();
  server.close();
});

/**
 * Gets the beginning of an answer, and reads no more for now.
 * @returns what reads on, with a pause after every 3 MiB, and says how much came until the end or until it was cut off
 */
async function ask(user: string): Promise<(pauseMs?: number) => Promise<number>> {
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
      // cut off
    }
    return bytes;
  };
}

test('who does not read is cut off, and who reads slowly gets all', async () => {
  await serve({ idleMs: 1_000 });
  const [idle, slow] = await Promise.all([ask('mallory'), ask('alice')]);
  expect(await slow(300)).toBe(30 * MIB);
  expect(await idle()).toBeLessThan(30 * MIB);
});

test('when all have too much unread, the newest answer goes of who has the most', async () => {
  await serve({ maxBytes: 100 * MIB });
  const first = await ask('mallory');
  const second = await ask('mallory');
  const third = await ask('mallory');
  const alice = await ask('alice');
  expect(await third()).toBeLessThan(30 * MIB);
  expect(await Promise.all([first, second, alice].map((read) => read()))).toEqual(Array(3).fill(30 * MIB));
  // what was read makes room
  const more = await Promise.all(['alice', 'alice', 'alice'].map(ask));
  expect(await Promise.all(more.map((read) => read()))).toEqual(Array(3).fill(30 * MIB));
});
