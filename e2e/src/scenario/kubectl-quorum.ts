import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { localStatus } from '@quorum-operator/tools/cluster/local/cluster.ts';
import { REPOSITORY } from '@quorum-operator/tools/demo/install.ts';

export const PROGRAM = join(REPOSITORY, 'cli', 'src', 'main.ts');

/** Runs `kubectl quorum` in a local cluster's network namespace, where gateway addresses are reachable. */
export async function quorumInClusterNetwork(cluster: Cluster, directory: string, ...args: string[]) {
  const status = await localStatus(cluster.name);
  if (status.kind !== 'running') throw new Error(`${cluster.name} does not run`);
  const kubeconfig = join(directory, 'kubeconfig');
  const text = await readFile(cluster.kubeconfig, 'utf8');
  await writeFile(kubeconfig, text.replace(/https:\/\/127\.0\.0\.1:\d+/, 'https://127.0.0.1:6443'), { mode: 0o600 });
  const enter = ['--target', `${status.state.anchor.pid}`, '--net', '--', process.execPath];
  return runQuorum('nsenter', [...enter, PROGRAM, ...args, '--kubeconfig', kubeconfig]);
}

export function quorumInProcessNetwork(pid: number, ...args: string[]) {
  return runQuorum('nsenter', ['--target', `${pid}`, '--net', '--', process.execPath, PROGRAM, ...args]);
}

export async function quorum(cluster: Cluster | undefined, ...args: string[]) {
  const access = cluster === undefined ? [] : ['--kubeconfig', cluster.kubeconfig];
  const context = cluster?.context === undefined ? [] : ['--context', cluster.context];
  return runQuorum(process.execPath, [PROGRAM, ...args, ...access, ...context]);
}

/** Returns the JSON output of the plugin with the given main file, also for a refusal. */
export async function pluginJson<T>(plugin: string, args: readonly string[]): Promise<T> {
  const { stdout, stderr } = await run(process.execPath, [plugin, ...args, '-o', 'json'], { allowFailure: true });
  if (stdout === '') throw new Error(`kubectl quorum ${args.join(' ')}: ${stderr}`);
  return JSON.parse(stdout);
}

async function runQuorum(program: string, args: readonly string[]) {
  try {
    const running = promisify(execFile)(program, args, {
      env: { PATH: process.env.PATH, KUBECONFIG: '/nonexistent', HOME: '/nonexistent' },
      maxBuffer: 64 * 1024 * 1024,
    });
    return { code: 0, ...(await running) };
  } catch (error) {
    const { code, stdout, stderr } = error as { code: number; stdout: string; stderr: string };
    return { code, stdout, stderr };
  }
}
