import { readFileSync } from 'node:fs';
import { decodeSecret } from '@quorum-operator/common/formats/secret-file.ts';

/** Strips the byte order mark and line breaks that editors and `echo` add. Spaces are kept. */
export function readPasswordFile(file: string): string {
  return decodeSecret(readFileSync(file));
}
