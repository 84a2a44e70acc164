/** policies.json, which the operator writes to ConfigMap `<signer>-policies` and signing gateways read. */
import { hash } from 'node:crypto';
import { z } from 'zod';
import { type Policy, policies } from '../api/policies.ts';
import { canonicalJson } from '../base/canonical-json.ts';

export const POLICIES_FILE = 'policies.json';

/** A separate file, because older gateways refuse new fields in policies.json. */
export const ACCOUNTS_FILE = 'accounts.json';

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

const documentSchema = z.strictObject({ version: z.literal(1), policies });

/** Hex SHA-256 of the policies' canonical JSON. The operator and the gateways compute the same value. */
export function policiesHash(list: readonly Policy[]): string {
  return hash('sha256', canonicalJson(list), 'hex');
}

export function policiesDocument(list: readonly Policy[]): string {
  return `${canonicalJson({ version: 1, policies: list })}\n`;
}

export class PoliciesInvalidError extends Error {
  override name = 'PoliciesInvalidError';
}

/** @throws PoliciesInvalidError */
export function parsePolicies(text: string): Policy[] {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new PoliciesInvalidError(`${POLICIES_FILE} is not JSON`);
  }
  const parsed = documentSchema.safeParse(value);
  if (parsed.success) return parsed.data.policies;
  const faults = parsed.error.issues.map(({ path, message }) => `${path.join('.') || '(top level)'}: ${message}`);
  throw new PoliciesInvalidError(`${POLICIES_FILE} is not valid: ${faults.join('; ').slice(0, 900)}`);
}
