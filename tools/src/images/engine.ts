import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

export interface Engine {
  name: 'docker' | 'podman';
  /** Builds one target, or the last stage, and tags it. */
  build(options: BuildOptions): Promise<void>;
  /** Returns the engine's default architecture, such as `amd64`. A remote engine's may differ from this host's. */
  architecture(): Promise<string>;
  exists(image: string): Promise<boolean>;
  /** Writes a docker-archive that `ctr images import` and `kind load image-archive` read. */
  save(image: string, file: string): Promise<void>;
  remove(image: string): Promise<void>;
  tags(repository: string): Promise<string[]>;
  importRootfs(tarball: string, image: string): Promise<void>;
}

export interface BuildOptions {
  context: string;
  dockerfile: string;
  target?: string;
  image: string;
  args: Record<string, string>;
  /** For example `linux/arm64`. Defaults to the engine's platform. */
  platform?: string;
  /** Files for the Dockerfile's secret mounts, by id. */
  secrets?: Record<string, string>;
}

export interface RunOptions {
  env?: Record<string, string>;
}

export class CommandError extends Error {
  readonly exitCode: number | undefined;
  constructor(command: string, exitCode: number | undefined, tail: string) {
    super(`${command} failed${exitCode === undefined ? '' : ` (exit code ${exitCode})`}: ${tail}`);
    this.name = 'CommandError';
    this.exitCode = exitCode;
  }
}

/** Returns the command's stdout, or throws CommandError with the last lines of its output. */
export function run(command: string, args: string[], options: RunOptions = {}): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...options.env },
    });
    const written: string[] = [];
    const tail: string[] = [];
    createInterface({ input: child.stdout }).on('line', (line) => {
      written.push(line);
      tail.push(line);
    });
    createInterface({ input: child.stderr }).on('line', (line) => {
      tail.push(line);
    });
    child.on('error', (error) => reject(new CommandError(command, undefined, error.message)));
    child.on('close', (code) => {
      if (code === 0) return resolve(written.join('\n'));
      const last = tail.filter((line) => line.trim() !== '').slice(-4);
      reject(new CommandError([command, args[0]].join(' '), code ?? undefined, last.join(' | ').slice(-600)));
    });
  });
}

export async function succeeds(command: string, args: string[]): Promise<boolean> {
  return run(command, args).then(
    () => true,
    () => false,
  );
}

/**
 * Returns Docker if its daemon responds, else podman as root. `rootless` also accepts podman without root, which cannot
 * build the local base images. `QUORUM_OPERATOR_IMAGE_ENGINE=docker|podman` overrides the choice.
 * @throws if neither is available, with what to install
 */
export async function findEngine({ rootless = false } = {}): Promise<Engine> {
  const requested = process.env.QUORUM_OPERATOR_IMAGE_ENGINE;
  if (requested !== 'podman' && (await succeeds('docker', ['info']))) return createEngine('docker');
  if (requested === 'docker') throw new Error('images: the Docker engine is not responding (`docker info` fails)');
  if (process.getuid?.() === 0 && (await succeeds('podman', ['--version']))) {
    // chroot isolation needs no runtime or namespaces, so it also works inside a container.
    return createEngine('podman', ['--isolation', 'chroot', '--network', 'host', '--layers']);
  }
  if (rootless && (await succeeds('podman', ['info']))) return createEngine('podman', ['--layers']);
  throw new Error(
    `images: no container engine found. Start Docker, or install podman${rootless ? '' : ' and run as root'}`,
  );
}

/** @param flags added to every build */
function createEngine(name: Engine['name'], flags: string[] = []): Engine {
  return {
    name,
    async build({ context, dockerfile, target, image, args, platform, secrets = {} }) {
      const command = ['build', ...flags, '--file', dockerfile, '--tag', image];
      if (platform) command.push('--platform', platform);
      for (const [id, file] of Object.entries(secrets)) command.push('--secret', `id=${id},src=${file}`);
      if (target) command.push('--target', target);
      for (const [key, value] of Object.entries(args)) command.push('--build-arg', `${key}=${value}`);
      await run(name, [...command, context], { env: { DOCKER_BUILDKIT: '1' } });
    },
    architecture: () =>
      run(
        name,
        name === 'docker' ? ['version', '--format', '{{.Server.Arch}}'] : ['info', '--format', '{{.Host.Arch}}'],
      ),
    exists: (image) => succeeds(name, ['image', 'inspect', image]),
    async save(image, file) {
      const format = name === 'podman' ? ['--format', 'docker-archive', '--quiet'] : [];
      await run(name, ['save', ...format, '--output', file, image]);
    },
    async remove(image) {
      await run(name, ['rmi', image]);
    },
    async tags(repository) {
      const list = await run(name, ['images', '--format', '{{.Repository}} {{.Tag}}']);
      const pairs = list.split('\n').map((line) => line.split(' '));
      return pairs.filter(([found]) => found === repository).map(([, tag]) => tag ?? '');
    },
    async importRootfs(tarball, image) {
      await run(name, ['import', tarball, image]);
    },
  };
}
