import { readFileSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { PostgresClient } from './postgres-client.ts';
import { type PostgresConfig, PostgresLogin } from './postgres-login.ts';

let server: TestPostgres;
beforeAll(async () => {
  server = await TestPostgres.start();
});
afterAll(() => server?.stop());

async function connect(changes: Partial<PostgresConfig> = {}): Promise<void> {
  const config = { ...server.config, ...changes };
  const client = new PostgresClient(new PostgresLogin(config));
  try {
    await client.connect();
  } finally {
    await client.end();
  }
}

test('connects to a server with a valid certificate', () => connect());

test('refuses a certificate for another host name', async () => {
  await expect(connect({ host: '127.0.0.1' })).rejects.toMatchObject({ code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
});

test('refuses a certificate from another CA', async () => {
  const otherCa = await createCa({ commonName: 'stranger', now: new Date(), days: 1 });
  const caFile = join(server.directory, 'stranger.crt');
  writeFileSync(caFile, otherCa.certificatePem);
  await expect(connect({ caFile })).rejects.toMatchObject({ code: expect.stringMatching(/CERT|SIGNATURE/) });
});

test.each([
  ['a bundle of many CAs', (ca: string) => `${rootCertificates.join('\n')}\n${ca}`],
  [
    'files joined with byte order marks and CRLF',
    (ca: string) => `\uFEFF${rootCertificates[0]}\n\uFEFF${ca}`.replaceAll('\n', '\r\n'),
  ],
])("finds the server's CA in %s", async (_, bundle) => {
  const caFile = join(server.directory, 'bundle.crt');
  writeFileSync(caFile, bundle(readFileSync(server.config.caFile, 'utf8')));
  await expect(connect({ caFile })).resolves.toBeUndefined();
});

test('an empty CA file does not fall back to the public CAs', async () => {
  const caFile = join(server.directory, 'empty.crt');
  writeFileSync(caFile, '');
  await expect(connect({ caFile })).rejects.toThrow(/empty\.crt .*empty/);
});

test('refuses a server without TLS', async () => {
  const received: Buffer[] = [];
  const plain = createServer((socket) => {
    socket
      .on('error', () => undefined)
      .on('data', (bytes) => {
        received.push(bytes);
        socket.write('N');
      });
  });
  await new Promise<void>((resolve) => plain.listen(0, '127.0.0.1', resolve));
  try {
    const { port } = plain.address() as AddressInfo;
    await expect(connect({ port })).rejects.toThrow('does not support SSL');
    expect(Buffer.concat(received)).toHaveLength(8); // only the SSLRequest message
  } finally {
    plain.close();
  }
});
