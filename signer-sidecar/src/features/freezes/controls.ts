import type { ControlsObservation } from '@quorum-operator/common/contracts/status.ts';
import { Gauge, type Registry } from 'prom-client';
import type { Store } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import type { Account } from '../accounts/accounts.ts';
import { readFreezes } from './rows.ts';

const POLL_MS = 3_000;

/** Reports freezes for status and metrics. Keeps the last result while the database is unavailable. */
export class ControlsWatch {
  readonly #store: Store;
  readonly #accounts: readonly Account[];
  readonly #frozen: Gauge;
  readonly #repeater = new Repeater();
  #latest: ControlsObservation = {};

  constructor(store: Store, accounts: readonly Account[], registry: Registry) {
    this.#store = store;
    this.#accounts = accounts;
    this.#frozen = new Gauge({
      name: 'quorum_signer_account_frozen',
      help: '1 if an administrator has frozen the account.',
      labelNames: ['account'],
      registers: [registry],
    });
    this.#repeater.startInterval(() => this.#read(), POLL_MS);
  }

  latest(): ControlsObservation {
    return this.#latest;
  }

  stop(): void {
    void this.#repeater.stop();
  }

  async #read(): Promise<void> {
    if (!this.#store.ready()) return;
    const freezes = await readFreezes(this.#store);
    const frozen = this.#accounts.flatMap(({ address }) => {
      const freeze = freezes.get(address);
      this.#frozen.set({ account: address }, freeze === undefined ? 0 : 1);
      return freeze === undefined ? [] : [{ address, since: freeze.since }];
    });
    this.#latest = { frozen };
  }
}
