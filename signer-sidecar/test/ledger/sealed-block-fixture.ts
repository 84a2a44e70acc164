/**
 * Builds QBFT blocks with real seals from keys alone, for tests without GoQuorum. The encoding uses ethers and is
 * independent of `header.ts`, so that the two check each other.
 */
import { concat, encodeRlp, getBytes, getCreateAddress, keccak256, SigningKey, Transaction, toBeHex } from 'ethers';
import type { RpcHeader } from '../../src/adapters/geth/rpc-types.ts';
import { REVERT } from './ledger-fixture.ts';

const ISTANBUL = '0x63746963616c2062797a616e74696e65206661756c7420746f6c6572616e6365';
const zeros = (bytes: number) => `0x${'00'.repeat(bytes)}`;
const quantity = (value: number | bigint) => `0x${value.toString(16)}`;
/** Encodes an integer for RLP, without leading zeros. */
const integer = (value: number | bigint) => (BigInt(value) === 0n ? '0x' : toBeHex(value));

export interface SealedTransaction {
  readonly hash: string;
  readonly from: string;
  readonly to: string | null;
  readonly nonce: string;
  readonly input: string;
  readonly v: string;
}

export interface Sealable {
  readonly number: number;
  readonly parentHash: string;
  /** Unix time in seconds. */
  readonly timestamp: number;
  readonly proposer: string;
  readonly validators: readonly string[];
  readonly vote?: { readonly recipient: string; readonly authorize: boolean } | undefined;
  readonly round: number;
  readonly committers: readonly SigningKey[];
  readonly transactions: readonly SealedTransaction[];
}

export type SealedBlock = RpcHeader & { readonly transactions: readonly SealedTransaction[] };

/**
 * Builds a sealed header as GoQuorum does (consensus/istanbul/qbft/engine). The block hash omits the round and the
 * seals; the sealed digest omits only the seals.
 */
export function sealBlock(of: Sealable): SealedBlock {
  const vote = of.vote === undefined ? [] : [of.vote.recipient, of.vote.authorize ? '0xff' : '0x00'];
  const extra = (round: string, seals: string[]) => encodeRlp([zeros(32), [...of.validators], vote, round, seals]);
  const header = {
    number: quantity(of.number),
    parentHash: of.parentHash,
    sha3Uncles: keccak256(encodeRlp([])),
    miner: of.proposer,
    stateRoot: keccak256(toBeHex(of.number + 1)),
    transactionsRoot: keccak256(concat([zeros(32), ...of.transactions.map(({ hash }) => hash)])),
    receiptsRoot: zeros(32),
    logsBloom: zeros(256),
    difficulty: '0x1',
    gasLimit: quantity(60_000_000),
    gasUsed: quantity(of.transactions.length * 21_000),
    timestamp: quantity(of.timestamp),
    mixHash: ISTANBUL,
    nonce: zeros(8),
  };
  const hashOf = (extraData: string) =>
    keccak256(
      encodeRlp([
        ...[header.parentHash, header.sha3Uncles, header.miner, header.stateRoot, header.transactionsRoot],
        ...[header.receiptsRoot, header.logsBloom, integer(1), integer(of.number), integer(60_000_000)],
        ...[integer(BigInt(header.gasUsed)), integer(of.timestamp), extraData, header.mixHash, header.nonce],
      ]),
    );
  const round = integer(of.round);
  const digest = hashOf(extra(round, []));
  const seals = of.committers.map((key) => {
    const { r, s, yParity } = key.sign(digest);
    return concat([r, s, toBeHex(yParity, 1)]);
  });
  return {
    ...header,
    hash: hashOf(extra('0x', [])),
    extraData: extra(round, seals),
    transactions: of.transactions,
  };
}

/** Decodes a signed legacy transaction as GoQuorum does. A v of 37 or 38 marks it private and is not a chain ID. */
export function readTransaction(raw: string): SealedTransaction {
  const { to, nonce, data, signature, hash, from } = Transaction.from(raw);
  const v = signature!.networkV ?? BigInt(signature!.v);
  const fields = { hash: hash!, to: to?.toLowerCase() ?? null, nonce: quantity(nonce), input: data, v: quantity(v) };
  if (v !== 37n && v !== 38n) return { ...fields, from: from!.toLowerCase() };
  const { gasPrice, gasLimit, value } = Transaction.from(raw);
  const unsigned = [integer(nonce), integer(gasPrice!), integer(gasLimit), to ?? '0x', integer(value), data];
  const { r, s } = signature!;
  const key = SigningKey.recoverPublicKey(keccak256(encodeRlp(unsigned)), { r, s, v: Number(v - 37n) + 27 });
  return { ...fields, from: `0x${keccak256(`0x${key.slice(4)}`).slice(-40)}` };
}

/** A transaction without `to` creates a contract, unless its code is `REVERT`. */
export function receiptOf(transaction: SealedTransaction, block: SealedBlock): object {
  const { hash, from, to, nonce, input } = transaction;
  const failed = to === null && input === REVERT;
  return {
    blockHash: block.hash,
    blockNumber: block.number,
    transactionHash: hash,
    from,
    to,
    status: failed ? '0x0' : '0x1',
    gasUsed: '0x5208',
    contractAddress: to === null ? getCreateAddress({ from, nonce: Number(nonce) }).toLowerCase() : null,
    isPrivacyMarkerTransaction: false,
  };
}

export function sealingKey(): { signing: SigningKey; address: string; publicKey: string } {
  const signing = new SigningKey(keccak256(getBytes(crypto.getRandomValues(new Uint8Array(32)))));
  const publicKey = signing.publicKey.slice(4);
  return { signing, publicKey, address: `0x${keccak256(`0x${publicKey}`).slice(-40)}` };
}
