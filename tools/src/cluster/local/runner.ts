import { spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isAlive, type ProcessIdentity, run } from '@quorum-operator/common/test/programs/process.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { CONTAINERD_SOCKET, type NodeLayout } from './layout.ts';
import { ENVIRONMENT, inside } from './namespaces.ts';

export class Runner<Component extends string> {
  readonly #paths: NodeLayout;
  readonly #anchor: ProcessIdentity;
  readonly #command: (component: Component) => string[];
  readonly #nsenter: string[];

  /** `first` is the init process of an additional node; see namespaces.ts. */
  constructor(
    paths: NodeLayout,
    anchor: ProcessIdentity,
    command: (component: Component) => string[],
    first: number | undefined,
  ) {
    this.#paths = paths;
    this.#anchor = anchor;
    this.#command = command;
    this.#nsenter = inside(anchor, first);
  }

  async spawn(component: Component, listener?: number): Promise<void> {
    const log = openSync(join(this.#paths.logs, `${component}.log`), 'a');
    const [program, ...rest] = [
      ...this.#nsenter,
      ...['setsid', '--fork', 'sh', '-c', 'echo $$ > "$0"; exec "$@"'],
      join(this.#paths.pids, component),
      ...this.#command(component),
    ];
    const child = spawn(program!, rest, {
      stdio: ['ignore', log, log, ...(listener === undefined ? [] : [listener])],
      // The components share the processor with all pods, so they collect garbage less often.
      env: { ...ENVIRONMENT, GOGC: '300', GOMEMLIMIT: '1536MiB' },
    });
    const code = await new Promise((resolve, reject) => {
      child.on('error', reject);
      child.on('exit', resolve);
    });
    closeSync(log);
    if (code !== 0) throw new Error(`${component} could not be started: ${await this.#logTail(component)}`);
  }

  async stop(component: Component): Promise<void> {
    const file = join(this.#paths.pids, component);
    const [command, ...rest] = [...this.#nsenter, 'sh', '-c', 'kill "$(cat "$0")"', file];
    await run(command!, rest, { env: ENVIRONMENT });
    const gone = async () => !(await componentAlive(this.#paths, this.#anchor, component));
    await poll(gone, { timeoutMs: 20_000, what: `${component} to exit` });
    await rm(file); // a stale pid file would make the next instance look dead
  }

  /** Waits until `ready` returns true. Fails at once if the component exits. */
  async wait(component: Component, timeoutMs: number, ready: () => Promise<boolean>): Promise<void> {
    let dead = false;
    try {
      await poll(
        async () => {
          dead = !(await componentAlive(this.#paths, this.#anchor, component));
          return dead || ready();
        },
        { timeoutMs, everyMs: 100, what: component },
      );
    } catch (error) {
      throw new Error(`${(error as Error).message}:\n${await this.#logTail(component)}`);
    }
    if (dead) throw new Error(`${component} exited:\n${await this.#logTail(component)}`);
  }

  /** Throws CommandError, also while containerd is starting. */
  async ctr(program: string, ...args: string[]): Promise<boolean> {
    const [command, ...rest] = [...this.#nsenter, program, '--address', CONTAINERD_SOCKET, ...args];
    return (await run(command!, rest, { env: ENVIRONMENT, timeoutMs: 30_000 })).code === 0;
  }

  async #logTail(component: Component): Promise<string> {
    const file = join(this.#paths.logs, `${component}.log`);
    const text = await readFile(file, 'utf8').catch(() => '');
    return [...text.trim().split('\n').slice(-8), `(full log: ${file})`].join('\n');
  }
}

/** The component's pid belongs to the cluster's pid namespace. */
export async function componentAlive(paths: NodeLayout, anchor: ProcessIdentity, component: string): Promise<boolean> {
  if (!isAlive(anchor)) return false;
  const pid = await readFile(join(paths.pids, component), 'utf8').catch(() => '');
  if (!pid.trim()) return true; // still starting
  const stat = await readFile(`/proc/${anchor.pid}/root/proc/${pid.trim()}/stat`, 'utf8').catch(() => '');
  return stat !== '';
}
