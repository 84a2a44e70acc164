/** Chooses which key of a rotated account pays a transfer, so that a request works before, while and after the funds move. */
import type { Caller } from '../../base/caller.ts';
import { RpcError } from '../../base/errors.ts';
import type { Account } from '../accounts/accounts.ts';
import { dependsOnState } from '../gas/simulate.ts';
import { awaitMined } from '../gas/unmined.ts';
import { Funds } from '../nonces/funds.ts';
import { useOfKey } from '../transactions/idempotency.ts';
import { simulateTransfer } from './check.ts';
import type { PaymentContext, ViewContext } from './context.ts';
import type { Signable, Transfer } from './transfer.ts';

/** Refusals, with nothing signed, that show that another key has become the right one. */
const OUTDATED_CHOICE = new Set(['insufficient_funds', 'idempotency_conflict', 'retired_account', 'unknown_account']);
const MAX_ATTEMPTS = 3;

/**
 * Runs `pay` with the key that signed an earlier copy of the request, or else with `payingKey`. The choice takes no
 * lock, so it is made again if the funds, or a concurrent copy of the request, went to another key meanwhile.
 * @param isKeyNew whether the caller has just found the idempotency key unused
 */
export async function withPayingKey<Request extends Signable, T>(
  context: PaymentContext,
  transfer: Request,
  caller: Caller,
  pay: (transfer: Request) => Promise<T>,
  isKeyNew = false,
): Promise<T> {
  const choose = async (): Promise<Account> => {
    const use = await useOfKey(context, caller, transfer.account);
    const earlier = use && (await context.accounts.find(context.store, use.address));
    return earlier ?? payingKey(context, transfer, caller.stopWaiting);
  };
  let account = await (isKeyNew ? payingKey(context, transfer, caller.stopWaiting) : choose());
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await pay({ ...transfer, account });
    } catch (error) {
      const isOutdated = dependsOnState(error) || (error instanceof RpcError && OUTDATED_CHOICE.has(error.data.reason));
      if (!isOutdated || attempt === MAX_ATTEMPTS) throw error;
      const refused = account;
      account = await choose();
      if (account.address === refused.address) throw error;
    }
  }
}

/** Returns the keys that may pay the transfer, newest first, or else the key that it names. Needs no node. */
export function candidateKeys(
  { accounts, policies }: ViewContext,
  { account, operation, recipient }: Pick<Transfer, 'account' | 'operation' | 'recipient'>,
): Account[] {
  // A transfer between the account's own keys moves its funds, and means exactly the key that it names.
  if (operation !== 'mint' && accounts.lineage(account).some(({ address }) => address === recipient)) return [account];
  // The policies retire a key before the gateway restarts.
  const active = policies?.engine.snapshot()?.accounts?.active;
  const keys = accounts.payers(account).filter(({ name }) => active?.includes(name) ?? true);
  return keys.length === 0 ? [account] : keys.reverse();
}

/**
 * Returns the newest key that can pay the transfer, so that an old key's balance stays still once its successor has
 * funds. If no key can pay, returns the one whose refusal explains the most.
 */
export async function payingKey(context: PaymentContext, transfer: Signable, stop?: AbortSignal): Promise<Account> {
  // Roles, ownership and allowances belong to one address.
  if (transfer.call !== undefined) return transfer.account;
  const keys = candidateKeys(context, transfer);
  if (keys.length === 1) return keys[0]!;
  const { key, shortfall } = await closestKey(context, transfer, keys);
  // The balance check cannot see a private transfer that is emptying an old key.
  if (shortfall === undefined && (transfer.privacy === undefined || key === keys[0])) return key;
  // Funds on their way between two keys are available to neither until they are mined.
  await Promise.all(keys.slice(1).map((old) => awaitSigned(context, old, stop)));
  return (await closestKey(context, transfer, keys)).key;
}

async function closestKey(
  context: PaymentContext,
  transfer: Transfer,
  keys: readonly Account[],
): Promise<{ key: Account; shortfall?: bigint }> {
  let closest: { key: Account; shortfall: bigint } | undefined;
  for (const key of keys) {
    const shortfall = await shortfallOf(context, { ...transfer, account: key });
    if (shortfall === undefined) return { key };
    if (closest === undefined || shortfall < closest.shortfall) closest = { key, shortfall };
  }
  return closest!;
}

/** @returns the base units that the key lacks, 0 if it cannot pay for another reason, or undefined if it can pay */
async function shortfallOf(context: PaymentContext, transfer: Transfer): Promise<bigint | undefined> {
  try {
    const { cost } = await simulateTransfer(context, transfer);
    await new Funds(context.store, transfer.account.address).check(context.chain, { native: cost });
    return undefined;
  } catch (error) {
    // The payment itself reports the error, after it has checked the policies and the session.
    if (!(error instanceof RpcError)) return 0n;
    const { reason, token, needed, pending, balance } = error.data;
    if (reason !== 'insufficient_funds' || token !== transfer.token) return 0n;
    return BigInt(needed as string) + BigInt(pending as string) - BigInt(balance as string);
  }
}

async function awaitSigned(
  { chain, allocator }: PaymentContext,
  { address }: Account,
  stop?: AbortSignal,
): Promise<void> {
  const next = await allocator.nextNonce(address);
  await awaitMined(chain, { address, mined: 0, next, since: performance.now() }, stop);
}
