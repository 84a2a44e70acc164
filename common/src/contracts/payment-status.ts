/** How the plugin and the page read the outcome of a payment from the REST API. */

interface Payment {
  readonly state: string;
  readonly outcome?: string;
  readonly receipt?: { readonly status: string };
  readonly token?: string;
  readonly amount?: string;
  readonly operation?: string;
}

/**
 * A successful receipt proves only a payment of the native coin, because a token can refuse without reverting.
 * A transaction that is no payment is `executed`.
 */
export function statusOf({ state, outcome, receipt, token, amount, operation }: Payment): string {
  if (state !== 'mined' && outcome === undefined) return state;
  if (outcome === 'moved' && operation === 'mint') return 'minted';
  if (outcome !== undefined) return outcome === 'moved' ? 'paid' : outcome;
  if (receipt?.status === 'reverted') return 'reverted';
  if (receipt === undefined || token !== undefined) return 'unknown';
  return amount === undefined ? 'executed' : 'paid';
}

/** Reasons that describe the payment itself, and so also settle an earlier attempt. */
export const FINAL_REASONS: readonly string[] = ['reverted', 'not_moved', 'approval_closed', 'cancelled'];

/** The value of the header Idempotency-Key: 1 to 200 visible ASCII characters. */
export const IDEMPOTENCY_KEY: RegExp = /^[!-~]{1,200}$/;
