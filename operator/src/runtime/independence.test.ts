import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

it('the controller runtime never mentions GoQuorum or its parts', () => {
  const words = /quorum(?!-operator\/common)|\bgeth\b|tessera|istanbul|consortium|enode|validator(?!s? of)/i;
  const files = readdirSync(import.meta.dirname).filter((file) => !file.endsWith('.test.ts'));
  const lines = files.flatMap((file) => readFileSync(join(import.meta.dirname, file), 'utf8').split('\n'));
  expect(files).toContain('informer.ts');
  expect(lines.filter((line) => words.test(line))).toEqual([]);
});
