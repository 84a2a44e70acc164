import type { CommandOptions } from './cluster.ts';
import { type RunResult, run } from './process.ts';
import { ensurePrograms, type Log } from './tools.ts';

type Commands = Record<'kubectl' | 'helm', (args: readonly string[], options?: CommandOptions) => Promise<RunResult>>;

/** Returns kubectl and helm commands bound to one cluster. The programs are built on first use. */
export function clusterCommands(target: { kubeconfig: string; context?: string }, log: Log): Commands {
  const bound = (program: 'kubectl' | 'helm', contextFlag: string) => {
    return async (args: readonly string[], options: CommandOptions = {}) => {
      const path = (await ensurePrograms([program], log))[program];
      return run(path, [...targetFlags(target, contextFlag), ...args], options);
    };
  };
  return { kubectl: bound('kubectl', '--context'), helm: bound('helm', '--kube-context') };
}

/** Builds the flags that select a cluster. Put them first, so that they never follow the caller's `--`. */
export function targetFlags(target: { kubeconfig: string; context?: string }, contextFlag: string): string[] {
  return [`--kubeconfig=${target.kubeconfig}`, ...(target.context ? [`${contextFlag}=${target.context}`] : [])];
}
