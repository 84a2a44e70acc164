import { membershipFinding, organizationOf, tesseraNamespaceOf } from '@quorum-operator/common/api/membership.ts';
import { reasons } from '../../domain/reasons/tessera-node.ts';
import { nodesCaName } from '../../domain/tessera/secrets.ts';
import { stalled, waiting } from '../../runtime/finding.ts';
import { databaseLoaded, databaseUsable } from './decide-database.ts';
import { imageKnown, imageReadsVaults } from './decide-image.ts';
import { keySourcesAgree, keysDiffer, keysKept, keysUsable, signersUsable } from './decide-keys.ts';
import { remnantProblem } from './decide-remnants.ts';
import { externalEndpoint } from './exposure.ts';
import type { Finding, Policy } from './finding.ts';
import type { TesseraObservation } from './observation.ts';

export const membershipHolds: Policy = ({ tessera, consortium, tenantRefusal }) =>
  membershipFinding(tessera, consortium, tessera.spec.segment) ?? tenantRefusal;

export const segmentDeclared: Policy = ({ tessera, consortium }) => {
  const organization = organizationOf(tessera, consortium);
  if (tessera.spec.segment !== 'Namespace' || !organization?.hosted) return undefined;
  if (tesseraNamespaceOf(consortium, organization)) return undefined;
  return {
    ...stalled(
      'template',
      reasons.SegmentNotDeclared,
      `spec.segment is Namespace, but Consortium ${consortium?.metadata.name} declares no Tessera namespace for organization ${organization.name}. Set transactionManagers: Namespace in the Consortium's spec.organizations, or set spec.segment: Shared on this TesseraNode.`,
    ),
    blocks: 'children',
  };
};

/**
 * Requires a name that is unique in the organization. Certificates and sealed keys do not include the namespace, so two
 * TesseraNodes with one name could unseal each other's keys.
 */
export const nameUnique: Policy = ({ tessera, namesake }) =>
  namesake === undefined
    ? undefined
    : {
        ...stalled(
          'template',
          reasons.NameTaken,
          `TesseraNode ${namesake} of organization ${tessera.spec.organization} already uses this name. Recreate this TesseraNode with a different name. If it has run before, the new one does not get its embedded database, and deletionPolicy Delete destroys that and its keys.`,
        ),
        blocks: 'children',
      };

/** Waits for the external address, because Tessera's URL is part of its configuration and identifies it to peers. */
export const reachableFromOutside: Policy = (observation) => {
  const endpoint = externalEndpoint(observation);
  if (endpoint.kind === 'pending') return waiting('template', reasons.ExposurePending, endpoint.message);
  return endpoint.kind === 'invalid' ? stalled('template', reasons.ExposureInvalid, endpoint.message) : undefined;
};

export const caBundlesExist: Policy = ({ tessera, consortium, caBundles }) => {
  if (!consortium) return undefined;
  const { organization, operator, members } = caBundles;
  const missing = !organization ? 'organization-ca' : !operator ? 'operator-ca' : !members ? 'members-ca' : undefined;
  if (!missing) return undefined;
  return waiting(
    'children',
    reasons.OrganizationNotPrepared,
    `ConfigMap ${missing} does not exist in namespace ${tessera.metadata.namespace} yet. Waiting for the Consortium controller to create it.`,
  );
};

export const nodesCaUsable: Policy = ({ tessera, nodesCa }) => {
  if (nodesCa?.kind !== 'unusable') return undefined;
  const { name, namespace } = tessera.metadata;
  return waiting(
    'template',
    reasons.CertificateNotReady,
    `Secret ${namespace}/${nodesCaName(name)}, the CA for the nodes that use this Tessera, ${nodesCa.problem}. Restore the Secret, or delete it so that the operator creates a new CA.`,
  );
};

/**
 * Delays the first start until the directory lists all Tesseras in this cluster. Tessera reads its peers only at
 * startup, so an incomplete list would cause another restart.
 */
export const directoryListsAll: Policy = ({ consortium, directory, tesseras, statefulSet }) => {
  if (!consortium || (directory && statefulSet)) return undefined;
  const listed = new Set(
    directory?.organizations.flatMap(({ tesseras }) => tesseras.map(({ namespace, name }) => `${namespace}/${name}`)),
  );
  const missing = tesseras.filter((tesseraId) => !listed.has(tesseraId));
  if (directory && missing.length === 0) return undefined;
  return waiting(
    directory ? 'start' : 'template',
    reasons.DirectoryNotReady,
    `The member directory of Consortium ${consortium.metadata.name} does not list ${directory ? missing.join(', ') : 'any members'} yet.`,
  );
};

/**
 * Waits for the genesis. Tessera reads the privacy enhancements setting only at startup, and with the wrong value it
 * refuses its peers' payloads.
 */
const genesisKnown: Policy = (observation) =>
  observation.consortium && privacyEnhancementsOf(observation) === undefined
    ? waiting(
        'template',
        reasons.GenesisNotReady,
        `The genesis of Consortium ${observation.consortium.metadata.name} has not been imported yet. It determines whether Tessera enables privacy enhancements. See the Consortium's GenesisReady condition.`,
      )
    : undefined;

export const KEY_POLICIES: readonly Policy[] = [
  keySourcesAgree,
  remnantProblem,
  keysUsable,
  keysKept,
  keysDiffer,
  signersUsable,
];

const policies: readonly Policy[] = [
  membershipHolds,
  segmentDeclared,
  nameUnique,
  imageKnown,
  imageReadsVaults,
  reachableFromOutside,
  caBundlesExist,
  nodesCaUsable,
  ...KEY_POLICIES,
  databaseUsable,
  genesisKnown,
  directoryListsAll,
  databaseLoaded,
];

export function decide(observation: TesseraObservation): Finding[] {
  return policies.flatMap((policy) => policy(observation) ?? []);
}

/** Undefined until an imported genesis is stored. For a genesis to be created, the spec decides. */
export function privacyEnhancementsOf({ consortium }: Pick<TesseraObservation, 'consortium'>): boolean | undefined {
  const genesis = consortium?.status?.genesis ?? consortium?.spec.genesis.create;
  return genesis && genesis.privacyEnhancements === true;
}
