/** The definition of an alert and its runbook. */

export interface Alert {
  readonly name: string;
  readonly severity: 'critical' | 'warning';
  readonly group: 'consensus' | 'network' | 'privacy' | 'signer' | 'operator' | 'ledger';
  /** PromQL. */
  readonly expr: string;
  /** How long the expression must match before the alert fires. */
  readonly for: string;
  /** Prometheus template that names the affected node or member. */
  readonly summary: string;
  /** The alert's description, and the first paragraph of its runbook. */
  readonly description: string;
  /** Diagnostic queries and commands. */
  readonly diagnostics: readonly string[];
  readonly remediation: string;
}

/** Template that names the affected node. */
export const node = '{{ $labels.node }} of {{ $labels.organization }}';
