import { join } from 'node:path';
import type { Condition, ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import { waitForCrds } from '@quorum-operator/common/test/established-crds.ts';
import { ensurePrograms, type FluxController, fluxCrd } from '@quorum-operator/common/test/programs/tools.ts';
import { CHART } from '@quorum-operator/tools/chart/helm.ts';
import { NETWORK_CHART } from '@quorum-operator/tools/chart/network.ts';
import { getJson } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, namespace, OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';
import {
  type ChartDelivery,
  EXAMPLES,
  type Pipeline,
  type PipelineOptions,
  parseManifests,
  type Report,
  readManifests,
  uninstall,
} from './pipeline.ts';
import {
  SOURCE_CRDS,
  type SourceControllerStandIn,
  startSourceControllerStandIn,
} from './source-controller-stand-in.ts';

const NAMESPACE = 'flux-system';
const KUSTOMIZATIONS = 'kustomizations.kustomize.toolkit.fluxcd.io';
const HELM_RELEASES = 'helmreleases.helm.toolkit.fluxcd.io';

/** The identity that `flux install` gives a controller. */
const identity = (name: string): object[] => [
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace: NAMESPACE } },
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: 'cluster-reconciler' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', name, namespace: NAMESPACE }],
  },
];

/** Starts one of Flux's controllers, which reconciles `kind`, with a stand-in for the source-controller. */
async function startController(
  controller: FluxController,
  kind: string,
  { cluster, processes, log }: PipelineOptions,
): Promise<{ source: SourceControllerStandIn; uninstall(): Promise<void> }> {
  const { [controller]: program } = await ensurePrograms([controller], log);
  const crds = [...SOURCE_CRDS, ...(await readManifests(await fluxCrd(controller)))];
  const installed = [namespace(NAMESPACE), ...identity(controller), ...crds];
  await applyManifests(cluster, installed);
  await waitForCrds((args) => cluster.kubectl(args));
  const source = await startSourceControllerStandIn(cluster);
  await processes.start(controller, [program, '--metrics-addr=0', '--health-addr=0', '--requeue-dependency=2s'], {
    KUBECONFIG: await processes.kubeconfig(cluster, NAMESPACE, controller),
  });
  return {
    source,
    async uninstall() {
      source.close();
      await uninstall(cluster, kind, NAMESPACE, installed);
    },
  };
}

/** Flux's kustomize-controller. */
export async function startFlux(options: PipelineOptions): Promise<Pipeline> {
  const { cluster, repository, processes } = options;
  const controller = await startController('kustomize-controller', KUSTOMIZATIONS, options);
  async function notify(): Promise<void> {
    const commit = await repository.git('rev-parse', 'HEAD');
    const file = join(processes.directory, `${commit}.tar.gz`);
    // A tree, because the archive of a commit starts with a pax header, which Flux refuses.
    await repository.git('archive', `--output=${file}`, `${commit}^{tree}`);
    await controller.source.publish(['gitrepository/quorum', '-n', NAMESPACE], file, `main@sha1:${commit}`);
  }
  return {
    fieldManager: 'kustomize-controller',
    async writeOperator(values) {
      const release = ['quorum-operator', '-n', OPERATOR_NAMESPACE];
      const input = JSON.stringify(values);
      const { stdout } = await cluster.helm(['template', ...release, CHART, '--values=-'], { input });
      await repository.write('operator/install.yaml', [namespace(OPERATOR_NAMESPACE), ...parseManifests(stdout)]);
    },
    async connect() {
      await applyManifests(cluster, await readManifests(join(EXAMPLES, 'flux.yaml')));
      await notify();
    },
    notify,
    report: async (unit) => reportOf(await getJson(cluster, [KUSTOMIZATIONS, unit, '-n', NAMESPACE])),
    async remove(unit) {
      await cluster.kubectl(['delete', KUSTOMIZATIONS, unit, '-n', NAMESPACE], { timeoutMs: 300_000 });
    },
    uninstall: controller.uninstall,
  };
}

/** Flux's helm-controller, with the example HelmRelease. */
export async function deliverWithFlux(options: PipelineOptions): Promise<ChartDelivery> {
  const { cluster, processes } = options;
  const controller = await startController('helm-controller', HELM_RELEASES, options);
  const [source, release] = await readManifests(join(EXAMPLES, 'flux-network-chart.yaml'));
  const named = [HELM_RELEASES, release!.metadata.name, '-n', NAMESPACE];
  const { stdout } = await cluster.helm(['package', NETWORK_CHART, '--destination', processes.directory]);
  await applyManifests(cluster, [source!]);
  await controller.source.publish(['ocirepository/quorum-network', '-n', NAMESPACE], stdout.split(': ')[1]!.trim());
  return {
    async apply(values) {
      release!.spec.values = (await readManifests(values))[0];
      await applyManifests(cluster, [release!]);
    },
    async problem() {
      const { metadata, status } = await getJson<ResourceWithStatus>(cluster, named);
      const ready = status?.conditions?.find(({ type }) => type === 'Ready');
      return ready?.status === 'True' && ready.observedGeneration === metadata.generation
        ? undefined
        : JSON.stringify({ generation: metadata.generation, ready });
    },
    remove: async () => void (await cluster.kubectl(['delete', ...named], { timeoutMs: 300_000 })),
    uninstall: controller.uninstall,
  };
}

interface Kustomization {
  readonly status?: {
    readonly lastAttemptedRevision?: string;
    readonly conditions?: readonly Condition[];
  };
}

function reportOf({ status = {} }: Kustomization): Report {
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  const unready = ready?.reason === 'HealthCheckFailed' ? 'Degraded' : 'Progressing';
  return {
    revision: status.lastAttemptedRevision?.split(':')[1],
    health: ready?.status === 'True' ? 'Healthy' : unready,
    outOfSync: [],
    messages: ready?.message ?? '',
  };
}
