/**
 * Bans addresses that send one refused request after another. A refusal costs a TLS handshake or a parsed request, but
 * a connection dropped before TLS costs almost nothing, so a flood barely affects authenticated clients.
 */
import { BlockList, type SocketAddress } from 'node:net';
import { backoff } from '@quorum-operator/common/base/backoff.ts';
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import { addressKey } from '../../base/client-address.ts';
import { RateLimiter } from '../../base/limits.ts';

export interface BanOptions {
  /** Number of rate-limit refusals within `windowMs` that bans an address. */
  refusals: number;
  windowMs: number;
  /** Duration of the first ban. Each consecutive ban is twice as long, up to `maxBanMs`. */
  banMs: number;
  maxBanMs: number;
  /**
   * An address with a successful login within this time is never banned. Many users may share it, and return after a
   * night or a holiday.
   */
  spareMs: number;
  maxAddresses: number;
}

const defaults: BanOptions = {
  refusals: 20,
  windowMs: 10_000,
  banMs: 15_000,
  maxBanMs: 300_000,
  spareMs: 7 * 86_400_000,
  maxAddresses: 10_000,
};

/**
 * Connections per second admitted from banned addresses, because a valid client cannot be recognized before TLS. Each
 * costs a handshake and one request. A running flood takes nearly all of them, but a client that arrives after the
 * flood need not wait for the ban to expire.
 */
const ADMITTED_PER_SECOND = { perAddress: 0.5, total: 2 };

interface AddressState {
  refusals: number;
  since: number;
  goodAt: number;
  bannedUntil: number;
  bans: number;
}

export class Bans {
  readonly #options: BanOptions;
  readonly #now: () => number;
  /** In insertion order. The oldest entry is evicted first. */
  readonly #addresses: BoundedMap<string, AddressState>;
  readonly #admittedPerAddress: RateLimiter;
  readonly #admittedTotal: RateLimiter;

  /** @param now monotonic clock in milliseconds */
  constructor(options: Partial<BanOptions> = {}, now: () => number = () => performance.now()) {
    this.#options = { ...defaults, ...options };
    this.#addresses = new BoundedMap(this.#options.maxAddresses);
    this.#now = now;
    this.#admittedPerAddress = new RateLimiter({ perSecond: ADMITTED_PER_SECOND.perAddress, burst: 1, now });
    this.#admittedTotal = new RateLimiter({ perSecond: ADMITTED_PER_SECOND.total, burst: 1, now });
  }

  authenticated(address: string): void {
    const state = this.#stateOf(address);
    state.goodAt = this.#now();
    if (state.bannedUntil > state.goodAt) state.bannedUntil = state.goodAt;
  }

  refused(address: string): void {
    const { refusals, windowMs, spareMs } = this.#options;
    const now = this.#now();
    const state = this.#stateOf(address);
    if (now - state.since > windowMs) {
      state.since = now;
      state.refusals = 0;
    }
    state.refusals += 1;
    if (state.refusals >= refusals && now - state.goodAt > spareMs) this.#ban(state, now);
  }

  #ban(state: AddressState, now: number): void {
    const { banMs, maxBanMs } = this.#options;
    if (state.bannedUntil > now) return; // Refusals on existing connections do not extend a ban.
    if (now - state.bannedUntil > maxBanMs) state.bans = 0;
    state.bannedUntil = now + backoff(state.bans, banMs, maxBanMs);
    state.bans += 1;
  }

  isBanned(address: string): boolean {
    const state = this.#addresses.get(addressKey(address));
    return state !== undefined && state.bannedUntil > this.#now();
  }

  drops(address: string): boolean {
    if (!this.isBanned(address)) return false;
    const key = addressKey(address);
    if (this.#admittedPerAddress.take(key) > 0) return true;
    if (this.#admittedTotal.take('') === 0) return false;
    this.#admittedPerAddress.refund(key);
    return true;
  }

  count(): number {
    const now = this.#now();
    let count = 0;
    for (const { bannedUntil } of this.#addresses.values()) if (bannedUntil > now) count += 1;
    return count;
  }

  #stateOf(address: string): AddressState {
    const key = addressKey(address);
    const known = this.#addresses.get(key);
    if (known !== undefined) return known;
    const never = Number.NEGATIVE_INFINITY;
    const state: AddressState = { refusals: 0, since: this.#now(), goodAt: never, bannedUntil: never, bans: 0 };
    this.#addresses.set(key, state);
    return state;
  }
}

/** A server `blockList` that closes connections from banned addresses right after accept, before any setup. */
export class BannedAddresses extends BlockList {
  readonly #bans: Bans;
  readonly #onDrop: (address: string) => void;

  constructor(bans: Bans, onDrop: (address: string) => void) {
    super();
    this.#bans = bans;
    this.#onDrop = onDrop;
  }

  override check(address: string | SocketAddress): boolean {
    const text = typeof address === 'string' ? address : address.address;
    const dropped = this.#bans.drops(text);
    if (dropped) this.#onDrop(text);
    return dropped;
  }
}
