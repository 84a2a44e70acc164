/** Turns a block's events and transactions into postings. */
import { ZeroAddress } from 'ethers';
import { referenceIn, tokenCall } from '../../adapters/geth/erc20.ts';
import type { MinedTransaction } from '../../adapters/geth/receipts.ts';
import type { RpcBlock } from '../../adapters/geth/rpc-types.ts';
import { amountTransfers } from '../../adapters/geth/transfer-events.ts';
import type { BlockEvent } from './block-events.ts';
import { type BlockId, blockIdOf, type Call, type Holding, NATIVE, type Posting } from './scan.ts';

type Movement = Pick<Posting, 'token' | 'kind' | 'hash' | 'logIndex' | 'reference' | 'count' | 'call'> & {
  readonly from: string | undefined;
  readonly to: string | undefined;
  readonly amount: bigint;
};

/** Returns the sides of a movement that belong to `holdings`. */
function sides(
  holdings: readonly Holding[],
  { block, blockHash, time }: BlockId,
  index: number,
  movement: Movement,
): Posting[] {
  const { from, to, token, kind, hash, logIndex, reference, count, call } = movement;
  const holds = (address?: string): boolean =>
    holdings.some((each) => each.address === address && each.token === token);
  // One literal without a spread gives the smallest object.
  const side = (direction: Posting['direction'], address: string, other?: string): Posting => ({
    address,
    token,
    block,
    blockHash,
    time,
    kind,
    direction,
    hash,
    logIndex,
    reference,
    count,
    call,
    ordinal: 2 * index + (direction === 'credit' ? 1 : 0),
    amount: String(movement.amount),
    counterparty: kind === 'transfer' && (count === undefined || holds(other)) ? other : undefined,
  });
  return [...(holds(from) ? [side('debit', from!, to)] : []), ...(holds(to) ? [side('credit', to!, from)] : [])];
}

/** @param events the Transfer events of one transaction */
export function tokenPostings(
  holdings: readonly Holding[],
  at: BlockId,
  events: readonly BlockEvent[],
  call: Call | undefined,
): Posting[] {
  const asked = call && tokenCall(call.input);
  const transfers = amountTransfers(events, asked?.operation === 'mint' ? ZeroAddress : call?.from);
  return transfers.flatMap(({ emitter: token, from, to, amount, hash, logIndex, index, count }) => {
    const kind = count > 1 ? 'transfer' : from === ZeroAddress ? 'mint' : to === ZeroAddress ? 'burn' : 'transfer';
    const reference = call?.to === token && asked?.recipient === to ? referenceIn(call.input) : undefined;
    const movement = { token, from, to, amount, kind, hash, logIndex, reference, call } as const;
    return sides(holdings, at, index, count > 1 ? { ...movement, count } : movement);
  });
}

export type Charge = Pick<MinedTransaction, 'receiptStatus' | 'gasUsed'>;

/** @param charges of the holdings' own transactions, by hash. One that is missing is left to the comparison of balances. */
export function coinPostings(
  holdings: readonly Holding[],
  block: RpcBlock,
  charges: ReadonlyMap<string, Charge>,
): Posting[] {
  const at = blockIdOf(block);
  return block.transactions.flatMap(({ hash, from, to, value, gasPrice }, index) => {
    const charge = charges.get(hash);
    // A key has no code that could refuse a payment.
    const isPaid = charge?.receiptStatus === 1 || holdings.some(({ address }) => address === to);
    const parts = [
      { kind: 'transfer', to: to ?? undefined, amount: isPaid ? BigInt(value) : 0n },
      { kind: 'gas', to: undefined, amount: BigInt(charge?.gasUsed ?? 0) * BigInt(gasPrice ?? 0) },
    ] as const;
    const call = { from, to, input: '0x' };
    return parts.flatMap((part, offset) =>
      part.amount === 0n ? [] : sides(holdings, at, 2 * index + offset, { ...part, token: NATIVE, hash, from, call }),
    );
  });
}
