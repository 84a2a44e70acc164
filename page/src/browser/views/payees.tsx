import { printable } from '@quorum-operator/common/base/printable.ts';
import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { Button, Input } from '../ui/form.tsx';
import { useLoad } from '../ui/hooks.ts';
import { Heading, Loaded, Notice } from '../ui/layout.tsx';
import { useFilters } from '../ui/navigation.ts';
import { type Columns, Table } from '../ui/table.tsx';
import { Address, counted } from '../ui/text.tsx';
import { ProposalDialog, type ProposalForm } from './payee-dialog.tsx';
import { savePayees } from './payee-edits.tsx';
import { fileForm, newAddressForm, newPayeeForm, type Payee, removalForm } from './payee-forms.tsx';
import { Proposals } from './payee-proposals.tsx';

/** `open` is absent if the user cannot propose. */
type Props = Schemas['Payees'] & { open?(form: ProposalForm): void };

export function Payees(): VNode {
  const { api, can, refresh } = useApp();
  const list = useLoad(
    () => api.call('get', '/v1/payees'),
    () => 60,
  );
  const [form, setForm] = useState<ProposalForm>();
  const [round, setRound] = useState(0);
  const open = can.propose && list.value?.selfService ? setForm : undefined;
  const close = (): void => {
    setForm(undefined);
    setRound(round + 1);
    refresh?.();
  };
  return (
    <>
      <Heading title="Payees">
        {open && (
          <div class="actions">
            <Button kind="primary" onClick={() => open(newPayeeForm())}>
              Propose a payee
            </Button>
            <Button onClick={() => open(fileForm())}>Propose from a file</Button>
          </div>
        )}
      </Heading>
      <Loaded from={list} what="the payees">
        {(found) => (
          <>
            <Conflicts {...found} open={open} />
            {found.selfService ? (
              <Proposals round={round} onDecided={list.reload} />
            ) : (
              <p>The payees are set in the signer's configuration. To change one, ask an administrator.</p>
            )}
            <List {...found} open={open} />
          </>
        )}
      </Loaded>
      {form && <ProposalDialog {...form} onClose={close} />}
    </>
  );
}

/** Names the payee for a screen reader, because every row has the same buttons. */
function RowButton({ text, of, onClick }: { text: string; of: Payee; onClick(): void }): VNode {
  return (
    <button type="button" class="link" aria-label={`${text}: ${printable(of.name)}`} onClick={onClick}>
      {text}
    </button>
  );
}

const named = ({ name, address }: Payee): VNode => <Address of={address} name={name} />;

function Conflicts({ conflicts = [], open }: Props): VNode | null {
  const columns: Columns<(typeof conflicts)[number]> = {
    Organization: ({ organization }) => (
      <>
        {named(organization)}
        {open && <RowButton text="Remove" of={organization} onClick={() => open(removalForm(organization))} />}
      </>
    ),
    Configuration: ({ spec }) => named(spec),
  };
  return conflicts.length === 0 ? null : (
    <div class="problems">
      <Notice tone="warn" title={counted(conflicts.length, 'conflict')}>
        The entries of each pair have the same address or similar names. Neither can be paid by name until one is
        removed. Only whoever manages the signer's configuration can remove an entry from it.
      </Notice>
      <Table what="conflicts" columns={columns} rows={conflicts} perPage={5} />
    </div>
  );
}

/** Ignores letter case, accents and repeated spaces. */
const searchable = (text: string): string =>
  text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase().replace(/\s+/g, ' ').trim();

const BY_NAME = new Intl.Collator('en', { numeric: true });

function List({ payees, selfService, open }: Props): VNode {
  const [{ find = '' }, setFilters] = useFilters();
  const wanted = searchable(find);
  const sorted = useMemo(() => payees.toSorted((one, other) => BY_NAME.compare(one.name, other.name)), [payees]);
  const found = sorted.filter(({ name, address }) => searchable(`${name} ${address}`).includes(wanted));
  const columns: Columns<Payee> = {
    Payee: named,
    ...(selfService && { Source: ({ source }) => (source === 'spec' ? 'Configuration' : 'Organization') }),
    ...(open && {
      Propose: (payee) =>
        payee.source === 'spec' ? (
          <span class="muted">Not changeable here</span>
        ) : (
          <div class="links">
            <RowButton text="New address" of={payee} onClick={() => open(newAddressForm(payee))} />
            <RowButton text="Remove" of={payee} onClick={() => open(removalForm(payee))} />
          </div>
        ),
    }),
  };
  return (
    <>
      <h2>{counted(payees.length, selfService ? 'confirmed payee' : 'payee')}</h2>
      <div class="inline search">
        <Input
          label="Find a name or address"
          name="find"
          type="search"
          defaultValue={find}
          onInput={({ currentTarget }) => setFilters({ find: currentTarget.value })}
        />
        <Button onClick={() => savePayees('payees.csv', sorted)}>Download all as CSV</Button>
      </div>
      <Table key={find} what={wanted ? 'matching payees' : 'payees'} columns={columns} rows={found} perPage={25} />
    </>
  );
}
