import type { Finding as FindingOf } from '../../runtime/finding.ts';
import { certificateReasons } from '../pki/condition.ts';
import { remnantReasons } from '../retention/remnants.ts';
import { ownerReasons, volumeReasons } from '../retention/risks.ts';
import { dnsReasons } from '../workload/networking/dns.ts';
import { quantityReasons } from '../workload/sizing/setting-warnings.ts';
import { exposureReasons } from './exposure.ts';
import { hibernationReasons } from './hibernation.ts';
import { issuerReasons } from './issuers.ts';

/** Reasons of an HsmSigner's conditions and events. Each reason needs a runbook (docs/runbooks/<reason>.md). */
export const reasons = {
  ...hibernationReasons,
  Usable: 'Usable',

  ConsortiumNotFound: 'ConsortiumNotFound',
  OrganizationUnknown: 'OrganizationUnknown',
  OrganizationNotHosted: 'OrganizationNotHosted',
  NamespaceMismatch: 'NamespaceMismatch',
  EnvironmentMismatch: 'EnvironmentMismatch',
  /** The Consortium's controller has not prepared the namespace yet. */
  OrganizationNotPrepared: 'OrganizationNotPrepared',

  /** Applies only to a signer with its own gateway pods. */
  GenesisNotReady: 'GenesisNotReady',
  ...issuerReasons,
  ...exposureReasons,
  NoNode: 'NoNode',
  HostNotServing: 'HostNotServing',
  /** Condition NamespaceHealthy: the Consortium reports a problem of the signer's organization. */
  TenantDegraded: 'TenantDegraded',
  SignersStarting: 'SignersStarting',
  SignersFailing: 'SignersFailing',
  SignersServing: 'SignersServing',
  /** The spec names no image and the operator has no default. */
  ImageMissing: 'ImageMissing',
  /** The Secret of `passwordSecretRef` or its key is missing. */
  DatabaseCredentialsNotFound: 'DatabaseCredentialsNotFound',

  PinSecretNotFound: 'PinSecretNotFound',
  PinSecretInvalid: 'PinSecretInvalid',
  /** A PIN or token was created and has since disappeared. */
  KeyLost: 'KeyLost',
  TokenInvalid: 'TokenInvalid',
  /** The Secret contains a token with a different label. */
  TokenMismatch: 'TokenMismatch',
  /** The token refused a PIN from the Secret. */
  PinRefused: 'PinRefused',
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
  /** Condition KeysExportable. */
  KeysExportable: 'KeysExportable',
  KeysNotExportable: 'KeysNotExportable',
  ApiServerUnknown: 'ApiServerUnknown',
  TokenPending: 'TokenPending',
  TokenJobFailed: 'TokenJobFailed',
  TokenPresent: 'TokenPresent',

  ...certificateReasons,
  ...dnsReasons,
  /** No gateway responds, so condition DnsReachable is Unknown. */
  NotObserved: 'NotObserved',
  DatabaseStarting: 'DatabaseStarting',
  DatabaseFailing: 'DatabaseFailing',
  DatabaseRunning: 'DatabaseRunning',
  /** The gateways find an empty database, or one that is not the signer's. */
  DatabaseMissing: 'DatabaseMissing',
  DatabaseClosed: 'DatabaseClosed',
  DatabaseLoading: 'DatabaseLoading',

  PoliciesLoaded: 'PoliciesLoaded',
  /** At least one gateway has not loaded the policies in the spec yet. */
  PoliciesPending: 'PoliciesPending',
  PoliciesInvalid: 'PoliciesInvalid',
  /** The database refuses the writes of a gateway whose version is below its minimum. */
  GatewayOutdated: 'GatewayOutdated',
  /** A policy limits functions or tokens, but its users have another way to move tokens. */
  PolicyBypassPossible: 'PolicyBypassPossible',
  /** An administrator has stopped all signing for users with an account. */
  AccountFrozen: 'AccountFrozen',
  /** An account's transaction has not been mined for three minutes. */
  TransactionStuck: 'TransactionStuck',

  ChangesConfirmed: 'ChangesConfirmed',
  /** A change waits for the administrator quorum. */
  ChangesPending: 'ChangesPending',
  DatabaseNotAccepted: 'DatabaseNotAccepted',
  /** One person has asked to turn off the administrator quorum. */
  RecoveryRequested: 'RecoveryRequested',

  /** Events only. */
  TokenMade: 'TokenMade',
  TokenReplaced: 'TokenReplaced',
  /** The cluster refused to expand the volume. */
  VolumeNotGrown: 'VolumeNotGrown',
  ...volumeReasons,
  ...ownerReasons,
  ...remnantReasons,
  ...quantityReasons,
} as const;

export type Reason = (typeof reasons)[keyof typeof reasons];

/**
 * Blocks all children, or only those of the token, the database or the gateway pods. `tokenStatus` lets the token Job
 * run, but keeps the Secret's content out of the status.
 */
export type Finding = FindingOf<Reason, 'children' | 'token' | 'tokenStatus' | 'database' | 'pods' | 'nothing'>;
