/** A real Prometheus in the cluster, set up as docs/logging.md describes, with examples/prometheus/prometheus.yml. */
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import type { ConfigMap, Pod, ServiceAccount } from '@quorum-operator/common/kube/manifests.ts';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { Cluster, ImageFile } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { ensurePrograms, VERSIONS } from '@quorum-operator/common/test/programs/tools.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { writeImageArchive } from '@quorum-operator/tools/cluster/image-archive.ts';
import { portForward } from '@quorum-operator/tools/cluster/port-forward.ts';
import { applyManifests, installChart, namespace, REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { commandsUnder } from '../docs/page.ts';
import { shell } from '../docs/quick-start.ts';
import { restrictedContainer, restrictedPod } from './restricted-pod.ts';

const NAMESPACE = 'monitoring';
const NAME = 'quorum-prometheus';
const metadata = { name: NAME, namespace: NAMESPACE };

export interface Series {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export interface Prometheus {
  /** Runs an instant query. Throws if Prometheus refuses it. */
  query(expression: string): Promise<Series[]>;
  disconnect(): void;
}

/** Sets the Helm value `monitoring.namespace`, which restarts the operator. */
export async function startPrometheus(cluster: Cluster): Promise<Prometheus> {
  const image = await prometheusImage();
  await cluster.loadImages([image]);
  await installChart(cluster, ['--reuse-values', '--set', `monitoring.namespace=${NAMESPACE}`]);
  const account: ServiceAccount = { apiVersion: 'v1', kind: 'ServiceAccount', metadata };
  await applyManifests(cluster, [namespace(NAMESPACE), account, await configuration()]);
  await cluster.kubectl(['create', 'clusterrole', NAME, '--verb=list,watch', '--resource=pods']);
  const subject = `--serviceaccount=${NAMESPACE}:${NAME}`;
  await cluster.kubectl(['create', 'clusterrolebinding', NAME, `--clusterrole=${NAME}`, subject]);
  await copyCertificates(cluster);
  await applyManifests(cluster, [pod(image.name)]);
  const target = [`pod/${NAME}`, '-n', NAMESPACE];
  await cluster.kubectl(['wait', '--for=condition=Ready', ...target, '--timeout=180s'], { timeoutMs: 200_000 });
  const { port, stop } = await portForward(cluster, [...target, ':9090']);
  return { query: (expression) => query(port, expression), disconnect: stop };
}

export async function removePrometheus(cluster: Cluster): Promise<void> {
  await cluster.kubectl(['delete', 'clusterrole,clusterrolebinding', NAME, '--ignore-not-found']);
  await cluster.kubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found']);
  await installChart(cluster, ['--reuse-values', '--set', 'monitoring.namespace=']);
}

async function query(port: number, expression: string): Promise<Series[]> {
  const response = await fetch(`http://127.0.0.1:${port}/api/v1/query?${new URLSearchParams({ query: expression })}`);
  if (!response.ok) throw new Error(`${expression}: ${await response.text()}`);
  const { data } = (await response.json()) as {
    data: { result: { metric: Series['labels']; value: [number, string] }[] };
  };
  return data.result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }));
}

async function copyCertificates(cluster: Cluster): Promise<void> {
  const objects = ['configmap/quorum-operator-monitoring-ca', 'secret/quorum-operator-monitoring-tls'];
  const exist = async (): Promise<boolean> =>
    (await cluster.kubectl(['get', ...objects, '-n', 'quorum-system'], { allowFailure: true })).code === 0;
  await poll(exist, { timeoutMs: 180_000, everyMs: 1_000, what: objects.join(' and ') });
  const { kubectl } = await ensurePrograms(['kubectl'], consoleOutput().line);
  await shell(commandsUnder('logging.md', 'Prometheus without its operator'), {
    PATH: `${dirname(kubectl)}${delimiter}${process.env.PATH}`,
    HOME: homedir(),
    KUBECONFIG: cluster.kubeconfig,
  });
}

/** The image has only the program and the host's libraries that it needs. */
async function prometheusImage(): Promise<ImageFile> {
  const { prometheus } = await ensurePrograms(['prometheus'], consoleOutput().line);
  const libraries = (await run('ldd', [prometheus], { allowFailure: true })).stdout.match(/(?<=\s)\/\S+/g) ?? [];
  const name = `quorum-operator.local/fixture-prometheus:${VERSIONS.prometheus}`;
  const file = join(cacheDirectory(), 'images', `fixture-prometheus-${VERSIONS.prometheus}.tar`);
  const entries = [
    { path: 'prometheus', file: prometheus, mode: 0o755 },
    ...libraries.map((library) => ({ path: library.slice(1), file: library, mode: 0o755 })),
  ];
  await writeImageArchive(file, { name, entries, entrypoint: ['/prometheus'] });
  return { name, file };
}

async function configuration(): Promise<ConfigMap> {
  const data = {
    'prometheus.yml': await readFile(join(REPOSITORY, 'examples/prometheus/prometheus.yml'), 'utf8'),
    'alerts.yaml': await readFile(join(REPOSITORY, 'charts/quorum-operator/files/alerts.yaml'), 'utf8'),
  };
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
}

function pod(image: string): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: {
      ...restrictedPod(65534),
      serviceAccountName: NAME,
      automountServiceAccountToken: true,
      containers: [
        {
          name: 'prometheus',
          image,
          args: ['--config.file=/etc/prometheus/prometheus.yml', '--storage.tsdb.path=/data'],
          securityContext: restrictedContainer,
          readinessProbe: { httpGet: { path: '/-/ready', port: 9090 }, periodSeconds: 2 },
          volumeMounts: [
            { name: 'configuration', mountPath: '/etc/prometheus' },
            { name: 'certificates', mountPath: '/etc/quorum-monitoring' },
            { name: 'data', mountPath: '/data' },
          ],
        },
      ],
      volumes: [
        { name: 'configuration', configMap: { name: NAME } },
        { name: 'certificates', secret: { secretName: 'quorum-monitoring' } },
        { name: 'data', emptyDir: {} },
      ],
    },
  };
}
