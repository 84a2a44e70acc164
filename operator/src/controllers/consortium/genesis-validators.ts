import { parseJson } from '@quorum-operator/common/base/json.ts';

/** Key of ConfigMap `<consortium>-genesis` that records the validators declared when the genesis was created. */
export const GENESIS_VALIDATORS_KEY = 'validators.json';

/**
 * Addresses of the validators of block 0, by `organization/node`. The genesis has only addresses, which cannot
 * distinguish a validator with a lost key from one declared later.
 */
export type GenesisValidators = Readonly<Record<string, string>>;

export function validatorName({
  organization,
  node,
}: {
  readonly organization: string;
  readonly node: string;
}): string {
  return `${organization}/${node}`;
}

export function renderGenesisValidators(validators: GenesisValidators | undefined): string | undefined {
  if (!validators) return undefined;
  return JSON.stringify(Object.fromEntries(Object.entries(validators).sort(([a], [b]) => (a < b ? -1 : 1))));
}

/** Returns undefined if `validators.json` is malformed or absent. A stored or restored genesis can lack it. */
export function parseGenesisValidators(text: unknown): GenesisValidators | undefined {
  if (typeof text !== 'string') return undefined;
  const value = parseJson(text);
  const valid =
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    Object.values(value).every((address) => typeof address === 'string' && /^0x[0-9a-f]{40}$/.test(address));
  return valid ? (value as GenesisValidators) : undefined;
}
