/**
 * Divides the transaction pool among tenants (ADR 0076). Validators mine equal prices in order of arrival, so a payment
 * waits for all gas that was sent before it. A transaction counts from its admission until the node's pool lacks it.
 */
import type { AccountNonces } from '../../adapters/geth/chain.ts';
import { KEPT_BEHIND_GAP, POOL_ROOM, type PoolContent } from '../../adapters/geth/pool.ts';
import type { RawTransaction } from './raw-transaction.ts';

/** For all tenants together. The rest of geth's 4,096 slots is for the host and the other members. */
const SLOTS = 3_072;
/** Slots for a block's gas. A token transfer takes one slot of a default block, and one tenant holds under seven blocks. */
const SLOTS_PER_BLOCK = 300;
/** A tenant holds at most this many times the free slots, which leaves room for the next tenant. */
const SHARE = 2;
/** Slots beyond the share for accounts' next nonces. Transactions behind a nonce gap would otherwise block its filler. */
const RESERVED = 16;

/** Owners of the transactions that the node held before the first admission. Any tenant may have sent them. */
const EARLIER = { pending: Symbol('pending'), queued: Symbol('queued') } as const;
type Owner = string | symbol;

interface Held {
  owner: Owner;
  slots: number;
  /** Whether the transaction has its account's first unmined nonce. */
  isNext: boolean;
  /** Number of requests that are sending the transaction, and when the last one ended. */
  sending: number;
  sentAt: number;
}

export interface PoolReading {
  readonly pool: PoolContent;
  /** When the node was asked, on the clock of `PoolShares`. */
  readonly askedAt: number;
  readonly blockGasLimit: number;
  /** The network's price, in wei. */
  readonly gasPrice: bigint;
}

export class PoolShares {
  /** By sender and nonce. */
  readonly #accounts = new Map<string, Map<number, Held>>();
  readonly #slotsByOwner = new Map<Owner, number>();
  readonly #now: () => number;
  #slotsOfTenants = 0;
  /** The pending transactions of all senders at the last reading, and those admitted since. */
  #pending = 0;
  #blockGasLimit: number | undefined;

  /** @param now milliseconds, monotonic */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /**
   * Admits a transaction. `update` must have been called before.
   * @param limit the tenant's largest share, in slots
   * @returns a function to call after the node has answered or failed, or undefined if the share has no room
   */
  take(tenant: string, limit: number, transaction: RawTransaction, nonces: AccountNonces): (() => void) | undefined {
    const { sender, nonce, gas } = transaction;
    if (nonce < nonces.latest) return () => {};
    // This bound comes from the chain, so it holds across the host's nodes.
    if (nonce >= nonces.latest + limit) return undefined;
    const account = this.#accounts.get(sender) ?? new Map<number, Held>();
    const held = account.get(nonce) ?? { owner: tenant, slots: 0, isNext: false, sending: 0, sentAt: 0 };
    const slots = this.#slotsOf(gas);
    if (slots > held.slots) {
      // The transaction may fill the gap before earlier ones of its account, which then are this tenant's.
      const adopted = [...account.values()].filter((each) => each !== held && each.owner === EARLIER.queued);
      const added = sumOf(adopted) + slots - (held.owner === tenant ? held.slots : 0);
      const isNext = nonce === nonces.latest;
      const isReserved = (): boolean =>
        isNext && (adopted.length > 0 ? this.#slots(tenant) === 0 : this.#slotsOfNextNonces(tenant) < RESERVED);
      if (!this.#fits(tenant, limit, added, nonce, nonces) && !isReserved()) return undefined;
      for (const each of adopted) this.#assign(each, tenant, each.slots);
      this.#assign(held, tenant, slots);
      held.isNext = isNext;
      this.#accounts.set(sender, account.set(nonce, held));
      this.#pending += 1;
    }
    held.sending += 1;
    return () => {
      held.sending -= 1;
      held.sentAt = this.#now();
    };
  }

  /** Frees the slots of transactions that the node has mined, refused or dropped. Returns whether there were any. */
  update({ pool, askedAt, blockGasLimit, gasPrice }: PoolReading): boolean {
    const isFirst = this.#blockGasLimit === undefined;
    this.#blockGasLimit = blockGasLimit;
    this.#pending = 0;
    const found = new Set<Held>();
    for (const state of ['pending', 'queued'] as const) {
      for (const [sender, transactions] of pool[state]) {
        if (state === 'pending') this.#pending += transactions.length;
        for (const [at, { nonce, gas, gasPrice: offered }] of transactions.entries()) {
          // A transaction below the network's price delays no payment, and may stay in the pool forever.
          const held = isFirst && offered >= gasPrice ? this.#inherit(sender, nonce) : this.#held(sender, nonce);
          if (held === undefined) continue;
          found.add(held);
          held.isNext = state === 'pending' && at === 0;
          const owner = typeof held.owner === 'string' ? held.owner : EARLIER[state];
          if (isSettled(held, askedAt)) this.#assign(held, owner, this.#slotsOf(gas));
        }
      }
    }
    return this.#forget((held) => !found.has(held) && isSettled(held, askedAt));
  }

  #fits(tenant: string, limit: number, added: number, nonce: number, { latest, pending }: AccountNonces): boolean {
    if (this.#pending >= POOL_ROOM && nonce >= latest + KEPT_BEHIND_GAP) return false;
    // Earlier queued transactions may never be mined, so they keep out only those that could join them.
    const earlier = this.#slots(EARLIER.pending) + (nonce > pending ? this.#slots(EARLIER.queued) : 0);
    return this.#slots(tenant) + earlier + added <= Math.min(limit, SHARE * (SLOTS - this.#slotsOfTenants - added));
  }

  #held(sender: string, nonce: number): Held | undefined {
    return this.#accounts.get(sender)?.get(nonce);
  }

  #inherit(sender: string, nonce: number): Held {
    const held = { owner: EARLIER.pending, slots: 0, isNext: false, sending: 0, sentAt: Number.NEGATIVE_INFINITY };
    this.#accounts.set(sender, (this.#accounts.get(sender) ?? new Map<number, Held>()).set(nonce, held));
    return held;
  }

  #forget(isGone: (held: Held) => boolean): boolean {
    let hasForgotten = false;
    for (const [sender, account] of this.#accounts) {
      for (const [nonce, held] of account) {
        if (!isGone(held)) continue;
        this.#assign(held, held.owner, 0);
        account.delete(nonce);
        hasForgotten = true;
      }
      if (account.size === 0) this.#accounts.delete(sender);
    }
    return hasForgotten;
  }

  #assign(held: Held, owner: Owner, slots: number): void {
    this.#add(held.owner, -held.slots);
    this.#add(owner, slots);
    Object.assign(held, { owner, slots });
  }

  #add(owner: Owner, slots: number): void {
    this.#slotsByOwner.set(owner, this.#slots(owner) + slots);
    if (typeof owner === 'string') this.#slotsOfTenants += slots;
  }

  #slots(owner: Owner): number {
    return this.#slotsByOwner.get(owner) ?? 0;
  }

  #slotsOf(gas: number): number {
    return Math.max(1, Math.ceil(SLOTS_PER_BLOCK * Math.min(gas / this.#blockGasLimit!, 1)));
  }

  #slotsOfNextNonces(tenant: string): number {
    const all = [...this.#accounts.values()].flatMap((account) => [...account.values()]);
    return sumOf(all.filter(({ owner, isNext }) => owner === tenant && isNext));
  }
}

const sumOf = (all: readonly Held[]): number => all.reduce((sum, { slots }) => sum + slots, 0);

/** Whether a reading of the pool shows the outcome of every request that sent the transaction. */
const isSettled = ({ sending, sentAt }: Held, askedAt: number): boolean => sending === 0 && sentAt < askedAt;
