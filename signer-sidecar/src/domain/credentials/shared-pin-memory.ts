/** Refused PINs, remembered for all sidecars of the organization together: a token locks after few wrong ones, whoever shows them. */
import { createHmac, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { DatabaseConfig } from '@quorum-operator/common/contracts/door-config.ts';
import type { PinMemory } from '../../adapters/hsm/pin-memory.ts';
import type { Queries } from '../../adapters/store/store.ts';

/** A gateway that has neither reported a result nor renewed its claim for this long has ended. Seconds. */
const LOGIN_SECONDS = 15;
/** Who asks waits less than the door does for the HSM process. */
const PATIENCE_MS = 20_000;
/** So long a database that is away is waited for. The HSM process has to log in after that, before its time to start is over. */
const AWAY_MS = 10_000;
const PAUSE_MS = 50;
const RECORD_PAUSE_MS = 1_000;
/** Seconds. */
const NEVER = 1e12;
/** An embedded database counts milliseconds: what comes right after the attempt may seem to be of before it. Seconds. */
const SAME_TIME = 0.05;

export class SharedPinMemory implements PinMemory {
  readonly #queries: Queries;
  readonly #key: () => string | Buffer;
  readonly #forgetSeconds: number;

  /**
   * @param key not in the database, and the same at every sidecar: PINs are short, and would be guessed from a plain hash
   * @param forgetSeconds after so long a refused PIN may be tried once more
   */
  constructor(queries: Queries, key: () => string | Buffer, forgetSeconds = Number.POSITIVE_INFINITY) {
    this.#queries = queries;
    this.#key = key;
    this.#forgetSeconds = forgetSeconds;
  }

  /** One sidecar at a time shows the token a PIN, so that a wrong one costs one attempt also when all come at once. */
  async mayTry(pin: string, brought: boolean): Promise<boolean> {
    const name = this.#nameOf(pin);
    for (const since = performance.now(); ; await sleep(PAUSE_MS)) {
      const waited = performance.now() - since;
      try {
        const taken = await this.#take(name, brought);
        if (taken !== undefined) return taken;
      } catch (error) {
        if (waited > AWAY_MS) throw error;
      }
      if (waited > PATIENCE_MS)
        throw new Error('timed out waiting for another gateway to finish logging in with the same PIN');
    }
  }

  /** @returns undefined while another sidecar is trying it */
  async #take(name: string, brought: boolean): Promise<boolean | undefined> {
    const taken = await this.#queries.query(
      `INSERT INTO pin_logins AS p (pin, refused, at) VALUES ($1, false, clock_timestamp())
       ON CONFLICT (pin) DO UPDATE SET refused = false, at = clock_timestamp()
         WHERE extract(epoch FROM clock_timestamp() - p.at) > CASE WHEN p.refused THEN $2::float8 ELSE ${LOGIN_SECONDS} END
       RETURNING pin`,
      [name, brought ? -1 : Math.min(this.#forgetSeconds, NEVER)],
    );
    if (taken.length > 0) return true;
    const [row] = await this.#queries.query<{ refused: boolean }>('SELECT refused FROM pin_logins WHERE pin = $1', [
      name,
    ]);
    return row?.refused === true && !brought ? false : undefined;
  }

  async renew(pin: string): Promise<boolean> {
    const renewed = await this.#queries.query(
      'UPDATE pin_logins SET at = clock_timestamp() WHERE pin = $1 AND NOT refused RETURNING pin',
      [this.#nameOf(pin)],
    );
    return renewed.length > 0;
  }

  /** A refusal is written down however long the database is away: nobody else may spend an attempt once it is back. */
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

  /** There is no row yet when the PIN was shown without the database. What others did since counts more. */
  async #refused(name: string, secondsAgo: number): Promise<void> {
    await this.#queries.query(
      `INSERT INTO pin_logins AS p (pin, refused, at)
         VALUES ($1, true, clock_timestamp() - make_interval(secs => $2::float8))
       ON CONFLICT (pin) DO UPDATE SET refused = true, at = excluded.at
         WHERE p.at <= excluded.at + make_interval(secs => ${SAME_TIME})`,
      [name, secondsAgo],
    );
  }

  #nameOf(pin: string): string {
    return createHmac('sha256', this.#key()).update(`refused PIN ${pin}`).digest('hex');
  }
}

/**
 * A key that the organization's gateways share and the database does not have. It is read each time, as it may be renewed;
 * a PIN that was refused before may then be tried once more. An embedded database has one gateway.
 */
export function pinMemoryKey(database: DatabaseConfig): () => string | Buffer {
  if (database.kind === 'postgres') {
    return () => readFileSync(database.fingerprintKeyFile ?? database.keyFile ?? database.passwordFile!);
  }
  const key = randomBytes(32);
  return () => key;
}
