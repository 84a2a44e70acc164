import type { VNode } from 'preact';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Select } from '../ui/form.tsx';
import { useLoad } from '../ui/hooks.ts';
import { Badge, Heading, Loaded } from '../ui/layout.tsx';
import { useFilters } from '../ui/navigation.ts';
import { type Columns, PagedTable, Table } from '../ui/table.tsx';
import { counted, Person, Text, Time } from '../ui/text.tsx';
import { lineText } from '../ui/wording.ts';

export type ChangeView = Schemas['Change'];

export const TITLES: Record<ChangeView['kind'], string> = {
  configuration: 'Rules, payees or sign-in',
  database: 'Another database',
  quorum: 'Number of confirmations',
  recovery: 'Recovery by one person',
  payees: 'Proposal of payees',
  invite: 'Invitation',
  rename: 'Rename a user',
  enable: 'Enable a user',
  disable: 'Disable an administrator',
  delete: 'Delete an administrator',
  pin: 'Known PIN',
  unfreeze: 'Unfreeze an account',
  settle: 'Record as not paid',
};

const CLOSED = {
  applied: ['good', 'Applied'],
  rejected: ['bad', 'Rejected'],
  withdrawn: ['plain', 'Withdrawn'],
  expired: ['plain', 'Expired'],
} as const;

export const Requester = ({ user }: ChangeView): VNode =>
  user ? <Person of={user} /> : <>An edit of the configuration</>;

function StateBadge({ kind, state, confirmations, required }: ChangeView): VNode {
  if (state !== 'pending') return <Badge tone={CLOSED[state][0]}>{CLOSED[state][1]}</Badge>;
  if (kind === 'recovery') return <Badge tone="bad">Reject it, or it takes effect</Badge>;
  return (
    <Badge tone="note">
      {confirmations.length} of {required} confirmed
    </Badge>
  );
}

const COLUMNS: Columns<ChangeView> = {
  Change: ({ id, kind, summary }) => (
    <>
      <a href={`#/changes/${id}`}>{TITLES[kind]}</a>
      <small>
        <Text of={lineText(summary)} />
      </small>
    </>
  ),
  Requested: (change) => (
    <>
      <Requester {...change} />
      <small>
        <Time of={change.requestedAt} />
      </small>
    </>
  ),
  Status: (change) => (
    <>
      <StateBadge {...change} />
      {change.warnings.length > 0 && (
        <small>
          {counted(change.warnings.length, 'warning')}. {change.groups[0]!.title}
        </small>
      )}
    </>
  ),
};

/** One administrator's many requests must not push a recovery or a removal out of sight. */
const URGENT: readonly ChangeView['kind'][] = ['disable', 'delete', 'recovery'];

function Waiting(): VNode {
  const { api } = useApp();
  const list = useLoad(
    () => api.call('get', '/v1/changes'),
    () => 5,
  );
  return (
    <Loaded from={list} what="the changes">
      {({ required, changes }) => (
        <>
          <p>
            {required === 0
              ? 'The quorum is off. Only a payee that a user proposes needs a confirmation.'
              : `${required} administrators must confirm each change of rules, payees and users.`}
          </p>
          <Table
            what="waiting changes"
            columns={COLUMNS}
            rows={changes.toSorted((one, other) => URGENT.indexOf(other.kind) - URGENT.indexOf(one.kind))}
          />
        </>
      )}
    </Loaded>
  );
}

export function Changes(): VNode {
  const { api } = useApp();
  const [filters, setFilters] = useFilters();
  const shown = filters.show === 'decided' ? 'decided' : 'waiting';
  const read = async (before: string | undefined) => {
    const { changes, next } = await api.call('get', '/v1/changes', { query: { state: 'decided', before } });
    return { rows: changes, next };
  };
  return (
    <>
      <Heading title="Changes" />
      <div class="inline">
        <Select
          label="Show"
          value={shown}
          onChange={(show) => setFilters({ show })}
          options={[
            ['waiting', 'Waiting changes'],
            ['decided', 'Decided changes'],
          ]}
        />
      </div>
      {shown === 'waiting' ? <Waiting /> : <PagedTable what="decided changes" columns={COLUMNS} read={read} />}
    </>
  );
}
