import { setTimeout as sleep } from 'node:timers/promises';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { isRestartRequested, RESTART_ANNOTATION } from '@quorum-operator/common/api/restart-request.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { IN_SECONDS, timeoutSeconds } from '../base/durations.ts';
import { clusterOptions, withCluster } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { warnIfStale } from '../cluster/freshness.ts';
import { type RestartState, restartObstacle, restartProgress } from './state.ts';

interface NodeKey {
  readonly namespace: string;
  readonly name: string;
}

export const restart: Runnable = command({
  name: 'restart',
  usage: ['NODE -n NAMESPACE [options]', 'NAMESPACE/NODE [options]'],
  description: `Request a restart of a QuorumNode. The operator replaces the pod by the rules of a rollout: one node at a time, a validator only while the chain can do without it, and not while the rollout is paused. See docs/consensus-safety.md.

The command sets the annotation ${RESTART_ANNOTATION} to the pod's UID. The request stays until that pod is gone, also after --wait has expired.

Permissions: get and patch on quorumnodes, and get on pods.`,
  examples: {
    'Restart a validator, and wait up to 10 minutes until it serves again': 'alpha-validator -n demo-alpha --wait 600',
    'Withdraw a request that is still waiting': 'demo-alpha/alpha-validator --cancel',
  },
  arguments: '<node>',
  options: {
    '-n, --namespace <NS>': 'Namespace of the QuorumNode',
    '--wait <DURATION>': `Wait until the new pod serves, and fail after this time, ${IN_SECONDS}`,
    '--cancel': 'Withdraw the request, unless the pod is already stopping',
    ...clusterOptions,
  },
  async run(values, [target = '']) {
    const key = keyOfTarget(target, values.namespace);
    const seconds = values.wait === undefined ? undefined : timeoutSeconds('wait', values.wait);
    if (values.cancel && seconds !== undefined) throw new Error('--cancel cannot be combined with --wait');
    const title = `QuorumNode ${key.namespace}/${key.name}`;
    return withCluster(values, async (client) => {
      const { node, pod } = await read(client, key);
      if (values.cancel) {
        await annotate(client, key, null);
        const waited = isRestartRequested(node, pod) && pod?.metadata.deletionTimestamp === undefined;
        say(waited ? `Withdrew the restart request for ${title}.` : `${title} has no waiting restart request.`);
        return 0;
      }
      const obstacle = restartObstacle({ node, pod });
      if (obstacle !== undefined) throw new Error(`${title} cannot be restarted: ${printable(obstacle)}`);
      await warnIfStale(client, [node]);
      const requested = await annotate(client, key, pod!.metadata.uid!);
      say(`Requested a restart of ${title}.`);
      if (seconds === undefined) say(`Follow it with kubectl quorum rollout status -n ${key.namespace}`);
      else await waitForRestart(client, key, { node: requested, pod }, seconds);
      return 0;
    });
  },
});

function say(line: string): void {
  process.stdout.write(`${printable(line)}\n`);
}

function keyOfTarget(target: string, option: string | undefined): NodeKey {
  const [, namespace = option, name] = /^(?:([^/]+)\/)?([^/]+)$/.exec(target) ?? [];
  if (!namespace || !name) throw new Error('specify the node as NODE -n NAMESPACE, or as NAMESPACE/NODE');
  if (option !== undefined && option !== namespace)
    throw new Error(`${target} is not in namespace ${option}. Specify the namespace only once`);
  return { namespace, name };
}

/** Reads the pod first, so that the node's status is at least as recent as the pod. */
async function read(client: KubeClient, { namespace, name }: NodeKey): Promise<RestartState> {
  const pod: Pod | undefined = await client.get(PODS, { namespace, name: `${name}-0` });
  const node = await client.get(QUORUMNODES, { namespace, name });
  if (node) return { node, pod };
  throw new Error(
    `QuorumNode ${namespace}/${name} does not exist. List the nodes with kubectl get quorumnodes -n ${namespace}`,
  );
}

function annotate(client: KubeClient, key: NodeKey, uid: string | null): Promise<QuorumNode> {
  const patch = { metadata: { annotations: { [RESTART_ANNOTATION]: uid } } };
  return client.patch(QUORUMNODES, key, patch, { fieldManager: 'kubectl-quorum' });
}

async function waitForRestart(client: KubeClient, key: NodeKey, start: RestartState, seconds: number): Promise<void> {
  const deadline = performance.now() + seconds * 1000;
  for (let shown = ''; ; await sleep(1_000)) {
    const { kind, message } = restartProgress(start, await read(client, key));
    if (kind === 'failed') throw new Error(`the restart failed: ${printable(message)}`);
    if (message !== shown) say(message);
    shown = message;
    if (kind === 'done') return;
    if (performance.now() < deadline) continue;
    const cancel = `kubectl quorum restart ${key.namespace}/${key.name} --cancel`;
    throw new Error(
      kind === 'waiting'
        ? `the restart has not begun after ${seconds} s. The request stays. To withdraw it, run ${cancel}`
        : `the new pod does not serve after ${seconds} s. See kubectl quorum status -n ${key.namespace}`,
    );
  }
}
