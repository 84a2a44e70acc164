/** The `data` of every gateway error. `retryable` means that the same request may succeed later. */
export interface ErrorData {
  reason: string;
  action: string;
  retryable: boolean;
  /** Appends `action` to the message at /geth, where a node's error message is otherwise unchanged. */
  essential?: true;
  [more: string]: unknown;
}

/** An error with its JSON-RPC form and the HTTP status of a single (not batched) request. */
export class RpcError extends Error {
  override name = 'RpcError';
  readonly code: number;
  readonly data: ErrorData;
  readonly httpStatus: number;

  constructor(
    code: number,
    message: string,
    data: Omit<ErrorData, 'retryable'> & { retryable?: boolean },
    options: { httpStatus?: number; cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.data = { retryable: false, ...data } as ErrorData;
    this.httpStatus = options.httpStatus ?? 200;
  }
}

/** JSON-RPC 2.0, EIP-1474, and -32001 as GoQuorum's security plugin uses it. */
export const codes = {
  parse: -32700,
  invalidRequest: -32600,
  methodNotFound: -32601,
  invalidParams: -32602,
  internal: -32603,
  server: -32000,
  access: -32001,
  limit: -32005,
} as const;
