import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import { transferredAmount } from '../../adapters/geth/erc20.ts';
import { RpcError } from '../../base/errors.ts';
import type { TransactionBody } from '../../base/intent.ts';
import { checkReference, lostApproval } from '../approvals/admission.ts';
import { costOf } from '../gas/prepare.ts';
import type { Reserved } from '../nonces/allocation.ts';
import type { Outflow } from '../nonces/funds.ts';
import { acceptanceRules, reasonsOf } from '../payments/acceptance.ts';
import type { NeedsApproval } from '../policies/authorizer.ts';
import type { TransactionRecord } from '../transactions/rows.ts';
import type { SendContext } from './context.ts';
import type { Prepared, SigningRequest } from './preparation.ts';

interface Admitted extends TransactionRecord {
  /** Has gas headroom where needed, unless a limit allows only the estimate. */
  readonly body: TransactionBody;
  readonly doubts: readonly Doubt[];
  /** The rules that allowed the request, for the audit entry. */
  readonly rules: readonly string[];
}

/**
 * Runs the checks that need the account's lock, and charges the funds and daily limits. Only a transfer's funds are
 * checked net of pending transactions. Those of other requests are left to the node.
 * @throws RpcError
 */
export async function admit(
  context: SendContext,
  { caller, account, intent, transfer }: SigningRequest,
  { body: estimated, withHeadroomAt, forEmptyPayee, examination }: Prepared,
  { locked, id, nonce }: Reserved,
): Promise<Admitted | NeedsApproval> {
  await context.policies?.confirmed.check(locked, caller, intent);
  await context.freezes.check(account, locked.queries);
  const lost = intent.approval && (await lostApproval(locked, intent.approval));
  if (lost) return lost;
  await checkReference(locked, intent, nonce);
  const doubts = await examination.settle(locked, id);
  return chargeFirst([withHeadroomAt(nonce), forEmptyPayee, estimated], async (body) => {
    const outflow = outflowOf(body);
    if (transfer) await locked.funds.check(context.chain, outflow, context.units);
    const granted = await context.policies?.charge(locked, id, caller, account, { ...intent, cost: outflow.native });
    if (granted && 'needsApproval' in granted) return granted;
    const { policy, policyVersion } = granted ?? {};
    const approvedCall = intent.isCall && intent.approval;
    const record = { policy, policyVersion, approvedCall, ...context.authorization.recorded(caller, account, intent) };
    locked.funds.take(id, outflow);
    locked.record(id, record);
    return {
      ...record,
      body,
      doubts,
      rules: [...(granted ? [granted.rule] : []), ...acceptanceRules(reasonsOf(doubts))],
    };
  });
}

export function outflowOf(body: TransactionBody): Outflow {
  const native = costOf(body);
  const amount = body.to === undefined ? undefined : transferredAmount(body.data);
  return { native, ...(amount === undefined ? {} : { token: { address: body.to!, amount } }) };
}

/**
 * Charges the first body that the funds and limits allow, so that extra gas never causes a refusal or a need for approval.
 * @param bodies in descending order of gas, ending with the estimate
 */
export async function chargeFirst<T extends object>(
  bodies: readonly (TransactionBody | undefined)[],
  charge: (body: TransactionBody) => Promise<T>,
): Promise<T> {
  const [body, ...smaller] = bodies.filter((each) => each !== undefined);
  const cheaper = smaller.filter((each) => costOf(each) < costOf(body!));
  if (cheaper.length === 0) return charge(body!);
  const result = await charge(body!).catch((error: unknown) => {
    if (!(error instanceof RpcError)) throw error;
  });
  return result === undefined || 'needsApproval' in result ? chargeFirst(cheaper, charge) : result;
}
