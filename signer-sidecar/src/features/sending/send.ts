import type { Caller } from '../../base/caller.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import { unsignedTransaction } from '../accounts/sign.ts';
import { auditEntry, transactionPurpose, withRules } from '../audit/entry.ts';
import { Allocation } from '../nonces/allocation.ts';
import type { Sent } from '../payments/response.ts';
import { requestOf, type Signable, transferIntent } from '../payments/transfer.ts';
import { approved, type NeedsApproval } from '../policies/authorizer.ts';
import { accountOfKey, refuseRetired, repeated, sentEarlier } from '../transactions/idempotency.ts';
import { hashOf, intentOf } from '../transactions/request.ts';
import { admit } from './admission.ts';
import type { SendContext } from './context.ts';
import { deliver } from './deliver.ts';
import { withExplicitNonce } from './explicit-nonce.ts';
import { prepareInTurn, requested, type SigningRequest } from './preparation.ts';

/**
 * @returns the transaction once it is signed and stored, whether or not a node has it yet
 * @throws RpcError. No nonce was used, unless the reason is `outcome_unknown`.
 */
export async function sendTransaction(context: SendContext, params: unknown, sender: Caller): Promise<Sent> {
  const { request, account } = requested(context, params, await accountOfKey(context, sender));
  const caller = { ...sender, accept: request.accept };
  const intent = intentOf('eth_sendTransaction', request);
  return withExplicitNonce(context, request, caller.identity, () =>
    context.authorization.auditingRefusals(caller, account, intent, async () =>
      approved(await send(context, { request, account, caller, intent })),
    ),
  );
}

/** Like `sendTransaction`, with a transfer's checks of funds, execution and reference. */
export function sendTransfer(
  context: SendContext,
  transfer: Signable,
  caller: Caller,
  approval?: TransactionIntent['approval'],
): Promise<Sent | NeedsApproval> {
  const { account } = transfer;
  const intent = { ...transferIntent(transfer), approval };
  return context.authorization.auditingRefusals(caller, account, intent, () =>
    send(context, { request: requestOf(transfer), account, caller, intent, transfer }),
  );
}

/**
 * The whole path of a parsed request: policy, nonce, audit, sign, store, send. Steps 2 to 5 hold the account's lock, in one database
 * transaction that concurrent requests share.
 */
async function send(context: SendContext, signing: SigningRequest): Promise<Sent | NeedsApproval> {
  const { allocator, authorization } = context;
  const { request, account, caller, intent } = signing;
  const requestHash = hashOf(request, intent.reference);

  // A repeated request signs nothing, so policies and a freeze do not apply. A refusal would tell its sender that a paid transfer had failed.
  const earlier = await sentEarlier(context, caller, requestHash);
  if (earlier !== undefined) {
    await authorization.authenticate(caller, account, intent);
    return repeated(context, request, earlier);
  }
  if (account.retired) await refuseRetired(context, caller, account, requestHash);

  // 1. Policy. Daily limits, funds, references and doubts need the account's lock, so `admit` checks them in step 2.
  const origin = await authorization.authorize(caller, account, intent);
  if ('needsApproval' in origin) return origin;
  const prepared = await prepareInTurn(context, signing);
  if ('needsApproval' in prepared) return prepared;
  const call = authorization.recordedCall(intent);
  const { identity, idempotencyKey, turn } = caller;
  const { issuer, subject } = identity;
  const terms = {
    issuer,
    subject,
    requestHash,
    idempotencyKey,
    reference: intent.reference,
    unnamed: prepared.examination.unnamed,
    nonce: request.nonce,
    privateSend: prepared.privateSend,
  };

  // Calls of one JSON-RPC batch get their nonces in the order of the batch.
  if (turn !== undefined) await turn.reached;
  for (let attempt = 1; ; attempt += 1) {
    // 2. Nonce.
    using allocation = new Allocation(allocator, account.address, terms);
    turn?.pass();
    const reserved = await allocation.nonce();
    if ('needsApproval' in reserved) return reserved;
    if ('hash' in reserved) return repeated(context, request, reserved);
    const admitted = await allocation.check(admit(context, signing, prepared, reserved));
    if ('needsApproval' in admitted) return admitted;
    const { nonce } = reserved;
    const { body, rules, policyVersion, payment, doubts } = admitted;
    const unsigned = unsignedTransaction(body, nonce);

    // 3. Audit. The entry is committed before the HSM is called (ADR 0025).
    const purpose = transactionPurpose(body, nonce, { payment, call });
    await allocation.audit(auditEntry(withRules(origin, rules, policyVersion), account, unsigned.digest, purpose));

    // 4. Sign.
    await allocation.sign(() => context.signatures.allocated(account, unsigned));

    // 5. Store. Only this commit uses up the nonce.
    const stored = await allocation.store();

    // 6. Send, unless the transaction is held. If the node refuses the transaction, its nonce is released.
    if ((await deliver(context, account, stored, attempt)) === 'done') return { ...stored, doubts };
  }
}
