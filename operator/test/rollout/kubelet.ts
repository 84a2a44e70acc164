import { setTimeout as sleep } from 'node:timers/promises';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { CONTROLLERREVISIONS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { shortHash } from '../../src/domain/workload/children/hash.ts';
import { objectsIn } from '../kube/objects.ts';
import { podOf } from '../workload/operator-testing.ts';

/** Stands in for the StatefulSet controller and the kubelet, for some StatefulSets of one namespace. */
export class Kubelet {
  /** The StatefulSet of each created pod, in creation order. */
  readonly created: string[] = [];
  /** Highest number of StatefulSets that were without their pod at once. */
  maxDown = 0;
  readonly #client: KubeClient;
  readonly #objects: ReturnType<typeof objectsIn>;
  readonly #addressOf: (pod: Pod) => string;
  readonly #running: Promise<void>;
  #stopped = false;

  constructor(client: KubeClient, namespace: string, names: readonly string[], addressOf = (_: Pod) => '192.0.2.1') {
    this.#client = client;
    this.#objects = objectsIn(() => client, namespace);
    this.#addressOf = addressOf;
    this.#running = this.#run(names);
  }

  /** Counts the pods that a StatefulSet has had. */
  podsOf(name: string): number {
    return this.created.filter((one) => one === name).length;
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
  }

  async #run(names: readonly string[]): Promise<void> {
    while (!this.#stopped) {
      // Read all pods first, because a pod created below may be back before the next one is deleted.
      const pods = await Promise.all(names.map((name) => this.#objects.get(PODS, `${name}-0`)));
      const down = names.filter((name, index) => !pods[index] && this.podsOf(name) > 0);
      this.maxDown = Math.max(this.maxDown, down.length);
      for (const name of names) await this.#sync(name);
      await sleep(100);
    }
  }

  async #sync(name: string): Promise<void> {
    const { get, setStatus } = this.#objects;
    const statefulSet = await get(STATEFULSETS, name);
    if (!statefulSet) return;
    const { metadata, spec, status } = statefulSet;
    const updateRevision = `${name}-${shortHash(JSON.stringify(spec.template))}`;
    if (status?.updateRevision !== updateRevision || status.observedGeneration !== metadata.generation) {
      await this.#storeRevision(statefulSet, updateRevision);
      await setStatus(STATEFULSETS, name, { observedGeneration: metadata.generation, updateRevision, replicas: 1 });
    }
    const pod = await get(PODS, `${name}-0`);
    if (spec.replicas !== 0 && !pod) await this.#createPod(statefulSet, updateRevision);
    if (spec.replicas === 0 && pod && !pod.metadata.deletionTimestamp) await this.#client.delete(PODS, keyOf(pod));
  }

  /** Stores the template as a ControllerRevision, from which the operator reads a node's previous template. */
  async #storeRevision({ metadata: { name, namespace }, spec }: StatefulSet, revision: string): Promise<void> {
    if (await this.#objects.get(CONTROLLERREVISIONS, revision)) return;
    await this.#client.create(CONTROLLERREVISIONS, {
      apiVersion: 'apps/v1',
      kind: 'ControllerRevision',
      metadata: { namespace, name: revision, labels: { [labels.instance]: name } },
      data: { spec: { template: { $patch: 'replace', ...spec.template } } },
      revision: 1,
    });
  }

  async #createPod(statefulSet: StatefulSet, revision: string): Promise<void> {
    // Simulate the time that a real pod takes to be recreated.
    await sleep(300);
    const pod = podOf(statefulSet);
    pod.metadata.labels = { ...pod.metadata.labels, 'controller-revision-hash': revision };
    await this.#client.create(PODS, pod);
    this.created.push(statefulSet.metadata.name);
    const state = { running: { startedAt: '2026-01-01T00:00:00Z' } };
    const running = ({ name }: { name: string }) => ({
      name,
      ready: true,
      restartCount: 0,
      image: '',
      imageID: '',
      state,
    });
    await this.#objects.setStatus(PODS, pod.metadata.name, {
      phase: 'Running',
      podIP: this.#addressOf(pod),
      conditions: [{ type: 'Ready', status: 'True' }],
      initContainerStatuses: pod.spec.initContainers?.filter(({ restartPolicy }) => restartPolicy).map(running),
      containerStatuses: pod.spec.containers.map(running),
    });
  }
}
