import { keccak256 } from '@quorum-operator/common/ethereum/keccak.ts';
import { invalidParams } from './errors.ts';

export const WRONG_CHECKSUM = 'invalid EIP-55 address checksum';

/** Whether the value is an address in mixed case that fails its EIP-55 checksum. A single-case address has none. */
export function isMistypedAddress(value: unknown): boolean {
  if (typeof value !== 'string' || !/^0x[0-9a-f]{40}$/i.test(value)) return false;
  const digits = value.slice(2);
  const small = digits.toLowerCase();
  if (digits === small || digits === digits.toUpperCase()) return false;
  const hash = keccak256(Buffer.from(small));
  for (let at = 0; at < small.length; at += 1) {
    const isLarge = ((hash[at >> 1]! >> (at % 2 === 0 ? 4 : 0)) & 8) !== 0;
    if (digits[at] !== (isLarge ? small[at]!.toUpperCase() : small[at])) return true;
  }
  return false;
}

/** @throws RpcError -32602 that names `field`, for an address with a wrong checksum. Any other value passes. */
export function refuseMistypedAddress(value: unknown, field: string): void {
  if (isMistypedAddress(value))
    throw invalidParams(`${field}: ${WRONG_CHECKSUM}`, { field, action: 'Check the address for typos.' });
}
