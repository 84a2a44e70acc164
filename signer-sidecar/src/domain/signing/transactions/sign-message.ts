import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Caller } from '../../../base/caller.ts';
import type { Account } from '../../accounts/accounts.ts';
import { signatureHex, signDigest } from '../../accounts/sign.ts';
import { auditEntry, typedDataPurpose } from '../../audit/entry.ts';
import { authorize, type SignerContext } from './context.ts';
import { typedDataDigest } from './eip712.ts';
import { parseMessage, parseTypedData, personalDigest } from './messages.ts';

/** eth_sign and personal_sign (EIP-191). Returns r, s and v: 65 bytes, hex with 0x. */
export async function signMessage(
  context: SignerContext,
  method: 'eth_sign' | 'personal_sign',
  params: unknown,
  caller: Caller,
): Promise<string> {
  const { address, message } = parseMessage(method, params);
  const account = context.accounts.get(address, 'address');
  const origin = await authorize(context, caller, account, { kind: 'message', method });
  const digest = personalDigest(message);
  const entry = auditEntry(origin, account, digest, { kind: 'message', bytes: message.length });
  return signed(context, account, digest, 'message', entry);
}

/** eth_signTypedData_v4 (EIP-712). Returns r, s and v: 65 bytes, hex with 0x. */
export async function signTypedData(context: SignerContext, params: unknown, caller: Caller): Promise<string> {
  const { address, typed } = parseTypedData(params, context.chainConfig.chainId);
  const { primaryType, domain } = typed;
  const account = context.accounts.get(address, 'address');
  const { verifyingContract } = domain;
  const origin = await authorize(context, caller, account, {
    kind: 'typed-data',
    method: 'eth_signTypedData_v4',
    primaryType,
    ...(typeof verifyingContract === 'string' ? { verifyingContract: verifyingContract.toLowerCase() } : {}),
  });
  const digest = typedDataDigest(typed);
  const entry = auditEntry(origin, account, digest, typedDataPurpose(primaryType, domain));
  return signed(context, account, digest, 'typed-data', entry);
}

/** Signs only after the audit entry is committed. */
async function signed(
  context: SignerContext,
  account: Account,
  digest: Uint8Array,
  purpose: 'message' | 'typed-data',
  entry: AuditEntry,
): Promise<string> {
  context.assertUsable();
  await context.audit.write(entry);
  return signatureHex(await context.timed(purpose, () => signDigest(context.hsm, account, digest)));
}
