import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { Api } from '../api/client.ts';
import type { Schemas } from '../api/types.ts';

/** Decides only what the page shows. The gateway checks every request. */
export type Permissions = Record<
  | 'balances'
  | 'sign'
  | 'pay'
  | 'propose'
  | 'payees'
  | 'payments'
  | 'approvals'
  | 'readAll'
  | 'changes'
  | 'freeze'
  | 'enrol'
  | 'users'
  | 'setup'
  | 'administer',
  boolean
>;

export function permissionsOf(me: Schemas['Caller'], readOnly = false): Permissions {
  const { scopes, enrolled, hasAdminScope, paysFrom, mayPropose } = me;
  const has = (scope: string): boolean => scopes.includes(scope);
  const isReader = has('signer:payments:read');
  const sign = !readOnly && enrolled && has('rpc://eth_sendTransaction');
  return {
    balances: has('rpc://eth_call'),
    sign,
    pay: sign && paysFrom.length > 0,
    propose: sign && mayPropose,
    payees: isReader || (enrolled && has('rpc://eth_sendTransaction')),
    payments: isReader || has('rpc://eth_getTransactionByHash'),
    approvals: isReader || (enrolled && has('rpc://eth_getTransactionByHash')),
    readAll: isReader || has('signer:admin'),
    changes: has('signer:admin') || has('audit:read'),
    freeze: !readOnly && has('signer:admin'),
    enrol: !readOnly && has('rpc://eth_accounts'),
    users: has('signer:admin'),
    setup: has('signer:admin') || hasAdminScope,
    administer: !readOnly && has('signer:admin'),
  };
}

export interface App {
  readonly api: Api;
  readonly me: Schemas['Caller'];
  readonly can: Permissions;
  readonly accounts: readonly { name: string; address: string }[];
  /** Counts the waiting requests again. */
  recount?(): void;
  /** Reads the user's profile and the administrators' notices again. */
  refresh?(): void;
}

export const AppContext = createContext<App>(undefined as never);
export const useApp = (): App => useContext(AppContext);
