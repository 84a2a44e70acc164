import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { PayeeContext } from './names.ts';

/**
 * Returns a doubt for each recipient whose payee was last paid at another address.
 * @param payer absent for the approvers of a request
 */
export async function changedPayees(
  { policies }: PayeeContext,
  payments: readonly { readonly recipient: string }[],
  payer?: AuditActor,
): Promise<Map<string, Doubt>> {
  const doubts = new Map<string, Doubt>();
  const snapshot = policies?.engine.snapshot();
  if (snapshot === undefined) return doubts;
  for (const recipient of new Set(payments.map((payment) => payment.recipient))) {
    const former = await policies!.history.payees.formerAddress(snapshot, recipient, payer);
    if (former === undefined) continue;
    doubts.set(recipient, {
      reason: 'payee_changed',
      message: `The address of "${snapshot.payees.names.get(recipient)}" has changed from ${former}, which was paid before, to ${recipient}. Confirm the new address with the payee.`,
    });
  }
  return doubts;
}

/** Returns the other addresses that the payee at `address` has had. */
export async function otherAddresses({ policies }: PayeeContext, address: string): Promise<string[]> {
  const snapshot = policies?.engine.snapshot();
  return snapshot === undefined ? [] : policies!.history.payees.otherAddresses(snapshot, address);
}
