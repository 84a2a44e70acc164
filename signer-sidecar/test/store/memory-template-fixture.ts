/**
 * Setup file: `memory://` databases start from a copy of one empty database per worker, because initdb takes seconds of CPU in
 * WebAssembly. Migrations still run in each copy, and databases on disk still run initdb.
 */
import { PGlite, type PGliteOptions } from '@electric-sql/pglite';

const create = PGlite.create.bind(PGlite);
let template: Promise<Blob> | undefined;

async function createTemplate(): Promise<Blob> {
  await using database = await create();
  return await database.dumpDataDir('none');
}

async function createFromTemplate(directory?: string, options?: PGliteOptions): Promise<PGlite> {
  if (directory !== 'memory://') return create(directory, options);
  template ??= createTemplate();
  return create(directory, { loadDataDir: await template, ...options });
}

// A worker that is not isolated runs setup files again for each test file.
if (PGlite.create.name !== createFromTemplate.name) Object.assign(PGlite, { create: createFromTemplate });
