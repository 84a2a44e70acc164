/**
 * One client's subscriptions. The gateway closes a WebSocket when its token expires, so subscriptions move to a new
 * WebSocket beforehand. Both stay open for a while, because they can reach nodes at different blocks. Duplicate events
 * are dropped. If the new token comes too late for that, the events in between are read from the chain.
 */

import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { expiryOf, type Log, RETRY_MS, renewalTime } from '../login/token.ts';
import type { Gateway } from './gateway.ts';
import { type Call, failure, responseTo } from './json-rpc.ts';
import { Link, type Outcome } from './link.ts';
import { headAt, isAfter, isReplayable, missedEvents, type Position, positionOf } from './missed-events.ts';

const OVERLAP_MS = 10_000;
const NEXT_TOKEN_MS = 15_000;
const REMEMBERED_EVENTS = 10_000;
const MAX_TIMER_MS = 2 ** 31 - 1;
/** The gateway's close code for an expired or revoked token. */
const TOKEN_ENDED = 1008;

interface Subscription {
  readonly id: unknown;
  readonly params: unknown;
  readonly idAt: Map<Link, unknown>;
  /** The WebSocket that delivered each recent event, keyed by the event's hash. */
  readonly delivered: Map<string, Link>;
  /** Undefined if missed events cannot be read. */
  last: Position | undefined;
  /** The last block whose events were read from the chain. */
  replayed?: number;
  /** Events that wait while the missed ones are read. */
  held?: [Link, unknown][] | undefined;
}

export interface Subscriber {
  notify(text: string): void;
  /** Called when the subscriptions have ended and events may have been missed. */
  lost(reason: string): void;
}

export class Subscriptions {
  readonly #gateway: Gateway;
  readonly #subscriber: Subscriber;
  readonly #log: Log;
  readonly #subscriptions = new Map<unknown, Subscription>();
  readonly #links = new Set<Link>();
  #current: Link | undefined;
  #renewal: NodeJS.Timeout | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #closed = false;

  constructor(gateway: Gateway, subscriber: Subscriber, log: Log) {
    this.#gateway = gateway;
    this.#subscriber = subscriber;
    this.#log = log;
  }

  /** Handles a call that needs a WebSocket. Never rejects. */
  async handle(call: Call): Promise<string> {
    try {
      return responseTo(call, await this.#enqueue(() => this.#call(call)));
    } catch (error) {
      return failure(call, error);
    }
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#renewal);
    for (const link of this.#links) link.close();
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(work);
    this.#queue = done.catch(() => undefined);
    return done;
  }

  async #call({ method, params }: Call): Promise<Outcome> {
    const link = this.#current ?? (await this.#move());
    if (method === 'eth_subscribe') {
      // A token without the scope of eth_blockNumber can still subscribe.
      const block = isReplayable(params) ? await headAt(link).catch(() => undefined) : undefined;
      return link.call(method, params, (id) => {
        this.#subscriptions.set(id, {
          id,
          params,
          idAt: new Map([[link, id]]),
          delivered: new BoundedMap(REMEMBERED_EVENTS),
          last: block === undefined ? undefined : { block },
        });
      });
    }
    const ending = method === 'eth_unsubscribe' && Array.isArray(params) && this.#subscriptions.get(params[0]);
    if (!ending) return link.call(method, params);
    return link.call(method, [ending.idAt.get(link)], () => this.#subscriptions.delete(ending.id));
  }

  /** Opens a WebSocket with the current token, and repeats every subscription there. */
  async #move(): Promise<Link> {
    const link: Link = new Link(await this.#gateway.openWebSocket(), {
      notification: (id, result) => this.#deliver(link, id, result),
      closed: (code, reason) => void this.#enqueue(() => this.#linkClosed(link, code, reason)),
    });
    this.#links.add(link);
    try {
      if (this.#closed) throw new Error('the client has disconnected');
      for (const { params, idAt } of this.#subscriptions.values()) {
        const outcome = await link.call('eth_subscribe', params, (id) => idAt.set(link, id));
        if ('error' in outcome) throw new Error(outcome.error.message);
      }
    } catch (error) {
      link.close();
      throw error;
    }
    const old = this.#current;
    if (old !== undefined) setTimeout(() => old.close(), OVERLAP_MS).unref();
    this.#current = link;
    this.#renewIn(link, Math.max(renewalTime(expiryOf(link.token), Date.now()) - Date.now(), RETRY_MS));
    return link;
  }

  #renewIn(link: Link, ms: number): void {
    clearTimeout(this.#renewal);
    const renew = async (): Promise<void> => {
      const token = await this.#gateway.token().catch(() => link.token);
      const due = (): boolean => link === this.#current && link.open && !this.#closed;
      if (token !== link.token) await this.#enqueue(async () => due() && this.#move()).catch(() => undefined);
      if (due()) this.#renewIn(link, RETRY_MS);
    };
    this.#renewal = setTimeout(renew, Math.min(ms, MAX_TIMER_MS)).unref();
  }

  async #linkClosed(link: Link, code: number, reason: string): Promise<void> {
    this.#links.delete(link);
    for (const { idAt } of this.#subscriptions.values()) idAt.delete(link);
    if (link !== this.#current || this.#closed) return;
    this.#current = undefined;
    if (this.#subscriptions.size === 0) return;
    try {
      if (code !== TOKEN_ENDED) throw new Error(reason || 'the connection to the gateway was lost');
      if (reason.includes('expired')) await this.#nextToken(link.token);
      await this.#resume();
      this.#log(`The gateway closed a WebSocket (${reason}). Subscribed again, and delivered the events in between.`);
    } catch (error) {
      this.#subscriptions.clear();
      if (!this.#closed) this.#subscriber.lost(messageOf(error));
    }
  }

  /** Subscribes again after a time without a WebSocket. Throws if a subscriber would miss an event. */
  async #resume(): Promise<void> {
    const subscriptions = [...this.#subscriptions.values()];
    if (subscriptions.some(({ last }) => last === undefined))
      throw new Error('the token was renewed too late, and the missed events cannot be read');
    for (const subscription of subscriptions) subscription.held = [];
    const link = await this.#move();
    const head = await headAt(link);
    for (const subscription of subscriptions) {
      const { params, last, held } = subscription;
      for (const event of await missedEvents(link, params, last!, head)) this.#notify(subscription, link, event);
      subscription.replayed = Math.max(head, last!.block);
      if (head > last!.block) subscription.last = { block: head };
      subscription.held = undefined;
      for (const [from, event] of held!) this.#receive(subscription, from, event);
    }
  }

  /** Waits for a new token. Some token commands return the same token until it has expired. */
  async #nextToken(expired: string): Promise<void> {
    const deadline = Date.now() + NEXT_TOKEN_MS;
    while ((await this.#gateway.token(expired).catch(() => expired)) === expired) {
      if (this.#closed || Date.now() > deadline) throw new Error('the token has expired, and there is no new one');
      await sleep(200, undefined, { ref: false });
    }
  }

  #deliver(link: Link, idAtLink: unknown, result: unknown): void {
    const subscription = [...this.#subscriptions.values()].find(({ idAt }) => idAt.get(link) === idAtLink);
    if (subscription !== undefined) this.#receive(subscription, link, result);
  }

  #receive(subscription: Subscription, link: Link, result: unknown): void {
    const { held, replayed = -1 } = subscription;
    if (held !== undefined) held.push([link, result]);
    else if ((positionOf(result)?.block ?? Infinity) > replayed) this.#notify(subscription, link, result);
  }

  #notify(subscription: Subscription, link: Link, result: unknown): void {
    const { id, delivered, last } = subscription;
    const text = JSON.stringify({ jsonrpc: '2.0', method: 'eth_subscription', params: { subscription: id, result } });
    const hash = createHash('sha256').update(text).digest('base64');
    if ((delivered.get(hash) ?? link) !== link) return;
    delivered.set(hash, link);
    const position = positionOf(result);
    if (last && position && isAfter(position, last)) subscription.last = position;
    this.#subscriber.notify(text);
  }
}
