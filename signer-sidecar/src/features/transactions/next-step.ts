import type { Sender } from './sender.ts';

/** Explains why the account's unmined transactions wait, if it is frozen or validators leave its next one out. */
export function strandedStep({ sender }: { readonly sender: Sender }, address: string): { nextStep?: string } {
  if (sender.freezes.wasFrozen(address))
    return {
      nextStep:
        'The account is frozen. A transaction that no node has waits until an administrator unfreezes the account or cancels it. Do not pay again.',
    };
  const nonce = sender.windows.strandedNonce(address);
  if (nonce === undefined) return {};
  return {
    nextStep:
      `The node has nonce ${nonce} of this account, but validators seal blocks without it. They have dropped it, or refuse its gas price. ` +
      'The gateway keeps offering it to them. Do not pay again. If nothing is mined for three minutes, ask the operator of the node to follow docs/runbooks/TransactionStuck.md.',
  };
}
