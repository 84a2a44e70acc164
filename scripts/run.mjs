// Installs dependencies if needed, then runs a TypeScript program of this repository with the pinned Node.js. This file
// is plain JavaScript because the host's Node.js (20 or newer) starts it:
//   node scripts/run.mjs tools/src/demo/main.ts [arguments]
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { missingCompilers, missingForDemo, missingForInstall, precompileForDemo } from './prerequisites.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const modules = join(root, 'node_modules');
const marker = join(modules, '.installed-lockfile');
const lock = join(root, '.install-lock');

function say(line) {
  process.stdout.write(`[setup] ${line}\n`);
}

function fail(line) {
  process.stderr.write(`[setup] ${line}\n`);
  process.exit(1);
}

function lockfileDigest() {
  const hash = createHash('sha256');
  hash.update(readFileSync(join(root, 'package-lock.json')));
  hash.update(process.platform + process.arch);
  return hash.digest('hex');
}

function isInstalled() {
  return (
    existsSync(marker) &&
    readFileSync(marker, 'utf8') === lockfileDigest() &&
    existsSync(join(modules, '.bin', 'node')) &&
    existsSync(join(modules, 'pkcs11js', 'build', 'Release', 'pkcs11.node'))
  );
}

function ensureCompiler() {
  const missing = missingCompilers();
  if (missing.length === 0) return;
  const line = `apt-get install -y g++ make python3`;
  say(`installing ${missing.join(', ')} with apt-get`);
  spawnSync('apt-get', ['update', '-qq'], { stdio: 'inherit' });
  const result = spawnSync('apt-get', ['install', '-y', '-qq', 'g++', 'make', 'python3'], { stdio: 'inherit' });
  if (result.status !== 0) fail(`could not install ${missing.join(', ')}; run: ${line}`);
}

/** Use the running Node.js's headers, so that node-gyp downloads none. With N-API, any version works. */
function headerSettings() {
  if (process.env.npm_config_nodedir) return {};
  const prefix = dirname(dirname(process.execPath));
  return existsSync(join(prefix, 'include', 'node', 'node_api.h')) ? { npm_config_nodedir: prefix } : {};
}

/** The binding must load on Debian 12. With g++'s default _GNU_SOURCE, it would need glibc 2.38 or newer. */
function compilerSettings() {
  if (process.platform !== 'linux') return {};
  const flags = [process.env.CXXFLAGS, '-U_GNU_SOURCE', '-D_DEFAULT_SOURCE', '-D_XOPEN_SOURCE=700'];
  return { CXXFLAGS: flags.filter(Boolean).join(' ') };
}

/** An installation takes a minute or two. After this long, assume that the lock's pid was reused by another process. */
const LOCK_MS = 20 * 60_000;

function ownerIsAlive() {
  try {
    if (Date.now() - statSync(lock).mtimeMs > LOCK_MS) return false;
    process.kill(Number(readFileSync(join(lock, 'pid'), 'utf8')), 0);
    return true;
  } catch {
    // The owner may not have written its pid yet, so honour a new lock for a few seconds.
    try {
      return !existsSync(join(lock, 'pid')) && Date.now() - statSync(lock).mtimeMs < 5_000;
    } catch {
      return false;
    }
  }
}

async function withLock(action) {
  for (let announced = false; ; ) {
    try {
      mkdirSync(lock);
      break;
    } catch (error) {
      if (error.code !== 'EEXIST') throw error;
      if (!ownerIsAlive()) {
        rmSync(lock, { recursive: true, force: true });
        continue;
      }
      if (!announced) say('waiting for another process that installs dependencies');
      announced = true;
      await new Promise((resolve) => setTimeout(resolve, 500));
    }
  }
  // Release the lock even if the action exits the process.
  const release = () => rmSync(lock, { recursive: true, force: true });
  process.once('exit', release);
  writeFileSync(join(lock, 'pid'), String(process.pid));
  action();
  release();
  process.off('exit', release);
}

function install() {
  if (isInstalled()) return;
  ensureCompiler();
  say('installing dependencies from package-lock.json, Node 24 among them (about a minute)');
  const result = spawnSync('npm', ['ci', '--no-fund', '--no-audit', '--loglevel=error'], {
    cwd: root,
    stdio: 'inherit',
    env: { ...process.env, ...headerSettings(), ...compilerSettings() },
  });
  if (result.status !== 0) fail('npm ci failed, see its message above; then run the same command again.');
  writeFileSync(marker, lockfileDigest());
  if (!isInstalled())
    fail('npm ci left no Node 24 or no PKCS#11 binding in node_modules; are install scripts allowed?');
}

function execute(program, args) {
  const child = spawn(join(modules, '.bin', 'node'), [program, ...args], {
    cwd: root,
    stdio: 'inherit',
    env: { ...process.env, PATH: `${join(modules, '.bin')}:${process.env.PATH ?? ''}` },
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
  child.on('exit', (code, signal) => {
    process.exitCode = code ?? (signal === 'SIGINT' ? 130 : 1);
  });
}

const major = Number(process.versions.node.split('.')[0]);
if (major < 20) fail(`Node ${process.versions.node} is too old to begin with; Node 20 or newer is needed.`);
const [program, ...args] = process.argv.slice(2);
if (program === undefined) fail('usage: node scripts/run.mjs <program.ts> [arguments]');
if (process.platform === 'win32') fail('Windows is not supported; run this in WSL 2.');
const isDemo = program === 'tools/src/demo/main.ts';
const missing = [...(isInstalled() ? [] : missingForInstall()), ...(isDemo ? missingForDemo(args) : [])];
if (missing.length > 0) fail(['missing:', ...missing].join('\n  - '));
if (isDemo && !args.includes('--down') && !args.includes('--help')) {
  say('On 2 cores, the demo takes 2 to 8 minutes the first time, and about 2 minutes after that.');
  if (!isInstalled()) precompileForDemo();
}
if (!isInstalled()) await withLock(install);
execute(join(root, program), args);
