import { randomBytes } from 'node:crypto';
import { cp } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { waitForCrds } from '@quorum-operator/common/test/established-crds.ts';
import { searchPath } from '@quorum-operator/common/test/programs/process.ts';
import { ensureSystemPrograms } from '@quorum-operator/common/test/programs/system-programs.ts';
import { argoCdManifest, ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { CHART } from '@quorum-operator/tools/chart/helm.ts';
import { NETWORK_CHART } from '@quorum-operator/tools/chart/network.ts';
import { getJson } from '@quorum-operator/tools/cluster/kubectl.ts';
import { layout, NETWORK } from '@quorum-operator/tools/cluster/local/layout.ts';
import { readState } from '@quorum-operator/tools/cluster/local/state.ts';
import { applyManifests, namespace } from '@quorum-operator/tools/demo/install.ts';
import {
  type ChartDelivery,
  EXAMPLES,
  type Pipeline,
  type PipelineOptions,
  type Report,
  readManifests,
  uninstall,
} from './pipeline.ts';

const NAMESPACE = 'argocd';
const APPLICATIONS = 'applications.argoproj.io';
/** Kinds in Argo CD's manifest that are only needed to run it as pods. */
const POD_KINDS = ['Deployment', 'StatefulSet', 'Service', 'NetworkPolicy'];

/** Argo CD's API server, which does not run here, creates these when it starts. */
const serverObjects = (): object[] => [
  {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'argocd-secret', labels: { 'app.kubernetes.io/part-of': 'argocd' } },
    stringData: { 'server.secretkey': randomBytes(32).toString('base64') },
  },
  {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'AppProject',
    metadata: { name: 'default' },
    spec: {
      sourceRepos: ['*'],
      destinations: [{ server: '*', namespace: '*' }],
      clusterResourceWhitelist: [{ group: '*', kind: '*' }],
    },
  },
];

/** Runs Argo CD's application controller and repository server, with its released manifest and our health checks. */
export async function startArgoCd(options: PipelineOptions): Promise<Pipeline> {
  const { cluster, repository } = options;
  const kubectl = (...args: string[]) => cluster.kubectl([...args, '-n', NAMESPACE], { timeoutMs: 300_000 });
  const released = (await readManifests(await argoCdManifest())).filter(({ kind }) => !POD_KINDS.includes(kind));
  const installed = [namespace(NAMESPACE), ...released];
  await applyManifests(cluster, installed, ['-n', NAMESPACE]);
  await waitForCrds((args) => cluster.kubectl(args));
  await applyManifests(cluster, serverObjects(), ['-n', NAMESPACE]);
  const healthChecks = join(EXAMPLES, 'argocd-cm.yaml');
  await kubectl('apply', '--server-side', '--field-manager=quorum-operator-health', '-f', healthChecks);
  await startProcesses(options);
  return {
    fieldManager: 'argocd-controller',
    async writeOperator(values) {
      await cp(CHART, join(repository.directory, 'operator'), { recursive: true });
      await repository.write('operator/values-cluster.yaml', [values]);
    },
    connect: () => applyExample(options, 'argocd.yaml'),
    async notify() {
      await kubectl('annotate', APPLICATIONS, '--all', '--overwrite', 'argocd.argoproj.io/refresh=normal');
    },
    report: async (unit) => reportOf(await getJson(cluster, [APPLICATIONS, unit, '-n', NAMESPACE])),
    remove: async (unit) => void (await kubectl('delete', APPLICATIONS, unit)),
    uninstall: () => uninstall(cluster, APPLICATIONS, NAMESPACE, installed),
  };
}

/** Argo CD with the example Application for the network chart. */
export async function deliverWithArgoCd(options: PipelineOptions): Promise<ChartDelivery> {
  const { repository } = options;
  const pipeline = await startArgoCd(options);
  await cp(NETWORK_CHART, join(repository.directory, 'charts', 'quorum-network'), { recursive: true });
  let revision: string;
  return {
    async apply(values) {
      await cp(values, join(repository.directory, 'banks.yaml'));
      revision = await repository.commit('Edit the network');
      await applyExample(options, 'argocd-network-chart.yaml');
      await pipeline.notify();
    },
    async problem() {
      const report = await pipeline.report('banks');
      // The Namespace of a removed organization is kept, and stays out of sync.
      const isSynced = report.revision === revision && report.outOfSync.every((name) => name.startsWith('Namespace/'));
      return isSynced && report.health === 'Healthy' ? undefined : JSON.stringify(report);
    },
    remove: () => pipeline.remove('banks'),
    uninstall: pipeline.uninstall,
  };
}

async function applyExample({ cluster, repository }: PipelineOptions, file: string): Promise<void> {
  const applications = await readManifests(join(EXAMPLES, file));
  for (const { spec } of applications) spec.source.repoURL = pathToFileURL(repository.directory).href;
  await applyManifests(cluster, applications);
}

/** Runs in the cluster's network namespace, where default ports are free. The controller binds all interfaces. */
async function startProcesses({ cluster, processes, log }: PipelineOptions): Promise<void> {
  const { argocd, helm } = await ensurePrograms(['argocd', 'helm'], log);
  const { 'redis-server': redis } = await ensureSystemPrograms(['redis-server'], log);
  const { anchor } = (await readState(layout(cluster.name).state))!;
  const enter = ['nsenter', '--net', `--target=${anchor.pid}`];
  const server = `https://127.0.0.1:${NETWORK.apiPort}`;
  await processes.start('redis', [...enter, redis, '--bind', '127.0.0.1', '--save', '']);
  const cache = '--redis=127.0.0.1:6379';
  await processes.start(
    'repo-server',
    [...enter, argocd, 'argocd-repo-server', cache, '--address=127.0.0.1', '--metrics-address=127.0.0.1'],
    {
      PATH: [dirname(helm), searchPath()].join(delimiter),
      ARGOCD_GPG_ENABLED: 'false',
      ARGOCD_ASK_PASS_SOCK: join(processes.directory, 'ask-pass.sock'),
    },
  );
  // By default the health of each resource is kept in Redis, for the UI and the CLI.
  const flags = [cache, '--repo-server=127.0.0.1:8081', '--persist-resource-health'];
  await processes.start('application-controller', [...enter, argocd, 'argocd-application-controller', ...flags], {
    ARGOCD_FAKE_IN_CLUSTER: 'true',
    KUBECONFIG: await processes.kubeconfig(cluster, NAMESPACE, 'argocd-application-controller', server),
  });
}

interface Application {
  readonly status?: {
    readonly sync?: { readonly revision?: string };
    readonly health?: { readonly status?: string };
    readonly conditions?: readonly { readonly message: string }[];
    readonly operationState?: { readonly message?: string };
    readonly resources?: readonly {
      readonly kind: string;
      readonly name: string;
      readonly status?: string;
      readonly health?: { readonly status: string; readonly message?: string };
    }[];
  };
}

function reportOf({ status = {} }: Application): Report {
  const { resources = [], conditions = [] } = status;
  const unhealthy = resources.flatMap(({ kind, name, health }) =>
    health && health.status !== 'Healthy' ? `${kind}/${name} ${health.status}: ${health.message}` : [],
  );
  return {
    revision: status.sync?.revision,
    health: status.health?.status,
    outOfSync: resources.filter((one) => one.status !== 'Synced').map(({ kind, name }) => `${kind}/${name}`),
    messages: [status.operationState?.message, ...conditions.map(({ message }) => message), ...unhealthy].join('\n'),
  };
}
