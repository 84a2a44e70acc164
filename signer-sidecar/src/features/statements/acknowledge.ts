import type { Acknowledged } from '@quorum-operator/common/contracts/statement.ts';
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Caller } from '../../base/caller.ts';
import { invalidParams, noSuchDebit } from '../../base/errors.ts';
import type { Account } from '../accounts/accounts.ts';
import { type AuditedStore, auditedChange } from '../audit/audited-change.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import { insertEvents } from '../events/rows.ts';
import { withNames } from '../users/names.ts';
import { type DebitName, lockAlerted, storeAcknowledgement } from './entry-rows.ts';
import type { StatementContext } from './holdings.ts';
import { totalOf } from './scan.ts';

export interface AcknowledgeContext extends StatementContext, AuditedStore {
  readonly organization: string;
}

export interface AcknowledgeRequest extends DebitName {
  readonly account: Account;
  readonly token: string;
  readonly all?: boolean | undefined;
  readonly reason: string;
}

const METHOD = 'POST /v1/statement/acknowledge';

/** Records an administrator's explanation of debits, which ends their alert. A repetition keeps the first reason. */
export async function acknowledgeDebits(
  context: AcknowledgeContext,
  caller: Caller,
  request: AcknowledgeRequest,
): Promise<Acknowledged> {
  const { account, reason } = request;
  const keys = context.accounts.lineage(account).map(({ address }) => ({ address, token: request.token }));
  const token = request.token || undefined;
  const unit = await context.units.read(token);
  const by = await withNames(context, { issuer: caller.identity.issuer, subject: caller.identity.subject });
  return auditedChange(context, async (queries, record) => {
    const found = await lockAlerted(queries, keys, request);
    if (found.length === 0) throw noSuchDebit();
    // A theft can share its transaction with the debit that the administrator means.
    if (found.length > 1 && !request.all) {
      const action = 'Check each in the statement. Then name one with logIndex (--log-index), or set all (--all).';
      throw invalidParams(`the request names ${found.length} debits`, { field: 'all', action });
    }
    const open = found.filter(({ acknowledgement }) => !acknowledgement);
    const debits = open.length > 0 ? open : found;
    const total = { count: debits.reduce((sum, { count = 1 }) => sum + count, 0), amount: String(-totalOf(debits)) };
    const { address, hash, block, acknowledgement = { by, at: new Date().toISOString(), reason } } = debits[0]!;
    if (open.length > 0) {
      const facts = { token, hash, block, ...total, reason };
      const origin = {
        who: caller.identity,
        method: METHOD,
        verdict: { result: 'allowed' as const, rules: [...caller.rules] },
      };
      await storeAcknowledgement(queries, open, acknowledgement);
      await insertEvents(queries, [{ type: 'account.debit_acknowledged', address, data: { ...facts, by } }]);
      await record(auditEntry(origin, account, NO_DIGEST, { kind: 'acknowledgement', ...facts }));
    }
    return { ...total, amountText: formatAmount(BigInt(total.amount), unit), acknowledgement };
  });
}
