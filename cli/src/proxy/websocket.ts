/**
 * A client's WebSocket. Its calls go to the gateway over HTTPS, each with the current token and session, so the connection
 * outlives both. Only subscriptions need a WebSocket to the gateway.
 */
import { WebSocket } from 'ws';
import type { Log } from '../login/token.ts';
import { forwardCalls, type Upstream } from './forward.ts';
import { type Call, failure, join, type Message, parseMessage } from './json-rpc.ts';
import { Subscriptions } from './subscriptions.ts';

const MAX_UNREAD_BYTES = 64 * 1024 * 1024;
/** The proxy stops reading from a client that has this many pending messages. */
const MAX_PENDING = 256;

const needsLink = ({ method }: Call): boolean => /^eth_(un)?subscribe$/.test(method);

export class ClientWebSocket {
  readonly #socket: WebSocket;
  readonly #upstream: Upstream;
  readonly #subscriptions: Subscriptions;
  #sending: Promise<unknown> = Promise.resolve();
  #pending = 0;
  /** Number of pending subscribe requests. Notifications are held until the client has received the subscription id. */
  #subscribing = 0;
  readonly #held: string[] = [];
  #closing: { code: number; reason: string } | undefined;

  constructor(socket: WebSocket, upstream: Upstream, log: Log) {
    this.#socket = socket;
    this.#upstream = upstream;
    const notify = (text: string): void => void (this.#subscribing > 0 ? this.#held.push(text) : this.#send(text));
    const lost = (reason: string): void => {
      log(`Closing a WebSocket whose subscriptions have ended: ${reason}`);
      this.closeWhenIdle(1013, 'the subscriptions have ended: connect and subscribe again');
    };
    this.#subscriptions = new Subscriptions(upstream.gateway, { notify, lost }, log);
    socket.on('message', (frame) => void this.#receive(frame as Buffer));
    // ws closes the connection with the matching code, such as 1009 for a message that is too large.
    socket.on('error', () => undefined);
    socket.on('close', () => this.#subscriptions.close());
  }

  closeWhenIdle(code: number, reason: string): void {
    this.#closing ??= { code, reason };
    if (this.#pending === 0) this.#socket.close(code, reason);
  }

  async #receive(frame: Buffer): Promise<void> {
    if (this.#socket.readyState !== WebSocket.OPEN) return;
    let message: Message;
    try {
      message = parseMessage(frame);
    } catch (error) {
      return this.#send(failure(undefined, error));
    }
    const subscribes = Number(message.calls.some(({ method }) => method === 'eth_subscribe'));
    this.#subscribing += subscribes;
    this.#pending += 1;
    if (this.#pending >= MAX_PENDING) this.#socket.pause();
    this.#send(join(message.batch, await this.#handle(message)));
    this.#subscribing -= subscribes;
    this.#pending -= 1;
    if (this.#pending < MAX_PENDING) this.#socket.resume();
    if (this.#subscribing === 0) for (const text of this.#held.splice(0)) this.#send(text);
    if (this.#closing !== undefined) this.closeWhenIdle(this.#closing.code, this.#closing.reason);
  }

  async #handle({ batch, calls }: Message): Promise<string[]> {
    if (this.#closing !== undefined) {
      return calls.map((call) => failure(call, 'the connection is closing; the request was not sent. Connect again.'));
    }
    const plain = calls.filter((call) => !needsLink(call));
    const [linked, forwarded] = await Promise.all([
      Promise.all(calls.filter(needsLink).map((call) => this.#subscriptions.handle(call))),
      plain.length === 0 ? [] : this.#forward({ batch, calls: plain }),
    ]);
    return calls.map((call) => (needsLink(call) ? linked : forwarded).shift()!);
  }

  /** Serializes sends, so that transactions get nonces in the client's order, as on a gateway WebSocket. */
  #forward(message: Message): Promise<string[]> {
    const forward = async (): Promise<string[]> => (await forwardCalls(this.#upstream, message)).texts;
    if (!message.calls.some(({ method }) => method.startsWith('eth_send'))) return forward();
    const sent = this.#sending.then(forward);
    this.#sending = sent;
    return sent;
  }

  #send(text: string): void {
    if (this.#socket.bufferedAmount > MAX_UNREAD_BYTES) this.#socket.close(1008, 'the client reads too slowly');
    else if (this.#socket.readyState === WebSocket.OPEN) this.#socket.send(text);
  }
}
