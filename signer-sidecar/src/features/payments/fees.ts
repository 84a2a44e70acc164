/** The coin that a mined transaction took from its account besides its payment. */

import { hex } from '@quorum-operator/common/base/hex.ts';
import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { keccak256, Transaction } from 'ethers';
import { z } from 'zod';
import { type ChainClient, getTransactions } from '../../adapters/geth/chain.ts';
import { isPrivateV, type RpcTransaction } from '../../adapters/geth/rpc-types.ts';
import { PLAIN_GAS } from '../gas/prepare.ts';
import { chargedPrivateGas } from '../gas/private-gas.ts';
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
type Offer = Pick<RpcTransaction, 'gasPrice' | 'value' | 'to' | 'input' | 'v'>;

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
    if (raw !== undefined) offers.set(keccak256(raw), offerIn(raw));
  }
  const unknown = mined.map(hashOf).flatMap((hash) => ((offers.get(hash)?.gasPrice ?? null) === null ? { hash } : []));
  for (const [at, found] of ((await briefly(getTransactions(chain, unknown))) ?? []).entries()) {
    if (!(found instanceof Error)) offers.set(unknown[at]!.hash, found);
  }
  const fees = new Map<string, Fees>();
  for (const view of mined) fees.set(view.id, await feeOf(chain, view, offers.get(hashOf(view))));
  return fees;
}

function offerIn(raw: string): Offer {
  const { gasPrice, value, to, data, signature } = Transaction.from(raw);
  return {
    gasPrice: gasPrice?.toString() ?? null,
    value: String(value),
    to,
    input: data,
    v: hex(signature?.networkV ?? 0),
  };
}

async function feeOf(chain: ChainClient, { receipt, token }: Mined, offer: Offer | null | undefined): Promise<Fees> {
  if (!offer || offer.gasPrice === null) return {};
  const gasUsed =
    isPrivateV(offer.v) && BigInt(offer.gasPrice) > 0n
      ? await briefly(chargedPrivateGas(chain, offer.to, offer.input))
      : (receipt?.gasUsed ?? PLAIN_GAS);
  // A stored transaction may lack the gas used.
  if (!gasUsed) return {};
  const fee = BigInt(gasUsed) * BigInt(offer.gasPrice);
  const value = token !== undefined && receipt?.status === 'success' ? BigInt(offer.value) : 0n;
  return { gasFee: String(fee), gasFeeText: formatAmount(fee, COIN), ...(value > 0n && { value: String(value) }) };
}
