import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { examples } from '../../test/manifests/examples.ts';
import { runPlugin } from '../../test/plugin.ts';
import { readFiles } from '../manifests/files.ts';
import { validateManifests } from './report.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorum-validate-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const valid = examples('one-signer.yaml')[0]!.text;
const mistyped = valid.replace('signerRef: { name: signer }', 'signerRef: { name: singer }');

function write(name: string, content: string | Buffer): string {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

test('exits with 1 for an error in standard input, and with 0 if the input is partial', async () => {
  const [whole, partial] = await Promise.all([
    runPlugin(['validate', '-f', '-', '-o', 'json'], {}, mistyped),
    runPlugin(['validate', '-f', '-', '--partial'], {}, mistyped),
  ]);
  expect([whole.code, partial.code]).toEqual([1, 0]);
  expect(JSON.parse(whole.stdout).findings).toMatchObject([{ file: '<stdin>', reason: 'SignerNotFound' }]);
  expect(partial.stdout).toContain('singer');
});

test('fails if the command before it in a pipe prints nothing, even with another file', async () => {
  const { code, stderr } = await runPlugin(['validate', '-f', '-', '-f', write('valid.yaml', valid)]);
  expect([code, stderr]).toEqual([1, expect.stringContaining('standard input is empty')]);
});

test.each([
  ['a byte order mark', `\ufeff${mistyped}`],
  ['Windows line ends', mistyped.replaceAll('\n', '\r\n')],
  ['UTF-16, as PowerShell writes it', Buffer.from(`\ufeff${mistyped}`, 'utf16le')],
  ['empty documents', `${mistyped}---\n---\n# nothing\n---\nnull\n`],
])('a file with %s gives the same report as a clean one', async (_, content) => {
  const report = async (text: string | Buffer) => validateManifests(await readFiles([write('variant.yaml', text)]));
  const clean = await report(mistyped);
  expect(clean.findings).toHaveLength(1);
  expect(await report(content)).toEqual(clean);
});

test('reads the manifests of subfolders once each, and no hidden or other files', async () => {
  const files = ['tree/a.yml', 'tree/b/c.json'].map((name) => write(name, ''));
  for (const name of ['tree/.github/ci.yaml', 'tree/README.md']) write(name, '');
  expect((await readFiles([join(folder, 'tree'), files[0]!])).map(({ name }) => name)).toEqual(files);
});

test.each([
  ['kustomization.yaml', 'kubectl kustomize'],
  ['Chart.yaml', 'helm template'],
])('refuses a folder with a %s, and names the command that renders it', async (name, command) => {
  const inner = dirname(write(`with-${name}/inner/${name}`, ''));
  await expect(readFiles([dirname(inner)])).rejects.toThrow(`${command} ${inner}`);
});
