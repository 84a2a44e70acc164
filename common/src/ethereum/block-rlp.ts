import { decodeRlp, encodeRlp, keccak256, type RlpStructuredData, toBeHex } from 'ethers';
import { ISTANBUL_MIX_HASH } from './genesis.ts';

/** Result of `eth_getBlockByNumber`, with transactions. */
export interface RpcBlock {
  readonly number: string;
  readonly hash: string;
  readonly parentHash: string;
  readonly extraData: string;
  readonly mixHash?: string;
  readonly transactions: readonly RpcTransaction[];
  readonly [field: string]: unknown;
}

export interface RpcTransaction {
  readonly hash: string;
  readonly type?: string;
  readonly v: string;
  readonly [field: string]: unknown;
}

export class BlockMismatch extends Error {
  override name = 'BlockMismatch';
}

const HEADER = [
  ...['parentHash', 'sha3Uncles', 'miner', 'stateRoot', 'transactionsRoot', 'receiptsRoot', 'logsBloom'],
  ...['*difficulty', '*number', '*gasLimit', '*gasUsed', '*timestamp', 'extraData', 'mixHash', 'nonce'],
] as const;
/** Header fields from London onwards. GoQuorum does not have them, but other clients do. */
const POST_LONDON_FIELDS = [
  ...['*baseFeePerGas', 'withdrawalsRoot', '*blobGasUsed', '*excessBlobGas', 'parentBeaconBlockRoot', 'requestsHash'],
] as const;

/**
 * Encodes a block in the RLP format that `geth export` writes and `geth import` reads.
 * @throws BlockMismatch when the header or a transaction does not match its hash, or has an unsupported type
 */
export function blockRlp(block: RpcBlock): string {
  const header = headerFields(block);
  const hash = headerHash(block, header);
  if (hash !== block.hash)
    throw new BlockMismatch(`block ${Number(block.number)} has hash ${block.hash}, but its header hashes to ${hash}`);
  const transactions = block.transactions.map(transactionField);
  const withdrawals = block.withdrawals as readonly unknown[] | undefined;
  if (withdrawals !== undefined && withdrawals.length > 0) {
    throw new BlockMismatch(`block ${Number(block.number)} has withdrawals, which GoQuorum does not support`);
  }
  return encodeRlp([header, transactions, [], ...(withdrawals ? [[]] : [])]);
}

function headerFields(block: RpcBlock): string[] {
  const later = POST_LONDON_FIELDS.filter((field) => block[field.replace('*', '')] !== undefined);
  return [...HEADER, ...later].map((field) => {
    const value = block[field.replace('*', '')] as string | undefined;
    if (value === undefined) throw new BlockMismatch(`block ${Number(block.number)} has no ${field.replace('*', '')}`);
    return field.startsWith('*') ? quantity(value) : value;
  });
}

/**
 * An Istanbul block hash excludes the committed seals and, under QBFT, the round, because validators sign it before
 * those are known.
 */
function headerHash({ mixHash, extraData }: RpcBlock, fields: readonly string[]): string {
  if (mixHash !== ISTANBUL_MIX_HASH) return keccak256(encodeRlp([...fields]));
  const filtered = withoutSeals(extraData);
  const extra = HEADER.indexOf('extraData');
  return keccak256(encodeRlp(fields.map((field, index) => (index === extra && filtered ? filtered : field))));
}

function withoutSeals(extraData: string): string | undefined {
  const qbft = decoded(extraData);
  if (qbft?.length === 5) return encodeRlp([qbft[0]!, qbft[1]!, qbft[2]!, '0x', []]);
  const ibft = decoded(`0x${extraData.slice(2 + 64)}`);
  if (ibft?.length !== 3) return undefined;
  return extraData.slice(0, 2 + 64) + encodeRlp([ibft[0]!, ibft[1]!, []]).slice(2);
}

function decoded(data: string): RlpStructuredData[] | undefined {
  try {
    const fields = decodeRlp(data);
    return Array.isArray(fields) ? fields : undefined;
  } catch {
    return undefined;
  }
}

/** A block contains legacy transactions as RLP lists and EIP-2718 transactions as byte strings. */
function transactionField(transaction: RpcTransaction): RlpStructuredData {
  const { type = '0x0', hash } = transaction;
  const of = (field: string) => (transaction[field] ?? '0x') as string;
  const number = (field: string) => quantity(of(field));
  const signature = [number('v'), number('r'), number('s')];
  const call = [of('to'), number('value'), of('input')];
  const list: RlpStructuredData =
    Number(type) === 0
      ? [number('nonce'), number('gasPrice'), number('gas'), ...call, ...signature]
      : [
          ...[number('chainId'), number('nonce')],
          ...(Number(type) === 1 ? [number('gasPrice')] : [number('maxPriorityFeePerGas'), number('maxFeePerGas')]),
          ...[number('gas'), ...call, accessList(transaction)],
          ...signature,
        ];
  const envelope = Number(type) === 0 ? encodeRlp(list) : toBeHex(type, 1) + encodeRlp(list).slice(2);
  const found = Number(type) <= 2 ? keccak256(envelope) : undefined;
  if (found !== hash) {
    throw new BlockMismatch(
      `transaction ${hash} of type ${Number(type)} has a different hash after encoding: ${found ?? 'unknown type'}`,
    );
  }
  return Number(type) === 0 ? list : envelope;
}

function accessList({ accessList: list = [] }: RpcTransaction): RlpStructuredData {
  const entries = list as readonly { address: string; storageKeys: string[] }[];
  return entries.map(({ address, storageKeys }) => [address, storageKeys]);
}

/** RLP numbers have no leading zeros, and zero is the empty string. */
function quantity(value: string): string {
  const digits = value.replace(/^0x0*/, '');
  return `0x${digits.length % 2 === 1 ? '0' : ''}${digits}`;
}
