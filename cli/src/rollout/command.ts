import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { IN_SECONDS, timeoutSeconds } from '../base/durations.ts';
import { explainMissingPermission } from '../base/errors.ts';
import { clusterOptions, outputOption, withCluster } from '../base/options.ts';
import { printableJson, printableLines } from '../base/printable.ts';
import { readFreshness } from '../cluster/freshness.ts';
import { namespaceOptions, namespacesOf, organizationsIn } from '../cluster/namespaces.ts';
import { listReadable } from '../cluster/read.ts';
import { allProgress, outcomeOf, type RolloutState, renderRollout } from './report.ts';
import { watchRollout } from './watch.ts';

async function read(
  client: KubeClient,
  name: string | undefined,
  namespaces: readonly string[],
): Promise<RolloutState> {
  const [consortiums, nodes] = await Promise.all([
    listReadable(client, CONSORTIUMS),
    listReadable(client, QUORUMNODES, namespaces),
  ]);
  // A partial result would look like a completed rollout.
  const missing = [...consortiums.missing, ...nodes.missing];
  if (missing.length > 0) throw new Error(missing.map(explainMissingPermission).join('\n'));
  const found = consortiums.items.filter(({ metadata }) => name === undefined || metadata.name === name);
  if (name !== undefined && found.length === 0) throw new Error(`Consortium ${name} does not exist`);
  const chosen = found.filter(
    (one) => namespaces.length === 0 || organizationsIn(one, namespaces, nodes.items).length > 0,
  );
  const names = new Set(chosen.map(({ metadata }) => metadata.name));
  const own = nodes.items.filter(({ spec }) => names.has(spec.consortiumRef.name));
  return { consortiums: chosen, nodes: own, freshness: await readFreshness(client, [...chosen, ...own]) };
}

/** Prints a state unless it reads the same as the last one. */
function printer(isJson: boolean, namespaces: readonly string[]): (state: RolloutState) => void {
  let shown: string | undefined;
  return (state) => {
    const text = renderRollout(state, namespaces);
    if (text === shown) return;
    const separator = shown === undefined ? '' : '\n';
    process.stdout.write(
      isJson ? printableJson({ ...state, progress: allProgress(state) }) : separator + printableLines(text),
    );
    shown = text;
  };
}

/** `NODE -n NAMESPACE` is the same as `NAMESPACE/NODE`. */
function inNamespace(target: string, [namespace, ...more]: readonly string[]): string {
  if (more.length > 0) throw new Error('pause and resume accept only one namespace');
  if (namespace === undefined || target.startsWith(`${namespace}/`)) return target;
  if (target.includes('/'))
    throw new Error(`${target} is not in namespace ${namespace}. Specify the namespace only once`);
  return `${namespace}/${target}`;
}

async function setPaused(client: KubeClient, target: string, paused: boolean): Promise<string> {
  const [namespace, name] = target.split('/') as [string, string | undefined];
  const [type, key]: [ResourceType, { namespace?: string; name: string }] =
    name === undefined ? [CONSORTIUMS, { name: namespace }] : [QUORUMNODES, { namespace, name }];
  await client.patch(type, key, { spec: { rollout: { paused } } }, { fieldManager: 'kubectl-quorum' });
  return `${type.kind} ${target} ${paused ? 'paused' : 'resumed'}\n`;
}

export const rolloutCommand: Runnable = command({
  name: 'rollout',
  description: `Show, pause or resume the node restarts that follow a configuration change.

pause and resume set spec.rollout.paused. With GitOps, set that field in the repository, because the next sync reverts a change made with this command.

Permissions: status needs list on consortiums and quorumnodes. pause and resume need patch on their target.`,
  examples: {
    'Show the progress of a rollout': 'status demo',
    'Wait up to 30 minutes for it to complete': 'status demo --watch --timeout 30m',
    'Pause restarts in the whole network': 'pause demo',
  },
  arguments: '<action> [target]',
  actions: {
    'status [CONSORTIUM]':
      'Show the progress of each node in rollout order. Exits with 1 if a node fails to start, a rollout is blocked (by a rejected write or a stalled resource), the chain has halted, or the status is stale.',
    'pause TARGET': 'Pause restarts. TARGET is CONSORTIUM, NAMESPACE/NODE, or NODE with -n.',
    'resume TARGET': 'Resume restarts.',
  },
  options: {
    '-w, --watch':
      'With status, print each change until every node is up to date, or exit with 1 when the rollout fails',
    '--timeout <DURATION>': `With --watch, fail after this time, ${IN_SECONDS}`,
    ...namespaceOptions,
    ...outputOption,
    ...clusterOptions,
  },
  async run(values, [action = '', target]) {
    if (!['status', 'pause', 'resume'].includes(action))
      throw new Error('usage: kubectl quorum rollout (status | pause | resume)');
    if (action !== 'status' && target === undefined)
      throw new Error(`rollout ${action} needs a target: CONSORTIUM or NAMESPACE/NODE`);
    if (values.watch && action !== 'status') throw new Error('--watch applies only to rollout status');
    if (values.timeout !== undefined && !values.watch) throw new Error('--timeout needs --watch');
    const seconds = values.timeout === undefined ? Number.POSITIVE_INFINITY : timeoutSeconds('timeout', values.timeout);
    const namespaces = namespacesOf(values);
    return withCluster(values, async (client) => {
      if (target !== undefined && action !== 'status') {
        process.stdout.write(await setPaused(client, inNamespace(target, namespaces), action === 'pause'));
        return 0;
      }
      const show = printer(values.output === 'json', namespaces);
      if (!values.watch) {
        const state = await read(client, target, namespaces);
        show(state);
        return ['complete', 'underway'].includes(outcomeOf(state)) ? 0 : 1;
      }
      const result = await watchRollout(() => read(client, target, namespaces), show, seconds);
      if (result === 'timeout') throw new Error(`the rollout has not completed after ${seconds} s, and continues`);
      return result === 'complete' ? 0 : 1;
    });
  },
});
