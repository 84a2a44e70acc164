/** Finds the approval requests that pay an address which a change takes from its payee. They keep that address. */
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { MAX_WAITING_PAYMENTS, type WaitingPayment } from '@quorum-operator/common/contracts/changes.ts';
import type { PayeeEdit } from '@quorum-operator/common/contracts/payees.ts';
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Caller } from '../../base/caller.ts';
import { isSameUser } from '../../base/identity.ts';
import { IS_PENDING } from '../approvals/rows.ts';
import { payeesIn } from '../configuration/configuration.ts';
import { readDeclared } from '../configuration/rows.ts';
import { payeeIdentity } from '../payees/merge.ts';
import { editsOf, readOwnPayees } from '../payees/rows.ts';
import { readsAllPayments } from '../payments/access.ts';
import { type Change, readConfirmed } from './rows.ts';
import type { ChangeContext } from './state.ts';

interface Row extends AuditActor {
  readonly id: string;
  readonly kind: string;
  readonly recipient: string;
  readonly token: string | null;
  readonly amount: string;
  readonly count: number;
  readonly reference: string | null;
  readonly isPrivate: boolean;
}

export const replacedBy = (edits: readonly PayeeEdit[]): Payee[] =>
  edits.flatMap(({ name, formerAddress: address }) => (address === undefined ? [] : { name, address }));

async function endedBy(context: ChangeContext, { id, kind, signer }: Change): Promise<readonly Payee[]> {
  const { store, organization } = context;
  if (kind === 'payees') return replacedBy(await editsOf(store, id));
  if (kind !== 'configuration') return [];
  const own = await readOwnPayees(store, organization);
  const { configuration } = await readDeclared(store, { organization, signer });
  const kept = new Set(payeesIn(configuration, own).payees.map(payeeIdentity));
  return payeesIn(await readConfirmed(store, organization), own).payees.filter(
    (each) => !kept.has(payeeIdentity(each)),
  );
}

export async function waitingForChange(
  context: ChangeContext,
  change: Change,
  caller: Caller,
): Promise<WaitingPayment[] | undefined> {
  return change.isWaiting ? waitingPayments(context, await endedBy(context, change), caller) : undefined;
}

/** Returns undefined if there are none. A caller who may not read a request gets no amount or reference, and no private request. */
export async function waitingPayments(
  { store, accounts, units }: ChangeContext,
  payees: readonly Payee[],
  caller: Caller,
): Promise<WaitingPayment[] | undefined> {
  if (payees.length === 0) return undefined;
  const names = new Map(payees.map(({ name, address }) => [address.toLowerCase(), name]));
  const rows = await store.query<Row>(
    `SELECT id, kind, issuer, subject, private_args IS NOT NULL AS "isPrivate", paid.* FROM approval_requests a, LATERAL (
       SELECT a.recipient, a.token, a.amount::text, 1 AS count, a.reference
       UNION ALL SELECT recipient, token, sum(amount)::text, count(*)::int, CASE WHEN count(*) = 1 THEN min(reference) END
         FROM approval_rows WHERE approval_id = a.id AND NOT signed GROUP BY recipient, token
       UNION ALL SELECT DISTINCT unnest(ARRAY[contract, rejection_key]), NULL, '0', 1, NULL FROM approval_calls WHERE approval_id = a.id) AS paid
     WHERE closed IS NULL AND expires_at > now() AND address = ANY ($1::text[]) AND paid.recipient = ANY ($2::text[]) AND ${IS_PENDING}
     ORDER BY created_at, paid.recipient LIMIT ${MAX_WAITING_PAYMENTS}`,
    [accounts.known().map(({ address }) => address), [...names.keys()]],
  );
  const waiting: WaitingPayment[] = [];
  for (const { id, kind, recipient, token, amount, count, reference, isPrivate, ...requester } of rows) {
    const mayRead = readsAllPayments(caller) || isSameUser(requester, caller.identity);
    if (isPrivate && !mayRead) continue;
    const amountText =
      mayRead && kind !== 'call' ? formatAmount(BigInt(amount), await units.read(token ?? undefined)) : undefined;
    waiting.push({
      approvalId: id,
      recipient,
      recipientName: names.get(recipient)!,
      count,
      amountText,
      reference: (mayRead && reference) || undefined,
    });
  }
  return waiting.length === 0 ? undefined : waiting;
}
