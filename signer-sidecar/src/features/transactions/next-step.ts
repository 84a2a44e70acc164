import type { Sender } from './sender.ts';

/** Explains why the account's unmined transactions wait, if validators leave its next one out. */
export function strandedStep({ sender }: { readonly sender: Sender }, address: string): { nextStep?: string } {
  const nonce = sender.windows.strandedNonce(address);
  if (nonce === undefined) return {};
  return {
    nextStep:
      `The node has nonce ${nonce} of this account, but validators seal blocks without it. They have dropped it, or refuse its gas price. ` +
      'The gateway keeps offering it to them. Do not pay again. If nothing is mined for three minutes, ask the operator of the node to follow docs/runbooks/TransactionStuck.md.',
  };
}
