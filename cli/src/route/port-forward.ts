/**
 * Opens one TCP connection to a pod with the kubelet's WebSocket protocol. Each message starts with its channel (0 for
 * data, 1 for errors), and each channel starts with the two bytes of the port.
 * PortForward of @kubernetes/client-node is not used: it has no backpressure, does not propagate a closed connection,
 * and drops the API server's reason for a refusal.
 */
import { Duplex } from 'node:stream';
import type { AccessSource, ApiServerAccess } from '@quorum-operator/common/kube/credentials.ts';
import { apiError } from '@quorum-operator/common/kube/error-response.ts';
import { KubeApiError, KubeConnectionError } from '@quorum-operator/common/kube/errors.ts';
import type { Key } from '@quorum-operator/common/kube/types.ts';
import WebSocket from 'ws';
import { failure } from './agent.ts';

const DATA = 0;
/** Pings keep load balancers from closing an idle port-forward, and detect a dead connection. */
const PING_MS = 20_000;

/** @throws KubeApiError, KubeConnectionError */
export async function portForward(source: AccessSource, pod: Key, port: number): Promise<Duplex> {
  const path = `/api/v1/namespaces/${pod.namespace}/pods/${pod.name}/portforward`;
  const access = await source.current();
  try {
    return await upgrade(access, path, port);
  } catch (error) {
    if (!(error instanceof KubeApiError && error.code === 401)) throw error;
    access.rejected?.();
    return upgrade(await source.current(true), path, port);
  }
}

async function upgrade(access: ApiServerAccess, path: string, port: number): Promise<Duplex> {
  const { apiServerAgent } = await import('@quorum-operator/common/kube/kubeconfig.ts');
  const url = `${access.server.replace(/^http/, 'ws').replace(/\/$/, '')}${path}?ports=${port}`;
  const socket = new WebSocket(url, 'v4.channel.k8s.io', {
    ...access.tls,
    agent: await apiServerAgent(access),
    headers: { 'user-agent': 'kubectl-quorum', ...access.headers },
    handshakeTimeout: 15_000,
    perMessageDeflate: false,
  });
  return new Promise((resolve, reject) => {
    socket.on('error', (error) => reject(new KubeConnectionError(`GET ${path}`, error)));
    socket.once('unexpected-response', async (_request, body) => {
      reject(await apiError({ statusCode: body.statusCode!, headers: body.headers, body }, `GET ${path}`));
      socket.terminate();
    });
    socket.once('open', () => resolve(streamOf(socket)));
  });
}

function streamOf(socket: WebSocket): Duplex {
  let alive = true;
  const pings = setInterval(() => {
    if (!alive && !socket.isPaused)
      return void stream.destroy(failure('the port-forward stopped responding', 'ECONNRESET'));
    alive = false;
    socket.ping();
  }, PING_MS).unref();
  const stream = new Duplex({
    allowHalfOpen: false,
    read: () => socket.resume(),
    write(chunk: Buffer, _encoding, done) {
      socket.send(Buffer.concat([Buffer.of(DATA), chunk]), (error) =>
        done(error ? failure('the port-forward is closed', 'ECONNRESET', error) : null),
      );
    },
    final(done) {
      socket.close();
      done();
    },
    destroy(error, done) {
      clearInterval(pings);
      socket.terminate();
      done(error);
    },
  });
  const started = new Set<number | undefined>();
  socket.on('message', (message: Buffer) => {
    alive = true;
    const channel = message[0];
    const payload = message.subarray(started.has(channel) ? 1 : 3);
    started.add(channel);
    if (payload.length === 0) return;
    if (channel !== DATA) stream.destroy(failure(payload.toString(), 'ECONNRESET'));
    else if (!stream.push(payload)) socket.pause();
  });
  socket.on('pong', () => {
    alive = true;
  });
  socket.on('close', () => stream.push(null));
  // An error can arrive before the caller adds a listener. The caller then sees a destroyed stream.
  return stream.on('error', () => {});
}
