/**
 * Kinds of failure: `credentials` (the operator has no certificate yet), `unreachable` (connection, TLS or timeout),
 * `refused` (HTTP error status), `answer` (malformed response), `rpc` (geth returned an error).
 */
export type GatewayErrorKind = 'credentials' | 'unreachable' | 'refused' | 'answer' | 'rpc';

/** A failed request to a sidecar's ops port. The message names the target and the reason, and contains no secret. */
export class GatewayError extends Error {
  override readonly name = 'GatewayError';
  readonly kind: GatewayErrorKind;

  constructor(kind: GatewayErrorKind, message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}
