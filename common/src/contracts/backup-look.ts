export interface StoredBackup {
  readonly name: string;
  /** RFC 3339. */
  readonly time: string;
  /** All of it was restored in a trial. */
  readonly verified: boolean;
  readonly contents: readonly string[];
}

export interface StoreFindings {
  /** The newest that a trial has restored, or for which none is made; while there is none of these, the newest. */
  readonly newest?: StoredBackup;
  /** Names of newer ones that lack a file, or have one of another size than was written. */
  readonly damaged: readonly string[];
}

/** What a look says when it ends. */
export type LastLook = StoreFindings | { readonly error: string };
