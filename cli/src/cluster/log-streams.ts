import { splitLines } from '@quorum-operator/common/formats/logs/read-lines.ts';
import { apiError } from '@quorum-operator/common/kube/error-response.ts';
import { Transport } from '@quorum-operator/common/kube/transport.ts';
import { ageSeconds } from '../base/durations.ts';
import { accessOf } from '../base/options.ts';
import type { Source } from './containers.ts';

export interface StreamOptions {
  readonly follow: boolean;
  /** Lines per container. Absent reads all that the kubelet retains. */
  readonly tail?: number | undefined;
  readonly sinceSeconds?: number | undefined;
  readonly previous: boolean;
  readonly signal?: AbortSignal | undefined;
}

export function streamOptions(values: {
  follow: boolean;
  previous: boolean;
  tail: string;
  since?: string;
}): StreamOptions {
  const { follow, previous, tail, since } = values;
  const lines = Number(tail);
  if (!Number.isSafeInteger(lines) || lines < -1)
    throw new Error(`--tail ${tail}: expected a number of lines. Use --tail=-1 for all lines`);
  return {
    follow,
    previous,
    tail: lines === -1 ? undefined : lines,
    sinceSeconds: since === undefined ? undefined : ageSeconds(since),
  };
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
      signal: AbortSignal.any([this.#stop.signal, options.signal ?? []].flat()),
    });
    if (response.statusCode !== 200) throw await apiError(response, `GET ${path}`);
    for await (const line of splitLines(response.body)) yield line.toString().replace(/\r$/, '');
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#transport.close();
  }
}
