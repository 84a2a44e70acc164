import { isDeepStrictEqual } from 'node:util';
import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { StaleObservationError } from '../runtime/stale.ts';
import { CLUSTER_WIDE, type Informers, PER_NAMESPACE } from './informers.ts';
import type { ObjectHead } from './retention/risks.ts';
import { containerStatuses, podIsReady } from './workload/pod-status/pod.ts';

/** Guards the steps that cannot be undone, against a lagging cache and a slow reconcile. See docs/adr/0072. */
export class Preconditions {
  readonly #client: KubeClient;
  readonly #informers: Informers;

  constructor(client: KubeClient, informers: Informers) {
    this.#client = client;
    this.#informers = informers;
  }

  /**
   * Reads the objects on which a decision rests from the API server. Call it last before the step.
   * @param observed objects of cached kinds. One without a UID stands for an object that did not exist.
   * @throws StaleObservationError if any has changed in a way that could change a decision
   */
  async requireUnchanged(...observed: readonly (ObjectHead | undefined)[]): Promise<void> {
    await Promise.all(observed.map((object) => object && this.#compare(object)));
  }

  async #compare(object: ObjectHead): Promise<void> {
    const type = [...CLUSTER_WIDE, ...PER_NAMESPACE].find(({ kind }) => kind === object.kind)!;
    const { namespace, name } = object.metadata;
    // The operator may list pods and StatefulSets, but not get them.
    const [live] = (await this.#client.list(type, { namespace, fieldSelector: `metadata.name=${name}` })).items;
    if (isDeepStrictEqual(decisiveState(type, object), decisiveState(type, live))) return;
    if (live) this.#informers.advance(type, live);
    throw new StaleObservationError(`${type.kind} ${name}`);
  }
}

/** Leaves out a custom resource's status, which changes often, and which the cache has as soon as it is written. */
function decisiveState(type: ResourceType, object: ObjectHead | undefined): object | undefined {
  if (object?.metadata.uid === undefined) return undefined;
  const { uid, generation, deletionTimestamp, annotations } = object.metadata;
  const identity = { uid, generation, deletionTimestamp };
  // Annotations carry confirmations and requests.
  if (type.group === GROUP) return { ...identity, annotations };
  if (type !== PODS) return identity;
  const running = containerStatuses(object as Pod).map(({ state }) => state?.running);
  return { ...identity, ready: podIsReady(object as Pod), running };
}
