import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { stringify } from 'yaml';
import type { ManifestFile } from './manifests.ts';

/** The checksum distinguishes the files of an earlier run from those that the user wrote or edited. */
const header = (body: string): string => `# Written by kubectl quorum import plan. Checksum: ${sha256Hex(body)}\n`;

function render({ objects }: ManifestFile): string {
  // kubectl reads YAML 1.1, where a name such as "no" must be quoted.
  const options = { compat: 'yaml-1.1', lineWidth: 0, aliasDuplicateObjects: false } as const;
  const body = objects.map((object) => `---\n${stringify(object, options)}`).join('');
  return header(body) + body;
}

/**
 * Writes the manifests, replacing the unedited files of an earlier run.
 * @throws Error, before anything is changed, when another file is named like a manifest
 */
export async function writeManifests(directory: string, files: readonly ManifestFile[]): Promise<void> {
  await mkdir(directory, { recursive: true });
  const earlier: string[] = [];
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    if (!/^\d{2,}-.*\.yaml$/.test(entry.name)) continue;
    const path = join(directory, entry.name);
    const text = entry.isFile() ? await readFile(path, 'utf8') : '';
    if (!text.startsWith(header(text.slice(text.indexOf('\n') + 1))))
      throw new Error(`${path} was edited or not written by this command; move it, or choose another --out`);
    earlier.push(path);
  }
  for (const path of earlier) await rm(path);
  for (const file of files) await writeFile(join(directory, file.name), render(file), { flag: 'wx' });
}
