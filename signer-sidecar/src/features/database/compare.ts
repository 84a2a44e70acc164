/**
 * Compares a restored database with the chain. The database does not know the references and idempotency keys of
 * payments that were made after its backup, and would pay them again, so an account with such transactions is frozen.
 */
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Logger } from 'pino';
import {
  type ChainClient,
  chainNonce,
  getBlockNumber,
  getHead,
  getNonce,
  getTransactions,
  oneNode,
  orThrow,
} from '../../adapters/geth/chain.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import { type Accounts, bindAccounts } from '../accounts/accounts.ts';
import { expireApprovals } from '../approvals/rows.ts';
import { type AuditedStore, auditedChange } from '../audit/audited-change.ts';
import { auditEntry, NO_DIGEST, ownOrigin } from '../audit/entry.ts';
import { renewFeed } from '../events/rows.ts';
import { insertFreeze } from '../freezes/rows.ts';
import { type MissingNonces, recordMissing, recordsBetween, unsettledAccounts } from './missing-rows.ts';
import { markCompared } from './rows.ts';
import type { SignerDatabase } from './signer-database.ts';

const CHECK_MS = 1_000;
const HASHES_AT_ONCE = 50;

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
    for (const { address, keyId, first } of await unsettledAccounts(store)) {
      const missing = await findMissing(store, node, address, first);
      if (missing !== undefined) behind.push({ ...missing, keyId });
    }
    await this.#record(this.#waiting.id, behind);
  }

  /** Freezes in the transaction that ends the wait, so that no gateway signs in between. */
  async #record(id: string, behind: readonly Behind[]): Promise<void> {
    const origin = ownOrigin(this.#context.node, 'restore', 'the database is behind the chain');
    const recorded = await auditedChange(this.#context, async (queries, record) => {
      if (!(await markCompared(queries, id))) return false;
      for (const missing of behind) {
        const reason = `The restored database lacks ${missing.count} of this account's transactions`;
        await recordMissing(queries, missing);
        await insertFreeze(queries, missing.address, origin.who, reason);
        await record(auditEntry(origin, missing, NO_DIGEST, { kind: 'freeze', action: 'freeze', reason }));
      }
      if (behind.length === 0) return true;
      await renewFeed(queries);
      // A pending request may be one of the missing payments.
      await expireApprovals(queries);
      return true;
    });
    if (!recorded) return;
    if (behind.length === 0) this.#context.log.info('the database has all transactions that the chain has');
    else this.#context.log.error({ behind }, 'froze accounts whose transactions the restored database lacks');
  }
}

/** Finds the nonces from `first` on that are used, in a block or the node's pool, by a transaction that the database lacks. */
async function findMissing(
  queries: Queries,
  node: ChainClient,
  address: string,
  first: number,
): Promise<MissingNonces | undefined> {
  const next = await chainNonce(node, address);
  if (next <= first) return undefined;
  const records = await recordsBetween(queries, address, first, next);
  const known = new Set(records.filter(({ mined }) => mined).map(({ nonce }) => nonce));
  // A transaction that was open in the backup may have been refused later, and its nonce used for another.
  const unsure = records.filter(({ nonce }) => !known.has(nonce));
  for (let at = 0; at < unsure.length; at += HASHES_AT_ONCE) {
    const part = unsure.slice(at, at + HASHES_AT_ONCE);
    for (const [index, found] of (await getTransactions(node, part)).entries()) {
      if (orThrow(found) !== null) known.add(part[index]!.nonce);
    }
  }
  const count = next - first - known.size;
  if (count === 0) return undefined;
  let lowest = first;
  while (known.has(lowest)) lowest += 1;
  const allMined = (await getNonce(node, address)) >= next;
  return { address, first: lowest, next, count, block: allMined ? await getBlockNumber(node) : null };
}
