/** policies.json: what the operator writes into ConfigMap `<signer>-policies` and the signing sidecars read. */
import { hash } from 'node:crypto';
import { z } from 'zod';
import { type Policy, policies } from '../api/policies.ts';
import { canonicalJson } from '../base/canonical-json.ts';

export const POLICIES_FILE = 'policies.json';

/** Beside policies.json, whose schema older gateways do not let grow. */
export const ACCOUNTS_FILE = 'accounts.json';

const accountsSchema = z.object({ active: z.array(z.string()), retired: z.array(z.string()) });

/** Names in `spec.keys` of the generation that the policies are from. */
export type DeclaredAccounts = z.output<typeof accountsSchema>;

/** Content of accounts.json. */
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

/** SHA-256 of the canonical JSON of policies, hex: the same at operator and doors. */
export function policiesHash(list: readonly Policy[]): string {
  return hash('sha256', canonicalJson(list), 'hex');
}

/** Content of policies.json. */
export function policiesDocument(list: readonly Policy[]): string {
  return `${canonicalJson({ version: 1, policies: list })}\n`;
}

/** policies.json cannot be used. The message says where and why. */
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
