/** One client's WebSocket. Calls go the same way as over HTTP; subscriptions have a WebSocket of their own to geth. */
import type { Logger } from 'pino';
import { WebSocket } from 'ws';
import type { Identity } from '../../base/identity.ts';
import type { RpcCaller } from './dispatch.ts';
import { ClientSubscriptions, Subscriptions, watch } from './subscriptions.ts';

const MAX_BUFFERED_BYTES = 16 * 1024 * 1024;
const PING_MS = 30_000;
/** As long as a node has for a call over HTTP. */
const ANSWER_MS = 30_000;
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

export interface SessionParts {
  client: WebSocket;
  identity: Identity;
  /** Opens a WebSocket to a node. @throws Error when there is none */
  openUpstream(): WebSocket;
  log: Logger;
  /** @param closing the WebSocket closes once earlier calls are answered, so this one must be refused */
  answer(text: string, subscriptions: NonNullable<RpcCaller['subscriptions']>, closing: boolean): Promise<string>;
  onClose(): void;
  /** How long a node may take for an answer. */
  answerMs?: number;
  /** How long client and node may take to answer a ping. */
  pingMs?: number;
}

export class WebSocketSession {
  readonly #parts: SessionParts;
  readonly #subscriptions: ClientSubscriptions;
  readonly #expiry: NodeJS.Timeout;
  #unanswered = 0;
  #closing: { code: number; reason: string } | undefined;

  constructor(parts: SessionParts) {
    this.#parts = parts;
    const { client, identity, openUpstream, onClose, answerMs = ANSWER_MS, pingMs = PING_MS } = parts;
    const to = {
      notify: (text: string) => this.#send(text),
      lost: () => this.closeWhenAnswered(1013, 'the node closed its subscriptions: connect and subscribe again'),
    };
    this.#subscriptions = new ClientSubscriptions(
      openUpstream,
      (open) => new Subscriptions(open, answerMs, pingMs, to),
    );
    const left = Math.max(identity.expiresAt - Date.now(), 0);
    this.#expiry = setTimeout(() => this.end(), Math.min(left, MAX_TIMEOUT_MS));
    const withdraw = () =>
      this.closeWhenAnswered(1008, "the token's key or its issuer's settings changed: connect again");
    if (identity.withdrawn?.aborted) withdraw();
    identity.withdrawn?.addEventListener('abort', withdraw);
    watch(client, pingMs);
    client.on('message', (frame) => void this.#frame(frame));
    client.on('error', (error) => parts.log.debug({ err: error }, 'WebSocket error'));
    client.on('close', () => {
      clearTimeout(this.#expiry);
      identity.withdrawn?.removeEventListener('abort', withdraw);
      this.#subscriptions.close();
      onClose();
    });
  }

  async #frame(frame: import('ws').RawData): Promise<void> {
    // a connection that is being closed still brings calls, and takes no answers
    if (this.#parts.client.readyState !== WebSocket.OPEN) return;
    const bytes = Array.isArray(frame) ? Buffer.concat(frame) : Buffer.from(frame as Buffer);
    this.#unanswered += 1;
    this.#send(await this.#parts.answer(bytes.toString('utf8'), this.#subscriptions, this.#closing !== undefined));
    this.#unanswered -= 1;
    if (this.#closing !== undefined) this.closeWhenAnswered(this.#closing.code, this.#closing.reason);
  }

  /** Closes once the calls in flight are answered. A call that the client has no answer to by then was not run. */
  closeWhenAnswered(code: number, reason: string): void {
    this.#closing ??= { code, reason };
    if (this.#unanswered === 0) this.close(code, reason);
  }

  /** A client that does not read is cut off before it fills our memory. */
  #send(text: string): void {
    const { client } = this.#parts;
    if (client.readyState !== WebSocket.OPEN) return;
    if (client.bufferedAmount > MAX_BUFFERED_BYTES) this.close(1008, 'the client reads too slowly');
    else client.send(text);
  }

  /** What it was opened by has ended. */
  end(): void {
    const { kind } = this.#parts.identity;
    this.close(
      1008,
      kind === 'ticket' ? 'the ticket has expired or was revoked: get a new one' : 'the access token has expired',
    );
  }

  close(code: number, reason: string): void {
    const { client } = this.#parts;
    client.close(code, reason);
    setTimeout(() => client.terminate(), 2_000).unref();
  }
}
