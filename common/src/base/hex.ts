/** Encodes a non-negative integer as a JSON-RPC quantity: `0x` and no leading zeros. */
export function hex(value: number | bigint): string {
  return `0x${value.toString(16)}`;
}
