import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { databaseError } from '../../base/errors.ts';
import type { Account, Accounts } from '../accounts/accounts.ts';
import { type AuditedStore, auditedChange, checkedChange, type RecordEntry } from '../audit/audited-change.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import { readDeclared, type SignerName } from '../configuration/rows.ts';
import type { Freezes } from './freezes.ts';
import {
  deleteFreeze,
  type Freeze,
  insertFreeze,
  insertLaterFreeze,
  readFreezes,
  registeredKeys,
  withLaterFreezes,
} from './rows.ts';
import { type FreezeView, withUnmined } from './views.ts';

export interface FreezeContext extends AuditedStore, SignerName {
  readonly accounts: Accounts;
  readonly freezes: Freezes;
}

interface FreezeRequest {
  readonly caller: Caller;
  /** The route's name in the audit log. */
  readonly method: string;
  readonly reason?: string | undefined;
}

/**
 * Returns one key of each of the signer's accounts. It includes retired accounts, whose signed transactions are still
 * sent, and those that only other gateways have during a rollout.
 */
export async function everyAccount(context: FreezeContext): Promise<Account[]> {
  const { store, accounts } = context;
  await accounts.readLineages(store);
  const known = accounts.known();
  const newestKey = (key: Account): Account | undefined =>
    accounts.lineage(key).findLast(({ retired }) => !retired) ?? accounts.lineage(key)[0];
  const { accounts: declared = [] } = (await readDeclared(store, context)).configuration;
  const others = declared.map(({ address }) => address).filter((each) => !known.some((key) => key.address === each));
  return [...known.filter((key) => newestKey(key)?.address === key.address), ...(await registeredKeys(store, others))];
}

/**
 * Returns when no gateway signs or sends for a user with these accounts any more. Needs neither the HSM nor a node, and
 * is safe to repeat. Another user or another reason makes a new freeze, which is recorded although the account is already frozen.
 * @throws RpcError
 */
export async function freezeAccounts(
  context: FreezeContext,
  accounts: readonly Account[],
  request: FreezeRequest,
): Promise<{ name: string; address: string; frozen: FreezeView }[]> {
  try {
    // 1. First freezes do not wait for the quorum's lock. Each has its own transaction, because one that holds a row of
    // `freezes` while it waits for the audit log could deadlock with an unfreeze.
    const freezes = new Map<Account, Freeze | undefined>();
    for (const account of accounts)
      freezes.set(account, await auditedChange(context, (...write) => freezeFirst(account, request, ...write)));

    // 2. A later freeze needs that lock to end a waiting unfreeze.
    for (const account of accounts.filter((each) => freezes.get(each) === undefined))
      freezes.set(
        account,
        await checkedChange(context, request.caller, (...write) => freezeAgain(account, request, ...write)),
      );

    // 3. What is held is known once every gateway has stopped.
    await context.freezes.settle(...accounts);
    const views = [];
    for (const [{ name, address }, freeze] of freezes)
      views.push({ name, address, frozen: await withUnmined(context.store, address, freeze!) });
    return views;
  } catch (error) {
    throw databaseError(error);
  }
}

/** Returns undefined if the account was already frozen. */
async function freezeFirst(
  account: Account,
  request: FreezeRequest,
  queries: Queries,
  record: RecordEntry,
): Promise<Freeze | undefined> {
  if (!(await insertFreeze(queries, account.address, request.caller.identity, request.reason))) return undefined;
  await record(freezeEntry('freeze', account, request));
  return (await readFreezes(queries)).get(account.address);
}

async function freezeAgain(
  account: Account,
  request: FreezeRequest,
  queries: Queries,
  record: RecordEntry,
): Promise<Freeze> {
  // The account may have been unfrozen while this request waited for the lock.
  const first = await freezeFirst(account, request, queries, record);
  if (first !== undefined) return first;
  if (await insertLaterFreeze(queries, account.address, request.caller.identity, request.reason))
    await record(freezeEntry('freeze', account, request));
  return (await withLaterFreezes(queries)).get(account.address)!;
}

export async function unfreezeAccount(context: FreezeContext, account: Account, request: FreezeRequest): Promise<void> {
  await checkedChange(context, request.caller, async (queries, record) => {
    if (await deleteFreeze(queries, account.address)) await record(freezeEntry('unfreeze', account, request));
  });
}

function freezeEntry(
  action: 'freeze' | 'unfreeze',
  account: Account,
  { caller: { identity, rules }, method, reason }: FreezeRequest,
): AuditEntry {
  const origin = { who: identity, method, verdict: { result: 'allowed' as const, rules: [...rules] } };
  return auditEntry(origin, account, NO_DIGEST, { kind: 'freeze', action, reason });
}
