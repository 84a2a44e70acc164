import { encodeRlp, keccak256, type RlpStructuredData, stripZerosLeft } from 'ethers';

export interface StateAccount {
  /** Hex with 0x, like all other fields. */
  readonly address: string;
  readonly nonce: string;
  readonly balance: string;
  readonly code: string;
  readonly storage: Readonly<Record<string, string>>;
}

interface Leaf {
  /** Path in the trie, 64 hex digits. */
  readonly path: string;
  /** RLP-encoded value. */
  readonly value: string;
}

/** Computes an account's `storageHash`. */
export function storageRoot(storage: StateAccount['storage']): string {
  return trieRoot(Object.entries(storage).map(([slot, value]) => leaf(slot, encodeRlp(stripZerosLeft(value)))));
}

/** Builds an account's leaf in the state trie, which commits to its code and storage. */
export function accountLeaf({ address, nonce, balance, code, storage }: StateAccount): Leaf {
  const numbers = [nonce, balance].map((quantity) => stripZerosLeft(even(quantity)));
  return leaf(address, encodeRlp([...numbers, storageRoot(storage), keccak256(code)]));
}

/** Computes the root of a Merkle Patricia trie (Ethereum yellow paper, appendix D). */
export function trieRoot(leaves: readonly Leaf[]): string {
  if (leaves.length === 0) return keccak256(encodeRlp('0x'));
  return keccak256(
    encodeRlp(
      node(
        [...leaves].sort((a, b) => (a.path < b.path ? -1 : 1)),
        0,
      ),
    ),
  );
}

export const rootOfProof = (proof: readonly string[]): string => keccak256(proof[0]!);

const leaf = (key: string, value: string): Leaf => ({ path: keccak256(key).slice(2), value });
const even = (quantity: string) => (quantity.length % 2 === 0 ? quantity : `0x0${quantity.slice(2)}`);

/** @param leaves sorted, with the first `depth` digits of their paths in common */
function node(leaves: readonly Leaf[], depth: number): RlpStructuredData[] {
  const { path, value } = leaves[0]!;
  if (leaves.length === 1) return [compact(path.slice(depth), 2), value];
  const last = leaves.at(-1)!.path;
  let fork = depth;
  while (fork < path.length && path[fork] === last[fork]) fork += 1;
  if (fork > depth) return [compact(path.slice(depth, fork), 0), reference(node(leaves, fork))];
  const below = [...'0123456789abcdef'].map((digit) => leaves.filter((one) => one.path[depth] === digit));
  return [...below.map((some) => (some.length === 0 ? '0x' : reference(node(some, depth + 1)))), '0x'];
}

/** A node shorter than 32 bytes is embedded in its parent. Others are referenced by hash. */
function reference(child: RlpStructuredData[]): RlpStructuredData {
  const rlp = encodeRlp(child);
  return rlp.length < 2 + 2 * 32 ? child : keccak256(rlp);
}

/** Hex-prefix encoding: a leading digit flags an odd length (1) and a leaf (2). */
const compact = (digits: string, kind: 0 | 2) =>
  digits.length % 2 === 0 ? `0x${kind}0${digits}` : `0x${kind + 1}${digits}`;
