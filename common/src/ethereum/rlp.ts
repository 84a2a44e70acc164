/**
 * RLP encoding (Ethereum yellow paper, appendix B), tested against ethers. It works on hex strings, because most input
 * and output is hex and strings are much cheaper than many small buffers.
 */

/** Bytes, an even number of hex digits without 0x, or a list. */
export type RlpItem = Uint8Array | string | RlpItem[];

/** Converts an integer to RLP's form: big-endian hex without leading zero bytes. Zero is the empty string. */
export function integer(value: bigint | number): string {
  if (value === 0 || value === 0n) return '';
  const digits = value.toString(16);
  return digits.length % 2 === 0 ? digits : `0${digits}`;
}

/** Decodes 0x and an even number of hex digits. */
export function bytes(hex: string): Uint8Array {
  return Buffer.from(hex.slice(2), 'hex');
}

export function encode(item: RlpItem): Buffer {
  return Buffer.from(encodeHex(item), 'hex');
}

/** @returns hex digits without 0x */
export function encodeHex(item: RlpItem): string {
  if (Array.isArray(item)) {
    let digits = '';
    for (const child of item) digits += encodeHex(child);
    return header(digits.length / 2, 0xc0) + digits;
  }
  const digits = typeof item === 'string' ? item : hexOf(item);
  if (digits.length === 2 && digits < '80') return digits;
  return header(digits.length / 2, 0x80) + digits;
}

const hexOf = ({ buffer, byteOffset, length }: Uint8Array) => Buffer.from(buffer, byteOffset, length).toString('hex');

function header(length: number, base: 0x80 | 0xc0): string {
  if (length < 56) return (base + length).toString(16);
  const size = integer(length);
  return (base + 55 + size.length / 2).toString(16) + size;
}
