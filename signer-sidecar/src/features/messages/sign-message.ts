import type { Purpose } from '@quorum-operator/common/formats/audit/entry.ts';
import { hexlify } from 'ethers';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { throwDatabaseError } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import { paced } from '../../base/paced.ts';
import type { Account, Accounts } from '../accounts/accounts.ts';
import { signatureHex, signDigest } from '../accounts/sign.ts';
import { messageArguments } from '../audit/arguments.ts';
import { auditEntry, typedDataPurpose } from '../audit/entry.ts';
import { unlockedAccount } from '../nonces/locked.ts';
import { approved, type PolicyAuthorizer } from '../policies/authorizer.ts';
import type { Authorization } from '../signing/authorization.ts';
import type { Signatures } from '../signing/signatures.ts';
import { insertSignedAuthorization } from '../statements/authorization-rows.ts';
import { typedDataDigest } from './eip712.ts';
import { parseMessage, parseTypedData, personalDigest } from './messages.ts';
import { authorizationIn } from './token-authorization.ts';

export interface MessageContext {
  readonly chainConfig: { chainId: number };
  readonly store: Store;
  readonly policies: PolicyAuthorizer | undefined;
  readonly accounts: Accounts;
  readonly authorization: Authorization;
  readonly signatures: Signatures;
  readonly assertUsable: () => void;
}

/** eth_sign and personal_sign (EIP-191). Returns r, s and v: 65 bytes, hex with 0x. */
export async function signMessage(
  context: MessageContext,
  method: 'eth_sign' | 'personal_sign',
  params: unknown,
  caller: Caller,
): Promise<string> {
  const { address, message } = parseMessage(method, params);
  const account = context.accounts.get(address, 'address');
  const purpose: Purpose = { kind: 'message', bytes: message.length };
  return signed(context, caller, account, { kind: 'message', method }, purpose, () => personalDigest(message));
}

/** eth_signTypedData_v4 (EIP-712). Returns r, s and v: 65 bytes, hex with 0x. */
export async function signTypedData(context: MessageContext, params: unknown, caller: Caller): Promise<string> {
  const { address, typed } = await paced(() => parseTypedData(params, context.chainConfig.chainId));
  const { primaryType, domain } = typed;
  const account = context.accounts.get(address, 'address');
  const { verifyingContract } = domain;
  const intent: Intent = {
    kind: 'typed-data',
    method: 'eth_signTypedData_v4',
    primaryType,
    ...(typeof verifyingContract === 'string' ? { verifyingContract: verifyingContract.toLowerCase() } : {}),
  };
  const digestOf = (): Uint8Array => typedDataDigest(typed);
  const { authorization } = context;
  // A permit for a private token has the terms of a call.
  const isWithheld =
    intent.verifyingContract !== undefined &&
    !authorization.recordsPrivate('call') &&
    (await authorization.mayBePrivate(intent.verifyingContract));
  const fields = isWithheld ? {} : messageArguments(typed.types, primaryType, typed.message);
  const purpose = typedDataPurpose(primaryType, domain, fields);
  const signature = await signed(context, caller, account, intent, purpose, digestOf);
  const authorized = authorizationIn(typed, account.address);
  // The signature leaves the gateway only once statements can explain its debit.
  if (authorized)
    await insertSignedAuthorization(context.store, authorized, hexlify(await paced(digestOf))).catch(
      throwDatabaseError,
    );
  return signature;
}

/** @param digestOf called only for an authorized request, because hashing typed data can be expensive */
function signed(
  context: MessageContext,
  caller: Caller,
  account: Account,
  intent: Exclude<Intent, { kind: 'transaction' }>,
  purpose: Purpose,
  digestOf: () => Uint8Array,
): Promise<string> {
  return context.authorization.auditingRefusals(caller, account, intent, async () => {
    if (context.store.ready())
      await context.policies?.confirmed
        .check(unlockedAccount(context, account), caller, intent)
        .catch(throwDatabaseError);
    const origin = approved(await context.authorization.authorize(caller, account, intent));
    const digest = await paced(digestOf);
    context.assertUsable();
    const entry = auditEntry(origin, account, digest, purpose);
    const sign = (hsm: HsmClient) => signDigest(hsm, account, digest);
    return signatureHex(await context.signatures.standalone(account, entry, intent.kind, sign));
  });
}
