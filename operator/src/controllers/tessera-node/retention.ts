/** Reads and maintains the objects that can outlive a TesseraNode. */

import { RESTORED_FROM } from '@quorum-operator/common/api/backup.ts';
import { TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { DATABASE_FILE } from '@quorum-operator/common/contracts/signer-database.ts';
import { CONFIGMAPS, PERSISTENTVOLUMECLAIMS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps, ReadDeps } from '../../domain/deps.ts';
import { readObject } from '../../domain/read-object.ts';
import { databaseRecord, databaseRecordName } from '../../domain/retention/database-record.ts';
import { followDeletionPolicy } from '../../domain/retention/deletion-policy.ts';
import { patchObject, readHeads, recordUsedKeys } from '../../domain/retention/objects.ts';
import { isLeaving, wasCreatedFor, wasUsedBy } from '../../domain/retention/remnants.ts';
import type { Volumes } from '../../domain/retention/restored-volumes.ts';
import { differingClaim, type ObjectHead, ownedKeys, terminatingClaims } from '../../domain/retention/risks.ts';
import { KEY_LABEL } from '../../domain/tessera/key-names.ts';
import { tesseraLabels } from '../../domain/tessera/parent.ts';
import { dataClaimName } from '../../domain/tessera/restore.ts';
import { databasePasswordName, tesseraSecrets } from '../../domain/tessera/secrets.ts';
import { shortHash, stableJson } from '../../domain/workload/children/hash.ts';
import { refreshConfigMap } from '../../domain/workload/pod-status/annotate-pod.ts';
import { decideIdentity } from './database-identity.ts';
import { hasRecordedKeys, remnantProblem } from './decide-remnants.ts';
import type { TesseraObservation } from './observation.ts';
import { parentOf } from './plan.ts';

type Deps = Pick<ControllerDeps, 'client' | 'informers'>;

export function volumesOf({ tessera, retained }: TesseraObservation): Volumes {
  const { embedded, clusterRef } = tessera.spec.database;
  const claims = embedded ? [dataClaimName(tessera)] : [];
  return { statefulSet: tessera.metadata.name, claims, cluster: clusterRef?.name, observed: retained?.claims };
}

export async function readRetained(
  deps: ReadDeps,
  tessera: TesseraNode,
): Promise<Pick<TesseraObservation, 'retained' | 'databaseRecord'>> {
  const { namespace } = tessera.metadata;
  const { embedded, postgres } = tessera.spec.database;
  const isNew = !hasRecordedKeys(tessera);
  const isOwn = (object: ObjectHead): boolean => wasCreatedFor(tessera, 'tessera', object);
  const inUse = [...tesseraSecrets(tessera), ...(postgres?.passwordSecretRef ? [postgres.passwordSecretRef.name] : [])];
  const holdsKey = ({ metadata }: ObjectHead): boolean =>
    KEY_LABEL in (metadata.labels ?? {}) || metadata.name === databasePasswordName(tessera.metadata.name);
  const cached = deps.informers.of(SECRETS).list(namespace).filter(isOwn).filter(holdsKey);
  const statefulSet = deps.informers.of(STATEFULSETS).get({ namespace, name: tessera.metadata.name });
  const [claims, record, secrets] = await Promise.all([
    readHeads(deps, PERSISTENTVOLUMECLAIMS, namespace, embedded || isNew ? [dataClaimName(tessera)] : []),
    readObject(deps, CONFIGMAPS, { namespace, name: databaseRecordName(tessera) }),
    readHeads(deps, SECRETS, namespace, [...inUse, ...cached.map(({ metadata }) => metadata.name)]),
  ]);
  const records = record ? [{ kind: CONFIGMAPS.kind, metadata: record.metadata }] : [];
  const retained = {
    claims: embedded ? claims : claims.filter(isOwn),
    created: [...records, ...secrets.filter(holdsKey)].filter(isOwn),
    risks: {
      VolumeTerminating: embedded && terminatingClaims(claims),
      VolumeDiffers: embedded && differingClaim(claims[0], tessera.spec.storage, statefulSet),
      KeyHasOwner: ownedKeys(tessera, secrets),
    },
  };
  const stays = (object: ObjectHead): boolean => !isLeaving(tessera, object);
  const isRestoredKey = ({ metadata }: ObjectHead): boolean =>
    tesseraSecrets(tessera).includes(metadata.name) && metadata.annotations?.[RESTORED_FROM] !== undefined;
  const hasRun =
    tessera.status?.baseline !== undefined ||
    (statefulSet !== undefined && stays(statefulSet)) ||
    [...claims, ...records, ...secrets].filter(stays).some((one) => wasUsedBy(tessera, one) || isRestoredKey(one));
  return { retained, databaseRecord: { stored: record, hasRun } };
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
export async function recordKeys(deps: Pick<ControllerDeps, 'client'>, observation: TesseraObservation): Promise<void> {
  const { tessera, retained, keys } = observation;
  if (!retained) return;
  const objects = [...retained.claims, ...retained.created];
  const used = keys.flatMap((key) => (key.kind === 'ok' ? [[key.name, key.publicKey] as const] : []));
  await recordUsedKeys(deps, tessera, objects, Object.fromEntries(used));
}

/**
 * Writes database.json, which the pods mount. Call it before the first StatefulSet exists, which would count as an
 * earlier run.
 * @throws KubeApiError with a conflict if the record has changed since it was read
 */
export async function recordDatabase(
  deps: Pick<ControllerDeps, 'client' | 'applier' | 'log'>,
  observation: TesseraObservation,
): Promise<void> {
  const { tessera, pods } = observation;
  const text = stableJson(decideIdentity(observation).expected);
  const data = { [DATABASE_FILE]: text };
  const stored = observation.databaseRecord?.stored;
  if (stored?.data?.[DATABASE_FILE] === text) return;
  if (!stored) {
    const record = databaseRecord(tessera, tesseraLabels(parentOf(observation)));
    await deps.applier.createOnly(CONFIGMAPS, { ...record, data }, null);
    return;
  }
  const { metadata } = stored;
  const patch = { metadata: { resourceVersion: metadata.resourceVersion }, data };
  await patchObject(deps, { kind: CONFIGMAPS.kind, metadata }, patch);
  for (const pod of pods) await refreshConfigMap(deps, pod, 'database-record', shortHash(text));
}
