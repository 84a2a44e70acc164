/** Every reason that a QuorumBackup's conditions and events use. Closed: a new one needs a runbook. */
export const reasons = {
  /** The last backup is there, young enough and proved. */
  BackupCurrent: 'BackupCurrent',
  BackupPending: 'BackupPending',
  BackupRunning: 'BackupRunning',
  BackupSuspended: 'BackupSuspended',
  /** The last good one is older than the schedule allows. */
  BackupTooOld: 'BackupTooOld',
  /** The last good one was not found whole at its destination. */
  BackupLost: 'BackupLost',
  /** A restore is not tried, by the resource's own wish. */
  BackupUnproved: 'BackupUnproved',
  BackupFailed: 'BackupFailed',
  RestoreFailed: 'RestoreFailed',
  /** The last backup is good, but old ones could not be listed or deleted. */
  RetentionFailed: 'RetentionFailed',
  DestinationNotFound: 'DestinationNotFound',
  DestinationUnreachable: 'DestinationUnreachable',
  DestinationRefused: 'DestinationRefused',
  DestinationFull: 'DestinationFull',
  /** A Secret, ConfigMap or node that is to be backed up is not there. */
  SourceNotFound: 'SourceNotFound',
  SourceUnreadable: 'SourceUnreadable',
  SnapshotNotReady: 'SnapshotNotReady',
  /** The node whose chain data is to be copied is not stopped yet, or must not be. */
  ChainCopyNotReady: 'ChainCopyNotReady',
  ScheduleInvalid: 'ScheduleInvalid',

  ConsortiumNotFound: 'ConsortiumNotFound',
  OrganizationUnknown: 'OrganizationUnknown',
  OrganizationNotHosted: 'OrganizationNotHosted',
  NamespaceMismatch: 'NamespaceMismatch',
  EnvironmentMismatch: 'EnvironmentMismatch',
  OrganizationNotPrepared: 'OrganizationNotPrepared',
  CertificateNotReady: 'CertificateNotReady',
} as const;

export type Reason = (typeof reasons)[keyof typeof reasons];
