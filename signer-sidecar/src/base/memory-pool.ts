/** Accounts for the bytes that requests hold, so that all requests together fit into the gateway's container (ADR 0042). */
import { noteLargeMessage } from './garbage.ts';
import { InFlightMap } from './in-flight-map.ts';

/** A charge up to this size may use the pool's reserve. */
export const SMALL_BYTES = 128 * 1024;

/** Time to send a message, or to pause in reading one, before a client's memory can go to another user. */
export const CLIENT_GRACE_MS = 10_000;

export interface Eviction {
  /** Aborts the work and releases its bytes. */
  evict(): void;
  /** The bytes are still being read, so eviction costs only a retryable error. */
  growing?: true;
  /** Time on the pool's clock after which the client counts as too slow. */
  overdueAt?(): number;
}

export class MemoryPool {
  readonly #limit: number;
  readonly #reserve: number;
  readonly #share: number;
  readonly #now: () => number;
  readonly #byUser = new Map<string, number>();
  readonly #evictions = new InFlightMap<Charge, Eviction>();
  #bytes = 0;
  #charges = 0;

  /**
   * @param options.limit bytes that large charges may fill
   * @param options.reserve further bytes for small charges
   * @param options.share the part that one user may hold; default: three quarters
   * @param options.now milliseconds, monotonic
   */
  constructor(options: { limit: number; reserve: number; share?: number; now?: () => number }) {
    this.#limit = options.limit;
    this.#reserve = options.reserve;
    this.#share = options.share ?? 0.75;
    this.#now = options.now ?? (() => performance.now());
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** @param user undefined for this gateway and other gateways, which have no share of their own */
  open(user: string | undefined): Charge {
    return new Charge(this, user, this.#charges++);
  }

  /** For `Charge` only. */
  add({ user }: Charge, bytes: number): void {
    this.#bytes += bytes;
    if (user === undefined) return;
    const held = (this.#byUser.get(user) ?? 0) + bytes;
    if (held === 0) this.#byUser.delete(user);
    else this.#byUser.set(user, held);
  }

  /** For `Charge` only. */
  setEviction(charge: Charge, eviction: Eviction | undefined): void {
    if (eviction === undefined) this.#evictions.delete(charge);
    else this.#evictions.set(charge, eviction);
  }

  /** Whether the pool or the user's share is exceeded even for small charges. */
  isOverdrawn(user: string | undefined): boolean {
    return this.#shortage(user, 0, true) !== undefined;
  }

  /** For `Charge` only. Evicts other charges until `bytes` more fit. */
  makeRoom(taker: Charge, bytes: number): boolean {
    const small = taker.bytes + bytes <= SMALL_BYTES;
    for (;;) {
      const shortage = this.#shortage(taker.user, bytes, small);
      if (shortage === undefined) return true;
      const victim =
        (shortage === 'pool' ? this.#overdue(taker) : undefined) ?? this.#newestLargeRead(taker, shortage, small);
      if (victim === undefined || victim === taker) return false;
      const eviction = this.#evictions.get(victim)!;
      this.#evictions.delete(victim);
      eviction.evict();
    }
  }

  #shortage(user: string | undefined, bytes: number, small: boolean): 'share' | 'pool' | undefined {
    const limit = this.#limit + (small ? this.#reserve : 0);
    if (user !== undefined && (this.#byUser.get(user) ?? 0) + bytes > this.#share * limit) return 'share';
    return this.#bytes + bytes > limit ? 'pool' : undefined;
  }

  /**
   * Finds the largest overdue charge of another user. Skipping the taker's own keeps a user from renewing stalled
   * requests forever.
   */
  #overdue({ user }: Charge): Charge | undefined {
    const now = this.#now();
    let largest: Charge | undefined;
    for (const [charge, { overdueAt }] of this.#evictions) {
      const isOther = user === undefined || charge.user !== user;
      if (isOther && charge.bytes > (largest?.bytes ?? 0) && overdueAt !== undefined && overdueAt() <= now) {
        largest = charge;
      }
    }
    return largest;
  }

  /**
   * Finds the newest large read of the user who has the most. The oldest read always finishes, and no user can crowd
   * out another.
   */
  #newestLargeRead(taker: Charge, shortage: 'share' | 'pool', small: boolean): Charge | undefined {
    const reads: Charge[] = [];
    for (const [charge, { growing }] of this.#evictions) {
      const isLarge = charge === taker ? !small : charge.bytes > SMALL_BYTES;
      if (growing && isLarge && (shortage === 'pool' || charge.user === taker.user)) reads.push(charge);
    }
    const counts = Map.groupBy(reads, ({ user }) => user);
    const countOf = ({ user }: Charge) => counts.get(user)!.length;
    return reads.sort((a, b) => countOf(b) - countOf(a) || b.order - a.order)[0];
  }
}

/** The bytes that one request or connection holds in a pool. The owner must call `release`. */
export class Charge {
  readonly user: string | undefined;
  /** Higher for newer charges. */
  readonly order: number;
  readonly #pool: MemoryPool;
  #bytes = 0;

  constructor(pool: MemoryPool, user: string | undefined, order: number) {
    this.#pool = pool;
    this.user = user;
    this.order = order;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * @param shared the part of `bytes` that another charge already holds, which leaves no further garbage
   * @returns false, with nothing taken, if there is no room
   */
  take(bytes: number, shared: number = 0): boolean {
    if (!this.#pool.makeRoom(this, bytes)) return false;
    this.force(bytes);
    if (this.#bytes > SMALL_BYTES) noteLargeMessage(bytes - shared);
    return true;
  }

  /** Counts bytes that cannot be refused. */
  force(bytes: number): void {
    this.#bytes += bytes;
    this.#pool.add(this, bytes);
  }

  give(bytes: number): void {
    this.force(-Math.min(bytes, this.#bytes));
  }

  setEviction(eviction: Eviction | undefined): void {
    this.#pool.setEviction(this, eviction);
  }

  release(): void {
    this.setEviction(undefined);
    this.give(this.#bytes);
  }
}
