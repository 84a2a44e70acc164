import { paidText } from '@quorum-operator/common/formats/file-outcome.ts';
import type { VNode } from 'preact';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Select } from '../ui/form.tsx';
import { Badge, Heading } from '../ui/layout.tsx';
import { useFilters } from '../ui/navigation.ts';
import { type Columns, PagedTable } from '../ui/table.tsx';
import { Address, amountOf, counted, Person, Text, Time } from '../ui/text.tsx';
import { plainAmounts } from '../ui/wording.ts';
import { callAmounts, callTitle, WorstWarning } from './call.tsx';
import { ACCEPTED_DOUBT, Payee } from './terms.tsx';

const CLOSED = {
  signed: ['good', 'Approved'],
  rejected: ['bad', 'Rejected'],
  withdrawn: ['plain', 'Withdrawn'],
  expired: ['plain', 'Expired'],
} as const;

export const PROGRESS = {
  paying: ['note', 'Being paid'],
  paid: ['good', 'Paid'],
  partly_paid: ['warn', 'Partly paid'],
  unpaid: ['bad', 'Not paid'],
  unknown: ['warn', 'Outcome unknown'],
} as const;

export function ApprovalBadge({ state, approvers, required, blocked, file }: Schemas['Approval']): VNode {
  if (file?.progress) {
    const [tone, text] = PROGRESS[file.progress];
    return <Badge tone={tone}>{state === 'pending' || state === 'signed' ? text : `${text}, rest ${state}`}</Badge>;
  }
  if (state !== 'pending') return <Badge tone={CLOSED[state][0]}>{CLOSED[state][1]}</Badge>;
  if (blocked) return <Badge tone="warn">Blocked</Badge>;
  return (
    <Badge tone="note">
      {approvers.length} of {required.count} approved
    </Badge>
  );
}

const NOTES = {
  rejected_before: 'A similar request was rejected',
  former_address: "Pays a payee's former address",
  similar_address: "An address resembles a payee's",
  payee_changed: "A payee's address has changed",
};

const COLUMNS: Columns<Schemas['Approval']> = {
  Reference: ({ id, file, call, reference, erased }) => (
    <a href={`#/approvals/${id}`}>
      <Text
        of={
          call
            ? callTitle(call)
            : file
              ? (file.name ?? 'Payment file')
              : (reference ?? (erased ? 'Private payment' : 'No reference'))
        }
      />
    </a>
  ),
  Requested: ({ user, requestedAt }) => (
    <>
      <Person of={user} />
      <small>
        <Time of={requestedAt} />
      </small>
    </>
  ),
  Payee: (request) => {
    const { file, call } = request;
    if (call) return call.to ? <Address of={call.to} name={`Contract ${call.toName ?? ''}`} /> : 'New contract';
    if (file) return counted(file.count, 'payment');
    return <Payee {...request} />;
  },
  Amount: (request) =>
    request.call
      ? callAmounts(request.call).map((amount) => <p key={amount}>{amount}</p>)
      : (request.file?.totals ?? [request]).map((total) => (
          <p key={total.token}>
            {request.operation === 'mint' && 'Mint '}
            {amountOf(total)}
          </p>
        )),
  Status: (request) => (
    <>
      <ApprovalBadge {...request} />
      {request.call && <WorstWarning of={request.warnings} />}
      {Object.entries(NOTES).map(
        ([reason, note]) =>
          request.warnings?.some((each) => each.reason === reason) && <small key={reason}>{note}</small>,
      )}
      {request.warnings?.some(({ accepted }) => accepted) && <small>{ACCEPTED_DOUBT}</small>}
      {request.file?.progress && request.file.progress !== 'paid' && (
        <small>
          <Text of={plainAmounts(paidText(request.file) ?? '')} />
        </small>
      )}
    </>
  ),
};

export function Approvals(): VNode {
  const { api, can } = useApp();
  const [filters, setFilters] = useFilters();
  const shown = filters.show === 'any' ? 'any' : 'pending';
  const state = shown === 'pending' ? shown : undefined;
  const read = async (before: string | undefined) => {
    const query = { state, kind: 'any', before, all: `${can.readAll}` } as const;
    const { approvals, next } = await api.call('get', '/v1/approvals', { query });
    return { rows: approvals, next };
  };
  return (
    <>
      <Heading title="Approvals" />
      <div class="inline">
        <Select
          label="Show"
          value={shown}
          onChange={(show) => setFilters({ show })}
          options={[
            ['pending', 'Waiting requests'],
            ['any', 'All requests'],
          ]}
        />
      </div>
      <PagedTable key={shown} what={state ? 'waiting requests' : 'requests'} columns={COLUMNS} read={read} />
    </>
  );
}
