import type { ChangeView } from '../contracts/changes.ts';

export interface LineGroup {
  readonly title: string;
  readonly isWarning: boolean;
  readonly lines: readonly string[];
  /** The lines that are shown until the group is opened. No warning is left out, because harmless ones could then hide it. */
  readonly firstLines: readonly string[];
}

const SHORT_GROUP = 10;

/** Divides a change's description as the page and the plugin show it. */
export function groupsOf({
  description,
  warnings,
  groups,
}: Pick<ChangeView, 'description' | 'warnings' | 'groups'>): LineGroup[] {
  const lines = description.map((line, at) => warnings[at]?.message ?? line);
  let start = 0;
  return groups.map(({ title, count }) => {
    const own = lines.slice(start, start + count);
    const isWarning = start < warnings.length;
    start += count;
    return { title, isWarning, lines: own, firstLines: isWarning ? own : own.slice(0, SHORT_GROUP) };
  });
}
