import { readdir, readFile, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { decodeText } from '@quorum-operator/common/base/decode-text.ts';

export interface ManifestFile {
  readonly name: string;
  readonly text: string;
}

/** Files that mark a folder whose other files are patches or templates, and the command that renders it. */
const RENDERERS: ReadonlyMap<string, string> = new Map([
  ['kustomization.yaml', 'kubectl kustomize'],
  ['kustomization.yml', 'kubectl kustomize'],
  ['Kustomization', 'kubectl kustomize'],
  ['Chart.yaml', 'helm template'],
]);

/**
 * Reads files, folders with their subfolders, and `-` for standard input. A file that two paths lead to is read once.
 * @throws Error if a path cannot be read, standard input is empty, or a folder must be rendered first
 */
export async function readFiles(paths: readonly string[]): Promise<ManifestFile[]> {
  const files = new Map<string, ManifestFile>();
  for (const path of new Set(paths)) {
    if (path === '-') {
      const text = decodeText(await buffer(process.stdin));
      if (text.trim() === '') throw new Error('standard input is empty. Check the command that prints the manifests');
      files.set(path, { name: '<stdin>', text });
      continue;
    }
    for (const name of await filesAt(path)) files.set(resolve(name), { name, text: decodeText(await readFile(name)) });
  }
  return [...files.values()];
}

async function filesAt(path: string): Promise<string[]> {
  const found = await stat(path).catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'ENOENT' ? new Error(`${path} does not exist. Give -f a file, a folder or -`) : error;
  });
  if (!found.isDirectory()) return [path];
  const entries = (await readdir(path, { withFileTypes: true })).sort((a, b) => (a.name < b.name ? -1 : 1));
  const files: string[] = [];
  for (const entry of entries.filter(({ name }) => !name.startsWith('.'))) {
    const renderer = RENDERERS.get(entry.name);
    if (renderer) {
      throw new Error(
        `${path} has a ${entry.name}, so its files are not what is applied. Pipe the output of "${renderer} ${path}" to -f -`,
      );
    }
    if (entry.isDirectory() || /\.(ya?ml|json)$/i.test(entry.name))
      files.push(...(await filesAt(join(path, entry.name))));
  }
  return files;
}
