import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { z } from 'zod';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { LockedAccount } from '../nonces/locked.ts';
import { textOf } from '../payments/readable.ts';
import { isBudget, type Limit } from '../policies/limits.ts';

export const remainingLimit = z
  .strictObject({
    policy: z.string(),
    rule: z.string(),
    token: z.string().optional().meta({ description: 'Absent for a limit in wei.' }),
    limit: z.string(),
    remaining: z.string().meta({ description: 'What is left now. A dry run does not subtract its own amount.' }),
    limitText: textOf('limit'),
    remainingText: textOf('remaining'),
  })
  .meta({ id: 'Limit' });
export type RemainingLimit = z.output<typeof remainingLimit>;

export async function remainingLimits(
  { units }: { units: TokenUnits },
  { spending }: LockedAccount,
  limits: readonly Limit[],
): Promise<RemainingLimit[]> {
  const found: RemainingLimit[] = [];
  for (const each of limits) {
    const { policy, rule, token, limit } = each;
    const [spent = 0n] = isBudget(each) ? await spending.read([each]) : [];
    const remaining = spent < limit ? limit - spent : 0n;
    const unit = units.known(token);
    const texts = { limitText: formatAmount(limit, unit), remainingText: formatAmount(remaining, unit) };
    found.push({ policy, rule, token, limit: String(limit), remaining: String(remaining), ...texts });
  }
  return found;
}
