import { relative } from 'node:path';
import { excuseFor, type Need } from './skips.ts';

export interface Tally {
  readonly passed: number;
  /** One line each. They are repeated at the end, because a long log may be cut in the middle. */
  readonly failed: string[];
  readonly skipped: { readonly name: string; readonly reason: string }[];
}

/** The part of vitest's JSON report that is read. */
export interface VitestReport {
  testResults: {
    name: string;
    status: string;
    message: string;
    assertionResults: { fullName: string; status: string; failureMessages: string[] }[];
  }[];
}

const LONGEST_REASON = 600;

/** A failure's message without its stack, on one line. */
function beginning(message = 'no reason given'): string {
  const [reason = ''] = message.split(/\n\s+at /);
  return reason.replace(/\s+/g, ' ').slice(0, LONGEST_REASON);
}

export function sum(tallies: readonly Partial<Tally>[]): Tally {
  return {
    passed: tallies.reduce((count, { passed = 0 }) => count + passed, 0),
    failed: tallies.flatMap(({ failed = [] }) => failed),
    skipped: tallies.flatMap(({ skipped = [] }) => skipped),
  };
}

/** Counts a report. A skip that no absent need excuses is a failure, and so is a file that fails outside its tests. */
export function tallyOf(report: VitestReport, absent: readonly Need[], root: string): Tally {
  return sum(
    report.testResults.flatMap(({ name, status: fileStatus, message, assertionResults }) => {
      const file = relative(root, name);
      const tests = assertionResults.map(({ fullName: title, status, failureMessages }): Partial<Tally> => {
        const name = `${file}: ${title}`;
        if (status === 'passed') return { passed: 1 };
        if (status === 'failed') return { failed: [`${name}: ${beginning(failureMessages[0])}`] };
        const need = excuseFor({ file, title }, absent);
        if (need !== undefined) return { skipped: [{ name, reason: `missing ${need.name}` }] };
        // vitest reports the tests behind a failed hook as skipped.
        if (fileStatus === 'failed') return { skipped: [{ name, reason: 'its file failed' }] };
        return {
          failed: [`${name}: skipped, but no missing prerequisite in tools/src/test-run/needs.ts explains the skip`],
        };
      });
      const isBroken = fileStatus === 'failed' && !tests.some(({ failed }) => failed !== undefined);
      return isBroken
        ? [...tests, { failed: [`${file}: ${beginning(message || 'a hook failed, see above')}`] }]
        : tests;
    }),
  );
}
