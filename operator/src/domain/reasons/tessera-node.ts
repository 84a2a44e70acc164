import { certificateReasons } from '../pki/condition.ts';
import { remnantReasons } from '../retention/remnants.ts';
import { ownerReasons, volumeReasons } from '../retention/risks.ts';
import { dnsReasons } from '../workload/networking/dns.ts';
import { serviceReasons } from '../workload/networking/external-service.ts';
import { quantityReasons } from '../workload/sizing/setting-warnings.ts';
import { hibernationReasons } from './hibernation.ts';

/** Reasons of a TesseraNode's conditions and events. Each reason needs a runbook. */
export const reasons = {
  ...hibernationReasons,
  Serving: 'Serving',

  ConsortiumNotFound: 'ConsortiumNotFound',
  OrganizationUnknown: 'OrganizationUnknown',
  OrganizationNotHosted: 'OrganizationNotHosted',
  OrganizationIsTenant: 'OrganizationIsTenant',
  NamespaceMismatch: 'NamespaceMismatch',
  EnvironmentMismatch: 'EnvironmentMismatch',
  /** The Consortium's namespace or CAs do not exist yet. */
  OrganizationNotPrepared: 'OrganizationNotPrepared',
  /** The member directory does not list every Tessera of this cluster yet. */
  DirectoryNotReady: 'DirectoryNotReady',
  /** The imported genesis, which enables or disables privacy enhancements, has not been read yet. */
  GenesisNotReady: 'GenesisNotReady',
  ...certificateReasons,
  ...dnsReasons,
  ...serviceReasons,
  /** The CA of the nodes that use this Tessera is being rotated. */
  AuthorityRotating: 'AuthorityRotating',
  ImageMissing: 'ImageMissing',
  /** The address for Tesseras outside the cluster is not known yet. */
  ExposurePending: 'ExposurePending',
  ExposureInvalid: 'ExposureInvalid',
  /** A key's Secret does not exist, and the spec does not ask to generate it. */
  KeyNotFound: 'KeyNotFound',
  KeyInvalid: 'KeyInvalid',
  /** A key was created and has since disappeared. */
  KeyLost: 'KeyLost',
  KeySourceUnsupported: 'KeySourceUnsupported',
  /** A key that has been used was removed from `spec.keys`. */
  KeyRemoved: 'KeyRemoved',
  /** A new key was created, on request or on schedule. */
  KeyRotated: 'KeyRotated',
  /** A requested key rotation cannot be carried out. */
  KeyNotRotated: 'KeyNotRotated',
  /** All keys exist, and the running Tessera has loaded them. */
  KeysPresent: 'KeysPresent',
  KeysNotLoaded: 'KeysNotLoaded',
  VaultCredentialsNotFound: 'VaultCredentialsNotFound',
  SignerNotFound: 'SignerNotFound',
  SignerMismatch: 'SignerMismatch',
  /** The signer's token has no sealing key yet. */
  SealingKeyNotReady: 'SealingKeyNotReady',
  /** The Consortium declares no Tessera namespace for the organization. */
  SegmentNotDeclared: 'SegmentNotDeclared',
  /** A TesseraNode in the organization's other namespace has the same name. */
  NameTaken: 'NameTaken',
  DatabaseCredentialsNotFound: 'DatabaseCredentialsNotFound',
  /** The first start waits for the backup of `spec.database.restore`. */
  DatabaseLoading: 'DatabaseLoading',
  /** The database is empty or another one, so Tessera serves no node. */
  DatabaseMissing: 'DatabaseMissing',
  DatabaseReachable: 'DatabaseReachable',
  DatabaseUnreachable: 'DatabaseUnreachable',
  /** Existing payloads are served, but new ones cannot be stored. */
  DatabaseNotWritable: 'DatabaseNotWritable',
  PeersReachable: 'PeersReachable',
  PeersUnreachable: 'PeersUnreachable',
  /** This Tessera has no peers. */
  OnlyManager: 'OnlyManager',
  VersionSupported: 'VersionSupported',
  VersionUnsupported: 'VersionUnsupported',
  /** No Tessera sidecar has responded yet. */
  NotObserved: 'NotObserved',

  PodStarting: 'PodStarting',
  PodUnschedulable: 'PodUnschedulable',
  ContainerFailing: 'ContainerFailing',
  RolloutWaiting: 'RolloutWaiting',
  RolloutUnderway: 'RolloutUnderway',
  /** The cluster refused to expand the volume. */
  VolumeNotGrown: 'VolumeNotGrown',
  ...volumeReasons,
  ...ownerReasons,
  ...remnantReasons,
  ...quantityReasons,
} as const;

export type Reason = (typeof reasons)[keyof typeof reasons];
