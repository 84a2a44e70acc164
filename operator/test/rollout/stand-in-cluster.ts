import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import type { TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Deployment, Job, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import * as types from '@quorum-operator/common/kube/resources.ts';
import { type KubeObject, keyOf, keyString, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { timestamp } from '../../src/base/timestamp.ts';
import { hsmSignerController } from '../../src/controllers/hsm-signer/controller.ts';
import { issuersControllers } from '../../src/controllers/issuers/controller.ts';
import { HOLD_FILE } from '../../src/controllers/quorum-node/build/geth-containers.ts';
import { quorumNodeController } from '../../src/controllers/quorum-node/controller.ts';
import { tesseraNodeController } from '../../src/controllers/tessera-node/controller.ts';
import type { ControllerDeps } from '../../src/domain/deps.ts';
import { secretText } from '../../src/domain/pki/secrets.ts';
import { PairedStops } from '../../src/domain/rollout/paired-stops.ts';
import { shortHash } from '../../src/domain/workload/children/hash.ts';
import { randomToken } from '../model/network.ts';
import { podOf, prepareCluster, startOperator, type TestOperator } from '../workload/operator-testing.ts';
import { StandInChains } from './stand-in-chain.ts';

/** The default StorageClass of the stand-in's claims. It cannot expand them. */
const FIXED_CLASS = 'stand-in-fixed';

/**
 * Runs the operator's controllers against a real API server. The kubelet, the token Job, the chain, and the controllers
 * of StatefulSets and Deployments are stand-ins, so pods are Ready as soon as they exist.
 */
export class StandInCluster {
  readonly chains = new StandInChains();
  /** The StatefulSets that had a pod replaced, and the Deployments that got a new template, in that order. */
  readonly restarts: KubeObject[] = [];
  client!: KubeClient;
  #operator!: TestOperator;
  #running: Promise<void> | undefined;
  #isStopped = false;
  /** Pods that have existed, and the last template of each Deployment. */
  readonly #known = new Map<string, string>();

  async start(kubeconfig: string, namespace: string): Promise<void> {
    this.client = await prepareCluster(kubeconfig, namespace);
    const storageClass = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', provisioner: 'example.com/none' };
    await this.client.apply(
      types.STORAGECLASSES,
      { ...storageClass, metadata: { name: FIXED_CLASS } },
      { fieldManager: 'test' },
    );
    const controllers = (deps: ControllerDeps) => {
      const paired = new PairedStops(deps);
      this.chains.informers = deps.informers;
      const nodes = quorumNodeController(deps, undefined, undefined, paired);
      return [nodes, tesseraNodeController(deps, paired), hsmSignerController(deps), ...issuersControllers(deps)];
    };
    const environment = { DEFAULT_POSTGRES_IMAGE: 'test.local/postgres:1' };
    this.#operator = await startOperator(kubeconfig, namespace, [controllers], this.chains, environment);
    this.#running = this.#run();
  }

  get informers(): ControllerDeps['informers'] {
    return this.#operator.deps.informers;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    await this.#operator?.stop();
    await this.client?.close();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const steps = [
        ...this.informers
          .of(types.STATEFULSETS)
          .list()
          .map((one) => this.#syncStatefulSet(one)),
        ...this.informers
          .of(types.DEPLOYMENTS)
          .list()
          .map((one) => this.#syncDeployment(one)),
        ...this.informers
          .of(types.JOBS)
          .list()
          .map((one) => this.#runTokenJob(one)),
      ];
      // A step that acts on a lagging cache fails, and is repeated.
      await Promise.allSettled(steps);
      await sleep(250);
    }
  }

  async #syncStatefulSet(statefulSet: StatefulSet): Promise<void> {
    const { metadata, spec, status } = statefulSet;
    const { name, namespace } = metadata;
    const revision = `${name}-${shortHash(JSON.stringify(spec.template))}`;
    if (status?.updateRevision !== revision || status.observedGeneration !== metadata.generation) {
      const data = { spec: { template: { $patch: 'replace', ...spec.template } } };
      await this.#create(
        types.CONTROLLERREVISIONS,
        { namespace, name: revision, labels: { [labels.instance]: name } },
        { data, revision: 1 },
      );
      await this.#create(types.SERVICEACCOUNTS, { namespace, name: 'default' }, {});
      await this.#createClaim(statefulSet);
      const next = { observedGeneration: metadata.generation, updateRevision: revision, replicas: 1 };
      return this.#setStatus(types.STATEFULSETS, statefulSet, next);
    }
    const isHeld = this.informers.of(types.CONFIGMAPS).get({ namespace, name: objectNames.peers(name) })?.data?.[
      HOLD_FILE
    ];
    for (const ordinal of [0, 1]) {
      const key = { namespace, name: `${name}-${ordinal}` };
      const pod = this.informers.pods.get(key);
      if (ordinal >= spec.replicas!) {
        if (pod) await this.client.delete(types.PODS, key);
      } else if (!pod) {
        const { metadata: head, ...rest } = podOf(statefulSet);
        const own = { ...head.labels, 'controller-revision-hash': revision };
        await this.client.create(types.PODS, { ...rest, metadata: { ...head, ...key, labels: own } });
        if (this.#known.has(keyString(key)) && ordinal === 0) this.restarts.push(statefulSet);
        this.#known.set(keyString(key), revision);
      } else if (pod.status?.phase !== 'Running' && !isHeld) {
        const state = { running: { startedAt: '2026-01-01T00:00:00Z' } };
        const running = (one: { name: string }) => ({
          name: one.name,
          ready: true,
          restartCount: 0,
          image: '',
          imageID: '',
          state,
        });
        await this.#setStatus(types.PODS, pod, {
          phase: 'Running',
          podIP: '192.0.2.1',
          conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: timestamp(new Date()) }],
          initContainerStatuses: pod.spec.initContainers?.filter(({ restartPolicy }) => restartPolicy).map(running),
          containerStatuses: pod.spec.containers.map(running),
        });
      }
    }
  }

  async #createClaim({ metadata: { name, namespace }, spec }: StatefulSet): Promise<void> {
    const [template] = spec.volumeClaimTemplates ?? [];
    if (!template) return;
    const metadata = {
      namespace,
      name: `data-${name}-0`,
      labels: { ...spec.selector.matchLabels, ...template.metadata?.labels },
    };
    await this.#create(types.PERSISTENTVOLUMECLAIMS, metadata, {
      spec: { ...template.spec, storageClassName: FIXED_CLASS, volumeName: name },
    });
    await this.#setStatus(types.PERSISTENTVOLUMECLAIMS, { metadata }, { phase: 'Bound' });
  }

  async #syncDeployment(deployment: Deployment): Promise<void> {
    const { metadata, spec, status } = deployment;
    if (status?.observedGeneration === metadata.generation) return;
    const template = JSON.stringify(spec.template);
    if ((this.#known.get(metadata.uid!) ?? template) !== template) this.restarts.push(deployment);
    this.#known.set(metadata.uid!, template);
    const { replicas } = spec;
    const counts = { replicas, readyReplicas: replicas, updatedReplicas: replicas, availableReplicas: replicas };
    await this.#setStatus(types.DEPLOYMENTS, deployment, { observedGeneration: metadata.generation, ...counts });
  }

  /** Adds the keys that the token lacks. */
  async #runTokenJob(job: Job): Promise<void> {
    const { namespace, labels: own = {} } = job.metadata;
    const signer = this.informers.of(HSMSIGNERS).get({ namespace, name: own[labels.instance]! });
    if (!signer || job.status?.succeeded) return;
    const fresh = randomToken(signer.metadata.name);
    const stored = secretText(await this.client.get(types.SECRETS, keyOf(job)), 'token.json');
    const file: TokenFile = JSON.parse(stored ?? fresh['token.json']!);
    const added = signer.spec.keys
      .filter(({ name }) => !file.keys.some((key) => key.name === name))
      .map(({ name }) => ({
        ...file.keys[0],
        name,
        label: name,
        id: randomBytes(8).toString('hex'),
        address: `0x${randomBytes(20).toString('hex')}`,
      }));
    const stringData = { ...fresh, 'token.json': JSON.stringify({ ...file, keys: [...file.keys, ...added] }) };
    await this.client.patch(types.SECRETS, keyOf(job), { stringData });
    const time = timestamp(new Date());
    const conditions = ['SuccessCriteriaMet', 'Complete'].map((type) => ({
      type,
      status: 'True',
      lastTransitionTime: time,
    }));
    await this.#setStatus(types.JOBS, job, { startTime: time, completionTime: time, succeeded: 1, conditions });
  }

  async #create(type: ResourceType, metadata: KubeObject['metadata'], content: object): Promise<void> {
    const apiVersion = [type.group, type.version].filter(Boolean).join('/');
    if (!(await this.client.get(type, metadata)))
      await this.client.create(type, { apiVersion, kind: type.kind, metadata, ...content });
  }

  async #setStatus(type: ResourceType, object: Pick<KubeObject, 'metadata'>, status: object): Promise<void> {
    await this.client.patch(type, keyOf(object), { status }, { subresource: 'status' });
  }
}
