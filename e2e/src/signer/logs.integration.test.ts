import {
  appendFileSync,
  chmodSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { logs } from '@quorum-operator/cli/logs/command.ts';
import { ChainedLog } from '@quorum-operator/common/formats/logs/chain.ts';
import { MANIFEST, sealLogs } from '@quorum-operator/common/formats/logs/seal.ts';
import { LogVerifier } from '@quorum-operator/common/formats/logs/verify.ts';
import { verifyLogs } from '@quorum-operator/common/formats/logs/verify-files.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { createLogger } from '@quorum-operator/signer-sidecar/base/log.ts';
import { accountCheckpointKey } from '@quorum-operator/signer-sidecar/features/audit/checkpoints.ts';
import { AuditLog } from '@quorum-operator/signer-sidecar/features/audit/log.ts';
import { LogSealer } from '@quorum-operator/signer-sidecar/features/audit/log-sealer.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import { SigningKey } from 'ethers';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

const silent = pino({ level: 'silent' });
const hsm = new MemoryHsm(3);
const publicKey = hsm.keys()[0]!.publicKey as string;
const exporter = new SigningKey(`0x${'42'.repeat(32)}`);

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'logs-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** A gateway's chained log lines, sealed by HSM checkpoints that have audit entries in a real database. */
async function sealedLines(): Promise<string[]> {
  const lines: string[] = [];
  const stream = {
    write: (text: string, done?: (error?: null) => void) => {
      lines.push(...text.split('\n').filter(Boolean));
      done?.(null);
    },
  };
  const chained = new ChainedLog(stream, 'demo/alpha/alpha-member/1');
  const log = createLogger('info', 'door', chained);
  const store = new EmbeddedStore('memory://', silent);
  await store.whenReady();
  const audit = new AuditLog({ store, node: 'alpha-member', organization: 'alpha' });
  const sealer = new LogSealer({ chained, key: accountCheckpointKey(hsm, hsm.account), audit, store, log });
  log.info('door open');
  await chained.output.write(['{"event":"block","block":1}', '{"event":"block","block":2}']);
  await sealer.seal();
  log.info({ pin: 'CANARY' }, 'more');
  await chained.output.write(['{}']);
  await sealer.stop();
  expect(await store.query(`SELECT 1 FROM audit WHERE writer = 'alpha-member/checkpoints'`)).toHaveLength(2);
  await store.close();
  return lines;
}

function verify(lines: readonly string[], from?: 'middle') {
  const verifier = new LogVerifier({ publicKeys: [publicKey], from });
  for (const [index, line] of lines.entries()) verifier.line('f', index + 1, line);
  return verifier.end();
}

describe('chained log lines', () => {
  let lines: string[];
  beforeEach(async () => {
    lines ??= await sealedLines();
  });

  test('writes valid JSON without secrets, which verifies also when wrapped by a collector or repeated', () => {
    expect(lines.every((line) => JSON.parse(line).chain.writer === 'demo/alpha/alpha-member/1')).toBe(true);
    expect(lines.join('\n')).not.toContain('CANARY');
    expect(verify(lines)).toMatchObject({ ok: true, lines: 7, checkpoints: 2, repeated: 0 });
    expect(verify(lines).writers).toEqual([{ writer: 'demo/alpha/alpha-member/1', lines: 7, covered: 6 }]);
    const collected = lines.map((message) => JSON.stringify({ file: '/var/log/x', message, organization: 'alpha' }));
    expect(verify(collected)).toMatchObject({ ok: true, lines: 7 });
    const otlp = (part: readonly string[]) => {
      const logRecords = part.map((line) => ({ timeUnixNano: '0', body: { stringValue: line } }));
      return JSON.stringify({ resourceLogs: [{ resource: {}, scopeLogs: [{ logRecords }] }] });
    };
    expect(verify([otlp(lines.slice(0, 3)), otlp(lines.slice(3))])).toMatchObject({ ok: true, lines: 7, unchained: 0 });
    const torn = otlp(lines.slice(3)).slice(0, -20);
    expect(verify([otlp(lines.slice(0, 3)), torn + otlp(lines.slice(3))])).toMatchObject({ ok: true, lines: 7 });
    expect(verify([...lines.slice(0, 3), ...lines])).toMatchObject({ ok: true, repeated: 3 });
    expect(verify(lines.slice(2), 'middle')).toMatchObject({ ok: true });
    expect(verify(['INFO [01-01] Imported new chain segment', ...lines])).toMatchObject({ ok: true, unchained: 1 });
  });

  test.each<[string, (lines: string[]) => string[], RegExp]>([
    ['a changed byte', (all) => all.with(1, all[1]!.replace('"block":1', '"block":7')), /changed/],
    [
      'a changed last line, which a checkpoint covers',
      (all) => all.with(5, all[5]!.replace('{', '{"x":1,')),
      /changed|checkpoint: line/,
    ],
    ['a missing line', (all) => all.toSpliced(2, 1), /missing[^;]*line 3/],
    ['a missing first line', (all) => all.slice(1), /missing[^;]*line 1/],
    ['two swapped lines', (all) => [all[1]!, all[0]!, ...all.slice(2)], /missing before|moved/],
    [
      'an inserted line',
      (all) => all.toSpliced(1, 0, all[0]!.replace('door open', 'nothing')),
      /changed: [^;]*same number/,
    ],
    [
      'an altered checkpoint signature',
      (all) => all.with(3, all[3]!.replace(/"signature":"0x../, '"signature":"0x11')),
      /signature|changed/,
    ],
  ])('verification detects %s', (_, change, what) => {
    const report = verify(change([...lines]));
    expect(report.ok).toBe(false);
    expect(report.faults.map((fault) => fault.what).join('; ')).toMatch(what);
  });

  test.each<[string, number, (lines: string[]) => string[]]>([
    ['all lines', 0, (all) => all],
    ['no lines', 1, () => []],
    ['a line without its chain field', 1, (all) => [all[0]!.replace(/,"chain":.*$/, '}')]],
    ['lines before the first checkpoint', 1, (all) => all.slice(0, 3)],
  ])('kubectl quorum logs verify on a file with %s exits with %i', async (_, code, part) => {
    const file = join(folder, 'door.log');
    writeFileSync(
      file,
      part(lines)
        .map((line) => `${line}\n`)
        .join(''),
    );
    expect(await logs(['verify', file, '--public-key', publicKey])).toBe(code);
  });
});

describe('sealed log files', () => {
  const paths = () => ({ logs: join(folder, 'logs'), backup: join(folder, 'backup') });
  const seal = (now = new Date()) => sealLogs({ ...paths(), key: exporter.privateKey, retentionDays: 30, now });
  const check = () => verifyLogs([paths().backup], { publicKeys: [exporter.publicKey] });
  const put = (name: string, text: string) => {
    mkdirSync(join(paths().logs, 'alpha'), { recursive: true });
    appendFileSync(join(paths().logs, 'alpha', name), text);
  };

  test('contain only new, complete lines of any program, and verify', async () => {
    put('geth.log', 'one\ntwo\nthr');
    expect(seal()).toBe(1);
    expect(seal()).toBe(0);
    put('geth.log', 'ee\nfour\n');
    put('tessera.log', 'x\n');
    expect(seal()).toBe(2);
    const segments = readdirSync(join(paths().backup, 'segments')).sort();
    expect(segments.map((name) => readFileSync(join(paths().backup, 'segments', name), 'utf8'))).toEqual([
      'one\ntwo\n',
      'three\nfour\n',
      'x\n',
    ]);
    expect(await check()).toMatchObject({ ok: true, segments: 3, lines: 5, unchained: 5 });
  });

  test('recover from a run that was interrupted while writing a segment or its manifest entry', async () => {
    put('geth.log', 'one\n');
    seal();
    const { backup } = paths();
    const [manifest, piece] = [join(backup, MANIFEST), join(backup, 'segments/0000000002.log')];
    const before = readFileSync(manifest, 'utf8');
    put('geth.log', 'two\n');
    seal();
    const entry = readFileSync(manifest, 'utf8').slice(before.length);
    for (const left of ['', entry.slice(0, 100), entry.slice(0, -1)]) {
      writeFileSync(manifest, before + left);
      // The segment must be replaced by a new file, because only root can write to an existing one.
      const old = join(folder, `old-${left.length}`);
      linkSync(piece, old);
      chmodSync(old, 0o600);
      writeFileSync(old, 'tw');
      expect(seal()).toBe(1);
      expect(readFileSync(old, 'utf8')).toBe('tw');
      expect(await check()).toMatchObject({ ok: true, segments: 2, lines: 2 });
    }
  });

  test('follow a rotated file under its new name, and read its replacement from the start', async () => {
    const rotate = (name: string) => {
      renameSync(join(paths().logs, 'alpha', 'geth.log'), join(paths().logs, 'alpha', name));
      put('geth.log', `after ${name}, longer than what was sealed\n`);
    };
    put('geth.log', 'one\n');
    seal();
    put('geth.log', 'two\n');
    rotate('geth-1.log');
    rotate('geth-2.log');
    expect(seal()).toBe(3);
    expect(seal()).toBe(0);
    expect(await check()).toMatchObject({ ok: true, segments: 4, lines: 4 });
  });

  test('fail verification for a changed byte, a missing segment or entry, or another key', async () => {
    for (const text of ['one\n', 'two\n', 'three\n']) {
      put('geth.log', text);
      seal();
    }
    const { backup } = paths();
    const second = join(backup, 'segments/0000000002.log');
    rmSync(second);
    writeFileSync(second, 'twO\n');
    expect((await check()).faults.map(({ what }) => what).join()).toMatch(/changed: [^,]*sealed/);
    rmSync(second);
    expect((await check()).faults.map(({ what }) => what).join()).toContain('missing: segments/0000000002.log');
    writeFileSync(second, 'two\n');
    expect((await check()).ok).toBe(true);
    expect((await verifyLogs([backup], { publicKeys: [publicKey] })).faultsTotal).toBe(3);
    const entries = readFileSync(join(backup, MANIFEST), 'utf8').split('\n');
    writeFileSync(join(backup, MANIFEST), entries.toSpliced(1, 1).join('\n'));
    expect((await check()).faults.map(({ what }) => what).join()).toMatch(/missing[^,]*entry 2/);
  });

  test('drop segments past the retention period, and the rest still verifies', async () => {
    put('geth.log', 'one\n');
    seal(new Date(Date.now() - 40 * 86_400_000));
    put('geth.log', 'two\n');
    expect(seal()).toBe(1);
    expect(await check()).toMatchObject({ ok: true, segments: 2, removed: 1, lines: 1 });
    rmSync(join(paths().backup, 'segments/0000000002.log'));
    expect((await check()).faults.map(({ what }) => what).join()).toContain('no checkpoint');
  });

  test('kubectl quorum logs verify exits with 0 for intact files and 1 for changed ones', async () => {
    put('geth.log', 'one\n');
    seal();
    const args = ['verify', paths().backup, '--public-key', exporter.publicKey];
    expect(await logs(args)).toBe(0);
    rmSync(join(paths().backup, 'segments/0000000001.log'));
    writeFileSync(join(paths().backup, 'segments/0000000001.log'), 'One\n');
    expect(await logs(args)).toBe(1);
    await expect(logs(['verify', paths().backup])).rejects.toThrow('--public-key');
    await expect(logs(['verify', folder, '--public-key', exporter.publicKey])).rejects.toThrow('manifest');
  });
});
