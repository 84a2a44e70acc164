import { X509Certificate } from 'node:crypto';
import { createServer, type TLSSocket, connect as tlsConnect } from 'node:tls';
import { expect, test } from 'vitest';
import { createCa } from './certificates.ts';

test('a leaf has its names, groups and usage, and verifies only against its own CA', () => {
  const ca = createCa('one');
  const leaf = ca.issue({
    subject: { commonName: 'system:node:a', organizations: ['system:nodes'] },
    usage: 'server',
    dns: ['localhost'],
    ips: ['127.0.0.1', '10.96.0.1'],
  });
  const certificate = new X509Certificate(leaf.certificate);
  const issuer = new X509Certificate(ca.certificate);
  expect(certificate.subject.split('\n')).toEqual(['O=system:nodes', 'CN=system:node:a']);
  expect(certificate.subjectAltName).toBe('DNS:localhost, IP Address:127.0.0.1, IP Address:10.96.0.1');
  expect(certificate.keyUsage).toEqual(['1.3.6.1.5.5.7.3.1']);
  expect([issuer.ca, certificate.ca]).toEqual([true, false]);
  expect(certificate.verify(issuer.publicKey)).toBe(true);
  expect(certificate.verify(new X509Certificate(createCa('one').certificate).publicKey)).toBe(false);
});

test('a server and a client complete mutual TLS with issued certificates', async () => {
  const ca = createCa('one');
  const server = ca.issue({ subject: { commonName: 's' }, usage: 'server', ips: ['127.0.0.1'] });
  const client = ca.issue({ subject: { commonName: 'c' }, usage: 'client' });
  const clientName = Promise.withResolvers<string>();
  const listener = createServer(
    {
      cert: server.certificate,
      key: server.key,
      ca: ca.certificate,
      requestCert: true,
      rejectUnauthorized: true,
    },
    (socket: TLSSocket) => {
      clientName.resolve(String(socket.getPeerCertificate().subject.CN));
      socket.end();
    },
  );
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  const { port } = listener.address() as { port: number };
  const socket = tlsConnect({
    host: '127.0.0.1',
    port,
    ca: ca.certificate,
    cert: client.certificate,
    key: client.key,
  });
  socket.on('error', clientName.reject);
  expect(await clientName.promise).toBe('c');
  expect(socket.authorized).toBe(true);
  socket.destroy();
  listener.close();
});
