import { reportsServing } from '@quorum-operator/common/api/hibernation.ts';
import type { HsmSigner, HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { TokenFile, TokenKey } from '@quorum-operator/common/contracts/token-file.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import { withIssuerKeysCondition } from '../../domain/gateway/issuer-status.ts';
import { withExposedCondition } from '../../domain/gateway-exposure/status.ts';
import { certificatesValid } from '../../domain/pki/condition.ts';
import { certificateStatuses } from '../../domain/pki/status.ts';
import type { UserCertificate } from '../../domain/pki/user-certificate.ts';
import { type Finding, type Reason, reasons } from '../../domain/reasons/hsm-signer.ts';
import { withRisks } from '../../domain/retention/risks.ts';
import { blameDns, type DnsCondition, dnsCondition } from '../../domain/workload/networking/dns.ts';
import { crashOf } from '../../domain/workload/pod-status/crash.ts';
import { podIsReady, podProblem } from '../../domain/workload/pod-status/pod.ts';
import {
  implausibleGateway,
  implausibleResources,
  implausibleSize,
  type SettingWarnings,
  withSettingWarnings,
} from '../../domain/workload/sizing/setting-warnings.ts';
import { type NewCondition, readyFrom, removeCondition, setCondition, type Verdict } from '../../runtime/conditions.ts';
import { headline } from '../../runtime/finding.ts';
import { accountsVerdict, withSigning } from './account-signing.ts';
import { decideDatabase } from './database/decide.ts';
import { fenceVerdict } from './database/fence.ts';
import { CHANGES_CONFIRMED, quorumCondition } from './database/quorum.ts';
import { databaseStatus, identityVerdict } from './database/status.ts';
import type { TokenStep } from './decide.ts';
import { remnantProblem } from './decide-remnants.ts';
import { nodesVerdict, podsCondition, podsVerdict, replicaStatus } from './deployment/decide.ts';
import { crashVerdict } from './gateway-crashes.ts';
import { KEYS_EXPORTABLE, keyBackupCondition } from './key-backup.ts';
import type { SignerObservation } from './observation.ts';
import { paymentWarnings, WARNING_TYPES, withFreeze } from './payment-controls.ts';
import { policiesCondition, policyStatus } from './policies.ts';

const progressing = (reason: Reason, message: string): Verdict => ({ kind: 'progressing', reason, message });
const failing = (reason: Reason, message: string): Verdict => ({ kind: 'failing', reason, message });

export function verdict(observation: SignerObservation, findings: readonly Finding[], step: TokenStep): Verdict {
  const first = headline(findings);
  // A failed Job takes precedence over the finding that the Job is in progress.
  const working = first?.reason === reasons.KeysNotInToken || first?.reason === reasons.ReplacementPending;
  if (first && !(step.kind === 'retry' && working)) {
    const kind = first.kind === 'stalled' ? 'stalled' : 'progressing';
    return { kind, reason: first.reason, message: first.message };
  }
  return (
    tokenVerdict(observation, step) ??
    databaseVerdict(observation) ??
    nodesVerdict(observation) ??
    identityVerdict(observation) ??
    fenceVerdict(observation) ??
    blameDns(crashVerdict(observation) ?? podsVerdict(observation), dnsOf(observation)) ??
    accountsVerdict(tokenStatus(observation, findings).accounts) ??
    connectionVerdict(observation) ??
    usable(observation)
  );
}

function dnsOf({ signer, gateways }: SignerObservation): DnsCondition[] {
  if (!gateways) return [];
  return dnsCondition(
    signer.status?.conditions,
    gateways.flatMap(({ dns }) => dns ?? []),
  );
}

function tokenVerdict({ signer, token }: SignerObservation, step: TokenStep): Verdict | undefined {
  const job = objectNames.token(signer.metadata.name);
  if (step.kind === 'retry') {
    return failing(
      reasons.TokenJobFailed,
      `Job ${job} could not generate the keys: ${step.message}. See the logs of its pods. A new Job starts in ${step.afterSeconds} s.`,
    );
  }
  if (token.kind !== 'made') return progressing(reasons.TokenPending, `Job ${job} is generating the token's keys.`);
  return undefined;
}

function databaseVerdict({ signer, postgres }: SignerObservation): Verdict | undefined {
  if (!postgres) return undefined;
  const name = objectNames.postgres(signer.metadata.name);
  const { pod } = postgres;
  if (pod && podIsReady(pod) && !pod.metadata.deletionTimestamp) return undefined;
  const crash = pod && !pod.metadata.deletionTimestamp ? crashOf(pod) : undefined;
  const failure = pod && podProblem(pod);
  const problem = failure ?? crash;
  if (!pod || !problem) return progressing(reasons.DatabaseStarting, `The database ${name} is starting.`);
  const message = `Pod ${pod.metadata.name}: ${problem.message}`;
  return failure || crash?.repeats
    ? failing(reasons.DatabaseFailing, message)
    : progressing(reasons.DatabaseStarting, message);
}

/** Gateways connect and migrate only after a provisioned database has started, and their pods are Ready meanwhile. */
function connectionVerdict({ signer, postgres, gateways = [] }: SignerObservation): Verdict | undefined {
  const waiting = gateways.find(({ signing }) => signing?.databaseReady === false);
  if (!postgres || !waiting || reportsServing(signer)) return undefined;
  const cause = waiting.signing?.lastError === undefined ? '' : `: ${waiting.signing.lastError.replace(/\.$/, '')}`;
  return progressing(reasons.DatabaseStarting, `Gateway ${waiting.node} cannot use the database yet${cause}.`);
}

function usable({ signer, token }: SignerObservation): Verdict {
  const inUse = new Set(signer.spec.keys.filter(({ retired }) => !retired).map(({ name }) => name));
  const keys = token.kind === 'made' ? token.file.keys.filter(({ name }) => inUse.has(name)) : [];
  const accounts = keys.map((key) => key.address);
  return {
    kind: 'ready',
    reason: reasons.Usable,
    message: `${signer.spec.placement === 'Deployment' ? 'The signer pods sign' : 'Nodes that reference this signer sign'} for ${accounts.join(', ')}.`,
  };
}

export function status(
  observation: SignerObservation,
  findings: readonly Finding[],
  step: TokenStep,
  now: Date,
): HsmSignerStatus {
  const { signer } = observation;
  const generation = signer.metadata.generation ?? 0;
  const previous = signer.status;
  const result = verdict(observation, findings, step);
  let conditions: Condition[] = previous?.conditions ?? [];
  const policies = observation.gateways && policyStatus(signer, observation.gateways);
  const keyBackup = keyBackupCondition(signer, observation.token);
  if (keyBackup.length === 0 && observation.token.kind === 'made')
    conditions = removeCondition(conditions, KEYS_EXPORTABLE);
  const token = tokenStatus(observation, findings);
  const warnings = paymentWarnings(signer, token.accounts, observation.gateways, observation.minGasPrice !== undefined);
  for (const type of WARNING_TYPES) {
    if (!warnings.some((warning) => warning.type === type)) conditions = removeCondition(conditions, type);
  }
  const quorum = decideDatabase(observation).record.quorum?.required;
  if (!quorum) conditions = removeCondition(conditions, CHANGES_CONFIRMED);
  const domain = [
    ...domainConditions(observation, findings, step),
    ...keyBackup,
    ...podsCondition(observation),
    ...dnsOf(observation),
    ...certificateCondition(observation, now),
    ...(policies ? [policiesCondition(signer, policies, observation.gateways, observation.ignoresAllow)] : []),
    ...warnings,
    ...(quorum ? quorumCondition(observation, quorum) : []),
  ];
  for (const condition of domain) {
    conditions = setCondition(conditions, { ...condition, observedGeneration: generation }, now);
  }
  conditions = withExposedCondition(conditions, observation.exposure, generation, now);
  conditions = withIssuerKeysCondition(conditions, observation.pods?.issuers ?? [], generation, now);
  conditions = withSettingWarnings(conditions, settingWarnings(observation), generation, now);
  conditions = withRisks(conditions, observation.retained?.risks, generation, now);
  const readiness = readyFrom({ ...previous, conditions }, result, generation, now);
  const database = databaseStatus(observation);
  return {
    ...readiness,
    ...token,
    ...replicaStatus(observation),
    ...optional('externalUrl', observation.exposure ? observation.exposure.url : previous?.externalUrl),
    ...optional('database', database),
    ...optional('policies', policies ?? previous?.policies),
    policyDefaultIgnored: observation.ignoresAllow === true,
    ...certificateStatuses(observation.certificates, previous?.certificates, userCertificatesOf(observation)),
  };
}

export function settingWarnings({ signer, consortium }: SignerObservation): SettingWarnings {
  const { module, database } = signer.spec;
  // By namespace, so that a signer that names another organization learns nothing about it.
  const problem = consortium?.status?.organizations?.find(
    (one) => one.namespace === signer.metadata.namespace,
  )?.problem;
  return {
    QuantityImplausible: [
      ...implausibleResources('spec.module.daemon.resources', module.daemon?.resources, '16Mi'),
      ...implausibleGateway(signer.spec),
      ...implausibleSize('spec.database.provision.storage.size', database.provision?.storage.size),
    ],
    TenantDegraded: problem ? [`${problem.reason}: ${problem.message}`] : [],
  };
}

/** A lost token keeps its accounts in the status, which is how the loss is detected. */
export function tokenStatus(
  observation: SignerObservation,
  findings: readonly Finding[],
): Pick<HsmSignerStatus, 'token' | 'accounts' | 'service' | 'replacement'> {
  const { signer, token, gateways = [] } = observation;
  const previous = signer.status;
  const isRefused = findings.some(({ blocks }) => blocks === 'token' || blocks === 'tokenStatus');
  if (token.kind !== 'made' || isRefused || remnantProblem(observation)) {
    return {
      ...optional('token', previous?.token),
      ...optional('accounts', previous?.accounts),
      ...optional('service', previous?.service),
      ...optional('replacement', previous?.replacement),
    };
  }
  const { label, serial, keys } = token.file;
  const declared = keys.filter((key) => signer.spec.keys.some(({ name }) => name === key.name));
  return {
    token: { label, serial },
    accounts: declared.map((key) =>
      withFreeze(withSigning(accountStatus(signer, key), signer, gateways), signer, gateways),
    ),
    ...optional('service', serviceStatus(token.file)),
    ...optional('replacement', token.file.replacement ?? previous?.replacement),
  };
}

function certificateCondition(observation: SignerObservation, now: Date): Domain[] {
  const { signer, certificates, certificateProblem: problem } = observation;
  const known = signer.status?.certificates;
  const given = userCertificatesOf(observation);
  if (!certificates && !problem && !known && !given) return [];
  return [certificatesValid({ owner: signer, now, certificates, known, given, problem })];
}

function userCertificatesOf({ userCertificate, exposure }: SignerObservation): readonly UserCertificate[] | undefined {
  if (!userCertificate) return exposure?.given;
  // `status.certificates` must not list a Secret twice.
  return [
    userCertificate,
    ...(exposure?.given ?? []).filter(({ secretName }) => secretName !== userCertificate.secretName),
  ];
}

function accountStatus(signer: HsmSigner, key: TokenKey): NonNullable<HsmSignerStatus['accounts']>[number] {
  const { name, address, publicKey, id, attributes, restored } = key;
  const { succeeds, retired, imported } = signer.spec.keys.find((declared) => declared.name === name) ?? {};
  return {
    name,
    address,
    publicKey,
    keyId: id,
    ...(succeeds ? { succeeds } : {}),
    ...(retired ? { retired } : {}),
    ...(imported ? { imported: true } : {}),
    ...(restored ? { restored } : {}),
    attributes,
  };
}

function serviceStatus({ service }: TokenFile): HsmSignerStatus['service'] {
  const [key] = service.keys;
  const { label, serial, sealing } = service;
  if (key === undefined) return undefined;
  const sealingKey = sealing?.kind === 'made' ? sealing : undefined;
  return {
    label,
    serial,
    address: key.address,
    publicKey: key.publicKey,
    keyId: key.id,
    ...(sealingKey
      ? { sealingKey: sealingKey.publicKey, sealingKeyId: sealingKey.id, sealingKeyAttributes: sealingKey.attributes }
      : {}),
    ...(sealing?.kind === 'refused' ? { sealingKeyProblem: sealing.message.slice(0, 1024) } : {}),
  };
}

type Domain = Omit<NewCondition, 'observedGeneration'>;

function domainConditions(observation: SignerObservation, findings: readonly Finding[], step: TokenStep): Domain[] {
  const conditions: Domain[] = [];
  const add = (
    type: string,
    failure: { reason?: string; message: string } | undefined,
    reason: Reason,
    message: string,
  ) =>
    conditions.push(
      failure
        ? { type, status: 'False', reason: failure.reason ?? reason, message: failure.message }
        : { type, status: 'True', reason, message },
    );
  const blocking = (scope: Finding['blocks']) =>
    findings.find((finding) => finding.blocks === scope || finding.blocks === 'children');
  const serial = observation.token.kind === 'made' ? observation.token.file.serial : '';
  add(
    'TokenPresent',
    blocking('token') ??
      blocking('tokenStatus') ??
      (observation.token.kind === 'made' ? undefined : tokenVerdict(observation, step)),
    reasons.TokenPresent,
    serial === '' ? 'The token is present. It has no serial number.' : `Token ${serial} is present.`,
  );
  if (observation.postgres) {
    add(
      'DatabaseReady',
      blocking('database') ?? databaseVerdict(observation),
      reasons.DatabaseRunning,
      'The database accepts connections.',
    );
  }
  return conditions;
}

function optional<K extends string, V>(key: K, value: V | undefined): { [P in K]?: V } {
  return (value === undefined ? {} : { [key]: value }) as { [P in K]?: V };
}
