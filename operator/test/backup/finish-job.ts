import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Job } from '@quorum-operator/common/kube/manifests.ts';
import { JOBS, PODS } from '@quorum-operator/common/kube/resources.ts';
import { timestamp } from '../../src/base/timestamp.ts';
import { untilCached } from '../kube/cached.ts';
import type { TestOperator } from '../workload/operator-testing.ts';

/** Stands in for the kubelet and the Job controller: finishes the Job with a pod that has this termination message. */
export async function finishJob(
  client: KubeClient,
  operator: TestOperator,
  job: Job,
  report: object,
  container: 'write' | 'prove' | 'load',
): Promise<void> {
  const { name, namespace } = job.metadata;
  const template = job.spec.template;
  await client.create(PODS, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, labels: { ...template.metadata!.labels, 'batch.kubernetes.io/job-name': name } },
    spec: { ...template.spec, containers: template.spec.containers },
  });
  // A destination check that completes before its pod is cached counts as lost, and is repeated.
  await untilCached(operator, PODS, { namespace, name });
  const ok = (report as { ok?: boolean }).ok !== false;
  const now = timestamp(new Date());
  const message = JSON.stringify(report);
  const terminated = { exitCode: ok ? 0 : 1, reason: ok ? 'Completed' : 'Error', finishedAt: now, message };
  const status = { name: container, image: 'i', imageID: '', ready: false, restartCount: 0, state: { terminated } };
  const field = container === 'write' ? 'initContainerStatuses' : 'containerStatuses';
  await client.patch(
    PODS,
    { namespace, name },
    { status: { phase: ok ? 'Succeeded' : 'Failed', [field]: [status] } },
    { subresource: 'status' },
  );
  const at = { status: 'True', lastProbeTime: now, lastTransitionTime: now, reason: 'Test', message: '' };
  const conditions = ok
    ? [
        { type: 'SuccessCriteriaMet', ...at },
        { type: 'Complete', ...at },
      ]
    : [
        { type: 'FailureTarget', ...at },
        { type: 'Failed', ...at },
      ];
  await client.patch(
    JOBS,
    { namespace, name },
    { status: { startTime: now, ...(ok ? { completionTime: now, succeeded: 1 } : { failed: 1 }), conditions } },
    { subresource: 'status' },
  );
}
