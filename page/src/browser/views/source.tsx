/** The form fields that choose an account and a token. */
import { printable } from '@quorum-operator/common/base/printable.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schemas } from '../api/types.ts';
import { type App, useApp } from '../ui/app.ts';
import { type Fields, Input, Select } from '../ui/form.tsx';

export type KnownToken = Pick<Schemas['Balance'], 'token' | 'symbol' | 'decimals' | 'error'> & { private?: boolean };

/** Returns the tokens of the policies or, for a user who cannot read balances, those of recent payments. */
export async function knownTokens({ api, can }: App): Promise<KnownToken[]> {
  let found: KnownToken[] = [];
  if (can.balances) found = (await api.call('get', '/v1/balances')).accounts.flatMap(({ balances }) => balances);
  else if (can.payments)
    found = (await api.call('get', '/v1/transactions', { query: { payments: 'true' } })).transactions;
  return [...new Map(found.map((each) => [each.token, each])).values()].filter(({ token }) => token !== undefined);
}

interface SourceProps {
  readonly tokens: readonly KnownToken[];
  readonly paying?: boolean;
  /** The choice if no token is known. Empty makes the user choose. */
  readonly fallback?: 'native' | '';
}

export function SourceFields({ tokens, paying, fallback = 'native' }: SourceProps): VNode {
  const { accounts } = useApp();
  const [account, setAccount] = useState(accounts[0]?.name ?? '');
  const [token, setToken] = useState(tokens[0]?.token ?? fallback);
  const options = tokens.map(({ token, symbol = 'Token' }) => [token!, `${printable(symbol)} · ${token}`] as const);
  const isPrivate = tokens.some((each) => each.token === token && each.private);
  return (
    <>
      {accounts.length === 0 && <Input label="Account (optional)" name="account" />}
      {accounts.length > 1 && (
        <Select
          label="Account"
          name="account"
          value={account}
          onChange={setAccount}
          options={accounts.map(({ name }) => [name, name])}
        />
      )}
      <Select
        label="Token"
        name="token"
        value={token}
        onChange={setToken}
        options={[...options, ['native', 'Native coin'], ['', 'Another token…']]}
      />
      {token === '' && <Input label="Token address" name="token" required />}
      {paying && (isPrivate || token === '') && (
        <Input
          label="Private for"
          name="privateFor"
          required={isPrivate}
          hint="For a private token: the other parties' Tessera keys, separated by commas."
        />
      )}
    </>
  );
}

export function SendReference(): VNode {
  return (
    <label class="check">
      <input type="checkbox" name="sendReference" />
      <span>
        Send the reference to the payee
        <small>Every member of the network can read it, unless the token is private.</small>
      </span>
    </label>
  );
}

export function sourceOf(fields: Fields): {
  account?: string;
  token: string;
  sendReference?: true;
  privateFor?: string[];
} {
  return {
    account: fields.account?.trim(),
    token: fields.token!.trim(),
    sendReference: fields.sendReference ? true : undefined,
    privateFor: fields.privateFor?.match(/[^\s,]+/g) ?? undefined,
  };
}
