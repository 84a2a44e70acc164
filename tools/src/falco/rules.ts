import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { CHART } from '../chart/helm.ts';

export type Entry =
  | { required_engine_version: string }
  | { macro: string; condition: string }
  | { list: string; items: (string | number)[] }
  | { rule: string; desc: string; condition: string; output: string; priority: string; tags: string[] };

export const RULES_FILE = join(CHART, 'files', 'falco', 'quorum-rules.yaml');

export function readRules(): Entry[] {
  return parse(readFileSync(RULES_FILE, 'utf8')) as Entry[];
}

/** Expands the macros and lists in a condition, as Falco does before compiling it. */
export function expanded(condition: string, entries: readonly Entry[]): string {
  const macros = new Map(
    entries.flatMap((entry) => ('macro' in entry ? [[entry.macro, entry.condition] as const] : [])),
  );
  const lists = new Map(entries.flatMap((entry) => ('list' in entry ? [[entry.list, entry.items] as const] : [])));
  let text = condition.trim();
  for (let depth = 0; depth < 10; depth += 1) {
    const next = text.replace(/"[^"]*"|'[^']*'|\bquorum_\w+/g, (word) => {
      const items = lists.get(word);
      if (items !== undefined) return items.map((item) => (/^\w+$/.test(String(item)) ? item : `"${item}"`)).join(', ');
      return macros.get(word)?.trim() ?? word;
    });
    if (next === text) return text.replace(/\s+/g, ' ');
    text = next;
  }
  throw new Error(`macros of ${condition} lead in a circle`);
}
