/** Second JSON-RPC path (HTTP POST and WebSocket), in geth's format (ADR 0038). */
export const GETH_PATH = '/geth';

/** Path of the payments page, at the gateway and below the proxy's URL. It is also the OIDC redirect URI. */
export const PAGE_PATH = '/page/';

/** Formats a gateway error for GETH_PATH, where `error.data` cannot carry the reason and the action. */
export function messageWithAdvice(message: string, { reason, action }: { reason: string; action: string }): string {
  return `${message.replace(/\.$/, '')}. ${action.replace(/\.$/, '')}. [${reason}]`;
}

/** Extracts the gateway's `reason` from a JSON-RPC error. Undefined for a node's own error at GETH_PATH. */
export function reasonOf(error: { code?: unknown; message?: unknown; data?: unknown }): string | undefined {
  const reason = (error.data as { reason?: unknown } | null | undefined)?.reason;
  if (typeof reason === 'string') return reason;
  // A contract controls its revert text, and must not be able to imitate a gateway error.
  if (typeof error.message !== 'string' || error.code === 3) return undefined;
  return /\. \[([a-z_]+)\]$/.exec(error.message)?.[1];
}
