import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { notesOf, runningRows, type StatementRow } from '@quorum-operator/common/formats/statement-rows.ts';
import { zonedTimes } from '@quorum-operator/common/formats/zoned-time.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { InputOf, Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { saveCsv } from '../ui/files.ts';
import { Button, daysOf, type Fields, Form, Input } from '../ui/form.tsx';
import { useAction, useLoad } from '../ui/hooks.ts';
import { Badge, Failure, Heading, Loaded, Notice } from '../ui/layout.tsx';
import { useFilters } from '../ui/navigation.ts';
import { type Columns, Table } from '../ui/table.tsx';
import { Address, counted, Figure, Text, Time } from '../ui/text.tsx';
import { plainAmounts, sentences, timeText } from '../ui/wording.ts';
import { Acknowledge, isOpenDebit } from './acknowledge.tsx';
import { SourceFields, useAssets } from './source.tsx';

interface Shown {
  readonly query: InputOf<'get', '/v1/statement'>['query'];
  readonly statement: Schemas['Statement'];
}

const SIGNS = { credit: '+', debit: '−', internal: '' };
const KINDS = {
  transfer: undefined,
  mint: 'Tokens issued',
  burn: 'Tokens withdrawn from circulation',
  gas: 'Network fee',
  unexplained: undefined,
};

const BOUND = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });
const { timeZone } = BOUND.resolvedOptions();
const boundText = (time: string): string => BOUND.format(new Date(time));

const periodOf = ({ period, since, until, opening, closing }: Schemas['Statement']): { since: string; until: string } =>
  period ?? { since: since ?? opening.time, until: until ?? closing.time };

export function Statement(): VNode {
  const assets = useAssets();
  const [filters, setFilters] = useFilters();
  const [round, setRound] = useState(0);
  const show = async (fields: Fields): Promise<void> => {
    // Refuses a period that ends before it begins.
    daysOf(fields);
    setFilters(fields);
    setRound(round + 1);
  };
  const isShown = filters.token !== undefined;
  const now = new Date();
  const firstOfMonth = `${now.getFullYear()}-${String(now.getMonth() + 1).padStart(2, '0')}-01`;
  return (
    <>
      <Heading title="Statement" />
      <Loaded from={assets} what="the tokens">
        {(known) => (
          <Form layout="inline" submit="Show statement" onSubmit={show}>
            <SourceFields assets={known} initial={filters} />
            <Input label="First day" name="first" type="date" defaultValue={isShown ? filters.first : firstOfMonth} />
            <Input label="Last day (optional)" name="last" type="date" defaultValue={filters.last} />
          </Form>
        )}
      </Loaded>
      {isShown && <LoadedReport key={round} filters={filters} />}
    </>
  );
}

function LoadedReport({ filters }: { filters: Fields }): VNode {
  const { api } = useApp();
  const shown = useLoad(async (): Promise<Shown> => {
    const query = { account: filters.account, token: filters.token!.trim(), ...daysOf(filters) };
    return { query, statement: await api.call('get', '/v1/statement', { query }) };
  });
  return (
    <Loaded from={shown} what="the statement">
      {(loaded) => <Report {...loaded} reload={async () => shown.reload()} />}
    </Loaded>
  );
}

/** The notice links to this many debits. Acknowledging one makes room for the next. */
const MAX_LINKED_DEBITS = 5;

function Report({ query, statement, reload }: Shown & { reload(): Promise<void> }): VNode {
  const { can } = useApp();
  const [debit, setDebit] = useState<StatementRow>();
  const [target, setTarget] = useState<{ index: number }>();
  const { account, token, opening, closing, credits, debits, difference, reconciled, unrecorded, gaps, hidden } =
    statement;
  const { reconciledUpTo, differences = [] } = statement;
  const { since, until } = periodOf(statement);
  const rows = [...statement.entries, undefined].flatMap(runningRows(statement));
  const problems = [
    ...gaps.map(({ message }) => message),
    ...(differences.length > 0
      ? [`The balance changed without a transfer ${counted(differences.length, 'time')}`]
      : []),
    ...([opening.source, closing.source].includes('unproven') ? ['The chain no longer proves a balance'] : []),
  ];
  const text = (amount: string): string =>
    plainAmounts(formatAmount(BigInt(amount), token === undefined ? COIN : statement));
  const figure = (label: string, amount: string, at?: Schemas['StatementBalance']): VNode => (
    <div>
      <small>{label}</small>
      <Figure of={text(amount)} minor />
      {at?.source === 'unproven' && <small>Not proven</small>}
    </div>
  );
  return (
    <>
      {!reconciled && !reconciledUpTo && (
        <Notice tone="warn" title="Not reconciled with the chain">
          {sentences(...problems, ...(difference === '0' ? [] : [`The difference is ${text(difference)}`]))}
        </Notice>
      )}
      {unrecorded > 0 && (
        <Notice tone="bad" title={`The signer has no record of ${counted(unrecorded, 'debit')}`}>
          {can.administer
            ? 'Freeze the account unless you know the cause. If you do, choose Acknowledge beside the debit.'
            : 'Tell an administrator.'}
          <div class="links">
            {rows
              .flatMap((row, index) => (isOpenDebit(row) ? { row, index } : []))
              .slice(0, MAX_LINKED_DEBITS)
              .map(({ row, index }) => (
                <Button key={index} kind="link" onClick={() => setTarget({ index })}>
                  Show {text(row.amount)} of {timeText(row.time)}
                </Button>
              ))}
          </div>
        </Notice>
      )}
      <section class="card stack">
        <div class="heading">
          <div>
            <h2>
              <Text of={account} /> {reconciled && <Badge tone="good">Reconciled with the chain</Badge>}
              {reconciledUpTo && <Badge tone="good">Reconciled up to {boundText(reconciledUpTo)}</Badge>}
            </h2>
            <small>
              {token ? (
                <>
                  Token <code>{token}</code>
                </>
              ) : (
                'Network coin'
              )}
            </small>
            <small>
              From {boundText(since)} up to, but not including, {boundText(until)} ({timeZone})
            </small>
          </div>
          <Download query={query} statement={statement} />
        </div>
        <div class="figures">
          {figure('Opening balance', opening.balance, opening)}
          {figure('Credits', credits)}
          {figure('Debits', debits)}
          {figure('Closing balance', closing.balance, closing)}
        </div>
      </section>
      <Table
        what="entries in this period"
        columns={entryColumns(text, can.administer ? setDebit : undefined)}
        rows={rows}
        target={target}
      />
      {debit && <Acknowledge {...{ statement, debit, rows, text, reload }} onClose={() => setDebit(undefined)} />}
      <small>
        The reference of a credit is the payer's text, which nothing verifies.
        {hidden > 0 && ` Not shown: ${counted(hidden, 'zero-value transfer')}.`}
      </small>
    </>
  );
}

function entryColumns(
  text: (amount: string) => string,
  onAcknowledge?: (debit: StatementRow) => void,
): Columns<StatementRow> {
  return {
    Date: ({ time }) => <Time of={time} />,
    Counterparty: ({ kind, counterparty, counterpartyName }) => (
      <Address of={counterparty} name={KINDS[kind] ?? counterpartyName} />
    ),
    Reference: (row) => (
      <>
        <Reference {...row} />
        {notesOf(row, timeText).map((note) => (
          <small key={note}>
            <Text of={note} />
          </small>
        ))}
        {onAcknowledge && isOpenDebit(row) && (
          <div>
            <Button kind="link" onClick={() => onAcknowledge(row)}>
              Acknowledge
            </Button>
          </div>
        )}
      </>
    ),
    Amount: ({ direction, amount }) => <span class={direction}>{SIGNS[direction] + text(amount)}</span>,
    Balance: ({ balance }) => text(balance),
  };
}

function Reference({ kind, reference, transactionId, unrecorded, hash }: StatementRow): VNode {
  if (kind === 'unexplained') return <Badge tone="warn">Unexplained</Badge>;
  if (unrecorded)
    return (
      <>
        <Badge tone="bad">Unrecorded</Badge>
        <Address of={hash} />
      </>
    );
  return transactionId ? (
    <a href={`#/payments/${transactionId}`}>
      <Text of={reference ?? 'No reference'} />
    </a>
  ) : (
    <Text of={reference} />
  );
}

function Download({ query, statement }: Shown): VNode {
  const { api } = useApp();
  const { busy, error, run } = useAction();
  const save = async (): Promise<void> => {
    const csv = await api.csv('/v1/statement', { query: { ...query, format: 'csv', timeZone } });
    const { since, until } = periodOf(statement);
    const days = [since, new Date(Date.parse(until) - 1).toISOString()].map((time) =>
      zonedTimes(timeZone)(time).slice(0, 10),
    );
    saveCsv(`statement-${statement.account}-${days.join('-to-')}.csv`, csv);
  };
  return (
    <>
      <Button busy={busy} onClick={() => run(save)}>
        Download CSV
      </Button>
      <Failure error={error} />
    </>
  );
}
