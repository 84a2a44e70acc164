import { readFileSync } from 'node:fs';
import { decodeSecret } from '@quorum-operator/common/formats/secret-file.ts';

/**
 * Reads a database password from a mounted Secret, without the byte order mark and line breaks that editors and `echo`
 * add. Spaces are kept.
 * @returns the empty string for an empty file
 */
export function readPasswordFile(file: string): string {
  return decodeSecret(readFileSync(file));
}
