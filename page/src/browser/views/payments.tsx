import { statusOf } from '@quorum-operator/common/contracts/payment-status.ts';
import { personText } from '@quorum-operator/common/formats/person.ts';
import type { ComponentChildren, VNode } from 'preact';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { daysOf, type Fields, Form, Input, Select } from '../ui/form.tsx';
import { type Loading, useLoad } from '../ui/hooks.ts';
import { Badge, Facts, Heading, Loaded, Notice, type Tone } from '../ui/layout.tsx';
import { useFilters } from '../ui/navigation.ts';
import { type Columns, PagedTable } from '../ui/table.tsx';
import { Address, amountOf, Person, Text, Time } from '../ui/text.tsx';
import { plainAmounts, sentences } from '../ui/wording.ts';
import { CallFunds, CallStatus, CallTerms } from './call.tsx';
import { Payee, sourceFacts, Terms } from './terms.tsx';

type Status = readonly [tone: Tone, label: string, explanation: string];

const KEEP_REFERENCE = 'Do not pay it again with another reference.';
const IN_PROGRESS: Status = [
  'note',
  'In progress',
  'The network has not confirmed the payment yet. This view updates by itself.',
];
const UNKNOWN: Status = ['warn', 'Outcome unknown', `The network cannot show the outcome now. ${KEEP_REFERENCE}`];
const STATUSES: Readonly<Record<string, Status>> = {
  accepted: IN_PROGRESS,
  signed: IN_PROGRESS,
  sent: IN_PROGRESS,
  paid: ['good', 'Paid', 'The network has confirmed that the funds moved.'],
  executed: ['good', 'Executed', 'The network has confirmed the call.'],
  minted: ['good', 'Minted', 'The network has confirmed that the tokens were created.'],
  reverted: ['bad', 'Not paid', 'The network refused the payment. Its reference can be used again.'],
  not_moved: ['bad', 'Not paid', 'The token moved nothing. The reference can be used again.'],
  replaced: ['plain', 'Replaced', 'Another transaction took its place. To try again, use the same reference.'],
  cancelled: ['plain', 'Cancelled', 'It was cancelled before it was sent. Its reference can be used again.'],
  failed: ['warn', 'Abandoned', `The gateway stopped sending it, but the network may still have it. ${KEEP_REFERENCE}`],
  unconfirmed: [
    'warn',
    'Outcome unknown',
    `The network does not show whether it paid. Ask an administrator to settle it. ${KEEP_REFERENCE}`,
  ],
};

type Found = Schemas['Transaction'] | Schemas['PaymentState'];
const statusFor = (payment: Found): Status =>
  STATUSES['cancelled' in payment ? 'cancelled' : statusOf(payment)] ?? UNKNOWN;

/** A statement links to every transaction that moved funds, also to one that is no payment. */
const isCall = ({ call, token, amount }: Schemas['Transaction']): boolean =>
  call?.funds !== undefined || (token ?? amount) === undefined;

const COLUMNS: Columns<Schemas['Transaction']> = {
  Reference: ({ id, reference }) => (
    <a href={`#/payments/${id}`}>
      <Text of={reference ?? 'No reference'} />
    </a>
  ),
  'Made by': ({ user, history: [first] }) => (
    <>
      <Person of={user} />
      <small>{first && <Time of={first.at} />}</small>
    </>
  ),
  Payee: (payment) => <Payee {...payment} />,
  Amount: amountOf,
  Status: (payment) => {
    const [tone, label] = statusFor(payment);
    return <Badge tone={tone}>{label}</Badge>;
  },
};

const textFilter = (text: string | undefined): object =>
  /^0x[0-9a-f]{40}$/i.test(text ?? '') ? { recipient: text } : { search: text };

export function Payments(): VNode {
  const { api, me, can } = useApp();
  const [filters, setFilters] = useFilters();
  const { show, search, first, last } = filters;
  const part = show === 'approver' ? show : 'requester';
  const find = async (fields: Fields): Promise<void> => {
    // Refuses a period that ends before it begins.
    daysOf(fields);
    setFilters({ show, ...fields });
  };
  const read = async (before: string | undefined) => {
    const approver = part === 'approver' ? me.subject : undefined;
    const wanted = { ...textFilter(search?.trim() || undefined), ...daysOf(filters) };
    const query = { payments: 'true', all: `${can.readAll}`, approver, before, ...wanted } as const;
    const { transactions, next } = await api.call('get', '/v1/transactions', { query });
    return { rows: transactions, next };
  };
  return (
    <>
      <Heading title="History" />
      <Form layout="inline" submit="Search" onSubmit={find}>
        {!can.readAll && (
          <Select
            label="Show"
            value={part}
            onChange={(next) => setFilters({ show: next, search, first, last })}
            options={[
              ['requester', 'Made by me'],
              ['approver', 'Approved by me'],
            ]}
          />
        )}
        <Input label="Reference or payee" name="search" type="search" defaultValue={search} />
        <Input label="First day" name="first" type="date" defaultValue={first} />
        <Input label="Last day" name="last" type="date" defaultValue={last} />
      </Form>
      <PagedTable
        key={JSON.stringify(filters)}
        what={search || first || last ? 'matching payments' : 'payments'}
        columns={COLUMNS}
        read={read}
      />
    </>
  );
}

/** Follows a transaction until its outcome is known. */
function useTransaction(id: string): Loading<Found> {
  const { api } = useApp();
  return useLoad(
    () => api.call('get', '/v1/transactions/{id}', { params: { id } }),
    (found) => (statusFor(found) === IN_PROGRESS ? 1 : statusFor(found)[0] === 'warn' && 10),
  );
}

export function Outcome({ id }: { id: string }): VNode {
  return <Progress payment={useTransaction(id)} />;
}

function Progress({ payment, withTerms }: { payment: Loading<Found>; withTerms?: boolean }): VNode {
  return (
    <Loaded from={payment} what="the payment">
      {(found) => {
        if (!('restricted' in found) && isCall(found)) return <CallDetails transaction={found} />;
        const [tone, label, explanation] = statusFor(found);
        return (
          <>
            <Notice tone={tone} title={label}>
              {'settlement' in found ? 'An administrator decided the outcome.' : explanation}{' '}
              {'restricted' in found
                ? 'The details are for its payer and approvers.'
                : !withTerms && <a href={`#/payments/${found.id}`}>View the payment</a>}
            </Notice>
            {'nextStep' in found && (
              <Notice tone="warn" title="The payment is delayed">
                {sentences(found.nextStep)}
              </Notice>
            )}
            {withTerms && !('restricted' in found) && <Details payment={found} />}
          </>
        );
      }}
    </Loaded>
  );
}

function titleOf(found: Found | undefined): string {
  if (found === undefined) return 'Transaction';
  if ('restricted' in found || !isCall(found)) return 'Payment';
  if (found.call === undefined) return 'Transaction';
  return found.call.to === undefined ? 'Contract creation' : 'Contract call';
}

export function Payment({ id }: { id: string }): VNode {
  const payment = useTransaction(id);
  return (
    <div class="stack narrow">
      <Heading title={titleOf(payment.value)} />
      <Progress payment={payment} withTerms />
    </div>
  );
}

function CallDetails({ transaction }: { transaction: Schemas['Transaction'] }): VNode {
  const { call, from } = transaction;
  const more = { ...sourceFacts({ account: from }), ...originFacts(transaction) };
  return (
    <>
      <CallStatus of={transaction} />
      {call && <CallFunds of={call} />}
      {call ? (
        <CallTerms of={call} more={more} title="Transaction" />
      ) : (
        <section class="card stack">
          {transaction.private && <h2>Private transaction</h2>}
          <Facts of={more} />
        </section>
      )}
    </>
  );
}

function Details({ payment }: { payment: Schemas['Transaction'] }): VNode {
  const { from, hash, settlement } = payment;
  const more = {
    'Payee received': payment.received !== payment.amount && plainAmounts(payment.receivedText ?? ''),
    Debited: plainAmounts(payment.debitedText ?? ''),
    'Network fee': payment.gasFee !== '0' && plainAmounts(payment.gasFeeText ?? ''),
    Cause: sentences(payment.revert?.text, payment.reason),
    'Settled by': settlement && <Text of={`${personText(settlement.by)}: ${settlement.reason}`} />,
    ...originFacts(payment),
    'Transaction ID': <Address of={hash} />,
  };
  return <Terms of={{ ...payment, account: from }} more={more} />;
}

function originFacts({
  user,
  approvers,
  approvalId,
  history,
}: Schemas['Transaction']): Record<string, ComponentChildren> {
  return {
    'Made by': <Person of={user} />,
    'Approved by': approvalId && (
      <a href={`#/approvals/${approvalId}`}>
        <Text of={approvers?.map(personText).join(', ')} />
      </a>
    ),
    Date: history[0] && <Time of={history[0].at} />,
  };
}
