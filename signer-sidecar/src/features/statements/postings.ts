/** Turns a block's events and transactions into postings, and postings into entries and events. */
import type { StatementEntry } from '@quorum-operator/common/contracts/statement.ts';
import { ZeroAddress } from 'ethers';
import { referenceIn, tokenCall } from '../../adapters/geth/erc20.ts';
import type { MinedTransaction } from '../../adapters/geth/receipts.ts';
import type { RpcBlock, RpcTransaction } from '../../adapters/geth/rpc-types.ts';
import type { Log } from '../../adapters/geth/transfer-events.ts';
import { type MinedLog, transferEvents } from '../../adapters/geth/transfer-events.ts';
import type { NewEvent } from '../events/rows.ts';
import type { Holding } from './scan.ts';
import { type BlockId, blockIdOf, NATIVE, type Posting } from './scan.ts';

type Movement = Pick<Posting, 'token' | 'kind' | 'hash' | 'logIndex' | 'reference'> & {
  readonly from: string | undefined;
  readonly to: string | undefined;
  readonly amount: bigint;
};

/** Returns the sides of a movement that belong to `holdings`. */
function sides(holdings: readonly Holding[], at: BlockId, index: number, movement: Movement): Posting[] {
  const { from, to, amount, ...rest } = movement;
  const side = (direction: Posting['direction'], address?: string, other?: string): Posting[] => {
    if (!holdings.some((each) => each.address === address && each.token === rest.token)) return [];
    const counterparty = rest.kind === 'transfer' ? other : undefined;
    const ordinal = 2 * index + (direction === 'credit' ? 1 : 0);
    return [{ ...rest, ...at, address: address!, counterparty, direction, ordinal, amount: String(amount) }];
  };
  return [...side('debit', from, to), ...side('credit', to, from)];
}

export function concerns(holdings: readonly Holding[], log: Log): boolean {
  return transferEvents([log]).some(({ emitter, from, to }) =>
    holdings.some(({ token, address }) => token === emitter && (address === from || address === to)),
  );
}

/**
 * @param logs all Transfer events of the holdings' tokens in the block
 * @param transactions by hash, with the payload of a private transaction as its input
 */
export function tokenPostings(
  holdings: readonly Holding[],
  at: BlockId,
  logs: readonly MinedLog[],
  transactions: ReadonlyMap<string, RpcTransaction>,
): Posting[] {
  const postingsOf = (log: MinedLog, index: number): Posting[] => {
    const { from: sender, to: called, input = '0x' } = transactions.get(log.transactionHash) ?? {};
    const call = tokenCall(input);
    return transferEvents([log], call?.operation === 'mint' ? ZeroAddress : sender).flatMap(({ emitter, ...event }) =>
      sides(holdings, at, index, {
        ...event,
        token: emitter,
        kind: event.from === ZeroAddress ? 'mint' : event.to === ZeroAddress ? 'burn' : 'transfer',
        hash: log.transactionHash,
        logIndex: Number(log.logIndex),
        reference: called === emitter && call?.recipient === event.to ? referenceIn(input) : undefined,
      }),
    );
  };
  return [...Map.groupBy(logs, ({ address }) => address).values()].flatMap((own) => own.flatMap(postingsOf));
}

export function movesCoin(holdings: readonly Holding[], { from, to, value, gasPrice }: RpcTransaction): boolean {
  const holds = (key: string | null): boolean => holdings.some(({ address }) => address === key);
  return BigInt(value) > 0n ? holds(from) || holds(to) : BigInt(gasPrice ?? 0) > 0n && holds(from);
}

/** @param receipts by hash. A transaction without one is left to the comparison of balances. */
export function coinPostings(
  holdings: readonly Holding[],
  block: RpcBlock,
  receipts: ReadonlyMap<string, Pick<MinedTransaction, 'receiptStatus' | 'gasUsed'>>,
): Posting[] {
  const at = blockIdOf(block);
  return block.transactions.flatMap(({ hash, from, to, value, gasPrice }, index) => {
    const receipt = receipts.get(hash);
    if (receipt === undefined) return [];
    const parts = [
      { kind: 'transfer', to: to ?? undefined, amount: receipt.receiptStatus === 1 ? BigInt(value) : 0n },
      { kind: 'gas', to: undefined, amount: BigInt(receipt.gasUsed) * BigInt(gasPrice ?? 0) },
    ] as const;
    return parts.flatMap((part, offset) =>
      part.amount === 0n ? [] : sides(holdings, at, 2 * index + offset, { ...part, token: NATIVE, hash, from }),
    );
  });
}

/** Anyone can make a token report a transfer of nothing from or to any address, to plant an address that looks like a payee's. */
export const isDecoy = ({ amount, recorded }: Posting): boolean => amount === '0' && !recorded;

/**
 * @param keys all keys of the account
 * @returns undefined for a difference, and for the second side of a transfer among the keys
 */
export function entryOf(posting: Posting, keys: readonly string[]): StatementEntry | undefined {
  const { time, block, hash, logIndex, kind, direction, address, counterparty, amount, reference } = posting;
  const isInternal = counterparty !== undefined && keys.includes(counterparty);
  if (kind === 'difference' || (isInternal && direction === 'credit')) return undefined;
  return {
    ...{ time, block, hash: hash!, logIndex, kind, direction: isInternal ? 'internal' : direction },
    ...{ address, counterparty, amount, reference, transactionId: posting.transactionId },
    unrecorded: (direction === 'debit' && !posting.recorded && amount !== '0') || undefined,
  };
}

const TYPES = { credit: 'funds.received', debit: 'funds.debited', internal: 'funds.moved' } as const;
const OPPOSITE = { credit: 'debit', debit: 'credit', internal: 'internal' } as const;

export function fundsEvent(posting: Posting, keys: readonly string[]): NewEvent | undefined {
  const { address, blockHash, ordinal, time, block, direction, amount } = posting;
  const token = posting.token || undefined;
  const occurrence = `${blockHash}/${posting.token}/${ordinal}`;
  if (posting.kind === 'difference')
    return { type: 'funds.unexplained', address, occurrence, data: { token, time, block, direction, amount } };
  const entry = entryOf(posting, keys);
  if (entry === undefined || isDecoy(posting)) return undefined;
  const type = entry.unrecorded ? 'funds.unrecorded_debit' : TYPES[entry.direction];
  return { type, address, occurrence, data: { token, ...entry } };
}

/** Returns the event that takes back an event whose block the chain has lost. */
export function reversalOf({ data, ...event }: NewEvent): NewEvent {
  return { ...event, type: 'funds.reversed', data: { ...data, direction: OPPOSITE[data.direction!] } };
}
