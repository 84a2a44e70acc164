/** Self-test signatures, which are discarded. One audit entry covers all their digests before any is signed. */
import { hash, randomBytes } from 'node:crypto';
import { auditEntry, ownOrigin } from './entry.ts';
import type { AuditLog } from './log.ts';

/** Derives self-test digest `index` (0 to 255) from `seed`, the `digest` field of the self-test's audit entry. */
export function selfTestDigest(seed: Uint8Array, index: number): Buffer {
  return hash('sha256', Buffer.concat([seed, Buffer.of(index)]), 'buffer');
}

/**
 * Writes the audit entry of a self-test and returns `signatures` digests (up to 256), each to be signed at most once.
 * @throws if the entry cannot be written; nothing may be signed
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
  // Entries in this chain do not make a checkpoint due.
  await audit.commit([entry], 'checkpoints');
  return Array.from({ length: signatures }, (_, index) => selfTestDigest(seed, index));
}
