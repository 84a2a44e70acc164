/** Key of ConfigMap `<consortium>-genesis` that tells who was declared when the genesis was made. */
export const SEATS_KEY = 'validators.json';

/**
 * The validators of block 0 by `organization/node`, with their addresses. The genesis alone names addresses, which cannot tell a validator whose
 * key is lost from one that was declared later and has none yet.
 */
export type GenesisSeats = Readonly<Record<string, string>>;

export function seatName({ organization, node }: { readonly organization: string; readonly node: string }): string {
  return `${organization}/${node}`;
}

/** Text of the key; undefined when nothing is known of the seats. */
export function renderSeats(seats: GenesisSeats | undefined): string | undefined {
  if (!seats) return undefined;
  return JSON.stringify(Object.fromEntries(Object.entries(seats).sort(([a], [b]) => (a < b ? -1 : 1))));
}

/** Reads the key. A text that is none tells nothing: the genesis of an older version, or one that was restored without. */
export function parseSeats(text: unknown): GenesisSeats | undefined {
  if (typeof text !== 'string') return undefined;
  try {
    const value: unknown = JSON.parse(text);
    const valid =
      typeof value === 'object' &&
      value !== null &&
      !Array.isArray(value) &&
      Object.values(value).every((address) => typeof address === 'string' && /^0x[0-9a-f]{40}$/.test(address));
    return valid ? (value as GenesisSeats) : undefined;
  } catch {
    return undefined;
  }
}
