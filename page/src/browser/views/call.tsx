/** A contract call that needs approval, as the signer has decoded it. */
import { statusOf } from '@quorum-operator/common/contracts/payment-status.ts';
import type { ComponentChildren, VNode } from 'preact';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { useLoad } from '../ui/hooks.ts';
import { Facts, Loaded, Notice, type Tone } from '../ui/layout.tsx';
import { Address, amountOf, Figure, Text } from '../ui/text.tsx';
import { plainAmounts, sentences } from '../ui/wording.ts';

type Call = Schemas['Call'];

export const callTitle = ({ summary }: Call): string => summary[0]!.toUpperCase() + summary.slice(1);

const VERBS = { transfer: 'Transfer', mint: 'Mint', burn: 'Burn' } as const;

/** Returns each total that the call moves, with the coin. */
export function callAmounts({ funds = [], value }: Call): string[] {
  const coin = value === '0' ? [] : [`Send ${amountOf({ amount: value })}`];
  return [...funds.map((each) => `${VERBS[each.operation]} ${amountOf(each)}`), ...coin];
}

/** Short forms of a call's warnings and doubts, for a list. */
const WARNINGS: Partial<Record<Schemas['Warning']['reason'], string>> = {
  loses_control: 'Gives up control for good',
  role_not_held: 'The address lacks this role',
  unknown_role: 'The contract lacks this role',
  zero_address: 'Sends funds to the zero address',
  token_contract: 'Sends funds to a token contract',
  retired_account: 'Sends funds to a retired account',
  contract_creation: 'Unchecked code',
  undecoded_call: 'Not decoded, could do anything',
  upgrade: "Replaces the contract's code",
  new_owner: "Changes the contract's owner",
  unlimited_allowance: 'Gives access to the whole balance',
  role_change: 'Changes a role',
  unknown_payee: 'The recipient is not a payee',
  unknown_effect: 'Its effect is unknown',
  allowance: 'Lets a spender take funds',
  moves_funds: 'Moves funds outside the token rules',
};

/** The gateway lists the worst warning first. */
export function WorstWarning({ of = [] }: { of?: readonly Schemas['Warning'][] }): VNode | null {
  const text = of.map(({ reason }) => WARNINGS[reason]).find(Boolean);
  return text === undefined ? null : (
    <small>
      <strong>Warning:</strong> {text}
    </small>
  );
}

/** The totals that a call moves. They stand above its warnings, which can fill a phone's screen. */
export function CallFunds({ of: call }: { of: Call }): VNode | null {
  const amounts = callAmounts(call);
  if (amounts.length === 0) return null;
  return (
    <section class="card stack">
      {amounts.map((amount, at) => {
        const { token, parties } = call.funds?.[at] ?? {};
        return (
          <div key={at}>
            <Figure of={amount} />
            {parties && <Text of={parties} />}
            {token && (
              <small>
                Token <code>{token}</code>
              </small>
            )}
          </div>
        );
      })}
    </section>
  );
}

export function CallTerms({
  of: call,
  more,
  title = 'Request',
}: {
  of: Call;
  more: Record<string, ComponentChildren>;
  title?: string;
}): VNode {
  const { to, toName, contractAddress, codeHash, value, data, dataBytes } = call;
  return (
    <>
      <section class="card stack">
        <h2>
          <Text of={callTitle(call)} />
        </h2>
        <Facts
          of={{
            Contract: (to ?? contractAddress) && <Address of={to ?? contractAddress} name={toName} />,
            Function: call.function && <Address of={call.function} />,
            'Code hash': codeHash && <Address of={codeHash} />,
            'Coin sent': value === '0' ? 'None' : amountOf({ amount: value }),
          }}
        />
        {Boolean(call.arguments?.length) && <h2>Arguments</h2>}
        {/* Two arguments can have the same name, so they are no object's keys. */}
        <dl>
          {call.arguments?.map(({ name, type, value: given, text }, at) => (
            <div key={at}>
              <dt>
                <Text of={name} />
                <small>{type}</small>
              </dt>
              <dd>
                <Address of={type === 'string' ? JSON.stringify(given) : given} name={text && plainAmounts(text)} />
              </dd>
            </div>
          ))}
        </dl>
        {data !== undefined && (
          <details>
            <summary>All data, {dataBytes!.toLocaleString('en')} bytes</summary>
            <code class="whole">{data}</code>
          </details>
        )}
      </section>
      <section class="card stack">
        <h2>{title}</h2>
        <Facts of={more} />
      </section>
    </>
  );
}

type Found = Schemas['Transaction'] | Schemas['PaymentState'];

/** A call that moves tokens has a payment's outcome. Any other call has only its receipt. */
function statusFor(found: Found): readonly [Tone, string, string] {
  const status = statusOf(found);
  const receipt = 'receipt' in found ? found.receipt?.status : undefined;
  if (['accepted', 'signed', 'sent'].includes(status))
    return ['note', 'In progress', 'The network has not confirmed the call yet. This view updates by itself.'];
  if ('cancelled' in found) return ['plain', 'Cancelled', 'The call was cancelled before it was sent.'];
  if (status === 'reverted' || status === 'not_moved') return ['bad', 'Not executed', 'The contract refused the call.'];
  if (found.state === 'mined' && receipt === 'success')
    return ['good', 'Executed', 'The network has confirmed the call.'];
  return ['warn', 'Outcome unknown', "Check the contract's state before you request the call again."];
}

export function CallStatus({ of: found }: { of: Found }): VNode {
  const [tone, title, explanation] = statusFor(found);
  return (
    <Notice tone={tone} title={title}>
      {sentences(explanation, 'revert' in found ? found.revert?.text : undefined)}
      {'hash' in found && <Address of={found.hash} />}
    </Notice>
  );
}

export function CallOutcome({ id }: { id: string }): VNode {
  const { api } = useApp();
  const transaction = useLoad(
    () => api.call('get', '/v1/transactions/{id}', { params: { id } }),
    (found) => ({ note: 1, warn: 10 })[statusFor(found)[0] as 'note'] ?? false,
  );
  return (
    <Loaded from={transaction} what="the transaction">
      {(found) => <CallStatus of={found} />}
    </Loaded>
  );
}
