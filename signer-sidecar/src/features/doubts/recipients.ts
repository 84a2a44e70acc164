/** Doubts about where the funds go. */
import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import { mistakenRecipient } from '@quorum-operator/common/policies/recipients.ts';
import { allowanceCall, delegatedRecipient } from '../../adapters/geth/erc20.ts';
import { addressDoubts } from '../payees/address-doubts.ts';
import type { ViewContext } from '../payments/context.ts';
import type { Detector, Examined } from './examined.ts';

const LOST = 'Funds sent there are usually lost.';

export function recipientDoubt(
  { accounts, policies }: Pick<ViewContext, 'accounts' | 'policies'>,
  { account, intent, payment }: Examined,
): Doubt | undefined {
  const delegated = { token: intent.to, recipient: intent.to && delegatedRecipient(intent.data), operation: undefined };
  const { token, recipient, operation } = payment ?? delegated;
  if (recipient === undefined) return undefined;
  const kind = mistakenRecipient({ account: account.address, token, recipient, operation });
  if (kind === 'ZeroAddress') return { reason: 'zero_address', message: `The recipient is the zero address. ${LOST}` };
  if (kind === 'TokenContract')
    return { reason: 'token_contract', message: `The recipient is the token contract. ${LOST}` };
  // Without a reference, a transfer to the paying account changes nothing.
  if (kind === 'OwnAccount' && intent.reference !== undefined) {
    const message = 'The recipient is the paying account. Nobody else is paid, but the reference would count as paid.';
    return { reason: 'own_account', message };
  }
  if (accounts.known().some(({ address, retired }) => retired && address === recipient)) {
    const message = 'The recipient is a retired key of this signer, and can no longer sign.';
    return { reason: 'retired_account', message };
  }
  if (token !== undefined && policies?.engine.snapshot()?.policies.some(({ tokens }) => tokens?.has(recipient)))
    return { reason: 'token_contract', message: `The recipient is the contract of another token. ${LOST}` };
  return undefined;
}

export const mistakenRecipients: Detector = (context, requests) =>
  requests.map((request) => [recipientDoubt(context, request) ?? []].flat());

/** An allowance above zero counts as a payment to its spender. */
function payeeOf({ intent, payment }: Examined): { recipient: string } | undefined {
  const allowance = allowanceCall(intent.data);
  return payment ?? (allowance?.amount ? allowance : undefined);
}

export const changedAddresses: Detector = async (context, requests) => {
  // A file has many rows for one payee.
  const known = new Map<string, Doubt[]>();
  const doubts: Doubt[][] = [];
  for (const request of requests) {
    const { recipient } = payeeOf(request) ?? {};
    const key = JSON.stringify([recipient, request.payer?.issuer, request.payer?.subject, request.requested]);
    if (!known.has(key))
      known.set(key, recipient === undefined ? [] : await addressDoubts(context, recipient, request));
    doubts.push(known.get(key)!);
  }
  return doubts;
};
