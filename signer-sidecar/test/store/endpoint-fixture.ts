/** A TCP relay on loopback. It stands in for a managed database's host name, which moves at a failover. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export class TestEndpoint {
  /** The port for new connections. Open connections are unaffected. */
  target: number;
  readonly #links = new Set<[Socket, Socket]>();
  #silent: number | undefined;
  readonly #server = createServer({ noDelay: true }, (client) => {
    const link: [Socket, Socket] = [client, connect({ port: this.target, host: '127.0.0.1', noDelay: true })];
    this.#links.add(link);
    for (const [from, to] of [link, [link[1], link[0]]] as const) {
      from.on('error', () => undefined);
      from.on('close', () => {
        if (from === client) this.#links.delete(link);
        if (from === client || client.readableFlowing) to.destroySoon();
      });
      if (this.target !== this.#silent) from.pipe(to);
    }
  });

  private constructor(target: number) {
    this.target = target;
  }

  static async start(target: number): Promise<TestEndpoint> {
    const endpoint = new TestEndpoint(target);
    await once(endpoint.#server.listen(0, '127.0.0.1'), 'listening');
    return endpoint;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Drops all traffic to and from the current target without closing connections, as when a host loses power. */
  silence(): void {
    this.#silent = this.target;
    for (const socket of [...this.#links].flat()) socket.unpipe().pause();
  }

  stop(): void {
    this.#server.close();
    for (const socket of [...this.#links].flat()) socket.destroy();
  }
}
