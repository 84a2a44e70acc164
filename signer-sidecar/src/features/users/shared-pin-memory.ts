/** Refused PINs are remembered for all gateways, because a token locks after a few wrong PINs in total. */
import { createHmac, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { PinMemory } from '../../adapters/hsm/pin-memory.ts';
import type { Queries } from '../../adapters/store/store.ts';

/** A gateway that neither reports a result nor renews its claim for this long is presumed dead. */
const LOGIN_SECONDS = 15;
/** Maximum wait for another gateway's login. Shorter than the gateway's timeout for the HSM process. */
const CLAIM_TIMEOUT_MS = 20_000;
/** Maximum wait for an unavailable database. The HSM process must still log in before its startup timeout. */
const DATABASE_TIMEOUT_MS = 10_000;
const PAUSE_MS = 50;
const RECORD_PAUSE_MS = 1_000;
/** In seconds. */
const NEVER = 1e12;
/** The embedded database has millisecond precision, so a refusal can seem to precede its attempt. */
const CLOCK_TOLERANCE_SECONDS = 0.05;

export class SharedPinMemory implements PinMemory {
  readonly #queries: Queries;
  readonly #key: () => string | Buffer;
  readonly #forgetSeconds: number;

  /**
   * @param key HMAC key that all gateways share and the database does not hold; a plain hash of a short PIN is
   * guessable
   * @param forgetSeconds time after which a refused PIN may be tried once more
   */
  constructor(queries: Queries, key: () => string | Buffer, forgetSeconds = Number.POSITIVE_INFINITY) {
    this.#queries = queries;
    this.#key = key;
    this.#forgetSeconds = forgetSeconds;
  }

  /** Lets one gateway at a time try a PIN, so that concurrent logins with a wrong PIN cost a single attempt. */
  async mayTry(pin: string, userSupplied: boolean): Promise<boolean> {
    const name = this.#nameOf(pin);
    for (const since = performance.now(); ; await sleep(PAUSE_MS)) {
      const waited = performance.now() - since;
      try {
        const taken = await this.#take(name, userSupplied);
        if (taken !== undefined) return taken;
      } catch (error) {
        if (waited > DATABASE_TIMEOUT_MS) throw error;
      }
      if (waited > CLAIM_TIMEOUT_MS)
        throw new Error('timed out waiting for another gateway to finish logging in with the same PIN');
    }
  }

  /** @returns whether the PIN may be tried, or undefined while another gateway is trying it */
  async #take(name: string, userSupplied: boolean): Promise<boolean | undefined> {
    const taken = await this.#queries.query(
      `INSERT INTO pin_logins AS p (pin, refused, at) VALUES ($1, false, clock_timestamp())
       ON CONFLICT (pin) DO UPDATE SET refused = false, at = clock_timestamp()
         WHERE extract(epoch FROM clock_timestamp() - p.at) > CASE WHEN p.refused THEN $2::float8 ELSE ${LOGIN_SECONDS} END
       RETURNING pin`,
      [name, userSupplied ? -1 : Math.min(this.#forgetSeconds, NEVER)],
    );
    if (taken.length > 0) return true;
    const [row] = await this.#queries.query<{ refused: boolean }>('SELECT refused FROM pin_logins WHERE pin = $1', [
      name,
    ]);
    return row?.refused === true && !userSupplied ? false : undefined;
  }

  async renew(pin: string): Promise<boolean> {
    const renewed = await this.#queries.query(
      'UPDATE pin_logins SET at = clock_timestamp() WHERE pin = $1 AND NOT refused RETURNING pin',
      [this.#nameOf(pin)],
    );
    return renewed.length > 0;
  }

  /**
   * Records a login result. A refusal is retried for as long as the database is down, so that no other gateway spends
   * an attempt afterwards.
   */
  async tried(pin: string, refused: boolean): Promise<void> {
    const name = this.#nameOf(pin);
    for (const since = performance.now(); ; await sleep(RECORD_PAUSE_MS, undefined, { ref: false })) {
      const seconds = (performance.now() - since) / 1000;
      try {
        if (refused) await this.#refused(name, seconds);
        else await this.#queries.query('DELETE FROM pin_logins WHERE pin = $1', [name]);
        return;
      } catch (error) {
        if (!refused && seconds > LOGIN_SECONDS) throw error;
      }
    }
  }

  /** Upserts, because a PIN tried during a database outage has no row. A newer result from another gateway wins. */
  async #refused(name: string, secondsAgo: number): Promise<void> {
    await this.#queries.query(
      `INSERT INTO pin_logins AS p (pin, refused, at)
         VALUES ($1, true, clock_timestamp() - make_interval(secs => $2::float8))
       ON CONFLICT (pin) DO UPDATE SET refused = true, at = excluded.at
         WHERE p.at <= excluded.at + make_interval(secs => ${CLOCK_TOLERANCE_SECONDS})`,
      [name, secondsAgo],
    );
  }

  #nameOf(pin: string): string {
    return createHmac('sha256', this.#key()).update(`refused PIN ${pin}`).digest('hex');
  }
}

/**
 * Returns a key that the organization's gateways share and the database does not hold. The file is read on each use
 * because it may be renewed; a refused PIN can then be tried once more. An embedded database has only one gateway, so a
 * random key suffices.
 */
export function pinMemoryKey(database: DatabaseConfig): () => string | Buffer {
  if (database.kind === 'postgres') {
    return () => readFileSync(database.fingerprintKeyFile ?? database.keyFile ?? database.passwordFile!);
  }
  const key = randomBytes(32);
  return () => key;
}
