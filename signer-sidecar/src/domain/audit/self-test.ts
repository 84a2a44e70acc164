/** Signatures that test a key and are thrown away. One entry tells the digests of many before any is signed. */
import { hash, randomBytes } from 'node:crypto';
import { auditEntry, ownOrigin } from './entry.ts';
import type { AuditLog } from './log.ts';

/** Digest number `index` (0 to 255) of those that a self-test may sign. @param seed `digest` of its audit entry */
export function selfTestDigest(seed: Uint8Array, index: number): Buffer {
  return hash('sha256', Buffer.concat([seed, Buffer.of(index)]), 'buffer');
}

/**
 * Writes the entry of a self-test.
 * @param rule why it is made
 * @param signatures how many it may make, up to 256
 * @returns their digests, each to be signed once at most
 * @throws when the entry cannot be written: nothing may be signed
 */
export async function beginSelfTest(
  audit: Pick<AuditLog, 'node' | 'commit'>,
  { address, keyId }: { address: string; keyId: string },
  rule: string,
  signatures: number,
): Promise<Buffer[]> {
  const seed = randomBytes(32);
  const key = { address: address.toLowerCase(), keyId };
  const entry = auditEntry(ownOrigin(audit.node, 'self-test', rule), key, seed, { kind: 'self-test', signatures });
  // in the chain whose entries alone make no checkpoint due
  await audit.commit([entry], 'checkpoints');
  return Array.from({ length: signatures }, (_, index) => selfTestDigest(seed, index));
}
