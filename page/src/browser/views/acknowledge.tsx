import type { StatementRow } from '@quorum-operator/common/formats/statement-rows.ts';
import type { VNode } from 'preact';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { type Fields, Form, Input } from '../ui/form.tsx';
import { Dialog } from '../ui/layout.tsx';
import { Address, Time } from '../ui/text.tsx';

export const isOpenDebit = ({ kind, direction, unrecorded, acknowledgement }: StatementRow): boolean =>
  unrecorded ?? (kind === 'unexplained' && direction === 'debit' && !acknowledgement);

interface Props {
  readonly statement: Schemas['Statement'];
  readonly debit: StatementRow;
  readonly rows: readonly StatementRow[];
  text(amount: string): string;
  reload(): Promise<void>;
  onClose(): void;
}

export function Acknowledge({ statement: { account, token }, debit, rows, text, reload, onClose }: Props): VNode {
  const { api } = useApp();
  const { hash, logIndex, block } = debit;
  // The coin's debits of one transaction, such as a transfer and its fee, can only be acknowledged together.
  const debits = hash
    ? rows.filter((row) => row.hash === hash && row.logIndex === logIndex && isOpenDebit(row))
    : [debit];
  const acknowledge = async ({ reason = '' }: Fields): Promise<void> => {
    const named = hash ? { hash, logIndex, all: debits.length > 1 } : { block };
    const body = { account, token: token ?? 'native', ...named, reason };
    await api.call('post', '/v1/statement/acknowledge', { body, signs: true });
    await reload();
    onClose();
  };
  return (
    <Dialog title={debits.length > 1 ? 'Acknowledge these debits?' : 'Acknowledge this debit?'} onClose={onClose}>
      <ul class="lines">
        {debits.map(({ kind, amount, time, counterparty }) => (
          <li key={kind}>
            {text(amount)} {kind === 'gas' && 'network fee'} on <Time of={time} />
            {counterparty && <Address of={counterparty} />}
          </li>
        ))}
      </ul>
      <p>This ends the alert. The statement shows your name and your reason, which cannot be changed later.</p>
      <Form submit="Acknowledge debit" onSubmit={acknowledge} onCancel={onClose}>
        <Input label="Reason" name="reason" required />
      </Form>
    </Dialog>
  );
}
