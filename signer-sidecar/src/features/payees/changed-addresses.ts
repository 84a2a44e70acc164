import type { Reviewer } from './history.ts';
import type { PayeeContext } from './names.ts';

interface ChangedAddress {
  readonly reason: 'payee_changed';
  readonly message: string;
}

/** Returns a warning for each recipient whose payee was last paid at another address. */
export async function changedPayees(
  { policies }: PayeeContext,
  payments: readonly { readonly recipient: string }[],
  reviewer: Reviewer = {},
): Promise<Map<string, ChangedAddress>> {
  const warnings = new Map<string, ChangedAddress>();
  const snapshot = policies?.engine.snapshot();
  if (snapshot === undefined) return warnings;
  for (const recipient of new Set(payments.map((payment) => payment.recipient))) {
    const former = await policies!.history.payees.formerAddress(snapshot, recipient, reviewer);
    if (former === undefined) continue;
    warnings.set(recipient, {
      reason: 'payee_changed',
      message: `The address of "${snapshot.payees.names.get(recipient)}" has changed from ${former}, which was paid before, to ${recipient}. Confirm the new address with the payee.`,
    });
  }
  return warnings;
}
