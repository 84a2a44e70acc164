/**
 * Serves the Q2T port of a Tessera that has forgotten a key (ADR 0044). Tessera returns 500 for the payloads of that
 * key, and geth exits on any status but 200 and 404, so a node could never sync past them. Only those responses become
 * 404.
 */
import { constants } from 'node:crypto';
import { type IncomingMessage, request, type ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { SecureContextOptions } from 'node:tls';
import { CLIENT_CAPACITY, limitConnections } from '@quorum-operator/common/base/connection-limits.ts';
import type { TesseraSidecarConfig } from '@quorum-operator/common/contracts/tessera-sidecar-config.ts';
import { KEY_MISSING } from '../../adapters/tessera/client.ts';
import type { TlsFiles } from '../../base/tls-files.ts';
import { tesseraBySocket } from './http-client.ts';

type RelayConfig = NonNullable<TesseraSidecarConfig['q2tRelay']>;

const PAYLOAD_PATH = /^(\/transaction\/[^/?]+)(\?|$)/;

/** The same certificate and client CA as Tessera's own Q2T server. */
export function relayContext(
  { nodesCa }: RelayConfig,
  { cert, key }: Pick<TlsFiles, 'cert' | 'key'>,
): SecureContextOptions {
  return { cert, key, ca: nodesCa, minVersion: 'TLSv1.2', secureOptions: constants.SSL_OP_NO_TICKET };
}

export function q2tRelay(config: RelayConfig, files: Pick<TlsFiles, 'cert' | 'key'>): Server {
  // Longer than geth and the gateway keep an idle connection, so that they close it first.
  const options = { requestCert: true, rejectUnauthorized: true, keepAliveTimeout: 60_000 };
  const server = createServer({ ...relayContext(config, files), ...options }, (incoming, response) => {
    // An outage of Tessera must reach the client as an outage.
    relay(config, incoming, response).catch(() => response.destroy());
  });
  return limitConnections(server, CLIENT_CAPACITY);
}

/** Uses node:http, because a relay passes on the path and headers as received, and undici refuses some, such as `Expect`. */
async function relay(config: RelayConfig, incoming: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method, url: path = '/' } = incoming;
  const headers = { ...incoming.headers, connection: 'close' };
  const upstream = await new Promise<IncomingMessage>((resolve, reject) => {
    const call = request({ socketPath: config.socket, method, path, headers, agent: false }, resolve);
    call.on('error', reject);
    response.on('close', () => call.destroy());
    incoming.pipe(call);
  });
  const { connection: _, ...upstreamHeaders } = upstream.headers;
  const payloadPath = method === 'GET' && upstream.statusCode === 500 ? PAYLOAD_PATH.exec(path)?.[1] : undefined;
  if (payloadPath === undefined) {
    response.writeHead(upstream.statusCode!, upstream.statusMessage, upstreamHeaders);
    return pipeline(upstream, response);
  }
  const message = await text(upstream);
  const abandoned = KEY_MISSING.test(message) && (await isForForgottenKey(config, payloadPath));
  response.writeHead(abandoned ? 404 : 500, { 'content-type': 'text/plain' }).end(message);
}

/** A key that is missing for any other reason may come back, and skipping its payloads would corrupt the private state. */
async function isForForgottenKey({ socket, forgottenKeys }: RelayConfig, payloadPath: string): Promise<boolean> {
  const { status, text: participants } = await tesseraBySocket(socket)(`${payloadPath}/participants`);
  return status === 200 && participants.split(',').some((key) => forgottenKeys.includes(key));
}
