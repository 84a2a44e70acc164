/** The coin that a mined transaction took from its account besides its payment. */
import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { keccak256, Transaction } from 'ethers';
import { z } from 'zod';
import { getTransactions } from '../../adapters/geth/chain.ts';
import { PLAIN_GAS } from '../gas/prepare.ts';
import type { OutcomeContext } from './context.ts';
import { signedBytes, type TransactionView } from './history-rows.ts';
import { textOf } from './readable.ts';
import { briefly } from './receipt.ts';

export const feeFields = {
  gasFee: z.string().optional().meta({
    description: 'Wei that the account paid for gas, also for a revert or a cancellation. Absent while it is unknown.',
  }),
  gasFeeText: textOf('gasFee').optional(),
  value: z.string().optional().meta({ description: 'Wei that a successful call sent to the token besides.' }),
};
type Fees = z.output<z.ZodObject<typeof feeFields>>;

type Mined = Pick<TransactionView, 'id' | 'hash' | 'token' | 'receipt' | 'replacedBy' | 'cancellation'>;
type Offer = { readonly gasPrice: bigint | string | null; readonly value: bigint | string };

/**
 * Reads gas prices from the stored bytes, and asks a node only for transactions whose bytes the signer lacks.
 * @returns `feeFields` by transaction id
 */
export async function feesOf({ store, chain }: OutcomeContext, views: readonly Mined[]): Promise<Map<string, Fees>> {
  const mined = views.filter(
    ({ receipt, cancellation, replacedBy }) => receipt ?? (replacedBy && cancellation === replacedBy),
  );
  const hashOf = (view: Mined): string => view.replacedBy ?? view.hash;
  const offers = new Map<string, Offer | null>();
  const ids = mined.map(({ id }) => id);
  for (const { raw } of (await signedBytes(store, ids)).values()) {
    if (raw !== undefined) offers.set(keccak256(raw), Transaction.from(raw));
  }
  const unknown = mined.map(hashOf).flatMap((hash) => ((offers.get(hash)?.gasPrice ?? null) === null ? { hash } : []));
  for (const [at, found] of ((await briefly(getTransactions(chain, unknown))) ?? []).entries()) {
    if (!(found instanceof Error)) offers.set(unknown[at]!.hash, found);
  }
  return new Map(mined.map((view) => [view.id, feeOf(view, offers.get(hashOf(view)))]));
}

function feeOf({ receipt, token }: Mined, offer: Offer | null | undefined): Fees {
  const gasUsed = receipt?.gasUsed ?? PLAIN_GAS;
  // The first release did not record the gas used.
  if (!offer || offer.gasPrice === null || gasUsed === 0) return {};
  const fee = BigInt(gasUsed) * BigInt(offer.gasPrice);
  const value = token !== undefined && receipt?.status === 'success' ? BigInt(offer.value) : 0n;
  return { gasFee: String(fee), gasFeeText: formatAmount(fee, COIN), ...(value > 0n && { value: String(value) }) };
}
