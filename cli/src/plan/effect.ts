/** The sections of a plan with their titles, worst first. */
export const SECTIONS = {
  irreversible: 'Cannot be undone or loses data',
  refused: 'Will be refused or will stall',
  validators: 'Validators and transitions',
  restarts: 'Restarts, in order',
  permissions: 'Permissions',
  pruned: 'Removed resources',
} as const;

/** One consequence of applying the manifests. */
export interface Effect {
  readonly section: keyof typeof SECTIONS;
  /** The worst severity decides the plan's outcome. */
  readonly severity: 'Error' | 'Danger' | 'Info';
  /** The reason that the operator or the API server will give, if there is one. */
  readonly reason: string;
  /** Such as `QuorumNode demo-alpha/member`. Absent if the document is not a resource. */
  readonly resource?: string | undefined;
  readonly message: string;
  readonly remedy?: string | undefined;
  /** The manifest's `file:line`. */
  readonly source?: string | undefined;
  /** Figures and names of the message, for programs. */
  readonly details?: object;
}

export interface Change {
  readonly action: 'create' | 'update' | 'delete';
  readonly resource: string;
  /** Only for an update. */
  readonly fields: readonly string[];
}

export interface Plan {
  readonly outcome: 'NoChange' | 'Safe' | 'Dangerous' | 'Error';
  readonly changes: readonly Change[];
  /** By section, and within a section by severity, except that restarts are in their order. */
  readonly effects: readonly Effect[];
  /** Sentences about what the plan could not know. */
  readonly unknown: readonly string[];
}

/** Joins names, and counts those past the first few. */
export function listed(names: readonly string[], most = 6): string {
  return names.slice(0, most).join(', ') + (names.length > most ? ` and ${names.length - most} more` : '');
}
