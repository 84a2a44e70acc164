import { createInterface } from 'node:readline';
import { apiError } from '@quorum-operator/common/kube/error-response.ts';
import { Transport } from '@quorum-operator/common/kube/transport.ts';
import { accessOf } from '../options.ts';
import type { Source } from './pods.ts';

export interface StreamOptions {
  readonly follow: boolean;
  /** Lines per container. Absent reads all that the kubelet retains. */
  readonly tail?: number | undefined;
  readonly sinceSeconds?: number | undefined;
  readonly previous: boolean;
}

/** Streams container logs. Has its own connections because logs are text, not JSON. */
export class LogStreams {
  readonly #transport: Transport;
  readonly #stop = new AbortController();

  constructor(kubeconfig: string | undefined, context: string | undefined) {
    this.#transport = new Transport(accessOf(kubeconfig, context), 8, 'kubectl-quorum');
  }

  /** Yields a container's lines, each prefixed with the runtime's timestamp. Throws KubeApiError. */
  async *lines({ namespace, pod, container }: Source, options: StreamOptions): AsyncGenerator<string> {
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}/log`;
    const query = new URLSearchParams({ container, timestamps: 'true' });
    if (options.follow) query.set('follow', 'true');
    if (options.previous) query.set('previous', 'true');
    if (options.tail !== undefined) query.set('tailLines', String(options.tail));
    if (options.sinceSeconds !== undefined) query.set('sinceSeconds', String(options.sinceSeconds));
    const response = await this.#transport.send({
      method: 'GET',
      path: `${path}?${query}`,
      streaming: options.follow,
      signal: this.#stop.signal,
    });
    if (response.statusCode !== 200) throw await apiError(response, `GET ${path}`);
    yield* createInterface({ input: response.body, crlfDelay: Number.POSITIVE_INFINITY });
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#transport.close();
  }
}
