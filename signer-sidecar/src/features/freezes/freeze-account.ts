import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Caller } from '../../base/caller.ts';
import { databaseError } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import type { Account, Accounts } from '../accounts/accounts.ts';
import { type AuditedStore, auditedChange } from '../audit/audited-change.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import { requireUpgraded } from '../upgrades/older-gateways.ts';
import type { Freezes } from './freezes.ts';
import { deleteFreeze, type Freeze, insertFreeze, readFreezes } from './rows.ts';

export interface FreezeContext extends AuditedStore {
  readonly accounts: Accounts;
  readonly freezes: Freezes;
  readonly authorization: { authenticate(caller: Caller, account: Account, intent: Intent): Promise<string[]> };
}

/**
 * Returns when no gateway signs for a user any more. Needs neither the HSM nor a node, and is safe to repeat.
 * @throws RpcError
 */
export async function freezeAccount(
  context: FreezeContext,
  account: Account,
  caller: Caller,
  reason: string | undefined,
): Promise<Freeze> {
  try {
    await requireUpgraded(context.store, 'freeze');
    const freeze = await auditedChange(context, async (queries, record) => {
      const isNew = await insertFreeze(queries, account.address, caller.identity, reason);
      if (isNew) await record(freezeEntry('freeze', account, caller, reason));
      return (await readFreezes(queries)).get(account.address)!;
    });
    await context.freezes.settle(account);
    return freeze;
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
  await auditedChange(context, async (queries, record) => {
    await caller.checkQuorum?.(queries, record);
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
