export type FailureReason =
  | 'DestinationUnreachable'
  | 'DestinationRefused'
  | 'DestinationFull'
  | 'SourceUnreadable'
  | 'RestoreFailed'
  | 'BackupFailed';

/** A backup failure. The message gives the cause and the remedy, and contains no secrets. */
export class BackupError extends Error {
  override name = 'BackupError';
  readonly reason: FailureReason;

  constructor(reason: FailureReason, message: string, options?: ErrorOptions) {
    super(message, options);
    this.reason = reason;
  }
}

/** The credentials lack a permission. Without permission to list, S3 also returns this for a missing key. */
export class AccessDeniedError extends BackupError {
  constructor(message: string) {
    super('DestinationRefused', message);
  }
}

export function ignoreDenied(error: unknown): undefined {
  if (!(error instanceof AccessDeniedError)) throw error;
}

/** Error for a database that does not fit in the restore test's memory. It does not mean that the backup is damaged. */
export function outOfMemory(description: string): BackupError {
  return new BackupError(
    'BackupFailed',
    `the restore test could not run: ${description} does not fit in memory; raise spec.resources.limits.memory`,
  );
}

/** Termination message of a backup container. At most 4096 bytes. */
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
        /** Contents that the restore test could not check, and why. */
        readonly untried?: string;
        readonly contents: readonly string[];
      };
      readonly kept: readonly { readonly name: string; readonly verified: boolean }[];
      /** Number of backups at the destination, if `kept` lists only the newest. */
      readonly keptCount?: number;
      /** Reason why retention was not fully applied. The backup itself succeeded. */
      readonly retentionFailure?: string;
      /** VolumeSnapshots of backups that retention has deleted. */
      readonly snapshots?: readonly string[];
    };

/** Termination message of the container that loads a signer's database. */
export type LoadOutcome =
  | Extract<Outcome, { ok: false }>
  | { readonly ok: true; readonly backup: { readonly name: string; readonly time: string } };
