import { certificateReasons } from '../pki/condition.ts';
import { remnantReasons } from '../retention/remnants.ts';
import { ownerReasons, volumeReasons } from '../retention/risks.ts';
import { dnsReasons } from '../workload/networking/dns.ts';
import { quantityReasons } from '../workload/sizing/setting-warnings.ts';
import { exposureReasons } from './exposure.ts';
import { hibernationReasons } from './hibernation.ts';
import { issuerReasons } from './issuers.ts';
import { sealingHoldReasons } from './sealing-hold.ts';

/**
 * Reasons of a QuorumNode's conditions and events. Each reason needs a runbook. Waiting reasons resolve by themselves,
 * and stalled reasons need user action.
 */
export const reasons = {
  ...hibernationReasons,
  Serving: 'Serving',

  ConsortiumNotFound: 'ConsortiumNotFound',
  OrganizationUnknown: 'OrganizationUnknown',
  OrganizationNotHosted: 'OrganizationNotHosted',
  OrganizationIsTenant: 'OrganizationIsTenant',
  NamespaceMismatch: 'NamespaceMismatch',
  EnvironmentMismatch: 'EnvironmentMismatch',
  /** The Consortium declares the node a validator, but the node has role Member and must not seal. */
  RoleMismatch: 'RoleMismatch',
  /** The Consortium's namespace, CA or genesis does not exist yet. */
  OrganizationNotPrepared: 'OrganizationNotPrepared',
  GenesisNotReady: 'GenesisNotReady',
  /** The imported genesis has a Fatal verdict. */
  GenesisInvalid: 'GenesisInvalid',
  /** The chain data to adopt is being verified. */
  DataUnderProof: 'DataUnderProof',
  /** Another process is using the chain data to adopt. */
  DataInUse: 'DataInUse',
  /** The chain data is unreadable or belongs to another network. */
  DataRefused: 'DataRefused',
  /** The chain data belongs to this network and was adopted. */
  DataAdopted: 'DataAdopted',
  KeyRequired: 'KeyRequired',
  /** The member directory does not list this node yet. */
  DirectoryNotReady: 'DirectoryNotReady',
  NodeKeyNotReady: 'NodeKeyNotReady',
  KeyInvalid: 'KeyInvalid',
  /** The node key was created and has since disappeared. */
  KeyLost: 'KeyLost',
  ...certificateReasons,
  ...dnsReasons,
  ...volumeReasons,
  ...ownerReasons,
  ...remnantReasons,
  ...sealingHoldReasons,
  ...exposureReasons,
  SignerNotFound: 'SignerNotFound',
  /** The signer's token or accounts are not known yet. */
  SignerNotReady: 'SignerNotReady',
  /** The signer belongs to another organization, or cannot be used this way. */
  SignerMismatch: 'SignerMismatch',
  TesseraNotFound: 'TesseraNotFound',
  TesseraNotReady: 'TesseraNotReady',
  TesseraMismatch: 'TesseraMismatch',
  /** The spec names no image and the operator has no default. */
  ImageMissing: 'ImageMissing',
  ExposureInvalid: 'ExposureInvalid',
  ...issuerReasons,

  PodStarting: 'PodStarting',
  PodUnschedulable: 'PodUnschedulable',
  /** A container is in a crash loop. */
  ContainerFailing: 'ContainerFailing',
  /** geth exited because Tessera was unavailable (exit code 112). */
  TransactionManagerLost: 'TransactionManagerLost',
  /** The pod is running, but its gateway does not respond. */
  DoorUnreachable: 'DoorUnreachable',
  /** The gateway responds, but the operator cannot parse its status. */
  StatusUnreadable: 'StatusUnreadable',
  NodeUnreachable: 'NodeUnreachable',
  NoPeers: 'NoPeers',
  /** geth runs with a network ID other than the one on which the other nodes receive blocks. */
  NetworkIdMismatch: 'NetworkIdMismatch',
  /** The chain is at block 0, and too few validators of its genesis are still declared to seal block 1. */
  GenesisValidatorsAbsent: 'GenesisValidatorsAbsent',
  /** The latest block is too old: the chain has halted, or the node is cut off from it. */
  BlocksStale: 'BlocksStale',
  /** The pod has an outdated template and waits for its turn to restart. */
  RolloutWaiting: 'RolloutWaiting',
  RolloutUnderway: 'RolloutUnderway',
  RolloutPaused: 'RolloutPaused',
  /** The pod fails to start with its newest configuration. */
  RolloutFailed: 'RolloutFailed',
  /** The pod failed to start with its newest configuration and runs the previous one. */
  RolledBack: 'RolledBack',
  /** geth exited without flushing its state to disk. */
  UngracefulStop: 'UngracefulStop',
  /** After an unclean shutdown, the node has fewer blocks than before. */
  HeadLost: 'HeadLost',
  /** After an unclean shutdown, the node has a block that differs from the other nodes'. */
  HeadDiffers: 'HeadDiffers',
  /** The node's blocks have not been verified since an unclean shutdown. */
  HeadUnverified: 'HeadUnverified',
  /** The cluster refused to expand the volume. */
  VolumeNotGrown: 'VolumeNotGrown',
  ...quantityReasons,
  GethFlagUnknown: 'GethFlagUnknown',
  TenantNotServed: 'TenantNotServed',
  Suspended: 'Suspended',

  /** The node is deleted and is being voted out of the validator set. */
  VotingOut: 'VotingOut',
  VotedOut: 'VotedOut',
  /** The node is deleted, but another validator is being voted out first. */
  RemovalWaiting: 'RemovalWaiting',
  /** The node is deleted, but fewer than four validators would remain. */
  RemovalNeedsConfirmation: 'RemovalNeedsConfirmation',
  /** The node is deleted, but the remaining sealing validators would not form a quorum. */
  RemovalWouldHalt: 'RemovalWouldHalt',
  /** Fewer than half of the validators have voted. */
  VotesMissing: 'VotesMissing',
  /** No validator responds, so no vote can be cast. */
  VotersUnreachable: 'VotersUnreachable',
  /** The node was deleted and needed no vote. */
  RemovalWithoutVote: 'RemovalWithoutVote',
  /** The node was deleted without a vote at the user's request. */
  RemovedWithoutVote: 'RemovedWithoutVote',
  /** The node is declared a validator and is being voted in. */
  VotingIn: 'VotingIn',
  SelectedByContract: 'SelectedByContract',
  /** The node is declared a validator, but the chain would still have fewer than four validators with it. */
  JoiningNeedsConfirmation: 'JoiningNeedsConfirmation',
  VotedIn: 'VotedIn',

  /** Peers offer newer blocks, and geth rejects them. */
  BlocksRejected: 'BlocksRejected',

  /** geth does not enforce the permission contracts yet. */
  PermissioningPending: 'PermissioningPending',
  /** A volume holds a permission configuration that the Consortium lacks. */
  PermissioningUndeclared: 'PermissioningUndeclared',
  /** Peers refuse the node, because of a ban or the permission contracts. */
  NodeNotPermitted: 'NodeNotPermitted',
  ContractsEnforced: 'ContractsEnforced',

  /** Reasons of the conditions other than Ready. */
  Connected: 'Connected',
  InSet: 'InSet',
  NotInSet: 'NotInSet',
  RecentBlocks: 'RecentBlocks',
  Reachable: 'Reachable',
  NotObserved: 'NotObserved',
  NotProposing: 'NotProposing',
  ConfigurationMatches: 'ConfigurationMatches',
  /** The node runs with settings that differ from the genesis. */
  ConfigurationDiffers: 'ConfigurationDiffers',
  BlocksFinal: 'BlocksFinal',
  /** Final blocks were replaced. */
  ChainReorganized: 'ChainReorganized',
  PeersKnown: 'PeersKnown',
  /** A connected peer is not in the member directory. */
  PeerUnknown: 'PeerUnknown',
} as const;

export type Reason = (typeof reasons)[keyof typeof reasons];
