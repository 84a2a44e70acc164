/** What an alert is made of. */

export interface Alert {
  readonly name: string;
  readonly severity: 'critical' | 'warning';
  readonly group: 'consensus' | 'network' | 'privacy' | 'signer' | 'operator' | 'ledger';
  /** PromQL. */
  readonly expr: string;
  /** How long it must hold. */
  readonly for: string;
  /** Names the node or member; labels in Prometheus' template language. */
  readonly summary: string;
  /** What it means: first paragraph of its page. */
  readonly means: string;
  /** Queries or commands that show more. */
  readonly see: readonly string[];
  readonly todo: string;
}

/** The node that it is about. */
export const node = '{{ $labels.node }} of {{ $labels.organization }}';
