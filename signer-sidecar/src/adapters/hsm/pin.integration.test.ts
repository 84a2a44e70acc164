import { rmSync, writeFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import pino from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { anyTestEntry } from '../../../test/hsm/test-entry-fixture.ts';
import { makeTestToken } from '../../../test/token/softhsm-fixture.ts';
import { startHsm } from './client.ts';
import { pack, unpack } from './tar.ts';

const file = Buffer.from('\uFEFF48151623\r\n', 'utf16le');

test.each([
  ['this version', '48151623', () => true],
  ['an earlier version', file.toString('utf8'), (path: string) => path !== 'decoded-pins'],
])('a UTF-16 PIN file opens a SoftHSM token that %s created from it', async (_, pin, isInArchive) => {
  const token = await makeTestToken(['default'], pin);
  onTestFinished(() => rmSync(token.directory, { recursive: true, force: true }));
  const { archiveFile } = token.options.softhsm!;
  const entries = await unpack(await readFile(archiveFile));
  await writeFile(archiveFile, await pack(entries.filter(({ path }) => isInArchive(path))));
  writeFileSync(token.pinFile, file);
  const hsm = await startHsm(token.options, pino({ level: 'silent' }), {}, { testEntry: anyTestEntry });
  onTestFinished(() => hsm.stop());
  await expect.poll(() => hsm.ready() || hsm.lastError()?.code, { timeout: 60_000 }).toBeTruthy();
  expect(hsm.lastError()).toBeUndefined();
});
