/** A signer's configuration is all that decides who can sign what. Each gateway reports the parts that it loads. */
import { hash } from 'node:crypto';
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import type { Policy } from '@quorum-operator/common/api/policies.ts';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { LoadedIssuer } from '@quorum-operator/common/contracts/issuers-file.ts';
import { compilePolicies, type PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import {
  canonicalPolicies,
  PoliciesInvalidError,
  type PolicySettings,
  parsePolicies,
} from '@quorum-operator/common/policies/document.ts';
import type { Account } from '../accounts/accounts.ts';
import { type MergedPayees, mergePayees } from '../payees/merge.ts';

export type DeclaredAccount = Pick<Account, 'name' | 'address' | 'succeeds' | 'retired' | 'usedElsewhere'>;

export interface Configuration {
  /** The `document` of a policy snapshot, which includes the payees. */
  readonly policies?: string;
  readonly accounts?: readonly DeclaredAccount[];
  /** By `issuerName`. */
  readonly issuers: Readonly<Record<string, LoadedIssuer>>;
}

export const NO_CONFIGURATION: Configuration = { issuers: {} };

export interface Declared {
  readonly configuration: Configuration;
  /** The `at` of the report that last changed each part or issuer. */
  readonly times: Readonly<Record<string, number>>;
}

/** `at` is the Unix time, in milliseconds, at which the part reached the gateway. */
export type Report = { readonly at: number } & (
  | { readonly part: 'policies'; readonly value: string }
  | { readonly part: 'accounts'; readonly value: readonly DeclaredAccount[] }
  /** The nodes that sign. A deleted node cannot report that its own issuers are gone. */
  | { readonly part: 'nodes'; readonly value: readonly string[] }
  | { readonly part: 'issuers'; readonly value: readonly LoadedIssuer[]; readonly node: string }
);

export const isSame = (one: unknown, other: unknown): boolean => sortedJson(one) === sortedJson(other);

export const issuerName = ({ issuer, node }: Pick<LoadedIssuer, 'issuer' | 'node'>): string =>
  node === undefined ? issuer : `${issuer} at QuorumNode ${node}`;

/** Kubelets update their pods' files up to a minute apart, so a report never replaces a later one. */
export function withReport(declared: Declared, report: Report): Declared {
  const { configuration } = declared;
  const times = { [report.part]: report.at, ...declared.times };
  const latest = <Value>(name: string, stored: Value, reported: Value): Value => {
    if (isSame(stored, reported) || report.at <= (declared.times[name] ?? 0)) return stored;
    times[name] = report.at;
    return reported;
  };
  if (report.part === 'accounts') {
    const accounts = latest('accounts', configuration.accounts, report.value)!;
    return { configuration: { ...configuration, accounts }, times };
  }
  if (report.part === 'policies') {
    const policies = latest('policies', configuration.policies, report.value)!;
    return { configuration: { ...configuration, policies }, times };
  }
  const stored = new Map(Object.entries(configuration.issuers));
  const reported = new Map(report.part === 'issuers' ? report.value.map((entry) => [issuerName(entry), entry]) : []);
  const issuers = [...new Map([...stored, ...reported])].flatMap(([name, entry]) => {
    const kept = isKnownTo(report, entry)
      ? latest(`issuer ${name}`, stored.get(name), reported.get(name))
      : stored.get(name);
    return kept === undefined ? [] : [[name, kept] as const];
  });
  return { configuration: { ...configuration, issuers: Object.fromEntries(issuers) }, times };
}

/** A gateway knows nothing of another node's entries, of one that its node overrides, or of keys that are yet to be read. */
function isKnownTo(
  report: Extract<Report, { part: 'issuers' | 'nodes' }>,
  { issuer, node, jwks }: LoadedIssuer,
): boolean {
  if (report.part === 'nodes') return node !== undefined && !report.value.includes(node);
  if (jwks.keys.length === 0) return false;
  return node === undefined ? !report.value.some((own) => own.issuer === issuer && own.node) : node === report.node;
}

function mapIssuers(configuration: Configuration, map: (entry: LoadedIssuer) => LoadedIssuer): Configuration {
  const entries = Object.entries(configuration.issuers).map(([name, entry]) => [name, map(entry)]);
  return { ...configuration, issuers: Object.fromEntries(entries) };
}

/** Returns the hash that administrators confirm. For fetched keys, it covers their source instead. */
export function versionOf(configuration: Configuration): string {
  const fixed = mapIssuers(configuration, (entry) => (entry.keySource ? { ...entry, jwks: { keys: [] } } : entry));
  return hash('sha256', sortedJson(fixed));
}

export const hasSameSource = (confirmed: LoadedIssuer, declared: LoadedIssuer | undefined): declared is LoadedIssuer =>
  confirmed.keySource !== undefined && isSame(confirmed.keySource, declared?.keySource);

/** Takes over the keys that confirmed providers have rotated. */
export function withRotatedKeys(confirmed: Configuration, declared: Configuration): Configuration {
  return mapIssuers(confirmed, (entry) => {
    const current = declared.issuers[issuerName(entry)];
    return hasSameSource(entry, current) ? { ...entry, jwks: current.jwks } : entry;
  });
}

export function policiesIn({ policies = '[]' }: Configuration): PolicySettings & { policies: Policy[] } {
  const parsed = JSON.parse(policies);
  return Array.isArray(parsed) ? { policies: parsed } : parsed;
}

/** Returns the configuration as gateways enforce it, with the organization's own payees if it has opted in. */
export function withOwnPayees(configuration: Configuration, own: readonly Payee[]): Configuration {
  const { selfServicePayees, payees = [] } = policiesIn(configuration);
  if (!selfServicePayees || own.length === 0) return configuration;
  return withPayees(configuration, mergePayees(payees, own).payees);
}

export function withPayees(configuration: Configuration, payees: readonly Payee[]): Configuration {
  const { policies, ...settings } = policiesIn(configuration);
  const document = canonicalPolicies(policies, { ...settings, payees: payees.length > 0 ? payees : undefined });
  return { ...configuration, policies: document };
}

export function payeesIn(configuration: Configuration, own: readonly Payee[]): MergedPayees {
  const { selfServicePayees, payees = [] } = policiesIn(configuration);
  return selfServicePayees && own.length > 0 ? mergePayees(payees, own) : { payees, conflicts: [], shared: [] };
}

/** Returns undefined, so that nothing is signed, if a newer gateway has recorded a rule that this one does not know. */
export function compiledPolicies(configuration: Configuration): PolicySnapshot | undefined {
  if (configuration.policies === undefined) return undefined;
  try {
    const { payees, ...document } = policiesIn(configuration);
    const { policies, settings } = parsePolicies(JSON.stringify({ version: 1, ...document }));
    return compilePolicies(policies, { ...settings, payees });
  } catch (error) {
    if (error instanceof PoliciesInvalidError) return undefined;
    throw error;
  }
}

/** Retiring a key, or removing its `succeeds` or `usedElsewhere`, only stops payments, and does not wait for a confirmation. */
export function hasAccount({ accounts = [] }: Configuration, account: DeclaredAccount): boolean {
  const known = accounts.find(({ name, address }) => name === account.name && address === account.address);
  if (known === undefined || (known.retired && !account.retired)) return false;
  if (account.usedElsewhere && !known.usedElsewhere) return false;
  return account.succeeds === undefined || account.succeeds === known.succeeds;
}
