import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { hostedNamespaces, membershipFinding } from '@quorum-operator/common/api/membership.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { decide } from '@quorum-operator/operator/controllers/hsm-signer/decide.ts';
import { nodesVerdict } from '@quorum-operator/operator/controllers/hsm-signer/deployment/decide.ts';
import type { SignerObservation } from '@quorum-operator/operator/controllers/hsm-signer/observation.ts';
import { paymentWarnings } from '@quorum-operator/operator/controllers/hsm-signer/payment-controls.ts';
import { settingWarnings } from '@quorum-operator/operator/controllers/hsm-signer/status.ts';
import { signerIssuers } from '@quorum-operator/operator/domain/gateway/issuers.ts';
import { hostNodes } from '@quorum-operator/operator/domain/gateway/tenancy.ts';
import type { Problem } from '../problem.ts';
import { type Applied, OPERATOR } from './applied.ts';
import { absentBackup } from './backup.ts';
import { chargesGas } from './consortium.ts';
import { error, lastingProblems, warnings } from './findings.ts';
import { issuerProblems } from './issuers.ts';

export async function signerProblems(applied: Applied, signer: HsmSigner): Promise<Problem[]> {
  const consortium = applied.informers.of(CONSORTIUMS).get(signer.spec.consortiumRef);
  const observation: SignerObservation = {
    signer,
    consortium,
    operator: OPERATOR,
    prepared: true,
    pin: { kind: 'absent' },
    token: { kind: 'absent' },
    apiServer: [],
  };
  // A replacement is judged by the token of a running signer, which the manifests do not show.
  const findings = decide(observation).filter(({ reason }) => reason !== 'ReplacementRefused');
  const hasValidPolicies = findings.every(({ reason }) => reason !== 'PoliciesInvalid');
  const isPriced = consortium !== undefined && (await chargesGas(applied, consortium));
  const bypasses = hasValidPolicies ? paymentWarnings(signer, [], [], isPriced) : [];
  return [
    ...lastingProblems(findings, {}),
    ...bypasses.map(({ reason, message }) => error(reason, 'spec.policies', message)),
    ...(await issuerProblems(applied, signer.metadata.namespace, signerIssuers(signer))),
    ...absentNodes(applied, observation),
    ...absentBackup(applied, signer),
    ...warnings(settingWarnings(observation)),
  ];
}

/** A signer with its own pods needs a node of its organization, or one of its host that lists it. */
function absentNodes({ informers }: Applied, observation: SignerObservation): Problem[] {
  const { signer, consortium } = observation;
  const { placement, host } = signer.spec;
  if (placement !== 'Deployment' || membershipFinding(signer, consortium)) return [];
  const nodes = host
    ? hostNodes(informers, signer, consortium)
    : informers.of(QUORUMNODES).list(signer.metadata.namespace);
  if (nodes.length > 0) return [];
  const { reason, message } = nodesVerdict({ ...observation, pods: { gateways: [], issuers: [], pods: [] } })!;
  const absent = !host || hostedNamespaces(consortium).has(host.organization) ? 'QuorumNode' : undefined;
  return [error(reason!, host ? 'spec.host.organization' : 'spec.placement', message, absent)];
}
