/** The terms of a payment, which look the same to its payer and its approvers. */
import { payeeLabel } from '@quorum-operator/common/formats/former-payee.ts';
import type { ComponentChildren, VNode } from 'preact';
import { problemOf } from '../api/errors.ts';
import type { Schemas } from '../api/types.ts';
import { Facts, Notice } from '../ui/layout.tsx';
import { Account, Address, amountOf, counted, Figure, Text } from '../ui/text.tsx';
import { plainAmounts, sentences, timeText } from '../ui/wording.ts';

type Payment = Partial<Omit<Schemas['Approval'], 'state' | 'approvers' | 'file'>> & { account: string };
type More = Record<string, ComponentChildren>;

export function Terms({ of: payment, more }: { of: Payment; more?: More }): VNode {
  const { amount, decimals, token, symbol, reference, operation } = payment;
  return (
    <section class="card stack">
      <div>
        <Figure of={`${operation === 'mint' ? 'Mint ' : ''}${amountOf(payment)}`} />
        {/* The decimals are only the token's claim. The base units are what is signed. */}
        {Boolean(amount && decimals) && <small>Exactly {amount} of the smallest unit</small>}
      </div>
      <Facts
        of={{
          Payee: <Payee {...payment} />,
          Reference: reference && <Text of={reference} />,
          Token: <Token of={token} symbol={symbol} />,
          ...sourceFacts(payment),
          ...more,
        }}
      />
    </section>
  );
}

export function Payee(payment: Pick<Payment, 'recipient' | 'recipientName' | 'formerPayee'>): VNode {
  const { recipient } = payment;
  return recipient ? <Address of={recipient} name={payeeLabel(payment, timeText)} /> : <span>Not recorded</span>;
}

export function Token({ of, symbol }: { of: string | undefined; symbol?: string }): VNode {
  return of === undefined || of === 'native' ? <span>Network coin</span> : <Address of={of} name={symbol} />;
}

/** The terms that all rows of a file share. */
export function sourceFacts(payment: Payment): More {
  const { account, sendReference, privateFor, privateFrom, privacyFlag, mandatoryFor } = payment;
  const keys = (list: string[] = []) => list.length > 0 && list.map((key) => <Address key={key} of={key} />);
  return {
    'From account': <Account of={account} />,
    'Reference sent to': sendReference && (privateFor ? 'The parties' : 'All members of the network'),
    'Private for': privateFor && (keys(privateFor) || 'No other party'),
    'Private from': privateFrom && keys([privateFrom]),
    'Privacy flag': privacyFlag,
    'Mandatory for': keys(mandatoryFor),
  };
}

export const ACCEPTED_DOUBT = 'Possible mistake, accepted as intended';

export function Warnings({ of = [] }: { of?: readonly { message: string; accepted?: boolean }[] }): VNode {
  return (
    <>
      {of.map(({ message, accepted }) => (
        <Notice key={message} tone="warn" title={accepted ? ACCEPTED_DOUBT : 'Warning'}>
          {sentences(message)}
        </Notice>
      ))}
    </>
  );
}

/** Explains why a review that the user has confirmed is shown again. */
export function ReviewAgain({ after }: { after: unknown }): VNode | null {
  return after instanceof Error ? (
    <Notice tone="warn" title="Review this again">
      {sentences(problemOf(after)?.errors?.[0]?.message ?? after.message)}
    </Notice>
  ) : null;
}

export function NeedsApproval({ count, roles }: { count: number; roles: string[] }): VNode {
  return (
    <Notice tone="note" title={`Needs ${counted(count, 'approval')}`}>
      Another user with the role <Text of={roles.join(' or ')} /> must approve before this is paid.
    </Notice>
  );
}

export function limitFacts(limits: readonly Schemas['Limit'][]): More {
  const hasSeveralPolicies = limits.some(({ policy }) => policy !== limits[0]!.policy);
  const facts = limits.map(({ policy, rule, limitText, remainingText }) => {
    const isDaily = rule.endsWith('Day');
    const name = rule.endsWith('UserAndDay') ? 'Left for you today' : isDaily ? 'Left today' : 'Limit per payment';
    const notes = [rule.startsWith('mint.') && 'mints', rule.includes('Value') && 'coin', hasSeveralPolicies && policy];
    const note = notes.filter(Boolean).join(', ');
    return [note ? `${name} (${note})` : name, plainAmounts(isDaily ? `${remainingText} of ${limitText}` : limitText)];
  });
  return Object.fromEntries(facts);
}
