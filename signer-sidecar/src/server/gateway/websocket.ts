/** One client's WebSocket. Calls are dispatched as over HTTP; subscriptions use a separate WebSocket to geth. */
import type { Duplex } from 'node:stream';
import type { Logger } from 'pino';
import { WebSocket } from 'ws';
import type { NodeLink } from '../../adapters/geth/forward/nodes.ts';
import type { Identity } from '../../base/identity.ts';
import type { InFlight } from '../../base/limits.ts';
import type { MemoryPool } from '../../base/memory-pool.ts';
import type { Body, RpcCaller } from './dispatch.ts';
import type { EventFeed } from './event-feed.ts';
import { shortageHandler } from './message-shortage.ts';
import { Outbox } from './outbox.ts';
import { chargePartialMessages } from './partial-messages.ts';
import type { SharedBytes } from './shared-bytes.ts';
import { ClientSubscriptions, Subscriptions, terminateIfSilent } from './subscriptions.ts';
import type { Reader } from './unread.ts';

const PING_MS = 30_000;
/** The same timeout as for a call to the node over HTTP. */
const RESPONSE_TIMEOUT_MS = 30_000;
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** Close codes with their reasons. */
const TOO_SLOW = [1008, 'the client reads too slowly'] as const;
const NO_MEMORY = [1013, 'the gateway has no memory for this message now: connect and try again'] as const;

export interface SessionParts {
  client: WebSocket;
  socket: Duplex;
  identity: Identity;
  reader: Reader;
  /** Shared by all of the gateway's clients. */
  shared: { bodies: MemoryPool; responses: MemoryPool; subscriptions: InFlight; feed: EventFeed };
  /** Selects the node for subscriptions that need no private state. */
  toFirst(): NodeLink;
  log: Logger;
  /** @param closing whether the WebSocket is about to close, in which case the call must be refused */
  handleMessage(text: string, subscriptions: NonNullable<RpcCaller['subscriptions']>, closing: boolean): Promise<Body>;
  onClose(): void;
  /** Timeout for a node's response. */
  responseTimeoutMs?: number;
  /** Time for the client and the node to answer a ping. */
  pingMs?: number;
}

export class WebSocketSession {
  readonly #parts: SessionParts;
  readonly #subscriptions: ClientSubscriptions;
  readonly #expiry: NodeJS.Timeout;
  readonly #outbox: Outbox;
  /** Calls in flight, plus responses that the client has not read. */
  #unanswered = 0;
  /** Set when nothing more may be queued for the client. Further calls are not run, and events are dropped. */
  #full = false;
  #closing: { code: number; reason: string } | undefined;

  constructor(parts: SessionParts) {
    this.#parts = parts;
    const { client, identity, toFirst, onClose, responseTimeoutMs = RESPONSE_TIMEOUT_MS, pingMs = PING_MS } = parts;
    const { socket, reader, shared } = parts;
    this.#outbox = new Outbox(client, shared.responses, reader);
    const receiver = {
      notify: (event: Buffer, rest?: SharedBytes) => this.#notify(event, rest),
      openCharge: () => shared.responses.open(reader.user),
      lost: () => this.closeWhenIdle(1013, 'the node closed its subscriptions: connect and subscribe again'),
    };
    this.#subscriptions = new ClientSubscriptions(
      {
        toFirst,
        receiver,
        feed: shared.feed,
        create: (open, listener) => new Subscriptions(open, responseTimeoutMs, pingMs, listener),
      },
      { slots: shared.subscriptions, user: reader.user },
    );
    const left = Math.max(identity.expiresAt - Date.now(), 0);
    this.#expiry = setTimeout(() => this.end(), Math.min(left, MAX_TIMEOUT_MS));
    const withdraw = () => this.closeWhenIdle(1008, "the token's key or its issuer's settings changed: connect again");
    if (identity.withdrawn?.aborted) withdraw();
    identity.withdrawn?.addEventListener('abort', withdraw);
    terminateIfSilent(client, pingMs);
    answerPings(client);
    const onShortage = shortageHandler(client, shared.bodies, () => this.closeWhenIdle(...NO_MEMORY));
    chargePartialMessages(client, socket, shared.bodies.open(reader.user), onShortage);
    client.on('message', (frame) => this.#frame(frame as Buffer));
    client.on('error', (error) => parts.log.debug({ err: error }, 'WebSocket error'));
    client.on('close', () => {
      clearTimeout(this.#expiry);
      identity.withdrawn?.removeEventListener('abort', withdraw);
      this.#subscriptions.close();
      onClose();
    });
  }

  #frame(frame: Buffer): void {
    // A closing connection still delivers calls, but cannot carry responses.
    if (this.#parts.client.readyState !== WebSocket.OPEN || this.#full) return;
    this.#unanswered += 1;
    void this.#parts
      .handleMessage(frame.toString('utf8'), this.#subscriptions, this.#closing !== undefined)
      .then((body) => this.#respond(body));
  }

  #respond(body: Body): void {
    const { shared, reader } = this.#parts;
    const wasBehind = this.#outbox.isBehind;
    this.#outbox.respond(body, () => {
      this.#unanswered -= 1;
      if (this.#closing !== undefined) this.closeWhenIdle(this.#closing.code, this.#closing.reason);
    });
    // Even refusals pile up for a client that sends and does not read.
    if (wasBehind && shared.responses.isOverdrawn(reader.user)) this.#overflow(...TOO_SLOW);
  }

  #notify(event: Buffer, rest: SharedBytes | undefined): void {
    if (this.#full) return;
    const outcome = this.#outbox.event(event, rest);
    if (outcome === 'backlog') this.#overflow(...TOO_SLOW);
    if (outcome === 'memory') this.#overflow(...NO_MEMORY);
  }

  /** Closes the WebSocket, after the pending responses, so that the client does not miss an event unnoticed. */
  #overflow(code: number, reason: string): void {
    this.#full = true;
    this.closeWhenIdle(code, reason);
  }

  /** Closes once the calls in flight are answered. Any call without a response by then was not run. */
  closeWhenIdle(code: number, reason: string): void {
    this.#closing ??= { code, reason };
    if (this.#unanswered === 0) this.close(code, reason);
  }

  /** Closes the WebSocket because its token or ticket is no longer valid. */
  end(): void {
    const { kind } = this.#parts.identity;
    this.close(
      1008,
      kind === 'ticket' ? 'the ticket has expired or was revoked: get a new one' : 'the access token has expired',
    );
  }

  close(code: number, reason: string): void {
    const { client } = this.#parts;
    if (client.readyState === WebSocket.OPEN) this.#outbox.flush();
    client.close(code, reason);
    setTimeout(() => client.terminate(), 2_000).unref();
  }
}

/** Keeps one pong in the socket at a time, and then answers the latest ping (RFC 6455, 5.5.3). Unread pongs would pile up. */
function answerPings(client: WebSocket): void {
  let latest: Buffer | undefined;
  const pong = (ping: Buffer) =>
    client.pong(ping, false, (error) => {
      if (latest === ping || error) latest = undefined;
      else pong(latest!);
    });
  client.on('ping', (ping) => {
    const isIdle = latest === undefined;
    latest = Buffer.from(ping);
    if (isIdle) pong(latest);
  });
}
