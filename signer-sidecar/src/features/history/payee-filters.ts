import { ADDRESS_LIKE } from '@quorum-operator/common/api/payees.ts';
import { type PayeeContext, recipientOf } from '../payees/names.ts';
import { loadHistory, timelineOf } from '../payees/past.ts';
import type { Page } from '../payments/history-rows.ts';

/**
 * Turns a payee's name and a search text into the payments that were made to those payees.
 * @throws RpcError for a name that no payee has had
 */
export async function payeeFilters(
  context: PayeeContext & { readonly organization: string },
  { recipient, search }: Partial<Record<'recipient' | 'search', string | undefined>>,
): Promise<Pick<Page, 'recipient' | 'payee' | 'search'>> {
  await loadHistory(context);
  const { organization } = context;
  const { timeline } = timelineOf(context);
  const named =
    recipient === undefined || ADDRESS_LIKE.test(recipient) ? [] : timeline.windowsOf(timeline.named(recipient));
  const text = search?.trim();
  return {
    recipient: named.length > 0 ? undefined : recipient && recipientOf(context, recipient, 'recipient'),
    payee: named.length > 0 ? { organization, windows: named } : undefined,
    search: text ? { organization, text, windows: timeline.windowsOf(timeline.search(text)) } : undefined,
  };
}
