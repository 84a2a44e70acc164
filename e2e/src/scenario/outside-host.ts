/**
 * A host outside the cluster, run in its own network namespace. Listens on the ports in its arguments and prints one
 * line when ready.
 * For each JSON line `{"id", "from", "host", "port", "timeoutMs", "tls"?}` on standard input, it connects and prints
 * `{"id", "connected", "error"?}`. With `tls` it requests `/upcheck` and prints `{"id", "status"?, "error"?}`.
 */
import { get } from 'node:https';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import type { ClientTls } from './outside.ts';

interface ProbeRequest {
  id: number;
  from: string;
  host: string;
  port: number;
  timeoutMs: number;
  tls?: ClientTls;
}

const print = (line: object) => process.stdout.write(`${JSON.stringify(line)}\n`);

function reach({ id, from, host, port, timeoutMs }: ProbeRequest): void {
  const socket = connect({ host, port, localAddress: from });
  const end = (result: object) => {
    clearTimeout(timer);
    socket.removeAllListeners('error').on('error', () => undefined);
    socket.destroy();
    print({ id, ...result });
  };
  const timer = setTimeout(() => end({ connected: false, error: 'timeout' }), timeoutMs);
  socket.once('connect', () => end({ connected: true }));
  socket.once('error', ({ code }: NodeJS.ErrnoException) => end({ connected: false, error: code }));
}

function upcheck({ id, from, host, port, timeoutMs }: ProbeRequest, { name, ...certificates }: ClientTls): void {
  const headers = { host: `${name}:${port}` };
  const to = { host, port, path: '/upcheck', localAddress: from, servername: name, headers, ...certificates };
  const call = get({ ...to, agent: false }, (response) => {
    clearTimeout(timer);
    response.resume();
    print({ id, status: response.statusCode });
  });
  const timer = setTimeout(() => call.destroy(Object.assign(new Error('timed out'), { code: 'timeout' })), timeoutMs);
  call.once('error', ({ code, message }: NodeJS.ErrnoException) => {
    clearTimeout(timer);
    call.on('error', () => undefined);
    print({ id, error: code ?? message });
  });
}

const listening = process.argv.slice(2).map(
  (port) =>
    new Promise<void>((resolve) => {
      createServer((socket) => socket.on('error', () => undefined).end('outside\n')).listen(Number(port), resolve);
    }),
);
await Promise.all(listening);
print({ listening: true });
createInterface({ input: process.stdin })
  .on('line', (line) => {
    const request = JSON.parse(line) as ProbeRequest;
    if (request.tls) upcheck(request, request.tls);
    else reach(request);
  })
  .on('close', () => process.exit(0));
