/** The form fields that offer what the signer knows: accounts, tokens, private parties and payees. */
import { printable } from '@quorum-operator/common/base/printable.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schemas } from '../api/types.ts';
import { useApp } from '../ui/app.ts';
import { type Fields, Input, Select } from '../ui/form.tsx';
import { type Loading, useLoad } from '../ui/hooks.ts';
import { plainAmounts } from '../ui/wording.ts';

export type Assets = Schemas['Assets'];
type Rule = Assets['accounts'][number]['rules'][number];
type Parties = Omit<Rule, 'token'>;

export function useAssets(): Loading<Assets> {
  const { api } = useApp();
  return useLoad(() => api.call('get', '/v1/assets'));
}

interface SourceProps {
  readonly assets: Assets;
  readonly paying?: boolean;
  readonly initial?: Fields;
}

export function SourceFields({ assets: { accounts: all, tokens }, paying, initial = {} }: SourceProps): VNode {
  const { me, can } = useApp();
  const known = [...all.filter(({ retired }) => !retired), ...all.filter(({ retired }) => retired && !paying)];
  const own = known.filter(({ name }) => me.paysFrom.includes(name));
  // The profile may be older than the accounts.
  const accounts = paying && own.length > 0 ? own : known;
  const isListed = initial.token === 'native' || tokens.some(({ token }) => token === initial.token);
  const first =
    accounts.find(({ name }) => name === initial.account) ??
    accounts.find(({ rules }) => rules.length > 0) ??
    accounts[0];
  const [account, setAccount] = useState(first?.name ?? '');
  // If no token is known, a payer must choose. The coin is no default.
  const usual = first?.rules[0]?.token ?? tokens[0]?.token ?? (paying ? '' : 'native');
  const [token, setToken] = useState(initial.token === undefined ? usual : isListed ? initial.token : '');
  const options = tokens.map(({ token, symbol = 'Token' }) => [token, `${printable(symbol)} · ${token}`] as const);
  const rules = accounts.find(({ name }) => name === account)?.rules.filter((rule) => rule.token === token) ?? [];
  const isPrivate =
    tokens.some((each) => each.token === token && each.private) ||
    rules.some((rule) => rule.privateFor ?? rule.privateFrom);
  return (
    <>
      {known.length > 1 && (
        <Select
          label="Account"
          name="account"
          value={account}
          onChange={setAccount}
          options={accounts.map(({ name, retired }) => [name, retired ? `${name} (retired)` : name])}
        />
      )}
      <Select
        label="Token"
        name="token"
        value={token}
        onChange={setToken}
        options={[...options, ['native', 'Network coin'], ['', 'Another token…']]}
      />
      {token === '' && (
        <Input label="Token address" name="token" required defaultValue={isListed ? undefined : initial.token} />
      )}
      {paying && can.balances && token !== '' && (
        <Balance key={`balance ${account} ${token}`} account={account} token={token} />
      )}
      {paying && (isPrivate || token === '') && (
        <PartyFields key={`${account} ${token}`} rules={rules} required={isPrivate} />
      )}
    </>
  );
}

function Balance(query: { account: string; token: string }): VNode {
  const { api } = useApp();
  const { value, error } = useLoad(() => api.call('get', '/v1/balances', { query }));
  // During a rotation, the account has two keys.
  const texts = value?.accounts
    .flatMap(({ retired, balances }) => (retired ? [] : balances))
    .map(({ balanceText = 'unavailable', pending = '0', pendingText }) =>
      pending === '0' ? balanceText : `${balanceText} (${pendingText} being paid)`,
    );
  return (
    <p role="status">
      Balance: <strong>{plainAmounts(texts?.join(' + ') ?? (error ? 'unavailable' : '…'))}</strong>
    </p>
  );
}

function PartyFields({ rules, required }: { rules: readonly Rule[]; required: boolean }): VNode {
  const choices = new Map<string, Parties>(rules.map(({ token: _, ...parties }) => [JSON.stringify(parties), parties]));
  const [choice, setChoice] = useState([...choices.keys()][0] ?? '');
  const textOf = ({ privateFor, privateFrom }: Parties): string =>
    (privateFor ? privateFor.join(', ') || 'No other party' : 'Enter them below') +
    (privateFrom ? `, from ${privateFrom}` : '');
  return (
    <>
      {rules.some((rule) => rule.privateFor ?? rule.privateFrom) && (
        <Select
          label="Private parties"
          name="parties"
          value={choice}
          onChange={setChoice}
          options={[...choices].map(([value, parties]) => [value, textOf(parties)])}
        />
      )}
      {choices.get(choice)?.privateFor === undefined && (
        <Input
          label="Private for"
          name="privateFor"
          required={required}
          hint="For a private token: the other parties' keys, separated by commas. Your administrator has them."
        />
      )}
    </>
  );
}

export function PayeeField(): VNode {
  const { api } = useApp();
  const payees = useLoad(() => api.call('get', '/v1/payees')).value?.payees ?? [];
  return (
    <>
      <Input label="Payee" name="receiver" list="payees" required hint="A payee's name, or an address." />
      <datalist id="payees">
        {payees.map(({ name, address }) => (
          <option key={name} value={name}>{`${name} · ${address}`}</option>
        ))}
      </datalist>
    </>
  );
}

export function SendReference(): VNode {
  return (
    <label class="check">
      <input type="checkbox" name="sendReference" />
      <span>
        Send the reference to the payee
        <small>Only for tokens. Every member of the network can read it, unless the token is private.</small>
      </span>
    </label>
  );
}

export function sourceOf(fields: Fields): Parties & { account?: string; token: string; sendReference?: true } {
  return {
    account: fields.account,
    token: fields.token!.trim(),
    sendReference: fields.sendReference ? true : undefined,
    privateFor: fields.privateFor?.match(/[^\s,]+/g) ?? undefined,
    ...JSON.parse(fields.parties ?? '{}'),
  };
}
