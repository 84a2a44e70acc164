import { statusOf } from '@quorum-operator/common/contracts/payment-status.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Form, Input, Select } from '../ui/form.tsx';
import { useLoad } from '../ui/hooks.ts';
import { Badge, Heading, Loaded, Notice, type Tone } from '../ui/layout.tsx';
import { type Columns, PagedTable } from '../ui/table.tsx';
import { Address, amountOf, sentences, Text, Time } from '../ui/text.tsx';
import { Terms } from './terms.tsx';

type Status = readonly [tone: Tone, label: string, explanation: string];

const KEEP_REFERENCE = 'Do not pay it again with another reference.';
const IN_PROGRESS: Status = [
  'note',
  'In progress',
  'The network has not confirmed the payment yet. This view updates by itself.',
];
const UNKNOWN: Status = ['warn', 'Outcome unknown', `No node can show the outcome now. ${KEEP_REFERENCE}`];
const STATUSES: Readonly<Record<string, Status>> = {
  accepted: IN_PROGRESS,
  signed: IN_PROGRESS,
  sent: IN_PROGRESS,
  paid: ['good', 'Paid', 'The network has confirmed that the funds moved.'],
  minted: ['good', 'Minted', 'The network has confirmed that the tokens were created.'],
  reverted: ['bad', 'Not paid', 'The transaction reverted. Its reference can be used again.'],
  not_moved: ['bad', 'Not paid', 'The token moved nothing. The reference can be used again.'],
  replaced: ['plain', 'Replaced', 'Another transaction took its place. To try again, use the same reference.'],
  failed: ['warn', 'Abandoned', `The gateway stopped sending it, but a node may still have it. ${KEEP_REFERENCE}`],
  unconfirmed: [
    'warn',
    'Outcome unknown',
    `The chain does not show whether it paid. Ask an administrator to settle it. ${KEEP_REFERENCE}`,
  ],
};

type Found = Schemas['Transaction'] | Schemas['PaymentState'];
const statusFor = (payment: Found): Status => STATUSES[statusOf(payment)] ?? UNKNOWN;

const COLUMNS: Columns<Schemas['Transaction']> = {
  Reference: ({ id, reference }) => (
    <a href={`#/payments/${id}`}>
      <Text of={reference ?? 'No reference'} />
    </a>
  ),
  Date: ({ history: [first] }) => first && <Time of={first.at} />,
  Payee: ({ recipient, recipientName }) => <Address of={recipient} name={recipientName} />,
  Amount: amountOf,
  Status: (payment) => {
    const [tone, label] = statusFor(payment);
    return <Badge tone={tone}>{label}</Badge>;
  },
};

export function Payments(): VNode {
  const { api, me, can } = useApp();
  const [reference, setReference] = useState<string>();
  const [part, setPart] = useState('requester');
  const read = async (before: string | undefined) => {
    const approver = part === 'approver' ? me.subject : undefined;
    const query = { payments: 'true', all: `${can.readAll}`, approver, reference, before } as const;
    const { transactions, next } = await api.call('get', '/v1/transactions', { query });
    return { rows: transactions, next };
  };
  return (
    <>
      <Heading title="History" />
      <Form layout="inline" submit="Search" onSubmit={async (fields) => setReference(fields.reference)}>
        {!can.readAll && (
          <Select
            label="Show"
            value={part}
            onChange={setPart}
            options={[
              ['requester', 'Made by me'],
              ['approver', 'Approved by me'],
            ]}
          />
        )}
        <Input label="Reference" name="reference" type="search" />
      </Form>
      <PagedTable
        key={`${part} ${reference ?? ''}`}
        what={reference ? 'payments with this reference' : 'payments'}
        columns={COLUMNS}
        read={read}
      />
    </>
  );
}

/** Follows a payment until its outcome is known. */
export function Outcome({ id, withTerms }: { id: string; withTerms?: boolean }): VNode {
  const { api } = useApp();
  const payment = useLoad(
    () => api.call('get', '/v1/transactions/{id}', { params: { id } }),
    (found) => (statusFor(found) === IN_PROGRESS ? 1 : statusFor(found)[0] === 'warn' && 10),
  );
  return (
    <Loaded from={payment} what="the payment">
      {(found) => {
        const [tone, label, explanation] = statusFor(found);
        return (
          <>
            <Notice tone={tone} title={label}>
              {'settlement' in found ? 'An administrator decided the outcome.' : explanation}{' '}
              {'restricted' in found
                ? 'The details are for its payer and approvers.'
                : !withTerms && <a href={`#/payments/${id}`}>View the payment</a>}
            </Notice>
            {withTerms && !('restricted' in found) && <Details payment={found} />}
          </>
        );
      }}
    </Loaded>
  );
}

export function Payment({ id }: { id: string }): VNode {
  return (
    <div class="stack narrow">
      <Heading title="Payment" />
      <Outcome id={id} withTerms />
    </div>
  );
}

function Details({ payment }: { payment: Schemas['Transaction'] }): VNode {
  const { from, user, approvers, approvalId, history, hash, receipt, settlement } = payment;
  const more = {
    'Payee received': payment.received !== payment.amount && payment.receivedText,
    Debited: payment.debitedText,
    'Network fee': payment.gasFee !== '0' && payment.gasFeeText,
    Cause: sentences(payment.revert?.text, payment.reason),
    'Settled by': settlement && <Text of={`${settlement.by.subject}: ${settlement.reason}`} />,
    'Made by': <Text of={user.subject} />,
    'Approved by': approvalId && (
      <a href={`#/approvals/${approvalId}`}>
        <Text of={approvers?.map(({ subject }) => subject).join(', ')} />
      </a>
    ),
    Date: history[0] && <Time of={history[0].at} />,
    Transaction: <Address of={hash} name={receipt && `Block ${receipt.blockNumber}`} />,
  };
  return <Terms of={{ ...payment, account: from }} more={more} />;
}
