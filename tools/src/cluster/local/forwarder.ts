import { appendFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { pathToFileURL } from 'node:url';

export const LISTENER_FD = 3;

export function join(one: Socket, other: Socket): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    from.setNoDelay(true);
    from.on('error', () => to.destroy());
    from.on('close', () => to.destroy());
    from.pipe(to);
  }
}

/**
 * Exposes the API server on the host's 127.0.0.1. A socket stays in the network namespace where it was created, so this
 * program runs inside the cluster and inherits a socket that listens on the host. Arguments: the host and port to dial.
 */
function main([host, port]: string[]): void {
  const server = createServer({ allowHalfOpen: true }, (outside) => {
    join(outside, connect({ host, port: Number(port), allowHalfOpen: true }));
  });
  server.on('error', (error) => {
    appendFileSync(2, `${error.message}\n`);
    process.exit(1);
  });
  server.listen({ fd: LISTENER_FD });
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) main(process.argv.slice(2));
