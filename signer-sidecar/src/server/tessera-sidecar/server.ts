import { constants } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as createHttpServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createHttpsServer, type Server as HttpsServer, type ServerOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';
import type { TLSSocket } from 'node:tls';
import {
  BOUNDED_SERVER_OPTIONS,
  limitConnections,
  PROBE_SERVER_OPTIONS,
} from '@quorum-operator/common/base/connection-limits.ts';
import { jvmFacts } from '@quorum-operator/common/contracts/jvm.ts';
import type { TesseraSidecarConfig } from '@quorum-operator/common/contracts/tessera-sidecar-config.ts';
import type { TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { Logger } from 'pino';
import { DnsWatch } from '../../adapters/dns.ts';
import { readBody } from '../../base/body.ts';
import { identifyCertificate } from '../../base/certificates.ts';
import { RpcError } from '../../base/errors.ts';
import { readTlsFiles, type TlsFiles, TlsWatcher } from '../../base/tls-files.ts';
import { EvidenceCollector } from '../evidence/collector.ts';
import { reach, reachRequest } from '../evidence/reach.ts';
import { readEvidence } from '../evidence/read.ts';
import { databaseFile } from './database-file.ts';
import { localTessera, peerTessera, tesseraBySocket } from './http-client.ts';
import { IdentityCheck } from './identity.ts';
import { Introductions } from './introductions.ts';
import { type MetricLabels, stateMetrics, tesseraMetrics, upMetric } from './metrics.ts';
import { factsOf, P2p } from './p2p.ts';
import { TesseraPeers } from './peers.ts';
import { q2tRelay, relayContext } from './q2t-relay.ts';
import { Tessera } from './tessera.ts';
import { TesseraWatch } from './watch.ts';
import { freeBytesIn } from './write-probe.ts';

export interface TesseraSidecar {
  readonly opsPort: number;
  readonly probesPort: number;
  stop(): Promise<void>;
}

/** Tessera's port for its own nodes. */
const Q2T_PORT = 9101;
/** How long requests in flight may take once the sidecar stops. Idle connections close at once. */
const STOP_MS = 5_000;
const MAX_BODY_BYTES = 16 * 1024;

/** Starts the two listeners: mutual TLS for operator and monitoring, and plain status codes for the kubelet. */
export async function startTesseraSidecar(config: TesseraSidecarConfig, log: Logger): Promise<TesseraSidecar> {
  let files = readTlsFiles(config.tls);
  const tls = () => files;
  const members = () => config.membersCaFiles?.map((file) => readFileSync(file, 'utf8'));
  const tessera = new Tessera(tesseraBySocket(config.tessera.thirdParty), config.tessera.publicKeys[0]);
  const p2p = new P2p(localTessera(config.tessera.p2p, tls));
  const introductions = new Introductions({
    peers: config.peers ?? [],
    p2p,
    clientFor: (url) => peerTessera(url, tls, () => members() ?? []),
    log,
  });
  const { databaseDirectory } = config;
  const freeBytes = databaseDirectory === undefined ? undefined : () => freeBytesIn(databaseDirectory);
  const q2t = config.q2tRelay && {
    config: config.q2tRelay,
    identityCheck: new IdentityCheck(config.q2tRelay.expectedFile, tesseraBySocket(config.q2tRelay.socket), tessera),
  };
  const watch = new TesseraWatch({
    tessera,
    p2p,
    introductions,
    identityCheck: q2t?.identityCheck,
    publicKeys: config.tessera.publicKeys,
    freeBytes,
    log,
  });
  const peers = new TesseraPeers({
    known: async () => config.peers ?? p2p.knownParties(),
    tls,
    trustedCas: members,
    log,
  });
  const evidence = new EvidenceCollector({
    processes: config.evidence.processes,
    tls,
    listeners: () => [
      { name: 'P2P', port: Number(new URL(config.tessera.p2p).port), mutual: true },
      // Q2T trusts only the CA of the organization's nodes, so it must refuse this pod's own certificate.
      { name: 'Q2T', port: Q2T_PORT, mutual: true, foreign: true },
      { name: 'ops', port: (ops.address() as AddressInfo).port, mutual: true },
    ],
    unixSockets: [{ name: 'ThirdParty', path: config.tessera.thirdParty }],
    database: config.database,
  });
  const dns = new DnsWatch();
  const ops = createHttpsServer(serverOptions(files), (request, response) => {
    handleOps({ config, tessera, watch, peers, evidence, dns, files }, request, response).catch((error) => {
      log.error({ error: String(error) }, 'ops request failed');
      if (!response.headersSent) send(response, 500, 'text/plain', 'internal error\n');
    });
  });
  const probes = createHttpServer(PROBE_SERVER_OPTIONS, (request, response) => {
    handleProbe(tessera, watch, request.url ?? '').then(
      (status) => response.writeHead(status).end(),
      () => response.writeHead(503).end(),
    );
  });
  limitConnections(ops);
  limitConnections(probes);
  const relay = q2t && { config: q2t.config, server: q2tRelay(q2t.config, files, q2t.identityCheck) };
  const reload = (next: TlsFiles): void => {
    ops.setSecureContext(secureContext(next));
    relay?.server.setSecureContext(relayContext(relay.config, next));
    files = next;
    ops.closeIdleConnections();
  };
  const watcher = new TlsWatcher({ files: config.tls, read: () => readTlsFiles(config.tls) }, files, reload, log);
  await Promise.all([
    listen(ops, config.listen.ops),
    listen(probes, config.listen.probes),
    relay && listen(relay.server, relay.config.listen),
  ]);
  peers.start();
  log.info({ ops: config.listen.ops.port, probes: config.listen.probes.port }, 'Tessera sidecar listening');
  return {
    opsPort: (ops.address() as AddressInfo).port,
    probesPort: (probes.address() as AddressInfo).port,
    async stop() {
      peers.stop();
      dns.stop();
      watcher.close();
      await Promise.all([close(ops), close(probes), relay && close(relay.server)]);
    },
  };
}

interface OpsParts {
  readonly config: TesseraSidecarConfig;
  readonly tessera: Tessera;
  readonly watch: TesseraWatch;
  readonly peers: TesseraPeers;
  readonly evidence: EvidenceCollector;
  readonly dns: DnsWatch;
  readonly files: TlsFiles;
}

async function handleOps(parts: OpsParts, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { config, files } = parts;
  const { raw } = (request.socket as TLSSocket).getPeerCertificate();
  const caller = identifyCertificate(raw, files, config.node);
  if (caller instanceof RpcError) return send(response, 403, 'text/plain', `${caller.message}\n`);
  if (caller.role === 'backup') return handleBackup(config, request, response);
  if (caller.role !== 'operator' && caller.role !== 'monitoring') {
    return send(response, 403, 'text/plain', `the role ${caller.role} is not allowed to use this port\n`);
  }
  const path = (request.url ?? '').split('?')[0];
  if (request.method === 'POST' && path === '/reach') {
    return caller.role === 'operator'
      ? handleReach(request, response)
      : send(response, 403, 'text/plain', 'only the operator is allowed to use this path\n');
  }
  if (request.method !== 'GET') return send(response, 405, 'text/plain', 'only GET is allowed\n');
  if (path === '/metrics') return send(response, 200, 'text/plain; version=0.0.4', await metrics(parts));
  if (path === '/status') return sendJson(response, await status(parts));
  if (path === '/evidence') return sendJson(response, await parts.evidence.collect());
  return send(response, 404, 'text/plain', 'no such path\n');
}

/** Serves the embedded database, the only path open to the backup role. It holds encrypted payloads and no keys. */
async function handleBackup(
  { databaseDirectory }: TesseraSidecarConfig,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  if (request.method !== 'GET' || request.url !== '/backup/database')
    return send(response, 403, 'text/plain', 'the role backup is allowed only GET /backup/database\n');
  const file = databaseDirectory === undefined ? undefined : await databaseFile(databaseDirectory);
  if (!file) return send(response, 404, 'text/plain', 'there is no embedded database\n');
  response.writeHead(200, {
    'content-type': 'application/octet-stream',
    'content-length': file.size,
    'content-disposition': `attachment; filename="${file.name}"`,
    'cache-control': 'no-store',
  });
  // If the file changes midway, abort the response so that the client cannot mistake it for a complete copy.
  await pipeline(file.pieces, response).catch(() => response.destroy());
}

/** Tests connections from this pod, so that the operator can check its NetworkPolicies. */
async function handleReach(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const parsed = reachRequest.safeParse(
    await readBody(request, MAX_BODY_BYTES)
      .then(JSON.parse)
      .catch(() => undefined),
  );
  if (!parsed.success) return send(response, 400, 'text/plain', 'the body must be {targets: [{address, port}]}\n');
  return sendJson(response, await reach(parsed.data.targets));
}

async function metrics({ config, tessera, watch, peers }: OpsParts): Promise<string> {
  const { consortium, organization, name } = config.node;
  const labels: MetricLabels = { consortium, organization, tessera: name };
  const [text, { database }, ready] = await Promise.all([tessera.metrics(), watch.get(), watch.ready()]);
  return (
    upMetric(text !== undefined, labels) +
    stateMetrics({ ready, database: database.state }, labels) +
    peers.metrics(labels) +
    (text === undefined ? '' : tesseraMetrics(text, labels))
  );
}

async function status({ config, watch, peers, dns, files }: OpsParts): Promise<TesseraStatus> {
  const [{ up, version, publicKeys, missingKeys, database, identity, served }, ready] = await Promise.all([
    watch.get(),
    watch.ready(),
  ]);
  const { processes } = readEvidence(config.evidence.processes);
  return {
    time: new Date().toISOString(),
    reachable: up,
    ready,
    ...(version === undefined ? {} : { version }),
    ...(publicKeys === undefined ? {} : { publicKeys }),
    missingKeys,
    database,
    identity,
    peers: peers.status(),
    certificate: { file: factsOf(files.cert), ...(served === undefined ? {} : { served }) },
    jvm: jvmFacts(processes.filter(({ container }) => container === 'tessera')),
    ...dns.status(),
  };
}

/** Returns only a status code, because this listener is unauthenticated. */
async function handleProbe(tessera: Tessera, watch: TesseraWatch, url: string): Promise<number> {
  if (url === '/livez') return 200;
  // Liveness ignores the database, because restarting Tessera would not bring it back.
  if (url === '/livez/tessera') return (await tessera.up()) ? 200 : 503;
  if (url === '/readyz') return (await watch.ready()) ? 200 : 503;
  return 404;
}

function secureContext(files: TlsFiles) {
  const { cert, key, organizationCa, operatorCa } = files;
  return { cert, key, ca: [organizationCa, operatorCa], minVersion: 'TLSv1.3' as const };
}

function serverOptions(files: TlsFiles): ServerOptions {
  return {
    ...secureContext(files),
    requestCert: true,
    rejectUnauthorized: true,
    // A resumed TLS session would skip verification after a CA was removed.
    secureOptions: constants.SSL_OP_NO_TICKET,
    ...BOUNDED_SERVER_OPTIONS,
    requestTimeout: 20_000,
  };
}

function sendJson(response: ServerResponse, body: unknown): void {
  send(response, 200, 'application/json', JSON.stringify(body));
}

function send(response: ServerResponse, status: number, type: string, body: string): void {
  response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' }).end(body);
}

async function listen(server: Server | HttpsServer, at: { host?: string | undefined; port: number }): Promise<void> {
  await once(server.listen(at.port, at.host), 'listening');
}

function close(server: Server | HttpsServer): Promise<void> {
  return new Promise((resolve) => {
    const deadline = setTimeout(() => server.closeAllConnections(), STOP_MS);
    server.close(() => {
      clearTimeout(deadline);
      resolve();
    });
  });
}
