import { unknown } from './control.ts';
import type { Row } from './evaluate.ts';

/**
 * Makes every verdict that rests on an observation unknown. Without pods, a control could pass for lack of anything to
 * check, or fail for the stop itself. Controls that depend only on declarations and dates keep their verdicts.
 */
export function withoutObservations(rows: readonly Row[], consortium: string): Row[] {
  const message = `Consortium ${consortium} is hibernated`;
  const verdict = unknown(message, 'Set spec.hibernate of the Consortium to false.');
  return rows.map((row) => {
    const { verdict: name, unknown: isUnknown, observedAt, relaxed } = row.verdict;
    const isDeclared = observedAt === undefined && (name === 'NotApplicable' || relaxed);
    return !isUnknown && (row.control.maxAgeSeconds === 0 || isDeclared)
      ? row
      : { ...row, verdict, causes: [{ message }] };
  });
}
