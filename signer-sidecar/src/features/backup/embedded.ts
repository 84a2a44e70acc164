/**
 * Restore test of Tessera's embedded database. This module unpacks the database and evaluates the result. In between,
 * H2 from Tessera's own image reads every row with the password from the backup.
 */
import {
  createReadStream,
  createWriteStream,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { bytes, readArchive, TESSERA_FILE } from '@quorum-operator/common/formats/backup/archive.ts';
import { BackupError, outOfMemory } from '@quorum-operator/common/formats/backup/failure.ts';
import type { Manifest } from '@quorum-operator/common/formats/backup/manifest.ts';
import { restoreTestFiles } from '@quorum-operator/common/formats/backup/restore-test-files.ts';
import { linesOf } from './lines.ts';

/** H2's output: the whole database as SQL. */
const ROWS = 'rows.sql.gz';
/** H2's error for a database that it cannot open or read. Any other failure means that the test did not run. */
const REFUSED = /org\.h2\.jdbc\.Jdbc\w*Exception: .*/;
const DISK_FULL = /No space left on device/;

const damaged = (tessera: string, why: string) =>
  new BackupError('RestoreFailed', `the embedded database of ${tessera} cannot be restored: ${why}`);

/**
 * Unpacks the databases of these Tesseras from the stored archive, each into a folder with its name.
 * @param directory must be memory-backed, because it receives decrypted data
 * @throws BackupError RestoreFailed when a database or its password is not in the archive
 */
export async function unpackDatabases(
  archive: AsyncIterable<Uint8Array>,
  tesseras: readonly string[],
  identities: readonly string[],
  directory: string,
  expected?: Manifest['archive'],
): Promise<void> {
  const unpacked = new Set<string>();
  const passwords = new Map<string, string>();
  await readArchive(
    archive,
    identities,
    async ({ path, body }) => {
      const [, owner] = /^objects\/Secret-(.+)-database\.json$/.exec(path) ?? [];
      if (owner !== undefined && tesseras.includes(owner)) {
        const { data } = JSON.parse((await bytes(body)).toString('utf8')) as { data?: { password?: string } };
        passwords.set(owner, Buffer.from(data?.password ?? '', 'base64').toString('utf8'));
      }
      const [, tessera, file] = TESSERA_FILE.exec(path) ?? [];
      if (tessera === undefined || !tesseras.includes(tessera)) return;
      mkdirSync(join(directory, tessera), { recursive: true });
      await pipeline(body, createWriteStream(join(directory, tessera, file!))).catch((error: NodeJS.ErrnoException) => {
        throw error.code === 'ENOSPC' ? outOfMemory(path) : error;
      });
      unpacked.add(tessera);
    },
    expected,
  ).catch((error: Error) => {
    if (error instanceof BackupError) throw error;
    throw new BackupError('RestoreFailed', `the backup cannot be restored: ${error.message}`, { cause: error });
  });
  for (const tessera of tesseras) {
    const password = passwords.get(tessera);
    if (!unpacked.has(tessera)) throw damaged(tessera, 'it is missing from the archive');
    if (!password) throw damaged(tessera, `its password Secret ${tessera}-database is missing from the archive`);
    const folder = join(directory, tessera);
    writeFileSync(join(folder, restoreTestFiles.arguments), readerArguments(folder, password), { mode: 0o600 });
  }
}

/** Builds a Java argument file for H2's Script tool, which exports a database as SQL. */
function readerArguments(folder: string, password: string): string {
  const url = `jdbc:h2:${folder}/tessera;MODE=Oracle`;
  const login = ['-url', url, '-user', 'sa', '-password', password];
  const output = ['-script', join(folder, ROWS), '-options', 'SIMPLE', 'COMPRESSION', 'GZIP'];
  const quoted = (text: string) => `"${text.replaceAll(/[\\"]/g, '\\$&')}"`;
  return `${['org.h2.tools.Script', ...login, ...output].map(quoted).join('\n')}\n`;
}

/**
 * Evaluates H2's export of a Tessera database, then deletes the folder to free memory for the next test.
 * @returns the number of rows read
 * @throws BackupError RestoreFailed with H2's message, or BackupFailed if H2 could not run
 */
export async function evaluateDatabase(directory: string, tessera: string): Promise<number> {
  const folder = join(directory, tessera);
  const read = (name: string) =>
    existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8').trim() : '';
  try {
    const log = read(restoreTestFiles.log);
    if (DISK_FULL.test(log)) throw outOfMemory(`the embedded database of ${tessera}`);
    const [refused] = REFUSED.exec(log) ?? [];
    if (refused) throw damaged(tessera, refused.slice(0, 600));
    if (read(restoreTestFiles.exit) !== '0')
      throw new BackupError(
        'BackupFailed',
        `the restore test of the embedded database of ${tessera} could not run. The Tessera image must contain Java and H2. Output: ${log.slice(-600) || 'none'}`,
      );
    return await countRows(tessera, join(folder, ROWS));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Counts the exported rows and compares them with each table's reported count. Tessera creates its tables at its first
 * start, so a database without tables is damaged.
 */
async function countRows(tessera: string, file: string): Promise<number> {
  let [tables, reported, rows] = [0, 0, 0];
  for await (const line of linesOf(createReadStream(file).pipe(createGunzip()))) {
    const [, count] = /^-- (\d+) \+\/- SELECT COUNT\(\*\) FROM /.exec(line) ?? [];
    if (count !== undefined) {
      tables += 1;
      reported += Number(count);
    }
    // The script keeps large values in a helper table.
    if (line.startsWith('INSERT INTO ') && !line.startsWith('INSERT INTO SYSTEM_LOB_STREAM')) rows += 1;
  }
  if (tables === 0) throw damaged(tessera, 'it contains no tables');
  if (rows !== reported) throw damaged(tessera, `its tables report ${reported} rows, but ${rows} can be read`);
  return rows;
}
