import { printable } from '@quorum-operator/common/base/printable.ts';
import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { VNode } from 'preact';
import type { Schemas } from '../api/types.ts';
import { useApp } from './app.ts';
import { plainAmounts, timeText } from './wording.ts';

/** Text that a user or a contract wrote. Invisible characters are escaped, and its direction affects nothing around it. */
export function Text({ of }: { of: string | undefined }): VNode {
  return <bdi dir="ltr">{printable(of ?? '')}</bdi>;
}

/** An address is never shortened, because look-alike addresses share their first and last digits. */
export function Address({ of, name }: { of: string | undefined; name?: string }): VNode {
  return (
    <span class="address">
      {name && <Text of={name} />}
      <code>{printable(of ?? '')}</code>
    </span>
  );
}

export function Account({ of }: { of: string }): VNode {
  const found = useApp().accounts.find(({ address }) => address.toLowerCase() === of.toLowerCase());
  return <Address of={of} name={found?.name} />;
}

/** The subject is the identity, and the same subject at another issuer is another user. */
export function Person({ of: { issuer, subject, name } }: { of: Schemas['Actor'] }): VNode {
  const id = issuer === useApp().me.issuer ? subject : `${subject} (${issuer})`;
  return name === undefined ? <Text of={id} /> : <Address of={id} name={name} />;
}

export const isSamePerson = (one: Schemas['Actor'], other: Schemas['Actor'] | undefined): boolean =>
  one.issuer === other?.issuer && one.subject === other.subject;

export function Time({ of }: { of: string }): VNode {
  return <time dateTime={of}>{timeText(of)}</time>;
}

export function amountOf({
  amount,
  amountText,
  token,
}: {
  amount?: string;
  amountText?: string;
  token?: string;
}): string {
  if (amount === undefined) return 'Amount not recorded';
  return printable(plainAmounts(amountText ?? formatAmount(BigInt(amount), token === undefined ? COIN : {})));
}

export const counted = (count: number, noun: string): string =>
  `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;

/** A prominent amount. A long fraction is smaller, so that its wrapped digits do not read as an amount. */
export function Figure({ of, minor }: { of: string; minor?: boolean }): VNode {
  const [start, fraction, unit] = printable(plainAmounts(of)).split(/(?<=\d\.\d\d)(\d{3,})(?= )/);
  return (
    <p class={minor ? 'figure minor' : 'figure'}>
      {start}
      <span class="fraction">{fraction}</span>
      {unit}
    </p>
  );
}

/** Shows the user who closed a change or a proposal, and the recorded reason. */
export function Closure({ by, reason }: { by: Schemas['Actor'] | undefined; reason: string | undefined }): VNode {
  return (
    <>
      {by && (
        <div>
          By <Person of={by} />
        </div>
      )}
      {reason && (
        <p>
          Reason: <Text of={reason} />
        </p>
      )}
    </>
  );
}
