/** The lines of a change's description, and their order. */
import { hash } from 'node:crypto';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';

/** The titles of the groups of warnings, worst first. Each key is a warning's `reason`. */
const WARNINGS = {
  vetoed: 'Rejected before',
  frozen_again: 'Frozen again',
  no_quorum: 'One person could move all funds',
  known_pin: 'Known PIN',
  other_database: 'Another database',
  unconfirmed_edit: 'Unconfirmed configuration',
  unlimited_access: 'Access without a limit or approval',
  payee_conflict: "Payees in both spec.payees and the organization's list",
  mistaken_payee: 'Payees at an unusual address',
  similar_address: 'Addresses that resemble another',
  payee_changed: 'Payees with another address or name',
  issuer_changed: 'Changes to sign-in',
  account_changed: 'Changes to accounts',
  policy_bypass: 'Ways around a policy',
  new_permission: 'New permissions',
  locked_out: 'Administrators who lose access',
  smaller_quorum: 'Smaller quorum',
  may_pay_twice: 'Risk of paying twice',
  name_reused: 'Name of another user',
  role_changed: 'Change of role',
  password_replaced: 'Replaced password',
  no_spare_administrator: 'No spare administrator',
} as const;

const TITLES = {
  ...WARNINGS,
  action: 'Details',
  users: 'Users',
  permissions: 'Permissions',
  issuers: 'Issuers',
  accounts: 'Accounts',
  settings: 'Settings',
  policies: 'Policies',
  payees: 'Payees',
} as const;

export type Group = keyof typeof TITLES;

export interface Line {
  readonly group: Group;
  readonly text: string;
  /** The parts of the change that the line describes, from `contentKey`. A veto stays with each part. */
  readonly content?: readonly string[];
}

export interface Description {
  /** One line for a list of changes. */
  readonly summary: string;
  readonly lines: readonly Line[];
}

export const WARNING_PREFIX = 'Warning: ';

export const isWarning = (group: Group): boolean => group in WARNINGS;
export const titleOf = (group: Group): string => TITLES[group];
export const contentKey = (...facts: unknown[]): string => hash('sha256', sortedJson(facts)).slice(0, 24);

/** Sorts the lines worst first, and counts those of each group. */
export function arranged(lines: readonly Line[]): { description: string[]; groups: [Group, number][] } {
  const byGroup = Map.groupBy(lines, ({ group }) => group);
  const groups = (Object.keys(TITLES) as Group[]).filter((group) => byGroup.has(group));
  return {
    description: groups.flatMap((group) =>
      byGroup.get(group)!.map(({ text }) => (isWarning(group) ? WARNING_PREFIX + text : text)),
    ),
    groups: groups.map((group) => [group, byGroup.get(group)!.length]),
  };
}
