import type { TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import { describe, expect, test } from 'vitest';
import { cli, type Facts, RELEASES_OF_TIER, useStored } from './release-fixture.ts';

const verified = async (...args: string[]): Promise<unknown> => JSON.parse(await cli(...args, '-o', 'json'));

describe.each(RELEASES_OF_TIER)('release $name', (release) => {
  const { path, json } = useStored(release);
  const serviceKey = (): string => json<TokenFile>('token.json').service.keys[0]!.publicKey;

  test('the released audit export verifies', async () => {
    const report = await verified('audit', 'verify', path('audit.ndjson'), '--public-key', serviceKey());
    expect(report).toMatchObject({ ok: true, entries: release.auditEntries, uncovered: 0 });
  });

  test('the released log export verifies', async () => {
    const keys = ['--public-key', serviceKey(), '--public-key', json<Facts>('test-only-facts.json').logExportPublicKey];
    const report = await verified('logs', 'verify', path('log-export'), ...keys);
    expect(report).toMatchObject({ ok: true, segments: 1, lines: release.logLines, unchained: 0 });
  });

  test('the released checklist report has a valid signature', async () => {
    const report = await verified('checklist', 'verify', path('report.html'), '--key', serviceKey());
    expect(report).toMatchObject({ ok: true, trustedKey: true });
  });

  test('the released chain export (quorum-export/1) verifies', async () => {
    const { format, head } = json<{ format: string; head: { hash: string } }>('chain-export/manifest.json');
    expect(format).toBe('quorum-export/1');
    expect(await cli('export', 'verify', path('chain-export'))).toContain(head.hash);
  });
});
