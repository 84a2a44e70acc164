import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, HSMSIGNERS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { decide } from '@quorum-operator/operator/controllers/quorum-node/decide.ts';
import {
  isDeclaredValidator,
  type NodeObservation,
} from '@quorum-operator/operator/controllers/quorum-node/observation.ts';
import { settingWarnings } from '@quorum-operator/operator/controllers/quorum-node/setting-warnings.ts';
import { disagreements, readTenants } from '@quorum-operator/operator/controllers/quorum-node/tenants.ts';
import { tenantRefusal } from '@quorum-operator/operator/domain/directory/accepted.ts';
import { databaseNode, nodesOfSigner } from '@quorum-operator/operator/domain/gateway/database-node.ts';
import { nodeIssuers } from '@quorum-operator/operator/domain/gateway/issuers.ts';
import { tesseraOf } from '@quorum-operator/operator/domain/tessera/node-link.ts';
import type { Problem } from '../problem.ts';
import { type Applied, OPERATOR } from './applied.ts';
import { error, type Fields, lastingProblems, warnings } from './findings.ts';
import { issuerProblems } from './issuers.ts';

const FIELDS: Fields = {
  RoleMismatch: 'spec.role',
  SignerMismatch: 'spec.signerRef.name',
  SignerNotFound: 'spec.signerRef.name',
  TesseraMismatch: 'spec.tesseraRef.name',
  TesseraNotFound: 'spec.tesseraRef.name',
};

export async function nodeProblems(applied: Applied, node: QuorumNode): Promise<Problem[]> {
  const { informers } = applied;
  const { namespace } = node.metadata;
  const { consortiumRef, signerRef } = node.spec;
  const signer = signerRef && informers.of(HSMSIGNERS).get({ namespace, ...signerRef });
  const tessera = tesseraOf(node);
  const observation: NodeObservation = {
    node,
    consortium: informers.of(CONSORTIUMS).get(consortiumRef),
    signer,
    signerDatabaseNode: signer && databaseNode(nodesOfSigner(informers, signer), undefined),
    tessera: tessera && informers.of(TESSERANODES).get(tessera),
    tenantRefusal: tenantRefusal(informers, node),
    operator: OPERATOR,
    cas: {},
    issuers: [],
    others: [],
  };
  return [
    ...lastingProblems(decide(observation), FIELDS),
    ...(await issuerProblems(applied, namespace, nodeIssuers(node, undefined))),
    ...tenantProblems(applied, observation),
    ...undeclaredValidator(observation),
    ...warnings(settingWarnings(observation)),
  ];
}

function tenantProblems({ informers }: Applied, { node, consortium }: NodeObservation): Problem[] {
  const problems = consortium && readTenants(informers, node, consortium)?.problems;
  if (!problems?.length) return [];
  const { withoutSigner } = disagreements(informers, node, consortium);
  return problems.map((message) => {
    const absent = withoutSigner.includes(message) ? 'HsmSigner' : undefined;
    return error('TenantNotServed', 'spec.tenants.organizations', message, absent);
  });
}

/** Only a warning, because a new validator may sync before it is declared. */
function undeclaredValidator(observation: NodeObservation): Problem[] {
  const { node, consortium } = observation;
  if (!consortium || node.spec.role !== 'Validator' || isDeclaredValidator(observation)) return [];
  return [
    {
      severity: 'Warning',
      field: ['spec', 'role'],
      reason: 'ValidatorUndeclared',
      message: `The node has role Validator, but spec.validators of Consortium ${consortium.metadata.name} does not list it.`,
      remedy: 'Add or correct its entry. To remove a validator, follow docs/validators.md#remove-a-validator.',
    },
  ];
}
