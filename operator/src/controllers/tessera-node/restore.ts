/** Holds the first start until a QuorumBackup has loaded the database, because geth skips payloads that Tessera lacks. */
import { QUORUMBACKUPS } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { JOBS, PERSISTENTVOLUMECLAIMS } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { tesseraLabels } from '../../domain/tessera/parent.ts';
import { dataClaimName, isBeingRestored, wasLoaded } from '../../domain/tessera/restore.ts';
import { dataClaim } from '../../domain/workload/sizing/data-claim.ts';
import type { TesseraObservation } from './observation.ts';
import { parentOf } from './plan.ts';

export function readPendingLoad(
  { informers }: Pick<ControllerDeps, 'informers'>,
  tessera: TesseraNode,
): TesseraObservation['pendingLoad'] {
  const { namespace } = tessera.metadata;
  if (!isBeingRestored(tessera) || wasLoaded(tessera, informers.of(JOBS).list(namespace))) return undefined;
  const { name } = tessera.spec.database.restore!.backupRef;
  return { name, backup: informers.of(QUORUMBACKUPS).get({ namespace, name }) };
}

/** Creates the claim that the StatefulSet would create, so that the load Job can fill it first. */
export async function createClaimToLoad(
  { applier }: Pick<ControllerDeps, 'applier'>,
  observation: TesseraObservation,
): Promise<void> {
  const { tessera, retained } = observation;
  if (!tessera.spec.database.embedded || retained?.claims.length !== 0) return;
  const { storage } = tessera.spec;
  const template = dataClaim({ ...storage, size: String(storage.size) });
  const metadata = {
    name: dataClaimName(tessera),
    namespace: tessera.metadata.namespace,
    labels: tesseraLabels(parentOf(observation)),
  };
  await applier.createOnly(
    PERSISTENTVOLUMECLAIMS,
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: template.spec! },
    null,
  );
}
