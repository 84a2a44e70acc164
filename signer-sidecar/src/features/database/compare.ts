/** Compares all accounts of a loaded database with the chain, before the database is used for anything else. */
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Logger } from 'pino';
import { type ChainClient, chainNonce, getHead, oneNode } from '../../adapters/geth/chain.ts';
import { Repeater } from '../../base/repeater.ts';
import { type Accounts, bindAccounts } from '../accounts/accounts.ts';
import { type AuditedStore, auditedChange } from '../audit/audited-change.ts';
import { renewFeed } from '../events/rows.ts';
import { findMissing, freezeBehind } from './behind.ts';
import { firstUncompared, type MissingNonces, registeredAccounts } from './missing-rows.ts';
import { markCompared } from './rows.ts';
import type { SignerDatabase } from './signer-database.ts';

const CHECK_MS = 1_000;

type Behind = MissingNonces & { readonly keyId: string };

export interface ComparisonContext extends AuditedStore {
  readonly node: string;
  readonly chainConfig: GatewayConfig['chain'];
  readonly chain: ChainClient;
  readonly accounts: Accounts;
  readonly log: Logger;
}

export class ChainComparison {
  readonly #database: SignerDatabase;
  readonly #context: ComparisonContext;
  readonly #repeater = new Repeater();
  /** The database that waits, and since when, as Unix time in seconds. */
  #waiting: { id: string; since: number } | undefined;
  #lastError: string | undefined;

  constructor(database: SignerDatabase, context: ComparisonContext) {
    this.#database = database;
    this.#context = { ...context, store: database.beforeComparison };
  }

  start(): void {
    const failed = (err: Error): void => {
      if (err.message !== this.#lastError)
        this.#context.log.warn({ err }, 'failed to compare the database with the chain; retrying');
      this.#lastError = err.message;
    };
    this.#repeater.start(() => this.#compareIfDue().catch(failed), CHECK_MS);
  }

  stop(): Promise<void> {
    return this.#repeater.stop();
  }

  async #compareIfDue(): Promise<void> {
    const { store, chain, accounts, chainConfig } = this.#context;
    const id = this.#database.uncompared();
    if (id !== this.#waiting?.id) this.#waiting = id === undefined ? undefined : { id, since: Date.now() / 1000 };
    if (this.#waiting === undefined) return;
    const node = oneNode(chain);
    // Only a new block proves that the node is synced: a node without peers reports that it is not syncing.
    const head = await getHead(node);
    if (Number(head.timestamp) < this.#waiting.since) return;
    await bindAccounts(store, accounts, chainConfig);
    const behind: Behind[] = [];
    for (const { address, keyId } of await registeredAccounts(store)) {
      const first = await firstUncompared(store, address, { start: 0, withOpen: true });
      const missing = await findMissing(store, node, address, { first, next: await chainNonce(node, address) });
      if (missing !== undefined) behind.push({ ...missing, keyId });
    }
    await this.#record(this.#waiting.id, behind);
  }

  /** Freezes in the transaction that ends the wait, so that no gateway signs in between. */
  async #record(id: string, behind: readonly Behind[]): Promise<void> {
    const recorded = await auditedChange(this.#context, async (queries, record) => {
      if (!(await markCompared(queries, id))) return false;
      for (const missing of behind) await freezeBehind(queries, record, this.#context.node, missing);
      if (behind.length > 0) await renewFeed(queries);
      return true;
    });
    if (!recorded) return;
    if (behind.length === 0) this.#context.log.info('the database has all transactions that the chain has');
    else this.#context.log.error({ behind }, 'froze accounts whose transactions the restored database lacks');
  }
}
