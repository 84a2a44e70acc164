import type { AddressInfo } from 'node:net';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { probeDatabase } from './database.ts';

/** Encodes a Postgres ErrorResponse message. */
function error(code: string): Buffer {
  const fields = `SFATAL\0C${code}\0Mwords\0\0`;
  const length = Buffer.alloc(4);
  length.writeInt32BE(4 + fields.length);
  return Buffer.concat([Buffer.from('E'), length, Buffer.from(fields)]);
}
const authenticationMessage = (method: number) => Buffer.from([0x52, 0, 0, 0, 8, 0, 0, 0, method]);

// e2e/src/checklist/tessera.integration.test.ts covers a real server.
test.each([
  ['admits any client', authenticationMessage(0), { outcome: 'admitted' }],
  ['asks for a password', authenticationMessage(10), { outcome: 'asksPassword' }],
  ['has no rule for the client', error('28000'), { outcome: 'refused', error: '28000 words' }],
  ['is starting up', error('57P03'), { outcome: 'unreachable', error: '57P03 words' }],
])('classifies a server without TLS that %s', async (_, response, plaintext) => {
  const received: string[] = [];
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', (bytes) => {
      const asksTls = bytes.length === 8;
      if (!asksTls) received.push(bytes.toString('latin1', 8));
      socket.write(asksTls ? 'N' : response);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  try {
    const found = await probeDatabase({ host: '127.0.0.1', port, name: 'payloads', user: 'alpha' });
    expect(found).toMatchObject({
      plaintext,
      withoutCertificate: { outcome: 'refused', error: expect.stringContaining('support TLS') },
    });
    expect(received).toEqual(['user\0alpha\0database\0payloads\0\0']);
  } finally {
    server.close();
  }
});

test('reports an unreachable server as unreachable, not as refusing', async () => {
  const found = await probeDatabase({ host: '127.0.0.1', port: 1, name: 'payloads', user: 'alpha' });
  expect(found).toMatchObject({
    plaintext: { outcome: 'unreachable' },
    withoutCertificate: { outcome: 'unreachable' },
  });
});
