/**
 * The embedded database of a transaction manager on trial: H2 itself, out of the manager's own image, reads every row of it with the
 * password that the backup has. Before that it is unpacked here, and after it judged.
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
import { bytes, readArchive } from '@quorum-operator/common/formats/backup/archive.ts';
import { BackupError, noRoom } from '@quorum-operator/common/formats/backup/failure.ts';
import type { Manifest } from '@quorum-operator/common/formats/backup/manifest.ts';
import { trialFiles } from '@quorum-operator/common/formats/backup/trial-files.ts';
import { linesOf } from './lines.ts';

/** What H2 writes: the whole database as SQL. */
const ROWS = 'rows.sql.gz';
/** How H2 says that it cannot open or read a database; other words are of a trial that did not take place. */
const REFUSED = /org\.h2\.jdbc\.Jdbc\w*Exception: .*/;
const DISK_FULL = /No space left on device/;

const damaged = (manager: string, why: string) =>
  new BackupError('RestoreFailed', `the embedded database of ${manager} cannot be restored: ${why}`);

/**
 * Unpacks the databases of these managers out of an archive as it lies at the destination, each into a folder of its name.
 * @param directory in memory, since what is in it was decrypted
 * @throws BackupError RestoreFailed when a database or its password is not in the archive
 */
export async function unpackDatabases(
  archive: AsyncIterable<Uint8Array>,
  managers: readonly string[],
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
      const [, of] = /^objects\/Secret-(.+)-database\.json$/.exec(path) ?? [];
      if (of !== undefined && managers.includes(of)) {
        const { data } = JSON.parse((await bytes(body)).toString('utf8')) as { data?: { password?: string } };
        passwords.set(of, Buffer.from(data?.password ?? '', 'base64').toString('utf8'));
      }
      const [, manager, file] = /^databases\/tessera-([^/]+)\/([\w.]+)$/.exec(path) ?? [];
      if (manager === undefined || !managers.includes(manager)) return;
      mkdirSync(join(directory, manager), { recursive: true });
      await pipeline(body, createWriteStream(join(directory, manager, file!))).catch((error: NodeJS.ErrnoException) => {
        throw error.code === 'ENOSPC' ? noRoom(path) : error;
      });
      unpacked.add(manager);
    },
    expected,
  ).catch((error: Error) => {
    if (error instanceof BackupError) throw error;
    throw new BackupError('RestoreFailed', `the backup cannot be restored: ${error.message}`, { cause: error });
  });
  for (const manager of managers) {
    const password = passwords.get(manager);
    if (!unpacked.has(manager)) throw damaged(manager, 'it is missing from the archive');
    if (!password) throw damaged(manager, `its password Secret ${manager}-database is missing from the archive`);
    const folder = join(directory, manager);
    writeFileSync(join(folder, trialFiles.arguments), readerArguments(folder, password), { mode: 0o600 });
  }
}

/** An argument file of Java for H2's program that writes a database as SQL. */
function readerArguments(folder: string, password: string): string {
  const url = `jdbc:h2:${folder}/tessera;MODE=Oracle`;
  const login = ['-url', url, '-user', 'sa', '-password', password];
  const output = ['-script', join(folder, ROWS), '-options', 'SIMPLE', 'COMPRESSION', 'GZIP'];
  const quoted = (text: string) => `"${text.replaceAll(/[\\"]/g, '\\$&')}"`;
  return `${['org.h2.tools.Script', ...login, ...output].map(quoted).join('\n')}\n`;
}

/**
 * What H2 made of the database of a manager. All of it is removed then: its room is for the next trial.
 * @returns how many rows were read
 * @throws BackupError RestoreFailed with H2's own words; BackupFailed when it did not get to read
 */
export async function judgeDatabase(directory: string, manager: string): Promise<number> {
  const folder = join(directory, manager);
  const read = (name: string) =>
    existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8').trim() : '';
  try {
    const log = read(trialFiles.log);
    if (DISK_FULL.test(log)) throw noRoom(`the embedded database of ${manager}`);
    const [refused] = REFUSED.exec(log) ?? [];
    if (refused) throw damaged(manager, refused.slice(0, 600));
    if (read(trialFiles.exit) !== '0')
      throw new BackupError(
        'BackupFailed',
        `the restore test of the embedded database of ${manager} could not run. The Tessera image must contain Java and H2. Output: ${log.slice(-600) || 'none'}`,
      );
    return await countRows(manager, join(folder, ROWS));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Each table says how many rows it has, and all of them must have been read. Tessera makes its tables at its first start. */
async function countRows(manager: string, file: string): Promise<number> {
  let [tables, told, rows] = [0, 0, 0];
  for await (const line of linesOf(createReadStream(file).pipe(createGunzip()))) {
    const [, count] = /^-- (\d+) \+\/- SELECT COUNT\(\*\) FROM /.exec(line) ?? [];
    if (count !== undefined) {
      tables += 1;
      told += Number(count);
    }
    // long values stand in a table of the script's own
    if (line.startsWith('INSERT INTO ') && !line.startsWith('INSERT INTO SYSTEM_LOB_STREAM')) rows += 1;
  }
  if (tables === 0) throw damaged(manager, 'it contains no tables');
  if (rows !== told) throw damaged(manager, `its tables report ${told} rows, but ${rows} can be read`);
  return rows;
}
