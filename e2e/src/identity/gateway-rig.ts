/**
 * A QuorumNode on a bare API server, with the operator and a real gateway. anvil stands in for GoQuorum, and the rig
 * for the kubelet: it mounts the pod's volumes, and refreshes the issuers Secret only when the pod changes.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { RemovedUsers } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Container, Volume } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, PODS, SECRETS, SERVICEACCOUNTS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { issuersControllers } from '@quorum-operator/operator/controllers/issuers/controller.ts';
import { quorumNodeController } from '@quorum-operator/operator/controllers/quorum-node/controller.ts';
import { GatewayClient, type GatewayTarget } from '@quorum-operator/operator/domain/gateway-client/client.ts';
import { operatorCredentials } from '@quorum-operator/operator/domain/gateway-client/credentials.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { rpc, TestChain } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';

const MAIN = join(import.meta.dirname, '../../../signer-sidecar/src/main.ts');
const NODE = 'alpha-validator';
/** The address of the stand-in for a signer's pod. Nothing connects to it. */
const SIGNER_ADDRESS = '127.0.0.2';

export class GatewayRig {
  readonly consortium = `ik${Date.now().toString(36)}`;
  readonly namespace = `${this.consortium}-alpha`;
  readonly audience = `quorum-operator:${this.consortium}:alpha`;
  readonly #operatorNamespace = `${this.consortium}-operator`;
  readonly #root = mkdtempSync(join(tmpdir(), 'quorum-pod-'));
  readonly #stopped = new AbortController();
  client!: KubeClient;
  operator: TestOperator | undefined;
  /** The disabled users that the pod of `addSignerPod` reports. */
  removedUsers: RemovedUsers | undefined;
  #ports = { door: 0, ops: 0 };
  #chain: TestChain | undefined;
  #gateway: ChildProcess | undefined;
  #kubelet: Promise<void> | undefined;
  #agent: Agent | undefined;
  #template: unknown;

  async start(allowedHosts: string[], issuerCa: string): Promise<void> {
    this.client = await prepareCluster(apiServer().kubeconfig, this.#operatorNamespace);
    this.#ports = { door: await freePort(), ops: await freePort() };
    await this.startOperator(allowedHosts);
    await this.client.create(CONSORTIUMS, testConsortium(this.consortium));
    await this.existing(CONFIGMAPS, 'organization-ca');
    await this.applyConfigMap('issuer-ca', { 'ca.crt': issuerCa });
  }

  async startOperator(allowedHosts: string[]): Promise<void> {
    await this.operator?.stop();
    const port = this.#ports.ops;
    const ofSigner = async () => ({ wanted: [], removedUsers: this.removedUsers });
    class LoopbackGateways extends GatewayClient {
      override issuers = (target: GatewayTarget) =>
        target.address === SIGNER_ADDRESS ? ofSigner() : super.issuers({ ...target, port });
      override status = (target: GatewayTarget) => super.status({ ...target, port });
      override evidence = (target: GatewayTarget) => super.evidence({ ...target, port });
      override metrics = (target: GatewayTarget) => super.metrics({ ...target, port });
      override consensus: GatewayClient['consensus'] = (target, ...call) =>
        super.consensus({ ...target, port }, ...call);
    }
    const credentials = operatorCredentials(this.client, this.#operatorNamespace, () => new Date());
    this.operator = await startOperator(
      apiServer().kubeconfig,
      this.#operatorNamespace,
      [quorumNodeController, issuersControllers],
      new LoopbackGateways({ credentials }),
      { ISSUER_HOSTS: JSON.stringify(allowedHosts) },
    );
  }

  existing<T extends KubeObject>(type: ResourceType<T>, name: string): Promise<T> {
    return until(() => this.client.get(type, { namespace: this.namespace, name }), `${type.kind} ${name} exists`);
  }

  async applyConfigMap(name: string, data: Record<string, string>): Promise<void> {
    const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: this.namespace, name }, data };
    await this.client.apply(CONFIGMAPS, configMap, { fieldManager: 'test' });
  }

  async declare(...issuers: object[]): Promise<void> {
    const limits = { requestsPerSecond: 10_000, burst: 10_000 };
    const node = testMember(this.consortium, 'QuorumNode', NODE, { role: 'Validator', rpc: { issuers, limits } });
    await this.client.apply(QUORUMNODES, node, { fieldManager: 'test' });
  }

  /** Lets the node use a signer with placement Deployment, whose only pod is a stand-in. */
  async addSignerPod(signer: string): Promise<void> {
    const pod = podOf(await this.existing(STATEFULSETS, NODE));
    const key = { namespace: this.namespace, name: signer };
    const own = { ...pod.metadata.labels, [labels.instance]: signer, [labels.component]: 'signer' };
    await this.client.create(PODS, { ...pod, metadata: { ...key, labels: own } });
    const status = { phase: 'Running', podIP: SIGNER_ADDRESS, podIPs: [{ ip: SIGNER_ADDRESS }] };
    await this.client.patch(PODS, key, { status }, { subresource: 'status' });
    await this.client.patch(QUORUMNODES, { ...key, name: NODE }, { spec: { signerRef: { name: signer } } });
  }

  async condition(type: string) {
    const conditions = (await this.existing(QUORUMNODES, NODE)).status?.conditions ?? [];
    return conditions.find((condition) => condition.type === type);
  }

  async runPod(): Promise<void> {
    const statefulSet = await this.existing(STATEFULSETS, NODE);
    this.#template = statefulSet.spec.template;
    const metadata = { namespace: this.namespace, name: 'default' };
    await this.client.apply(
      SERVICEACCOUNTS,
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
      { fieldManager: 'test' },
    );
    const pod = await this.client.create(PODS, podOf(statefulSet));
    const container = pod.spec.initContainers!.find(({ name }) => name === 'door')!;
    const mount = async (only?: string) => {
      for (const { name, mountPath } of container.volumeMounts!) {
        const volume = pod.spec.volumes!.find((candidate) => candidate.name === name)!;
        if (only === undefined || only === name) await this.#project(volume, mountPath);
      }
    };
    await mount();
    await this.#runGateway(container);
    const key = { namespace: this.namespace, name: pod.metadata.name };
    const status = { phase: 'Running', podIP: '127.0.0.1', podIPs: [{ ip: '127.0.0.1' }] };
    await this.client.patch(PODS, key, { status }, { subresource: 'status' });
    this.#kubelet = (async () => {
      const from = { namespace: this.namespace, resourceVersion: pod.metadata.resourceVersion!, timeoutSeconds: 3_600 };
      const changes = this.client.watch(PODS, { ...from, signal: this.#stopped.signal });
      for await (const { type } of changes) if (type !== 'BOOKMARK') await mount('issuers');
    })().catch((error: unknown) => {
      if (!this.#stopped.signal.aborted) throw error;
    });
  }

  async #project(volume: Volume, mountPath: string): Promise<void> {
    const { secret, configMap } = volume;
    if (!secret && !configMap) return;
    const { data } = await (secret
      ? this.existing(SECRETS, secret.secretName!)
      : this.existing(CONFIGMAPS, configMap!.name!));
    for (const [name, value] of Object.entries(data!)) {
      const file = join(this.#root, mountPath, name);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(`${file}.next`, Buffer.from(value, secret ? 'base64' : 'utf8'));
      renameSync(`${file}.next`, file);
    }
  }

  /** Starts the gateway with the operator's configuration, changing only paths and ports. */
  async #runGateway({ args, env }: Container): Promise<void> {
    this.#chain = await TestChain.start('istanbul');
    const rooted = (text: string) => text.replaceAll('/etc/quorum/', `${this.#root}/etc/quorum/`);
    const file = rooted(args!.at(-1)!);
    const at = (port: number) => ({ host: '127.0.0.1', port });
    const listen = { door: at(this.#ports.door), ops: at(this.#ports.ops), probes: at(0) };
    const { url } = this.#chain;
    const upstream = { http: url, ws: url.replace('http', 'ws'), metrics: url };
    const config = { ...JSON.parse(rooted(readFileSync(file, 'utf8'))), listen, upstream };
    writeFileSync(file, JSON.stringify(config));
    this.#gateway = spawn(process.execPath, [MAIN, 'door', '--config', file], {
      env: { ...process.env, ...Object.fromEntries(env!.map(({ name, value }) => [name, rooted(value!)])) },
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    const servername = `${NODE}.${this.namespace}.svc`;
    this.#agent = new Agent({ ca: readFileSync(config.tls.organizationCaFile), servername, keepAlive: true });
    await until(() => this.call('none').catch(() => undefined), 'the gateway listens');
  }

  /** Returns `ok` or the refusal reason. */
  async call(token: string, method = 'eth_chainId'): Promise<string> {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
    const sent = request({ host: '127.0.0.1', port: this.#ports.door, method: 'POST', headers, agent: this.#agent });
    const [response] = await once(sent.end(JSON.stringify(rpc(method))), 'response');
    const { error } = JSON.parse(Buffer.concat(await response.toArray()).toString());
    return error === undefined ? 'ok' : (error.data?.reason ?? error.message);
  }

  async neverRestarted(): Promise<boolean> {
    const { spec } = await this.existing(STATEFULSETS, NODE);
    const runs = this.#gateway?.exitCode === null && this.#gateway.signalCode === null;
    return runs && JSON.stringify(spec.template) === JSON.stringify(this.#template);
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#agent?.destroy();
    this.#gateway?.kill('SIGKILL');
    await Promise.all([this.#kubelet, this.operator?.stop(), this.#chain?.stop()]);
    await this.client?.close();
    rmSync(this.#root, { recursive: true, force: true });
  }
}
