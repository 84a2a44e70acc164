/** Gathers the evidence that a payment is a mistake, for every route that signs a user's transaction (ADR 0084). */
import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import { batched } from '../../base/batched.ts';
import type { Caller } from '../../base/caller.ts';
import { throwDatabaseError } from '../../base/errors.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { loadHistory } from '../payees/past.ts';
import { assertReviewed } from '../payees/reviews.ts';
import { refuseUnaccepted } from '../payments/acceptance.ts';
import type { PaymentContext } from '../payments/context.ts';
import { termsText } from '../payments/holder.ts';
import type { Examination, Payments } from '../payments/payments.ts';
import { addressesIn, type Signable, transferIntent } from '../payments/transfer.ts';
import { doubtsOfCall, nestedPayments } from './calls.ts';
import { type Detector, type Examined, paymentIn } from './examined.ts';
import { type PartyContext, partyDoubts, partyDoubtsOfEach } from './parties.ts';
import { changedAddresses, mistakenRecipients } from './recipients.ts';
import { repetitionOf } from './repeated-requests.ts';
import { similarPayments, similarRows } from './similar-payments.ts';
import { unrecordedDebits } from './unrecorded-debits.ts';

/** Concurrent requests share these. `partyDoubts` runs beside them, so that a Tessera outage stops no public payment. */
const DETECTORS: readonly Detector[] = [
  mistakenRecipients,
  changedAddresses,
  nestedPayments,
  similarRows,
  similarPayments,
  unrecordedDebits,
];

async function findDoubts(context: PaymentContext, requests: readonly Examined[]): Promise<Doubt[][]> {
  const found = await Promise.all(DETECTORS.map((detect) => detect(context, requests))).catch(throwDatabaseError);
  return requests.map((_, at) => found.flatMap((doubts) => doubts[at]!));
}

const findInBatch = batched(findDoubts);

interface Request {
  readonly account: Account;
  readonly intent: TransactionIntent;
  /** Absent for a JSON-RPC request, whose clients send identical transactions on purpose. */
  readonly transfer?: Signable | undefined;
}

/** Examines one request before the account is locked. Call it only for a caller whom the policies allow the request. */
export async function examine(
  context: PaymentContext & PartyContext,
  { account, intent, transfer }: Request,
  caller: Caller,
): Promise<Examination> {
  const { reviewedVersion, identity: payer } = caller;
  const request = { account, intent, payer, requested: transfer?.requested, payment: paymentIn(intent) };
  await loadHistory(context, [reviewedVersion, transfer?.requested?.policyVersion]).catch(throwDatabaseError);
  const [shared, repetition, ofParties, ofCall] = await Promise.all([
    (transfer?.call === undefined ? transfer?.doubts : undefined) ?? findInBatch(context, request),
    transfer && repetitionOf(context, transfer, caller).catch(throwDatabaseError),
    partyDoubts(context, intent),
    transfer?.call === undefined ? [] : doubtsOfCall(context, transfer),
  ]);
  const found = [...shared.filter(({ reason }) => reason !== 'wrong_parties'), ...ofParties, ...ofCall];
  return {
    unnamed: repetition?.request,
    async settle(locked, id) {
      assertReviewed(context, reviewedVersion, () => addressesIn(intent));
      const repeated = repetition?.doubt ?? (await repetition?.recheck(locked, id));
      const doubts = repeated ? [...found, repeated] : found;
      refuseUnaccepted(doubts, caller.accept);
      return doubts;
    },
  };
}

/** Returns the part of `Payments` that finds doubts. */
export function doubtsFor(context: PaymentContext & PartyContext): Pick<Payments, 'examine' | 'doubtsOf'> {
  return {
    examine: (transfer, caller) =>
      examine(context, { account: transfer.account, intent: transferIntent(transfer), transfer }, caller),
    async doubtsOf(transfers, payer) {
      await loadHistory(context, [transfers[0]?.requested?.policyVersion]).catch(throwDatabaseError);
      const requests = transfers.map((transfer) => {
        const { account, line, requested } = transfer;
        const intent = transferIntent(transfer);
        return { account, intent, payer, line, requested, payment: paymentIn(intent) };
      });
      // The views of a list ask for one request each. The rows of different files must not be compared with each other.
      const isSingle = requests.length === 1 && requests[0]!.line === undefined;
      const found = isSingle ? [await findInBatch(context, requests[0]!)] : await findDoubts(context, requests);
      const ofParties = await partyDoubtsOfEach(context, requests);
      // Approvers can read a call during an outage, because its signing asks the contract again.
      const ofCall = transfers[0]?.call ? await doubtsOfCall(context, transfers[0]).catch(() => []) : [];
      return requests.flatMap(({ line, payment }, at) =>
        [...found[at]!, ...ofParties[at]!, ...ofCall].map((doubt) =>
          line === undefined ? doubt : { ...doubt, line, message: `${termsText(context, payment!)}: ${doubt.message}` },
        ),
      );
    },
  };
}
