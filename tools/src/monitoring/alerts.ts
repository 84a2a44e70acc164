/** The one source of all alerts: rule files, their runbook pages and docs/alerts.md are generated from it. */
import type { Alert } from './alerts/alert.ts';
import { chainAlerts } from './alerts/chain.ts';
import { operatorAlerts } from './alerts/operator.ts';
import { signerAlerts } from './alerts/signer.ts';

const where = 'consortium {{ $labels.consortium }}';

export const alerts: readonly Alert[] = [...chainAlerts, ...signerAlerts, ...operatorAlerts];

/** Texts have the consortium's label in place of `%WHERE%`. */
export function expanded(text: string): string {
  return text.replaceAll('%WHERE%', where);
}
