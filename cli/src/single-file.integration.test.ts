import { spawn, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { VERSION } from '@quorum-operator/common/test/programs/version.ts';
import { makeIssuer, TestPki } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { report } from '../test/checklist/testing.ts';
import { startStandInGateway } from '../test/proxy/stand-in-gateway.ts';
import { renderHtml } from './checklist/html.ts';
import { unsignedFooter } from './checklist/signature.ts';
import { buildView } from './checklist/view.ts';
import { commands } from './commands.ts';

const root = join(import.meta.dirname, '../..');
const folder = mkdtempSync(join(tmpdir(), 'kubectl-quorum-'));
const packageDirectory = join(folder, 'kubectl-quorum');
/** The bundle as users install it: a single file with no node_modules beside it. */
const file = join(folder, 'bin', 'kubectl-quorum');

/** The host's Node.js comes first, and the pinned one last. The host's may be as old as version 20. */
const PATH = [
  ...(process.env.PATH ?? '').split(delimiter).filter((entry) => !entry.includes('node_modules')),
  join(process.execPath, '..'),
].join(delimiter);

function execute(program: string, ...args: string[]) {
  const { status, stdout, stderr } = spawnSync(program, args, {
    encoding: 'utf8',
    cwd: folder,
    env: { PATH, HOME: folder },
  });
  return { status, stdout, stderr };
}

const run = (...args: string[]) => execute(file, ...args);

beforeAll(() => {
  const built = spawnSync(process.execPath, [join(root, 'scripts/bundle.mjs'), '--out', folder, 'kubectl-quorum'], {
    encoding: 'utf8',
  });
  expect(built.status, built.stderr).toBe(0);
  mkdirSync(join(folder, 'bin'));
  copyFileSync(join(packageDirectory, 'kubectl-quorum'), file);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test('the bundle runs standalone and has its version built in', () => {
  expect(run('--version')).toMatchObject({ status: 0, stdout: `kubectl-quorum ${VERSION}\n` });
});

test("the bundle serves the payments page, and has its libraries' licences", async () => {
  const pki = await TestPki.create();
  const gateway = await startStandInGateway(pki);
  writeFileSync(pki.file('jwt'), await (await makeIssuer()).token('alice', 'rpc://eth_*'));
  const route = ['--url', gateway.url, '--ca-file', pki.tls.organizationCaFile, '--token-file', pki.file('jwt')];
  const args = ['proxy', ...route, '--read-only', '--port', '0', '--url-file', pki.file('url')];
  const proxy = spawn(file, args, { cwd: folder, env: { PATH, HOME: folder }, stdio: 'ignore' });
  onTestFinished(() => {
    proxy.kill('SIGKILL');
    gateway.close();
    pki.remove();
  });
  const script = async () => (await fetch(`${readFileSync(pki.file('url'), 'utf8').trim()}/page/main.js`)).text();
  await expect.poll(script).toContain('Approve and pay');
  expect(readFileSync(join(packageDirectory, 'THIRD-PARTY-LICENSES'), 'utf8')).toMatch(/^preact .*: MIT$/m);
});

test('the npm package installs offline and has no dependencies', () => {
  const { dependencies, scripts, engines } = JSON.parse(readFileSync(join(packageDirectory, 'package.json'), 'utf8'));
  expect({ dependencies, scripts }).toEqual({});
  const packed = execute('npm', 'pack', packageDirectory, '--silent');
  expect(packed, packed.stderr).toMatchObject({ status: 0 });
  const prefix = join(folder, 'prefix');
  const installed = execute('npm', 'install', '--global', '--offline', '--prefix', prefix, `./${packed.stdout.trim()}`);
  expect(installed, installed.stderr).toMatchObject({ status: 0 });
  const files = readdirSync(join(prefix, 'lib/node_modules/kubectl-quorum')).sort();
  expect(files).toEqual(['LICENSE', 'README.md', 'THIRD-PARTY-LICENSES', 'kubectl-quorum', 'package.json']);
  const program = join(prefix, 'bin/kubectl-quorum');
  expect(execute(program, '--version').stdout).toBe(`kubectl-quorum ${VERSION}\n`);
  expect(execute(program, 'audit', 'verify', '--help').stdout).toContain('--public-key');
  expect(readFileSync(join(root, 'cli/README.md'), 'utf8')).toContain(`Node ${engines.node.slice(2, -2)} or newer`);
});

test.skipIf(process.env.QUORUM_NIGHTLY !== '1')(
  'the plugin installs and reinstalls from a git URL of the last commit (QUORUM_NIGHTLY=1)',
  () => {
    const prefix = join(folder, 'from-git');
    // Keep the user's registry settings, but drop the npm_ variables that `npm test` exports.
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('npm_'));
    const env = { ...Object.fromEntries(inherited), PATH };
    for (const round of ['first', 'second']) {
      const args = ['install', '--global', '--prefix', prefix, `git+file://${root}`];
      const installed = spawnSync('npm', args, { cwd: folder, env, encoding: 'utf8' });
      expect(installed.status, `${round}: ${installed.stderr}`).toBe(0);
      const { stdout } = execute(join(prefix, 'bin/kubectl-quorum'), '--version');
      expect(stdout, round).toBe(`kubectl-quorum ${VERSION}\n`);
    }
  },
  900_000,
);

test('npm ci in a checkout builds no plugin', () => {
  // Without a PATH, and without the rest of the repository, as in the Dockerfile.
  const checkout = join(folder, 'checkout');
  mkdirSync(join(checkout, 'scripts'), { recursive: true });
  copyFileSync(join(root, 'scripts/prepare.mjs'), join(checkout, 'scripts/prepare.mjs'));
  const prepare = (command: string) =>
    spawnSync(process.execPath, ['scripts/prepare.mjs'], {
      cwd: checkout,
      env: { PATH: checkout, npm_command: command, npm_config_local_prefix: checkout },
      encoding: 'utf8',
    });
  expect(prepare('ci')).toMatchObject({ status: 0, stdout: '', stderr: '' });
  expect(prepare('pack')).toMatchObject({ status: 1, stderr: expect.stringContaining('npm ci failed') });
});

test('--help lists every command, and each command has its own help', () => {
  const { stdout } = run('--help');
  expect(commands).not.toEqual([]);
  for (const { name } of commands) expect(stdout).toMatch(new RegExp(`^  ${name} `, 'm'));
  for (const { name } of commands) {
    const help = run(name, '--help');
    expect(help.status, `${name}: ${help.stderr}`).toBe(0);
    expect(help.stdout).toContain(`kubectl quorum ${name}`);
  }
});

test('completes commands and their actions for kubectl', () => {
  expect(run('__complete', 'ch').stdout).toMatch(/^checklist\t[^\n]+\n:4\n$/);
  expect(run('__complete', 'checklist', 'v').stdout).toBe('verify\n:4\n');
  expect(run('completion').stdout).toContain('kubectl-quorum __complete "$@"');
});

test('reports usage errors in one line with a nonzero exit code', () => {
  expect(run('statsu')).toMatchObject({ status: 1, stderr: expect.stringContaining('command statsu') });
  for (const args of [[], ['rotate', 'account'], ['export']])
    expect(run(...args)).toMatchObject({ status: 2, stdout: expect.stringContaining('Usage:') });
  expect(run('status', '--nmespace', 'a').stderr).toMatch(
    /^kubectl quorum: .*'--nmespace'.*kubectl quorum status --help\n$/,
  );
  expect(run('status').stderr).toContain('no kubeconfig');
  expect(run('audit', 'verify', 'none', '--public-key', '0x04').stderr).toMatch(/^kubectl quorum: .*key.*0x04….*\n$/);
  expect(run('checklist', '--output', 'pdf').stderr).toMatch(/--output pdf: .*text, json, markdown, html/);
});

test.each([
  ['checklist verify page --signer alpha-signer', /--signer NAME .*-n NAMESPACE/],
  ['backup nightly -n demo-alpha --timeout soon', /--timeout soon: .*seconds/],
  ['rollout status -o yaml', /--output yaml: .*text, json/],
  ['restore last', /--from .*required/],
  ['restore last --to --apply', /--to .*--to=VALUE/],
  ['signer session --password=secret', /'--password'\./],
  ['logs -n demo verify --tail=-2', /--tail -2: .*--tail=-1/],
  ['relay --to alpha-signer', /--to alpha-signer: .*HOST:PORT/],
  ['relay --to alpha-signer:8443 --listen 99999', /--listen 99999: .*port/],
  ['signer users --token-file LICENSE', /--token-file LICENSE: .*JWT/],
])('%s exits with 1 and prints the correct usage', (command, message) => {
  copyFileSync(join(root, 'LICENSE'), join(folder, 'LICENSE'));
  expect(run(...command.split(' '))).toMatchObject({ status: 1, stderr: expect.stringMatching(message) });
});

test('validate evaluates the rules without a cluster, and the licences of its libraries are included', () => {
  const example = join(root, 'examples/consortium.yaml');
  expect(run('validate', '-f', example)).toMatchObject({ status: 0, stderr: '' });
  expect(run('validate', '-f', example, '--as-production')).toMatchObject({
    status: 1,
    stdout: expect.stringContaining('error FieldValueRequired: QuorumNode demo-alpha/alpha-member, spec.image'),
  });
  const licences = readFileSync(join(packageDirectory, 'THIRD-PARTY-LICENSES'), 'utf8');
  expect(licences).toMatch(/^@marcbachmann\/cel-js \S+: MIT$[\s\S]+^ajv \S+: MIT$/m);
});

test("plan describes a new signer's permissions without a cluster", () => {
  const [base, head] = ['one-node', 'one-signer'].map((name) => join(root, `examples/${name}.yaml`));
  const { status, stdout } = run('plan', '-f', head!, '--base', base!, '-o', 'json');
  expect(status).toBe(4);
  expect(JSON.parse(stdout).effects).toContainEqual(expect.objectContaining({ reason: 'unlimited_access' }));
});

test('checklist verify works without a cluster', () => {
  const page = join(folder, 'page.html');
  writeFileSync(page, renderHtml(buildView(report(), new Date())) + unsignedFooter);
  expect(run('checklist', 'verify', page)).toMatchObject({
    status: 1,
    stdout: expect.stringContaining('not signed'),
  });
});
