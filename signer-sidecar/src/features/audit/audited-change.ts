import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import { CommitUnknownError, type Store, type Transaction } from '../../adapters/store/store.ts';
import { databaseError, databaseUnavailable } from '../../base/errors.ts';
import { type Checkable, type CheckedQueries, quorumCheckOf } from '../../base/quorum-check.ts';
import type { Appended, AuditLog } from './log.ts';

/** The audit chain for approvals and freezes. */
const LANE = 'payments';

export type RecordEntry = (entry: AuditEntry) => Promise<void>;

export interface AuditedStore {
  readonly store: Store;
  readonly audit: AuditLog;
}

/**
 * Runs a database transaction that signs nothing. An entry passed to `record` is committed with it.
 * @throws RpcError
 */
export async function auditedChange<T>(
  { store, audit }: AuditedStore,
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

/** Like `auditedChange`, for a write that must pass the administrator quorum. */
export function checkedChange<T>(
  context: AuditedStore,
  caller: Checkable,
  write: (queries: CheckedQueries, record: RecordEntry) => Promise<T>,
): Promise<T> {
  return auditedChange(context, (queries, record) =>
    quorumCheckOf(caller)(queries, record, (checked) => write(checked, record)),
  );
}
