import { statSync } from 'node:fs';

/** Of a file that is not there, or that nobody named. */
export const ABSENT = 'absent';

/** Changes when a file is written again or a Secret's volume is switched to a new version. */
export function fileVersion(file: string | undefined): string {
  if (file === undefined) return ABSENT;
  try {
    const { ino, mtimeMs, size } = statSync(file);
    return `${ino} ${mtimeMs} ${size}`;
  } catch {
    return ABSENT;
  }
}
