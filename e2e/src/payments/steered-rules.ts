/** The versions of a configuration that an editor proposes in the tests of changes. */
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import { id } from 'ethers';
import type { Treasury } from './treasury.ts';

export const ACME: string = `0x${'ac'.repeat(20)}`;
export const OTHER: string = `0x${'66'.repeat(20)}`;
const REGISTRY = `0x${'12'.repeat(20)}`;

export interface Rules {
  /** The address of the payee Acme GmbH. */
  readonly acme: string;
  /** Whether role ops, which has no token rules, may call the token. */
  readonly opsReachesToken: boolean;
  readonly suppliers: readonly Payee[];
}

export const STARTING_RULES: Rules = { acme: ACME, opsReachesToken: false, suppliers: [] };

export const suppliers = (count: number, name = 'Supplier'): Payee[] =>
  Array.from({ length: count }, (_, n) => ({
    name: `${name} ${n}`,
    address: id(`${name} ${n}`).slice(0, 42),
  }));

export function versionOf(token: string, rules: Rules): Parameters<Treasury['declare']> {
  const approval = { above: '1000', count: 1, roles: ['approver'] };
  const policies = [
    { name: 'payments', roles: ['payer'], tokens: [{ address: token, approval }] },
    { name: 'ops', roles: ['ops'], receivers: rules.opsReachesToken ? [REGISTRY, token] : [REGISTRY] },
  ];
  return [policies, { payees: [{ name: 'Acme GmbH', address: rules.acme }, ...rules.suppliers] }];
}
