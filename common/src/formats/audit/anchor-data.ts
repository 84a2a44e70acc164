/** Prefix of an anchor transaction's data (32 bytes). The checkpoint's number (8 bytes) and hash (32 bytes) follow. */

const TAG = Buffer.from('quorum-operator audit anchor v1\n', 'ascii');

/** A checkpoint that is recorded in a transaction on the chain. */
export interface Anchor {
  number: number;
  /** 64 hex digits. */
  hash: string;
}

/** @returns 0x and hex, 72 bytes */
export function anchorData({ number, hash }: Anchor): string {
  const count = Buffer.alloc(8);
  count.writeBigUInt64BE(BigInt(number));
  return `0x${Buffer.concat([TAG, count, Buffer.from(hash, 'hex')]).toString('hex')}`;
}

export function parseAnchor(data: string): Anchor | undefined {
  const bytes = Buffer.from(data.slice(2), 'hex');
  if (bytes.length !== TAG.length + 40 || !bytes.subarray(0, TAG.length).equals(TAG)) return undefined;
  const number = Number(bytes.readBigUInt64BE(TAG.length));
  return { number, hash: bytes.subarray(TAG.length + 8).toString('hex') };
}

/**
 * Finds anchors in JSON-RPC responses with transactions at any depth. Any account can send such a transaction, so only
 * those from the given accounts count.
 * @param accounts lowercase addresses
 */
export function findAnchors(response: unknown, accounts: ReadonlySet<string>): Anchor[] {
  if (typeof response !== 'object' || response === null) return [];
  if (Array.isArray(response)) return response.flatMap((each) => findAnchors(each, accounts));
  const { from, input, data } = response as Record<string, unknown>;
  const text = input ?? data;
  if (typeof from === 'string' && typeof text === 'string') {
    const anchor = accounts.has(from.toLowerCase()) ? parseAnchor(text) : undefined;
    return anchor === undefined ? [] : [anchor];
  }
  return Object.values(response).flatMap((each) => findAnchors(each, accounts));
}
