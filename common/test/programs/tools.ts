import {
  access,
  chmod,
  constants,
  copyFile,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { GO_ENVIRONMENT, UNOPTIMIZED_BUILD } from '../../../scripts/go-build.mjs';
import { findPathTool } from '../../../scripts/path-tools.mjs';
import { cacheDirectory } from './cache.ts';
import { withLock } from './lock.ts';
import { findProgram, run, searchPath } from './process.ts';
import {
  ARGO_CD_MAIN,
  CERT_MANAGER_MAIN,
  COREDNS_MAIN,
  NETWORK_POLICIES_MAIN,
  NETWORK_POLICIES_REPLACEMENTS,
  NETWORK_POLICIES_SUMS,
  VAULT_MAIN,
} from './tool-sources.ts';

export type Log = (line: string) => void;

export const VERSIONS = {
  // conda-forge also has these Kubernetes and Helm versions.
  kubernetes: 'v1.34.3',
  helm: 'v3.19.0',
  coredns: 'v1.13.1',
  // The only version on conda-forge.
  packagedCoredns: '1.8.4',
  networkPolicies: 'v0.8.0',
  kind: 'v0.33.0',
  certManager: 'v1.21.2',
  age: 'v1.2.1',
  versitygw: 'v1.8.0',
  seaweedfs: '4.18',
  // The newest version on conda-forge.
  prometheus: '2.34.0',
  // Later versions are not under an open-source licence.
  vault: 'v1.14.1',
  cloudNativePg: 'v1.30.2',
  // Only the module with the CRDs is used. Its controllers are not run.
  externalSnapshotter: 'v8.7.0',
  argoCd: 'v3.2.0',
  kustomizeController: 'v1.7.3',
  // The first version with Helm 4. It needs Go 1.26.
  helmController: 'v1.5.0',
  traefik: '3.7.1',
  // The version that this Traefik is built with. Only its CRDs are used.
  gatewayApi: 'v1.5.1',
} as const;

const CERT_MANAGER = 'github.com/cert-manager/cert-manager';
const VAULT = 'github.com/hashicorp/vault';
const CLOUDNATIVE_PG = 'github.com/cloudnative-pg/cloudnative-pg';
const EXTERNAL_SNAPSHOTTER = 'github.com/kubernetes-csi/external-snapshotter/client/v8';
const ARGO_CD = 'github.com/argoproj/argo-cd/v3';
const FLUX_CONTROLLERS = {
  'kustomize-controller': { version: VERSIONS.kustomizeController, crd: 'kustomize.toolkit.fluxcd.io_kustomizations' },
  'helm-controller': { version: VERSIONS.helmController, crd: 'helm.toolkit.fluxcd.io_helmreleases' },
} as const;

export type FluxController = keyof typeof FLUX_CONTROLLERS;

/** Kubernetes 1.x releases its staging libraries as v0.x. */
const STAGING = VERSIONS.kubernetes.replace(/^v1\./, 'v0.');

interface Recipe {
  /** Folder under `bin/` and `build/` of the cache. */
  directory: string;
  /** Expected build time on two cores, for the progress line. */
  duration: string;
  /** Go package of the program, or `.` for a main package from tool-sources.ts. */
  package: string;
  ldflags: string;
  flags?: readonly string[];
  /** Path of the build module. A path inside another module can import that module's internal packages. */
  path?: string;
  /** Fills an empty build folder with a Go module that can build the package. */
  module: (build: Build) => Promise<void>;
  packaged?: Packaged;
}

/** A program that only conda-forge provides. */
type PackageOnly = Required<Pick<Recipe, 'directory' | 'packaged'>>;

interface Packaged {
  name: string;
  /** Without `v`. */
  version: string;
  programs: readonly string[];
}

interface Build {
  directory: string;
  go(args: string[]): Promise<string>;
}

const KUBERNETES_PROGRAMS = [
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kubelet',
  'kube-proxy',
  'kubectl',
] as const;

export type Program =
  | (typeof KUBERNETES_PROGRAMS)[number]
  | 'helm'
  | 'coredns'
  | 'kube-network-policies'
  | 'kind'
  | 'cert-manager'
  | 'age'
  | 'versitygw'
  | 'weed'
  | 'prometheus'
  | 'traefik'
  | 'vault'
  | 'cloudnative-pg'
  | 'argocd'
  | FluxController;

const KUBERNETES_PACKAGES: Readonly<Record<string, readonly (typeof KUBERNETES_PROGRAMS)[number][]>> = {
  'kubernetes-server': ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'],
  'kubernetes-node': ['kubelet', 'kube-proxy'],
  'kubernetes-client': ['kubectl'],
};

const KUBERNETES_MINUTES: Partial<Record<Program, string>> = { 'kube-apiserver': 'about 5 minutes' };

/** For large programs whose speed does not matter: no inlining and no debug information. */
const QUICK_BUILD = ['-gcflags=all=-l -dwarf=false'];

const RECIPES = {
  ...(Object.fromEntries(KUBERNETES_PROGRAMS.map((program) => [program, kubernetes(program)])) as Record<
    (typeof KUBERNETES_PROGRAMS)[number],
    Recipe
  >),
  helm: {
    directory: `helm-${VERSIONS.helm}`,
    duration: 'about 3 minutes',
    package: 'helm.sh/helm/v3/cmd/helm',
    // Without these, `helm template` and `helm lint` assume Kubernetes 1.20.
    ldflags: [
      `-X helm.sh/helm/v3/internal/version.version=${VERSIONS.helm}`,
      ...['chartutil', 'lint/rules'].flatMap((name) => [
        `-X helm.sh/helm/v3/pkg/${name}.k8sVersionMajor=1`,
        `-X helm.sh/helm/v3/pkg/${name}.k8sVersionMinor=${VERSIONS.kubernetes.split('.')[1]}`,
      ]),
    ].join(' '),
    module: (build) => toolModule(build, `helm.sh/helm/v3/cmd/helm@${VERSIONS.helm}`),
    packaged: { name: 'kubernetes-helm', version: VERSIONS.helm.slice(1), programs: ['helm'] },
  },
  kind: {
    directory: `kind-${VERSIONS.kind}`,
    duration: 'about 1 minute',
    package: 'sigs.k8s.io/kind',
    ldflags: '',
    module: (build) => toolModule(build, `sigs.k8s.io/kind@${VERSIONS.kind}`),
  },
  // Tests check that this tool can decrypt backups.
  age: {
    directory: `age-${VERSIONS.age}`,
    duration: 'some seconds',
    package: 'filippo.io/age/cmd/age',
    ldflags: '',
    module: (build) => toolModule(build, `filippo.io/age/cmd/age@${VERSIONS.age}`),
  },
  // An S3 server with Object Lock and STS.
  weed: {
    directory: `seaweedfs-${VERSIONS.seaweedfs}`,
    packaged: { name: 'seaweedfs', version: VERSIONS.seaweedfs, programs: ['weed'] },
  },
  // Debian's Prometheus is built without Kubernetes service discovery.
  prometheus: {
    directory: `prometheus-${VERSIONS.prometheus}`,
    packaged: { name: 'prometheus', version: VERSIONS.prometheus, programs: ['prometheus'] },
  },
  traefik: {
    directory: `traefik-${VERSIONS.traefik}`,
    packaged: { name: 'traefik', version: VERSIONS.traefik, programs: ['traefik'] },
  },
  // An S3 server whose objects are plain files, for nightly tests that read or move them.
  versitygw: {
    directory: `versitygw-${VERSIONS.versitygw}`,
    duration: 'about 2 minutes',
    package: 'github.com/versity/versitygw/cmd/versitygw',
    ldflags: '',
    flags: QUICK_BUILD,
    module: (build) => toolModule(build, `github.com/versity/versitygw/cmd/versitygw@${VERSIONS.versitygw}`),
  },
  coredns: {
    directory: `coredns-${VERSIONS.packagedCoredns}-or-${VERSIONS.coredns}`,
    duration: 'about 2 minutes',
    package: '.',
    ldflags: '',
    flags: UNOPTIMIZED_BUILD,
    module: corednsModule,
    packaged: { name: 'coredns', version: VERSIONS.packagedCoredns, programs: ['coredns'] },
  },
  'kube-network-policies': {
    directory: `network-policy-agent-${VERSIONS.networkPolicies}`,
    duration: 'about 2 minutes',
    package: '.',
    ldflags: '',
    flags: UNOPTIMIZED_BUILD,
    module: networkPoliciesModule,
  },
  'cert-manager': {
    directory: `cert-manager-${VERSIONS.certManager}`,
    duration: 'about 4 minutes',
    package: '.',
    ldflags: '',
    flags: QUICK_BUILD,
    path: `${CERT_MANAGER}/quorum-operator-tools`,
    module: certManagerModule,
  },
  vault: {
    directory: `vault-${VERSIONS.vault}`,
    duration: 'about 8 minutes',
    package: '.',
    ldflags: '',
    flags: QUICK_BUILD,
    module: vaultModule,
  },
  'cloudnative-pg': {
    directory: `cloudnative-pg-${VERSIONS.cloudNativePg}`,
    duration: 'about 4 minutes',
    package: `${CLOUDNATIVE_PG}/cmd/manager`,
    ldflags: '',
    flags: QUICK_BUILD,
    module: (build) => toolModule(build, `${CLOUDNATIVE_PG}/cmd/manager@${VERSIONS.cloudNativePg}`),
  },
  argocd: {
    directory: `argocd-${VERSIONS.argoCd}`,
    duration: 'about 8 minutes',
    package: '.',
    ldflags: `-X ${ARGO_CD}/common.version=${VERSIONS.argoCd.slice(1)}`,
    flags: QUICK_BUILD,
    module: argoCdModule,
  },
  'kustomize-controller': flux('kustomize-controller'),
  'helm-controller': flux('helm-controller'),
} satisfies Record<Program, Recipe | PackageOnly>;

export function programPath(program: Program): string {
  return join(cacheDirectory(), 'bin', RECIPES[program].directory, program);
}

/** Finds a program without installing it: in the cache, or else a recent kind, kubectl or helm in PATH. */
export async function findTool(program: Program): Promise<string | undefined> {
  return (await isExecutable(programPath(program))) ? programPath(program) : findPathTool(program);
}

/** Whether `ensurePrograms` has a source for all of these. Downloads and builds nothing. */
export async function canProvide(...programs: Program[]): Promise<boolean> {
  for (const program of programs) {
    const recipe: Recipe | PackageOnly = RECIPES[program];
    const isPackaged = recipe.packaged !== undefined && (await findProgram('micromamba')) !== undefined;
    if (!isPackaged && !(await findTool(program)) && !('module' in recipe && (await hasGo()))) return false;
  }
  return true;
}

export function hasGo(): Promise<boolean> {
  return findGo().then(Boolean, () => false);
}

/** Programs in PATH that replace pinned ones. Kept so that a failed installation is not repeated for each command. */
const fallbacks = new Map<Program, string>();

/**
 * Returns the paths of the pinned programs. Missing programs are installed from conda-forge if micromamba can
 * provide them, or else built from their Go modules. If two processes need the same program, the second waits. A
 * program gets its final name only when it is complete. A program in PATH is the last resort; see `findTool`.
 */
export async function ensurePrograms<P extends Program>(programs: readonly P[], log: Log): Promise<Record<P, string>> {
  const ensure = async (program: P): Promise<[P, string]> => {
    const pinned = programPath(program);
    try {
      if (!(await isExecutable(pinned)) && !fallbacks.has(program)) await build(program, pinned, log);
    } catch (error) {
      const fallback = findPathTool(program);
      if (fallback === undefined) throw error;
      log(`using ${fallback}, because ${RECIPES[program].directory} cannot be installed with micromamba or Go`);
      fallbacks.set(program, fallback);
    }
    return [program, fallbacks.get(program) ?? pinned];
  };
  return Object.fromEntries(await Promise.all(programs.map(ensure))) as Record<P, string>;
}

async function build(program: Program, path: string, log: Log): Promise<void> {
  const recipe: Recipe | PackageOnly = RECIPES[program];
  const directory = join(cacheDirectory(), 'build', recipe.directory);
  const waiting = (pid: number): void => {
    if (pid !== process.pid) log(`waiting for process ${pid}, which builds ${recipe.directory}`);
  };
  await withLock(`${directory}.lock`, waiting, async () => {
    if (await isExecutable(path)) return;
    if (recipe.packaged && (await install(recipe.packaged, dirname(path), log))) return;
    if (!('module' in recipe)) throw new Error(`${recipe.directory} needs micromamba and access to conda-forge`);
    const go = await findGo();
    log(
      `building ${program} ${recipe.directory.slice(recipe.directory.lastIndexOf('-') + 1)} (${recipe.duration}, once)`,
    );
    const build: Build = { directory, go: (args) => runGo(go, directory, args) };
    await prepare(build, recipe);
    await mkdir(join(path, '..'), { recursive: true });
    const partial = `${path}.partial`;
    const flags = ['-trimpath', ...(recipe.flags ?? []), '-ldflags', `-s -w ${recipe.ldflags}`];
    await build.go(['build', ...flags, '-o', partial, recipe.package]);
    await rename(partial, path);
  });
}

/** @returns false if micromamba is missing or the installation fails */
async function install({ name, version, programs }: Packaged, folder: string, log: Log): Promise<boolean> {
  const micromamba = await findProgram('micromamba');
  if (micromamba === undefined) return false;
  log(`installing ${name} ${version} from conda-forge`);
  const prefix = await mkdtemp(join(cacheDirectory(), 'build', `${name}-`));
  try {
    const source = ['--override-channels', '--channel', 'conda-forge'];
    // Keep micromamba's own files in the temporary prefix. --no-rc makes it ignore user settings.
    const env = { ...process.env, MAMBA_ROOT_PREFIX: join(prefix, 'root') };
    // Installations take turns, and share the channel's index, which takes longer to read than a package.
    const index = join(cacheDirectory(), 'build', 'conda-index');
    for (const path of [index, join(prefix, 'root', 'pkgs')]) await mkdir(path, { recursive: true });
    await symlink(index, join(prefix, 'root', 'pkgs', 'cache'));
    const flags = ['--yes', '--quiet', '--no-rc', '--no-deps', ...source, '--prefix', join(prefix, 'env')];
    const create = () => run(micromamba, ['create', ...flags, `${name}=${version}`], { env, timeoutMs: 300_000 });
    await withLock(`${index}.lock`, () => {}, create);
    await mkdir(folder, { recursive: true });
    for (const program of programs) await rename(join(prefix, 'env', 'bin', program), join(folder, program));
    return true;
  } catch (error) {
    log(`${name} ${version} is not to be had there: ${(error as Error).message.split('\n')[0]}`);
    return false;
  } finally {
    await rm(prefix, { recursive: true, force: true });
  }
}

/** Creates the Go module once. The file `ready` distinguishes a complete module from an interrupted attempt. */
async function prepare(build: Build, recipe: Recipe): Promise<void> {
  const ready = join(build.directory, 'ready');
  if (await exists(ready)) return;
  await rm(build.directory, { recursive: true, force: true });
  await mkdir(build.directory, { recursive: true });
  await build.go(['mod', 'init', recipe.path ?? 'quorum-operator.local/tools']);
  await recipe.module(build);
  await writeFile(ready, '');
}

function kubernetes(program: (typeof KUBERNETES_PROGRAMS)[number]): Recipe {
  const version = 'k8s.io/component-base/version';
  const [name, programs] = Object.entries(KUBERNETES_PACKAGES).find(([, content]) => content.includes(program))!;
  return {
    directory: `kubernetes-${VERSIONS.kubernetes}`,
    duration: KUBERNETES_MINUTES[program] ?? 'about 1 minute',
    package: `k8s.io/kubernetes/cmd/${program}`,
    ldflags: `-X ${version}.gitVersion=${VERSIONS.kubernetes} -X ${version}.gitMajor=1 -X ${version}.gitMinor=${VERSIONS.kubernetes.split('.')[1]}`,
    module: kubernetesModule,
    packaged: { name, version: VERSIONS.kubernetes.slice(1), programs },
  };
}

/**
 * Kubernetes requires its staging libraries as v0.0.0 and replaces them with local folders, so a dependent module must
 * pin real versions.
 */
async function kubernetesModule(build: Build): Promise<void> {
  const source = await sourceOf(build, `k8s.io/kubernetes@${VERSIONS.kubernetes}`);
  const staged = stagedModules(await readFile(join(source, 'go.mod'), 'utf8'));
  await build.go(['mod', 'edit', ...staged.map((name) => `-replace=${name}=${name}@${STAGING}`)]);
  await build.go(['mod', 'edit', `-require=k8s.io/kubernetes@${VERSIONS.kubernetes}`]);
  for (const program of KUBERNETES_PROGRAMS) {
    await build.go(['get', '-tool', `k8s.io/kubernetes/cmd/${program}@${VERSIONS.kubernetes}`]);
  }
}

export function stagedModules(goMod: string): string[] {
  const names = [...goMod.matchAll(/^\s+(k8s\.io\/[a-z0-9-]+) v0\.0\.0(\s|$)/gm)].map((match) => match[1]!);
  return [...new Set(names)].sort();
}

async function toolModule(build: Build, target: string): Promise<void> {
  await build.go(['get', '-tool', target]);
}

/** The full set of CoreDNS plugins would pull in three cloud SDKs. */
async function corednsModule(build: Build): Promise<void> {
  await writeFile(join(build.directory, 'main.go'), COREDNS_MAIN);
  const libraries = ['api', 'apimachinery', 'client-go'].map((name) => `-require=k8s.io/${name}@${STAGING}`);
  await build.go(['mod', 'edit', `-require=github.com/coredns/coredns@${VERSIONS.coredns}`, ...libraries]);
  await build.go(['mod', 'tidy']);
}

async function certManagerModule(build: Build): Promise<void> {
  await writeFile(join(build.directory, 'main.go'), CERT_MANAGER_MAIN);
  const source = await sourceOf(build, `${CERT_MANAGER}@${VERSIONS.certManager}`);
  await build.go(['mod', 'edit', `-require=${CERT_MANAGER}@${VERSIONS.certManager}`]);
  await copyFile(join(source, 'go.sum'), join(build.directory, 'go.sum'));
  await chmod(join(build.directory, 'go.sum'), 0o644);
  await build.go(['get', '.']);
}

async function vaultModule(build: Build): Promise<void> {
  await writeFile(join(build.directory, 'main.go'), VAULT_MAIN);
  const source = await sourceOf(build, `${VAULT}@${VERSIONS.vault}`);
  await build.go(['mod', 'edit', `-require=${VAULT}@${VERSIONS.vault}`]);
  await copyFile(join(source, 'go.sum'), join(build.directory, 'go.sum'));
  await chmod(join(build.directory, 'go.sum'), 0o644);
  await build.go(['get', '.']);
}

async function argoCdModule(build: Build): Promise<void> {
  await writeFile(join(build.directory, 'main.go'), ARGO_CD_MAIN);
  await requireWithReplacements(build, `${ARGO_CD}@${VERSIONS.argoCd}`);
  await build.go(['get', '.']);
}

function flux(controller: FluxController): Recipe {
  const { version } = FLUX_CONTROLLERS[controller];
  const path = `github.com/fluxcd/${controller}`;
  return {
    directory: `${controller}-${version}`,
    duration: 'about 8 minutes',
    package: path,
    ldflags: '',
    flags: QUICK_BUILD,
    async module(build) {
      await requireWithReplacements(build, `${path}@${version}`);
      await toolModule(build, `${path}@${version}`);
    },
  };
}

/** Requires a module and repeats its checksums and `replace` directives, which Go reads only from the main module. Replacements by folders are left out. */
async function requireWithReplacements(build: Build, module: string): Promise<void> {
  type Version = { Path: string; Version?: string };
  const source = await sourceOf(build, module);
  const goMod = await build.go(['mod', 'edit', '-json', join(source, 'go.mod')]);
  const replacements = (JSON.parse(goMod) as { Replace: { Old: Version; New: Version }[] }).Replace.flatMap(
    ({ Old, New }) => (New.Version ? [`-replace=${Old.Path}=${New.Path}@${New.Version}`] : []),
  );
  await build.go(['mod', 'edit', `-require=${module}`, ...replacements]);
  await copyText(join(source, 'go.sum'), join(build.directory, 'go.sum'));
}

/** Returns a module's directory in Go's cache, downloading it if needed. */
async function sourceOf({ go }: Pick<Build, 'go'>, module: string): Promise<string> {
  return (JSON.parse(await go(['mod', 'download', '-json', module])) as { Dir: string }).Dir;
}

export function certManagerCrds(): Promise<string> {
  const folder = dirname(programPath('cert-manager'));
  return cacheModuleFile(folder, 'crds', `${CERT_MANAGER}@${VERSIONS.certManager}`, join('deploy', 'crds'));
}

export function cloudNativePgManifest(): Promise<string> {
  const file = join('releases', `cnpg-${VERSIONS.cloudNativePg.slice(1)}.yaml`);
  const folder = dirname(programPath('cloudnative-pg'));
  return cacheModuleFile(folder, 'install.yaml', `${CLOUDNATIVE_PG}@${VERSIONS.cloudNativePg}`, file);
}

/** Installs Argo CD without its UI and API server. */
export function argoCdManifest(): Promise<string> {
  const folder = dirname(programPath('argocd'));
  return cacheModuleFile(
    folder,
    'install.yaml',
    `${ARGO_CD}@${VERSIONS.argoCd}`,
    join('manifests', 'core-install.yaml'),
  );
}

export function fluxCrd(controller: FluxController): Promise<string> {
  const { version, crd } = FLUX_CONTROLLERS[controller];
  const file = join('config', 'crd', 'bases', `${crd}.yaml`);
  const module = `${RECIPES[controller].package}@${version}`;
  return cacheModuleFile(dirname(programPath(controller)), 'crd.yaml', module, file);
}

export async function snapshotCrds(): Promise<string[]> {
  const version = VERSIONS.externalSnapshotter;
  const folder = join(cacheDirectory(), 'bin', `external-snapshotter-${version}`);
  const crds = await cacheModuleFile(folder, 'crds', `${EXTERNAL_SNAPSHOTTER}@${version}`, join('config', 'crd'));
  return (await readdir(crds)).filter((name) => name.startsWith('snapshot.')).map((name) => join(crds, name));
}

/** The CRDs of the standard channel. */
export async function gatewayApiCrds(): Promise<string[]> {
  const folder = join(cacheDirectory(), 'bin', `gateway-api-${VERSIONS.gatewayApi}`);
  const module = `sigs.k8s.io/gateway-api@${VERSIONS.gatewayApi}`;
  const crds = await cacheModuleFile(folder, 'crds', module, join('config', 'crd', 'standard'));
  return (await readdir(crds)).filter((name) => !name.includes('_vap_')).map((name) => join(crds, name));
}

/** Copies a file or directory from a Go module into the cache, and returns its path. */
async function cacheModuleFile(folder: string, name: string, module: string, path: string): Promise<string> {
  const kept = join(folder, name);
  if (await exists(kept)) return kept;
  const go = await findGo();
  const source = await sourceOf({ go: (args) => runGo(go, tmpdir(), args) }, module);
  await mkdir(folder, { recursive: true });
  const partial = await mkdtemp(`${kept}.`);
  try {
    await copyText(join(source, path), join(partial, name));
    // If another process won the race, its copy is identical.
    await rename(join(partial, name), kept).catch(() => {});
  } finally {
    await rm(partial, { recursive: true });
  }
  return kept;
}

/** Copies a text file or directory without modes. A copy of Go's read-only module cache could not be removed. */
async function copyText(from: string, to: string): Promise<void> {
  if (!(await stat(from)).isDirectory()) return writeFile(to, await readFile(from));
  await mkdir(to);
  for (const name of await readdir(from)) await copyText(join(from, name), join(to, name));
}

async function networkPoliciesModule(build: Build): Promise<void> {
  await writeFile(join(build.directory, 'main.go'), NETWORK_POLICIES_MAIN);
  const libraries = ['api', 'apimachinery', 'client-go', 'component-base', 'component-helpers'];
  await build.go([
    'mod',
    'edit',
    `-require=sigs.k8s.io/kube-network-policies@${VERSIONS.networkPolicies}`,
    ...libraries.map((name) => `-require=k8s.io/${name}@${STAGING}`),
  ]);
  await writeFile(join(build.directory, 'go.sum'), NETWORK_POLICIES_SUMS);
  // Unlike `go get`, this does not ask the proxy for newer versions and retractions of each module.
  await build.go(['list', '-mod=mod', '-deps', '.']);
  // -e skips the imports of other platforms and build tags, which were not downloaded.
  await build.go(['mod', 'vendor', '-e']);
  for (const [file, source] of Object.entries(NETWORK_POLICIES_REPLACEMENTS))
    await writeFile(join(build.directory, 'vendor', file), source);
}

async function runGo(go: string, directory: string, args: string[]): Promise<string> {
  const env = {
    ...process.env,
    ...GO_ENVIRONMENT,
    PATH: searchPath(),
    GOFLAGS: [process.env.GOFLAGS, '-buildvcs=false'].filter(Boolean).join(' '),
  };
  return (await run(go, args, { cwd: directory, env })).stdout;
}

async function findGo(): Promise<string> {
  const go = await findProgram('go');
  if (!go) throw new Error('Go is not installed: install Go 1.24 or newer from https://go.dev/dl and put it in PATH');
  const version = (await run(go, ['env', 'GOVERSION'])).stdout.trim();
  if (!isRecentGo(version)) {
    throw new Error(`Go is ${version} and Kubernetes needs 1.24: install a newer Go from https://go.dev/dl`);
  }
  return go;
}

export function isRecentGo(version: string): boolean {
  const match = /^(?:devel )?go(\d+)\.(\d+)/.exec(version);
  return match !== null && (Number(match[1]) > 1 || Number(match[2]) >= 24);
}

async function isExecutable(path: string): Promise<boolean> {
  return access(path, constants.X_OK).then(
    () => true,
    () => false,
  );
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}
