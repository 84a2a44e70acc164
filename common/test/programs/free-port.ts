import { once } from 'node:events';
import { createServer } from 'node:net';

const FIRST = 10_000;
/** Each of vitest's workers has ports of its own: another one would take a free one, now and then, before the server does. */
const WORKERS = 8;
const PORTS_OF_ONE = 2_750;

const given = new Set<number>();

/**
 * A port on loopback for a server that a test is about to start, or that it stops and starts again. It is below those that systems give to
 * connections: one of them would take it otherwise.
 */
export async function freePort(): Promise<number> {
  const first = FIRST + (Number(process.env.VITEST_POOL_ID ?? 0) % WORKERS) * PORTS_OF_ONE;
  for (;;) {
    const port = first + Math.floor(Math.random() * PORTS_OF_ONE);
    if (given.has(port)) continue;
    given.add(port);
    const server = createServer().listen(port, '127.0.0.1');
    const free = await once(server, 'listening').then(
      () => true,
      () => false,
    );
    if (!free) continue;
    server.close();
    await once(server, 'close');
    return port;
  }
}
