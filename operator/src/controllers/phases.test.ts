import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const cwd = join(import.meta.dirname, '..');

/** Lists the lines of product code that match, each with its file. */
function linesMatching(globs: string[], pattern: RegExp): string[] {
  const files = globSync(globs, { cwd }).filter((file) => !file.endsWith('.test.ts'));
  expect(files).not.toEqual([]);
  return files.flatMap((file) =>
    readFileSync(join(cwd, file), 'utf8')
      .split('\n')
      .flatMap((line) => (pattern.test(line) ? `${file}: ${line}` : [])),
  );
}

// The compiler then checks the functions that these files call.
it('gives the gather phase only ReadDeps', () => {
  const writers = /\b(ControllerDeps|KubeClient|Applier|StatusWriter|EventRecorder|Rejections)\b/;
  expect(linesMatching(['**/gather*.ts', '**/observe.ts', '**/observe/*.ts'], writers)).toEqual([]);
});

it('gives the decide phase no dependencies, clock or asynchronous calls', () => {
  expect(linesMatching(['**/*decide*.ts'], /Deps\b|\basync\b|Date\.now|new Date\(\)/)).toEqual([]);
});
