import { certificateReasons } from '../pki/condition.ts';
import { dnsReasons } from '../workload/dns.ts';
import { issuerReasons } from './issuers.ts';

/** Every reason that an HsmSigner's conditions and events use. Closed: a new one needs a runbook (docs/runbooks/<reason>.md). */
export const reasons = {
  /** Ready. */
  Usable: 'Usable',

  ConsortiumNotFound: 'ConsortiumNotFound',
  OrganizationUnknown: 'OrganizationUnknown',
  OrganizationNotHosted: 'OrganizationNotHosted',
  NamespaceMismatch: 'NamespaceMismatch',
  EnvironmentMismatch: 'EnvironmentMismatch',
  /** The Consortium's controller has not prepared the namespace yet. */
  OrganizationNotPrepared: 'OrganizationNotPrepared',

  /** Of pods of its own. */
  GenesisNotReady: 'GenesisNotReady',
  ...issuerReasons,
  SignersStarting: 'SignersStarting',
  SignersFailing: 'SignersFailing',
  SignersServing: 'SignersServing',
  /** No image is named and the operator has no default for it. */
  ImageMissing: 'ImageMissing',
  /** The Secret of `passwordSecretRef` or its key is missing. */
  DatabaseCredentialsNotFound: 'DatabaseCredentialsNotFound',
  /** Only release 0.1.0 reports it. */
  DatabasePasswordNotSupported: 'DatabasePasswordNotSupported',

  PinSecretNotFound: 'PinSecretNotFound',
  PinSecretInvalid: 'PinSecretInvalid',
  /** PIN or token existed once and are gone. */
  KeyLost: 'KeyLost',
  TokenInvalid: 'TokenInvalid',
  /** The Secret holds the token of another label. */
  TokenMismatch: 'TokenMismatch',
  /** The token refused a PIN of the Secret. */
  PinRefused: 'PinRefused',
  /** The spec lists keys that the token does not have yet. */
  KeysNotInToken: 'KeysNotInToken',
  /** A gateway cannot sign with the key of an active account. */
  AccountCannotSign: 'AccountCannotSign',
  /** An imported key is missing, lacks the opt-in or is not protected. */
  ImportedKeyRefused: 'ImportedKeyRefused',
  /** The service PIN of a new signer can sign for its accounts. */
  LoginsNotSeparated: 'LoginsNotSeparated',
  /** The token Job is checking a declared replacement. */
  ReplacementPending: 'ReplacementPending',
  /** A declared replacement is missing or lacks a key. */
  ReplacementRefused: 'ReplacementRefused',
  /** Of condition KeysExportable. */
  KeysExportable: 'KeysExportable',
  KeysNotExportable: 'KeysNotExportable',
  ApiServerUnknown: 'ApiServerUnknown',
  TokenPending: 'TokenPending',
  TokenJobFailed: 'TokenJobFailed',
  TokenPresent: 'TokenPresent',

  ...certificateReasons,
  ...dnsReasons,
  /** No gateway answers, so condition DnsReachable is Unknown. */
  NotObserved: 'NotObserved',
  DatabaseStarting: 'DatabaseStarting',
  DatabaseFailing: 'DatabaseFailing',
  DatabaseRunning: 'DatabaseRunning',

  PoliciesLoaded: 'PoliciesLoaded',
  /** Some door goes by others than those in spec. */
  PoliciesPending: 'PoliciesPending',
  PoliciesInvalid: 'PoliciesInvalid',

  /** Of events. */
  TokenMade: 'TokenMade',
  TokenReplaced: 'TokenReplaced',
  /** The cluster refuses a larger volume. */
  VolumeNotGrown: 'VolumeNotGrown',
} as const;

export type Reason = (typeof reasons)[keyof typeof reasons];

/**
 * Something that stands in the way of a signer. `waiting` ends by itself; `stalled` needs a person.
 * `blocks` says what must not be made while it holds: everything, or only what belongs to the token, the database or pods of its own.
 * `tokenStatus` lets the token Job run, but keeps the Secret's content out of the status.
 */
export interface Finding {
  readonly kind: 'waiting' | 'stalled';
  readonly reason: Reason;
  readonly message: string;
  readonly blocks: 'children' | 'token' | 'tokenStatus' | 'database' | 'pods' | 'nothing';
}
