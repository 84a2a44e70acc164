/** A cgroup of one controller, in version 1 or 2. Needs root on Linux. */
import { accessSync, constants, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { poll } from '@quorum-operator/common/test/until.ts';

const ROOT = '/sys/fs/cgroup';

type Controller = 'cpu' | 'memory';
type Version = 'v1' | 'v2';

/**
 * With v1, the parent is this process's cgroup. With v2 it is the root, because a cgroup with processes cannot limit
 * children.
 */
function parent(controller: Controller): { directory: string; version: Version } | undefined {
  try {
    const line = new RegExp(`^\\d+:[^:]*\\b${controller}\\b[^:]*:(.*)$`, 'm');
    const own = line.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
    const delegated = () => readFileSync(join(ROOT, 'cgroup.subtree_control'), 'utf8').split(/\s/);
    if (own === undefined && !delegated().includes(controller)) return;
    const directory = own === undefined ? ROOT : join(ROOT, controller, own);
    accessSync(directory, constants.W_OK);
    return { directory, version: own === undefined ? 'v2' : 'v1' };
  } catch {
    return undefined;
  }
}

export function canLimit(controller: Controller): boolean {
  return parent(controller) !== undefined;
}

let created = 0;

export class Cgroup {
  protected readonly version: Version;
  readonly #directory: string;

  constructor(controller: Controller) {
    const { directory, version } = parent(controller)!;
    this.version = version;
    this.#directory = join(directory, `quorum-test-${process.pid}-${++created}`);
    mkdirSync(this.#directory);
  }

  /** A command prefix that runs the command in the cgroup, under the same process ID. */
  get launcher(): string[] {
    return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', this.path('cgroup.procs')];
  }

  async remove(): Promise<void> {
    await poll(async () => this.read('cgroup.procs') === '', { timeoutMs: 30_000, what: 'an empty cgroup' });
    rmdirSync(this.#directory);
  }

  protected path(file: string): string {
    return join(this.#directory, file);
  }

  protected read(file: string): string {
    return readFileSync(this.path(file), 'utf8');
  }

  protected write(file: string, value: string | number): void {
    writeFileSync(this.path(file), String(value));
  }
}
