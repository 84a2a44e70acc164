/** An HTTPS proxy on loopback that records requests and injects faults. It keeps the Host header, so signatures stay valid. */
import { once } from 'node:events';
import type { IncomingHttpHeaders, ServerResponse } from 'node:http';
import { createServer, request as send } from 'node:https';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { SeaweedFs } from './seaweedfs-fixture.ts';

export interface Exchange {
  readonly method: string;
  readonly url: URL;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface Reply {
  readonly status: number;
  readonly headers?: IncomingHttpHeaders;
  readonly body: Buffer | string;
  /** Closes the connection after this many bytes of the body. */
  readonly breakAfter?: number;
}

/** `forward` sends the request to the real server. `reset` closes the connection without a response. */
export type Fault = (request: Exchange, forward: () => Promise<Reply>) => Promise<Reply | 'reset'> | Reply | 'reset';

export interface FaultyProxy {
  readonly endpoint: string;
  readonly requests: readonly Exchange[];
  close(): void;
}

export async function startFaultyProxy(
  { endpoint, ca, tls }: SeaweedFs,
  fault: Fault = (_, forward) => forward(),
): Promise<FaultyProxy> {
  const requests: Exchange[] = [];
  const server = createServer(tls, async (incoming, response) => {
    const { method = '', url: path = '', headers } = incoming;
    const request = { method, url: new URL(path, endpoint), headers, body: await buffer(incoming) };
    requests.push(request);
    const forward = async (): Promise<Reply> => {
      const outgoing = send(endpoint, { method, path, headers, ca, servername: 'localhost', agent: false });
      const [reply] = await once(outgoing.end(request.body), 'response');
      return { status: reply.statusCode, headers: reply.headers, body: await buffer(reply) };
    };
    respond(response, await fault(request, forward));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return { endpoint: `https://localhost:${port}`, requests, close: () => server.close().closeAllConnections() };
}

function respond(response: ServerResponse, reply: Reply | 'reset'): void {
  if (reply === 'reset') return void response.destroy();
  response.writeHead(reply.status, reply.headers);
  if (reply.breakAfter === undefined) response.end(reply.body);
  else response.write(Buffer.from(reply.body).subarray(0, reply.breakAfter), () => response.socket?.end());
}

export function errorReply(status: number, code: string): Reply {
  return { status, body: `<Error><Code>${code}</Code><Message>injected</Message></Error>` };
}
