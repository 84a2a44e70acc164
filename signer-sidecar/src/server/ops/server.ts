/** The ops listener for the operator and Prometheus. Requires mutual TLS. */
import { constants } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { BOUNDED_SERVER_OPTIONS, limitConnections } from '@quorum-operator/common/base/connection-limits.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { IssuersStatus } from '@quorum-operator/common/contracts/issuers-file.ts';
import { LOAD_DATABASE_PATH } from '@quorum-operator/common/contracts/signer-database.ts';
import { CONSENSUS_METHODS, type ConsensusResponse } from '@quorum-operator/common/contracts/status.ts';
import type { Logger } from 'pino';
import type { Registry } from 'prom-client';
import { Pool } from 'undici';
import { z } from 'zod';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import type { StatusPoller } from '../../adapters/geth/status-poller.ts';
import { StoreUnavailableError } from '../../adapters/store/store.ts';
import { readBody } from '../../base/body.ts';
import { type CertificateIdentity, identifyCertificate } from '../../base/certificates.ts';
import { databaseUnavailable, RpcError } from '../../base/errors.ts';
import { ReaderGoneError, STALL_MS, writeStream } from '../../base/streamed-response.ts';
import type { TlsFiles } from '../../base/tls-files.ts';
import { type ExportOptions, UnknownCheckpointError } from '../../features/audit/export.ts';
import { linesOf } from '../../features/backup/lines.ts';
import { LoadRefusal } from '../../features/backup/store-dump.ts';
import { type KeyOpening, OPEN_PATH } from '../../features/unsealing/opening.ts';
import type { EvidenceCollector } from '../evidence/collector.ts';
import { reach, reachRequest } from '../evidence/reach.ts';
import { tlsOptions } from '../gateway/gateway.ts';

const MAX_BODY_BYTES = 64 * 1024;
/** Time to receive a request. A dump that is being loaded may take longer, as long as it does not stall. */
const REQUEST_MS = 20_000;

const consensusRequest = z.strictObject({
  method: z.enum(CONSENSUS_METHODS),
  params: z.array(z.unknown()).max(8).default([]),
});

const auditQuery = z.strictObject({
  after: z.coerce.number().int().min(0).default(0),
  limit: z.coerce.number().int().min(1).max(1_000).default(100),
  tail: z.enum(['true', 'false']).default('false'),
});

/** Streams a dump of the signer's database, awaiting each write. */
export type DumpSource = (write: (lines: string) => unknown) => Promise<unknown>;

/** Loads a dump into the signer's empty database, and returns the row counts. Throws LoadRefusal. */
export type DumpTarget = (lines: AsyncIterable<string>, closed?: string) => Promise<Record<string, number>>;

/** Streams audit lines, awaiting each write. */
export type AuditSource = (write: (line: string) => unknown, options: ExportOptions) => Promise<unknown>;

export interface OpsParts {
  config: GatewayConfig;
  tls: () => TlsFiles;
  status: Pick<StatusPoller, 'get'>;
  evidence: Pick<EvidenceCollector, 'collect'>;
  issuers: () => IssuersStatus;
  registry: Registry;
  chain: ChainClient;
  /** Absent if the gateway has no signer. */
  audit: AuditSource | undefined;
  /** Absent if the gateway has no signer. */
  dump: DumpSource | undefined;
  /** Absent if the gateway has no signer. */
  load?: DumpTarget | undefined;
  /** Absent if the gateway has no signer or no service token. */
  keyOpening: KeyOpening | undefined;
  log: Logger;
}

interface Reply {
  status: number;
  type: 'application/json' | 'text/plain; version=0.0.4; charset=utf-8';
  body: string;
}

interface Streamed {
  stream: (write: (text: string) => Promise<void>) => Promise<unknown>;
  type: 'application/x-ndjson';
  /** Disconnects a reader that takes nothing for this long. No limit by default. */
  stallMs?: number;
}

export class OpsServer {
  readonly #parts: OpsParts;
  readonly #server: Server;
  readonly #gethMetrics: { pool: Pool; path: string } | undefined;

  constructor(parts: OpsParts) {
    this.#parts = parts;
    this.#gethMetrics = gethMetrics(parts.config);
    this.#server = createServer({
      ...tlsOptions(parts.tls()),
      requestCert: true,
      rejectUnauthorized: true,
      // A resumed TLS session would skip verification after a CA was removed.
      secureOptions: constants.SSL_OP_NO_TICKET,
      ...BOUNDED_SERVER_OPTIONS,
      requestTimeout: 0, // `#serve` has its own deadline.
      keepAliveTimeout: 65_000,
    });
    limitConnections(this.#server);
    this.#server.on('request', (request, response) => void this.#serve(request, response));
  }

  async listen(): Promise<number> {
    const { host, port } = this.#parts.config.listen.ops;
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen(port, host, resolve);
    });
    return (this.#server.address() as AddressInfo).port;
  }

  reload(files: TlsFiles): void {
    this.#server.setSecureContext(tlsOptions(files));
    this.#server.closeIdleConnections();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const deadline = setTimeout(() => request.complete || request.destroy(), REQUEST_MS).unref();
    request.once('close', () => clearTimeout(deadline));
    let reply: Reply | Streamed;
    try {
      reply = await this.#reply(request, deadline);
      if ('stream' in reply)
        return await writeStream(response, { 'content-type': reply.type }, reply.stream, reply.stallMs ?? 0);
    } catch (cause) {
      if (cause instanceof ReaderGoneError) return;
      const error = cause instanceof StoreUnavailableError ? databaseUnavailable(cause) : cause;
      const unknown = error instanceof UnknownCheckpointError;
      const status = error instanceof RpcError ? error.httpStatus : unknown ? 404 : 500;
      if (status === 500) this.#parts.log.error({ err: error, path: request.url }, 'ops request failed');
      if (response.headersSent) return void response.destroy(); // Abort, so that the client cannot mistake a partial body for a complete one.
      const message = error instanceof RpcError || unknown ? error.message : 'internal error; see the log';
      reply = json(error instanceof RpcError ? { error: message, ...error.data } : { error: message }, status);
    }
    response.writeHead(reply.status, { 'content-type': reply.type, 'cache-control': 'no-store' });
    response.end(reply.body);
  }

  async #reply(request: IncomingMessage, deadline: NodeJS.Timeout): Promise<Reply | Streamed> {
    const caller = this.#caller(request);
    if (request.method === 'POST' && request.url === OPEN_PATH) return this.#openKey(caller, request);
    if (caller.role === 'backup') return this.#forBackup(request, deadline);
    if (!(caller.role === 'operator' || caller.role === 'monitoring')) {
      return json(
        {
          error: `the role ${caller.role} is not allowed to use this port, which is for the roles operator and monitoring`,
        },
        403,
      );
    }
    const { pathname, searchParams } = new URL(request.url ?? '/', 'https://ops');
    switch (`${request.method} ${pathname}`) {
      case 'GET /metrics':
        return { status: 200, type: 'text/plain; version=0.0.4; charset=utf-8', body: await this.#metrics() };
      case 'GET /status':
        return json(await this.#parts.status.get());
      case 'GET /issuers':
        return json(this.#parts.issuers());
      case 'GET /evidence':
        return json(await this.#parts.evidence.collect());
      case 'POST /reach':
        return caller.role === 'operator'
          ? this.#reach(request)
          : json({ error: 'only the operator is allowed to use this path' }, 403);
      case 'GET /audit':
        return this.#audit(searchParams);
      case 'POST /consensus':
        return caller.role === 'operator'
          ? this.#consensus(request)
          : json({ error: 'only the operator is allowed to use this path' }, 403);
      default:
        return json(
          {
            error:
              'no such path. Available: GET /metrics, GET /status, GET /issuers, GET /evidence, GET /audit, POST /consensus, POST /reach',
          },
          404,
        );
    }
  }

  async #openKey(caller: CertificateIdentity, request: IncomingMessage): Promise<Reply> {
    const { keyOpening } = this.#parts;
    if (keyOpening === undefined) return json({ error: 'this gateway has no signer, so it cannot decrypt keys' }, 404);
    return json(await keyOpening.open(caller, await readBody(request, MAX_BODY_BYTES)));
  }

  /** Serves the only paths open to the backup role. Secrets in the database dump are sealed. */
  async #forBackup(request: IncomingMessage, deadline: NodeJS.Timeout): Promise<Reply | Streamed> {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'https://ops');
    if (request.method === 'GET' && pathname === '/audit') return this.#audit(searchParams);
    if (request.method === 'PUT' && pathname === LOAD_DATABASE_PATH) {
      clearTimeout(deadline);
      return this.#load(request, searchParams.get('closed') ?? undefined);
    }
    if (request.method !== 'GET' || pathname !== '/backup/database')
      return json({ error: 'the role backup is allowed only GET /backup/database, PUT /database and GET /audit' }, 403);
    const { dump } = this.#parts;
    if (dump === undefined) return json({ error: 'this node has no signer, so it has no database' }, 404);
    // A large dump of the embedded database holds its only connection.
    return { type: 'application/x-ndjson', stream: dump, stallMs: STALL_MS };
  }

  async #load(request: IncomingMessage, closed: string | undefined): Promise<Reply> {
    const { load, log } = this.#parts;
    if (load === undefined) return json({ error: 'this node has no signer, so it has no database' }, 404);
    request.setTimeout(STALL_MS, () => request.destroy());
    try {
      // A destroyed request would close the connection before the client has the refusal.
      const rows = await load(linesOf(request.iterator({ destroyOnReturn: false })), closed);
      log.info({ rows }, 'database loaded');
      return json({ rows });
    } catch (error) {
      if (!(error instanceof LoadRefusal)) throw error;
      const { reason, message } = error;
      log.warn({ reason, why: message }, 'did not load a dump');
      return json({ reason, message }, reason === 'not_empty' ? 409 : 422);
    } finally {
      request.resume();
    }
  }

  #caller(request: IncomingMessage): CertificateIdentity {
    const { raw } = (request.socket as TLSSocket).getPeerCertificate();
    const found = identifyCertificate(raw, this.#parts.tls(), this.#parts.config.node);
    if (found instanceof RpcError) throw found;
    return found;
  }

  async #metrics(): Promise<string> {
    const own = await this.#parts.registry.metrics();
    if (this.#gethMetrics === undefined) return own;
    const { pool, path } = this.#gethMetrics;
    try {
      const { statusCode, body } = await pool.request({ method: 'GET', path });
      const text = await body.text();
      return statusCode === 200 ? `${own}\n${text}` : own;
    } catch {
      return own; // quorum_door_node_up reports that geth is down.
    }
  }

  #audit(parameters: URLSearchParams): Reply | Streamed {
    const { audit } = this.#parts;
    if (audit === undefined) return json({ error: 'this node has no signer, so it has no audit log' }, 404);
    const parsed = auditQuery.safeParse(Object.fromEntries(parameters));
    if (!parsed.success) {
      return json({ error: 'the query accepts after=CHECKPOINT, limit=1…1000 (checkpoints) and tail=true' }, 400);
    }
    const { after, limit, tail } = parsed.data;
    return {
      type: 'application/x-ndjson',
      stream: (write) => audit(write, { after, limit, tail: tail === 'true' }),
    };
  }

  /** Tests connections from this pod, so that the operator can check its NetworkPolicies. */
  async #reach(request: IncomingMessage): Promise<Reply> {
    const parsed = reachRequest.safeParse(parseJson(await readBody(request, MAX_BODY_BYTES)));
    if (!parsed.success)
      return json({ error: 'the body must be {targets: [{address, port}]}, with at most 16 targets' }, 400);
    return json(await reach(parsed.data.targets));
  }

  async #consensus(request: IncomingMessage): Promise<Reply> {
    let input: unknown;
    try {
      input = JSON.parse(await readBody(request, MAX_BODY_BYTES));
    } catch (error) {
      if (error instanceof RpcError) throw error;
      return json({ error: 'the body is not JSON' }, 400);
    }
    const parsed = consensusRequest.safeParse(input);
    if (!parsed.success) {
      return json(
        { error: `the body must be {method, params}, where method is one of ${CONSENSUS_METHODS.join(', ')}` },
        400,
      );
    }
    const { method, params } = parsed.data;
    let result: ConsensusResponse;
    try {
      result = { result: (await this.#parts.chain.call(method, params)) ?? null };
    } catch (error) {
      if (error instanceof UpstreamRpcError) result = { error: error.upstream };
      else if (error instanceof RpcError)
        result = { error: { code: error.code, message: error.message, data: error.data } };
      else throw error;
    }
    this.#parts.log.info({ method, ok: 'result' in result }, 'consensus call by the operator');
    return json(result);
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#server.closeIdleConnections();
    const timer = setTimeout(() => this.#server.closeAllConnections(), 1_000);
    await closed;
    clearTimeout(timer);
    await this.#gethMetrics?.pool.destroy();
  }
}

function json(value: unknown, status = 200): Reply {
  return { status, type: 'application/json', body: JSON.stringify(value) };
}

function gethMetrics({ upstream }: GatewayConfig): { pool: Pool; path: string } | undefined {
  if (upstream === null) return undefined;
  const { origin, pathname } = new URL(upstream.metrics);
  const pool = new Pool(origin, {
    connections: 2,
    connect: { timeout: 1_000 },
    headersTimeout: 3_000,
    bodyTimeout: 3_000,
  });
  return { pool, path: pathname };
}
