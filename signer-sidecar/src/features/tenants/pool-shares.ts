/**
 * Divides the transaction pool among tenants. Validators mine equal prices in order of arrival, so a payment waits for
 * all gas that was sent before it.
 */
import type { RawTransaction } from './raw-transaction.ts';

/** For all tenants together. The rest of geth's 4,096 slots is for the host and the other members. */
const SLOTS = 3_072;
/** Slots for a block's gas. A token transfer takes one slot of a default block, and one tenant holds under seven blocks. */
const SLOTS_PER_BLOCK = 300;
/** A tenant holds at most this many times the free slots, which leaves room for the next tenant. */
const SHARE = 2;
/** Slots beyond the share for accounts' next nonces. Transactions behind a nonce gap would otherwise block its filler. */
const RESERVED = 16;
/** An account without progress stops counting after this time. geth can drop a transaction without notice. */
export const FORGET_MS = 600_000;

interface Account {
  readonly slotsByNonce: Map<number, number>;
  nextNonce: number;
  progressAt: number;
}

interface Tenant {
  readonly accounts: Map<string, Account>;
  slots: number;
}

export interface ChainView {
  readonly blockGasLimit: number;
  /** The first unmined nonce, by sender. */
  readonly nextNonces: ReadonlyMap<string, number>;
}

export class PoolShares {
  readonly #tenants = new Map<string, Tenant>();
  readonly #now: () => number;
  #slots = 0;

  /** @param now milliseconds, monotonic */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  senders(): string[] {
    return [...this.#tenants.values()].flatMap(({ accounts }) => [...accounts.keys()]);
  }

  /**
   * @param limit the tenant's largest share, in slots
   * @param chain must include the sender
   * @returns a function to call if the node refuses the transaction, or undefined if the share has no room
   */
  take(
    name: string,
    limit: number,
    { sender, nonce, gas }: RawTransaction,
    chain: ChainView,
  ): (() => void) | undefined {
    const nextNonce = chain.nextNonces.get(sender)!;
    if (nonce < nextNonce) return () => {};
    // This bound comes from the chain, so it holds across the host's nodes and after a restart.
    if (nonce >= nextNonce + limit) return undefined;
    const tenant: Tenant = this.#tenants.get(name) ?? { accounts: new Map(), slots: 0 };
    const account = tenant.accounts.get(sender) ?? { slotsByNonce: new Map(), nextNonce, progressAt: this.#now() };
    const before = account.slotsByNonce.get(nonce) ?? 0;
    const slots = Math.max(1, Math.ceil(SLOTS_PER_BLOCK * Math.min(gas / chain.blockGasLimit, 1)));
    const added = slots - before;
    if (added <= 0) return () => {};
    const fits = tenant.slots + added <= Math.min(limit, SHARE * (SLOTS - this.#slots - added));
    if (!fits && (nonce > nextNonce || slotsOfNextNonces(tenant) >= RESERVED)) return undefined;
    this.#tenants.set(name, tenant);
    tenant.accounts.set(sender, account);
    this.#set(tenant, sender, nonce, slots);
    return () => {
      if (account.slotsByNonce.has(nonce)) this.#set(tenant, sender, nonce, before);
    };
  }

  /** Frees the slots of mined transactions, and of accounts without progress. */
  release({ nextNonces }: ChainView): void {
    const now = this.#now();
    for (const tenant of this.#tenants.values()) {
      for (const [sender, account] of tenant.accounts) {
        const nextNonce = nextNonces.get(sender) ?? 0;
        const hasProgress = nextNonce > account.nextNonce;
        if (hasProgress) Object.assign(account, { nextNonce, progressAt: now });
        else if (now - account.progressAt < FORGET_MS) continue;
        for (const nonce of account.slotsByNonce.keys())
          if (!hasProgress || nonce < nextNonce) this.#set(tenant, sender, nonce, 0);
      }
    }
  }

  #set(tenant: Tenant, sender: string, nonce: number, slots: number): void {
    const { slotsByNonce } = tenant.accounts.get(sender)!;
    const added = slots - (slotsByNonce.get(nonce) ?? 0);
    tenant.slots += added;
    this.#slots += added;
    if (slots > 0) slotsByNonce.set(nonce, slots);
    else slotsByNonce.delete(nonce);
    if (slotsByNonce.size === 0) tenant.accounts.delete(sender);
  }
}

function slotsOfNextNonces({ accounts }: Tenant): number {
  let slots = 0;
  for (const { slotsByNonce, nextNonce } of accounts.values()) slots += slotsByNonce.get(nextNonce) ?? 0;
  return slots;
}
