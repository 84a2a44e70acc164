import type { ChecklistCause, ChecklistStatus } from '@quorum-operator/common/api/checklist-report.ts';
import type { ResultCounts } from '@quorum-operator/common/api/checklist-results.ts';
import { count, listed, oneLine } from '../base/table.ts';

export const RESULT_LABELS = {
  Fail: 'FAIL',
  Unknown: 'unknown',
  NotRequired: 'not required',
  Attested: 'attested',
  Pass: 'pass',
  NotApplicable: 'n/a',
} as const;

/** Formats counts, such as "31 controls pass, 0 fail, 24 are not required in Development". */
export function renderCounts({ Pass, Fail, Unknown, NotRequired, Attested, NotApplicable }: ResultCounts): string {
  return [
    count(Pass, 'control passes', 'controls pass'),
    count(Fail, 'fails', 'fail'),
    ...(Unknown > 0 ? [count(Unknown, 'is unknown', 'are unknown')] : []),
    ...(Attested > 0 ? [count(Attested, 'is attested', 'are attested')] : []),
    ...(NotApplicable > 0 ? [count(NotApplicable, 'does not apply', 'do not apply')] : []),
    ...(NotRequired > 0 ? [`${count(NotRequired, 'is', 'are')} not required in Development`] : []),
  ].join(', ');
}

/** `failing` includes the unknown and relaxed controls. */
export function countsOfStatus(status: ChecklistStatus): ResultCounts {
  const { passing, failing, unknown = 0, relaxed = 0, attested, notApplicable } = status;
  return {
    Fail: failing - unknown - relaxed,
    Unknown: unknown,
    NotRequired: relaxed,
    Attested: attested,
    Pass: passing,
    NotApplicable: notApplicable,
  };
}

/** One line per cause, up to `limit`. A last line counts the rest. */
export function renderCauses(causes: readonly ChecklistCause[], limit = causes.length): string[] {
  const lines = causes.map(({ message, controls }) =>
    oneLine(
      `${count(controls.length, 'control')} cannot be checked, because ${message}. Hidden: ${listed(controls, 3)}.`,
    ),
  );
  return lines.length > limit
    ? [...lines.slice(0, limit), `${count(lines.length - limit, 'more cause')} in -o wide.`]
    : lines;
}
