import { COIN, formatAmount, type Unit, withToken } from '@quorum-operator/common/ethereum/amounts.ts';
import type { CompiledPolicy } from '@quorum-operator/common/policies/compile.ts';
import { localTime } from '@quorum-operator/common/policies/local-time.ts';
import type { Intent, TransactionIntent } from '../../base/intent.ts';
import { ruledSpending } from './token-rules.ts';

/** The circumstances of a request that select its daily totals. */
export interface Scope {
  /** The policies that name the account, and those of them that apply to the user. */
  readonly ofAccount: readonly CompiledPolicy[];
  readonly ofUser: readonly CompiledPolicy[];
  /** The user's `identityKey`. */
  readonly user: string;
  readonly now: Date;
}

/** A policy's limit, and the amount that one request counts against it. In wei, or in base units of `token`. */
export interface Limit {
  policy: string;
  rule: string;
  token?: string | undefined;
  /** Mints have their own limits and totals. */
  operation?: 'mint' | undefined;
  /** For messages. Absent if the token's unit is unknown. */
  unit?: Unit | undefined;
  limit: bigint;
  amount: bigint;
  /** Date in the policy's time zone, as yyyy-mm-dd. Absent for a limit per transaction. */
  day?: string | undefined;
  /** `identityKey` for a per-user limit, or empty for a shared one. */
  user: string;
  scope: Scope;
}

export interface Budget extends Limit {
  day: string;
}

export const isBudget = (limit: Limit): limit is Budget => limit.day !== undefined;

/** The amount in wei excludes gas while its cost is unknown. */
export function limitsOf(policy: CompiledPolicy, intent: Intent, scope: Scope): Limit[] {
  if (intent.kind !== 'transaction') return [];
  const limits: Limit[] = [];
  const add = (rule: string, limit: bigint | undefined, amount: bigint, token?: string, operation?: 'mint'): void => {
    if (limit === undefined) return;
    const user = rule.endsWith('UserAndDay') ? scope.user : '';
    const isDaily = rule.endsWith('Day');
    const added = token === undefined ? intent.replaces?.addedCost : intent.replaces && 0n;
    limits.push({
      policy: policy.name,
      rule,
      token,
      unit: token === undefined ? COIN : intent.unit,
      operation,
      limit,
      amount: isDaily ? (added ?? amount) : withFileTotal(intent, amount, token),
      day: isDaily ? localTime(scope.now, policy.timeZone).day : undefined,
      user,
      scope,
    });
  };
  for (const rule of ['maxValuePerTransaction', 'maxValuePerDay', 'maxValuePerUserAndDay'] as const) {
    add(rule, policy[rule], intent.cost ?? intent.value);
  }
  const ruled = ruledSpending(policy, intent);
  if (ruled === undefined) return limits;
  const { amount, token, operation } = ruled.transfer;
  for (const rule of ['maxPerTransaction', 'maxPerDay', 'maxPerUserAndDay'] as const) {
    add(operation === undefined ? rule : `${operation}.${rule}`, ruled.rules[rule], amount, token, operation);
  }
  return limits;
}

/** A payment file counts against a limit per transaction with its total, and with the gas of one row. */
function withFileTotal({ file, value }: TransactionIntent, amount: bigint, token: string | undefined): bigint {
  if (file === undefined) return amount;
  if (token !== undefined) return file.total;
  return (value > 0n ? file.total : 0n) + (amount - value) / BigInt(file.rows);
}

export const describeAmount = ({ amount, token, unit }: Limit): string => withToken(formatAmount(amount, unit), token);
