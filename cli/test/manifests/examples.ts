import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import type { ManifestFile } from '../../src/manifests/files.ts';

/** Reads the files below examples/ that match a pattern. */
export function examples(pattern: string): ManifestFile[] {
  const cwd = join(repository, 'examples');
  const names = globSync(pattern, { cwd }).sort();
  if (names.length === 0) throw new Error(`no example matches ${pattern}`);
  return names.map((name) => ({ name, text: readFileSync(join(cwd, name), 'utf8') }));
}
