import { existsSync, globSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { scopesOf } from '@quorum-operator/signer-sidecar/base/scopes.ts';
import { createLocalJWKSet, decodeJwt, jwtVerify } from 'jose';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { proxyCommand, workstationFiles } from './commands.ts';
import { createIssuer, createLoginKey } from './users.ts';
import { writeWorkstation } from './workstation.ts';

const cache = await mkdtemp(join(tmpdir(), "alice's $cache "));
const directory = join(cache, 'demos', 'workstation-test');
const files = workstationFiles(directory);
const login = { consortium: 'demo', keys: { alpha: await createLoginKey(), bravo: await createLoginKey() } };

const shell = async (script: string) => (await run('/bin/sh', ['-c', script], { env: { PATH: files.bin } })).stdout;

beforeAll(async () => {
  const kubectl = join(cache, 'stand-in');
  await writeFile(kubectl, '#!/bin/sh\nprintf "%s\\n" "$@"\n', { mode: 0o700 });
  await mkdir(directory, { recursive: true });
  await writeFile(files.password, 'of an earlier demo', { mode: 0o644 });
  await writeWorkstation(directory, { login, password: 'secret', kubectl });
});
afterAll(() => rm(cache, { recursive: true, force: true }));

test('only the user can read the credentials, even if an earlier demo left them readable', async () => {
  const modes = await Promise.all([directory, files.login, files.password].map((file) => stat(file)));
  expect(modes.map(({ mode }) => mode & 0o777)).toEqual([0o700, 0o600, 0o600]);
});

test('the printed command keeps paths with spaces and quotes intact', async () => {
  const kubeconfig = join(cache, 'kubeconfig');
  const args = await shell(`PATH=/nonexistent; ${proxyCommand({ directory, kubeconfig, context: 'my cluster' })}`);
  expect(args.split('\n')).toEqual(expect.arrayContaining([files.password, files.url, kubeconfig, 'my cluster']));
});

test('the plugin and the token command need no Node.js in PATH', async () => {
  const [version, token] = (await shell('kubectl-quorum --version && demo-token')).split('\n');
  expect(version).toMatch(/^kubectl-quorum \d/);
  const { jwks, issuer, audience } = await createIssuer('demo', 'alpha', login.keys.alpha);
  const { payload } = await jwtVerify(token as string, createLocalJWKSet(jwks), { issuer, audience });
  expect(payload.sub).toBe('alice');
});

test('the token command refuses an unknown user, and lists the users', async () => {
  await expect(shell('demo-token nobody')).rejects.toThrow('[alice|paula|bob]');
});

test('the token command reads a login file with one key, and refuses a user whose key it lacks', async () => {
  const [file, key] = [join(cache, 'one-key.json'), login.keys.alpha];
  await writeFile(file, JSON.stringify({ consortium: 'demo', organization: 'alpha', user: 'alice', key }));
  const args = [join(import.meta.dirname, 'token-main.ts'), file];
  const { stdout } = await run(process.execPath, args);
  const { jwks } = await createIssuer('demo', 'alpha', key);
  expect((await jwtVerify(stdout.trim(), createLocalJWKSet(jwks))).payload.sub).toBe('alice');
  await expect(run(process.execPath, [...args, 'bob'])).rejects.toThrow('npm run demo');
});

test('the demo token has every scope that the manual names', async () => {
  const pages = globSync('docs/**/*.md', { cwd: repository }).map((page) =>
    readFileSync(join(repository, page), 'utf8'),
  );
  const named = (pattern: RegExp) => [...new Set(pages.flatMap((page) => page.match(pattern) ?? []))];
  const methods = named(/(?<=rpc:\/\/)[a-z]\w*_[a-z]\w+/g).filter((name) => name !== 'module_method');
  const others = named(/\b(signer|ledger|reports|audit)(:[a-z]+)+\b/g);
  expect(methods).toContain('debug_traceTransaction');
  expect(others).toContain('ledger:read');
  const scopes = scopesOf(decodeJwt((await shell('demo-token')).trim()));
  expect([...methods.filter((name) => !scopes.allows(name)), ...others.filter((name) => !scopes.has(name))]).toEqual(
    [],
  );
});

test('--down removes the credentials if the cluster is already gone', async () => {
  const args = [join(import.meta.dirname, 'main.ts'), '--down', '--name', 'workstation-test'];
  await run(process.execPath, args, { env: { ...process.env, QUORUM_OPERATOR_CACHE: cache } });
  expect(existsSync(directory)).toBe(false);
});
