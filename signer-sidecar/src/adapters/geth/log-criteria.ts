/** Reads log criteria as GoQuorum does (FilterCriteria in eth/filters/api.go), once read-params.ts has replaced `pending`. */

export type BlockTag = number | 'latest';

export interface LogCriteria {
  readonly from: BlockTag;
  readonly to: BlockTag;
  /** Lower case. An empty set matches every value, here and in `topics`. */
  readonly addresses: ReadonlySet<string>;
  readonly topics: readonly ReadonlySet<string>[];
}

export interface Log {
  readonly address: string;
  readonly topics: readonly string[];
  readonly blockNumber: string;
}

/** Go matches field names under Unicode case folding, in which the long s equals "s". */
const folded = (name: string): string => name.toLowerCase().replaceAll('ſ', 's');

/**
 * Returns every value of a field, because one object can spell it in several ways. geth uses the last value.
 * @param name lower case
 */
export function fieldOf(object: unknown, name: string): unknown[] {
  if (typeof object !== 'object' || object === null) return [];
  return Object.entries(object).flatMap(([key, value]) => (folded(key) === name ? [value] : []));
}

/** @returns undefined for a value that geth refuses */
export function blockTagOf(value: unknown): BlockTag | undefined {
  if (value === undefined || value === null || value === 'latest') return 'latest';
  if (value === 'earliest') return 0;
  if (typeof value !== 'string' || !/^0x(0|[1-9a-f][0-9a-f]{0,14}|[1-7][0-9a-f]{15})$/i.test(value)) return undefined;
  return Math.min(Number(value), Number.MAX_SAFE_INTEGER);
}

function isHex(value: unknown, bytes: number): value is string {
  return typeof value === 'string' && value.length === 2 + 2 * bytes && /^0x[0-9a-f]*$/i.test(value);
}

function hexSet(values: unknown[], bytes: number): Set<string> | undefined {
  return values.every((one) => isHex(one, bytes)) ? new Set(values.map((one) => one.toLowerCase())) : undefined;
}

/** A null among the alternatives matches every topic, and geth does not read past it. */
function topicSet(value: unknown): Set<string> | undefined {
  const alternatives = [value].flat();
  const wildcard = alternatives.indexOf(null);
  return wildcard === -1 ? hexSet(alternatives, 32) : hexSet(alternatives.slice(0, wildcard), 32) && new Set();
}

/**
 * Criteria with `blockHash` have the range `latest` to `latest`.
 * @returns undefined only for criteria that geth refuses. Callers forward those, so that the error is geth's own.
 */
export function readLogCriteria(value: unknown): LogCriteria | undefined {
  if (typeof value !== 'object' || Array.isArray(value)) return undefined;
  const all = (name: string): unknown[] => fieldOf(value, name).filter((one) => one !== null && one !== undefined);
  const last = (name: string): unknown => fieldOf(value, name).at(-1) ?? undefined;
  const isWellFormed =
    [...all('fromblock'), ...all('toblock')].every((tag) => blockTagOf(tag) !== undefined) &&
    all('blockhash').every((hash) => isHex(hash, 32)) &&
    all('topics').every(Array.isArray) &&
    (last('blockhash') === undefined || (last('fromblock') ?? last('toblock')) === undefined);
  if (!isWellFormed) return undefined;
  const addresses = hexSet([last('address') ?? []].flat(), 20);
  const positions = (last('topics') ?? []) as unknown[];
  if (addresses === undefined || !positions.every(topicSet)) return undefined;
  const topics = positions.slice(0, MAX_TOPICS + 1).map((position) => topicSet(position)!);
  return { from: blockTagOf(last('fromblock'))!, to: blockTagOf(last('toblock'))!, addresses, topics };
}

/** The most topics that a log can have. Criteria with more positions match no log. */
export const MAX_TOPICS = 4;

/** Follows filterLogs in eth/filters/filter.go. */
export function matchesLog({ from, to, addresses, topics }: LogCriteria, log: Log): boolean {
  if (addresses.size > 0 && !addresses.has(log.address)) return false;
  if (typeof from === 'number' && Number(log.blockNumber) < from) return false;
  if (typeof to === 'number' && Number(log.blockNumber) > to) return false;
  return topics.length <= log.topics.length && topics.every((set, at) => set.size === 0 || set.has(log.topics[at]!));
}
