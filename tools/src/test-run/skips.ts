import type { Project } from './projects.ts';

/** A prerequisite of some tests. Its absence is the only accepted reason for a skip. */
export interface Need {
  /** Description and, if not obvious, how to get it. */
  readonly name: string;
  readonly present: () => boolean | Promise<boolean>;
  /** The Debian package that provides it. A run as root installs it. */
  readonly apt?: string;
  /** Set for a large package that no test of the quick tier uses. `npm test` neither installs nor reports it. */
  readonly notQuick?: true;
  /** Tests whose full name matches may skip themselves. */
  readonly titles?: RegExp;
  /** Tests in these files or folders may skip themselves. */
  readonly files?: readonly string[];
  /** Projects and files that are not started, so nothing is built for them. */
  readonly blocks?: readonly string[];
}

export interface Skip {
  /** Relative to the repository. */
  readonly file: string;
  readonly title: string;
}

/** Returns the first missing prerequisite that excuses a skipped test. A skip without one fails the run. */
export function excuseFor({ file, title }: Skip, absent: readonly Need[]): Need | undefined {
  return absent.find(({ titles, files }) => titles?.test(title) || files?.some((path) => file.startsWith(path)));
}

export function blockerOf(project: Project, file: string, absent: readonly Need[]): Need | undefined {
  return absent.find(({ blocks }) => blocks?.includes(project) || blocks?.includes(file));
}
