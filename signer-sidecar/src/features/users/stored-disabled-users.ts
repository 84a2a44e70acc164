import { type RemovedUsers, userHash } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { Store } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import { DisabledUsers } from './disabled-users.ts';
import { removedUsers } from './rows.ts';

/** Maximum delay until a change at another gateway takes effect. */
const REFRESH_MS = 2_000;
/** A list is reported for this long after its read began. */
const CURRENT_MS = 2.5 * REFRESH_MS;

/** The disabled and deleted users at a gateway that has the signer's database. */
export class StoredDisabledUsers extends DisabledUsers {
  readonly #store: Pick<Store, 'query' | 'whenReady'>;
  readonly #organization: string;
  readonly #repeater = new Repeater();
  #latest: { users: RemovedUsers; generation: number; at: number } | undefined;
  #started = 0;

  constructor(store: Pick<Store, 'query' | 'whenReady'>, organization: string) {
    super();
    this.#store = store;
    this.#organization = organization;
  }

  start(): void {
    this.#store.whenReady().then(
      () => this.refresh(),
      () => undefined,
    );
    this.#repeater.startInterval(() => this.refresh(), REFRESH_MS);
  }

  stop(): void {
    void this.#repeater.stop();
  }

  /** Returns the list for the nodes' gateways, or undefined if it may be outdated. */
  current(): RemovedUsers | undefined {
    return this.#latest && performance.now() - this.#latest.at < CURRENT_MS ? this.#latest.users : undefined;
  }

  /** Keeps the last list if the database is unavailable, and only extends it while a failover is being repaired. Never rejects. */
  async refresh(): Promise<void> {
    const [generation, at] = [++this.#started, performance.now()];
    const read = await removedUsers(this.#store, this.#organization).catch(() => undefined);
    const before = this.#latest;
    // A slow query must not overwrite the result of a later one.
    if (read === undefined || generation < (before?.generation ?? 0)) return;
    if (!read.isComplete && before === undefined) return;
    const list = (kind: keyof RemovedUsers): string[] => {
      const found = read.users.filter(({ deleted }) => deleted === (kind === 'deleted')).map(userHash);
      return read.isComplete ? found : [...new Set([...before!.users[kind], ...found])];
    };
    this.#latest = { users: { disabled: list('disabled'), deleted: list('deleted') }, generation, at };
    this.set(this.#latest.users);
  }
}
