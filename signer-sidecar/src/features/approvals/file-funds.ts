import { databaseError, type RpcError } from '../../base/errors.ts';
import { Funds } from '../nonces/funds.ts';
import { sumOf } from '../payments/file.ts';
import { chainOf, type Transfer } from '../payments/transfer.ts';
import type { ApprovalContext } from './context.ts';

/**
 * Checks a file's total of each token against the account's funds, and returns the errors. Reserves nothing.
 * @param gasCosts wei per row, by token
 */
export async function checkFunds(
  context: ApprovalContext,
  rows: readonly Transfer[],
  gasCosts?: ReadonlyMap<string | undefined, bigint>,
): Promise<RpcError[]> {
  const errors: RpcError[] = [];
  const byKey = new Map<string, Funds>();
  for (const [token, own] of Map.groupBy(rows, (row) => row.token)) {
    const total = { ...own[0]!, amount: sumOf(own) };
    const { amount, privacy } = total;
    const { address } = await context.payments.payingKey(total, AbortSignal.abort());
    const funds = byKey.get(address) ?? new Funds(context.store, address);
    byKey.set(address, funds);
    const gas = (gasCosts?.get(token) ?? 0n) * BigInt(own.length);
    const outflow = token === undefined ? { native: amount + gas } : { native: gas, token: { address: token, amount } };
    await funds
      .check(chainOf(context, privacy), outflow, context.units)
      .catch((error) => errors.push(databaseError(error)));
    funds.take(String(token), outflow);
  }
  return errors;
}
