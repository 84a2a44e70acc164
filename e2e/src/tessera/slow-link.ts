import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

/** Forwards a loopback port to another with a delay, which includes TCP's handshake. Returns a function that stops it. */
export async function slowLink(from: number, to: number, roundTripMs: number): Promise<() => void> {
  const later = (step: () => void) => setTimeout(step, roundTripMs / 2);
  const forward = (source: Socket, target: Socket) => {
    source.on('data', (chunk) => later(() => target.write(chunk)));
    source.on('close', () => later(() => target.end()));
  };
  const server = createServer({ noDelay: true }, (client) => {
    const upstream = connect({ host: '127.0.0.1', port: to, noDelay: true });
    // An error closes its socket, and `forward` passes that on.
    for (const socket of [client, upstream]) socket.on('error', () => {});
    forward(upstream, client);
    setTimeout(forward, roundTripMs, client, upstream);
  });
  await once(server.listen(from, 'localhost'), 'listening');
  return () => server.close();
}
