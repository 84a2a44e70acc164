/** `ws` buffers a message until it is complete. This module charges those bytes while they arrive. */
import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import { type Charge, CLIENT_GRACE_MS, SMALL_BYTES } from '../../base/memory-pool.ts';

/** Header and mask of a ping or pong. */
const CONTROL_FRAME_BYTES = 6;

/**
 * Call it when the WebSocket is open, so that `ws` gets each chunk first.
 * @param socket the WebSocket's connection
 * @param onRefused called once, when the message has no room. Reading has stopped, and the WebSocket must be closed.
 */
export function chargePartialMessages(
  webSocket: WebSocket,
  socket: Duplex,
  charge: Charge,
  onRefused: () => void,
): void {
  let controlBytes = 0;
  let completed = false;
  let refused = false;
  const refuse = () => {
    webSocket.pause();
    if (!refused) onRefused();
    refused = true;
  };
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
    // A fragment keeps its whole chunk in memory. What follows a complete message in its chunk is not counted.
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
    refuse();
  });
}
