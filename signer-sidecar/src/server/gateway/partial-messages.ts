/** `ws` buffers a message until it is complete. This module charges those bytes while they arrive. */
import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import { type Charge, CLIENT_GRACE_MS, SMALL_BYTES } from '../../base/memory-pool.ts';

/** Size of the header and mask of a ping or pong. */
const CONTROL_FRAME_BYTES = 6;

/**
 * Must be called after the WebSocket has opened, so that `ws` gets each chunk first.
 * @param socket the WebSocket's connection
 * @param onShortage called when a chunk exceeds the budget. Reading has stopped, and the caller must close or resume.
 */
export function chargePartialMessages(
  webSocket: WebSocket,
  socket: Duplex,
  charge: Charge,
  onShortage: () => void,
): void {
  let controlBytes = 0;
  let completed = false;
  const onControl = ({ length }: Buffer) => {
    controlBytes += length + CONTROL_FRAME_BYTES;
  };
  webSocket.on('ping', onControl).on('pong', onControl);
  webSocket.prependListener('message', () => {
    completed = true;
    if (charge.bytes > 0) charge.release();
  });
  webSocket.on('close', () => charge.release());
  socket.on('data', ({ length }: Buffer) => {
    // A fragment keeps its whole chunk in memory. Bytes after a complete message in the same chunk are not counted.
    const isPartial = !completed && length > controlBytes && webSocket.readyState !== webSocket.CLOSED;
    [controlBytes, completed] = [0, false];
    if (!isPartial) return;
    if (charge.bytes <= SMALL_BYTES / 2) {
      // Armed only for sizeable messages: a control frame that is split across chunks also leaves a few bytes here.
      const overdueAt = performance.now() + CLIENT_GRACE_MS;
      const evict = () => {
        charge.release();
        webSocket.terminate();
      };
      if (charge.bytes + length > SMALL_BYTES / 2) charge.setEviction({ evict, overdueAt: () => overdueAt });
    }
    if (charge.take(length)) return;
    charge.force(length);
    webSocket.pause();
    onShortage();
  });
}
