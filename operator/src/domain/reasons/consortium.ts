import type { NewCondition } from '../../runtime/conditions.ts';
import type { Finding as FindingOf } from '../../runtime/finding.ts';
import { ownerReasons } from '../retention/risks.ts';
import { hibernationReasons } from './hibernation.ts';
import { transitionReasons } from './transitions.ts';
import { votingReasons } from './voting.ts';

/** Reasons of a Consortium's conditions and events. Each reason needs a runbook (docs/runbooks/<reason>.md). */
export const reasons = {
  ...hibernationReasons,
  /** Validators in other clusters would lose their quorum. */
  HibernationRefused: 'HibernationRefused',
  HibernationNeedsConfirmation: 'HibernationNeedsConfirmation',
  Running: 'Running',
  Suspended: 'Suspended',
  /** The API server refused a request, or one of the operator's Secrets is damaged. The operator retries. */
  ReconcileFailed: 'ReconcileFailed',

  /** The namespace belongs to another Consortium or to another organization. */
  NamespaceConflict: 'NamespaceConflict',
  /** The namespace exists but lacks the label that assigns it to this organization. */
  NamespaceNotOurs: 'NamespaceNotOurs',
  NamespaceTerminating: 'NamespaceTerminating',
  NamespacesPrepared: 'NamespacesPrepared',

  /** A key, CA or genesis was created and has since disappeared. */
  KeyLost: 'KeyLost',
  ...ownerReasons,
  /** A node key differs from the key that the network knows. */
  KeyMismatch: 'KeyMismatch',
  KeyInvalid: 'KeyInvalid',
  /** The user must supply the validator keys of an imported network. */
  KeyRequired: 'KeyRequired',
  AuthorityInvalid: 'AuthorityInvalid',

  /** The ConfigMap with the genesis to import is missing or unreadable. */
  GenesisSourceNotFound: 'GenesisSourceNotFound',
  GenesisInvalid: 'GenesisInvalid',
  /** Condition GenesisSourceMatches: the source changed after a node had started. */
  GenesisSourceChanged: 'GenesisSourceChanged',
  /** Two different genesis documents were found. */
  GenesisConflict: 'GenesisConflict',
  ChainIdMismatch: 'ChainIdMismatch',
  ConsensusMismatch: 'ConsensusMismatch',
  /** The network uses neither QBFT nor IBFT. */
  ConsensusUnsupported: 'ConsensusUnsupported',
  /** Peer discovery is not supported: nodes use static peer lists. */
  DiscoveryUnsupported: 'DiscoveryUnsupported',
  GenesisPending: 'GenesisPending',
  GenesisStored: 'GenesisStored',
  /** An imported genesis has risky settings. It is used unchanged. */
  GenesisRisky: 'GenesisRisky',

  /** A Service has no address yet. */
  AddressPending: 'AddressPending',
  ValidatorsNotReady: 'ValidatorsNotReady',
  /** A QuorumNode is in the chain's validator set, and `spec.validators` omits it. */
  ValidatorUndeclared: 'ValidatorUndeclared',
  /** The spec declares a network ID other than the one on which the nodes receive blocks. */
  NetworkIdMismatch: 'NetworkIdMismatch',

  CertificatesValid: 'CertificatesValid',
  CertificateExpiring: 'CertificateExpiring',
  CertificateExpired: 'CertificateExpired',
  /** The CA certificate of an organization in another cluster cannot be parsed. */
  CertificateInvalid: 'CertificateInvalid',
  CertificatesPending: 'CertificatesPending',
  AuthorityRotating: 'AuthorityRotating',
  /** cert-manager has not provided the CA of its certificates yet, or is unusable. */
  IssuerNotReady: 'IssuerNotReady',
  /** Several organizations would share one CA. */
  AuthorityShared: 'AuthorityShared',

  /** Condition TenantsHealthy. `status.organizations[].problem` has each tenant's own reason. */
  TenantDegraded: 'TenantDegraded',
  /** A rotation went on without a tenant whose ConfigMap could not be updated. */
  TenantLeftBehind: 'TenantLeftBehind',
  /** Condition DeparturesComplete, and an event when a new organization inherits consent or data. */
  OrganizationRemains: 'OrganizationRemains',

  /** Condition ChainProgressing. */
  BlocksArrive: 'BlocksArrive',
  /** The chain has halted because too few validators are running. */
  ValidatorsMissing: 'ValidatorsMissing',
  /** The chain has halted because its validators are not connected. */
  ValidatorsDisconnected: 'ValidatorsDisconnected',
  /** The chain has halted although a quorum is running and connected. */
  ChainHalted: 'ChainHalted',
  /** The chain is still halted after all validators were restarted. */
  HaltPersists: 'HaltPersists',

  /** Condition TransitionReady. */
  ...transitionReasons,

  /** Condition ValidatorsAgreed and its events. */
  ...votingReasons,

  /** Condition AttestationsCurrent. */
  AttestationsCurrent: 'AttestationsCurrent',
  AttestationEnding: 'AttestationEnding',
  AttestationExpired: 'AttestationExpired',

  /** Condition BreakGlass and its events. */
  BreakGlassOpened: 'BreakGlassOpened',
  BreakGlassUsed: 'BreakGlassUsed',
  BreakGlassEnded: 'BreakGlassEnded',
  BreakGlassRefused: 'BreakGlassRefused',

  /** Events only. */
  RecoveryRestart: 'RecoveryRestart',
  NamespaceCreated: 'NamespaceCreated',
  NamespaceAdopted: 'NamespaceAdopted',
  AuthorityCreated: 'AuthorityCreated',
  AuthorityRotationBegun: 'AuthorityRotationBegun',
  AuthoritySwitched: 'AuthoritySwitched',
  AuthorityRotationFinished: 'AuthorityRotationFinished',
  NodeKeyCreated: 'NodeKeyCreated',
  GenesisCreated: 'GenesisCreated',
  GenesisRestored: 'GenesisRestored',
} as const;

export type Reason = (typeof reasons)[keyof typeof reasons];

/** The scope also selects the condition that reports the finding. */
export type Finding = FindingOf<Reason, 'namespaces' | 'certificates' | 'genesis' | 'nodes'>;

export type DomainCondition = Omit<NewCondition, 'observedGeneration'>;

/** Consortium condition that is absent until the chain has halted once. */
export const PROGRESS_CONDITION = 'ChainProgressing';

/** Consortium reasons that concern the chain's progress. */
export const haltReasons = {
  BlocksArrive: reasons.BlocksArrive,
  ValidatorsMissing: reasons.ValidatorsMissing,
  ValidatorsDisconnected: reasons.ValidatorsDisconnected,
  ChainHalted: reasons.ChainHalted,
  HaltPersists: reasons.HaltPersists,
  RecoveryRestart: reasons.RecoveryRestart,
} as const;
