import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { expect, it } from 'vitest';
import { CONTROLS } from './controls/index.ts';

/** Rows of the table of controls: id, what it asks, enforced by, kinds, age limit. */
const rows = readFileSync(join(repository, 'docs/checklist.md'), 'utf8')
  .split('\n')
  .filter((line) => /^\| [a-z]+\.[-a-z]+ \|/.test(line))
  .map((line) =>
    line
      .slice(1, -1)
      .split(/(?<!\\)\|/)
      .map((cell) => cell.trim().replaceAll('\\|', '|')),
  );

it('the page and the code have the same controls, in the same order', () => {
  expect(CONTROLS).toHaveLength(55);
  expect(rows.map(([id]) => id)).toEqual(CONTROLS.map(({ id }) => id));
});

it('the page says of each what the code does', () => {
  const told = CONTROLS.map(({ id, sentence, enforcedBy, verify, maxAgeSeconds }) => [
    id,
    sentence,
    enforcedBy,
    Object.keys(verify).join(', '),
    maxAgeSeconds === 0 ? '–' : String(maxAgeSeconds),
  ]);
  expect(rows).toEqual(told);
});
