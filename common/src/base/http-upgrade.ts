/**
 * Distinguishes WebSocket handshakes from requests that offer another protocol, such as `Upgrade: h2c` from Java's
 * HttpClient and `curl --http2`.
 */
import { IncomingMessage } from 'node:http';

const offered = new WeakSet<IncomingMessage>();

/** Whether the HTTP server passes this request to its `upgrade` listener as a WebSocket handshake. */
export function isWebSocketHandshake(request: IncomingMessage): boolean {
  return (request as { upgrade?: boolean }).upgrade !== false && namesWebSocket(request);
}

function namesWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket';
}

/**
 * `IncomingMessage` class for a server with an `upgrade` listener. The server then ignores offers of protocols other
 * than WebSocket and responds in HTTP/1.1 (RFC 9110, section 7.8). Node.js 20, which the CLI supports, has no
 * `shouldUpgradeCallback`.
 */
export class WebSocketOnlyRequest extends IncomingMessage {
  get upgrade(): boolean {
    return offered.has(this) && (this.method === 'CONNECT' || namesWebSocket(this));
  }

  /** Node.js sets this in the base constructor, before private fields exist, and again before it has added the headers. */
  set upgrade(value: boolean) {
    if (value) offered.add(this);
    else offered.delete(this);
  }
}
