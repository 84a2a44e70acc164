import type { Consortium, ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { hibernationMessage, reportsServing } from '@quorum-operator/common/api/hibernation.ts';
import { declaresValidators } from '@quorum-operator/common/api/validator-selection.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { KubeApiError, KubeConnectionError } from '@quorum-operator/common/kube/errors.ts';
import { timestamp } from '../../base/timestamp.ts';
import { declaredIdMismatch, networkIdInUse } from '../../domain/consensus/network-id.ts';
import { ATTESTATIONS, attestationsCurrent } from '../../domain/directory/attestations.ts';
import { hibernationRefusal } from '../../domain/hibernation/refusal.ts';
import { hibernationVerdict } from '../../domain/hibernation/status.ts';
import { inspect } from '../../domain/pki/inspect.ts';
import { type DomainCondition, PROGRESS_CONDITION, reasons } from '../../domain/reasons/consortium.ts';
import { type ObjectHead, ownedKeys, withRisks } from '../../domain/retention/risks.ts';
import { VALIDATORS_AGREED } from '../../domain/voting/messages.ts';
import { getCondition, readyFrom, removeCondition, setCondition, type Verdict } from '../../runtime/conditions.ts';
import { headline } from '../../runtime/finding.ts';
import { BREAK_GLASS } from './break-glass.ts';
import { expiringCas, notYetValidCas, remoteCaExpiries } from './ca-validity.ts';
import { type Decision, sharedCaProblem } from './decide.ts';
import {
  failed,
  GENESIS_SOURCE,
  genesisReady,
  genesisRecord,
  genesisSourceMatches,
  isStored,
  specConflict,
} from './genesis-status.ts';
import { highestBlock } from './highest-block.ts';
import {
  hostedValidators,
  identityOf,
  type Observation,
  type ObservedNode,
  withoutDeclaredTenants,
} from './observation.ts';
import { rotationMessage } from './rotations.ts';
import { departedRecords, tenantMessages, tenantRecords, tenantWarnings } from './tenants/status.ts';
import { TRANSITION_READY, transitionReady, transitionStatus } from './transitions/status.ts';
import { rolesOnChain, summary, undeclaredMessage, validatorSet } from './validator-set.ts';

/** Conditions that are removed when they no longer apply. */
const TRANSIENT_CONDITIONS: ReadonlySet<string> = new Set([
  ATTESTATIONS,
  TRANSITION_READY,
  BREAK_GLASS,
  VALIDATORS_AGREED,
  GENESIS_SOURCE,
]);

const MAX_NAMED = 4;

/**
 * Records of keys, CAs and the genesis are kept while their objects are missing. They distinguish a lost object from
 * one that was never created.
 */
export function statusOf(
  observation: Observation,
  decision: Decision,
  emergency?: DomainCondition | undefined,
): ConsortiumStatus {
  const { consortium, now } = observation;
  const generation = consortium.metadata.generation ?? 0;
  const attestations = attestationsCurrent(consortium, now);
  const transition = decision.forks && transitionReady(observation, decision.forks);
  const source = genesisSourceMatches(observation, decision);
  const transient = [attestations, transition, emergency, validatorsAgreed(observation), source].filter(
    (condition) => condition !== undefined,
  );
  let conditions = (consortium.status?.conditions ?? []).filter(
    ({ type }) => !TRANSIENT_CONDITIONS.has(type) || transient.some((condition) => condition.type === type),
  );
  if (!declaresValidators(consortium.spec)) conditions = removeCondition(conditions, PROGRESS_CONDITION);
  for (const condition of [
    namespacesReady(decision),
    genesisReady(observation, decision),
    certificatesValid(observation, decision),
    ...transient,
  ]) {
    conditions = setCondition(conditions, { ...condition, observedGeneration: generation }, now);
  }
  conditions = withRisks(conditions, { KeyHasOwner: ownedKeys(consortium, keySecrets(observation)) }, generation, now);
  const records = { organizations: organizationRecords(observation, decision), departed: departedRecords(observation) };
  conditions = tenantWarnings.set(conditions, tenantMessages(records), generation, now);
  const { observedGeneration } = consortium.status ?? {};
  const previous = { conditions, ...(observedGeneration === undefined ? {} : { observedGeneration }) };
  return {
    ...readyFrom(previous, verdictOf(observation, decision), generation, now),
    genesis: genesisRecord(observation, decision),
    highestBlock: highestBlock(observation, decision.genesis),
    ...transitionRecord(observation, decision),
    validators: validatorRecords(observation),
    validatorSet: validatorSet(observation),
    networkId: networkId(observation),
    ...records,
    certificates: certificateRecords(observation),
    summary: summary(observation),
  };
}

/** A validator that has a QuorumNode reports on its key itself. */
function keySecrets({ organizations, nodes }: Observation): (ObjectHead | undefined)[] {
  const unreported = nodes.filter(({ quorumNode }) => !quorumNode);
  return [...organizations.map(({ caSecret }) => caSecret), ...unreported.map(({ keySecret }) => keySecret)];
}

/** The stored state of the votes is kept until the validators have been queried again. */
export function validatorsAgreed(observation: Observation): DomainCondition | undefined {
  const { consortium, votes } = observation;
  const reason = reasons.ValidatorUndeclared;
  const stored = getCondition(consortium.status?.conditions, VALIDATORS_AGREED);
  const voting = votes ? votes.condition : stored?.reason === reason ? undefined : stored;
  const undeclared = undeclaredMessage(observation);
  if (undeclared === undefined) return voting;
  // A vote's message comes last, because it can end with a command.
  const message = voting ? `${undeclared} ${voting.message}` : undeclared;
  return { type: VALIDATORS_AGREED, status: 'False', reason, message };
}

/** Records transitions once the genesis is stored. Keeps the previous records while it is missing. */
function transitionRecord(
  observation: Observation,
  { forks }: Decision,
): Pick<ConsortiumStatus, 'transitions' | 'chainConfiguration'> {
  const { transitions, chainConfiguration } = observation.consortium.status ?? {};
  if (forks && isStored(observation)) return transitionStatus(observation, forks);
  return { ...(transitions ? { transitions } : {}), ...(chainConfiguration ? { chainConfiguration } : {}) };
}

/** Returns undefined for transient errors: a conflict, or an overloaded or unreachable API server. */
export function statusOfFailure(consortium: Consortium, error: unknown, now: Date): ConsortiumStatus | undefined {
  const message = failureMessage(error);
  if (message === undefined) return undefined;
  return withReadiness(consortium, { kind: 'failing', reason: reasons.ReconcileFailed, message }, now);
}

/** BreakGlass is still updated, because emergencies expire during suspension. */
export function statusOfSuspended(consortium: Consortium, now: Date, emergency?: DomainCondition): ConsortiumStatus {
  const recorded = consortium.status?.conditions;
  const conditions = emergency
    ? setCondition(recorded, { ...emergency, observedGeneration: consortium.metadata.generation ?? 0 }, now)
    : removeCondition(recorded, BREAK_GLASS);
  const message =
    'Reconciliation is paused because spec.suspend is true. Running pods keep running. Remove the field to resume.';
  const watched = { ...consortium, status: { ...consortium.status, conditions } };
  return withReadiness(watched, { kind: 'suspended', reason: reasons.Suspended, message }, now);
}

function withReadiness(consortium: Consortium, verdict: Verdict, now: Date): ConsortiumStatus {
  const generation = consortium.metadata.generation ?? 0;
  const { conditions, observedGeneration } = consortium.status ?? {};
  const previous = {
    conditions: conditions ?? [],
    ...(observedGeneration === undefined ? {} : { observedGeneration }),
  };
  return { ...consortium.status, ...readyFrom(previous, verdict, generation, now) };
}

/** An Invalid response can quote the submitted object, so only the request is named. */
function failureMessage(error: unknown): string | undefined {
  if (error instanceof KubeConnectionError) return undefined;
  if (!(error instanceof KubeApiError)) return messageOf(error);
  if (error.isForbidden) return error.message;
  return error.isInvalid
    ? `${error.request}: the API server rejected the object as invalid. See the operator's log.`
    : undefined;
}

export function verdictOf(observation: Observation, decision: Decision): Verdict {
  const { consortium, nodes } = observation;
  const refused = hibernationRefusal(
    consortium,
    nodes.flatMap(({ quorumNode }) => quorumNode ?? []),
  );
  if (refused) return { kind: 'stalled', ...refused };
  const finding = headline(decision.findings);
  if (finding) {
    const kind = finding.kind === 'stalled' ? 'stalled' : 'progressing';
    return { kind, reason: finding.reason, message: finding.message };
  }
  const conflict = specConflict(observation, decision);
  if (conflict) return { kind: 'stalled', reason: reasons.GenesisConflict, message: conflict };
  // A remote organization's expired CA does not affect Ready. Condition CertificatesValid reports it.
  const { expired } = expiringCas(observation, 'here');
  if (expired.length > 0)
    return { kind: 'failing', reason: reasons.CertificateExpired, message: expiredMessage(expired) };
  if (decision.genesis.kind === 'known' && !isStored(observation)) {
    return {
      kind: 'progressing',
      reason: reasons.GenesisPending,
      message: 'The genesis is not stored in every namespace yet.',
    };
  }
  const refusal = decision.forks?.refusal;
  if (refusal !== undefined) return { kind: 'stalled', reason: reasons.TransitionRefused, message: refusal };
  const transition = decision.forks && transitionReady(observation, decision.forks);
  if (transition?.reason === reasons.TransitionMissed)
    return { kind: 'failing', reason: reasons.TransitionMissed, message: transition.message };
  const mismatch = declaredIdMismatch({ ...observation.consortium, status: { networkId: networkId(observation) } });
  if (mismatch !== undefined) return { kind: 'stalled', reason: reasons.NetworkIdMismatch, message: mismatch };
  if (consortium.spec.hibernate) return hibernationVerdict(consortium);
  if (consortium.status?.hibernation)
    return { kind: 'progressing', reason: reasons.ValidatorsNotReady, message: 'The network is waking.' };
  const waiting = hostedValidators(observation).flatMap((node) => notReady(node) ?? []);
  if (waiting.length > 0) {
    const more = waiting.length > MAX_NAMED ? ` (and ${waiting.length - MAX_NAMED} more)` : '';
    return {
      kind: 'progressing',
      reason: reasons.ValidatorsNotReady,
      message: `Waiting for ${waiting.slice(0, MAX_NAMED).join('; ')}${more}`.replaceAll('.; ', '. '),
    };
  }
  const undeclared = undeclaredMessage(observation);
  if (undeclared !== undefined) return { kind: 'failing', reason: reasons.ValidatorUndeclared, message: undeclared };
  return { kind: 'ready', reason: reasons.Running, message: summary(observation) };
}

function networkId(observation: Observation): ConsortiumStatus['networkId'] {
  const { consortium, nodes } = observation;
  const { validators, elsewhere } = rolesOnChain(observation);
  const hosted = nodes.flatMap(({ quorumNode }) => quorumNode ?? []);
  return networkIdInUse(hosted, validators.length + elsewhere, consortium.status?.networkId);
}

function notReady({ namespace, name, quorumNode }: ObservedNode): string | undefined {
  if (!quorumNode) return `QuorumNode ${namespace}/${name}: not found`;
  const ready = getCondition(quorumNode.status?.conditions, 'Ready');
  if (reportsServing(quorumNode)) return undefined;
  if (hibernationMessage(quorumNode)) return `QuorumNode ${namespace}/${name}: waking`;
  return `QuorumNode ${namespace}/${name}: ${ready ? `${ready.reason}: ${ready.message}` : 'not reconciled yet'}`;
}

function namespacesReady(decision: Decision): DomainCondition {
  const finding = headline(decision.findings.filter(({ blocks }) => blocks === 'namespaces'));
  return finding
    ? failed('NamespacesReady', finding)
    : {
        type: 'NamespacesReady',
        status: 'True',
        reason: reasons.NamespacesPrepared,
        message: 'Every hosted organization has its namespace.',
      };
}

function certificatesValid(observation: Observation, decision: Decision): DomainCondition {
  const type = 'CertificatesValid';
  const finding = headline(decision.findings.filter(({ blocks }) => blocks === 'certificates'));
  if (finding) return failed(type, finding);
  if (withoutDeclaredTenants(observation).some(({ ca }) => ca.kind !== 'present')) {
    return {
      type,
      status: 'False',
      reason: reasons.CertificatesPending,
      message: "The organizations' CAs have not been created yet.",
    };
  }
  const { expired, expiring } = expiringCas(observation);
  if (expired.length > 0)
    return { type, status: 'False', reason: reasons.CertificateExpired, message: expiredMessage(expired) };
  const unreadable = remoteCaExpiries(observation).filter(({ notAfter }) => notAfter === undefined);
  if (unreadable.length > 0) {
    const names = unreadable.map(({ organization }) => organization).join(', ');
    const message = `spec.organizations[].remote.caBundle of ${names} is not a bundle of PEM certificates. Request the bundle again.`;
    return { type, status: 'False', reason: reasons.CertificateInvalid, message };
  }
  const premature = notYetValidCas(observation);
  if (premature.length > 0) {
    const message = `CA certificates are not yet valid: ${premature.join(', ')}. Check the clock of the system that issued them.`;
    return { type, status: 'False', reason: reasons.CertificateInvalid, message };
  }
  const rotating = rotationMessage(observation);
  if (rotating !== undefined) return { type, status: 'True', reason: reasons.AuthorityRotating, message: rotating };
  if (expiring.length > 0) {
    const message = `CA certificates expire soon: ${expiring.join(', ')}.`;
    return { type, status: 'True', reason: reasons.CertificateExpiring, message };
  }
  const shared = sharedCaProblem(observation);
  if (shared !== undefined) return { type, status: 'True', reason: reasons.AuthorityShared, message: shared };
  return { type, status: 'True', reason: reasons.CertificatesValid, message: 'All CA certificates are valid.' };
}

function expiredMessage(expired: readonly string[]): string {
  return `CA certificates expired: ${expired.join(', ')}. Certificates that they issued are no longer trusted.`;
}

function validatorRecords(observation: Observation): ConsortiumStatus['validators'] {
  const { spec, status } = observation.consortium;
  return spec.validators.flatMap(({ organization, node, address }): NonNullable<ConsortiumStatus['validators']> => {
    if (node === undefined) return address === undefined ? [] : [{ organization, address: address.toLowerCase() }];
    const observed = hostedValidators(observation).find(
      (candidate) => candidate.organization === organization && candidate.name === node,
    );
    // Prefer the recorded address, or the next reconcile would accept a swapped key.
    const recorded = status?.validators?.find(
      (validator) => validator.organization === organization && validator.node === node,
    )?.address;
    const known = recorded ?? (observed && identityOf(observed)?.address);
    return known === undefined
      ? []
      : [{ organization, node, address: known, ready: observed !== undefined && notReady(observed) === undefined }];
  });
}

function organizationRecords(observation: Observation, decision: Decision): ConsortiumStatus['organizations'] {
  const { consortium, claims, organizations } = observation;
  const tenants = tenantRecords(observation, decision);
  const claimed = new Map(claims.map((claim) => [claim.organization.name, claim]));
  const observed = new Map(organizations.map((one) => [one.name, one]));
  const remotes = new Map(remoteCaExpiries(observation).map((one) => [one.organization, one]));
  const records = new Map(consortium.status?.organizations?.map(({ name, caNotAfter }) => [name, caNotAfter]));
  return consortium.spec.organizations.map(({ name }) => {
    const [claim, remote, recorded] = [claimed.get(name), remotes.get(name), records.get(name)];
    const { ca, managed } = observed.get(name) ?? {};
    // `caNotAfter` is how a lost CA is detected. Omit it under cert-manager, so that `spec.issuerRef` can be removed
    // later.
    const hostedExpiry = ca?.kind !== 'present' ? recorded : managed ? undefined : expiry(ca.value);
    const caNotAfter = remote ? remote.notAfter && timestamp(remote.notAfter) : hostedExpiry;
    return {
      name,
      ...(claim ? { namespace: claim.namespace } : {}),
      ...(caNotAfter === undefined ? {} : { caNotAfter }),
      ...tenants.get(name),
    };
  });
}

function certificateRecords(observation: Observation): ConsortiumStatus['certificates'] {
  const { operator, operatorCa, organizations } = observation;
  const { client, caNotAfter } = operatorCa;
  return [
    { name: `${operator.namespace}/${objectNames.operatorCaSecret}`, notAfter: caNotAfter },
    { name: `${operator.namespace}/${client.secretName}`, notAfter: client.notAfter },
    ...organizations.flatMap(({ namespace, ca }) =>
      ca.kind === 'present' ? [{ name: `${namespace}/${objectNames.organizationCa}`, notAfter: expiry(ca.value) }] : [],
    ),
  ];
}

function expiry(pem: string): string {
  return timestamp(inspect(pem).notAfter);
}
