import { once } from 'node:events';
import { createServer } from 'node:net';

const FIRST = 10_000;
/** Each vitest worker has its own port range, so that no other takes a free port before the server binds it. */
const WORKERS = 8;
const PORTS_PER_WORKER = 2_750;

const allocated = new Set<number>();

/**
 * Finds a loopback port for a server that a test starts or restarts. The port is below the ephemeral range, where an
 * outgoing connection could take it.
 */
export async function freePort(): Promise<number> {
  const first = FIRST + (Number(process.env.VITEST_POOL_ID ?? 0) % WORKERS) * PORTS_PER_WORKER;
  for (;;) {
    const port = first + Math.floor(Math.random() * PORTS_PER_WORKER);
    if (allocated.has(port)) continue;
    allocated.add(port);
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
