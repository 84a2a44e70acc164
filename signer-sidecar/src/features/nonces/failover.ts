/**
 * Recovers from a database failover. A replica promoted under asynchronous replication lacks the last commits, while
 * the chain has their transactions, so a repeated request would be signed twice. Each gateway therefore restores its
 * recent transactions and stops, and nothing is signed on the new server until all have done so. See
 * docs/adr/0031-recovery-after-a-database-failover.md.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { type ChainClient, getNonce, getTransactions } from '../../adapters/geth/chain.ts';
import type { Store } from '../../adapters/store/store.ts';
import { databaseUnavailable, throwDatabaseError } from '../../base/errors.ts';
import { Repeater } from '../../base/repeater.ts';
import type { AuditLog } from '../audit/log.ts';
import { type StopRecovery, UnrestoredServerError } from '../freezes/recovery.ts';
import type { NewTransaction } from '../transactions/rows.ts';
import {
  checkIn,
  checkOut,
  dropUnchecked,
  firstNonces,
  hasNonceGaps,
  missingTransactions,
  readCheckIn,
  restoreTransaction,
} from './failover-rows.ts';
import { type RecentBatch, RecentTransactions } from './recent.ts';

const CHECK_MS = 2_000;
const RESTORE_AT_ONCE = 50;
/** A request waits this long for the other gateways. */
const REQUEST_WAIT_MS = 3_000;
const RETRY_MS = 250;
/**
 * Time to wait for a gateway that has not checked the new server. It may need 20 seconds to notice an unresponsive
 * server, and then a DNS cache may have to expire. The longer wait applies when the chain shows that transactions were
 * lost.
 */
const WAIT_SECONDS = { nothingLost: 30, lost: 120 };

export interface FailoverParts {
  readonly store: Store;
  readonly chain: ChainClient;
  readonly audit: AuditLog;
  readonly log: Logger;
  /** See RecentStops. */
  readonly stops: { copy(): Promise<unknown>; restore(withLifts: boolean): Promise<number> };
  /** Registers the accounts and their lineages, which a new server may lack, and reads those of other gateways. */
  readonly bindAccounts?: () => Promise<void>;
  /** Drops what this gateway has cached from a server that lacked stops. Signing resumes when it has resolved. */
  readonly onRestored?: (() => Promise<unknown>) | undefined;
}

export class FailoverRecovery implements StopRecovery {
  readonly #parts: FailoverParts;
  readonly #recent = new RecentTransactions();
  /** The server that has all recent transactions. */
  #server: string | undefined;
  /** The server that all gateways have checked. */
  #restored: string | undefined;
  #checking: Promise<void> | undefined;
  readonly #repeater = new Repeater();
  #started = false;

  constructor(parts: FailoverParts) {
    this.#parts = parts;
  }

  remember(batch: RecentBatch): void {
    if (batch.rows.length === 0) return;
    this.#recent.add(batch, performance.now());
    if (batch.server !== this.#server) this.#server = undefined;
  }

  /** Whether no gateway has anything to restore on the server. */
  hasChecked(server: string): boolean {
    return server === this.#server && server === this.#restored;
  }

  assertRestored(server: string): void {
    if (!this.hasChecked(server)) throw databaseUnavailable(new UnrestoredServerError(server));
  }

  async awaitRestored(server: string): Promise<void> {
    const deadline = performance.now() + REQUEST_WAIT_MS;
    for (let attempt = 1; !this.hasChecked(server) && performance.now() < deadline; attempt += 1) {
      if (attempt > 1) await sleep(RETRY_MS);
      await this.check().catch(throwDatabaseError);
    }
    this.assertRestored(server);
  }

  /** Resolves after the first check. Never rejects. */
  start(): Promise<void> {
    this.#started = true;
    const turn = () =>
      this.check().catch((error) => this.#parts.log.debug({ err: error }, 'failed to check for a database failover'));
    this.#repeater.startInterval(turn, CHECK_MS);
    return turn();
  }

  /** Stops checking and deregisters this gateway, so that the others do not wait for it. */
  async stop(): Promise<void> {
    const { store, audit } = this.#parts;
    void this.#repeater.stop();
    if (!this.#started || !store.ready()) return;
    await this.#checking?.catch(() => undefined);
    await checkOut(store, audit.node).catch(() => undefined);
  }

  /** Concurrent calls share one check. */
  check(): Promise<void> {
    if (this.#repeater.stopped) return Promise.resolve();
    this.#checking ??= this.#check().finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  async #check(): Promise<void> {
    const { store, audit, log, stops } = this.#parts;
    await stops.copy();
    const { server, due, unchecked } = await readCheckIn(store, audit.node);
    const changed = server !== this.#server;
    if (changed || due) await this.#parts.bindAccounts?.();
    if (changed) {
      // First, because a lost transaction may have the nonce of a cancelled one.
      const count = await stops.restore(unchecked);
      if (count > 0) log.error({ count }, 'restored stops that the database lost in a failover');
      const batches = this.#recent.notOn(server);
      await this.#restore(batches);
      // Another failover may have happened meanwhile.
      if ((await readCheckIn(store, audit.node)).server !== server) return;
      for (const batch of batches) batch.server = server;
    }
    if (changed || due) await checkIn(store, audit.node, server);
    if (changed) {
      await audit.findGaps();
      if (this.#recent.notOn(server).length === 0) this.#server = server;
    }
    if (unchecked) await this.#dropAbsentGateways();
    if (server !== this.#restored) await this.#resumeIfAllChecked(server);
    await audit.writeGaps();
  }

  async #resumeIfAllChecked(server: string): Promise<void> {
    const { store, audit, onRestored } = this.#parts;
    const latest = await readCheckIn(store, audit.node);
    if (latest.unchecked || latest.server !== server) return;
    await onRestored?.();
    this.#restored = server;
  }

  async #dropAbsentGateways(): Promise<void> {
    const { store, log } = this.#parts;
    if (!(await readCheckIn(store, this.#parts.audit.node)).unchecked) return;
    const lost = await this.#chainShowsLoss().catch(() => true);
    const gateways = await dropUnchecked(store, lost ? WAIT_SECONDS.lost : WAIT_SECONDS.nothingLost);
    if (gateways.length > 0)
      log.warn({ gateways, lost }, 'some gateways did not reconnect after the database server changed');
  }

  async #chainShowsLoss(): Promise<boolean> {
    const { store, chain } = this.#parts;
    for (const { address, first } of await firstNonces(store)) {
      const used = await getNonce(chain, address, 'pending');
      if (await hasNonceGaps(store, address, first, used)) return true;
    }
    return false;
  }

  async #restore(batches: readonly RecentBatch[]): Promise<void> {
    const { store, log } = this.#parts;
    const all = batches.flatMap(({ rows, confirmed }) => rows.map((row) => ({ row, confirmed })));
    if (all.length === 0) return;
    const missing = await missingTransactions(
      store,
      all.map(({ row }) => row.id),
    );
    const lost = all.filter(({ row }) => missing.has(row.id));
    let restored = 0;
    for (let at = 0; at < lost.length; at += RESTORE_AT_ONCE) {
      const part = lost.slice(at, at + RESTORE_AT_ONCE);
      const atNode = await this.#atNode(part.map(({ row }) => row));
      // An unconfirmed transaction is at a node only if another gateway read it from the former primary and sent it.
      const toRestore = part.filter(({ row, confirmed }) => confirmed || atNode?.has(row) !== false);
      for (const address of new Set(toRestore.map(({ row }) => row.address))) {
        await store.transaction(async (queries) => {
          for (const { row } of toRestore) {
            if (row.address === address) await restoreTransaction(queries, row, atNode?.has(row) === true);
          }
        });
      }
      restored += toRestore.length;
    }
    if (restored > 0) log.error({ count: restored }, 'restored transactions that the database lost in a failover');
  }

  /** @returns the rows whose transactions a node has, or undefined if no node responds */
  async #atNode(rows: NewTransaction[]): Promise<Set<NewTransaction> | undefined> {
    const found = await getTransactions(this.#parts.chain, rows).catch(() => undefined);
    if (found === undefined || found.some((one) => one instanceof Error)) return undefined;
    return new Set(rows.filter((_, index) => found[index] !== null));
  }
}
