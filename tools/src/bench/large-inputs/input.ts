import { hash } from 'node:crypto';

export interface LargeInput {
  readonly name: string;
  /** As in the OpenAPI document, or `/` for JSON-RPC. The method is POST. */
  readonly route: string;
  /** Builds the body, which is too large to keep. */
  body(): object;
  /** The reason of the refusal, or `answered`. Absent if any clear response is right. */
  readonly expected?: string | undefined;
}

/** The user may pay the token, call and create contracts, sign messages and propose payees. */
export interface InputContext {
  readonly account: string;
  readonly token: string;
}

/** Leaves room for other fields under the default `maxBodyBytes`. */
export const BODY_BYTES = 5_000_000;
/** Nearly the most JSON values that a body may have. */
export const BODY_VALUES = 170_000;

/** Quotation marks and brackets, a letter that Unicode normalization makes 18, and marks that it must sort. */
export const FILLERS: readonly string[] = ['a', '1', ' ', '"', '(', '\u0000', '😀', '\ufdfa', '\u0301\u0316'];

/** Repeats `unit` until it has about this many bytes in JSON. */
export const filled = (unit: string, bytes: number): string =>
  unit.repeat(bytes / (Buffer.byteLength(JSON.stringify(unit)) - 2));

export const times = <T>(count: number, item: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => item(at));

export const nested = <T>(depth: number, inner: T, wrap: (inner: T) => T): T =>
  depth === 0 ? inner : nested(depth - 1, wrap(inner), wrap);

export const addressOf = (index: number): string => `0x${hash('sha1', String(index))}`;

/** Returns the items in an order that depends only on `seed`. */
export function shuffled<T>(items: readonly T[], seed: string): T[] {
  const ranked = items.map((item, at) => ({ item, rank: hash('sha1', `${seed} ${at}`) }));
  return ranked.sort((one, other) => (one.rank < other.rank ? -1 : 1)).map(({ item }) => item);
}
