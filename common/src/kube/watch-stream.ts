import type { Readable } from 'node:stream';
import type { WatchEvent } from './client-options.ts';
import { KubeApiError, KubeConnectionError, type StatusDetails } from './errors.ts';
import type { KubeObject } from './types.ts';

interface StatusObject {
  code?: number;
  reason?: string;
  message?: string;
  details?: StatusDetails;
}

/**
 * Parses a watch response with one JSON event per line. Destroys the body when the signal aborts or iteration stops.
 * @param options.onData called for each chunk, to reset the idle timeout
 * @throws KubeApiError for an ERROR event, and KubeConnectionError for a broken stream or invalid JSON. Skipping an
 * unreadable event would leave the cache permanently wrong.
 */
export async function* readWatch<T extends KubeObject>(
  body: Readable,
  request: string,
  { onData, signal }: { onData: () => void; signal: AbortSignal | undefined },
): AsyncGenerator<WatchEvent<T>, void, undefined> {
  const end = () => body.destroy();
  signal?.addEventListener('abort', end, { once: true });
  try {
    for await (const line of lines(body, request, onData)) {
      const event = parseEvent<T>(line, request);
      if (event !== undefined) {
        yield event;
      }
    }
  } finally {
    signal?.removeEventListener('abort', end);
    body.on('error', () => {}).destroy();
  }
}

async function* lines(body: AsyncIterable<Buffer>, request: string, onData: () => void): AsyncGenerator<string> {
  let parts: Buffer[] = [];
  try {
    for await (const chunk of body) {
      onData();
      let start = 0;
      for (let end = chunk.indexOf(10); end >= 0; end = chunk.indexOf(10, start)) {
        parts.push(chunk.subarray(start, end));
        yield Buffer.concat(parts).toString('utf8');
        parts = [];
        start = end + 1;
      }
      if (start < chunk.length) {
        parts.push(chunk.subarray(start));
      }
    }
  } catch (error) {
    throw error instanceof KubeApiError || error instanceof KubeConnectionError
      ? error
      : new KubeConnectionError(request, error);
  }
  // Drop an incomplete last line. The next watch resumes from the last resource version and receives the event again.
}

function parseEvent<T extends KubeObject>(line: string, request: string): WatchEvent<T> | undefined {
  if (line.trim() === '') {
    return undefined;
  }
  let event: { type: WatchEvent['type'] | 'ERROR'; object: T };
  try {
    event = JSON.parse(line);
  } catch (error) {
    throw new KubeConnectionError(request, error);
  }
  if (event.type !== 'ERROR') {
    return event as WatchEvent<T>;
  }
  const status = event.object as unknown as StatusObject;
  throw new KubeApiError({
    code: status.code ?? 500,
    reason: status.reason ?? 'Unknown',
    message: status.message ?? 'the watch ended with an error',
    request,
    ...(status.details === undefined ? {} : { details: status.details }),
  });
}
