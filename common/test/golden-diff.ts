import { structuredPatch } from 'diff';

/**
 * Renders a variant's golden text as a unified diff against the base. Line numbers are omitted, so that a change to the
 * base does not touch every variant.
 */
export function goldenDiff(base: string, variant: string): string {
  const { hunks } = structuredPatch('', '', base, variant, '', '', { context: 1 });
  return hunks.map(({ lines }) => `@@\n${lines.join('\n')}\n`).join('');
}
