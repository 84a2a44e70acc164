import { readFile } from 'node:fs/promises';

/**
 * Reads the key that sends when a request has no `privateFrom`. Tessera's own default is the first of a hash set (KeyManagerImpl), which after a
 * rotation may be a retired key, or a new one that not every pod has loaded.
 * @param file see SENDERS_FILE
 * @returns the public key, base64; undefined if the operator has not named one
 */
export async function readDefaultSender(file: string, tessera: string): Promise<string | undefined> {
  try {
    return (JSON.parse(await readFile(file, 'utf8')) as Record<string, string>)[tessera];
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
