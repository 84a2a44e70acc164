import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { extractedPath, OFFICIAL } from '../images/official.ts';
import { namedGoQuorum, provideGoQuorum } from './binary.ts';

const root = mkdtempSync(join(tmpdir(), 'geth-'));
const log = () => undefined;

function geth(file: string, version: string): string {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `#!/bin/sh\necho Geth\necho '${version}'\n`, { mode: 0o755 });
  return file;
}

const ethereum = geth(join(root, 'ethereum/geth'), 'Version: 1.14.0-stable');
const inPath = geth(join(root, 'path/geth'), 'Quorum Version: 24.4.1');
const named = geth(join(root, 'named/geth'), 'Quorum Version: 24.4.1');
const PATH = [ethereum, inPath].map((file) => dirname(file)).join(delimiter);
let fromImage: string;

beforeAll(() => {
  vi.stubEnv('QUORUM_OPERATOR_CACHE', root);
  fromImage = geth(extractedPath(OFFICIAL.quorum, '/usr/local/bin/geth'), 'Quorum Version: 24.4.1');
});
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true });
});

test("GOQUORUM_BIN takes precedence and resolves against the user's directory", async () => {
  expect(await provideGoQuorum(log, { PATH, GOQUORUM_BIN: 'named/geth', INIT_CWD: root })).toBe(named);
});

test.each([undefined, ''])("with GOQUORUM_BIN=%s, the PATH search skips go-ethereum's geth", async (GOQUORUM_BIN) => {
  const env = { PATH, GOQUORUM_BIN };
  await provideGoQuorum(log, env);
  expect(env.GOQUORUM_BIN).toBe(inPath);
});

test('the binary from the official image is the last resort, and does not replace that image in clusters', async () => {
  const env: NodeJS.ProcessEnv = { PATH: dirname(ethereum) };
  await provideGoQuorum(log, env);
  expect([env.GOQUORUM_BIN, namedGoQuorum(env)]).toEqual([fromImage, undefined]);
});

test.each([
  ['go-ethereum', ethereum],
  ['a missing file', join(root, 'missing')],
])('GOQUORUM_BIN that names %s is an error', async (_, GOQUORUM_BIN) => {
  await expect(provideGoQuorum(log, { PATH, GOQUORUM_BIN })).rejects.toThrow(`GOQUORUM_BIN: \`${GOQUORUM_BIN} `);
});
