import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { EnvVar, Job, Pod, Secret } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getItems } from '../cluster/kubectl.ts';
import { applyManifests } from './install.ts';

/** A Job that runs the test client under Pod Security `restricted`. */
export interface ClientJob {
  readonly name: string;
  readonly namespace: string;
  readonly image: string;
  readonly args: string[];
  readonly env?: Record<string, string>;
  /** Files under /run/client, mounted from the Job's own Secret. This keeps tokens out of arguments and environment. */
  readonly files?: Record<string, string>;
  readonly labels?: Record<string, string>;
  /** If false, the pod never becomes Ready, so no Service routes to it whatever its labels. */
  readonly ready?: boolean;
}

export interface JobResult {
  readonly succeeded: boolean;
  readonly log: string;
}

/** The label that the admission policy requires on client pods in an organization's namespace. */
const CLIENT = { 'quorum-operator.io/client': 'true' };

export function jobManifests(job: ClientJob): [Secret, Job] {
  const metadata = { name: job.name, namespace: job.namespace, labels: { app: job.name, ...(job.labels ?? CLIENT) } };
  return [
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: job.files ?? {} },
    {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata,
      spec: {
        backoffLimit: 0,
        ttlSecondsAfterFinished: 3600,
        template: {
          metadata: { labels: metadata.labels },
          spec: {
            restartPolicy: 'Never',
            // Clients must still be schedulable on a Kubernetes node that is being drained.
            tolerations: [{ key: 'node.kubernetes.io/unschedulable', operator: 'Exists', effect: 'NoSchedule' }],
            automountServiceAccountToken: false,
            enableServiceLinks: false,
            securityContext: {
              runAsNonRoot: true,
              runAsUser: 10100,
              runAsGroup: 10100,
              fsGroup: 10100,
              seccompProfile: { type: 'RuntimeDefault' },
            },
            containers: [
              {
                name: 'client',
                image: job.image,
                imagePullPolicy: 'IfNotPresent',
                args: job.args,
                readinessProbe: job.ready === false ? { exec: { command: ['/nonexistent'] } } : undefined,
                env: Object.entries(job.env ?? {}).map(([name, value]): EnvVar => ({ name, value })),
                resources: { requests: { cpu: '20m', memory: '64Mi' }, limits: { memory: '256Mi' } },
                securityContext: {
                  allowPrivilegeEscalation: false,
                  readOnlyRootFilesystem: true,
                  capabilities: { drop: ['ALL'] },
                },
                volumeMounts: [
                  { name: 'files', mountPath: '/run/client', readOnly: true },
                  { name: 'tmp', mountPath: '/tmp' },
                ],
              },
            ],
            volumes: [
              { name: 'files', secret: { secretName: job.name, defaultMode: 0o440 } },
              { name: 'tmp', emptyDir: {} },
            ],
          },
        },
      },
    },
  ];
}

type JobName = Pick<ClientJob, 'name' | 'namespace'>;

/** Removes Jobs of earlier runs with these names, so that a second demo starts afresh. */
export async function removeJobs(cluster: Cluster, jobs: readonly JobName[]): Promise<void> {
  for (const [namespace, names] of byNamespace(jobs)) {
    await cluster.kubectl(['delete', 'job,secret', ...names, '-n', namespace, '--ignore-not-found', '--wait=true']);
  }
}

function byNamespace(jobs: readonly JobName[]): Map<string, string[]> {
  const names = new Map<string, string[]>();
  for (const { name, namespace } of jobs) names.set(namespace, [...(names.get(namespace) ?? []), name]);
  return names;
}

/** Runs Jobs concurrently. `as` holds extra kubectl arguments. */
export async function runJobs(
  cluster: Cluster,
  jobs: readonly ClientJob[],
  timeoutSeconds = 120,
  as: readonly string[] = [],
): Promise<JobResult[]> {
  await removeJobs(cluster, jobs);
  const run = randomUUID();
  const labelled = jobs.map((job) => ({ ...job, labels: { ...(job.labels ?? CLIENT), run } }));
  await applyManifests(cluster, labelled.flatMap(jobManifests), as);
  const succeeded = await waitForJobs(cluster, jobs, `run=${run}`, timeoutSeconds);
  return Promise.all(
    jobs.map(async (job) => {
      const { name, namespace } = job;
      const { stdout: log } = await cluster.kubectl(['logs', `job/${name}`, '-n', namespace], { allowFailure: true });
      return { succeeded: succeeded.get(job) === true, log };
    }),
  );
}

/** Undefined while the client runs. The container status shows the outcome seconds before the Job does. */
function outcome(job: ClientJob, { status = {} }: Pod): boolean | undefined {
  if (status.phase === 'Succeeded' || status.phase === 'Failed') return status.phase === 'Succeeded';
  const terminated = status.containerStatuses?.[0]?.state?.terminated;
  // A never-Ready pod has borrowed labels, and can stay in a Service's endpoints until its phase changes.
  return terminated && job.ready !== false ? terminated.exitCode === 0 : undefined;
}

async function waitForJobs(
  cluster: Cluster,
  jobs: readonly ClientJob[],
  selector: string,
  timeoutSeconds: number,
): Promise<Map<ClientJob, boolean>> {
  const deadline = performance.now() + timeoutSeconds * 1000;
  const ended = new Map<ClientJob, boolean>();
  const own = ['pods', '--all-namespaces', '-l', selector];
  const exited = '--for=jsonpath={.status.containerStatuses[0].state.terminated.reason}';
  while (performance.now() < deadline) {
    await sleep(250);
    await cluster.kubectl(['wait', ...own, exited, '--timeout=5s'], { allowFailure: true });
    const items = await getItems<Pod>(cluster, own);
    for (const job of jobs) {
      const pod = items.find(
        ({ metadata }) => metadata.labels?.app === job.name && metadata.namespace === job.namespace,
      );
      const succeeded = pod && outcome(job, pod);
      if (succeeded !== undefined) ended.set(job, succeeded);
    }
    if (ended.size === jobs.length) return ended;
  }
  const late = jobs.filter((job) => !ended.has(job)).map(({ name, namespace }) => `${namespace}/${name}`);
  const { stdout: pods } = await cluster.kubectl(['get', 'pods', '--all-namespaces', '-o', 'wide']);
  throw new Error(`Jobs ${late.join(', ')} did not finish within ${timeoutSeconds} s:\n${pods}`);
}

export function jsonLines(log: string): Record<string, unknown>[] {
  return log.split('\n').flatMap((line) => {
    const value = parseJson(line);
    return typeof value === 'object' && value !== null ? [value as Record<string, unknown>] : [];
  });
}
