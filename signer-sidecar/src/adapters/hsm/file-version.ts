import { statSync } from 'node:fs';

export const ABSENT = 'absent';

/** Returns a value that changes when the file is rewritten or its Secret volume is updated. */
export function fileVersion(file: string | undefined): string {
  if (file === undefined) return ABSENT;
  try {
    const { ino, mtimeMs, size } = statSync(file);
    return `${ino} ${mtimeMs} ${size}`;
  } catch {
    return ABSENT;
  }
}
