// Checks the demo's prerequisites. It runs before `npm ci`, so it is plain JavaScript for Node 20 without dependencies.
import { spawn, spawnSync } from 'node:child_process';
import { closeSync, existsSync, openSync, readdirSync, readSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { parseArgs } from 'node:util';
import { GO_ENVIRONMENT, UNOPTIMIZED_BUILD } from './go-build.mjs';
import { findPathTool, PATH_TOOLS } from './path-tools.mjs';

const { env, platform } = process;
const isMac = platform === 'darwin';
const isRoot = process.getuid?.() === 0;

/** Searches the same folders as common/test/programs/process.ts. */
function find(program) {
  const folders = [...(env.PATH ?? '').split(delimiter), '/usr/local/sbin', '/usr/sbin', '/sbin', '/usr/local/go/bin'];
  return folders.flatMap((folder) => (folder ? join(folder, program) : [])).find(existsSync);
}

/** Returns a program's output, or undefined if it is missing, fails or hangs. */
function output(program, ...args) {
  const file = find(program);
  const result = file && spawnSync(file, args, { encoding: 'utf8', timeout: 10_000 });
  return result?.status === 0 ? result.stdout.trim() : undefined;
}

const canInstall = () => isRoot && find('apt-get') !== undefined;

/** pkcs11js has no prebuilt binary, so `npm ci` compiles it. */
export const missingCompilers = () => ['g++', 'make', 'python3'].filter((program) => !find(program));

/** Lists the prerequisites of `npm ci` that are missing and cannot be installed automatically. */
export function missingForInstall() {
  const missing = find('npm') ? [] : ['npm: install it with Node.js, from https://nodejs.org'];
  // macOS has stubs of these programs even without the tools.
  if (isMac && output('xcode-select', '-p') === undefined) {
    missing.push('the Xcode command line tools: run xcode-select --install');
  } else if (missingCompilers().length > 0 && !canInstall()) {
    missing.push(`${missingCompilers().join(', ')}: install them (Debian: apt-get install g++ make python3)`);
  }
  return missing;
}

/** Lists the missing prerequisites of `npm run demo -- ARGS`, each with how to get it. */
export function missingForDemo(args) {
  const text = { type: 'string' };
  const options = { context: text, kubeconfig: text, registry: text };
  const { context, kubeconfig, registry, down, help } = parseArgs({ args, options, strict: false }).values;
  if (down || help) return [];
  const docker = dockerEngine();
  const given = context !== undefined || kubeconfig !== undefined;
  const local = docker === undefined && platform === 'linux' && isRoot;
  const onKind = given ? String(context).startsWith('kind-') && !registry : !local;
  return [
    ...(local ? missingWithoutDocker(given) : missingOfDocker(docker, given)),
    ...missingTools(['kubectl', 'helm', ...(onKind ? ['kind'] : []), ...(local && !given ? LOCAL_CLUSTER : [])]),
    ...unfitGoQuorum(given ? undefined : (docker?.architecture ?? process.arch)),
    ...(typeof kubeconfig === 'string' && !existsSync(kubeconfig)
      ? [`the file ${kubeconfig}: correct --kubeconfig`]
      : []),
    ...(given && !onKind && !registry && !kubeconfig
      ? [`a registry that context ${context} pulls from: add --registry PREFIX`]
      : []),
  ];
}

function dockerEngine() {
  const info = output('docker', 'info', '--format', '{{.Architecture}} {{.NCPU}} {{.MemTotal}}');
  const [machine, cpus, memory] = info?.split(' ') ?? [];
  // Some versions exit with 0 and print empty fields when the daemon is down.
  if (!(Number(cpus) > 0)) return undefined;
  return { architecture: { x86_64: 'x64', aarch64: 'arm64' }[machine], cpus: Number(cpus), memory: Number(memory) };
}

function missingOfDocker(docker, given) {
  if (!find('docker')) {
    return [
      `Docker: install ${isMac ? 'Docker Desktop or Colima' : 'it, or run as root for a cluster without Docker'}`,
    ];
  }
  const missing = [];
  if (docker === undefined)
    missing.push('a running Docker engine: start it, and check that `docker info` works for your user');
  if (output('docker', 'buildx', 'version') === undefined)
    missing.push('Docker Buildx: install the package docker-buildx');
  // Docker reports a little less memory than it was given.
  if (docker !== undefined && !given && (docker.cpus < 2 || docker.memory < 3.5 * 2 ** 30)) {
    const has = `${docker.cpus} CPUs and ${(docker.memory / 2 ** 30).toFixed(1)} GiB`;
    missing.push(`resources for Docker, which has ${has}: give it 4 CPUs and 8 GiB in its settings`);
  }
  return missing;
}

/** Root on Linux builds with podman and runs a local cluster. With apt, the demo installs what is missing. */
function missingWithoutDocker(given) {
  if (canInstall()) return [];
  const cluster = given ? [] : ['etcd', 'containerd', 'runc', 'nft', 'ip', 'catatonit', 'busybox'];
  const missing = ['podman', 'mmdebstrap', ...cluster].filter((program) => !find(program));
  return missing.length === 0 ? [] : [`${missing.join(', ')}: install them, or start Docker`];
}

const LOCAL_CLUSTER = ['kube-apiserver', 'kubelet', 'coredns', 'kube-network-policies'];
const IN_CONDA_FORGE = ['kubectl', 'helm', 'kube-apiserver', 'kubelet', 'coredns'];

function isCached(program) {
  const cache = env.QUORUM_OPERATOR_CACHE || join(env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'quorum-operator');
  const folders = existsSync(join(cache, 'bin')) ? readdirSync(join(cache, 'bin')) : [];
  return folders.some((folder) => existsSync(join(cache, 'bin', folder, program)));
}

/**
 * Fills Go's build cache with the standard packages of a local cluster's NetworkPolicy agent, on the processor time that
 * `npm ci` leaves idle. If this fails, the agent's build compiles them.
 */
export function precompileForDemo() {
  if (platform !== 'linux' || !isRoot || !find('go') || isCached('kube-network-policies') || dockerEngine()) return;
  const packages = [
    'net/http',
    'encoding/json',
    'encoding/xml',
    'go/doc',
    'go/parser',
    'log/slog',
    'testing',
    'text/template',
  ];
  const command = ['-n', '19', find('go'), 'build', '-trimpath', ...UNOPTIMIZED_BUILD, ...packages];
  spawn('nice', command, { env: { ...env, ...GO_ENVIRONMENT }, stdio: 'ignore' })
    .on('error', () => {})
    .unref();
}

/** Checks the sources of `ensurePrograms` (common/test/programs/tools.ts): the cache, conda-forge, Go and PATH. */
function missingTools(programs) {
  const missing = programs.filter(
    (program) =>
      !isCached(program) && !(IN_CONDA_FORGE.includes(program) && find('micromamba')) && !findPathTool(program),
  );
  if (missing.length === 0 || Number(/go1\.(\d+)/.exec(output('go', 'env', 'GOVERSION') ?? '')?.[1]) >= 24) return [];
  const go = 'Go 1.24 or newer from https://go.dev/dl';
  const install = isMac ? `run brew install ${missing.join(' ')}` : 'put them in PATH';
  const names = missing.map((name) => (name in PATH_TOOLS ? `${name} ${PATH_TOOLS[name].minimum} or newer` : name));
  return [`${names.join(', ')}: ${isRoot ? '' : `${install}, or `}install ${go}, with which the demo builds them`];
}

/** @param architecture in the form of `process.arch`, or undefined if unknown */
function unfitGoQuorum(architecture) {
  if (!env.GOQUORUM_BIN) return [];
  const header = Buffer.alloc(20);
  const advice = 'name a Linux build of geth, or unset it to use the official image';
  try {
    const file = openSync(env.GOQUORUM_BIN);
    readSync(file, header);
    closeSync(file);
  } catch {
    return [`a readable file at GOQUORUM_BIN (${env.GOQUORUM_BIN}): ${advice}`];
  }
  const isElf = header.readUInt32BE(0) === 0x7f454c46;
  const fits = isElf && (!architecture || header.readUInt16LE(18) === { x64: 62, arm64: 183 }[architecture]);
  const wanted = `a Linux${architecture ? ` ${architecture}` : ''} program`;
  return fits ? [] : [`${wanted} at GOQUORUM_BIN, since it runs in a container: ${advice}`];
}
