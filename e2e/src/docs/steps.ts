/** Compares the output that a page shows with the output of its commands. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';

export interface Step {
  readonly command: string;
  /** The `text` block that directly follows the command, or an empty string. */
  readonly shown: string;
}

export function stepsOf(page: string): Step[] {
  const text = readFileSync(join(repository, 'docs', page), 'utf8');
  const steps = [...text.matchAll(/^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?/gms)];
  if (steps.length === 0) throw new Error(`docs/${page} has no commands`);
  return steps.map(([, command, shown = '']) => ({ command: command!, shown }));
}

/** Masks the values that differ between runs, and the alignment of columns. A page may shorten hex with an ellipsis. */
export function withoutRunValues(output: string): string {
  return output
    .replaceAll(/0x[\da-f…]{7,}/gi, '<hex>')
    .replaceAll(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}|evt_\w+/g, '<id>')
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, '<time>')
    .replaceAll(/(invoice-|block:? +|"(?:nonce|block|blockNumber|logIndex|gasUsed)": "?)\d+/gi, '$1<number>')
    .replaceAll(
      /("(?:secret|cursor|next|policyVersion|remaining|remainingText)": )"[^"]+"|("more": )(?:true|false)/g,
      '$1$2<value>',
    )
    .replaceAll(/ +/g, ' ')
    .trim();
}
