/** The gateway's API for users: HTTPS and WSS on the internal port and on each external port. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { CLIENT_CAPACITY, type ConnectionLimits } from '@quorum-operator/common/base/connection-limits.ts';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { MAX_BODY_COST } from '@quorum-operator/common/contracts/gateway-config.ts';
import { isPagePath, servePage } from '@quorum-operator/page/serve.ts';
import type { Logger } from 'pino';
import { WebSocketServer } from 'ws';
import type { Nodes } from '../../adapters/geth/forward/nodes.ts';
import { accessProof } from '../../base/caller.ts';
import {
  badCertificate,
  draining,
  originDenied,
  overloaded,
  overShare,
  type RpcError,
  rateLimited,
  toRpcError,
  upstreamUnavailable,
  wrongHttp,
} from '../../base/errors.ts';
import { type Identity, identityKey } from '../../base/identity.ts';
import { type ParsedBody, parseBody } from '../../base/jsonrpc.ts';
import { InFlight, RateLimiter } from '../../base/limits.ts';
import type { Charge } from '../../base/memory-pool.ts';
import type { Metrics } from '../../base/metrics.ts';
import { isProbeAddress } from '../../base/probe-addresses.ts';
import { ResponseBudget, responseMemory } from '../../base/response-budget.ts';
import { checkQuery } from '../../base/rest-input.ts';
import { ReaderGoneError, writeStream } from '../../base/streamed-response.ts';
import type { TlsFiles } from '../../base/tls-files.ts';
import type { Tickets } from '../../features/tickets/tickets.ts';
import type { DisabledUsers } from '../../features/users/disabled-users.ts';
import type { Authenticator } from './authenticate.ts';
import { hasSend } from './batch-steps.ts';
import type { Client } from './client-source.ts';
import { refusalStatus } from './dialect.ts';
import type { Dispatcher, HttpResponse, RpcCaller } from './dispatch.ts';
import { Drain, type DrainTimes } from './drain.ts';
import { EventFeed } from './event-feed.ts';
import { Listener } from './listener.ts';
import { meteredConnectionLimits, registerCertificateMetrics } from './listener-metrics.ts';
import { acceptsCertificate, hasPageOrigin } from './page-origin.ts';
import { bodyMemory, chargeParsed, parsedCost, readChargedBody } from './request-body.ts';
import { refusalText, refuseCalls, refuseUpgrade, write } from './response.ts';
import { checkScope, parseRestBody, problem, type RestRouter } from './rest.ts';
import { SUBSCRIPTION_LIMITS } from './subscriptions.ts';
import { checkTarget, dialectOf, idempotencyKey, isRest, path, query } from './target.ts';
import { UnreadResponses } from './unread.ts';
import { WebSocketSession } from './websocket.ts';

const MAX_WEBSOCKETS = 1024;
/** Most of these wait for their tenant's share, so they do not count against the host's `concurrency`. */
const MAX_TENANT_REQUESTS = 1024;

export interface GatewayParts {
  config: GatewayConfig;
  tls: TlsFiles;
  authenticator: Authenticator;
  /** Absent if this gateway has no database for tickets. */
  tickets: Tickets | undefined;
  disabled: DisabledUsers | undefined;
  dispatcher: Dispatcher;
  rest: RestRouter;
  nodes: Nodes;
  metrics: Metrics;
  log: Logger;
  drainTimes: DrainTimes;
  isOutdated?: (() => boolean) | undefined;
  onClient?: (() => void) | undefined;
  tlsPollMs: number | undefined;
}

export function tlsOptions(files: TlsFiles) {
  return {
    cert: files.cert,
    key: files.key,
    ca: [files.organizationCa, files.operatorCa],
    minVersion: 'TLSv1.2' as const,
  };
}

export class Gateway {
  readonly #parts: GatewayParts;
  readonly #internal: Listener;
  readonly #external: Listener[];
  readonly #connections: ConnectionLimits;
  readonly #subjects: RateLimiter;
  readonly #inFlight: InFlight;
  readonly #tenantsInFlight = new InFlight(MAX_TENANT_REQUESTS);
  readonly #connected = new InFlight(MAX_WEBSOCKETS);
  readonly #subscriptions = new InFlight(SUBSCRIPTION_LIMITS.perGateway);
  readonly #feed = new EventFeed(responseMemory);
  readonly #bodies = bodyMemory();
  readonly #maxBodyBytes: number;
  readonly #unread: UnreadResponses;
  readonly #sockets: WebSocketServer;
  readonly #sessions = new Set<WebSocketSession>();
  readonly #drain: Drain;

  constructor(parts: GatewayParts) {
    this.#parts = parts;
    const { limits } = parts.config;
    this.#subjects = new RateLimiter({ perSecond: limits.requestsPerSecond, burst: limits.burst });
    this.#inFlight = new InFlight(limits.concurrency);
    this.#unread = new UnreadResponses(responseMemory, parts.log);
    this.#maxBodyBytes = Math.min(limits.maxBodyBytes, MAX_BODY_COST);
    this.#sockets = new WebSocketServer({
      noServer: true,
      clientTracking: false,
      perMessageDeflate: false,
      autoPong: false,
      maxPayload: this.#maxBodyBytes,
      handleProtocols: (offered) => (offered.has('quorum-rpc') ? 'quorum-rpc' : false),
    });
    const { bans } = parts.authenticator;
    const { config, metrics, log, tlsPollMs } = parts;
    // Every request that may be in flight can keep its connection.
    const capacity = { ...CLIENT_CAPACITY, idle: Math.max(CLIENT_CAPACITY.idle, limits.concurrency) };
    this.#connections = meteredConnectionLimits(capacity, metrics.registry);
    const shared = { connections: this.#connections, bans, metrics, log, tlsPollMs };
    this.#internal = new Listener({ kind: 'internal', listen: config.listen.door, tls: tlsOptions(parts.tls) }, shared);
    this.#external = (config.external ?? []).map((external) => new Listener({ kind: 'external', ...external }, shared));
    const listeners = [this.#internal, ...this.#external];
    this.#drain = new Drain(
      listeners.map(({ server }) => server),
      parts.drainTimes,
      parts.isOutdated,
    );
    for (const listener of listeners) {
      listener.onRequest(
        (request, response, client) => void this.#serve(request, response, client),
        () => this.#drain.movesClients,
      );
      listener.server.on(
        'upgrade',
        (request, socket, head) => void this.#upgrade(request, socket, head, listener.clientOf(request)),
      );
    }
    registerCertificateMetrics(this.#external, metrics.registry);
    parts.metrics.gauge('quorum_door_banned_addresses', 'Banned client addresses, whose connections are dropped.', () =>
      bans.count(),
    );
    parts.metrics.gauge('quorum_door_in_flight', 'Requests in flight.', () => this.#inFlight.count);
    parts.metrics.gauge('quorum_door_websockets', 'Open WebSockets.', () => this.#sessions.size);
    parts.metrics.gauge(
      'quorum_door_buffered_bytes',
      'Bytes of requests and responses that are charged to the memory budget.',
      () => this.#bodies.bytes + responseMemory.bytes,
    );
  }

  /** @returns the internal port */
  async listen(): Promise<number> {
    for (const listener of [this.#internal, ...this.#external]) await listener.listen();
    return this.#internal.port;
  }

  get externalPorts(): number[] {
    return this.#external.map(({ port }) => port);
  }

  /** Applies to new connections only. Throws if the files do not match each other. */
  reload(files: TlsFiles): void {
    this.#internal.server.setSecureContext(tlsOptions(files));
  }

  async #serve(request: IncomingMessage, response: ServerResponse, client: Client): Promise<void> {
    const { authenticator, config, rest, metrics } = this.#parts;
    const started = performance.now();
    const { socket } = request;
    let release: (() => void) | undefined;
    try {
      if (client.refusal !== undefined) throw client.refusal;
      if (config.page !== undefined && isPagePath(path(request))) {
        this.#drain.beforeResponse(response);
        return await servePage(request, response, path(request), { signIn: config.page });
      }
      if (!hasPageOrigin(config, request, client) && this.#cors(request, response) === 'answered') return;
      const target = isRest(request) ? rest.match(request.method ?? '', path(request)) : undefined;
      if (target === undefined) checkTarget(request);
      const identity = await authenticator.identify(
        request,
        client.address,
        acceptsCertificate(config, request, client),
        target?.route.issuersFor,
      );
      if (identity.kind !== 'certificate') this.#parts.onClient?.();
      if (target !== undefined && identity.tenant !== undefined) throw badCertificate('a tenant may use only JSON-RPC');
      release = this.#connections.hold(socket, identityKey(identity));
      if (target === undefined) await this.#serveRpc(request, response, client, identity);
      else await this.#serveRest(request, response, client, identity, target);
    } catch (thrown) {
      const error = toRpcError(thrown);
      // With the administrator quorum, no token can be verified without the database.
      if (error.data.reason === 'database_unavailable' && !isProbeAddress(client.address)) this.#parts.onClient?.();
      this.#refuse(request, response, client, error);
    } finally {
      if (release === undefined) this.#connections.limitPipelining(socket);
      else release();
      metrics.request(client.address, isRest(request) ? 'rest' : 'http', (performance.now() - started) / 1000);
    }
  }

  async #serveRpc(
    request: IncomingMessage,
    response: ServerResponse,
    { address: remoteAddress }: Client,
    identity: Identity,
  ): Promise<void> {
    const { dispatcher, config } = this.#parts;
    const { socket } = request;
    if (identity.isNode) this.#drain.fromGateway(socket);
    const user = limitKey(identity);
    const reader = { user, hasSent: false };
    const result = await this.#withinLimits<HttpResponse>(identity, async (charge, budget) => {
      const parsed = parseBody(await readChargedBody(request, this.#maxBodyBytes, charge), config.limits.maxBatch);
      this.#spend(identity, parsed.calls.length);
      budget.watch(request.socket);
      reader.hasSent = hasSend(parsed);
      const access = accessProof(request);
      const dialect = dialectOf(request);
      const { stopWaiting } = this.#drain;
      const caller = { identity, idempotencyKey: idempotencyKey(request), access, remoteAddress, dialect, stopWaiting };
      return dispatcher.dispatch(parsed, caller, budget);
    });
    this.#drain.beforeResponse(response);
    write(response, result, { unread: this.#unread, reader });
  }

  async #serveRest(
    request: IncomingMessage,
    response: ServerResponse,
    client: Client,
    identity: Identity,
    { route, params }: ReturnType<RestRouter['match']>,
  ): Promise<void> {
    const rules = checkScope(route, { identity }, path(request));
    const user = limitKey(identity);
    const reader = { user, hasSent: route.method !== 'GET' };
    const result = await this.#withinLimits<HttpResponse | undefined>(identity, async (charge, budget) => {
      const sent = await readChargedBody(request, this.#maxBodyBytes, charge);
      checkQuery(route, query(request));
      const body = parseRestBody(route, sent);
      this.#spend(identity, 1);
      const {
        status,
        body: value,
        headers,
        stream,
      } = await budget.run(async () =>
        route.handle({
          params,
          query: query(request),
          body,
          caller: {
            identity,
            rules,
            idempotencyKey: idempotencyKey(request),
            access: accessProof(request),
            remoteAddress: client.address,
            stopWaiting: this.#drain.stopWaiting,
          },
          remoteAddress: client.address,
          host: client.host,
          isDraining: () => this.#drain.isDraining,
          hasLeft: () => request.socket.destroyed,
        }),
      );
      if (stream !== undefined) {
        this.#drain.beforeResponse(response);
        await writeStream(response, headers, stream).catch((error: unknown) => {
          if (response.headersSent) response.destroy();
          if (!(error instanceof ReaderGoneError)) throw error;
        });
        return undefined;
      }
      const text = value === undefined ? '' : JSON.stringify(value);
      if (!reader.hasSent) budget.keep(text.length);
      return { status, body: text, headers };
    });
    if (result === undefined) return;
    this.#drain.beforeResponse(response);
    write(response, result, { unread: this.#unread, reader });
  }

  #spend(identity: Identity, calls: number): void {
    if (identity.isNode) return;
    const wait = this.#subjects.take(identityKey(identity), calls);
    if (wait > 0) throw rateLimited(wait, 'subject');
  }

  /**
   * Runs one request within the concurrency and memory limits. The caller must charge the response as unread before the
   * next turn of the event loop.
   */
  async #withinLimits<T>(identity: Identity, work: (body: Charge, budget: ResponseBudget) => Promise<T>): Promise<T> {
    const user = limitKey(identity);
    const inFlight = identity.tenant === undefined ? this.#inFlight : this.#tenantsInFlight;
    enter(inFlight, user, 'requests in flight');
    const body = this.#bodies.open(user);
    const budget = new ResponseBudget(user);
    try {
      return await work(body, budget);
    } finally {
      budget.close();
      body.release();
      inFlight.leave(user);
    }
  }

  #allowed(origin: string): boolean {
    return this.#parts.config.cors.origins.includes(origin);
  }

  /** Refuses requests from unlisted origins outright, because a browser sends client certificates automatically. */
  #cors(request: IncomingMessage, response: ServerResponse): 'answered' | 'goes on' {
    const { origin } = request.headers;
    if (origin === undefined) return 'goes on';
    if (!this.#allowed(origin)) throw originDenied(origin.slice(0, 200));
    response.setHeader('access-control-allow-origin', origin);
    response.setHeader('vary', 'origin');
    if (request.method !== 'OPTIONS') return 'goes on';
    this.#drain.beforeResponse(response);
    response.writeHead(204, {
      'access-control-allow-methods': 'GET, POST, PUT, DELETE',
      'access-control-allow-headers': 'authorization, content-type, idempotency-key, quorum-session, quorum-password',
      'access-control-max-age': '600',
    });
    response.end();
    return 'answered';
  }

  #refuse(request: IncomingMessage, response: ServerResponse, client: Client, error: RpcError): void {
    const { metrics, log } = this.#parts;
    metrics.refused(client.address, error.data.reason);
    if (error.data.reason === 'internal') log.error({ err: error.cause }, 'unexpected error');
    if (response.headersSent || response.destroyed) return;
    // Drain a small body to keep the connection, since a new TLS handshake costs more. Close on a large one.
    const small = Number(request.headers['content-length']) < 65_536;
    const banned = !client.sharesConnection && this.#parts.authenticator.bans.isBanned(client.address);
    if (banned || (!request.complete && !small)) response.setHeader('connection', 'close');
    this.#drain.beforeResponse(response);
    if (!isRest(request)) {
      const dialect = dialectOf(request);
      write(response, { status: refusalStatus(dialect, error), body: refusalText(error, dialect), error });
      return;
    }
    const { status, body } = problem(error);
    write(response, {
      status,
      body: JSON.stringify(body),
      error,
      headers: { 'content-type': 'application/problem+json' },
    });
  }

  async #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer, client: Client): Promise<void> {
    socket.on('error', () => socket.destroy());
    if (socket.destroyed) return;
    const dialect = dialectOf(request);
    try {
      if (client.refusal !== undefined) throw client.refusal;
      const { origin } = request.headers;
      if (origin !== undefined && !this.#allowed(origin)) throw originDenied(origin.slice(0, 200));
      if (dialect === undefined) throw wrongHttp(404);
      const { authenticator, config } = this.#parts;
      const identity = await authenticator.identify(
        request,
        client.address,
        acceptsCertificate(config, request, client),
      );
      const access = identity.kind === 'ticket' ? undefined : accessProof(request);
      if (socket.destroyed) return;
      if (this.#drain.closed) throw draining();
      const user = limitKey(identity);
      enter(this.#connected, user, 'WebSockets');
      socket.once('close', () => this.#connected.leave(user));
      this.#connections.hold(socket, identityKey(identity));
      this.#sockets.handleUpgrade(request, socket, head, (webSocket) =>
        this.#open(webSocket, socket, { identity, access, remoteAddress: client.address, dialect }),
      );
    } catch (thrown) {
      const error = toRpcError(thrown);
      this.#parts.metrics.refused(client.address, error.data.reason);
      refuseUpgrade(socket, error, dialect);
    }
  }

  #open(client: import('ws').WebSocket, socket: Duplex, caller: RpcCaller): void {
    const { identity, dialect } = caller;
    const user = limitKey(identity);
    const { config, tickets, disabled, dispatcher, metrics, nodes, log } = this.#parts;
    const reader = { user, hasSent: false };
    const { stopWaiting } = this.#drain;
    const filters = dispatcher.filtersFor(caller);
    const session: WebSocketSession = new WebSocketSession({
      client,
      socket,
      identity,
      reader,
      shared: { bodies: this.#bodies, responses: responseMemory, subscriptions: this.#subscriptions, feed: this.#feed },
      toFirst: () => nodes.firstLink(identity.isNode === true),
      log,
      handleMessage: async (text, subscriptions, closing) => {
        const started = performance.now();
        let parsed: ParsedBody | undefined;
        try {
          const cost = parsedCost(text);
          const calls = parseBody(text, config.limits.maxBatch);
          parsed = calls;
          if (closing) throw this.#drain.closed ? draining() : upstreamUnavailable(undefined);
          this.#spend(identity, calls.calls.length);
          return await this.#withinLimits(identity, async (charge, budget) => {
            chargeParsed(charge, cost);
            budget.watch(socket);
            reader.hasSent ||= hasSend(calls);
            return (await dispatcher.dispatch(calls, { ...caller, subscriptions, filters, stopWaiting }, budget)).body;
          });
        } catch (thrown) {
          const error = toRpcError(thrown);
          return parsed === undefined ? refusalText(error, dialect) : refuseCalls(parsed, error, dialect);
        } finally {
          metrics.request(caller.remoteAddress, 'websocket', (performance.now() - started) / 1000);
        }
      },
      onClose: () => {
        this.#sessions.delete(session);
        unfollow?.();
        unfollowUser?.();
        void filters.close();
      },
    });
    const unfollow = identity.ticket === undefined ? undefined : tickets?.follow(identity.ticket, () => session.end());
    const unfollowUser =
      identity.kind === 'token'
        ? disabled?.follow(identity, () => session.close(1008, 'the user is disabled or deleted'))
        : undefined;
    this.#sessions.add(session);
  }

  /** Moves clients to other gateways ahead of a shutdown. Takes at least `minMs`. */
  handOver(minMs: number): Promise<void> {
    return this.#drain.handOver(minMs);
  }

  async drain(): Promise<void> {
    await this.#drain.close({
      end: () => {
        for (const session of this.#sessions) session.closeWhenIdle(1001, 'the gateway is shutting down');
      },
      busy: () => this.#inFlight.count + this.#tenantsInFlight.count > 0 || this.#sessions.size > 0,
    });
    this.#sockets.close();
    for (const { certificate } of this.#external) certificate?.close();
  }
}

/** Returns the key for per-user limits. Undefined for the organization's other gateways, which limit their own users. */
function limitKey(identity: Identity): string | undefined {
  return identity.isNode && identity.tenant === undefined ? undefined : identityKey(identity);
}

/** @throws RpcError if all slots are taken, or `user` has reached their share */
function enter(slots: InFlight, user: string | undefined, resource: Parameters<typeof overShare>[0]): void {
  if (slots.enter(user)) return;
  throw slots.count < slots.limit ? overShare(resource, slots.limit) : overloaded(slots.limit);
}
