import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, createServer as createTcpServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { createCa, issueCertificate } from '../formats/x509.ts';
import { httpRequest } from './http.ts';

const timeoutMs = 20_000;
const echo: RequestListener = async (request, response) => response.end(`${request.method} ${await text(request)}`);

async function listen(server: Server): Promise<string> {
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('verifies the CA and the server name, presents a certificate, and reports that of the server', async () => {
  const validity = { now: new Date(), days: 1 };
  const issuer = await createCa({ commonName: 'ca', ...validity });
  const subject = { commonName: 'peer', dnsNames: ['peer.test'], usages: ['server', 'client'] } as const;
  const { certificatePem: cert, keyPem: key } = await issueCertificate({ ca: issuer, ...subject, ...validity });
  const tls = { ca: issuer.certificatePem, cert, key };
  const url = `https://${await listen(createTlsServer({ ...tls, requestCert: true }, echo))}`;
  const seen: Buffer[] = [];
  const send = (connect: object) =>
    httpRequest(url, { timeoutMs, body: 'é', connect, onCertificate: (der) => seen.push(der) });

  expect(await send({ ...tls, servername: 'peer.test' })).toMatchObject({ status: 200, text: 'POST é' });
  expect(seen).toEqual([new X509Certificate(cert).raw]);
  await expect(send({ ...tls, servername: 'other.test' })).rejects.toMatchObject({
    code: 'ERR_TLS_CERT_ALTNAME_INVALID',
  });
  await expect(send({ cert, key, servername: 'peer.test' })).rejects.toMatchObject({
    code: 'SELF_SIGNED_CERT_IN_CHAIN',
  });
});

test('reads a body from a Unix socket up to the limit', async () => {
  const socketPath = `${tmpdir()}/http-test-${process.pid}.sock`;
  const server = createServer(echo).listen(socketPath);
  onTestFinished(() => void server.close());
  const send = (maxBytes: number) => httpRequest('http://localhost', { timeoutMs, maxBytes, connect: { socketPath } });
  expect((await send(4)).text).toBe('GET ');
  await expect(send(3)).rejects.toMatchObject({ code: 'EMSGSIZE' });
});

test.each([
  ['https', '', { timeoutMs: 300 }, 'ETIMEDOUT'],
  ['http', 'HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\npart', { timeoutMs: 300 }, 'ETIMEDOUT'],
  ['http', '', { timeoutMs, silenceMs: 100 }, 'UND_ERR_HEADERS_TIMEOUT'],
])('closes an %s connection that stalls after %j', async (scheme, sent, limits, code) => {
  const server = createTcpServer((socket) => socket.once('data', () => socket.write(sent)).on('error', () => {}));
  const closed = once(server, 'connection').then(([socket]) => new Promise((end) => socket.on('close', end)));
  await expect(httpRequest(`${scheme}://${await listen(server)}`, limits)).rejects.toMatchObject({ code });
  await closed;
});
