/** Why a backup failed, as the operator's condition says it. */
export type FailureReason =
  | 'DestinationUnreachable'
  | 'DestinationRefused'
  | 'DestinationFull'
  | 'SourceUnreadable'
  | 'RestoreFailed'
  | 'BackupFailed';

/** A failure whose message names what failed and what to do, without secrets. */
export class BackupError extends Error {
  override name = 'BackupError';
  readonly reason: FailureReason;

  constructor(reason: FailureReason, message: string, options?: ErrorOptions) {
    super(message, options);
    this.reason = reason;
  }
}

/** The credentials are valid but lack a permission. Without permission to list, S3 answers so for a missing key too. */
export class AccessDeniedError extends BackupError {
  constructor(message: string) {
    super('DestinationRefused', message);
  }
}

/** For `catch`: undefined if access was denied; any other error is rethrown. */
export function ignoreDenied(error: unknown): undefined {
  if (!(error instanceof AccessDeniedError)) throw error;
}

/** A database is tried in memory, of which there is too little: that is no fault of the backup. */
export function noRoom(what: string): BackupError {
  return new BackupError(
    'BackupFailed',
    `the restore test could not run: ${what} does not fit in memory; raise spec.resources.limits.memory`,
  );
}

/** What a container says when it ends, in its termination message; 4096 bytes at most. */
export type Outcome =
  | { readonly ok: false; readonly reason: FailureReason; readonly message: string }
  | {
      readonly ok: true;
      readonly backup: {
        readonly name: string;
        readonly time: string;
        readonly size: number;
        readonly sha256: string;
        readonly verified: boolean;
        readonly restoreTriedAt?: string;
        /** What of it no restore could try, and why. */
        readonly untried?: string;
        readonly contents: readonly string[];
      };
      readonly kept: readonly { readonly name: string; readonly verified: boolean }[];
      /** How many backups the destination holds, if `kept` names only the newest. */
      readonly keptCount?: number;
      /** Why retention was not applied in full. The backup itself is good. */
      readonly retentionFailure?: string;
      /** VolumeSnapshots of backups that retention has deleted. */
      readonly snapshots?: readonly string[];
    };
