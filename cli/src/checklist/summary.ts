import { count } from '../table.ts';
import type { ChecklistView } from './view.ts';

/** Controls by result. `relaxed` controls are not met, but environment Development does not require them; they are not in `faults`. */
export interface Counts {
  readonly passing: number;
  readonly faults: number;
  readonly relaxed: number;
  readonly attested: number;
  readonly notApplicable: number;
}

/** Formats counts, such as "31 controls pass, 0 fail, 24 are not required in Development". */
export function renderCounts({ passing, faults, relaxed, attested, notApplicable }: Counts): string {
  return [
    count(passing, 'control passes', 'controls pass'),
    count(faults, 'fails', 'fail'),
    ...(attested > 0 ? [count(attested, 'is attested', 'are attested')] : []),
    ...(notApplicable > 0 ? [count(notApplicable, 'does not apply', 'do not apply')] : []),
    ...(relaxed > 0 ? [`${count(relaxed, 'is', 'are')} not required in Development`] : []),
  ].join(', ');
}

/** Counts the controls of the whole report, regardless of the selection. */
export function countsOf({ summary, relaxed }: ChecklistView): Counts {
  const { Pass: passing, Fail, Attested: attested, NotApplicable: notApplicable } = summary;
  return { passing, faults: Fail - relaxed, relaxed, attested, notApplicable };
}
