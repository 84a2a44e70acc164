/**
 * Compares an account's nonces with the chain, and freezes the account if the records do not explain one. The column
 * `nonces.compared` makes the usual case free: nothing is read while neither the chain nor the database is ahead of it.
 * See docs/adr/0088-an-unexplained-nonce-freezes-the-account.md.
 */
import type { Logger } from 'pino';
import { type ChainClient, getNonce, oneNode } from '../../adapters/geth/chain.ts';
import { isLagging } from '../../adapters/geth/lagging.ts';
import { queuedNonces } from '../../adapters/geth/pool.ts';
import { databaseUnavailable, nodeLagging } from '../../base/errors.ts';
import type { Account, Accounts } from '../accounts/accounts.ts';
import { type AuditedStore, auditedChange } from '../audit/audited-change.ts';
import type { Freezes } from '../freezes/freezes.ts';
import { readFreezes } from '../freezes/rows.ts';
import { lockNonceOnServer } from '../nonces/failover-rows.ts';
import type { NonceCheck, NonceState } from '../nonces/nonce-check.ts';
import { setCompared } from '../nonces/rows.ts';
import { findMissing, freezeBehind } from './behind.ts';
import { firstUncompared, type MissingNonces, readMissing } from './missing-rows.ts';

export interface NonceComparisonParts extends AuditedStore {
  readonly chain: ChainClient;
  readonly accounts: Pick<Accounts, 'all' | 'lineage'>;
  readonly freezes: Pick<Freezes, 'expireLease'>;
  readonly log: Logger;
  /** Called with the number of nonces that the records do not explain. */
  readonly onForeign?: ((address: string, count: number) => void) | undefined;
}

export class NonceComparison implements NonceCheck {
  readonly #parts: NonceComparisonParts;
  /** By address, the database storage whose open transactions were compared too. */
  readonly #storages = new Map<string, string>();
  /** The database storage in use, and when this gateway first saw it, as Unix time in seconds. */
  #seen: { storage: string; since: number } | undefined;

  constructor(parts: NonceComparisonParts) {
    this.#parts = parts;
  }

  otherKeys(address: string): string[] {
    const { accounts } = this.#parts;
    const configured = new Set(accounts.all().map((key) => key.address));
    return accounts
      .lineage({ address })
      .flatMap((key) => (key.address !== address && configured.has(key.address) ? key.address : []));
  }

  isDue(address: string, { next, floor, compared, storage }: NonceState, through = -1): boolean {
    return this.#storages.get(address) !== storage || Math.max(next, floor) > Math.max(compared ?? -1, through);
  }

  /** Reads the chain without the account's lock, and then records the result under it. */
  async compare(address: string, state: NonceState, from?: number): Promise<number> {
    const { store, chain, accounts } = this.#parts;
    const account = accounts.all().find((key) => key.address === address)!;
    const { storage } = state;
    const node = oneNode(chain);
    const isFirst = this.#storages.get(address) !== storage;
    if (this.#seen?.storage !== storage) this.#seen = { storage, since: Date.now() / 1000 };
    if (isFirst && (await isLagging(node, this.#seen.since))) throw nodeLagging();
    const find = async () => {
      const [latest, pending] = await Promise.all([getNonce(node, address), getNonce(node, address, 'pending')]);
      const next = Math.max(latest, pending);
      const queued = isFirst ? await queuedNonces(node, address) : [];
      // The history of an imported key ends where the signer first sees the key.
      const start = account.imported ? next : 0;
      const first = await firstUncompared(store, address, { start, withOpen: isFirst, from });
      // A nonce that was allocated twice is noticed only once it is mined, which can be after later ones were reported.
      const [reported] = from === undefined ? [] : await readMissing(store, [address]);
      const earlier = reported && { first: from!, next: Math.min(reported.first, next) };
      const missing =
        (earlier && (await findMissing(store, node, address, earlier))) ??
        (await findMissing(store, node, address, { first, next, queued }));
      return { missing, next, explained: Math.max(latest, state.compared === null ? start : 0) };
    };
    // A transaction can be mined, dropped or repriced between two calls, so only a repeated finding counts.
    let found = await find();
    for (let suspect: number | undefined; found.missing !== undefined && found.missing.first !== suspect; ) {
      suspect = found.missing.first;
      found = await find();
    }
    await this.#record(account, state, found.missing, found.explained);
    this.#parts.freezes.expireLease();
    this.#storages.set(address, storage);
    return found.next;
  }

  /** @param explained without missing transactions, the new value of `compared` */
  async #record(
    { address, keyId, usedElsewhere }: Account,
    { storage, floor }: NonceState,
    missing: MissingNonces | undefined,
    explained: number,
  ): Promise<void> {
    const { audit, log, onForeign } = this.#parts;
    const isNew = await auditedChange(this.#parts, async (queries, record) => {
      const lock = await lockNonceOnServer(queries, address, floor);
      if (lock.storage !== storage) throw databaseUnavailable(new Error('the database was restarted or restored'));
      const compared = lock.compared ?? 0;
      if (missing === undefined || usedElsewhere) {
        // A frozen account stays due, so that each gateway reads the freeze before its next signature.
        if (!(await readFreezes(queries)).has(address) || lock.compared === null)
          await setCompared(queries, address, Math.max(compared, missing?.next ?? explained));
        return missing !== undefined;
      }
      // Another gateway may have reported the same nonces meanwhile.
      const [reported] = await readMissing(queries, [address]);
      if (reported !== undefined && missing.first < reported.next && missing.next > reported.first) return false;
      // Below every nonce, so that the account is due even at a gateway whose node lacks these transactions.
      await setCompared(queries, address, -1);
      await freezeBehind(queries, record, audit.node, { ...missing, keyId });
      return true;
    });
    if (!isNew) return;
    const { first, count } = missing!;
    const fields = { account: address, first, count };
    if (usedElsewhere) log.info(fields, 'another sender has used nonces of the account');
    else log.error(fields, 'froze an account whose transactions the database lacks');
    onForeign?.(address, count);
  }
}
