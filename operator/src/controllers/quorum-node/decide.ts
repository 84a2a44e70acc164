import { membershipFinding, organizationOf, tesseraNamespaceOf } from '@quorum-operator/common/api/membership.ts';
import { isEmbedded } from '@quorum-operator/common/api/signer-database.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import { isProvisional } from '../../domain/consensus/genesis-use.ts';
import { allNodes } from '../../domain/directory/directory.ts';
import { issuerFinding } from '../../domain/gateway/issuer-status.ts';
import { reasons as signerReasons } from '../../domain/reasons/hsm-signer.ts';
import { reasons } from '../../domain/reasons/quorum-node.ts';
import { isSameTessera, tesseraOf } from '../../domain/tessera/node-link.ts';
import { servesReads } from '../../domain/tessera/serves-reads.ts';
import { getCondition, isTrue } from '../../runtime/conditions.ts';
import { stalled, waiting } from '../../runtime/finding.ts';
import { adoptedDataValid, genesisExists, genesisFinal, genesisRunnable } from './decide-genesis.ts';
import { externalEndpoint } from './exposure.ts';
import type { Finding, Policy } from './finding.ts';
import { gethImage, isDeclaredValidator, type NodeObservation } from './observation.ts';
import { permissioningDeclared } from './permissioning.ts';
import { matchesRemnants } from './retention.ts';
import { tesseraIn } from './tessera-connection.ts';

export type { Finding, Policy };
export { adoptedDataValid, genesisExists };

export const membershipValid: Policy = ({ node, consortium, tenantRefusal }) =>
  membershipFinding(node, consortium) ?? tenantRefusal;

/** The schema checks `gcMode: Full` only against the role, but the Consortium declares validators by name. */
export const archivesAsValidator: Policy = (observation) => {
  const { role, environment, gcMode } = observation.node.spec;
  if (role === 'Validator' || environment === 'Development' || gcMode !== 'Full') return undefined;
  if (!isDeclaredValidator(observation)) return undefined;
  return stalled(
    'template',
    reasons.RoleMismatch,
    `Consortium ${observation.consortium!.metadata.name} declares this node as a validator, but it is a Member with gcMode Full, which loses finalized blocks when geth is killed. Remove gcMode, or remove the node from the Consortium's spec.validators. You can also recreate the node with role Validator, but with deletionPolicy Delete that destroys its key and data.`,
  );
};

const tracesAsMemberOnly: Policy = (observation) =>
  observation.node.spec.rpc.tracing?.enabled && isDeclaredValidator(observation)
    ? stalled(
        'template',
        reasons.RoleMismatch,
        `Consortium ${observation.consortium!.metadata.name} declares this node as a validator, and tracing is not allowed on validators. Remove spec.rpc.tracing, or remove the node from the Consortium's spec.validators.`,
      )
    : undefined;

export const imageKnown: Policy = (observation) =>
  gethImage(observation)
    ? undefined
    : stalled(
        'template',
        reasons.ImageMissing,
        observation.node.spec.environment === 'Development'
          ? 'spec.image is not set, and the operator has no default image (DEFAULT_QUORUM_IMAGE). Set one of them.'
          : 'spec.image is not set. Outside the Development environment, it must name an image by digest.',
      );

/**
 * Holds an exposed node until its external address is known. Starting without it would soon need a restart, which a
 * small network can hardly afford. A running node keeps its pod.
 */
export const reachableFromOutside: Policy = (observation) => {
  const endpoint = externalEndpoint(observation);
  if (endpoint.kind === 'pending') return waiting('template', reasons.ExposurePending, endpoint.message);
  return endpoint.kind === 'invalid' ? stalled('template', reasons.ExposureInvalid, endpoint.message) : undefined;
};

export const casExist: Policy = ({ node, consortium, cas }) => {
  if (!consortium || (cas.organization && cas.operator)) return undefined;
  const missing = cas.organization ? 'operator-ca' : 'organization-ca';
  return waiting(
    'children',
    reasons.OrganizationNotPrepared,
    `ConfigMap ${missing} does not exist in namespace ${node.metadata.namespace} yet. Waiting for the Consortium controller to create it.`,
  );
};

export const keyValid: Policy = ({ node, keyProblem }) =>
  keyProblem === undefined
    ? undefined
    : stalled('template', reasons.KeyInvalid, `Secret ${node.metadata.name}-nodekey: ${keyProblem}.`);

/** Skipped until the namespace is prepared, because the key cannot be read before that. */
export const keyNotLost: Policy = ({ node, consortium, cas, identity }) => {
  const known = node.status?.address;
  if (!consortium || !cas.organization || !known || identity?.address === known) return undefined;
  const found = identity ? `holds a different key, for address ${identity.address}` : 'is missing';
  return stalled(
    'template',
    reasons.KeyLost,
    `Secret ${node.metadata.name}-nodekey ${found}. The node's address is ${known}, and the operator never replaces a node key. Restore the Secret from your backup. To abandon the node, delete this QuorumNode and create one with a different name. With deletionPolicy Delete, that destroys its chain data and an embedded signer database.`,
  );
};

export const keyExists: Policy = (observation) => {
  if (observation.identity || !observation.consortium || observation.node.status?.address) return undefined;
  if (observation.node.spec.adopt) {
    return waiting(
      'template',
      reasons.KeyRequired,
      `Secret ${observation.node.metadata.name}-nodekey does not exist. An adopted node (spec.adopt) must keep its existing node key. Create the Secret and store that key under nodekey, as 64 hex digits.`,
    );
  }
  const progress = isDeclaredValidator(observation)
    ? 'Waiting for the Consortium controller to create it'
    : 'It is being created';
  return waiting(
    'template',
    reasons.NodeKeyNotReady,
    `Secret ${observation.node.metadata.name}-nodekey does not exist yet. ${progress}.`,
  );
};

export const listedInDirectory: Policy = ({ node, consortium, directory, identity }) => {
  if (!consortium || !identity) return undefined;
  if (directory && allNodes(directory).some((entry) => entry.publicKey === identity.publicKey)) return undefined;
  return waiting(
    'template',
    reasons.DirectoryNotReady,
    `The member directory of Consortium ${consortium.metadata.name} does not list ${node.metadata.name} yet.`,
  );
};

export const signerUsable: Policy = ({ node, consortium, signer, signerDatabaseNode }) => {
  const name = node.spec.signerRef?.name;
  if (!consortium || !name) return undefined;
  if (!signer) {
    return waiting(
      'template',
      reasons.SignerNotFound,
      `HsmSigner ${name} does not exist in namespace ${node.metadata.namespace}. Create it, or correct spec.signerRef.name.`,
    );
  }
  if (signer.spec.organization !== node.spec.organization) {
    return stalled(
      'template',
      reasons.SignerMismatch,
      `HsmSigner ${name} belongs to organization ${signer.spec.organization}, but this node belongs to ${node.spec.organization}.`,
    );
  }
  // The signer runs in its own pods, so the node does not depend on it.
  if (signer.spec.placement === 'Deployment') return undefined;
  if (
    isEmbedded(signer.spec.database) &&
    signerDatabaseNode !== undefined &&
    signerDatabaseNode !== node.metadata.name
  ) {
    return stalled(
      'template',
      reasons.SignerMismatch,
      `HsmSigner ${name} has an embedded database, so its data is on the volume of QuorumNode ${signerDatabaseNode}. Before a second node can use the signer, move the database to Postgres as described in docs/database.md#move-the-database.`,
    );
  }
  if (!signer.status?.token || (signer.status.accounts ?? []).length === 0) {
    return waiting(
      'template',
      reasons.SignerNotReady,
      `HsmSigner ${name} has no token with accounts yet. See its conditions.`,
    );
  }
  // The status keeps the accounts of a lost token. A new pod could not use that token, so a running pod must stay.
  const token = getCondition(signer.status.conditions, 'TokenPresent');
  if (token?.reason === signerReasons.KeyLost || token?.reason === signerReasons.TokenInvalid) {
    return waiting(
      'template',
      reasons.SignerNotReady,
      `HsmSigner ${name} reports ${token.reason}. See its conditions.`,
    );
  }
  return undefined;
};

export const tesseraUsable: Policy = ({ node, consortium, tessera, signer, statefulSet }) => {
  if (!consortium || !node.spec.tesseraRef) return undefined;
  const { name, namespace = node.metadata.namespace } = node.spec.tesseraRef;
  const tesseraNamespace = tesseraNamespaceOf(consortium, organizationOf(node, consortium));
  if (namespace !== node.metadata.namespace && namespace !== tesseraNamespace) {
    const instead =
      tesseraNamespace === undefined
        ? '. The organization has no separate Tessera namespace'
        : `, or set it to ${tesseraNamespace}`;
    return stalled(
      'children',
      reasons.TesseraMismatch,
      `spec.tesseraRef.namespace is ${namespace}, but a node can only use its own organization's Tessera. Remove the field${instead}.`,
    );
  }
  if (!tessera) {
    return waiting(
      'template',
      reasons.TesseraNotFound,
      `TesseraNode ${name} does not exist in namespace ${namespace}. Create it, or correct spec.tesseraRef.`,
    );
  }
  if (tessera.spec.organization !== node.spec.organization) {
    return stalled(
      'template',
      reasons.TesseraMismatch,
      `TesseraNode ${name} belongs to organization ${tessera.spec.organization}, but this node belongs to ${node.spec.organization}.`,
    );
  }
  // If this node's gateway unseals Tessera's keys, Tessera cannot be Ready before the gateway runs. geth restarts until
  // then.
  const signerName = node.spec.signerRef?.name;
  const unsealsKeys = tessera.spec.keys.some(({ hsmSealed }) => hsmSealed && hsmSealed.signerRef.name === signerName);
  const template = statefulSet?.spec?.template;
  const gatewayHasSigner =
    template !== undefined &&
    (signer?.spec.placement === 'Deployment' || template.metadata?.labels?.[labels.signer] === signerName);
  if (unsealsKeys && !gatewayHasSigner) return undefined;
  if (servesReads(tessera)) return undefined;
  if (statefulSet) {
    // A temporary outage of the Tessera that the node already uses must not block template changes.
    if (isSameTessera(tesseraIn(template, { node, consortium }), tesseraOf(node))) return undefined;
    return waiting(
      'template',
      reasons.TesseraNotReady,
      `TesseraNode ${name} is not Ready. The node switches to it once it is Ready.`,
    );
  }
  return waiting(
    'start',
    reasons.TesseraNotReady,
    `TesseraNode ${name} is not Ready. The node waits to start, because geth exits immediately if Tessera does not respond.`,
  );
};

export const issuersKnown: Policy = ({ consortium, issuers }) => {
  const finding = consortium && issuerFinding(issuers);
  return finding && { ...finding, blocks: 'template' };
};

/** Ordered by how relevant a finding is to the user. */
const policies: readonly Policy[] = [
  membershipValid,
  archivesAsValidator,
  tracesAsMemberOnly,
  imageKnown,
  casExist,
  keyValid,
  keyNotLost,
  matchesRemnants,
  keyExists,
  genesisExists,
  genesisRunnable,
  adoptedDataValid,
  permissioningDeclared,
  listedInDirectory,
  reachableFromOutside,
  signerUsable,
  tesseraUsable,
  issuersKnown,
  genesisFinal,
];

export function decide(observation: NodeObservation): Finding[] {
  return policies.flatMap((policy) => policy(observation) ?? []);
}

/**
 * Computes `status.requestedGenesis`, which requests confirmation of an imported genesis once nothing else blocks the
 * start. It does not wait for Tessera, because the signer that unseals Tessera's keys may itself wait for the
 * confirmation.
 */
export function requestedGenesis(observation: NodeObservation): string | undefined {
  const { node, consortium, genesis } = observation;
  const conditions = consortium?.status?.conditions;
  const requests =
    consortium &&
    isProvisional(consortium) &&
    isTrue(conditions, 'GenesisReady') &&
    genesis?.sha256 === consortium.status?.genesis?.sha256 &&
    decide(observation).every(({ reason }) => reason === reasons.GenesisNotReady || reason === reasons.TesseraNotReady);
  return requests ? genesis?.sha256 : node.status?.requestedGenesis;
}
