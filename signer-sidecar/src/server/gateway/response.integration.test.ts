import { once } from 'node:events';
import { createServer } from 'node:https';
import { type AddressInfo, connect, createServer as createTcpServer, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { expect, test } from 'vitest';
import { TestPki } from '../../../test/gateway/gateway-fixture.ts';
import { draining } from '../../base/errors.ts';
import { readTlsFiles } from '../../base/tls-files.ts';
import { refuseMalformed, refuseUpgrade } from './response.ts';

test('closes the connection without an HTTP error after a TLS handshake timeout', async () => {
  const pki = await TestPki.create();
  const { cert, key } = readTlsFiles(pki.tls);
  const server = createServer({ cert, key, handshakeTimeout: 50 });
  server.on('clientError', refuseMalformed).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  try {
    await once(server, 'tlsClientError');
    const client = connectTls({ socket, ca: pki.organization.certificatePem, servername: 'localhost' });
    let received = '';
    client.on('data', (text) => (received += text)).on('error', () => undefined);
    await new Promise((resolve) => client.once('close', resolve));
    expect(received).toBe('');
  } finally {
    socket.destroy();
    server.close();
    pki.remove();
  }
});

test('destroys the socket of a refused client that keeps its end open', async () => {
  const server = createTcpServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect({ port: (server.address() as AddressInfo).port, host: '127.0.0.1', allowHalfOpen: true });
  try {
    const [accepted] = (await once(server, 'connection')) as [Socket];
    let received = '';
    client.on('data', (text) => (received += text)).on('error', () => undefined);
    const closed = once(accepted, 'close', { signal: AbortSignal.timeout(10_000) });
    refuseUpgrade(accepted, draining());
    await closed;
    expect(received).toMatch(/^HTTP\/1\.1 503 /);
  } finally {
    client.destroy();
    server.close();
  }
});
