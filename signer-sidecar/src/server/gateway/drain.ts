/**
 * Shuts down the gateway's listener without failing a request.
 *
 * Kubernetes removes a pod from its Services some time after it starts to stop the pod, and never moves established
 * connections. So the gateway first hands its clients over: it serves every request with `Connection: close`. Idle
 * connections stay open meanwhile, because closing one races with the client's next request.
 */
import type { ServerResponse } from 'node:http';
import type { Server } from 'node:https';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { InFlightMap } from '../../base/in-flight-map.ts';

export interface DrainTimes {
  /** The handover lasts at least this long, so that the pod's endpoint is removed everywhere. */
  readonly minMs: number;
  /** The handover ends once no client has sent a request for this long. */
  readonly quietMs: number;
  /** Maximum duration of the handover. A QuorumNode's own Service keeps sending clients to a terminating pod. */
  readonly maxMs: number;
  /** Time for requests in flight after the listener has closed. */
  readonly graceMs: number;
  /** Keep-alive resumes if no shutdown follows a handover in this time. Kubelet also runs the hook to restart geth alone. */
  readonly resumeMs: number;
}

/** Timings for a gateway that no Service points to. Without recent clients, it stops immediately. */
export const defaultDrainTimes: DrainTimes = {
  minMs: 0,
  quietMs: 300,
  maxMs: 10_000,
  graceMs: 14_000,
  resumeMs: 30_000,
};

const POLL_MS = 20;
/** Requests that wait for a receipt stop waiting after this share of the grace period. */
const WAITING_SHARE = 0.75;

export class Drain {
  readonly #servers: readonly Server[];
  readonly #times: DrainTimes;
  readonly #isOutdated: () => boolean;
  /** Includes connections in the TLS handshake, which the HTTP server does not track. */
  readonly #connections = new Set<Socket>();
  /** The newest unfinished response of each connection. */
  readonly #responses = new InFlightMap<Socket, ServerResponse>();
  /** Connections of other gateways. They retry at another node by themselves, so they need no handover. */
  readonly #gateways = new WeakSet<Socket>();
  readonly #stopWaiting = new AbortController();
  #lastRequestAt = Number.NEGATIVE_INFINITY;
  #handover: Promise<void> | undefined;
  #resume: NodeJS.Timeout | undefined;
  #closed = false;

  /**
   * Must be constructed before the servers get their request handlers.
   * @param isOutdated whether the gateway can no longer sign, and should hand its clients over although it keeps running
   */
  constructor(servers: readonly Server[], times: DrainTimes, isOutdated: () => boolean = () => false) {
    this.#isOutdated = isOutdated;
    this.#servers = servers;
    this.#times = times;
    for (const server of servers) this.#track(server);
  }

  #track(server: Server): void {
    server.on('connection', (socket: Socket) => {
      this.#connections.add(socket);
      socket.once('close', () => this.#connections.delete(socket));
    });
    server.on('secureConnection', (socket) => socket.once('close', () => this.#responses.delete(socket)));
    server.on('request', ({ socket }, response) => {
      this.#responses.set(socket, response);
      response.once('finish', () => {
        if (this.#responses.get(socket) === response) this.#responses.delete(socket);
        if (!this.#gateways.has(socket)) this.#lastRequestAt = performance.now();
      });
    });
  }

  get isDraining(): boolean {
    return this.#handover !== undefined;
  }

  get movesClients(): boolean {
    return this.isDraining || this.#isOutdated();
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Aborted shortly before the grace period ends. */
  get stopWaiting(): AbortSignal {
    return this.#stopWaiting.signal;
  }

  fromGateway(socket: Socket): void {
    this.#gateways.add(socket);
  }

  /** Call before writing the headers of a response. During a drain it makes the response the connection's last. */
  beforeResponse(response: ServerResponse): void {
    if (!this.movesClients) return;
    const { socket } = response.req;
    if (this.#gateways.has(socket) && !this.#closed) return;
    // Pipelined requests behind this one are already running and need their responses.
    if (this.#responses.get(socket) === response) response.setHeader('connection', 'close');
  }

  /** Moves clients to other gateways. The gateway keeps serving, and resumes keep-alive unless `close` follows. */
  async handOver(minMs: number): Promise<void> {
    this.#handover ??= this.#clientsGone(minMs).then(() => {
      this.#resume = setTimeout(() => (this.#handover = undefined), this.#times.resumeMs).unref();
    });
    await this.#handover;
  }

  async #clientsGone(minMs: number): Promise<void> {
    const { quietMs, maxMs } = this.#times;
    const startedAt = performance.now();
    if (this.#connections.size > 0) this.#lastRequestAt = startedAt;
    for (let now = startedAt; now - startedAt < maxMs; now = performance.now()) {
      const serving = [...this.#responses.keys()].some((socket) => !this.#gateways.has(socket));
      if (!serving && now - startedAt >= minMs && now - this.#lastRequestAt >= quietMs) return;
      await sleep(POLL_MS);
    }
  }

  /**
   * Hands clients over if that has not happened yet, closes the listener, and lets requests in flight finish.
   * @param others work other than HTTP responses: `end` starts closing it, and `busy` is true while some remains
   */
  async close(others: { end(): void; busy(): boolean }): Promise<void> {
    const { minMs, quietMs, graceMs } = this.#times;
    await this.handOver(minMs);
    clearTimeout(this.#resume);
    this.#closed = true;
    // This also closes idle connections, but not new ones whose first request is still on its way.
    const closed = Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
    others.end();
    const startedAt = performance.now();
    for (let now = startedAt, busyAt = startedAt; now - startedAt < graceMs; now = performance.now()) {
      if (now - startedAt >= WAITING_SHARE * graceMs) this.#stopWaiting.abort();
      if (this.#responses.size > 0 || others.busy()) busyAt = now;
      else if (this.#connections.size === 0 || now - busyAt >= quietMs) break;
      await sleep(POLL_MS);
    }
    for (const socket of this.#connections) socket.destroy();
    await closed;
  }
}
