/** Reads funds and limits with the code that checks a transfer, so that both agree. */
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { z } from 'zod';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { policiesNotLoaded, RpcError } from '../../base/errors.ts';
import type { Account, Accounts } from '../accounts/accounts.ts';
import type { ChainFactsCache } from '../gas/chain-facts.ts';
import type { LockedAccount } from '../nonces/locked.ts';
import { unlockedAccount } from '../nonces/locked.ts';
import { textOf, unitFields, unitView } from '../payments/readable.ts';
import { transferIntent } from '../payments/transfer.ts';
import type { PolicyAuthorizer } from '../policies/authorizer.ts';
import { policiesOf } from '../policies/check.ts';
import type { Limit } from '../policies/limits.ts';
import { remainingLimit, remainingLimits } from './remaining-limits.ts';

/** Per account. The calls share their connections to the node with signing. */
const TOKENS_AT_ONCE = 8;

export const balanceSchema = z
  .strictObject({
    token: z.string().optional().meta({ description: 'Absent for the native coin.' }),
    ...unitFields,
    private: z.literal(true).optional(),
    balance: z.string().optional().meta({ description: 'Base units at the latest block. Absent if `error` is set.' }),
    balanceText: textOf('balance').optional(),
    pending: z.string().optional().meta({
      description:
        "The most that the signer's unmined transactions take from the balance. Unknown for a private token.",
    }),
    pendingText: textOf('pending').optional(),
    error: z
      .strictObject({ reason: z.string(), message: z.string() })
      .optional()
      .meta({ description: 'Why the balance could not be read.' }),
    limits: z.array(remainingLimit).meta({
      description: "The limits of each of the caller's policies. An empty list does not mean that the caller may pay.",
    }),
  })
  .meta({ id: 'Balance' });
type Balance = z.output<typeof balanceSchema>;

export interface BalanceContext {
  readonly organization: string;
  readonly store: Store;
  readonly chain: ChainClient;
  readonly state: PrivateState | undefined;
  readonly facts: ChainFactsCache;
  readonly accounts: Accounts;
  readonly units: TokenUnits;
  readonly policies: PolicyAuthorizer | undefined;
}

/** Returns the tokens of all policies, because a retired account can hold tokens although no policy names it. */
export function policyTokens({ policies }: Pick<BalanceContext, 'policies'>): string[] {
  if (policies === undefined) return [];
  const snapshot = policies.engine.snapshot();
  if (snapshot === undefined) throw policiesNotLoaded();
  return [...new Set(snapshot.policies.flatMap(({ tokens }) => [...(tokens?.keys() ?? [])]))];
}

/** Like `policyTokens`, with the tokens of spec.statements. */
export function listedTokens(context: Pick<BalanceContext, 'policies'>): string[] {
  return [...new Set([...policyTokens(context), ...(context.policies?.engine.snapshot()?.statementTokens ?? [])])];
}

export async function isPrivateToken({ state }: Pick<BalanceContext, 'state'>, token: string): Promise<boolean> {
  return state !== undefined && state.tesseras().length > 0 && (await state.kindOf(token)) !== 'public';
}

/**
 * @param tokens lowercase addresses, and undefined for the native coin
 * @throws if the database is unavailable. A failure of a node or a contract becomes that balance's `error`.
 */
export async function balancesOf(
  context: BalanceContext,
  caller: Caller,
  account: Account,
  tokens: readonly (string | undefined)[],
): Promise<Balance[]> {
  const unlocked = unlockedAccount(context, account);
  const read = async (token: string | undefined): Promise<Balance> => {
    const funds = await fundsOf(context, unlocked, token);
    const limits = await remainingLimits(context, unlocked, callerLimits(context, caller, account, token));
    return { token, ...unitView(token, context.units.known(token)), ...funds, limits };
  };
  const balances: Balance[] = [];
  for (let at = 0; at < tokens.length; at += TOKENS_AT_ONCE) {
    balances.push(...(await Promise.all(tokens.slice(at, at + TOKENS_AT_ONCE).map(read))));
  }
  return balances;
}

async function fundsOf(
  { chain, state, units }: BalanceContext,
  { funds }: LockedAccount,
  token: string | undefined,
): Promise<Partial<Balance>> {
  try {
    const { balance, pending } = await funds.position(state ?? chain, token ?? '');
    const unit = await units.read(token);
    const held = { balance: String(balance), balanceText: formatAmount(balance, unit) };
    return token !== undefined && (await isPrivateToken({ state }, token))
      ? { private: true, ...held }
      : { ...held, pending: String(pending), pendingText: formatAmount(pending, unit) };
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    return { error: { reason: error.data.reason, message: error.message } };
  }
}

function callerLimits(
  { policies }: BalanceContext,
  caller: Caller,
  account: Account,
  token: string | undefined,
): Limit[] {
  const snapshot = policies?.engine.snapshot();
  if (policies === undefined || snapshot === undefined || account.retired) return [];
  const transfer = { account, token, recipient: account.address, amount: 0n, reference: undefined, privacy: undefined };
  const intents = [transferIntent(transfer), ...(token ? [transferIntent({ ...transfer, operation: 'mint' })] : [])];
  return policiesOf(snapshot, caller, account)
    .flatMap(({ name }) => intents.flatMap((intent) => policies.engine.limits(name, caller, account, intent)))
    .filter((limit) => limit.token === token);
}
