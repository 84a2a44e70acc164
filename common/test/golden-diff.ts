import { structuredPatch } from 'diff';

/**
 * The golden text of a variant: only what it changes in the base text, as a unified diff. Line numbers are left out, so
 * that a change to the base does not touch every variant.
 */
export function goldenDiff(base: string, variant: string): string {
  const { hunks } = structuredPatch('', '', base, variant, '', '', { context: 1 });
  return hunks.map(({ lines }) => `@@\n${lines.join('\n')}\n`).join('');
}
