import { mkdir, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import type { Deployment, KubeNode } from '@quorum-operator/common/kube/manifests.ts';
import { kubeconfig } from '@quorum-operator/common/test/api-server/kubeconfig.ts';
import { Rest } from '@quorum-operator/common/test/api-server/rest.ts';
import type { ClusterDns, PreloadedImages } from '@quorum-operator/common/test/programs/cluster.ts';
import type { ProcessIdentity } from '@quorum-operator/common/test/programs/process.ts';
import { ensureSystemPrograms } from '@quorum-operator/common/test/programs/system-programs.ts';
import { ensurePrograms, type Log } from '@quorum-operator/common/test/programs/tools.ts';
import { inBackground } from '../in-background.ts';
import {
  type DaemonSet,
  dnsManifests,
  type Manifest,
  networkPolicyManifests,
  rbacManifests,
  storageManifests,
} from './addons.ts';
import { createCgroups, hierarchies } from './cgroups.ts';
import { type Component, command, type NodeComponent, nodeCommand } from './components.ts';
import { writeConfigs, writeNodeConfigs } from './configs.ts';
import { imagesOf, loadImages, pauseImage, shareImages } from './images.ts';
import { additionalNodes, type Layout, layout, type NodeLayout } from './layout.ts';
import {
  divertPolicyTraffic,
  linkNodes,
  prepareMounts,
  prepareNetwork,
  prepareNodeMounts,
  startAnchor,
  startNodeNamespaces,
} from './namespaces.ts';
import { type ClusterCredentials, writeCredentials } from './pki.ts';
import { Runner } from './runner.ts';
import { type ClusterState, register, writeState } from './state.ts';

/** Finds or builds the programs that a local cluster needs to start. */
async function clusterPrograms(log: Log) {
  const system = ensureSystemPrograms(
    [
      'etcd',
      'containerd',
      'ctr',
      'runc',
      'ptp',
      'iptables-nft-restore',
      'nft',
      'catatonit',
      'ip',
      'nsenter',
      'unshare',
      'setsid',
      'mount',
      'hostname',
    ],
    log,
  );
  const built = ensurePrograms(
    [
      'kube-apiserver',
      'kube-controller-manager',
      'kube-scheduler',
      'kubelet',
      'kube-proxy',
      'kubectl',
      'coredns',
      'helm',
    ],
    log,
  );
  const [ofSystem, ofCache] = await Promise.all([system, built]);
  return { ...ofSystem, ...ofCache };
}

type Programs = Awaited<ReturnType<typeof clusterPrograms>>;

/** If a component fails, the error includes the tail of its log. */
export async function start(
  name: string,
  { nodes, images, dns }: { nodes: number; images: PreloadedImages; dns: ClusterDns },
  log: Log,
): Promise<ClusterState> {
  // The agent takes longest to build, and is needed last. Until it runs, the pods' traffic is dropped.
  const agent = inBackground(ensurePrograms(['kube-network-policies'], log));
  const programs = await clusterPrograms(log);
  const started = Date.now();
  const paths = layout(name);
  const additional = additionalNodes(paths, nodes - 1);
  await register(name, paths.directory);
  await Promise.all(
    [join(paths.auditLog, '..'), paths.etcd, paths.sysctl, paths.volumes]
      .concat([paths, ...additional].flatMap(nodeFolders))
      .map((folder) => mkdir(folder, { recursive: true })),
  );
  const cgroups = await hierarchies();
  const [credentials] = await Promise.all([
    writeCredentials(paths, additional),
    writeConfigs(paths),
    ...[paths, ...additional].flatMap((node) => [
      writeNodeConfigs(node, programs, dns.domain),
      createCgroups(cgroups, node.cgroup),
    ]),
  ]);
  let state: ClusterState | undefined;
  const anchor = await startAnchor(programs, join(paths.logs, 'anchor.log'), async (maker) => {
    // A process is now running. Record it before anything can fail, so that it can be stopped.
    const { directory, cgroup } = paths;
    state = { name, directory, cgroup, anchor: maker, maker, nodes, port: 0, ready: false };
    await writeState(paths.state, state);
  });
  if (!state) throw new Error(`the namespaces of cluster ${name} could not be created`);
  state.anchor = anchor;
  await writeState(paths.state, state);
  await register(name, paths.directory, anchor);
  await prepareMounts(anchor, paths, cgroups);
  await prepareNetwork(anchor, paths.address);
  const firsts = [];
  for (const node of additional) firsts.push(await startNodeNamespaces(anchor, node));
  await prepareAdditionalNodes(anchor, paths, additional, firsts);

  const cluster = new Starter(paths, programs, anchor, additional, firsts);
  state.port = await cluster.forward();
  await writeFile(paths.kubeconfig, hostKubeconfig(paths, state.port, credentials), { mode: 0o600 });
  const rest = new Rest({ server: `https://127.0.0.1:${state.port}`, ca: credentials.ca, user: credentials.admin });
  await cluster.controlPlane(rest, images);
  log(`${name}: API server ready after ${seconds(started)}`);
  await cluster.nodes(rest, dns);
  await cluster.addons(rest, dns, (await agent)['kube-network-policies']);
  log(
    `${name}: ${nodes === 1 ? 'node' : `${nodes} nodes`}, DNS, network policies and volumes ready after ${seconds(started)}`,
  );
  rest.close();
  state.ready = true;
  await writeState(paths.state, state);
  return state;
}

function nodeFolders(node: NodeLayout): string[] {
  return [
    ...[node.logs, node.pids, node.pki, join(node.config, 'cni')],
    ...[node.containerd, node.kubelet, node.cni, node.varLog],
  ];
}

/** `firsts` are the pids of the additional nodes' init processes. */
async function prepareAdditionalNodes(
  anchor: ProcessIdentity,
  paths: Layout,
  additional: readonly NodeLayout[],
  firsts: readonly number[],
): Promise<void> {
  const all = [paths, ...additional].map((node, at) => ({ node, first: at === 0 ? undefined : firsts[at - 1]! }));
  for (const [at, { node, first }] of all.entries()) {
    if (first === undefined) continue;
    await prepareNodeMounts(anchor, node, first);
    await prepareNetwork(anchor, node.address, first);
    for (const other of all.slice(0, at)) await linkNodes(anchor, other, { node, first });
  }
}

function seconds(since: number): string {
  return `${((Date.now() - since) / 1000).toFixed(1)} s`;
}

function hostKubeconfig(paths: Layout, port: number, credentials: ClusterCredentials): string {
  return kubeconfig({
    name: `quorum-operator-${paths.name}`,
    server: `https://127.0.0.1:${port}`,
    ca: credentials.ca,
    user: credentials.admin,
  });
}

class Starter {
  readonly #paths: Layout;
  readonly #programs: Programs;
  readonly #anchor: ProcessIdentity;
  readonly #first: Runner<Component>;
  readonly #additional: readonly Runner<NodeComponent>[];
  readonly #additionalPaths: readonly NodeLayout[];
  readonly #divert: () => Promise<void>;

  constructor(
    paths: Layout,
    programs: Programs,
    anchor: ProcessIdentity,
    additional: readonly NodeLayout[],
    firsts: readonly number[],
  ) {
    this.#paths = paths;
    this.#programs = programs;
    this.#anchor = anchor;
    this.#first = new Runner(paths, anchor, (component) => command(component, paths, programs), undefined);
    this.#additionalPaths = additional;
    this.#additional = additional.map(
      (node, at) => new Runner(node, anchor, (component) => nodeCommand(component, node, programs), firsts[at]),
    );
    this.#divert = async () => {
      for (const first of [undefined, ...firsts]) await divertPolicyTraffic(anchor, first);
    };
  }

  get #all(): readonly Pick<Runner<NodeComponent>, 'spawn' | 'wait' | 'ctr'>[] {
    return [this.#first, ...this.#additional];
  }

  /** Forwards a host port to the API server and returns the port. */
  async forward(): Promise<number> {
    const server = createServer();
    const port = await listen(server);
    // Node.js has no public API for a listening socket's descriptor, which the child must inherit.
    const { fd } = (server as unknown as { _handle: { fd: number } })._handle;
    await this.#first.spawn('forwarder', fd);
    await new Promise((resolve) => server.close(resolve));
    return port;
  }

  async controlPlane(rest: Rest, images: PreloadedImages): Promise<void> {
    await this.#divert();
    await this.#first.spawn('etcd');
    await this.#first.spawn('containerd');
    await this.#first.spawn('kube-apiserver');
    const pause = await pauseImage(this.#programs.catatonit);
    const { ctr } = this.#programs;
    const load = ['--namespace', 'k8s.io', 'images', 'import', pause];
    await this.#first.wait('containerd', 60_000, () => this.#first.ctr(ctr, ...load));
    await loadImages(imagesOf(this.#anchor), await images);
    if (this.#additional.length > 0) {
      await this.#first.stop('containerd');
      for (const node of this.#additionalPaths) await shareImages(this.#paths, node);
      for (const node of this.#all) await node.spawn('containerd');
      for (const node of this.#all) await node.wait('containerd', 60_000, () => node.ctr(ctr, 'version'));
    }
    await this.#first.wait('kube-apiserver', 180_000, async () => {
      return (await rest.request('GET', '/readyz', { timeoutMs: 2_000 })).status === 200;
    });
  }

  async nodes(rest: Rest, dns: ClusterDns): Promise<void> {
    for (const { path, object } of [...rbacManifests(dns), ...storageManifests()]) await rest.apply(path, object);
    await this.#first.spawn('kube-controller-manager');
    await this.#first.spawn('kube-scheduler');
    for (const node of this.#all) {
      await node.spawn('kubelet');
      await node.spawn('kube-proxy');
    }
    await this.#first.spawn('volume-provisioner');
  }

  /** @param agentProgram path of the NetworkPolicy agent */
  async addons(rest: Rest, dns: ClusterDns, agentProgram: string): Promise<void> {
    const addons: Manifest[] = [...networkPolicyManifests(agentProgram), ...dnsManifests(this.#programs.coredns, dns)];
    for (const { path, object } of addons) await rest.apply(path, object);
    const names = [this.#paths, ...this.#additionalPaths].map(({ node }) => node);
    for (const [at, name] of names.entries()) {
      await this.#all[at]!.wait('kubelet', 180_000, async () => {
        const node: KubeNode = (await rest.request('GET', `/api/v1/nodes/${name}`)).json();
        const conditions = node.status?.conditions ?? [];
        return conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
      });
    }
    const apps = '/apis/apps/v1/namespaces';
    await this.#first.wait('kubelet', 180_000, async () => {
      const agent: DaemonSet = (
        await rest.request('GET', `${apps}/kube-system/daemonsets/kube-network-policies`)
      ).json();
      const coredns: Deployment = (await rest.request('GET', `${apps}/${dns.namespace}/deployments/coredns`)).json();
      return agent.status?.numberReady === names.length && coredns.status?.readyReplicas === 1;
    });
  }
}

function listen(server: Server): Promise<number> {
  return new Promise((resolve, reject) => {
    server.on('error', reject);
    server.listen(0, '127.0.0.1', () => resolve((server.address() as { port: number }).port));
  });
}
