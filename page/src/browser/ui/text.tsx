import { printable } from '@quorum-operator/common/base/printable.ts';
import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { VNode } from 'preact';
import { useApp } from './app.ts';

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

const TIME = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' });

export const timeText = (time: string): string => TIME.format(new Date(time));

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
  return printable(amountText ?? formatAmount(BigInt(amount), token === undefined ? COIN : {}));
}

export const counted = (count: number, noun: string): string =>
  `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;

/** Joins the gateway's messages, which start in lower case and have no full stop. */
export function sentences(...messages: (string | undefined)[]): string {
  const whole = messages.flatMap((text) => (text ? text[0]!.toUpperCase() + text.slice(1).replace(/\.?$/, '.') : []));
  return printable(whole.join(' '));
}

/** Drops the sentences of the gateway's advice that are for programmers. */
export function adviceOf(action = ''): string {
  return action
    .split(/(?<=\.) /)
    .filter((sentence) => !/\/v1\b|Idempotency-Key|`run`|amountUnits/.test(sentence))
    .join(' ')
    .replace(/ \(kubectl quorum: [^)]*\)/g, '');
}

/** A prominent amount. A long fraction is smaller, so that its wrapped digits do not read as an amount. */
export function Figure({ of, minor }: { of: string; minor?: boolean }): VNode {
  const [start, fraction, unit] = printable(of).split(/(?<=\d\.\d\d)(\d{3,})(?= )/);
  return (
    <p class={minor ? 'figure minor' : 'figure'}>
      {start}
      <span class="fraction">{fraction}</span>
      {unit}
    </p>
  );
}
