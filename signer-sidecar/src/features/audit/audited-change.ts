import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import { chainNonce } from '../../adapters/geth/chain.ts';
import { CommitUnknownError, type Transaction } from '../../adapters/store/store.ts';
import { databaseError, databaseUnavailable } from '../../base/errors.ts';
import type { Account } from '../accounts/accounts.ts';
import { lockLineage } from '../accounts/lineages.ts';
import { LockedAccount } from '../nonces/locked.ts';
import type { SignerContext } from '../sending/context.ts';
import { lockNonce } from '../transactions/rows.ts';
import type { Appended } from './log.ts';

/** The audit chain for approvals and freezes. */
const LANE = 'payments';

type RecordEntry = (entry: AuditEntry) => Promise<void>;

/**
 * Runs a database transaction that signs nothing. An entry passed to `record` is committed with it.
 * @throws RpcError
 */
export async function auditedChange<T>(
  { store, audit }: SignerContext,
  work: (queries: Transaction, record: RecordEntry) => Promise<T>,
): Promise<T> {
  const appended: Appended[] = [];
  try {
    const result = await store.transaction((queries) =>
      work(queries, async (entry) => void appended.push(await audit.append(queries, [entry], LANE))),
    );
    for (const each of appended) audit.committed(each);
    return result;
  } catch (error) {
    throw error instanceof CommitUnknownError ? databaseUnavailable(error) : databaseError(error);
  }
}

/** Like `auditedChange`, under the account's lock. Allocates no nonce. */
export async function lockedChange<T>(
  context: SignerContext,
  { address }: Account,
  work: (locked: LockedAccount, record: RecordEntry) => Promise<T>,
): Promise<T> {
  // This may be the account's first use, so seed its nonce row from the chain.
  const seed = await chainNonce(context.chain, address);
  return auditedChange(context, async (queries, record) => {
    await lockNonce(queries, address, seed);
    await lockLineage(queries, address);
    return work(new LockedAccount(queries, address), record);
  });
}
