import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { Job } from '@quorum-operator/common/kube/manifests.ts';
import { JOBS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';

/** Accepts an existing Job of that name, which may have just been created and not be cached yet. */
export async function ensureJob(client: KubeClient, job: Job): Promise<void> {
  await client.create(JOBS, job).catch((error: unknown) => {
    if (!(error instanceof KubeApiError && error.isAlreadyExists)) throw error;
  });
}

export async function deleteJob(client: KubeClient, job: Job): Promise<void> {
  await client.delete(JOBS, keyOf(job), { uid: job.metadata.uid! });
}
