import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { expect, it, vi } from 'vitest';
import { restore } from './command.ts';

it("lists a bucket with the Secret's credentials, including a session token", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-restore-bucket-'));
  const now = new Date();
  const ca = await createCa({ commonName: 'storage', now, days: 1 });
  const names = { commonName: 'localhost', uris: [], dnsNames: ['localhost'] };
  const certificate = await issueCertificate({ ca, now, days: 1, ...names, usages: ['server'] });
  const requests: IncomingHttpHeaders[] = [];
  const server = createServer({ cert: certificate.certificatePem, key: certificate.keyPem }, (request, response) => {
    requests.push(request.headers);
    response.end('<ListBucketResult/>');
  });
  const logSpy = vi.spyOn(console, 'log').mockReturnValue();
  try {
    await new Promise<void>((resolve) => server.listen(0, 'localhost', resolve));
    const credentials = join(folder, 'credentials');
    mkdirSync(credentials);
    for (const name of ['accessKeyId', 'secretAccessKey', 'sessionToken'])
      writeFileSync(join(credentials, name), `${name}-of-test\n`);
    writeFileSync(join(folder, 'ca.crt'), ca.certificatePem);
    const bucketUrl = `https://localhost:${(server.address() as AddressInfo).port}/backups/demo/alpha/nightly`;
    const accessArgs = ['--credentials', credentials, '--ca', join(folder, 'ca.crt')];
    expect(await restore(['--from', bucketUrl, '--list', ...accessArgs])).toBe(1);
    expect(logSpy.mock.calls.join()).toMatch(/bucket backups .*localhost/);
    expect(requests).toEqual([expect.objectContaining({ 'x-amz-security-token': 'sessionToken-of-test' })]);
  } finally {
    logSpy.mockRestore();
    server.close();
    rmSync(folder, { recursive: true });
  }
});
