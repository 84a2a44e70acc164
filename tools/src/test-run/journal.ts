/** One JSON line per test file, written when the file finishes, so an interrupted run loses no result. */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';

/** State of a test that did not run because a `beforeAll` hook failed. */
export const SET_UP_FAILED = 'set-up failed';

export interface FileResult {
  /** Relative to the repository. */
  readonly file: string;
  readonly seconds: number;
  /** A failure outside the tests: in an import or a hook, or an unhandled error. */
  readonly error?: string | undefined;
  readonly tests: readonly { readonly title: string; readonly state: string; readonly error?: string | undefined }[];
}

export function appendResult(journal: string, result: FileResult): void {
  mkdirSync(dirname(journal), { recursive: true });
  // The first line break ends a line that a killed run left incomplete.
  appendFileSync(journal, `\n${JSON.stringify(result)}\n`);
}

/** Returns the latest result of each file. Incomplete lines are ignored. */
export function readResults(journal: string): Map<string, FileResult> {
  const results = new Map<string, FileResult>();
  for (const line of existsSync(journal) ? readFileSync(journal, 'utf8').split('\n') : []) {
    const result = parseJson(line) as FileResult | undefined;
    if (result !== undefined) results.set(result.file, result);
  }
  return results;
}

/** The release tier's journal for HEAD, or undefined if the tree is dirty or not a Git repository. */
export async function journalOfCommit(checkout: string): Promise<string | undefined> {
  const git = async (...args: string[]): Promise<string | undefined> =>
    (await run('git', args, { cwd: checkout }).catch(() => undefined))?.stdout.trim();
  const commit = await git('rev-parse', 'HEAD');
  if (commit === undefined || (await git('status', '--porcelain')) !== '') return undefined;
  return join(cacheDirectory(), 'test-release', `${commit}.ndjson`);
}
