/** Errors from this module never include file contents. */

import { lstat, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import { fileError } from '../base/secrets.ts';
import { newSecret } from './start.ts';

export async function readOrCreateSecret(file: string): Promise<string> {
  const fail = fileError('--secret-file', file);
  await writeFile(file, `${newSecret()}\n`, { flag: 'wx', mode: 0o600 }).catch(
    (error) => error.code === 'EEXIST' || fail(error),
  );
  const secret = decodeTrimmed(await readFile(file).catch(fail));
  if (/^[\w-]{32,200}$/.test(secret)) return secret;
  throw new Error(
    `--secret-file ${file}: expected 32 to 200 letters, digits, - or _. Specify a new file to get a random secret.`,
  );
}

/** Writes the URL atomically, so that a waiting script never reads a partial file. */
export async function writeUrl(file: string, url: string): Promise<void> {
  const partial = `${file}.${process.pid}.tmp`;
  try {
    await writeFile(partial, `${url}\n`, { flag: 'wx', mode: 0o600 });
    await rename(partial, file);
  } catch (error) {
    await rm(partial, { force: true });
    fileError('--url-file', file)(error as Error);
  }
}

/** Removes the URL of this or an earlier run. Throws, and keeps the file, if it holds anything else. */
export async function removeUrl(file: string): Promise<void> {
  const found = await lstat(file).catch(() => undefined);
  if (found === undefined) return;
  if (!found.isFile() || !/^(http:\/\/127\.0\.0\.1:\S+)?\s*$/.test(await readFile(file, 'utf8'))) {
    throw new Error(`--url-file ${file} exists and does not contain a proxy URL. Specify a new file.`);
  }
  await rm(file, { force: true });
}
