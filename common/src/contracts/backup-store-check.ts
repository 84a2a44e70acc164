export interface StoredBackup {
  readonly name: string;
  /** RFC 3339. */
  readonly time: string;
  /** Whether a restore test covered all of the contents. */
  readonly verified: boolean;
  readonly contents: readonly string[];
}

export interface StoreFindings {
  /** The newest backup that passed a restore test or needs none. If there is no such backup, the newest one. */
  readonly newest?: StoredBackup;
  /** Names of newer backups with a missing file or a file of the wrong size. */
  readonly damaged: readonly string[];
}

/** Termination message of the Job that checks the backup destination. */
export type StoreCheckResult = StoreFindings | { readonly error: string };
