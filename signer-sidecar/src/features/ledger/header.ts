/**
 * Reads and verifies the proposer, round, validators, vote and committers in a QBFT or IBFT header's extraData. Formats
 * and signed bytes follow GoQuorum 24.4.1 (core/types/istanbul.go, consensus/istanbul/{qbft,ibft}/engine). Committers
 * are recovered from their seals, so no node has to be trusted.
 */
import { keccak256 } from '@quorum-operator/common/ethereum/keccak.ts';
import { bytes, encode, integer, type RlpItem } from '@quorum-operator/common/ethereum/rlp.ts';
import secp256k1 from 'secp256k1/bindings.js';
import type { RpcHeader } from '../../adapters/geth/rpc-types.ts';

export interface Vote {
  /** Lower-case 0x address. */
  recipient: string;
  authorize: boolean;
}

export interface Sealing {
  /** `none` is a chain without Istanbul consensus: nothing is verified, and the proposer is the miner. */
  algorithm: 'QBFT' | 'IBFT' | 'none';
  proposer: string;
  /** QBFT only. IBFT blocks do not record the round. */
  round: number | undefined;
  /** The set that sealed the block, as lower-case addresses. Empty if a contract selected it and the state is gone. */
  validators: string[];
  vote: Vote | undefined;
  /** Unique lower-case addresses. Only the first quorum is recorded, so a missing validator is not necessarily down. */
  committers: string[];
  /** Reason that the header failed verification. Absent if it is valid. */
  fault?: 'hash' | 'seals' | 'extra-data';
}

/** Mix digest of all Istanbul blocks. */
const ISTANBUL = '0x63746963616c2062797a616e74696e65206661756c7420746f6c6572616e6365';
const EMPTY = new Uint8Array(0);
const COMMIT = Uint8Array.of(2);

/**
 * Never throws: unreadable extraData is returned as a fault. The genesis block needs no seals.
 * @param selected the validators that a contract selected, for a header that lists none; empty if they are unknown
 */
export function readSealing(header: RpcHeader, selected?: readonly string[]): Sealing {
  const miner = header.miner.toLowerCase();
  const none: Sealing = {
    algorithm: 'none',
    proposer: miner,
    round: undefined,
    validators: [],
    vote: undefined,
    committers: [],
  };
  if (header.mixHash !== ISTANBUL) return none;
  try {
    const extra = bytes(header.extraData);
    const qbft = qbftExtra(extra);
    return qbft === undefined ? readIbft(header, extra) : readQbft(header, qbft, miner, selected);
  } catch {
    return { ...none, fault: 'extra-data' };
  }
}

function readQbft(
  header: RpcHeader,
  [vanity, validators, vote, round, seals]: QbftExtra,
  miner: string,
  selected?: readonly string[],
): Sealing {
  const filtered = (of: Uint8Array) => keccak256(encode(fields(header, encode([vanity, validators, vote, of, []]))));
  const set = validators.map((one) => hex(one as Uint8Array));
  const sealing: Sealing = {
    algorithm: 'QBFT',
    proposer: miner,
    round: number(round),
    validators: set,
    vote: qbftVote(vote),
    committers: [],
  };
  if (hex(filtered(EMPTY)) !== header.hash) return { ...sealing, fault: 'hash' };
  return checked(
    header,
    { ...sealing, committers: recoverAll(filtered(round), seals as Uint8Array[]) },
    set.length === 0 ? selected : undefined,
  );
}

function readIbft(header: RpcHeader, extra: Uint8Array): Sealing {
  const vanity = extra.subarray(0, 32);
  const [validators, seal, committed] = decode(extra.subarray(32)) as [Uint8Array[], Uint8Array, Uint8Array[]];
  const filtered = (keep: Uint8Array) =>
    keccak256(encode(fields(header, Buffer.concat([vanity, encode([validators, keep, []])]))));
  const hash = filtered(seal);
  const genesis = Number(header.number) === 0;
  const sealing: Sealing = {
    algorithm: 'IBFT',
    proposer: genesis ? header.miner.toLowerCase() : (recover(keccak256(filtered(EMPTY)), seal) ?? ''),
    round: undefined,
    validators: validators.map(hex),
    vote: ibftVote(header),
    committers: [],
  };
  if (hex(hash) !== header.hash) return { ...sealing, fault: 'hash' };
  return checked(header, { ...sealing, committers: recoverAll(keccak256(Buffer.concat([hash, COMMIT])), committed) });
}

/** Checks that a validator proposed the block and more than f validators sealed it, as GoQuorum itself requires. */
function checked(header: RpcHeader, read: Sealing, selected?: readonly string[]): Sealing {
  if (Number(header.number) === 0) return read;
  const sealing = selected ? { ...read, validators: [...selected] } : read;
  const { validators, committers, proposer } = sealing;
  if (selected?.length === 0 && committers.length > 0) return sealing;
  const members = new Set(validators);
  const good = committers.filter((one) => members.has(one));
  const enough = good.length > Math.floor((validators.length - 1) / 3) && members.has(proposer);
  return enough ? { ...sealing, committers: good } : { ...sealing, committers: good, fault: 'seals' };
}

function fields(header: RpcHeader, extra: Uint8Array): RlpItem[] {
  return [
    bytes(header.parentHash),
    bytes(header.sha3Uncles),
    bytes(header.miner),
    bytes(header.stateRoot),
    bytes(header.transactionsRoot),
    bytes(header.receiptsRoot),
    bytes(header.logsBloom),
    integer(BigInt(header.difficulty)),
    integer(BigInt(header.number)),
    integer(BigInt(header.gasLimit)),
    integer(BigInt(header.gasUsed)),
    integer(BigInt(header.timestamp)),
    extra,
    bytes(header.mixHash),
    bytes(header.nonce),
  ];
}

type QbftExtra = [Uint8Array, RlpItem[], RlpItem, Uint8Array, RlpItem[]];

/** Parses QBFT extraData, which is exactly one RLP list of five items. IBFT's starts with 32 vanity bytes instead. */
function qbftExtra(extra: Uint8Array): QbftExtra | undefined {
  try {
    const items = decode(extra);
    if (!Array.isArray(items) || items.length !== 5 || !Array.isArray(items[1]) || !Array.isArray(items[4])) return;
    return items as QbftExtra;
  } catch {
    return undefined;
  }
}

function qbftVote(vote: RlpItem): Vote | undefined {
  if (!Array.isArray(vote) || vote.length !== 2) return undefined;
  const [recipient, type] = vote as [Uint8Array, Uint8Array];
  return recipient.length === 20 ? { recipient: hex(recipient), authorize: type[0] === 0xff } : undefined;
}

function ibftVote({ miner, nonce }: RpcHeader): Vote | undefined {
  if (/^0x0{40}$/.test(miner)) return undefined;
  return { recipient: miner.toLowerCase(), authorize: nonce === '0xffffffffffffffff' };
}

function recoverAll(digest: Uint8Array, seals: readonly Uint8Array[]): string[] {
  const found = new Set<string>();
  for (const seal of seals) {
    const address = recover(digest, seal);
    if (address !== undefined) found.add(address);
  }
  return [...found];
}

const scratch = Buffer.allocUnsafeSlow(65);

function recover(digest: Uint8Array, seal: Uint8Array): string | undefined {
  if (seal.length !== 65 || seal[64]! > 1) return undefined;
  try {
    secp256k1.ecdsaRecover(seal.subarray(0, 64), seal[64]!, digest, false, scratch);
  } catch {
    return undefined;
  }
  return hex(keccak256(scratch.subarray(1)).subarray(12));
}

function hex(value: Uint8Array): string {
  return `0x${Buffer.from(value.buffer, value.byteOffset, value.length).toString('hex')}`;
}

function number(value: Uint8Array): number {
  return value.length === 0 ? 0 : Number(BigInt(hex(value)));
}

/** RLP as in the Ethereum yellow paper, appendix B. Throws for missing or trailing bytes. */
function decode(input: Uint8Array): RlpItem {
  const { item, end } = decodeAt(input, 0, 0);
  if (end !== input.length) throw new Error('trailing bytes after the RLP data');
  return item;
}

function decodeAt(input: Uint8Array, at: number, depth: number): { item: RlpItem; end: number } {
  const head = input[at];
  if (head === undefined || depth > 4) throw new Error('RLP data is truncated or nested too deeply');
  if (head < 0x80) return { item: input.subarray(at, at + 1), end: at + 1 };
  const list = head >= 0xc0;
  const short = head - (list ? 0xc0 : 0x80);
  let [start, length] = [at + 1, short];
  if (short > 55) {
    start += short - 55;
    length = number(input.subarray(at + 1, start));
  }
  const end = start + length;
  if (end > input.length) throw new Error('RLP data is truncated');
  if (!list) return { item: input.subarray(start, end), end };
  const items: RlpItem[] = [];
  for (let next = start; next < end; ) {
    const child = decodeAt(input, next, depth + 1);
    if (child.end > end) throw new Error('RLP data is truncated');
    items.push(child.item);
    next = child.end;
  }
  return { item: items, end };
}
