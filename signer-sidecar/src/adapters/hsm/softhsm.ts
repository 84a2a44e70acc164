import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { HsmError } from './errors.ts';
import { unpack, unpackTo } from './tar.ts';

export function softHsmConfigFile(directory: string): string {
  return join(directory, 'softhsm2.conf');
}

/** Returns the token directory, which it also creates. */
export function writeSoftHsmConfig(directory: string): string {
  const tokens = join(directory, 'tokens');
  mkdirSync(tokens, { recursive: true, mode: 0o700 });
  const lines = [
    `directories.tokendir = ${tokens}`,
    'objectstore.backend = file',
    'log.level = ERROR',
    'slots.removable = false',
    'slots.mechanisms = ALL',
    'library.reset_on_fork = true',
  ];
  writeFileSync(softHsmConfigFile(directory), `${lines.join('\n')}\n`, { mode: 0o600 });
  return tokens;
}

/**
 * Unpacks a fresh copy of the token. This runs at every start of the HSM process, because a login rewrites the token's
 * file and a crash at that moment leaves it empty.
 *
 * The keys always come from `archiveFile`, to which the token Job adds. A PIN only wraps the token's master key, in
 * `token.object` (Token::setUserPIN in SoftHSM), so that file from a copy with another PIN opens the newer keys too.
 * @param rotated an archive of the token from after a PIN rotation
 * @throws HsmError ARCHIVE_INVALID
 */
export async function unpackSoftHsm(archiveFile: string, directory: string, rotated?: Buffer): Promise<void> {
  let archive: Buffer;
  try {
    archive = readFileSync(archiveFile);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? 'unknown error';
    throw new HsmError('ARCHIVE_INVALID', `The token archive ${archiveFile} cannot be read (${code}).`, {
      cause: error,
    });
  }
  const tokens = writeSoftHsmConfig(directory);
  for (const name of readdirSync(tokens)) rmSync(join(tokens, name), { recursive: true, force: true });
  await unpackTo(archive, tokens);
  for (const { path, content } of rotated === undefined ? [] : await unpack(rotated)) {
    const file = join(tokens, path);
    if (basename(path) === 'token.object' && existsSync(file)) writeFileSync(file, content);
  }
}
