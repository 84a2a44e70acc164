import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import type { Job, PersistentVolumeClaim, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { hostedOrganizations, organizationNamespace } from '../../domain/directory/claims.ts';
import { chainDataClaim } from '../../domain/retention/objects.ts';
import { KEY_LABEL } from '../../domain/tessera/key-names.ts';
import { databasePasswordName, tesseraSecrets } from '../../domain/tessera/secrets.ts';
import { podName } from '../../domain/workload/pod-status/pod.ts';
import { getCondition } from '../../runtime/conditions.ts';

/** Cached contents of one namespace. It includes only the Secrets, PVCs and Jobs that have the operator's label. */
export interface NamespaceContents {
  readonly namespace: string;
  readonly consortium: Consortium | undefined;
  readonly nodes: readonly QuorumNode[];
  readonly signers: readonly HsmSigner[];
  readonly tesseras: readonly TesseraNode[];
  readonly backups: readonly QuorumBackup[];
  readonly secrets: readonly Secret[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly jobs: readonly Job[];
}

/** Lists the names of key Secrets that a resource uses or a deleted one left behind. Some may not exist. */
export function keySecrets(contents: NamespaceContents): string[] {
  const { nodes, signers, tesseras, secrets, jobs } = contents;
  const deferred = signers.filter((signer) => !isTokenSettled(signer, jobs)).flatMap(signerSecrets);
  return unique([
    ...consortiumSecrets(contents),
    ...nodes.map(({ metadata }) => objectNames.nodeKey(metadata.name)),
    ...signers.flatMap(signerSecrets),
    ...tesseras.flatMap(tesseraSecrets),
    ...secrets.filter(holdsKey).map(({ metadata }) => metadata.name),
  ]).filter((name) => !deferred.includes(name));
}

/** Lists the names of PVCs with chain data, databases or backups. Some may not exist. */
export function dataClaims({ nodes, signers, tesseras, backups, claims }: NamespaceContents): string[] {
  const dataClaim = (statefulSet: string): string => `data-${podName(statefulSet)}`;
  return unique([
    ...nodes.map(chainDataClaim),
    ...signers.flatMap(({ metadata, spec }) =>
      spec.database.provision ? dataClaim(objectNames.postgres(metadata.name)) : [],
    ),
    ...tesseras.flatMap(({ metadata, spec }) => (spec.database.embedded ? dataClaim(metadata.name) : [])),
    ...backups.flatMap(({ spec }) => spec.destination.volume?.claimName ?? []),
    ...claims.map(({ metadata }) => metadata.name),
  ]);
}

/**
 * Whether a signer's Secrets may be annotated, which changes their resourceVersion. Before the token Job has succeeded,
 * that would fail the Job's own write.
 */
function isTokenSettled({ metadata, status }: HsmSigner, jobs: readonly Job[]): boolean {
  const present = getCondition(status?.conditions, 'TokenPresent')?.status === 'True';
  return present && !jobs.some((job) => job.metadata.name === objectNames.token(metadata.name));
}

function consortiumSecrets({ consortium, namespace }: NamespaceContents): string[] {
  if (!consortium) return [];
  const organization = hostedOrganizations(consortium).find(
    (one) => organizationNamespace(consortium, one) === namespace,
  );
  if (!organization) return [];
  const validators = (consortium.spec.validators ?? []).filter((one) => one.organization === organization.name);
  return [
    ...(consortium.spec.issuerRef ? [] : [objectNames.organizationCa]),
    ...validators.flatMap(({ node }) => (node ? objectNames.nodeKey(node) : [])),
  ];
}

function signerSecrets({ metadata, spec }: HsmSigner): string[] {
  return [objectNames.token(metadata.name), spec.token.pinSecretRef?.name ?? objectNames.pin(metadata.name)];
}

function holdsKey({ metadata: { name, labels: own = {} } }: Secret): boolean {
  const instance = own[labels.instance] ?? '';
  const names = [objectNames.nodeKey, objectNames.token, objectNames.pin, databasePasswordName].map((of) =>
    of(instance),
  );
  return KEY_LABEL in own || name === objectNames.organizationCa || names.includes(name);
}

function unique(names: readonly string[]): string[] {
  return [...new Set(names)];
}
