import { KubeApiError, type StatusDetails } from './errors.ts';
import { withoutSecretValues } from './redact.ts';
import { type Answer, textOf } from './transport.ts';

const SECRET_WRITE = /^(POST|PUT|PATCH|DELETE) \/api\/v1\/namespaces\/[^/]+\/secrets(\/|$)/;

/**
 * The error for a failed response, with the message of the API server or of a proxy in front of it. It holds no value of a Secret.
 * @param sent the body of the request
 */
export async function apiError(response: Answer, request: string, sent?: unknown): Promise<KubeApiError> {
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
    // Not the API server's own words, a proxy's perhaps: shown as they are.
  }
  return new KubeApiError({ code, reason: 'Unknown', message: safe(text).slice(0, 500).trim(), request, ...rest });
}
