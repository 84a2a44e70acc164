import { personText } from '@quorum-operator/common/formats/person.ts';
import { tallyText } from '@quorum-operator/common/formats/tally.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { problemOf } from '../api/errors.ts';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button, type Fields, Form, Input } from '../ui/form.tsx';
import { useLoad } from '../ui/hooks.ts';
import { Badge, Dialog, Facts, Heading, Loaded, Notice } from '../ui/layout.tsx';
import { replaceView } from '../ui/navigation.ts';
import { Address, counted, Figure, Text, Time } from '../ui/text.tsx';
import { plainAmounts, sentences } from '../ui/wording.ts';
import { limitFacts } from './terms.tsx';

type Account = Schemas['Accounts']['accounts'][number] & Partial<Schemas['Balances']['accounts'][number]>;

interface Props {
  readonly account: Account;
  reload(): void;
}

const UNPROVEN =
  'The database was restarted or replaced, so the network may have some of them. Their references are free only once the network has confirmed the cancellation.';

const HELD = 'Signed payments that were not sent yet are held. Those that the network has may still complete.';

export function Accounts(): VNode {
  const { api, can, refresh } = useApp();
  const found = useLoad<{ accounts: Account[] }>(
    () => api.call('get', can.balances ? '/v1/balances' : '/v1/accounts'),
    () => 15,
  );
  const reload = (): void => {
    found.reload();
    refresh?.();
  };
  const accounts = found.value?.accounts;
  const paying = accounts?.filter(({ frozen, retired }) => !frozen && !retired) ?? [];
  return (
    <>
      {/* A freeze must not wait for the balances, which need a node. */}
      <Heading title="Accounts">
        {can.freeze && !accounts?.every(({ frozen }) => frozen) && <FreezeAll reload={reload} />}
      </Heading>
      {can.freeze && paying.length > 0 && accounts?.some(({ frozen, retired }) => frozen && !retired) && (
        <Notice tone="warn" title="Not every account is frozen">
          Users can still pay from <Text of={paying.map(({ name }) => name).join(', ')} />.
        </Notice>
      )}
      <Loaded from={found} what="the accounts">
        {({ accounts }) =>
          accounts.map((account) => <AccountCard key={account.address} account={account} reload={reload} />)
        }
      </Loaded>
    </>
  );
}

function AccountCard({ account, reload }: Props): VNode {
  const { can } = useApp();
  const { name, address, frozen, retired, balances = [] } = account;
  const tokensFirst = [...balances.filter(({ token }) => token), ...balances.filter(({ token }) => !token)];
  return (
    <section class="card stack">
      <div class="heading">
        <div>
          <h2>
            <Text of={name} /> {retired && <Badge tone="plain">Retired</Badge>}
          </h2>
          <Address of={address} />
        </div>
        {/* Unfreezing after a database restore needs the plugin's list of missing transactions. */}
        {can.freeze && (frozen ? !frozen.missingTransactions && !frozen.unfreeze : !retired) && (
          <Freeze key={frozen?.since} account={account} reload={reload} />
        )}
      </div>
      {frozen && (
        <Notice tone="bad" title="This account is frozen">
          <Text of={personText(frozen.by)} /> stopped new payments on <Time of={frozen.since} />.{' '}
          <Text of={frozen.reason} />
          {frozen.later?.map(({ by, since, reason }) => (
            <p key={since}>
              <Text of={personText(by)} /> froze it again on <Time of={since} />. <Text of={reason} />
            </p>
          ))}
          {Boolean(frozen.missingTransactions) && (
            <p>
              The database lacks {counted(frozen.missingTransactions!, 'transaction')}. An administrator must review
              them with kubectl quorum.
            </p>
          )}
        </Notice>
      )}
      {frozen?.unfreeze && (
        <Notice tone="note" title="An unfreeze waits for administrators">
          {frozen.unfreeze.confirmed} of {frozen.unfreeze.required} confirmed.{' '}
          {can.changes && <a href={`#/changes/${frozen.unfreeze.changeId}`}>Review the unfreeze</a>}
        </Notice>
      )}
      {frozen && <Unmined account={account} reload={reload} />}
      {tokensFirst.map((balance) => (
        <Balance key={balance.token} {...balance} />
      ))}
    </section>
  );
}

const textOf = (tally: Schemas['Tally']): string => plainAmounts(tallyText(tally));

/** The signed transactions of a frozen account that are in no block. */
function Unmined({ account: { name, address, frozen }, reload }: Props): VNode {
  const { api, can } = useApp();
  const [isOpen, setOpen] = useState(false);
  const [cancelled, setCancelled] = useState<Schemas['Tally']>();
  const { held, beyondRecall } = frozen!;
  const cancel = async ({ reason }: Fields): Promise<void> => {
    const input = { params: { account: address }, body: { reason }, signs: true };
    setCancelled((await api.call('post', '/v1/accounts/{account}/cancel-held', input).finally(reload)).cancelled);
    setOpen(false);
  };
  return (
    <>
      {cancelled && (
        <Notice tone={cancelled.unproven ? 'warn' : 'good'} title={`Cancelled: ${textOf(cancelled)}`}>
          {cancelled.unproven ? UNPROVEN : 'They paid nothing, and their references can be used again.'}
        </Notice>
      )}
      {held !== undefined && held.count > 0 && (
        <Notice tone="warn" title={`Held: ${textOf(held)}`}>
          They are signed, and stay here while the account is frozen. Unfreezing sends them.
        </Notice>
      )}
      {can.freeze && Boolean(held?.count) && (
        <div>
          <Button onClick={() => setOpen(true)}>Cancel held transactions</Button>
        </div>
      )}
      {beyondRecall !== undefined && beyondRecall.count > 0 && (
        <Notice tone="note" title={`Beyond recall: ${textOf(beyondRecall)}`}>
          The network may have them already, so they can still complete.
        </Notice>
      )}
      {isOpen && held !== undefined && held.count > 0 && (
        <Dialog title={`Cancel the held transactions of ${name}?`} onClose={() => setOpen(false)}>
          <p>
            This cancels {textOf(held)}, and cannot be undone.{' '}
            {held.unproven ? UNPROVEN : 'Their references can then be used again.'} The account stays frozen.
          </p>
          <Form
            submit="Cancel them"
            dismiss="Keep them"
            kind="danger"
            onSubmit={cancel}
            onCancel={() => setOpen(false)}
          >
            <Input label="Reason (optional)" name="reason" />
          </Form>
        </Dialog>
      )}
    </>
  );
}

function Balance({
  token,
  private: isPrivate,
  balanceText,
  pending,
  pendingText,
  error,
  limits,
}: Schemas['Balance']): VNode {
  return (
    <div class="balance">
      <div>
        <Figure of={balanceText ?? 'Balance unavailable'} minor={!token} />
        <small>
          {token ? (
            <>
              {isPrivate ? 'Private token' : 'Token'} <code>{token}</code>
            </>
          ) : (
            'Network coin'
          )}
        </small>
      </div>
      <Facts
        of={{
          Cause: sentences(error?.message),
          'Being paid': pending !== '0' && plainAmounts(pendingText ?? ''),
          ...limitFacts(limits),
        }}
      />
    </div>
  );
}

function FreezeAll({ reload }: Pick<Props, 'reload'>): VNode {
  const { api } = useApp();
  const [isOpen, setOpen] = useState(false);
  const freeze = async ({ reason }: Fields): Promise<void> => {
    await api.call('post', '/v1/accounts/freeze', { body: { reason } }).finally(reload);
    setOpen(false);
  };
  return (
    <>
      <Button kind="danger" onClick={() => setOpen(true)}>
        Freeze all accounts
      </Button>
      {isOpen && (
        <Dialog title="Freeze all accounts?" onClose={() => setOpen(false)}>
          <p>No user can pay from any account until an administrator unfreezes that account. {HELD}</p>
          <Form submit="Freeze them all" kind="danger" onSubmit={freeze} onCancel={() => setOpen(false)}>
            <Input label="Reason (optional)" name="reason" />
          </Form>
        </Dialog>
      )}
    </>
  );
}

function Freeze({ account: { name, address, frozen }, reload }: Props): VNode {
  const { api } = useApp();
  const [isOpen, setOpen] = useState(false);
  const verb = frozen ? 'Unfreeze' : 'Freeze';
  const change = ({ reason }: Fields) => {
    const input = { params: { account: address }, body: { reason }, signs: frozen !== undefined };
    return api
      .call('post', `/v1/accounts/{account}/${frozen ? 'unfreeze' : 'freeze'}`, input)
      .catch((error: unknown) => {
        const changeId = problemOf(error)?.changeId;
        if (changeId === undefined) throw error;
        replaceView(`changes/${changeId}`);
      })
      .finally(reload);
  };
  return (
    <>
      <Button onClick={() => setOpen(true)}>{verb}</Button>
      {isOpen && (
        <Dialog title={`${verb} ${name}?`} onClose={() => setOpen(false)}>
          <p>
            {frozen
              ? `Users can pay from this account again.${frozen.held?.count ? ` This also sends the held ${textOf(frozen.held)}.` : ''}`
              : `No user can pay from this account until an administrator unfreezes it. ${HELD}`}
          </p>
          <Form
            submit={`${verb} account`}
            kind={frozen ? 'primary' : 'danger'}
            onSubmit={change}
            onCancel={() => setOpen(false)}
          >
            <Input label="Reason (optional)" name="reason" />
          </Form>
        </Dialog>
      )}
    </>
  );
}
