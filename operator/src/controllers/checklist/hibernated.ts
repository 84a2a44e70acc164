import type { ChecklistReportContent } from '@quorum-operator/common/api/checklist-report.ts';
import { unknown } from './control.ts';
import type { Row } from './evaluate.ts';

const causeOf = (consortium: string): string => `Consortium ${consortium} is hibernated`;

/**
 * Makes every verdict that rests on an observation unknown. Without pods, a control could pass for lack of anything to
 * check, or fail for the stop itself. Controls that depend only on declarations and dates keep their verdicts.
 */
export function withoutObservations(rows: readonly Row[], consortium: string): Row[] {
  const message = causeOf(consortium);
  const verdict = unknown(message, 'Set spec.hibernate of the Consortium to false.');
  return rows.map((row) => {
    const { verdict: name, unknown: isUnknown, observedAt, relaxed } = row.verdict;
    const isDeclared = observedAt === undefined && (name === 'NotApplicable' || relaxed);
    return !isUnknown && (row.control.maxAgeSeconds === 0 || isDeclared)
      ? row
      : { ...row, verdict, causes: [{ message }] };
  });
}

/** In the first round after a hibernation, pods may not exist yet. As in a new network, that causes no warning. */
export function afterWaking(rows: Row[], consortium: string, before: ChecklistReportContent | undefined): Row[] {
  if (!before?.causes?.some(({ message }) => message === causeOf(consortium))) return rows;
  return rows.map((row) => (row.verdict.unknown ? { ...row, verdict: { ...row.verdict, pending: true } } : row));
}
