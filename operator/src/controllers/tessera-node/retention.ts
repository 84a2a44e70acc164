/** Reads and maintains the objects that can outlive a TesseraNode. */

import { TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { CONFIGMAPS, PERSISTENTVOLUMECLAIMS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps, ReadDeps } from '../../domain/deps.ts';
import { databaseRecord, databaseRecordName } from '../../domain/retention/database-record.ts';
import { followDeletionPolicy } from '../../domain/retention/deletion-policy.ts';
import { readHeads, recordUsedKeys } from '../../domain/retention/objects.ts';
import { wasCreatedFor } from '../../domain/retention/remnants.ts';
import type { Volumes } from '../../domain/retention/restored-volumes.ts';
import { differingClaim, type ObjectHead, ownedKeys, terminatingClaims } from '../../domain/retention/risks.ts';
import { KEY_LABEL } from '../../domain/tessera/key-names.ts';
import { tesseraLabels } from '../../domain/tessera/parent.ts';
import { dataClaimName } from '../../domain/tessera/restore.ts';
import { databasePasswordName, tesseraSecrets } from '../../domain/tessera/secrets.ts';
import { hasRecordedKeys, remnantProblem } from './decide-remnants.ts';
import type { TesseraObservation } from './observation.ts';
import { parentOf } from './plan.ts';

type Deps = Pick<ControllerDeps, 'client' | 'informers'>;

export function volumesOf({ tessera, retained }: TesseraObservation): Volumes {
  const { embedded, clusterRef } = tessera.spec.database;
  const claims = embedded ? [dataClaimName(tessera)] : [];
  return { statefulSet: tessera.metadata.name, claims, cluster: clusterRef?.name, observed: retained?.claims };
}

export async function readRetained(deps: ReadDeps, tessera: TesseraNode): Promise<TesseraObservation['retained']> {
  const { namespace } = tessera.metadata;
  const { embedded, postgres } = tessera.spec.database;
  const isNew = !hasRecordedKeys(tessera);
  const isOwn = (object: ObjectHead): boolean => wasCreatedFor(tessera, 'tessera', object);
  const inUse = [...tesseraSecrets(tessera), ...(postgres?.passwordSecretRef ? [postgres.passwordSecretRef.name] : [])];
  const holdsKey = ({ metadata }: ObjectHead): boolean =>
    KEY_LABEL in (metadata.labels ?? {}) || metadata.name === databasePasswordName(tessera.metadata.name);
  const cached = deps.informers.of(SECRETS).list(namespace).filter(isOwn).filter(holdsKey);
  const statefulSet = deps.informers.of(STATEFULSETS).get({ namespace, name: tessera.metadata.name });
  const [claims, records, secrets] = await Promise.all([
    readHeads(deps, PERSISTENTVOLUMECLAIMS, namespace, embedded || isNew ? [dataClaimName(tessera)] : []),
    readHeads(deps, CONFIGMAPS, namespace, !embedded || isNew ? [databaseRecordName(tessera)] : []),
    readHeads(deps, SECRETS, namespace, [...inUse, ...cached.map(({ metadata }) => metadata.name)]),
  ]);
  return {
    claims: embedded ? claims : claims.filter(isOwn),
    created: [...records, ...secrets.filter(holdsKey)].filter(isOwn),
    needsRecord: !embedded && records.length === 0,
    risks: {
      VolumeTerminating: embedded && terminatingClaims(claims),
      VolumeDiffers: embedded && differingClaim(claims[0], tessera.spec.storage, statefulSet),
      KeyHasOwner: ownedKeys(tessera, secrets),
    },
  };
}

/** Checks the claim before a restart. Bypasses the cache, because the restart would destroy a Terminating claim. */
export async function readTerminatingClaim({ client }: Deps, tessera: TesseraNode): Promise<string | undefined> {
  if (!tessera.spec.database.embedded) return undefined;
  const key = { namespace: tessera.metadata.namespace, name: dataClaimName(tessera) };
  return terminatingClaims([await client.get(PERSISTENTVOLUMECLAIMS, key)]);
}

export async function applyDeletionPolicy(deps: Deps, observation: TesseraObservation): Promise<void> {
  const { tessera, retained, statefulSet } = observation;
  if (!retained || remnantProblem(observation)) return;
  const others = deps.informers.of(TESSERANODES).list(tessera.metadata.namespace);
  const shared = others.filter(({ metadata }) => metadata.name !== tessera.metadata.name).flatMap(tesseraSecrets);
  const claims = retained.claims.filter((claim) => wasCreatedFor(tessera, 'tessera', claim));
  const objects = [...retained.created, ...claims];
  await followDeletionPolicy(deps, TESSERANODES, tessera, { objects, shared, statefulSet });
}

/** Call it only once the StatefulSet has been applied with the observed keys. */
export async function recordKeys(
  deps: Pick<ControllerDeps, 'client' | 'applier'>,
  observation: TesseraObservation,
): Promise<void> {
  const { tessera, retained, keys } = observation;
  if (!retained) return;
  const objects = [...retained.claims, ...retained.created];
  if (retained.needsRecord) {
    const record = databaseRecord(tessera, tesseraLabels(parentOf(observation)));
    objects.push((await deps.applier.createOnly(CONFIGMAPS, record, null)).object);
  }
  const used = keys.flatMap((key) => (key.kind === 'ok' ? [[key.name, key.publicKey] as const] : []));
  await recordUsedKeys(deps, tessera, objects, Object.fromEntries(used));
}
