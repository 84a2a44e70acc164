import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

/** A Kubernetes Service on loopback: round robin over its endpoints, no retries, and established connections never move. */
export class TestService {
  /** Ports on 127.0.0.1. */
  endpoints: number[] = [];
  /** The endpoint that each connection was sent to. */
  readonly routed: number[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer({ noDelay: true }, (client) => {
    const port = this.endpoints[this.routed.length % this.endpoints.length]!;
    this.routed.push(port);
    const pod = connect({ host: '127.0.0.1', port, noDelay: true });
    this.#forward(client, pod);
    this.#forward(pod, client);
  });

  #forward(from: Socket, to: Socket): void {
    this.#sockets.add(from);
    from.on('error', () => to.destroy()).on('close', () => this.#sockets.delete(from));
    from.pipe(to);
  }

  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return (this.#server.address() as AddressInfo).port;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
