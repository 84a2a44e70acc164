import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { searchPath } from '@quorum-operator/common/test/programs/process.ts';
import { parse } from 'yaml';

/** Controller processes on the host. Their home, temporary files and logs share one directory. */
export class Processes {
  readonly directory: string;
  readonly #children = new Map<string, ChildProcess>();

  constructor(directory: string) {
    this.directory = directory;
  }

  /** Starts a process that is killed when the test process exits. It inherits no environment. */
  async start(name: string, command: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<void> {
    const cwd = this.directory;
    const log = openSync(join(cwd, `${name}.log`), 'a');
    const env = { PATH: searchPath(), HOME: cwd, TMPDIR: cwd, ...variables };
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], { cwd, env, stdio: ['ignore', log, log] });
    closeSync(log);
    await once(child, 'spawn');
    this.#children.set(name, child);
  }

  /**
   * Writes a kubeconfig with the ServiceAccount's token, so that admission policies see the controller's usual
   * identity. Returns its path.
   */
  async kubeconfig(cluster: Cluster, namespace: string, account: string, server?: string): Promise<string> {
    const { stdout: token } = await cluster.kubectl(['create', 'token', account, '-n', namespace, '--duration=2h']);
    const config = parse(await readFile(cluster.kubeconfig, 'utf8'));
    config.users[0].user = { token: token.trim() };
    config.contexts[0].context.namespace = namespace;
    if (server) config.clusters[0].cluster.server = server;
    const file = join(this.directory, `${account}.kubeconfig`);
    await writeFile(file, JSON.stringify(config), { mode: 0o600 });
    return file;
  }

  async logs(): Promise<string> {
    const tail = async (name: string): Promise<string> =>
      `--- ${name}\n${(await readFile(join(this.directory, `${name}.log`), 'utf8')).slice(-3_000)}`;
    return (await Promise.all([...this.#children.keys()].map(tail))).join('\n');
  }

  async stop(): Promise<void> {
    for (const child of this.#children.values()) {
      if (child.kill('SIGKILL')) await once(child, 'exit');
    }
  }
}
