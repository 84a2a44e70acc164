import { isDeepStrictEqual } from 'node:util';
import { isMapping } from '../manifests/problem.ts';

/** Lists the paths at which two values differ. Lists whose entries have a `name` are compared by name. */
export function differingPaths(before: unknown, after: unknown, path: readonly string[] = []): string[][] {
  const [one, other] = [byName(before), byName(after)];
  if (!isMapping(one) || !isMapping(other)) return isDeepStrictEqual(before, after) ? [] : [[...path]];
  const keys = Object.keys({ ...one, ...other });
  const found = keys.flatMap((key) => differingPaths(one[key], other[key], [...path, key]));
  const isReordered = Array.isArray(before) && Object.keys(one).join() !== Object.keys(other).join();
  return found.length === 0 && isReordered ? [[...path]] : found;
}

function byName(value: unknown): unknown {
  if (!Array.isArray(value) || !value.every((item) => typeof item?.name === 'string')) return value;
  const entries = new Map(value.map((item) => [`[${item.name}]`, item]));
  return entries.size === value.length ? Object.fromEntries(entries) : value;
}

export function pathText(path: readonly string[]): string {
  return path.join('.').replaceAll('.[', '[');
}
