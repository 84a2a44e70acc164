import { AccessDeniedError, BackupError } from './failure.ts';

export interface Refusal {
  readonly status: number;
  /** S3 error code, or `HTTP <status>` if the response has no error document, as for a HEAD request. */
  readonly code: string;
  readonly message?: string | undefined;
}

interface SdkError extends NodeJS.ErrnoException {
  readonly Code?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/** Parses an error response. Returns undefined if no complete response arrived. */
export function refusalOf(error: unknown): Refusal | undefined {
  const { Code, message, code, name, $metadata } = error as SdkError;
  const status = $metadata?.httpStatusCode;
  if (status === undefined || code !== undefined || name === 'TimeoutError') return undefined;
  if (Code === undefined) return { status, code: `HTTP ${status}` };
  return { status, code: Code, message: message === 'UnknownError' ? undefined : message };
}

/** @param permissionsHint what to check if the credentials are rejected */
export function bucketError(error: unknown, where: string, permissionsHint: string): BackupError {
  if (error instanceof BackupError) return error;
  const refusal = refusalOf(error);
  if (!refusal) return unreachable(error, where);
  const { code, status } = refusal;
  const isFull = code === 'QuotaExceeded' || code === 'XMinioStorageFull' || status === 507;
  const hint = isFull ? undefined : status === 403 ? permissionsHint : HINTS[code];
  // The SDK's error is not kept as the cause: it holds the signed request, with the session token.
  const message = refused(where, refusal, hint);
  if (code === 'AccessDenied' || code === 'HTTP 403') return new AccessDeniedError(message);
  return new BackupError(isFull ? 'DestinationFull' : 'DestinationRefused', message);
}

const HINTS: Readonly<Record<string, string>> = {
  NoSuchBucket: 'create the bucket first',
  PermanentRedirect: "use the endpoint and the region of the bucket's location",
  AuthorizationHeaderMalformed: 'check that the region matches the bucket',
};

/** Never returns an AccessDeniedError: callers can continue without one permission, but not without credentials. */
export function stsError(error: unknown, where: string, token: string): BackupError {
  if (error instanceof BackupError) return error;
  const refusal = refusalOf(error);
  if (!refusal) return unreachable(error, where);
  const hint =
    "check the STS endpoint, and that the role's trust policy accepts the token's issuer, subject and audience";
  const message = refusal.message?.replaceAll(token, '<token>');
  return new BackupError(
    'DestinationRefused',
    refused(where, { ...refusal, message }, refusal.status < 500 ? hint : undefined),
  );
}

function refused(where: string, { code, message }: Refusal, hint: string | undefined): string {
  return `${where} refused: ${code}${message ? ` (${message.slice(0, 200)})` : ''}${hint ? `; ${hint}` : ''}`;
}

function unreachable(error: unknown, where: string): BackupError {
  const { code, message } = error as NodeJS.ErrnoException;
  const cause = [code, message.split('\n')[0]].filter(Boolean).join(' ');
  return new BackupError('DestinationUnreachable', `${where} cannot be reached: ${cause}`);
}
