/** A second demo run may install new images. Resources stay Ready between the restarts that follow, so Ready is not enough. */
import { LEASE_NAME } from '@quorum-operator/common/base/names.ts';
import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { poll, until } from '@quorum-operator/common/test/until.ts';
import { getField, getItems } from '../cluster/kubectl.ts';
import { portForward } from '../cluster/port-forward.ts';
import { sumSamples } from '../monitoring/sum-samples.ts';
import { type Images, imageOf, OPERATOR_NAMESPACE } from './install.ts';
import { CONSORTIUM } from './network.ts';

/** Each controller reads what those before it have written. */
const CONTROLLERS = ['consortium', 'hsmsigner', 'tesseranode', 'quorumnode'];

const repositoryOf = (image: string): string => image.replace(/(:[\w.-]+)?(@.*)?$/, '');

/** Whether a StatefulSet names another version of one of `images`, or has pods that are outdated or not ready. */
export function isRollingOut({ metadata, spec, status }: StatefulSet, images: readonly string[]): boolean {
  const { containers = [], initContainers = [] } = spec.template.spec ?? {};
  const isReplaced = (image: string): boolean =>
    !images.includes(image) && images.map(repositoryOf).includes(repositoryOf(image));
  return (
    [...containers, ...initContainers].some(({ image = '' }) => isReplaced(image)) ||
    status?.observedGeneration !== metadata.generation ||
    [status?.updatedReplicas, status?.readyReplicas].some((count = 0) => count !== spec.replicas)
  );
}

/** Whether the operator's metrics show that a controller has run and has no work left. */
export function hasCaughtUp(metrics: string, controller: string): boolean {
  const sum = (name: string): number => sumSamples(metrics)(name, `controller="${controller}"`);
  return (
    sum('controller_runtime_reconcile_total') > 0 &&
    sum('workqueue_depth') + sum('controller_runtime_active_workers') === 0
  );
}

/**
 * Waits until the operator of `image` leads and has reconciled every resource. Helm returns before that, and a new
 * operator can change pod templates without changing their images.
 */
async function waitForOperator(cluster: Cluster, image: string, timeoutMs: number): Promise<void> {
  const namespace = ['-n', OPERATOR_NAMESPACE];
  const hasReconciled = async (): Promise<boolean> => {
    const [leader] = (await getField(cluster, ['lease', LEASE_NAME, ...namespace], '{.spec.holderIdentity}')).split(
      '_',
    );
    const pod = [`pod/${leader}`, ...namespace];
    if (!leader || (await getField(cluster, pod, '{.spec.containers[0].image}')) !== image) return false;
    const { port, stop } = await portForward(cluster, [...pod, ':metrics']);
    const scrape = async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    try {
      for (const controller of CONTROLLERS)
        await until(async () => hasCaughtUp(await scrape(), controller), `controller ${controller}`, timeoutMs, 250);
      return true;
    } finally {
      stop();
    }
  };
  await poll(hasReconciled, { what: 'the operator to reconcile the network', timeoutMs, everyMs: 1_000 });
}

/** Waits until the network runs `images`. Nodes restart one at a time, so the timeout applies to each restart. */
export async function waitForRollout(
  cluster: Cluster,
  images: Images,
  log: (line: string) => void,
  timeoutSeconds: number,
): Promise<void> {
  await waitForOperator(cluster, imageOf(images, 'operator'), timeoutSeconds * 1000);
  const current = [...images.values()].map(({ image }) => image);
  const query = ['statefulsets', '--all-namespaces', '-l', `quorum-operator.io/consortium=${CONSORTIUM}`];
  let waiting: string[] = [];
  const count = async (): Promise<number> => {
    const sets = await getItems<StatefulSet>(cluster, query);
    waiting = sets.filter((set) => isRollingOut(set, current)).map(({ metadata }) => metadata.name);
    return waiting.length;
  };
  const what = (): string => `the rollout to ${waiting.join(', ')}`;
  for (let left = await count(); left > 0; left = waiting.length) {
    log(`waiting for ${what()}`);
    await until(async () => (await count()) < left, what, timeoutSeconds * 1000, 2_000);
  }
}
