import type { CompiledPolicy, TokenRules } from '@quorum-operator/common/policies/compile.ts';
import { mistakenRecipient, RECIPIENT_NAMES } from '@quorum-operator/common/policies/recipients.ts';
import { allowanceCall, isExactTokenCall, isRevocation, type TokenCall, tokenCall } from '../../adapters/geth/erc20.ts';
import type { ApprovalRule } from '../../base/errors.ts';
import type { Intent, TransactionIntent } from '../../base/intent.ts';

export interface Denial {
  rule: string;
  message: string;
}

export interface TokenTransfer extends TokenCall {
  token: string;
}

/** Decodes a call of `transfer` or `mint`. A mint that sends the native coin is a purchase, and counts as a payment of the coin. */
export function tokenTransferOf(intent: Intent): TokenTransfer | undefined {
  if (intent.kind !== 'transaction' || intent.to === undefined) return undefined;
  const call = tokenCall(intent.data);
  if (call === undefined || (call.operation === 'mint' && intent.value > 0n)) return undefined;
  return { ...call, token: intent.to };
}

/** Returns the transfer or mint with its rules, if the policy has rules for that call of the token. */
export function ruledTransfer(
  { tokens }: CompiledPolicy,
  intent: Intent,
): { transfer: TokenTransfer; rules: TokenRules } | undefined {
  const transfer = tokens && tokenTransferOf(intent);
  const token = transfer && tokens?.get(transfer.token);
  const rules = transfer?.operation === 'mint' ? token?.mint : token;
  return transfer && rules && { transfer, rules };
}

/** Like `ruledTransfer`, and also for an allowance above zero, which counts as a transfer to its spender. */
export function ruledSpending(policy: CompiledPolicy, intent: Intent): ReturnType<typeof ruledTransfer> {
  const ruled = ruledTransfer(policy, intent);
  if (ruled !== undefined || intent.kind !== 'transaction') return ruled;
  const rules = policy.tokens?.get(intent.to ?? '')?.allowance;
  const allowance = rules && allowanceCall(intent.data);
  return allowance?.amount ? { transfer: { ...allowance, token: intent.to! }, rules: rules! } : undefined;
}

/** Contract creation, messages and other typed data remain possible only where the policy names them. */
export function onlyTransfers({ tokens, primaryTypes }: CompiledPolicy, intent: Intent): Denial | undefined {
  if (tokens === undefined || intent.kind === 'message') return undefined;
  const denied = (message: string): Denial => ({ rule: 'tokens', message });
  if (intent.kind === 'typed-data') {
    if (primaryTypes === undefined)
      return denied('typed data is not allowed, because the policy lists no primaryTypes');
    return tokens.has(intent.verifyingContract ?? '') ? denied('typed data for a token is not allowed') : undefined;
  }
  if (intent.value > 0n) return denied('the native coin may not be sent');
  if (intent.to === undefined) return undefined;
  if (!tokens.has(intent.to)) return denied(`${intent.to} is not one of the policy's tokens`);
  const transfer = tokenTransferOf(intent);
  const mayMint = tokens.get(intent.to)?.mint !== undefined;
  if (transfer?.operation === 'mint' && !mayMint) return denied(`the rule for ${intent.to} does not allow mint`);
  // Contracts differ in how they read extra bytes and a padded address. EIP-2771 takes the sender from the last 20.
  const mayApprove = tokens.get(intent.to)?.allowance !== undefined;
  return isExactTokenCall(intent.data) || (mayApprove ? allowanceCall(intent.data) : isRevocation(intent.data))
    ? undefined
    : denied(
        `the only allowed calls are a well-formed transfer(address,uint256)${mayMint ? ' or mint(address,uint256)' : ''}, and ${mayApprove ? 'approve(address,uint256)' : 'approve(spender, 0)'}`,
      );
}

export function tokenRecipients(
  policy: CompiledPolicy,
  intent: Intent,
  { account }: { account: string },
): Denial | undefined {
  const ruled = ruledSpending(policy, intent);
  if (ruled === undefined) return undefined;
  const { transfer, rules } = ruled;
  const mistake = mistakenRecipient({ ...transfer, account });
  if (mistake !== undefined && rules.refuseRecipients?.includes(mistake)) {
    return { rule: 'refuseRecipients', message: `the recipient is ${RECIPIENT_NAMES[mistake]}` };
  }
  if (rules.recipients === undefined || rules.recipients.has(transfer.recipient)) return undefined;
  const party = rules === policy.tokens!.get(transfer.token)!.allowance ? 'spender' : 'recipient';
  return { rule: `${party}s`, message: `${transfer.recipient} is not an allowed ${party}` };
}

export function tokenParties(policy: CompiledPolicy, intent: Intent): Denial | undefined {
  if (intent.kind !== 'transaction') return undefined;
  // A party that misses a revocation would keep the allowance.
  const rules = isRevocation(intent.data) ? policy.tokens?.get(intent.to ?? '') : ruledSpending(policy, intent)?.rules;
  const { privateFor, privateFrom } = rules ?? {};
  if (privateFor !== undefined) {
    // A signature does not cover the parties. The caller of eth_sendRawPrivateTransaction chooses them.
    if (intent.method === 'eth_signTransaction') {
      return { rule: 'privateFor', message: 'eth_signTransaction cannot fix the parties; use eth_sendTransaction' };
    }
    const named = intent.parties?.privateFor;
    if (named === undefined || new Set(named).size !== privateFor.size || !named.every((key) => privateFor.has(key))) {
      return { rule: 'privateFor', message: `the payment must be private for exactly [${[...privateFor].join(', ')}]` };
    }
  }
  return privateFrom === undefined || privateFrom === intent.parties?.privateFrom
    ? undefined
    : { rule: 'privateFrom', message: `the payment must be sent with privateFrom ${privateFrom}` };
}

/** Returns the amount of the coin or token that a transaction pays, and the policy's rules that select its approvers. */
export function approvalTerms(
  policy: CompiledPolicy,
  intent: TransactionIntent,
): Pick<TokenRules, 'approval' | 'maxPerTransaction'> & { amount: bigint } {
  const { callApproval, valueApproval } = policy;
  if (callApproval !== undefined && (intent.data !== '0x' || intent.to === undefined)) {
    const hasValueRule = valueApproval !== undefined && intent.value > valueApproval.above;
    // Every call is above the threshold of zero, even if it pays nothing.
    return { amount: 1n, approval: hasValueRule ? bothOf(callApproval, valueApproval) : callApproval };
  }
  // A policy with token rules allows no value, so at most one approval rule applies.
  if (intent.value > 0n)
    return { amount: intent.value, approval: valueApproval, maxPerTransaction: policy.maxValuePerTransaction };
  const ruled = ruledSpending(policy, intent);
  return { ...ruled?.rules, amount: ruled?.transfer.amount ?? 0n };
}

type Approval = NonNullable<TokenRules['approval']>;

const bothOf = (call: Approval, value: Approval): Approval => ({
  above: 0n,
  count: Math.max(call.count, value.count),
  roles: call.roles.filter((role) => value.roles.includes(role)),
  expiresAfterMinutes: Math.min(call.expiresAfterMinutes, value.expiresAfterMinutes),
});

/** Returns the policy's approval rule, unless the transfer is small enough or has its approvals. */
export function missingApproval(policy: CompiledPolicy, intent: Intent): ApprovalRule | undefined {
  if (intent.kind !== 'transaction' || intent.replaces?.isApproved) return undefined;
  const { amount, approval } = approvalTerms(policy, intent);
  if (approval === undefined || (intent.file?.total ?? amount) <= approval.above) return undefined;
  const { count, roles, expiresAfterMinutes } = approval;
  const approvers = intent.approval?.approvers ?? [];
  const qualified = approvers.filter((approver) => approver.roles.some((role) => roles.includes(role)));
  return qualified.length >= count ? undefined : { policy: policy.name, count, roles, expiresAfterMinutes };
}
