import { doubtSchema } from '@quorum-operator/common/contracts/doubts.ts';
import { z } from 'zod';
import type { Caller } from '../../base/caller.ts';
import { databaseError, RpcError } from '../../base/errors.ts';
import { checkReference } from '../approvals/admission.ts';
import { remainingLimit, remainingLimits } from '../balances/remaining-limits.ts';
import { dependsOnState } from '../gas/simulate.ts';
import { unlockedAccount } from '../nonces/locked.ts';
import { currentAddresses } from '../payees/names.ts';
import { asAccepted } from '../payments/acceptance.ts';
import { rethrowWithHolder } from '../payments/holder.ts';
import { matchesField, paymentFields } from '../payments/payment-fields.ts';
import { reviewFields } from '../payments/readable.ts';
import { transferFields, transferResponse } from '../payments/response.ts';
import { type Signable, transferIntent } from '../payments/transfer.ts';
import type { Granted } from '../policies/authorizer.ts';
import { type TransferBody, type TransferContext, transferOf } from './request.ts';

/** Other errors say nothing about the transfer, and are passed on. */
const VERDICTS = new Set([
  'policy_refused',
  'account_frozen',
  'reference_conflict',
  'doubtful_payment',
  'insufficient_funds',
  'would_revert',
  'not_a_token',
  'not_a_contract',
  'rejected',
  'private_refused',
  'retired_account',
]);

export const verdictFields = {
  dryRun: z.literal(true),
  verdict: z.enum(['allowed', 'needs_approval', 'refused']),
  policy: z.string().optional().meta({ description: 'The deciding policy.' }),
  rule: z.string().optional().meta({
    description: 'The rule that refuses or needs approval, or else the allowing rule as the audit log names it.',
  }),
  reason: z.string().optional().meta({ description: 'The reason of the error that the transfer would get.' }),
  doubts: z
    .array(doubtSchema)
    .optional()
    .meta({ description: 'For doubtful_payment: the doubts that are not accepted.' }),
  message: z.string(),
  policyVersion: z.string().optional(),
  approval: z.strictObject({ count: z.int(), roles: z.array(z.string()) }).optional(),
  limits: z.array(remainingLimit).meta({ description: 'The limits of the deciding policy.' }),
};

export const dryRunResponse = z
  .strictObject({
    ...verdictFields,
    matches: matchesField,
    ...transferResponse.pick({
      account: true,
      receiver: true,
      token: true,
      amount: true,
      reference: true,
      sendReference: true,
    }).shape,
    ...paymentFields,
    ...reviewFields,
  })
  .meta({ id: 'DryRun' });
export type DryRun = z.output<typeof dryRunResponse>;

type Decision = Pick<
  DryRun,
  | 'verdict'
  | 'policy'
  | 'rule'
  | 'reason'
  | 'matches'
  | 'doubts'
  | 'warnings'
  | 'message'
  | 'policyVersion'
  | 'approval'
> & { revert?: unknown };

export async function dryRun(context: TransferContext, body: TransferBody, caller: Caller): Promise<DryRun> {
  const requested = await transferOf(context, body, currentAddresses(context));
  const account = await context.payments.payingKey(requested, caller.stopWaiting);
  const transfer = { ...requested, account };
  const { revert: _, ...verdict } = await dryRunVerdict(context, transfer, caller);
  return { ...verdict, ...transferFields(transfer) };
}

/** Runs the checks of a transfer or a call without the account's lock. Signs, reserves and audits nothing. */
export async function dryRunVerdict(
  context: TransferContext,
  transfer: Signable,
  caller: Caller,
): Promise<Decision & Pick<DryRun, 'dryRun' | 'limits'>> {
  const { policies, freezes } = context;
  const { account } = transfer;
  const intent = transferIntent(transfer);
  if (caller.access !== undefined) await context.authorization.authenticate(caller, account, intent);
  const unlocked = unlockedAccount(context, account);
  let granted: Granted | undefined;
  const decide = async (): Promise<Decision> => {
    await policies?.confirmed.check(unlocked, caller, intent);
    granted = await policies?.screen(caller, account, intent);
    await freezes.check(account);
    const priced = await context.payments.simulateInTurn(transfer, caller);
    await checkReference(unlocked, priced).catch((error) => rethrowWithHolder(context, caller, error));
    const doubts = await (await context.payments.examine(transfer, caller)).settle(unlocked);
    await unlocked.funds.check(context.chain, { native: priced.cost });
    granted = await policies?.choose(unlocked, caller, account, priced);
    return { ...allowed(granted), warnings: asAccepted(doubts) };
  };
  try {
    const decision = await decide().catch((error: unknown) => refused(error, granted));
    const limits = await remainingLimits(
      context,
      unlocked,
      policies?.engine.limits(decision.policy, caller, account, intent) ?? [],
    );
    return { dryRun: true, ...decision, limits };
  } catch (error) {
    throw databaseError(error);
  }
}

function allowed(granted: Granted | undefined): Decision {
  const { policy, policyVersion, approval, rule = 'the signer has no policies' } = granted ?? {};
  if (approval === undefined) {
    return { verdict: 'allowed', policy, rule, message: `allowed: ${rule}`, policyVersion };
  }
  const { count, roles } = approval;
  const message = `${rule} requires ${count} approval${count === 1 ? '' : 's'} by the roles ${roles.join(', ')}`;
  return {
    verdict: 'needs_approval',
    policy,
    rule: 'approval',
    message,
    policyVersion,
    approval: { count, roles: [...roles] },
  };
}

function refused(error: unknown, granted: Granted | undefined): Decision {
  if (
    !(error instanceof RpcError) ||
    !(VERDICTS.has(error.data.reason) || dependsOnState(error) || error.data.evmVersion)
  )
    throw error;
  const {
    policy = granted?.policy,
    rule,
    policyVersion = granted?.policyVersion,
    reason,
    matches,
    doubts,
    revert,
  } = error.data as Partial<Decision>;
  return { verdict: 'refused', policy, rule, reason, matches, doubts, revert, message: error.message, policyVersion };
}
