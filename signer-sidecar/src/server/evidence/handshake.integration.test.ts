import { readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { ListenerEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { TestPki } from '../../../test/gateway/gateway-fixture.ts';
import { probeListener } from './handshake.ts';

let pki: TestPki;
let server: Server;

beforeAll(async () => {
  pki = await TestPki.create();
});
afterEach(() => {
  server.closeAllConnections();
  server.close();
});
afterAll(() => pki.remove());

const pem = (file: string) => readFileSync(file, 'utf8');

/** Probes a server that presents the organization's certificate and accepts clients of the `trusted` CA. */
async function probeTrusting(trusted: string): Promise<ListenerEvidence> {
  const { certFile, keyFile, organizationCaFile } = pki.tls;
  const own = { cert: pem(certFile), key: pem(keyFile), organizationCa: pem(organizationCaFile) };
  server = createServer(
    { cert: own.cert, key: own.key, ca: trusted, requestCert: true, rejectUnauthorized: true, minVersion: 'TLSv1.2' },
    (_, response) => response.end('yes'),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return probeListener({ name: 'Q2T', port, mutual: true, foreign: true }, own);
}

test("reports a refusal and the server's certificate for a port that trusts another CA", async () => {
  const found = await probeTrusting(pem(pki.tls.operatorCaFile));
  expect(found).toMatchObject({
    foreign: true,
    withoutCertificate: { outcome: 'refused' },
    withCertificate: { outcome: 'refused', server: { protocol: 'TLSv1.3', trusted: true } },
    oldProtocol: { outcome: 'refused' },
    plaintext: 'refused',
  });
});

test("reports acceptance for a port that should trust another CA but trusts the organization's", async () => {
  const found = await probeTrusting(pem(pki.tls.organizationCaFile));
  expect(found.withCertificate).toMatchObject({ outcome: 'accepted', trusted: true });
});
