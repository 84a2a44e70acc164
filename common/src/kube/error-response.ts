import { KubeApiError, type StatusDetails } from './errors.ts';
import { withoutSecretValues } from './redact.ts';
import { type HttpResponse, textOf } from './transport.ts';

const SECRET_WRITE = /^(POST|PUT|PATCH|DELETE) \/api\/v1\/namespaces\/[^/]+\/secrets(\/|$)/;

/** Builds the error for a failed response. Secret values from `sent`, the request body, are redacted. */
export async function apiError(response: HttpResponse, request: string, sent?: unknown): Promise<KubeApiError> {
  const code = response.statusCode;
  const text = await textOf(response).catch(() => '');
  const header = Number(response.headers['retry-after']);
  const retryAfterSeconds = Number.isFinite(header) && header >= 0 ? header : undefined;
  const objectName = (sent as { metadata?: { name?: string } } | undefined)?.metadata?.name;
  const rest = { objectName, ...(retryAfterSeconds === undefined ? {} : { retryAfterSeconds }) };
  const isSecret = SECRET_WRITE.test(request);
  const safe = (message: string): string => (isSecret ? withoutSecretValues(message, sent) : message);
  try {
    const status = JSON.parse(text) as { kind?: string; reason?: string; message?: string; details?: StatusDetails };
    if (status.kind === 'Status') {
      const details =
        status.details === undefined ? {} : { details: { ...status.details, ...(isSecret ? { causes: [] } : {}) } };
      return new KubeApiError({
        code,
        reason: status.reason ?? 'Unknown',
        message: safe(status.message ?? ''),
        request,
        ...details,
        ...rest,
      });
    }
  } catch {
    // The body is not a Status and may come from a proxy. It is reported as plain text below.
  }
  return new KubeApiError({ code, reason: 'Unknown', message: safe(text).slice(0, 500).trim(), request, ...rest });
}
