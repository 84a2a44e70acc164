/** Connects a payment with the proposals of payees. */
import { kindOf } from '@quorum-operator/common/formats/payee-edits.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Api } from '../api/client.ts';
import { problemOf } from '../api/errors.ts';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button } from '../ui/form.tsx';
import { useLoad } from '../ui/hooks.ts';
import { Notice } from '../ui/layout.tsx';
import { counted } from '../ui/text.tsx';
import { ProposalDialog, type ProposalForm } from './payee-dialog.tsx';
import type { Edit } from './payee-edits.tsx';
import { recipientsForm } from './payee-forms.tsx';

/** Lacks the later edits of a long proposal. A failed read finds none, because a payment must not depend on it. */
async function waitingEdits(api: Api): Promise<Edit[]> {
  const list = await api.call('get', '/v1/payee-proposals', { once: true }).catch(() => undefined);
  return list?.proposals.flatMap(({ state, edits }) => (state === 'pending' ? edits : [])) ?? [];
}

/** Rethrows the refusal of a payment, in other words if its payee is only proposed. */
export async function explainProposedName(api: Api, typed: string, error: unknown): Promise<never> {
  const isTyped = ({ name }: Edit): boolean => name.localeCompare(typed, 'en', { sensitivity: 'accent' }) === 0;
  const isNewPayee = (edit: Edit): boolean => kindOf(edit) === 'added' && isTyped(edit);
  if (problemOf(error)?.field !== 'receiver' || !(await waitingEdits(api)).some(isNewPayee)) throw error;
  throw new Error('This payee is only proposed. It cannot be paid by name until it is confirmed.');
}

/** Warnings about recipients that nobody should propose. */
const MISTAKES: readonly string[] = [
  'similar_address',
  'former_address',
  'token_contract',
  'zero_address',
  'own_account',
  'retired_account',
];

export const warnsOfUnknownPayee = (warnings: readonly { reason: string }[] = []): boolean =>
  warnings.some(({ reason }) => reason === 'unknown_payee') &&
  !warnings.some(({ reason }) => MISTAKES.includes(reason));

export function unknownRecipients({ rows = [], warnings }: Schemas['PaymentFile']): string[] {
  const byLine = new Map(rows.map(({ line }) => [line, [] as typeof warnings]));
  for (const warning of warnings) byLine.get(warning.line!)?.push(warning);
  return rows.flatMap(({ line, recipient }) => (recipient && warnsOfUnknownPayee(byLine.get(line)) ? recipient : []));
}

/** Offers to propose those of `addresses` that are neither payees nor proposed, if the signer accepts proposals. */
export function PayeeOffer({ addresses }: { addresses: readonly string[] }): VNode | null {
  return addresses.length === 0 ? null : (
    <Offer addresses={[...new Set(addresses.map((each) => each.toLowerCase()))]} />
  );
}

const addressesOf = (entries: readonly Edit[]): Set<string | undefined> =>
  new Set(entries.map(({ address }) => address?.toLowerCase()));

function Offer({ addresses }: { addresses: readonly string[] }): VNode | null {
  const { api } = useApp();
  const [form, setForm] = useState<ProposalForm>();
  const { value, reload } = useLoad(async () => {
    const { selfService, payees } = await api.call('get', '/v1/payees', { once: true });
    return selfService && { known: addressesOf(payees), waiting: addressesOf(await waitingEdits(api)) };
  });
  if (!value) return null;
  const unknown = addresses.filter((address) => !value.known.has(address));
  const open = unknown.filter((address) => !value.waiting.has(address));
  const proposed = unknown.length - open.length;
  const close = (): void => {
    setForm(undefined);
    reload();
  };
  return (
    <>
      {proposed > 0 && (
        <Notice tone="note">
          {proposed === 1
            ? 'A recipient is proposed as a payee. It'
            : `${proposed} recipients are proposed as payees. They`}{' '}
          cannot be paid by name until the proposal is confirmed.
        </Notice>
      )}
      {open.length > 0 && (
        <Notice tone="note">
          Administrators can add {addresses.length === 1 ? 'this recipient' : counted(open.length, 'unknown recipient')}{' '}
          to the payees.{' '}
          <Button kind="link" onClick={() => setForm(recipientsForm(open))}>
            {open.length === 1 ? 'Propose as a payee' : 'Propose as payees'}
          </Button>
        </Notice>
      )}
      {form && <ProposalDialog {...form} onClose={close} />}
    </>
  );
}
