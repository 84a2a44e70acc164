/** Keeps scripts on the gateway's own origin from using a client certificate, which a browser sends by itself. */
import type { IncomingMessage } from 'node:http';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Client } from './client-source.ts';
import { isRest } from './target.ts';

export function hasPageOrigin({ page }: GatewayConfig, { headers }: IncomingMessage, { host }: Client): boolean {
  return page !== undefined && headers.origin !== undefined && headers.origin === URL.parse(`https://${host}`)?.origin;
}

/**
 * A same-origin GET has no Origin, and older browsers send no Sec-Fetch-Site either. So with the page on, REST always
 * needs a token. JSON-RPC is a POST or a WebSocket, and browsers name the origin of both.
 */
export function acceptsCertificate(config: GatewayConfig, request: IncomingMessage, client: Client): boolean {
  return config.page === undefined || !(isRest(request) || hasPageOrigin(config, request, client));
}
