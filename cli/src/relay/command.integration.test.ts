import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { AddressInfo, Server } from 'node:net';
import { createServer } from 'node:tls';
import { TestPki } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { PLUGIN } from '../../test/plugin.ts';
import { GatewayClient } from '../gateway/client.ts';
import { startRelay } from './command.ts';

let pki: TestPki;
let relay: Server;
const gateway = createServer();

beforeAll(async () => {
  pki = await TestPki.create();
  const read = (name: string) => readFileSync(pki.file(name), 'utf8');
  gateway.setSecureContext({ cert: read('tls.crt'), key: read('tls.key') });
  gateway.on('secureConnection', (socket) =>
    socket.once('data', () =>
      socket.end('HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: 11\r\n\r\n{"users":0}'),
    ),
  );
  gateway.listen(0, '127.0.0.1');
  await once(gateway, 'listening');
  relay = await startRelay({ host: '127.0.0.1', port: (gateway.address() as AddressInfo).port }, 0);
});

afterAll(() => {
  relay.close();
  gateway.close();
  pki.remove();
});

const through = (serverName: string, port = (relay.address() as AddressInfo).port) =>
  new GatewayClient({
    url: `https://127.0.0.1:${port}`,
    ca: readFileSync(pki.file('organization-ca.crt'), 'utf8'),
    token: 't',
    serverName,
  }).call('GET', '/v1/users');

test('reaches a gateway through the relay and still verifies its certificate', async () => {
  expect(await through('localhost')).toEqual({ users: 0 });
  await expect(through('somebody.else.svc')).rejects.toThrow(/--tls-server-name/);
});

test('explains how to allow access when the gateway is unreachable', async () => {
  const closed = await startRelay({ host: '127.0.0.1', port: 9 }, 0);
  const { port } = closed.address() as AddressInfo;
  // The relay listens, but its target does not.
  await expect(through('localhost', port)).rejects.toThrow(/spec\.rpc\.clients.*kubectl quorum relay --help/);
  closed.close();
  await once(closed, 'close');
  await expect(through('localhost', port)).rejects.toThrow(/ECONNREFUSED.*spec\.rpc\.clients/);
});

test('the relay command prints its target and exits with 0 on SIGTERM', async () => {
  const child = execFile(process.execPath, [PLUGIN, 'relay', '--to', 'door.example:8443', '--listen', '0']);
  const [line] = await once(child.stdout!, 'data');
  expect(line).toMatch(/^Forwarding from 127\.0\.0\.1:\d+ to door\.example:8443\n$/);
  child.kill('SIGTERM');
  expect(await once(child, 'exit')).toEqual([0, null]);
});
