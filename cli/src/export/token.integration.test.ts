import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger } from '@quorum-operator/signer-sidecar/base/log.ts';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  makeIssuer,
  TestChain,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { expect, it, onTestFinished, vi } from 'vitest';
import { exportCommand } from './command.ts';

it('continues with the renewed token file when its token expires, and says what to do if there is none', async () => {
  const [chain, pki, issuer] = await Promise.all([
    TestChain.start('london', ['--no-mining']),
    TestPki.create(),
    makeIssuer(),
  ]);
  vi.useFakeTimers({ toFake: ['Date'] });
  const config = testConfig(pki, { upstream: { http: chain.url }, issuers: issuer.config });
  const gateway = await startGateway(config, createLogger('silent', 'door'), { ledger: false });
  const folder = mkdtempSync(join(tmpdir(), 'export-'));
  onTestFinished(async () => {
    vi.useRealTimers();
    vi.restoreAllMocks();
    await gateway.stop();
    await chain.stop();
    pki.remove();
    rmSync(folder, { recursive: true });
  });
  await chain.rpc('anvil_mine', [4]);
  const [tokenFile, caFile] = [join(folder, 'token'), join(folder, 'ca.crt')];
  writeFileSync(caFile, pki.organization.certificatePem);
  const scope = 'rpc://eth_* rpc://istanbul_*';
  const later = Date.now() + 1_200_000;
  const current = await issuer.token('auditor', scope);

  /** The first token expires, and the file gets `next`, when the export logs its first progress. */
  function exportWith(name: string, next: string): Promise<number> {
    vi.setSystemTime(later - 1_200_000);
    writeFileSync(tokenFile, current);
    vi.spyOn(console, 'log').mockReturnValue();
    vi.spyOn(console, 'error').mockImplementation(() => {
      vi.setSystemTime(later);
      writeFileSync(tokenFile, next);
    });
    const route = ['--url', `https://localhost:${gateway.ports.door}`, '--ca-file', caFile, '--token-file', tokenFile];
    return exportCommand([join(folder, name), '--blocks-per-file', '1', ...route]);
  }

  await expect(exportWith('expired', current)).rejects.toThrow(/401.*--token-file/);
  const renewed = await issuer.token('auditor', scope, { exp: Math.floor(later / 1000) + 600 });
  expect(await exportWith('renewed', renewed)).toBe(0);
  expect(JSON.parse(readFileSync(join(folder, 'renewed/manifest.json'), 'utf8')).head.number).toBe(4);
});
