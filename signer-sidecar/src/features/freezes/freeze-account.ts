import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { databaseError } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import type { Account, Accounts } from '../accounts/accounts.ts';
import { type AuditedStore, auditedChange, checkedChange, type RecordEntry } from '../audit/audited-change.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import type { Freezes } from './freezes.ts';
import { deleteFreeze, type Freeze, insertFreeze, insertLaterFreeze, readFreezes, withLaterFreezes } from './rows.ts';
import { type FreezeView, withUnmined } from './views.ts';

export interface FreezeContext extends AuditedStore {
  readonly accounts: Accounts;
  readonly freezes: Freezes;
  readonly authorization: { authenticate(caller: Caller, account: Account, intent: Intent): Promise<string[]> };
}

/**
 * Returns when no gateway signs or sends for a user any more. Needs neither the HSM nor a node, and is safe to repeat.
 * Another user or another reason makes a new freeze, which is recorded although the account is already frozen.
 * @throws RpcError
 */
export async function freezeAccount(
  context: FreezeContext,
  account: Account,
  caller: Caller,
  reason: string | undefined,
): Promise<FreezeView> {
  try {
    const { address } = account;
    const entry = freezeEntry('freeze', account, caller, reason);
    const freezeFirst = async (queries: Queries, record: RecordEntry): Promise<Freeze | undefined> => {
      if (!(await insertFreeze(queries, address, caller.identity, reason))) return undefined;
      await record(entry);
      return (await readFreezes(queries)).get(address);
    };
    const freezeAgain = async (queries: Queries, record: RecordEntry): Promise<Freeze> => {
      if (await insertLaterFreeze(queries, address, caller.identity, reason)) await record(entry);
      return (await withLaterFreezes(queries)).get(address)!;
    };
    // The first freeze does not wait for the quorum's lock. A later one needs it to end a waiting unfreeze.
    const freeze =
      (await auditedChange(context, freezeFirst)) ??
      (await checkedChange(
        context,
        caller,
        async (...write) => (await freezeFirst(...write)) ?? freezeAgain(...write),
      ));
    await context.freezes.settle(account);
    return await withUnmined(context.store, address, freeze);
  } catch (error) {
    throw databaseError(error);
  }
}

/** Needs the administrator's session or password, so that a stolen token can stop signing but not resume it. */
export async function unfreezeAccount(
  context: FreezeContext,
  account: Account,
  caller: Caller,
  reason: string | undefined,
): Promise<void> {
  const rules = await context.authorization.authenticate(caller, account, {
    kind: 'message',
    method: methodOf('unfreeze'),
  });
  await checkedChange(context, caller, async (queries, record) => {
    const wasFrozen = await deleteFreeze(queries, account.address);
    if (wasFrozen) await record(freezeEntry('unfreeze', account, { ...caller, rules }, reason));
  });
}

type Action = 'freeze' | 'unfreeze';

const methodOf = (action: Action): string => `POST /v1/accounts/{account}/${action}`;

function freezeEntry(action: Action, account: Account, { identity, rules }: Caller, reason?: string): AuditEntry {
  const origin = {
    who: identity,
    method: methodOf(action),
    verdict: { result: 'allowed' as const, rules: [...rules] },
  };
  return auditEntry(origin, account, NO_DIGEST, { kind: 'freeze', action, reason });
}
