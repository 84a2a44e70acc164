import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { anchorData } from '@quorum-operator/common/formats/audit/anchor-data.ts';
import { KEY, TestLog } from '@quorum-operator/signer-sidecar/test/audit/audit-fixture.ts';
import { afterAll, expect, test } from 'vitest';
import { runPlugin } from '../../test/plugin.ts';
import { readSignerKeys } from '../cluster/signer-keys.ts';
import { renderAudit, verifyAuditFile } from './verify.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorum-audit-cli-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const publicKeys = [KEY.publicKey];

const log = new TestLog();
for (const writer of ['n1', 'n2', 'n1']) log.entry(writer);
log.checkpoint();
log.entry('n2');
const last = log.checkpoint();
log.entry('n1');
const lines = log.end();

function file(name: string, text: string | Buffer): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

const whole = file('whole.ndjson', `${lines.join('\n')}\n`);

test('verifies an export against a checkpoint from a gateway log', async () => {
  const logLine = JSON.stringify({ level: 30, time: 'now', ...last, msg: 'audit checkpoint' });
  const checkpoint = file('door.log', `{"msg":"door open"}\nnot JSON with "checkpoint"\n${logLine}\n{"msg":"bye"}\n`);
  const report = await verifyAuditFile({ file: whole, publicKeys, checkpoint });
  expect(report.ok).toBe(true);
  expect(renderAudit(report)).toBe(
    `5 entries from 2 writers, 2 checkpoints\nLast checkpoint: 2 at 2026-01-01T00:01:00.000Z, hash ${last.hash}\n` +
      'Entries after the last checkpoint: 1. Only a later checkpoint can prove that none were removed.\nNo problems found.\n',
  );
  const short = file('short.ndjson', `${lines.slice(0, 4).join('\n')}\n`);
  expect(renderAudit(await verifyAuditFile({ file: short, publicKeys, checkpoint }))).toContain(
    'line 4, writer n2, entry 2: cut off: 2',
  );
  const rest = file('rest.ndjson', `${lines.slice(4, 6).join('\n')}\n`);
  expect((await verifyAuditFile({ file: rest, publicKeys, since: short })).ok).toBe(true);
});

test('gives the same report for an export that an editor or PowerShell saved', async () => {
  const windows = `\ufeff${lines.join('\r\n')}\r\n\r\n`;
  for (const saved of [windows, Buffer.from(windows, 'utf16le'), `${lines.join('\n')}\n\n`]) {
    const report = await verifyAuditFile({ file: file('saved.ndjson', saved), publicKeys });
    expect(report).toEqual(await verifyAuditFile({ file: whole, publicKeys }));
  }
});

test('detects a changed byte and an emptied line', async () => {
  for (const changed of [lines.join('\n').replace('alice', 'alicf'), lines.join('\n\n')]) {
    const report = await verifyAuditFile({ file: file('changed.ndjson', changed), publicKeys });
    expect(report.ok).toBe(false);
    expect(renderAudit(report)).toContain('Problems (');
  }
});

test('rejects a missing or malformed key, a log without a checkpoint and a missing file', async () => {
  await expect(verifyAuditFile({ file: whole, publicKeys: [] })).rejects.toThrow('needs --public-key');
  await expect(verifyAuditFile({ file: whole, publicKeys: ['0x04'] })).rejects.toThrow(/key.*0x04…/);
  const none = file('none.log', '{"msg":"door open"}\n');
  await expect(verifyAuditFile({ file: whole, publicKeys, checkpoint: none })).rejects.toThrow(
    new RegExp(`${none} .*checkpoint`),
  );
  await expect(verifyAuditFile({ file: join(folder, 'gone'), publicKeys })).rejects.toThrow('ENOENT');
});

test('exits with 0 for an intact export and 1 for a modified export', async () => {
  const run = async (args: string[]) => {
    const { code, stdout, stderr } = await runPlugin(['audit', 'verify', ...args]);
    return { code, out: stdout + stderr };
  };
  const key = ['--public-key', KEY.publicKey];
  expect(await run([whole, ...key])).toMatchObject({ code: 0, out: expect.stringContaining('No problems found.') });
  const bad = file('bad.ndjson', lines.toSpliced(1, 1).join('\n'));
  const { code, out } = await run([bad, ...key, '-o', 'json']);
  expect([code, JSON.parse(out)]).toMatchObject([
    1,
    { ok: false, faults: [{ checkpoint: 1, writer: 'n1', sequence: 2, what: 'missing: 2' }] },
  ]);
});

test('reads anchors from a JSON-RPC response and ignores those from other accounts', async () => {
  const account = `0x${'ab'.repeat(20)}`;
  const input = anchorData({ number: last.checkpoint.number + 5, hash: 'cd'.repeat(32) });
  const anchors = file('anchors.json', JSON.stringify({ result: { transactions: [{ from: account, input }] } }));
  const report = await verifyAuditFile({ file: whole, publicKeys, anchors, anchorAccounts: [account.toUpperCase()] });
  expect(report.faults).toMatchObject([
    { checkpoint: last.checkpoint.number + 5, what: expect.stringContaining('anchored') },
  ]);
  const others = { file: whole, publicKeys, anchors, anchorAccounts: [`0x${'01'.repeat(20)}`] };
  await expect(verifyAuditFile(others)).rejects.toThrow(/anchors\.json .*0x0101/);
  await expect(verifyAuditFile({ file: whole, publicKeys, anchors })).rejects.toThrow('--anchor-account');
});

test('reads keys from the HsmSigner status, with the service key first and no imported keys', async () => {
  const status = {
    service: { publicKey: '0x04aa' },
    accounts: [{ publicKey: '0x04bb' }, { publicKey: '0x04cc', imported: true }],
  };
  const get = async (_: unknown, key: { name: string }) => (key.name === 'alpha-signer' ? { status } : undefined);
  const client = { get } as never;
  expect(await readSignerKeys(client, 'demo-alpha/alpha-signer')).toEqual(['0x04aa', '0x04bb']);
  await expect(readSignerKeys(client, 'demo-alpha/other')).rejects.toThrow('HsmSigner demo-alpha/other');
  await expect(readSignerKeys(client, 'alpha-signer')).rejects.toThrow('expected NAMESPACE/NAME');
});
