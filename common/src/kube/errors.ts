import { messageOf } from '../base/error-message.ts';

/** `details` of a metav1.Status. */
export interface StatusDetails {
  name?: string;
  group?: string;
  kind?: string;
  uid?: string;
  causes?: { reason?: string; message?: string; field?: string }[];
  retryAfterSeconds?: number;
}

export interface KubeApiErrorFields {
  code: number;
  reason: string;
  message: string;
  details?: StatusDetails;
  /** Method and path without the query, such as `PATCH /apis/apps/v1/namespaces/a/statefulsets/b`. */
  request: string;
  /** Name of the submitted object. The path of a POST does not contain it. */
  objectName?: string | undefined;
  retryAfterSeconds?: number;
}

const DENIED =
  /admission webhook ".*" denied the request|failed calling webhook|ValidatingAdmissionPolicy '.*denied request/;

/**
 * An error response from the API server. `code` is the HTTP status. `reason` comes from metav1.Status (`NotFound`,
 * `Conflict`, `Invalid`, …), and is `Unknown` if the body was not a Status.
 */
export class KubeApiError extends Error {
  override readonly name = 'KubeApiError';
  readonly code: number;
  readonly reason: string;
  readonly details: StatusDetails | undefined;
  readonly request: string;
  readonly objectName: string | undefined;
  readonly serverMessage: string;
  readonly retryAfterSeconds: number | undefined;

  constructor(fields: KubeApiErrorFields, options?: ErrorOptions) {
    super(`${fields.request}: ${fields.message} (${fields.code} ${fields.reason})`, options);
    this.code = fields.code;
    this.reason = fields.reason;
    this.details = fields.details;
    this.request = fields.request;
    this.objectName = fields.objectName;
    this.serverMessage = fields.message;
    this.retryAfterSeconds = fields.retryAfterSeconds;
  }

  /** Denial by an admission webhook or policy. Matches the message, because webhooks choose their status code. */
  get isDenied(): boolean {
    return DENIED.test(this.serverMessage);
  }

  get isNotFound(): boolean {
    return this.code === 404 && !this.isDenied;
  }

  get isAlreadyExists(): boolean {
    return this.code === 409 && this.reason === 'AlreadyExists' && !this.isDenied;
  }

  get isConflict(): boolean {
    return this.code === 409 && this.reason !== 'AlreadyExists' && !this.isDenied;
  }

  get isForbidden(): boolean {
    return this.code === 403;
  }

  /** Whether the object failed validation. Retrying does not help. */
  get isInvalid(): boolean {
    return this.code === 422 || (this.code === 400 && this.reason === 'BadRequest');
  }

  /** Whether the requested resource version was compacted. The caller must relist. */
  get isExpired(): boolean {
    return this.code === 410 || this.reason === 'Expired' || this.reason === 'Gone';
  }
}

/** A request received no response: the connection failed or broke, or the request timed out. */
export class KubeConnectionError extends Error {
  override readonly name = 'KubeConnectionError';
  readonly request: string;

  constructor(request: string, cause: unknown) {
    super(`${request}: ${messageOf(cause)}`, { cause });
    this.request = request;
  }
}
