import { keccak256 } from '@quorum-operator/common/ethereum/keccak.ts';
import { encodeHex, integer, type RlpItem } from '@quorum-operator/common/ethereum/rlp.ts';
import { decodeRlp, type RlpStructuredData } from 'ethers';
import secp256k1 from 'secp256k1/bindings.js';
import { MAX_RAW_LENGTH } from '../../adapters/geth/private-guard.ts';

export interface RawTransaction {
  /** Lower case. */
  readonly sender: string;
  readonly nonce: number;
  readonly gas: number;
}

/** Field positions by the EIP-2718 type in hex, which is empty for a legacy transaction. */
const LAYOUTS: Readonly<Record<string, { nonce: number; gas: number }>> = {
  '': { nonce: 0, gas: 2 },
  '01': { nonce: 1, gas: 3 },
  '02': { nonce: 1, gas: 4 },
};

/**
 * Reads a signed transaction, or returns undefined. `Transaction.from` of ethers recovers the sender in JavaScript,
 * which takes milliseconds.
 */
export function readRawTransaction(raw: string): RawTransaction | undefined {
  if (raw.length > MAX_RAW_LENGTH) return undefined;
  try {
    const type = raw[2] === '0' ? raw.slice(2, 4) : '';
    const fields = withoutPrefixes(decodeRlp(`0x${raw.slice(2 + type.length)}`)) as RlpItem[];
    const [digits, r, s] = fields.splice(-3) as [string, string, string];
    const v = BigInt(`0x0${digits}`);
    if (type === '' && v >= 35n) fields.push(integer((v - 35n) / 2n), '', ''); // EIP-155
    const key = secp256k1.ecdsaRecover(
      Buffer.from(r.padStart(64, '0') + s.padStart(64, '0'), 'hex'),
      Number(type === '' ? (v + 1n) % 2n : v),
      keccak256(Buffer.from(type + encodeHex(fields), 'hex')),
      false,
    );
    const { nonce, gas } = LAYOUTS[type]!;
    return {
      sender: `0x${Buffer.from(keccak256(key.subarray(1))).toString('hex', 12)}`,
      nonce: Number(BigInt(`0x0${fields[nonce]}`)),
      gas: Number(BigInt(`0x0${fields[gas]}`)),
    };
  } catch {
    return undefined;
  }
}

function withoutPrefixes(item: RlpStructuredData): RlpItem {
  return typeof item === 'string' ? item.slice(2) : item.map(withoutPrefixes);
}
