import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { SignaturePurpose } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import type { SignerContext } from '../sending/context.ts';

/**
 * Makes a signature that allocates no nonce, after committing its audit entry. It holds no lock that a freeze could
 * wait for, so a signature that a freeze overtook is discarded.
 */
export async function signStandalone<Signature>(
  context: SignerContext,
  account: Account,
  entry: AuditEntry,
  purpose: SignaturePurpose,
  sign: () => Promise<Signature>,
): Promise<Signature> {
  await context.freezes.check(account);
  await context.audit.write(entry);
  const signature = await context.timed(purpose, sign);
  await context.freezes.check(account);
  return signature;
}
