import type { Caller } from '../../base/caller.ts';
import { noSuchTransaction, notUnconfirmed } from '../../base/errors.ts';
import type { Accounts } from '../accounts/accounts.ts';
import { type AuditedStore, checkedChange } from '../audit/audited-change.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import type { OutcomeContext } from '../payments/context.ts';
import { transactionById } from '../payments/history-rows.ts';
import { type FinalOutcome, storedOutcomes, storeSettlement } from '../payments/outcome-rows.ts';
import { currentOutcome } from '../payments/outcomes.ts';
import { paymentWithReference } from '../payments/references.ts';

export interface SettlementContext extends OutcomeContext, AuditedStore {
  readonly accounts: Accounts;
}

const METHOD = 'POST /v1/transactions/{id}/settle';

/**
 * Records an administrator's decision on an unconfirmed payment. Safe to repeat.
 * @returns in `duplicate`, the id of another payment that has taken the reference meanwhile
 * @throws RpcError `not_unconfirmed` if the chain shows the outcome, or may still show it
 */
export async function settlePayment(
  context: SettlementContext,
  idOrHash: string,
  caller: Caller,
  { paid, reason }: { paid: boolean; reason: string },
): Promise<FinalOutcome & { id: string; duplicate: string | undefined }> {
  const view = await transactionById(context.store, idOrHash);
  const account = context.accounts.known().find(({ address }) => address === view?.from);
  if (view === undefined || account === undefined) throw noSuchTransaction();
  const current = await currentOutcome(context, view);
  if (current === undefined) throw noSuchTransaction();
  if (current.outcome !== 'unconfirmed' && current.settlement === undefined) {
    throw notUnconfirmed(current.outcome === 'unknown' && view.state !== 'mined' ? view.state : current.outcome);
  }
  const { id, hash, token, operation, recipient, amount, reference } = view;
  const { privateFor, privateFrom, privacyFlag, mandatoryFor } = view;
  const parties = recipient === undefined ? {} : { privateFor, privateFrom, privacyFlag, mandatoryFor };
  const outcome = paid ? 'moved' : 'not_moved';
  return checkedChange(context, caller, async (queries, record) => {
    if (await storeSettlement(queries, id, outcome, { by: caller.identity, reason })) {
      const origin = {
        who: caller.identity,
        method: METHOD,
        verdict: { result: 'allowed' as const, rules: [...caller.rules] },
      };
      const payment = { token, operation, recipient, amount, reference, ...parties };
      await record(auditEntry(origin, account, NO_DIGEST, { kind: 'settlement', hash, paid, payment, reason }));
    }
    const stored = (await storedOutcomes(queries, [id])).get(id)!;
    if (stored.outcome !== outcome || stored.settlement === undefined) throw notUnconfirmed(stored.outcome);
    const duplicate =
      paid && reference !== undefined
        ? await paymentWithReference(queries, account.address, reference, undefined, id)
        : undefined;
    return { id, ...stored, duplicate };
  });
}
