import { volumeReasons } from '../retention/risks.ts';
import { quantityReasons } from '../workload/sizing/setting-warnings.ts';
import { hibernationReasons } from './hibernation.ts';

/** Reasons of a QuorumBackup's conditions and events. Each reason needs a runbook. */
export const reasons = {
  ...hibernationReasons,
  /** The latest backup exists, is recent enough and passed its restore test. */
  BackupCurrent: 'BackupCurrent',
  BackupPending: 'BackupPending',
  BackupRunning: 'BackupRunning',
  BackupSuspended: 'BackupSuspended',
  /** A backup now would be incomplete, and could replace the backup that a restore or a move needs. */
  BackupHeld: 'BackupHeld',
  /** The reasons of condition DatabaseLoaded. */
  BackupLoading: 'BackupLoading',
  BackupLoaded: 'BackupLoaded',
  BackupLoadFailed: 'BackupLoadFailed',
  /** The latest successful backup is older than the schedule allows. */
  BackupTooOld: 'BackupTooOld',
  /** The latest successful backup is missing or incomplete at its destination. */
  BackupLost: 'BackupLost',
  /** The spec disables restore tests. */
  BackupUnproved: 'BackupUnproved',
  BackupFailed: 'BackupFailed',
  RestoreFailed: 'RestoreFailed',
  /** The latest backup succeeded, but old backups could not be listed or deleted. */
  RetentionFailed: 'RetentionFailed',
  DestinationNotFound: 'DestinationNotFound',
  DestinationUnreachable: 'DestinationUnreachable',
  DestinationRefused: 'DestinationRefused',
  DestinationFull: 'DestinationFull',
  /** A Secret, ConfigMap or node to back up does not exist. */
  SourceNotFound: 'SourceNotFound',
  SourceUnreadable: 'SourceUnreadable',
  SnapshotNotReady: 'SnapshotNotReady',
  /** The node whose chain data is to be copied has not stopped yet, or must not be stopped. */
  ChainCopyNotReady: 'ChainCopyNotReady',
  ScheduleInvalid: 'ScheduleInvalid',
  RecipientInvalid: 'RecipientInvalid',
  ...volumeReasons,
  ...quantityReasons,

  ConsortiumNotFound: 'ConsortiumNotFound',
  OrganizationUnknown: 'OrganizationUnknown',
  OrganizationNotHosted: 'OrganizationNotHosted',
  NamespaceMismatch: 'NamespaceMismatch',
  EnvironmentMismatch: 'EnvironmentMismatch',
  OrganizationNotPrepared: 'OrganizationNotPrepared',
  CertificateNotReady: 'CertificateNotReady',
} as const;

export type Reason = (typeof reasons)[keyof typeof reasons];
