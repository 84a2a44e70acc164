/** policies.json, which the operator writes to ConfigMap `<signer>-policies` and signing gateways read. */

import { hash } from 'node:crypto';
import { z } from 'zod';
import { address } from '../api/common.ts';
import { type Payee, payees } from '../api/payees.ts';
import { type Policy, policies } from '../api/policies.ts';
import { canonicalJson } from '../base/canonical-json.ts';
import { parseJson } from '../base/json.ts';
import type { PolicyDefault } from './access.ts';
import { withAddresses } from './payees.ts';

export const POLICIES_FILE = 'policies.json';

/** Holds the names in `spec.keys`, which are not part of the policies' hash. */
export const ACCOUNTS_FILE = 'accounts.json';

/** Holds `spec.geth.minGasPrice` of the Consortium, so that gateways follow a change before they restart. Absent where gas is free. */
export const MIN_GAS_PRICE_FILE = 'min-gas-price';

/** Holds `spec.statements.tokens`, which is not part of the policies' hash. Absent if the list is empty. */
export const STATEMENT_TOKENS_FILE = 'statement-tokens.json';

/**
 * Returns each address once, in lower case.
 * @throws PoliciesInvalidError
 */
export function parseStatementTokens(text: string): string[] {
  const { data: tokens } = z.array(address).safeParse(parseJson(text));
  if (tokens === undefined) throw new PoliciesInvalidError(`${STATEMENT_TOKENS_FILE} must be a JSON list of addresses`);
  return [...new Set(tokens.map((token) => token.toLowerCase()))];
}

/** Holds `spec.payees`, which is part of the policies' hash. Absent if the list is empty. */
export const PAYEES_FILE = 'payees.json';

/** @throws PoliciesInvalidError */
export function parsePayees(text: string): Payee[] {
  const { data: list } = payees.safeParse(parseJson(text));
  if (list === undefined) throw new PoliciesInvalidError(`${PAYEES_FILE} must be a JSON list of names and addresses`);
  return list;
}

const accountsSchema = z.object({ active: z.array(z.string()), retired: z.array(z.string()) });

/** Names in `spec.keys`, from the same generation as the policies. */
export type DeclaredAccounts = z.output<typeof accountsSchema>;

export function accountsDocument(keys: readonly { name: string; retired?: boolean | undefined }[]): string {
  const names = (retired: boolean) => keys.filter((key) => (key.retired ?? false) === retired).map(({ name }) => name);
  return `${canonicalJson({ active: names(false), retired: names(true) })}\n`;
}

/** @throws PoliciesInvalidError */
export function parseAccounts(text: string): DeclaredAccounts {
  try {
    return accountsSchema.parse(JSON.parse(text));
  } catch {
    throw new PoliciesInvalidError(`${ACCOUNTS_FILE} must be a JSON object with the lists active and retired`);
  }
}

/**
 * Settings that gateways load together with the policies. Defaults are left out, because stored hashes, which
 * administrators have confirmed, do not cover them.
 */
const settingsSchema = z.object({
  policyDefault: z.enum(['Allow', 'Deny']).optional(),
  recordPrivateTransfers: z.literal(true).optional(),
  recordPrivateCalls: z.literal(true).optional(),
  selfServicePayees: z.literal(true).optional(),
});

export type PolicySettings = z.output<typeof settingsSchema> & { payees?: readonly Payee[] | undefined };

const documentSchema = z.strictObject({ version: z.literal(1), policies, ...settingsSchema.shape });

export function policySettings(spec: {
  policies: readonly Policy[];
  policyDefault?: PolicyDefault | undefined;
  audit?: Partial<Record<'recordPrivateTransfers' | 'recordPrivateCalls', boolean | undefined>> | undefined;
  payees?: readonly Payee[] | undefined;
  selfServicePayees?: boolean | undefined;
}): PolicySettings {
  return {
    policyDefault: spec.policyDefault === 'Allow' && spec.policies.length === 0 ? undefined : spec.policyDefault,
    recordPrivateTransfers: spec.audit?.recordPrivateTransfers || undefined,
    recordPrivateCalls: spec.audit?.recordPrivateCalls || undefined,
    selfServicePayees: spec.selfServicePayees || undefined,
    payees: spec.payees?.length ? spec.payees : undefined,
  };
}

const hasSettings = (settings: PolicySettings): boolean => Object.values(settings).some((value) => value !== undefined);

/** The text that the hash covers: the list, or with settings an object that contains it. */
export function canonicalPolicies(list: readonly Policy[], settings: PolicySettings = {}): string {
  return canonicalJson(hasSettings(settings) ? { ...settings, policies: withAddresses(list, settings.payees) } : list);
}

/** Hex SHA-256 of the policies' canonical JSON. The operator and the gateways compute the same value. */
export function policiesHash(list: readonly Policy[], settings?: PolicySettings): string {
  return hash('sha256', canonicalPolicies(list, settings), 'hex');
}

export function policiesDocument(list: readonly Policy[], settings?: PolicySettings): string {
  return `${canonicalJson({ version: 1, policies: withAddresses(list, settings?.payees), ...settings, payees: undefined })}\n`;
}

export class PoliciesInvalidError extends Error {
  override name = 'PoliciesInvalidError';
}

/** @throws PoliciesInvalidError */
export function parsePolicies(text: string): { policies: Policy[]; settings: PolicySettings } {
  const value = parseJson(text);
  if (value === undefined) throw new PoliciesInvalidError(`${POLICIES_FILE} is not JSON`);
  const parsed = documentSchema.safeParse(value);
  if (parsed.success) return { policies: parsed.data.policies, settings: settingsSchema.parse(parsed.data) };
  const faults = parsed.error.issues.map(({ path, message }) => `${path.join('.') || '(top level)'}: ${message}`);
  throw new PoliciesInvalidError(`${POLICIES_FILE} is not valid: ${faults.join('; ').slice(0, 900)}`);
}
