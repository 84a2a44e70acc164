import type { Caller } from '../../base/caller.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { signUnsigned, unsignedTransaction } from '../accounts/sign.ts';
import { auditEntry, transactionPurpose, withRules } from '../audit/entry.ts';
import { prepareInTurn } from '../gas/simulate.ts';
import { Allocation } from '../nonces/allocation.ts';
import type { StoredTransaction } from '../nonces/nonces.ts';
import { auditingRefusals, authenticate, authorize, recordedPayment } from '../signing/authorization.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import { accountOfKey, refuseRetired, repeated, sentEarlier } from '../transactions/idempotency.ts';
import { hashOf, intentOf, requested } from '../transactions/request.ts';
import { type AdmissionOptions, admission } from './admission.ts';
import type { SignerContext } from './context.ts';
import { deliver } from './deliver.ts';
import { withExplicitNonce } from './explicit-nonce.ts';

/**
 * @returns the transaction once it is signed and stored, whether or not a node has it yet
 * @throws RpcError. No nonce was used, unless the reason is `outcome_unknown`.
 */
export async function sendTransaction(
  context: SignerContext,
  params: unknown,
  caller: Caller,
): Promise<StoredTransaction> {
  const { request, account } = requested(context, params, await accountOfKey(context, caller));
  return withExplicitNonce(context, request, caller.identity, () => sendRequest(context, request, account, caller));
}

export interface SendOptions extends AdmissionOptions {
  /** Called for a new request after authorization. May refuse it. */
  before?: () => Promise<void>;
  /** For a request that says more than its transaction does. */
  intent?: TransactionIntent;
}

export function sendRequest(
  context: SignerContext,
  request: TransactionRequest,
  account: Account,
  caller: Caller,
  { intent = intentOf('eth_sendTransaction', request), ...options }: SendOptions = {},
): Promise<StoredTransaction> {
  return auditingRefusals(context, caller, account, intent, () =>
    send(context, request, account, caller, intent, options),
  );
}

/**
 * The whole path of a parsed request: policy, nonce, audit, sign, store, send. Steps 2 to 5 hold the account's lock, in one database
 * transaction that concurrent requests share.
 */
async function send(
  context: SignerContext,
  request: TransactionRequest,
  account: Account,
  caller: Caller,
  intent: TransactionIntent,
  options: SendOptions,
): Promise<StoredTransaction> {
  const { allocator, hsm } = context;
  const requestHash = hashOf(request, intent.reference);

  // A repeated request signs nothing, so policies and a freeze do not apply. A refusal would tell its sender that a paid transfer had failed.
  const earlier = await sentEarlier(context, caller, requestHash);
  if (earlier !== undefined) {
    await authenticate(context, caller, account, intent);
    return repeated(context, request, earlier);
  }
  if (account.retired) await refuseRetired(context, caller, account, requestHash);

  // 1. Policy. Daily limits, funds and references need the account's lock, so `admit` checks them in step 2.
  const origin = await authorize(context, caller, account, intent);
  const reauthorize = () => authorize(context, caller, account, intent);
  const prepared = await prepareInTurn(context, request, caller, {
    check: options.before,
    checkFunds: options.checkFunds,
    reauthorize,
  });
  const recorded = prepared.privateSend && recordedPayment(context, caller, account, intent);
  const privateSend = prepared.privateSend && {
    ...prepared.privateSend,
    // An older gateway would list a mint with this flag as not_moved.
    ...(recorded && recorded.operation !== 'mint' && { transfer: true as const }),
  };
  const { admit, admitted } = admission(context, caller, account, intent, prepared, options);
  const { identity, idempotencyKey, turn } = caller;
  const { issuer, subject } = identity;
  const terms = { issuer, subject, requestHash, idempotencyKey, nonce: request.nonce, privateSend, admit };

  // Calls of one JSON-RPC batch get their nonces in the order of the batch.
  if (turn !== undefined) await turn.reached;
  for (let attempt = 1; ; attempt += 1) {
    // 2. Nonce.
    using allocation = new Allocation(allocator, account.address, terms);
    turn?.pass();
    const reserved = await allocation.nonce();
    if ('earlier' in reserved) return repeated(context, request, reserved.earlier);
    const { nonce, rules } = reserved;
    const { body, policyVersion, payment } = admitted();
    const unsigned = unsignedTransaction(body, nonce);

    // 3. Audit. The entry is committed before the HSM is called (ADR 0025).
    const purpose = transactionPurpose(body, nonce, payment);
    await allocation.audit(auditEntry(withRules(origin, rules, policyVersion), account, unsigned.digest, purpose));

    // 4. Sign.
    await allocation.sign(() => context.timed('transaction', () => signUnsigned(hsm, account, unsigned)));

    // 5. Store. Only this commit uses up the nonce.
    const stored = await allocation.store();

    // 6. Send. If the node refuses the transaction, its nonce is released.
    if ((await deliver(context, account, stored, attempt)) === 'done') return stored;
  }
}
