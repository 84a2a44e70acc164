import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button, Form } from '../ui/form.tsx';
import { useLoad } from '../ui/hooks.ts';
import { Badge, Dialog, Loaded, type Tone } from '../ui/layout.tsx';
import { type Columns, Table } from '../ui/table.tsx';
import { Closure, isSamePerson, Person, Text, Time } from '../ui/text.tsx';
import { lineText, sentences } from '../ui/wording.ts';
import { Edits } from './payee-edits.tsx';

type Proposal = Schemas['PayeeProposal'];

const STATES: Record<Proposal['state'], [Tone, string]> = {
  pending: ['note', 'Not in effect yet'],
  applied: ['good', 'Confirmed'],
  rejected: ['bad', 'Rejected'],
  withdrawn: ['plain', 'Withdrawn'],
  expired: ['plain', 'Expired'],
};

const isWaiting = ({ state }: Proposal): boolean => state === 'pending';

const EDITS_SHOWN = 2;

/** The summary counts the changed addresses among the edits that are not shown. */
function Contents({ id, summary, edits, count }: Proposal): VNode {
  return (
    <>
      {count > EDITS_SHOWN && (
        <p>
          <Text of={lineText(summary)} />
        </p>
      )}
      <Edits key={id} of={edits} first={EDITS_SHOWN} />
      {count > edits.length && <small>Only the first {edits.length} edits are listed here.</small>}
    </>
  );
}

function Status({ proposal, onWithdraw }: { proposal: Proposal; onWithdraw(): void }): VNode {
  const { me, can } = useApp();
  const { id, state, user, nextStep, closedBy, reason } = proposal;
  return (
    <>
      <Badge tone={STATES[state][0]}>{STATES[state][1]}</Badge>
      {state === 'pending' && <small>{sentences(nextStep)}</small>}
      <Closure by={state === 'rejected' ? closedBy : undefined} reason={reason} />
      {state === 'pending' && (
        <div class="links">
          {can.changes && <a href={`#/changes/${id}`}>Review</a>}
          {can.sign && isSamePerson(me, user) && (
            <Button kind="link" onClick={onWithdraw}>
              Withdraw
            </Button>
          )}
        </div>
      )}
    </>
  );
}

interface Props {
  /** Changes when the user may have sent a proposal. */
  readonly round: number;
  /** Called when a proposal may have been confirmed. */
  onDecided(): void;
}

/** The waiting proposals of all users, and the user's own decided ones. */
export function Proposals({ round, onDecided }: Props): VNode {
  const { api, refresh } = useApp();
  const [withdrawn, setWithdrawn] = useState<Proposal>();
  const list = useLoad(
    () => api.call('get', '/v1/payee-proposals'),
    ({ proposals }) => (proposals.some(isWaiting) ? 5 : 30),
  );
  const waiting = list.value?.proposals.filter(isWaiting) ?? [];
  useEffect(() => void (round > 0 && list.reload()), [round]);
  useEffect(() => (waiting.length > 0 ? onDecided : undefined), [waiting.map(({ id }) => id).join()]);
  const close = (): void => {
    setWithdrawn(undefined);
    refresh?.();
  };
  const withdraw = (): Promise<void> =>
    api
      .call('post', '/v1/payee-proposals/{id}/withdraw', { params: { id: withdrawn!.id } })
      .finally(list.reload)
      .then(close);
  const columns: Columns<Proposal> = {
    Proposal: (proposal) => <Contents {...proposal} />,
    Requested: ({ user, requestedAt }) => (
      <>
        {user && <Person of={user} />}
        <small>
          <Time of={requestedAt} />
        </small>
      </>
    ),
    Status: (proposal) => <Status proposal={proposal} onWithdraw={() => setWithdrawn(proposal)} />,
  };
  return (
    <>
      <Loaded from={list} what="the proposals">
        {({ proposals }) =>
          proposals.length > 0 && (
            <>
              <h2>Proposals</h2>
              {waiting.length > 0 && <p>A proposed payee cannot be paid by name until it is confirmed.</p>}
              <Table
                key={round}
                what="proposals"
                columns={columns}
                rows={[...waiting, ...proposals.filter((each) => !isWaiting(each))]}
                perPage={Math.min(waiting.length + 2, 10)}
              />
            </>
          )
        }
      </Loaded>
      {withdrawn && (
        <Dialog title="Withdraw this proposal?" onClose={close}>
          <Form submit="Withdraw proposal" kind="danger" onSubmit={withdraw} onCancel={close}>
            <div>
              <Contents {...withdrawn} />
            </div>
          </Form>
        </Dialog>
      )}
    </>
  );
}
