/** Counts wrong passwords per user and per address in the database, across all gateways. */
import type { Queries } from '../../adapters/store/store.ts';
import { addressKey as clientKey } from '../../base/client-address.ts';

export interface ThrottleOptions {
  /**
   * Consecutive failures allowed before a delay. An attempt counts until its password proves right, so the address
   * limit must exceed the number of concurrent logins from one address.
   */
  readonly free: { readonly user: number; readonly address: number };
  /** First delay. Doubles with every further failure. */
  readonly firstSeconds: number;
  readonly maxSeconds: number;
  /** Time without a failure after which the count resets. */
  readonly forgetSeconds: number;
  /**
   * Interval at which one failure of an address is forgiven. A whole organization may share an address, and a day's
   * typos must not lock it out.
   */
  readonly forgiveSeconds: number;
}

export const defaultThrottle: ThrottleOptions = {
  free: { user: 5, address: 100 },
  firstSeconds: 15,
  maxSeconds: 900,
  forgetSeconds: 3_600,
  forgiveSeconds: 36,
};

/** Limits for PINs that an administrator supplies. They are tried on the token, which locks after a few failures. */
export const pinThrottle: ThrottleOptions = {
  free: { user: 2, address: 100 },
  firstSeconds: 60,
  maxSeconds: 3_600,
  forgetSeconds: 86_400,
  forgiveSeconds: 864,
};

export interface Attempt {
  issuer: string;
  subject: string;
  /** The client's address. Clients behind NAT or an undeclared proxy share it. */
  address: string;
}

/** In seconds. */
const NEVER = 1e9;

/** Number of distinct wrong secrets remembered per user. */
const REMEMBERED = 5;

export class Throttle {
  readonly #queries: Queries;
  readonly #organization: string;
  readonly #options: ThrottleOptions;

  constructor(queries: Queries, organization: string, options: ThrottleOptions = defaultThrottle) {
    this.#queries = queries;
    this.#organization = organization;
    this.#options = options;
  }

  /**
   * Counts an attempt in advance, so that concurrent attempts cannot bypass the limit. `succeeded` refunds it.
   * @returns 0, or the seconds to wait, in which case nothing was counted
   */
  async take(attempt: Attempt): Promise<number> {
    const { free } = this.#options;
    const { forgiveSeconds } = this.#options;
    const address = await this.#take(addressKey(this.#organization, attempt), free.address, forgiveSeconds);
    if (address > 0) return address;
    const user = await this.#take(userKey(this.#organization, attempt), free.user, NEVER);
    if (user > 0) await this.#decrement(addressKey(this.#organization, attempt), free.address);
    return user;
  }

  async #take(key: string, free: number, forgiveSeconds: number): Promise<number> {
    const { firstSeconds, maxSeconds, forgetSeconds } = this.#options;
    // One statement, so the row lock serializes attempts across gateways. A blocked row is not changed.
    const counted = await this.#queries.query(
      `INSERT INTO credential_failures AS f (key, failures, last_at) VALUES ($1, 1, clock_timestamp())
       ON CONFLICT (key) DO UPDATE SET (failures, blocked_until, last_at) = (
         SELECT counted.failures,
           CASE WHEN counted.failures >= $2 THEN clock_timestamp() + make_interval(
             secs => least($4::double precision, $3 * power(2, least(counted.failures - $2, 20)))) END,
           counted.at
         FROM (
           SELECT CASE WHEN old.age > $5 THEN 1 ELSE greatest(0, f.failures - old.forgiven) + 1 END AS failures,
             CASE WHEN old.age > $5 OR f.failures <= old.forgiven OR $6::double precision >= ${NEVER} THEN clock_timestamp()
               ELSE f.last_at + make_interval(secs => old.forgiven * $6) END AS at
           FROM (
             SELECT past.age, floor(past.age / $6)::integer AS forgiven
             FROM (SELECT extract(epoch FROM clock_timestamp() - f.last_at)::double precision AS age) AS past
           ) AS old
         ) AS counted)
       WHERE f.blocked_until IS NULL OR f.blocked_until <= clock_timestamp()
       RETURNING failures`,
      [key, free, firstSeconds, maxSeconds, forgetSeconds, forgiveSeconds],
    );
    if (counted.length > 0) return 0;
    const [row] = await this.#queries.query<{ wait: string | number | null }>(
      'SELECT extract(epoch FROM blocked_until - clock_timestamp()) AS wait FROM credential_failures WHERE key = $1',
      [key],
    );
    return Math.max(1, Math.ceil(Number(row?.wait ?? 1)));
  }

  /**
   * Resets the user's count and refunds all of the user's attempts to the address. Otherwise one user who often
   * mistypes before succeeding would lock out everyone at that address.
   */
  async succeeded(attempt: Attempt): Promise<void> {
    const [row] = await this.#queries.query<{ failures: number }>(
      'DELETE FROM credential_failures WHERE key = $1 RETURNING failures',
      [userKey(this.#organization, attempt)],
    );
    // No row means that a concurrent success of the same user has already refunded this attempt.
    const userFailures = Number(row?.failures ?? 0);
    await this.#decrement(addressKey(this.#organization, attempt), this.#options.free.address, userFailures);
  }

  /** @returns the delay that `take` would return, in seconds, or 0. Counts nothing. */
  async blocked(attempt: Attempt): Promise<number> {
    const [row] = await this.#queries.query<{ wait: string | number | null }>(
      `SELECT extract(epoch FROM blocked_until - clock_timestamp()) AS wait FROM credential_failures
       WHERE key IN ($1, $2) AND blocked_until > clock_timestamp() ORDER BY key = $1 DESC`,
      [addressKey(this.#organization, attempt), userKey(this.#organization, attempt)],
    );
    return row === undefined ? 0 : Math.max(1, Math.ceil(Number(row.wait)));
  }

  /** Stores the fingerprint of a wrong secret. Repeating a recent one is not a new guess, so it is refunded. */
  async failed(attempt: Attempt, fingerprint: string): Promise<'new' | 'repeated'> {
    const parameters = [userKey(this.#organization, attempt), fingerprint];
    const added = await this.#queries.query(
      `UPDATE credential_failures SET fingerprints = (array_prepend($2::text, fingerprints))[1:${REMEMBERED}]
       WHERE key = $1 AND array_position(fingerprints, $2::text) IS NULL RETURNING key`,
      parameters,
    );
    if (added.length > 0) return 'new';
    // The user was not blocked when this attempt was admitted, so any block is due to counting it.
    const repeated = await this.#queries.query(
      `UPDATE credential_failures SET failures = greatest(0, failures - 1), blocked_until = NULL
       WHERE key = $1 AND $2::text = ANY (fingerprints) RETURNING key`,
      parameters,
    );
    if (repeated.length === 0) return 'new';
    await this.#decrement(addressKey(this.#organization, attempt), this.#options.free.address);
    return 'repeated';
  }

  /** Refunds an attempt that failed before the password was checked. */
  async refund(attempt: Attempt): Promise<void> {
    await this.#decrement(userKey(this.#organization, attempt), this.#options.free.user);
    await this.#decrement(addressKey(this.#organization, attempt), this.#options.free.address);
  }

  async #decrement(key: string, free: number, attempts = 1): Promise<void> {
    await this.#queries.query(
      `UPDATE credential_failures SET failures = greatest(0, failures - $3::integer),
         blocked_until = CASE WHEN failures - $3::integer < $2 THEN NULL ELSE blocked_until END WHERE key = $1`,
      [key, free, attempts],
    );
  }

  async forget(): Promise<void> {
    await this.#queries.query('DELETE FROM credential_failures WHERE last_at < now() - make_interval(secs => $1)', [
      this.#options.forgetSeconds,
    ]);
  }
}

const userKey = (organization: string, { issuer, subject }: Attempt) =>
  JSON.stringify(['user', organization, issuer, subject]);
const addressKey = (organization: string, { address }: Attempt) =>
  JSON.stringify(['address', organization, clientKey(address)]);
