import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { namespacesOf } from '../../../domain/directory/claims.ts';
import { databasePods } from '../../../domain/workload/networking/database-pods.ts';
import type { DatabasePodObservation } from '../observations.ts';
import { hasEnded, podObservation } from './pods.ts';
import type { Readings } from './readings.ts';
import { observeVolumes } from './volumes.ts';

/**
 * Reads from the API server, because the operator caches only its own pods. Returns nothing if the pods are unknown or
 * outside the organization's namespaces, where the operator has no permission or has it for another organization.
 */
export async function observeDatabase(
  deps: ReadDeps,
  readings: Readings,
  consortium: Consortium,
  { metadata, spec }: TesseraNode | HsmSigner,
): Promise<{ database?: Reading<DatabasePodObservation[]> }> {
  const known = databasePods(spec.database);
  if (known === undefined) return {};
  const { namespace = metadata.namespace, labels } = known;
  const isOwn = namespacesOf(consortium).some(
    (one) => one.namespace === namespace && one.organization.name === spec.organization,
  );
  if (namespace !== metadata.namespace && !isOwn) return {};
  const labelSelector = Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(',');
  const database = await readings.read(`database ${namespace}/${labelSelector}`, async () => {
    const { items } = await deps.client.list(PODS, { namespace, labelSelector });
    // Skip finished pods that initialized an instance. Their volumes now belong to the instance's pod.
    const pods = items.filter((pod) => !hasEnded(pod)).map(podObservation);
    return Promise.all(
      pods.map(async (pod) => {
        const volumes = await observeVolumes(deps, readings, namespace, pod);
        if ('error' in volumes) throw new Error(volumes.error);
        return { pod, volumes: volumes.value };
      }),
    );
  });
  return { database };
}
