import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { CONSORTIUMS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  NODES,
  PODDISRUPTIONBUDGETS,
  PODS,
  SECRETS,
  SERVICEACCOUNTS,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { Key, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { dieWithParent } from '@quorum-operator/common/test/api-server/api-server.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { quorumNodeController } from '../../src/controllers/quorum-node/controller.ts';
import { tesseraNodeController } from '../../src/controllers/tessera-node/controller.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../workload/operator-testing.ts';
import { SealingGateways } from './sealing-gateways-fixture.ts';

const ORGANIZATIONS = ['alpha', 'bravo', 'charlie', 'delta'];
export const VALIDATORS = ORGANIZATIONS.map((organization) => `${organization}-validator`);
export const MEMBER = 'alpha-member';
export const TESSERA = 'alpha-tessera';
export const WORKLOADS = [...VALIDATORS, MEMBER, TESSERA];

/**
 * Four validators in four namespaces, a member and a Tessera, under Kubernetes' real disruption controller. Each pod
 * has a Kubernetes node of its own. The gateways, the StatefulSet controller and the kubelet are stand-ins.
 */
export class DrainedNetwork {
  readonly name = `dr${Date.now().toString(36)}`;
  readonly gateways = new SealingGateways();
  client!: KubeClient;
  #api!: ApiClient;
  #operator: TestOperator | undefined;
  #disruptionController: ChildProcess | undefined;
  readonly #kubeNodes: string[] = [];

  async start(): Promise<void> {
    const { kubeconfig } = apiServer();
    const programs = await ensurePrograms(['kube-controller-manager'], () => {});
    const [program, ...args] = [...(await dieWithParent()), programs['kube-controller-manager']];
    const flags = ['--controllers=disruption', '--leader-elect=false', '--secure-port=0', '--kube-api-qps=500'];
    this.#disruptionController = spawn(program!, [...args, `--kubeconfig=${kubeconfig}`, ...flags], {
      stdio: 'ignore',
    });
    this.#api = new ApiClient(kubeconfig);
    this.client = await prepareCluster(kubeconfig, this.name);
    await this.restartOperator({ omitZero: false });
    const consortium = testConsortium(this.name);
    consortium.spec.organizations = ORGANIZATIONS.map((name) => ({ name }));
    consortium.spec.validators = VALIDATORS.map((node) => ({ organization: organizationOf(node), node }));
    await this.client.create(CONSORTIUMS, consortium);
    const keys = [{ name: 'default', secretRef: { name: 'tessera-key', generate: true } }];
    await Promise.all([
      ...VALIDATORS.map((name) => this.#create(QUORUMNODES, name, { role: 'Validator' })),
      this.#create(QUORUMNODES, MEMBER, { role: 'Member' }),
      this.#create(TESSERANODES, TESSERA, { keys, database: { embedded: {} } }),
    ]);
    const address = async (name: string) =>
      (await this.client.get(QUORUMNODES, this.key(name)))?.status?.address?.toLowerCase();
    const [own, ...others] = await Promise.all(
      VALIDATORS.map((name) => until(() => address(name), `${name} has an address`, 60_000)),
    );
    Object.assign(this.gateways, { own, others });
    await Promise.all(WORKLOADS.map((name) => this.#startPod(name)));
  }

  async stop(): Promise<void> {
    await this.stopOperator();
    if (this.#disruptionController?.kill('SIGKILL')) await once(this.#disruptionController, 'exit');
    for (const name of this.#kubeNodes) await this.client.delete(NODES, { name });
    this.#api?.close();
    await this.client?.close();
  }

  async stopOperator(): Promise<void> {
    await this.#operator?.stop();
    this.#operator = undefined;
  }

  async restartOperator({ omitZero }: { omitZero: boolean }): Promise<void> {
    await this.stopOperator();
    const controllers = [quorumNodeController, tesseraNodeController];
    this.#operator = await startOperator(apiServer().kubeconfig, this.name, controllers, this.gateways, {
      OMIT_ZERO_BUDGETS: String(omitZero),
    });
  }

  key(name: string): Key {
    return { namespace: `${this.name}-${organizationOf(name)}`, name };
  }

  /** Finishes the termination of an evicted pod, and starts its replacement. */
  async replacePod(name: string, ready = true): Promise<void> {
    await this.client.delete(PODS, this.key(`${name}-0`), { gracePeriodSeconds: 0 });
    // A budget records an eviction by the pod's name, and would count an instant replacement as evicted too.
    const isRecorded = async () => (await this.client.get(PODDISRUPTIONBUDGETS, this.key(name)))?.status?.disruptedPods;
    await until(async () => !(await isRecorded()), `the budget of ${name} has seen the pod go`);
    await this.#startPod(name, ready);
  }

  /** Starts the workload's pod on a new Kubernetes node. */
  async #startPod(name: string, ready = true): Promise<void> {
    const nodeName = `${this.name}-${this.#kubeNodes.length}`;
    this.#kubeNodes.push(nodeName);
    await this.client.create(NODES, { apiVersion: 'v1', kind: 'Node', metadata: { name: nodeName } });
    const statefulSet = (await this.client.get(STATEFULSETS, this.key(name)))!;
    const { uid, generation } = statefulSet.metadata;
    await this.#setStatus(STATEFULSETS, name, { observedGeneration: generation, updateRevision: 'one', replicas: 1 });
    const pod = podOf(statefulSet);
    pod.metadata.labels = { ...pod.metadata.labels, 'controller-revision-hash': 'one' };
    pod.metadata.ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name, uid: uid!, controller: true }];
    await this.client.create(PODS, { ...pod, spec: { ...pod.spec, nodeName } });
    await this.setReady(name, ready);
  }

  async setReady(name: string, ready: boolean): Promise<void> {
    const container = {
      ready,
      restartCount: 0,
      image: '',
      imageID: '',
      state: { running: { startedAt: '2020-01-01T00:00:00Z' } },
    };
    await this.#setStatus(PODS, `${name}-0`, {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
      ...(name !== TESSERA && {
        podIP: '192.0.2.1',
        initContainerStatuses: [{ ...container, name: 'door' }],
        containerStatuses: [{ ...container, name: 'geth' }],
      }),
    });
  }

  /** Cordons the Kubernetes node of the workload's pod. */
  async cordon(name: string, unschedulable = true): Promise<void> {
    const pod = await this.client.get(PODS, this.key(`${name}-0`));
    await this.client.patch(NODES, { name: pod!.spec.nodeName! }, { spec: { unschedulable } });
  }

  /**
   * Requests all evictions at once, and returns the workloads whose eviction was accepted.
   * @throws Error for a refusal other than 429, which would abort a drain
   */
  async evict(names: readonly string[], query: { dryRun?: 'All' } = {}): Promise<string[]> {
    const accepted = names.map(async (name) => {
      // Any budget refuses until the disruption controller has seen its latest spec.
      await until(
        async () => {
          const budget = await this.client.get(PODDISRUPTIONBUDGETS, this.key(name));
          return budget?.status?.observedGeneration === budget?.metadata.generation;
        },
        `the budget of ${name} is observed`,
        60_000,
      );
      const metadata = this.key(`${name}-0`);
      const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}/eviction`;
      const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata };
      const { status, text } = await this.#api.request('POST', path, { body, query });
      if (status !== 201 && status !== 429) throw new Error(text);
      return status === 201 ? [name] : [];
    });
    return (await Promise.all(accepted)).flat();
  }

  async #create(type: ResourceType, name: string, spec: object): Promise<void> {
    const organization = organizationOf(name);
    const metadata = this.key(name);
    await until(
      () => this.client.get(SECRETS, this.key(`${organization}-validator-nodekey`)),
      `the namespace of ${name} is prepared`,
      60_000,
    );
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { ...metadata, name: 'default' } };
    if (VALIDATORS.includes(name)) await this.client.apply(SERVICEACCOUNTS, account, { fieldManager: 'test' });
    await this.client.create(type, { ...testMember(this.name, type.kind, name, { ...spec, organization }), metadata });
    await until(() => this.client.get(STATEFULSETS, metadata), `the StatefulSet of ${name} exists`, 60_000);
  }

  async #setStatus(type: ResourceType, name: string, status: object): Promise<void> {
    await this.client.patch(type, this.key(name), { status }, { subresource: 'status' });
  }
}

function organizationOf(name: string): string {
  return name.split('-')[0]!;
}
