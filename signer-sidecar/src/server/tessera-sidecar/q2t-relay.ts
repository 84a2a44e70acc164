/**
 * Serves Tessera's Q2T port (ADR 0044). geth skips a private transaction on status 404, and exits on any other but 200.
 * A 404 therefore passes only from the TesseraNode's own database. Tessera's 500 for the payloads of a forgotten key
 * becomes 404, or a node could never sync past them.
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
import type { IdentityCheck } from './identity.ts';

type RelayConfig = NonNullable<TesseraSidecarConfig['q2tRelay']>;
type Database = Pick<IdentityCheck, 'mayServe' | 'confirm'>;

const PAYLOAD_PATH = /^(\/transaction\/[^/?]+)(\?|$)/;

/** Presents Tessera's certificate, and trusts only the CA of the organization's nodes. */
export function relayContext(
  { nodesCa }: RelayConfig,
  { cert, key }: Pick<TlsFiles, 'cert' | 'key'>,
): SecureContextOptions {
  return { cert, key, ca: nodesCa, minVersion: 'TLSv1.2', secureOptions: constants.SSL_OP_NO_TICKET };
}

export function q2tRelay(config: RelayConfig, files: Pick<TlsFiles, 'cert' | 'key'>, database: Database): Server {
  // Longer than geth and the gateway keep an idle connection, so that they close it first.
  const options = { requestCert: true, rejectUnauthorized: true, keepAliveTimeout: 60_000 };
  const server = createServer({ ...relayContext(config, files), ...options }, (incoming, response) => {
    // An outage of Tessera must reach the client as an outage.
    relay(config, database, incoming, response).catch(() => response.destroy());
  });
  return limitConnections(server, CLIENT_CAPACITY);
}

/** Uses node:http, because a relay passes on the path and headers as received, and undici refuses some, such as `Expect`. */
async function relay(
  config: RelayConfig,
  database: Database,
  incoming: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { method, url: path = '/' } = incoming;
  // A payload that is stored in another database would be lost with it.
  const isAdmitted = (method === 'GET' && database.mayServe) || (await database.confirm());
  if (!isAdmitted) return refuse(response);
  const headers = { ...incoming.headers, connection: 'close' };
  const upstream = await new Promise<IncomingMessage>((resolve, reject) => {
    const call = request({ socketPath: config.socket, method, path, headers, agent: false }, resolve);
    call.on('error', reject);
    response.on('close', () => call.destroy());
    incoming.pipe(call);
  });
  // The database can change under a running Tessera, so an earlier lookup proves nothing.
  if (upstream.statusCode === 404 && !(await database.confirm())) return refuse(response);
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

function refuse(response: ServerResponse): void {
  const message = "Tessera's database is not confirmed as that of this TesseraNode. See the TesseraNode's status";
  // Closing the connection lets the client's next attempt reach another pod.
  response.writeHead(503, { 'content-type': 'text/plain', connection: 'close' }).end(message);
}

/** A key that is missing for any other reason may come back, and skipping its payloads would corrupt the private state. */
async function isForForgottenKey({ socket, forgottenKeys }: RelayConfig, payloadPath: string): Promise<boolean> {
  const { status, text: participants } = await tesseraBySocket(socket)(`${payloadPath}/participants`);
  return status === 200 && participants.split(',').some((key) => forgottenKeys.includes(key));
}
