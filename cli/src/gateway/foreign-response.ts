/** Distinguishes a gateway's responses from those of an ingress controller, load balancer or firewall in front of it. */

import type { IncomingHttpHeaders } from 'node:http';
import { parseJson } from '@quorum-operator/common/base/json.ts';

interface ResponseHead {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
}

/**
 * Whether a response has a gateway's format. Any other response says nothing about the request, whatever its status: a
 * proxy can also replace a response after the gateway has acted.
 * @param body needed only for a status of 300 or more
 */
export function isFromGateway({ status, headers }: ResponseHead, body = ''): boolean {
  if (status === 204) return true;
  if (status < 300) return /^(application\/(x-nd)?json|text\/csv)\b/i.test(headers['content-type'] ?? '');
  const parsed = parseJson(body);
  const { type, jsonrpc } = ((Array.isArray(parsed) ? parsed[0] : parsed) ?? {}) as Record<string, unknown>;
  return jsonrpc === '2.0' || (typeof type === 'string' && type.startsWith('urn:quorum-operator:problem:'));
}

/** Omits the body and the redirect's target, which can repeat the request's credentials. */
export function describeForeignResponse(status: number): string {
  return `the response (HTTP ${status}) did not come from a gateway. The request may have been executed. ${adviceFor(status)}`;
}

function adviceFor(status: number): string {
  if (status >= 500)
    return 'A proxy in front of the gateway could not reach it, or stopped waiting. If this continues, ask its administrator';
  if (status === 429) return 'A proxy in front of the gateway limits the request rate';
  if (status === 401 || status === 403)
    return 'Check --url, and ask whether a proxy or firewall in front of the gateway allows your address';
  if (status >= 300 && status < 400) return 'Check --url. Redirects, such as to a login page, are not followed';
  return "Check that --url is the gateway's status.externalUrl. A path in --url is ignored";
}
