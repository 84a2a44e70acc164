import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { command, INCOMPLETE, type Runnable } from '../base/command-line.ts';

/** Resolves once the relay listens on loopback. Port 0 selects a free port. */
export async function startRelay(to: { host: string; port: number }, port: number): Promise<Server> {
  const server = createServer((client) => {
    const gateway = connect(to);
    gateway.on('error', (error) => console.error(`${to.host}:${to.port}: ${error.message}`));
    join(client, gateway);
    join(gateway, client);
  });
  server.listen(port, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

function join(from: Socket, to: Socket): void {
  from.pipe(to);
  from.on('error', () => to.destroy());
  from.on('close', () => to.destroy());
}

export const relay: Runnable = command({
  name: 'relay',
  usage: ['--to HOST:PORT [--listen PORT]'],
  description: `Forward TCP connections to a gateway until stopped. TLS remains end to end.

Other commands start a temporary relay automatically. Use this command to run a permanent relay for users who lack permission to create Jobs. Run it in a namespace that spec.rpc.clients allows. See docs/gateway-access.md.`,
  examples: {
    'Forward local port 8443 to the gateways of a signer': '--to alpha-signer.demo-alpha.svc:8443',
  },
  options: {
    '--to <HOST:PORT>': 'Address of the gateway',
    '--listen <PORT>': ['Loopback port to listen on, for kubectl port-forward', '8443'],
  },
  async run(values) {
    if (values.to === undefined) return INCOMPLETE;
    const [, host, port] = /^([a-zA-Z0-9.-]+):(\d{1,5})$/.exec(values.to) ?? [];
    if (host === undefined)
      throw new Error(`--to ${values.to}: expected HOST:PORT, such as alpha-signer.demo-alpha.svc:8443`);
    if (!/^\d{1,5}$/.test(values.listen) || Number(values.listen) > 65_535)
      throw new Error(`--listen ${values.listen}: expected a port number`);
    // PID 1 in a container ignores signals that it has no handler for.
    for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => process.exit(0));
    const server = await startRelay({ host, port: Number(port) }, Number(values.listen));
    const { port: own } = server.address() as AddressInfo;
    console.log(`Forwarding from 127.0.0.1:${own} to ${values.to}`);
    await once(server, 'close');
    return 0;
  },
});
