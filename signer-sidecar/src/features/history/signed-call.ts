import type { CallView } from '@quorum-operator/common/contracts/call.ts';
import { Transaction } from 'ethers';
import { loadHistory } from '../payees/past.ts';
import { withCreatedAddress } from '../payments/call-response.ts';
import { callSummary, reviewCall } from '../payments/call-view.ts';
import type { OutcomeContext, ViewContext } from '../payments/context.ts';
import { momentOf, type TransactionView } from '../payments/history-rows.ts';

/** Decodes a public transaction that calls or creates a contract, unless it is a token payment. */
export async function signedCallOf(
  context: ViewContext & Pick<OutcomeContext, 'store'>,
  view: TransactionView,
): Promise<CallView | undefined> {
  const { id, from, nonce, token, private: isPrivate } = view;
  if (isPrivate || token !== undefined) return undefined;
  const sql = 'SELECT raw FROM transactions WHERE id = $1';
  const [{ raw } = {}] = await context.store.query<{ raw: string | null }>(sql, [id]);
  if (!raw) return undefined;
  const { to, data, value: amount } = Transaction.from(raw);
  // The bytes do not show where the code ends and the constructor's arguments begin.
  if (to === null) return withCreatedAddress(await callSummary(context, { call: { data }, amount }), from, nonce);
  if (data === '0x') return undefined;
  const request = { account: { address: from }, call: { to: to.toLowerCase(), data }, amount, privacy: undefined };
  await loadHistory(context, [view.policyVersion]);
  return (await reviewCall({ ...context, moment: momentOf(view) }, request)).call;
}
