/** Reads and maintains the objects that can outlive an HsmSigner. */

import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { HSMSIGNERS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { isEmbedded } from '@quorum-operator/common/api/signer-database.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import { CONFIGMAPS, PERSISTENTVOLUMECLAIMS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps, ReadDeps } from '../../domain/deps.ts';
import { pinSecretName } from '../../domain/gateway/token-names.ts';
import type { Finding } from '../../domain/reasons/hsm-signer.ts';
import { databaseRecord, databaseRecordName } from '../../domain/retention/database-record.ts';
import { followDeletionPolicy } from '../../domain/retention/deletion-policy.ts';
import { type Retained, readHeads, recordUsedKeys } from '../../domain/retention/objects.ts';
import { usedKeys, wasCreatedFor, wasUsedBy } from '../../domain/retention/remnants.ts';
import type { Volumes } from '../../domain/retention/restored-volumes.ts';
import { differingClaim, type ObjectHead, ownedKeys, terminatingClaims } from '../../domain/retention/risks.ts';
import { podName } from '../../domain/workload/pod-status/pod.ts';
import { keysOfToken, remnantProblem } from './decide-remnants.ts';
import { jobNeeded, type SignerObservation, tokenKnown } from './observation.ts';
import { parentOf, signerLabels } from './parent.ts';

type Deps = Pick<ControllerDeps, 'client' | 'informers'>;

const dataClaimName = ({ metadata }: HsmSigner): string => `data-${podName(objectNames.postgres(metadata.name))}`;

/** An embedded database is among the volumes of its node. */
export function volumesOf({ signer, retained }: SignerObservation): Volumes {
  const claims = signer.spec.database.provision ? [dataClaimName(signer)] : [];
  return { statefulSet: objectNames.postgres(signer.metadata.name), claims, observed: retained?.claims };
}

export async function readRetained(deps: ReadDeps, signer: HsmSigner): Promise<Retained> {
  const { name } = signer.metadata;
  const { namespace } = signer.metadata;
  const { provision, postgres } = signer.spec.database;
  const isNew = signer.status?.token === undefined;
  const password = postgres?.passwordSecretRef ? [postgres.passwordSecretRef.name] : [];
  // The signer may have created these under an earlier spec, and its `deletionPolicy` still governs them.
  const hasPin = deps.informers.of(SECRETS).get({ namespace, name: objectNames.pin(name) });
  const hasRecord = deps.informers.of(CONFIGMAPS).get({ namespace, name: databaseRecordName(signer) });
  const pins = [pinSecretName(signer), ...(hasPin ? [objectNames.pin(name)] : [])];
  const [named, embedded, records, secrets] = await Promise.all([
    readHeads(deps, PERSISTENTVOLUMECLAIMS, namespace, provision || isNew ? [dataClaimName(signer)] : []),
    readHeads(deps, PERSISTENTVOLUMECLAIMS, namespace, embeddedClaims(deps, signer)),
    readHeads(deps, CONFIGMAPS, namespace, postgres || hasRecord ? [databaseRecordName(signer)] : []),
    readHeads(deps, SECRETS, namespace, [...pins, objectNames.token(name), ...password]),
  ]);
  const statefulSet = deps.informers.of(STATEFULSETS).get({ namespace, name: objectNames.postgres(name) });
  const isSupplied = ({ metadata }: ObjectHead) => provision && !metadata.labels?.[labels.component];
  const provisioned = named.filter((claim) => wasCreatedFor(signer, 'postgres', claim) || isSupplied(claim));
  return {
    claims: [...provisioned, ...embedded],
    created: [...records, ...secrets].filter((object) => wasCreatedFor(signer, 'signer-token', object)),
    needsRecord: postgres !== undefined && records.length === 0,
    risks: {
      VolumeTerminating: provision && terminatingClaims(named),
      VolumeDiffers: provision && differingClaim(named[0], provision.storage, statefulSet),
      KeyHasOwner: ownedKeys(signer, secrets),
    },
  };
}

export function embeddedDatabaseNodes({ informers }: Pick<Deps, 'informers'>, signer: HsmSigner): QuorumNode[] {
  const { name, namespace } = signer.metadata;
  const nodes = isEmbedded(signer.spec.database) ? informers.of(QUORUMNODES).list(namespace) : [];
  return nodes.filter(({ spec }) => spec.signerRef?.name === name);
}

/** Lists the nodes' claims that hold the signer's embedded database, including those of deleted nodes. */
function embeddedClaims({ informers }: ReadDeps, signer: HsmSigner): string[] {
  const { namespace } = signer.metadata;
  const mounted = embeddedDatabaseNodes({ informers }, signer).map(
    ({ metadata }) => `${metadata.name}-signer-database`,
  );
  return informers
    .of(PERSISTENTVOLUMECLAIMS)
    .list(namespace)
    .filter((claim) => mounted.includes(claim.metadata.name) || wasUsedBy(signer, claim))
    .map(({ metadata }) => metadata.name);
}

export async function applyDeletionPolicy(deps: Deps, observation: SignerObservation): Promise<void> {
  const { signer, retained } = observation;
  if (!retained || remnantProblem(observation)) return;
  const { name, namespace } = signer.metadata;
  const signers = deps.informers.of(HSMSIGNERS).list(namespace);
  // The policy also governs the claim of a database that the signer no longer uses.
  const claims = signer.spec.database.provision
    ? retained.claims
    : await readHeads(deps, PERSISTENTVOLUMECLAIMS, namespace, [dataClaimName(signer)]);
  await followDeletionPolicy(deps, HSMSIGNERS, signer, {
    objects: [...retained.created, ...claims.filter((claim) => wasCreatedFor(signer, 'postgres', claim))],
    shared: signers.filter(({ metadata }) => metadata.name !== name).map(pinSecretName),
    statefulSet: deps.informers.of(STATEFULSETS).get({ namespace, name: objectNames.postgres(name) }),
  });
}

export async function recordKeys(
  deps: Pick<ControllerDeps, 'client' | 'applier'>,
  observation: SignerObservation,
  findings: readonly Finding[],
): Promise<void> {
  const { signer, retained, token, job } = observation;
  if (!retained) return;
  if (!tokenKnown(observation)) {
    // The database starts before the token exists. An empty record keeps its claim from counting as proof of a token.
    const unrecorded = retained.claims.filter((claim) => !usedKeys(signer, claim));
    return recordUsedKeys(deps, signer, unrecorded, {});
  }
  const isRefused = findings.some(({ blocks }) => blocks === 'token' || blocks === 'tokenStatus');
  // While a Job exists, a changed PIN Secret would count as a corrected PIN and spend another HSM login attempt.
  if (token.kind !== 'made' || isRefused || job || jobNeeded(observation)) return;
  const others = retained.created.filter(({ metadata }) => metadata.name !== objectNames.token(signer.metadata.name));
  const objects = [...retained.claims, ...others];
  if (retained.needsRecord) {
    const record = databaseRecord(signer, signerLabels(parentOf(signer), 'signer-token'));
    objects.push((await deps.applier.createOnly(CONFIGMAPS, record, null)).object);
  }
  await recordUsedKeys(deps, signer, objects, keysOfToken(token.file));
}
