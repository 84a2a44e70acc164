/** The arithmetic of a scan, which reads one key's balance changes in one token, forwards and backwards from where it began. */

import type { StatementEntry } from '@quorum-operator/common/contracts/statement.ts';
import { changeOf } from '@quorum-operator/common/formats/statement-rows.ts';
import type { RpcHeader, RpcTransaction } from '../../adapters/geth/rpc-types.ts';
import type { Moment } from '../payees/timeline.ts';

/** The coin's `token`. */
export const NATIVE = '';

/** The blocks after `from`, up to and including `to`, have been read. Balances are decimal strings, after that block. */
export interface ScanRange {
  /** `nonce` is kept up to date only for the coin. */
  readonly from: { readonly block: number; readonly balance: string; readonly nonce: number };
  readonly to: BlockId & { readonly balance: string };
  /** The first and the last block whose balance a node reported. */
  readonly anchor: number;
  readonly checked: number;
  /** Allowances are known, and entries are attributed, up to this block. In a stored scan it may be absent or behind. */
  readonly reviewed?: number;
  /** A transaction after `checked` could not be read. */
  readonly unread?: true | undefined;
}

export interface BlockId {
  readonly block: number;
  readonly blockHash: string;
  /** RFC 3339. */
  readonly time: string;
}

export interface Holding {
  readonly address: string;
  readonly token: string;
}

export interface Scan extends Holding {
  /** The Tessera whose state has a private token. */
  readonly tessera: string | null;
  readonly followed: boolean;
  readonly range: ScanRange;
}

/** A transaction, with the payload of a private one as its input. */
export type Call = Pick<RpcTransaction, 'from' | 'to' | 'input'>;

/** The signer's record of a transaction. */
export interface SignerRecord {
  readonly id: string | null;
  /** Absent or null if the transaction is unknown. */
  readonly signed?: Moment | null;
  /** Null for a call that is no payment. `token` is null for the coin, and private terms may be null. */
  readonly payment: Record<'token' | 'recipient' | 'amount' | 'reference' | 'operation', string | null> | null;
}

/** One side of a transfer, or a difference. Later steps add to it in place, because a block can have tens of thousands. */
export interface Posting extends Holding, BlockId {
  /** The order within the block, which is the same at every node. */
  readonly ordinal: number;
  readonly kind: 'transfer' | 'mint' | 'burn' | 'gas' | 'difference';
  readonly direction: 'credit' | 'debit';
  /** Base units, as a decimal string. */
  readonly amount: string;
  readonly hash?: string | undefined;
  readonly logIndex?: number | undefined;
  readonly counterparty?: string | undefined;
  readonly reference?: string | undefined;
  /** The number of postings that this one combines. It has the position of the last. */
  readonly count?: number | undefined;
  /** The blocks in which a difference or a combined amount lies. Stored balances are uncertain before the last. */
  readonly firstBlock?: number | undefined;
  readonly lastBlock?: number | undefined;
  /** Marks a difference that may be a transfer in a transaction that could not be read. */
  readonly unread?: true | undefined;
  /** The key's balance after the posting. */
  balance?: string;
  /** The posting is not what the signer's transaction asked for. */
  unrelated?: true | undefined;
  authorizedBy?: string | undefined;
  /** See `quotaOf`. */
  quota?: number | undefined;
  /** When a debit without an explanation was found. RFC 3339. */
  alertedAt?: string | undefined;
  readonly acknowledgement?: StatementEntry['acknowledgement'];

  // The remaining fields are not stored.
  call?: Call | undefined;
  record?: SignerRecord | undefined;
  authorization?: StatementEntry['authorization'];
}

export interface Progress {
  readonly scan: Scan;
  readonly range: ScanRange;
  readonly postings: readonly Posting[];
}

export const LAST_ORDINAL: number = 2 ** 31 - 1;

export const blockIdOf = ({ number, hash, timestamp }: RpcHeader): BlockId => ({
  block: Number(number),
  blockHash: hash,
  time: new Date(Number(timestamp) * 1_000).toISOString(),
});

export const isSameHolding = (one: Holding, other: Holding): boolean =>
  one.address === other.address && one.token === other.token;

export const totalOf = (postings: readonly Posting[]): bigint =>
  postings.reduce((sum, each) => sum + changeOf(each), 0n);

export const inChainOrder = (one: Posting, other: Posting): number =>
  one.block - other.block || one.ordinal - other.ordinal;

export const sideOf = (change: bigint): Pick<Posting, 'direction' | 'amount'> =>
  change > 0n ? { direction: 'credit', amount: String(change) } : { direction: 'debit', amount: String(-change) };

function booked(opening: bigint, postings: Posting[]): Posting[] {
  let balance = opening;
  for (const posting of postings.sort(inChainOrder)) {
    balance += changeOf(posting);
    posting.balance = String(balance);
  }
  return postings;
}

type Place = BlockId & Pick<Posting, 'ordinal' | 'firstBlock' | 'lastBlock' | 'unread'>;

const difference = ({ address, token }: Holding, at: Place, change: bigint): Posting[] =>
  change === 0n ? [] : [{ address, token, ...at, kind: 'difference', ...sideOf(change) }];

/** The chain's balance less the one that the postings give, which arose from `firstBlock` to `at`. */
export interface Comparison {
  readonly change: bigint;
  readonly firstBlock: number;
  readonly at: BlockId;
}

/**
 * @param postings of the blocks up to `end`
 * @param compared undefined unless the chain's balance after `end` was read
 */
export function extendForwards(
  scan: Scan,
  { postings, isWhole }: { postings: readonly Posting[]; isWhole: boolean },
  end: BlockId,
  compared?: Comparison,
): Progress {
  const { to, reviewed } = scan.range;
  const unread = isWhole ? scan.range.unread : true;
  const { change = 0n, firstBlock, at = end } = compared ?? {};
  const rest = difference(scan, { ...at, ordinal: LAST_ORDINAL, firstBlock, lastBlock: at.block, unread }, change);
  const all = booked(BigInt(to.balance), [...postings, ...rest]);
  const range = {
    ...scan.range,
    to: { ...end, balance: all.at(-1)?.balance ?? to.balance },
    ...(reviewed === to.block && { reviewed: end.block }),
    ...(compared === undefined ? { unread } : { unread: undefined, checked: end.block }),
  };
  return { scan, range, postings: all };
}

/**
 * @param postings of the blocks after `start.block`, in order
 * @param start `nonce` is the key's lowest in those blocks
 * @param genesis the balance in block 0, and block 1, which takes the difference of the whole history
 */
export function extendBackwards(
  scan: Scan,
  postings: readonly Posting[],
  { block, nonce = scan.range.from.nonce }: { block: number; nonce?: number | undefined },
  genesis: { balance: bigint; next: BlockId },
): Progress {
  const { from, anchor } = scan.range;
  const derived = BigInt(from.balance) - totalOf(postings);
  // Before a key's first transaction its coin can only grow, so the balance of the genesis rules out earlier entries.
  const isDone = block === 0 || (scan.token === NATIVE && nonce === 0 && derived === genesis.balance);
  const balance = isDone ? genesis.balance : derived;
  const rest = difference(scan, { ...genesis.next, ordinal: -1, firstBlock: 1, lastBlock: anchor }, derived - balance);
  const range = { ...scan.range, from: { block: isDone ? 0 : block, balance: String(balance), nonce } };
  return { scan, range, postings: booked(balance, [...rest, ...postings]) };
}
