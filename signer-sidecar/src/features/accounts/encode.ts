/** Encodes transactions: legacy with EIP-155, EIP-2930, EIP-1559, and GoQuorum's private ones. */

import { bytes, encodeHex, integer, type RlpItem } from '@quorum-operator/common/ethereum/rlp.ts';
import type { HsmSignature } from '../../adapters/hsm/types.ts';
import type { AccessListEntry, TransactionBody } from '../../base/intent.ts';

/** Encodes the signing preimage, as hex with 0x. */
export function encodeUnsigned(body: TransactionBody, nonce: number): string {
  const items = fields(body, nonce);
  if (body.type === 0 && !body.private) items.push(integer(body.chainId), integer(0), integer(0));
  return envelope(body.type, items);
}

/** Encodes the raw signed transaction, as hex with 0x. */
export function encodeSigned(body: TransactionBody, nonce: number, signature: HsmSignature): string {
  const v = vBase(body) + BigInt(signature.yParity);
  const items = [...fields(body, nonce), integer(v), integer(BigInt(signature.r)), integer(BigInt(signature.s))];
  return envelope(body.type, items);
}

/** Added to the recovery id: EIP-155 for legacy transactions, 37 for private ones, nothing for typed ones. */
function vBase(body: TransactionBody): bigint {
  if (body.type !== 0) return 0n;
  return body.private ? 37n : BigInt(body.chainId) * 2n + 35n;
}

function fields(body: TransactionBody, nonce: number): RlpItem[] {
  const to = body.to === undefined ? integer(0) : digits(body.to);
  const rest = [integer(body.gas), to, integer(body.value), digits(body.data)];
  switch (body.type) {
    case 0:
      return [integer(nonce), integer(body.gasPrice), ...rest];
    case 1:
      return [integer(body.chainId), integer(nonce), integer(body.gasPrice), ...rest, accessListItem(body.accessList)];
    case 2:
      return [
        integer(body.chainId),
        integer(nonce),
        integer(body.maxPriorityFeePerGas),
        integer(body.maxFeePerGas),
        ...rest,
        accessListItem(body.accessList),
      ];
  }
}

function accessListItem(list: AccessListEntry[]): RlpItem {
  return list.map(({ address, storageKeys }) => [digits(address), storageKeys.map(digits)]);
}

const digits = (hex: string) => hex.slice(2);

/** The EIP-2718 envelope, as lower-case hex: a type byte before the list, except for legacy transactions. */
function envelope(type: TransactionBody['type'], items: RlpItem[]): string {
  return `0x${type === 0 ? '' : `0${type}`}${encodeHex(items)}`.toLowerCase();
}

/**
 * The minimum gas of a transaction: 21000, or 53000 for a creation, plus 4 per zero byte and 16 per other byte of data
 * (EIP-2028), plus 2400 per address and 1900 per key of an access list (EIP-2930).
 * @param byteGas 68 before Istanbul
 */
export function intrinsicGas(
  body: Pick<TransactionBody, 'to' | 'data'> & { accessList?: AccessListEntry[] },
  byteGas = 16,
): bigint {
  let gas = body.to === undefined ? 53_000 : 21_000;
  for (const byte of bytes(body.data)) gas += byte === 0 ? 4 : byteGas;
  for (const { storageKeys } of body.accessList ?? []) gas += 2_400 + 1_900 * storageKeys.length;
  return BigInt(gas);
}
