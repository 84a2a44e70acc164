/** The arithmetic of a scan, which reads one key's balance changes in one token, forwards and backwards from where it began. */
import type { RpcHeader } from '../../adapters/geth/rpc-types.ts';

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

/** One side of a transfer, or a difference. */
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
  readonly transactionId?: string | undefined;
  /** Whether the signer signed the transaction. */
  readonly recorded?: boolean;
  /** Postgres range of the blocks with uncertain balances. Set only for a difference. */
  readonly span?: string;
}

export type Booked = Posting & { readonly balance: string };

export interface Progress {
  readonly scan: Scan;
  readonly range: ScanRange;
  readonly postings: readonly Booked[];
}

export const LAST_ORDINAL: number = 2 ** 31 - 1;

export const blockIdOf = ({ number, hash, timestamp }: RpcHeader): BlockId => ({
  block: Number(number),
  blockHash: hash,
  time: new Date(Number(timestamp) * 1_000).toISOString(),
});

export const isSameHolding = (one: Holding, other: Holding): boolean =>
  one.address === other.address && one.token === other.token;

const changeOf = ({ direction, amount }: Posting): bigint => (direction === 'credit' ? 1n : -1n) * BigInt(amount);

const totalOf = (postings: readonly Posting[]): bigint => postings.reduce((sum, each) => sum + changeOf(each), 0n);

function booked(opening: bigint, postings: readonly Posting[]): Booked[] {
  let balance = opening;
  return postings.map((posting) => {
    balance += changeOf(posting);
    return { ...posting, balance: String(balance) };
  });
}

function difference(
  { address, token }: Holding,
  at: BlockId,
  ordinal: number,
  change: bigint,
  span: string,
): Posting[] {
  const [direction, amount] = change > 0n ? (['credit', change] as const) : (['debit', -change] as const);
  if (amount === 0n) return [];
  return [{ address, token, ...at, ordinal, kind: 'difference', direction, amount: String(amount), span }];
}

/**
 * @param postings of the blocks up to `end`, in order
 * @param reported the chain's balance after `end`, if it was read
 */
export function extendForwards(scan: Scan, postings: readonly Posting[], end: BlockId, reported?: bigint): Progress {
  const { to, checked } = scan.range;
  const expected = BigInt(to.balance) + totalOf(postings);
  const balance = reported ?? expected;
  const rest = difference(scan, end, LAST_ORDINAL, balance - expected, `(${checked},${end.block})`);
  const range = { ...scan.range, to: { ...end, balance: String(balance) } };
  return {
    scan,
    range: reported === undefined ? range : { ...range, checked: end.block },
    postings: booked(BigInt(to.balance), [...postings, ...rest]),
  };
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
  const rest = difference(scan, genesis.next, -1, derived - balance, `(0,${anchor})`);
  const range = { ...scan.range, from: { block: isDone ? 0 : block, balance: String(balance), nonce } };
  return { scan, range, postings: booked(balance, [...rest, ...postings]) };
}
