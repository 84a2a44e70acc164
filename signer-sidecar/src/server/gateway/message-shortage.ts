/** Decides whether a client's WebSocket message waits or is refused when the memory budget is full (ADR 0042). */
import type { WebSocket } from 'ws';
import { CLIENT_GRACE_MS, type MemoryPool } from '../../base/memory-pool.ts';

/** Time that a paused message waits for a refused connection to close. */
const WAIT_MS = CLIENT_GRACE_MS / 2;

interface Contention {
  /** Open connections that still hold a refused message. */
  readonly refused: Set<WebSocket>;
  /** Resumes the one message that may wait for their memory. */
  resume?: (() => void) | undefined;
}

const contentions = new WeakMap<MemoryPool, Contention>();

/**
 * Returns the `onShortage` callback for `chargePartialMessages`. `ws` frees a refused message only when its connection
 * closes, so messages that fill the pool together would all be refused. One message per pool pauses until then instead.
 */
export function shortageHandler(webSocket: WebSocket, pool: MemoryPool, onRefused: () => void): () => void {
  const contention: Contention = contentions.get(pool) ?? { refused: new Set() };
  contentions.set(pool, contention);
  let timer: NodeJS.Timeout | undefined;
  const resume = (): void => {
    clearTimeout(timer);
    webSocket.resume();
  };
  const stopWaiting = (): void => {
    if (contention.resume !== resume) return;
    contention.resume = undefined;
    clearTimeout(timer);
  };
  const refuse = (): void => {
    stopWaiting();
    contention.refused.add(webSocket);
    onRefused();
  };
  webSocket.on('message', stopWaiting).on('close', () => {
    stopWaiting();
    if (contention.refused.delete(webSocket)) contention.resume?.();
  });
  return () => {
    if (contention.refused.has(webSocket)) return;
    contention.resume ??= resume;
    clearTimeout(timer);
    if (contention.refused.size === 0 || contention.resume !== resume) refuse();
    else timer = setTimeout(refuse, WAIT_MS).unref();
  };
}
