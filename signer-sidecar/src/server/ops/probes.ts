/** The kubelet's probes. This is the only unauthenticated listener, so it returns nothing but a status code. */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { limitConnections, PROBE_SERVER_OPTIONS } from '@quorum-operator/common/base/connection-limits.ts';
import { type ChainClient, getBlockNumber } from '../../adapters/geth/chain.ts';
import { cached } from '../../base/cached.ts';
import { reach } from '../evidence/reach.ts';

export function nodeResponds(chain: ChainClient): () => Promise<boolean> {
  return cached(() => getBlockNumber(chain).then(Number.isInteger, () => false));
}

/** Checks only that geth's HTTP port is open. A halted chain or a busy node still passes. */
export function nodeListens(url: string): () => Promise<boolean> {
  const { hostname, port } = new URL(url);
  const targets = [{ address: hostname, port: Number(port || 80) }];
  return cached(async () => (await reach(targets, 1_000))[0]?.outcome === 'open');
}

/** Returns a check that stays true once `isReady` has been true, or `limitMs` has passed. */
export function warmUp(isReady: () => boolean, limitMs: number): () => boolean {
  const until = performance.now() + limitMs;
  let warm = false;
  return () => {
    warm ||= performance.now() >= until || isReady();
    return warm;
  };
}

export class ProbeServer {
  readonly #server: Server;
  #draining = false;

  /**
   * `/livez`: this process runs. `/readyz`: the node serves requests. `/livez/geth`: geth listens, or its start advances.
   * `/prestop`: geth's preStop hook, which returns when clients have moved. Any client that reaches the port can call
   * it, so it must not stop anything. It does fail a proxy's health check until keep-alive resumes.
   */
  constructor(checks: {
    ready: () => Promise<boolean>;
    geth: () => Promise<boolean>;
    preStop?: () => Promise<boolean>;
  }) {
    const paths: Record<string, () => Promise<boolean>> = {
      '/livez': async () => true,
      '/readyz': async () => !this.#draining && (await checks.ready()),
      '/livez/geth': checks.geth,
      ...(checks.preStop && { '/prestop': checks.preStop }),
    };
    this.#server = createServer(PROBE_SERVER_OPTIONS, (request, response) => {
      const check = Object.hasOwn(paths, request.url ?? '') ? paths[request.url!] : undefined;
      const end = (status: number) => response.writeHead(status, { 'content-length': 0 }).end();
      if (check === undefined || (request.method !== 'GET' && request.method !== 'HEAD')) end(404);
      else void check().then((ok) => end(ok ? 200 : 503));
    });
    limitConnections(this.#server);
  }

  async listen(at: { host?: string | undefined; port: number }): Promise<number> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen(at.port, at.host, resolve);
    });
    return (this.#server.address() as AddressInfo).port;
  }

  /** Fails readiness from now on. Liveness is unaffected. */
  drain(): void {
    this.#draining = true;
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#server.closeAllConnections();
    await closed;
  }
}
