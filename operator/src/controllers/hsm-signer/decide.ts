import { BEFORE_RECREATING } from '@quorum-operator/common/api/common.ts';
import { membershipFinding } from '@quorum-operator/common/api/membership.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import {
  EXIT_LOGINS_NOT_SEPARATED,
  LOGINS_NOT_SEPARATED,
  REPLACEMENT_REFUSED,
} from '@quorum-operator/common/contracts/token-exit-codes.ts';
import type { Job } from '@quorum-operator/common/kube/manifests.ts';
import { isSoftHsm } from '../../domain/gateway/module.ts';
import { pinSecretName, tokenLabel } from '../../domain/gateway/token-names.ts';
import { type Finding, type Reason, reasons } from '../../domain/reasons/hsm-signer.ts';
import { jobCondition } from '../../domain/workload/jobs/stuck-job.ts';
import { stalled, waiting } from '../../runtime/finding.ts';
import { databasePasswordProvided } from './database-password.ts';
import { remnantProblem } from './decide-remnants.ts';
import { podFindings } from './deployment/decide.ts';
import { keysNotHeld } from './hold-keys.ts';
import { importConflict } from './imported-keys.ts';
import {
  GENERATION_ANNOTATION,
  jobNeeded,
  missingKeys,
  PIN_VERSION_ANNOTATION,
  pinsOfJob,
  type SignerObservation,
  tokenKnown,
} from './observation.ts';
import { policiesProblem } from './policies.ts';
import {
  expectedSerials,
  predecessors,
  replacementPending,
  replacementProblem,
  replacementRecorded,
} from './replacement.ts';

/** Returns undefined if the check passes. */
export type Policy = (observation: SignerObservation) => Finding | undefined;

const membershipAgrees: Policy = ({ signer, consortium }) => membershipFinding(signer, consortium);

export const modulePresent: Policy = ({ signer, operator }) => {
  if (signer.spec.module.image) return undefined;
  if (!isSoftHsm(signer)) {
    return stalled(
      'children',
      reasons.ImageMissing,
      `spec.module.image is not set. Set it to the image that contains ${signer.spec.module.path}.`,
    );
  }
  return operator.defaultSofthsmImage
    ? undefined
    : stalled(
        'children',
        reasons.ImageMissing,
        'spec.module.image is not set and the operator has no default (DEFAULT_SOFTHSM_IMAGE). Set one of them.',
      );
};

export const databaseUsable: Policy = ({ signer, operator }) => {
  const { provision } = signer.spec.database;
  if (provision && !provision.image && !operator.defaultPostgresImage) {
    return stalled(
      'database',
      reasons.ImageMissing,
      'spec.database.provision.image is not set and the operator has no default (DEFAULT_POSTGRES_IMAGE). Set one of them.',
    );
  }
  return undefined;
};

export const namespacePrepared: Policy = ({ signer, consortium, prepared }) =>
  !consortium || prepared
    ? undefined
    : waiting(
        'children',
        reasons.OrganizationNotPrepared,
        `ConfigMap ${objectNames.organizationCa} does not exist in namespace ${signer.metadata.namespace} yet. Waiting for the Consortium controller to create it.`,
      );

const RESTORE =
  'The operator never regenerates keys. Restore the Secret from your backup. To abandon the account and its assets, delete this HsmSigner and its Secrets, and create an HsmSigner with a different name. Tessera keys that it sealed are lost too.';

/** Reports a lost token or PIN. Neither is regenerated, because that would create different accounts. */
export const keyNotLost: Policy = (observation) => {
  const { signer, pin, token } = observation;
  if (!tokenKnown(observation)) return undefined;
  const accounts =
    (signer.status?.accounts ?? []).map((account) => account.address).join(', ') || "the signer's accounts";
  const secret = objectNames.token(signer.metadata.name);
  const known = signer.status?.token;
  // A hardware HSM still holds the keys, and the Job finds them again by address.
  if (isSoftHsm(signer) && (token.kind === 'absent' || token.kind === 'empty')) {
    return stalled(
      'token',
      reasons.KeyLost,
      `Secret ${secret}, which holds the token with ${accounts}, is missing or empty. ${RESTORE}`,
    );
  }
  // Until the Job has verified a declared replacement, `replacementAccepted` keeps the Secret's content out of the
  // status.
  const unverified = replacementPending(observation) && !replacementRecorded(observation);
  if (token.kind === 'made' && known && !unverified && token.file.serial !== expectedSerials(observation).account) {
    const replace = isSoftHsm(signer)
      ? ''
      : ` If the keys were restored on a replacement device, add {from: "${known.serial}", to: "${token.file.serial}"} to spec.token.replacements.`;
    return stalled(
      'token',
      reasons.KeyLost,
      `Secret ${secret} holds token ${token.file.serial}, but ${accounts} were in token ${known.serial}.${replace} ${RESTORE}`,
    );
  }
  const exchanged = unverified ? undefined : exchangedKey(observation);
  if (exchanged) return stalled('token', reasons.KeyLost, `Secret ${secret}: ${exchanged}. ${RESTORE}`);
  if (pin.kind === 'absent' || pin.missing.includes('service-pin')) {
    const description = pin.kind === 'absent' ? 'is missing' : 'has no service-pin';
    return stalled(
      'token',
      reasons.KeyLost,
      `Secret ${pinSecretName(signer)} ${description}. Without its PINs, the tokens that hold ${accounts} cannot be unlocked. ${RESTORE}`,
    );
  }
  return undefined;
};

function exchangedKey({ signer, token }: SignerObservation): string | undefined {
  if (token.kind !== 'made') return undefined;
  for (const { name, address } of signer.status?.accounts ?? []) {
    const now = token.file.keys.find((key) => key.name === name);
    if (now && now.address.toLowerCase() !== address.toLowerCase()) {
      return `key ${name} now has address ${now.address}, but its recorded address is ${address}`;
    }
  }
  return undefined;
}

export const tokenValid: Policy = ({ signer, token }) => {
  const secret = objectNames.token(signer.metadata.name);
  if (token.kind === 'invalid') {
    return stalled(
      'token',
      reasons.TokenInvalid,
      `Secret ${secret} cannot be used: ${token.message}. Restore it from your backup.`,
    );
  }
  if (token.kind === 'made' && token.file.label !== tokenLabel(signer)) {
    return stalled(
      'token',
      reasons.TokenMismatch,
      `Secret ${secret} holds a token with label ${token.file.label}, but this HsmSigner expects ${tokenLabel(signer)}. The label is immutable: recreate the HsmSigner with spec.token.label: ${token.file.label}, or under a different name for new accounts. ${BEFORE_RECREATING}.`,
    );
  }
  const { serial, replacements = [] } = signer.spec.token;
  if (token.kind !== 'made' || serial === undefined) return undefined;
  const earlier = [...(token.file.replacement?.earlierSerials ?? []), ...predecessors(token.file.serial, replacements)];
  if (token.file.serial !== serial && !earlier.includes(serial)) {
    return stalled(
      'token',
      reasons.TokenMismatch,
      `Secret ${secret} records a token with serial ${token.file.serial}, but this HsmSigner expects ${serial}. Declare a replacement device in spec.token.replacements, or create a separate HsmSigner for different keys.`,
    );
  }
  return undefined;
};

/**
 * Checks imported keys. A conflict freezes the accounts in the status. A refusal by the Job blocks nothing, because the
 * Job retries until the key exists.
 */
export const importedKeysAccepted: Policy = (observation) => {
  const conflict = importConflict(observation);
  if (conflict !== undefined) return stalled('token', reasons.ImportedKeyRefused, conflict);
  const { importRefusal } = observation;
  if (importRefusal === undefined || !jobNeeded(observation)) return undefined;
  return stalled('nothing', reasons.ImportedKeyRefused, importRefusal);
};

/** Keeps the status, and so every gateway, on the known token until the Job has verified its replacement. */
const replacementAccepted: Policy = (observation) => {
  const problem = replacementProblem(observation);
  if (problem !== undefined) return stalled('token', reasons.ReplacementRefused, problem);
  if (!replacementPending(observation)) return undefined;
  const { signer, jobMessage } = observation;
  const blocks = replacementRecorded(observation) ? 'nothing' : 'tokenStatus';
  if (jobMessage?.startsWith(REPLACEMENT_REFUSED)) return stalled(blocks, reasons.ReplacementRefused, jobMessage);
  const message = `Job ${objectNames.token(signer.metadata.name)} is checking that the tokens in spec.token.replacements hold the signer's keys.`;
  return waiting(blocks, reasons.ReplacementPending, message);
};

/** Reports a service PIN that can sign for accounts. An attempt creates and deletes keys, so retries need a change. */
const loginsSeparated: Policy = (observation) => {
  const { signer, job, jobMessage } = observation;
  if (!jobNeeded(observation) || finalExit(observation) !== 'notSeparated') return undefined;
  if (job?.metadata.annotations?.[GENERATION_ANNOTATION] !== `${signer.metadata.generation}`) return undefined;
  const finding = jobMessage?.startsWith(LOGINS_NOT_SEPARATED) ? jobMessage : 'The service PIN can sign for accounts.';
  const retry = `To retry, change the PIN Secret or the spec, or delete Job ${job.metadata.name}.`;
  return stalled('token', reasons.LoginsNotSeparated, `${finding} ${retry}`);
};

const jobStarts: Policy = (observation) => {
  const { job, jobTrouble, jobDnsFailure, token } = observation;
  if (!job || !jobNeeded(observation)) return undefined;
  if (jobDnsFailure)
    return waiting('nothing', reasons.DnsUnreachable, `Job ${job.metadata.name} failed. ${jobDnsFailure}.`);
  if (jobTrouble === undefined) return undefined;
  const reason = token.kind === 'made' ? reasons.KeysNotInToken : reasons.TokenPending;
  return waiting('nothing', reason, `The pod of Job ${job.metadata.name} cannot start: ${jobTrouble}`);
};

/** The existing keys keep signing while new ones are generated. */
export const keysInToken: Policy = (observation) => {
  if (observation.token.kind !== 'made') return undefined;
  const missing = missingKeys(observation);
  if (missing.length === 0) return undefined;
  const job = objectNames.token(observation.signer.metadata.name);
  const imports = observation.signer.spec.keys.some(({ name, imported }) => imported && missing.includes(name));
  const verb = imports ? 'searching for' : 'generating';
  return waiting('nothing', reasons.KeysNotInToken, `Job ${job} is ${verb} ${missing.join(', ')} in the token.`);
};

/** The operator creates the PINs unless `pinSecretRef` is set. */
export const pinsProvided: Policy = (observation) => {
  const { signer, pin } = observation;
  if (!jobNeeded(observation)) return undefined;
  const name = pinSecretName(signer);
  const needed = pinsOfJob(observation);
  if (pin.kind === 'absent') {
    return signer.spec.token.pinSecretRef && !tokenKnown(observation)
      ? waiting(
          'token',
          reasons.PinSecretNotFound,
          `Secret ${name}, named by spec.token.pinSecretRef, does not exist. Create it with keys ${needed.join(', ')}.`,
        )
      : undefined;
  }
  const missing = needed.filter((key) => pin.missing.includes(key));
  if (missing.length === 0) return undefined;
  const description = replacementPending(observation)
    ? 'check the replacement'
    : observation.token.kind === 'made'
      ? `generate ${missingKeys(observation).join(', ') || 'the sealing key'}`
      : 'generate the keys';
  return stalled(
    observation.token.kind === 'made' ? 'nothing' : 'token',
    reasons.PinSecretInvalid,
    `Secret ${name} is missing ${missing.join(', ')}, which the operator needs to ${description}. Add ${missing.length === 1 ? 'it' : 'them'} to the Secret.`,
  );
};

/**
 * Reports a rejected PIN. A token locks after a few wrong PINs, so the operator retries only after the user changes a
 * PIN or deletes the Job.
 */
export const pinAccepted: Policy = (observation) => {
  const { signer, job } = observation;
  if (finalExit(observation) !== 'pinRefused') return undefined;
  const stale = afterPinRotation(observation);
  return stalled(
    observation.token.kind === 'made' ? 'nothing' : 'token',
    reasons.PinRefused,
    `The token rejected or has locked a PIN from Secret ${pinSecretName(signer)}. See the logs of Job ${job?.metadata.name}. If the PIN is wrong, correct it in the Secret, and the operator retries once. If the PIN is correct, unlock it on the HSM and delete the Job to retry.${stale}`,
  );
};

/** Returns advice on the account-pin that the Job needs after `signer pin rotate`. */
function afterPinRotation(observation: SignerObservation): string {
  if (replacementPending(observation))
    return ' If pin rotate has replaced account-pin, remove it from the Secret: a replacement does not need it.';
  if (observation.token.kind !== 'made') return '';
  return isSoftHsm(observation.signer)
    ? ' With SoftHSM, the Job needs the original account-pin, also after pin rotate.'
    : ' If pin rotate has set a random PIN, set a known one with pin rotate --pin-file, and put it in the Secret.';
}

/**
 * Returns why the Job failed permanently with the current PINs. The Job's condition has the exit code even after its
 * pods are gone.
 */
function finalExit({ job, pin, jobMessage }: SignerObservation): 'pinRefused' | 'notSeparated' | undefined {
  const failed = jobCondition(job, 'Failed');
  if (failed?.reason !== 'PodFailurePolicy') return undefined;
  if (pin.kind !== 'present' || job?.metadata.annotations?.[PIN_VERSION_ANNOTATION] !== pin.version) return undefined;
  const byCode = failed.message?.includes(`exit code ${EXIT_LOGINS_NOT_SEPARATED}`);
  return byCode || jobMessage?.startsWith(LOGINS_NOT_SEPARATED) ? 'notSeparated' : 'pinRefused';
}

export const policiesValid: Policy = ({ signer }) => {
  const problem = policiesProblem(signer);
  return problem === undefined ? undefined : stalled('nothing', reasons.PoliciesInvalid, `${problem}.`);
};

export const apiServerKnown: Policy = (observation) =>
  !jobNeeded(observation) || observation.apiServer.length > 0
    ? undefined
    : waiting(
        observation.token.kind === 'made' ? 'nothing' : 'token',
        reasons.ApiServerUnknown,
        'EndpointSlice default/kubernetes lists no API server address. The Job that generates the keys needs to reach the API server.',
      );

/** In order of reporting priority. */
const policies: readonly Policy[] = [
  membershipAgrees,
  modulePresent,
  databaseUsable,
  namespacePrepared,
  remnantProblem,
  keysNotHeld,
  keyNotLost,
  tokenValid,
  importedKeysAccepted,
  jobStarts,
  replacementAccepted,
  loginsSeparated,
  keysInToken,
  policiesValid,
  pinsProvided,
  pinAccepted,
  databasePasswordProvided,
  apiServerKnown,
];

function certificateFindings({ missingCas = [] }: SignerObservation): Finding[] {
  return missingCas.map(({ scope, message }) => waiting(scope, reasons.CertificateNotReady, `${message}.`));
}

export function decide(observation: SignerObservation): readonly Finding[] {
  return [...policies, podFindings, certificateFindings].flatMap((check) => check(observation) ?? []);
}

export function isBlocked(findings: readonly Finding[], scope: Finding['blocks']): boolean {
  return findings.some(({ blocks }) => blocks === scope || blocks === 'children');
}

/** Seconds to keep a failed Job before retrying, so that its logs can be read. */
export const JOB_RETRY_SECONDS = 60;

export type TokenStep =
  | { readonly kind: 'none' }
  /** Create the Job and its prerequisites. */
  | { readonly kind: 'make' }
  /** The Job finished without success. Delete it after `afterSeconds`. */
  | { readonly kind: 'retry'; readonly afterSeconds: number; readonly message: string }
  /** The token exists. Delete the Job and its RBAC. */
  | { readonly kind: 'cleanUp' };

export function tokenStep(observation: SignerObservation, findings: readonly Finding[], now: Date): TokenStep {
  const { job } = observation;
  if (!jobNeeded(observation)) return job && !running(job) ? { kind: 'cleanUp' } : { kind: 'none' };
  if (isBlocked(findings, 'token') || findings.some(({ reason }) => jobBlockingReasons.has(reason)))
    return { kind: 'none' };
  if (observation.jobOutdated)
    return { kind: 'retry', afterSeconds: 0, message: 'it could not start with the previous pod settings' };
  // A completed Job also needs a retry: keys were added after it started, or the Secret was emptied.
  const ended = jobCondition(job, 'Failed') ?? jobCondition(job, 'Complete');
  if (!ended) return { kind: 'make' };
  const age = (now.getTime() - Date.parse(ended.lastTransitionTime ?? '')) / 1000;
  const wait = ended.reason === 'PodFailurePolicy' ? 0 : JOB_RETRY_SECONDS;
  return {
    kind: 'retry',
    afterSeconds: Math.max(0, Math.ceil(wait - (Number.isFinite(age) ? age : 0))),
    message:
      ended.type === 'Complete'
        ? 'it completed, but the token Secret does not list all keys'
        : (ended.message ?? ended.reason ?? 'no reason given'),
  };
}

/** Reasons that block the Job even when their finding blocks nothing else. */
const jobBlockingReasons = new Set<Reason>([
  reasons.PinSecretInvalid,
  reasons.PinSecretNotFound,
  reasons.PinRefused,
  reasons.ApiServerUnknown,
]);

function running(job: Job): boolean {
  return !jobCondition(job, 'Complete') && !jobCondition(job, 'Failed');
}
