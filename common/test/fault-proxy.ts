import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { AddressInfo } from 'node:net';
import { kubeconfigAccess } from '../src/kube/credentials.ts';

export type Fault =
  | { kind: 'answer'; status: number; reason?: string; headers?: Record<string, string> }
  /** Resets the connection without a response. */
  | { kind: 'reset' }
  /** Never responds. */
  | { kind: 'hang' }
  /** Responds with 200 and an empty body. */
  | { kind: 'empty' };

export interface RecordedRequest {
  method: string;
  path: string;
  query: URLSearchParams;
  isWatch: boolean;
}

/** Fault-injecting proxy in front of a real API server, for client tests. Clients connect over plain HTTP. */
export class FaultProxy {
  readonly requests: RecordedRequest[] = [];
  /** Chooses the fault for each request. Returning undefined forwards the request. */
  fault: (request: RecordedRequest) => Fault | undefined = () => undefined;
  readonly #server: Server;
  readonly #watches = new Set<{ response: ServerResponse; upstream: IncomingMessage }>();

  private constructor(kubeconfig: string) {
    const access = kubeconfigAccess(kubeconfig);
    this.#server = createServer((request, response) => {
      const url = new URL(request.url ?? '/', 'http://proxy');
      const recorded: RecordedRequest = {
        method: request.method ?? 'GET',
        path: url.pathname,
        query: url.searchParams,
        isWatch: url.searchParams.get('watch') === 'true',
      };
      this.requests.push(recorded);
      const fault = this.fault(recorded);
      if (fault !== undefined) {
        injectFault(fault, response);
        return;
      }
      void access.current().then(({ server, tls, headers }) => {
        const target = new URL(request.url ?? '/', server);
        const forwarded = httpsRequest(
          target,
          { ...tls, method: recorded.method, headers: { ...request.headers, ...headers, host: target.host } },
          (upstream) => this.#forwardResponse(recorded, upstream, response),
        );
        forwarded.on('error', () => response.destroy());
        request.pipe(forwarded);
      });
    });
  }

  static async start(kubeconfig: string): Promise<FaultProxy> {
    const proxy = new FaultProxy(kubeconfig);
    await new Promise<void>((resolve) => proxy.#server.listen({ port: 0, host: '127.0.0.1' }, resolve));
    return proxy;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get openWatches(): number {
    return this.#watches.size;
  }

  get watches(): RecordedRequest[] {
    return this.requests.filter(({ isWatch }) => isWatch);
  }

  get lists(): RecordedRequest[] {
    return this.requests.filter(({ method, isWatch }) => method === 'GET' && !isWatch);
  }

  cutWatches(): void {
    for (const { response } of this.#watches) {
      response.socket?.resetAndDestroy();
    }
  }

  /** Stops delivering events on the currently open watches, without closing them. */
  silenceWatches(): void {
    for (const { response, upstream } of this.#watches) {
      upstream.unpipe(response);
      upstream.resume();
    }
  }

  injectIntoWatches(text: string): void {
    for (const { response } of this.#watches) {
      response.write(text);
    }
  }

  async stop(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }

  #forwardResponse(recorded: RecordedRequest, upstream: IncomingMessage, response: ServerResponse): void {
    response.writeHead(upstream.statusCode ?? 502, upstream.headers);
    response.flushHeaders();
    upstream.pipe(response);
    upstream.on('error', () => response.destroy());
    const watch = { response, upstream };
    if (recorded.isWatch) {
      this.#watches.add(watch);
    }
    response.on('close', () => {
      this.#watches.delete(watch);
      upstream.destroy();
    });
  }
}

function injectFault(fault: Fault, response: ServerResponse): void {
  switch (fault.kind) {
    case 'answer': {
      const { status, reason = 'Unknown', headers = {} } = fault;
      const body = { kind: 'Status', apiVersion: 'v1', status: 'Failure', code: status, reason, message: 'injected' };
      response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
      return;
    }
    case 'reset':
      response.socket?.resetAndDestroy();
      return;
    case 'empty':
      response.writeHead(200, { 'content-type': 'application/json' }).end();
      return;
    case 'hang':
  }
}
