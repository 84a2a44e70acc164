import dns from 'node:dns/promises';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bytes } from '@quorum-operator/common/formats/backup/archive.ts';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { pino } from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import { StoreUnavailableError } from '../../adapters/store/store.ts';
import { backupFiles } from '../../features/backup/sources.ts';
import { type DumpSource, OpsServer } from './server.ts';

/** Backs up a signer's database through real ops servers. `dump` and `second` stand in for their databases. */
async function backUp(dump: DumpSource, databaseId?: string, second?: DumpSource): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-ops-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = (name: string, text: string) => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const validity = { now: new Date(), days: 1 };
  const ca = await createCa({ commonName: 'alpha', ...validity });
  const operatorCa = (await createCa({ commonName: 'operator', ...validity })).certificatePem;
  const { certificatePem: cert, keyPem: key } = await issueCertificate({
    ca,
    ...validity,
    commonName: 'nightly',
    uris: ['quorum-operator://demo/alpha/backup/nightly'],
    dnsNames: ['localhost'],
    usages: ['client', 'server'],
  });
  async function listen(host: string, port: number, source: DumpSource): Promise<number> {
    const server = new OpsServer({
      config: { node: { consortium: 'demo', organization: 'alpha' }, listen: { ops: { host, port } }, upstream: null },
      tls: () => ({ cert, key, organizationCa: ca.certificatePem, operatorCa }),
      dump: source,
      log: pino({ level: 'silent' }),
    } as never);
    onTestFinished(() => server.close());
    return server.listen();
  }
  const port = await listen('127.0.0.1', 0, dump);
  if (second) await listen('127.0.0.2', port, second);
  const url = `https://127.0.0.1:${port}`;
  const tls = { caFile: file('ca', ca.certificatePem), certFile: file('cert', cert), keyFile: file('key', key) };
  const signers = [{ name: 'signer', url, serverName: 'localhost', tls, database: true, databaseId }];
  const config = { objects: [], databases: [], embedded: [], signers, resourcesFile: file('resources', '{}') };
  let text = '';
  for await (const { content, body } of backupFiles(config as never))
    if (content === 'SignerDatabase') text += Buffer.from(await bytes(body)).toString();
  return text;
}

it("a backup waits for a signer's database that is restarting", async () => {
  const dump = vi.fn<DumpSource>(async (write) => write('rows\n'));
  dump.mockRejectedValueOnce(new StoreUnavailableError('57P03'));
  expect(await backUp(dump)).toBe('rows\n');
});

it('a backup turns to another gateway while the first waits to migrate', async () => {
  // A stand-in for the headless Service.
  const addresses = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }));
  const lookup = vi.spyOn(dns, 'lookup').mockResolvedValue(addresses as never);
  syncBuiltinESMExports();
  onTestFinished(() => {
    lookup.mockRestore();
    syncBuiltinESMExports();
  });
  const waiting = vi.fn<DumpSource>().mockRejectedValue(new StoreUnavailableError('not migrated'));
  expect(await backUp(waiting, undefined, async (write) => write('rows\n'))).toBe('rows\n');
});

it('a backup fails at once on any other error of the dump', async () => {
  const dump = vi.fn<DumpSource>().mockRejectedValue(new Error('permission denied'));
  await expect(backUp(dump)).rejects.toMatchObject({ reason: 'SourceUnreadable' });
  expect(dump).toHaveBeenCalledOnce();
});

it("a backup accepts only a dump with the id in the signer's status", async () => {
  const text = '{"t":"database_identity","r":{"single":true,"id":"own"}}\n{"end":{}}\n';
  const dump: DumpSource = async (write) => write(text);
  expect(await backUp(dump, 'own')).toBe(text);
  await expect(backUp(dump, 'other')).rejects.toMatchObject({ reason: 'SourceUnreadable' });
  await expect(backUp(async (write) => write('{"end":{}}\n'), 'own')).rejects.toMatchObject({
    reason: 'SourceUnreadable',
  });
});
