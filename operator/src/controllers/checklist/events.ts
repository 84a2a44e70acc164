import type { ScopeVerdict } from '@quorum-operator/common/api/checklist-report.ts';
import { checklistReasons } from '../../domain/reasons/checklist.ts';
import type { EventNote } from '../../runtime/events.ts';
import { listed } from './control.ts';
import type { VerdictChange } from './report.ts';

/**
 * Above this many verdict changes in one round, a single event summarizes them. A new network, an operator upgrade or a
 * lost host changes dozens, and the report has the details.
 */
const MAX_EVENTS = 10;

export interface ChecklistEvent {
  /** The event's object. Absent for the whole consortium. */
  readonly scope?: ScopeVerdict;
  readonly note: EventNote;
}

/** Failures are counted separately, so that passes do not hide them. */
export function eventsOf(changes: readonly VerdictChange[]): ChecklistEvent[] {
  const failed = changes.filter(isFailure);
  const others = changes.filter((change) => !isFailure(change));
  return [failed, others].flatMap((some) => (some.length > MAX_EVENTS ? [summaryEvent(some)] : some.map(singleEvent)));
}

function isFailure({ scope }: VerdictChange): boolean {
  return scope.verdict === 'Fail';
}

function singleEvent(change: VerdictChange): ChecklistEvent {
  const { id, from, to, scope } = change;
  const remedy = scope.remedy === undefined || !isFailure(change) ? '' : `. ${scope.remedy}`;
  return {
    scope,
    note: noteOf(change, `${id}${partOf(scope)}: ${scope.reason} (changed from ${from} to ${to})${remedy}`),
  };
}

function summaryEvent(changes: readonly VerdictChange[]): ChecklistEvent {
  const alike = Map.groupBy(changes, ({ id, from, to }) => `${id} from ${from} to ${to}`);
  const counts = [...alike].map(([transition, of]) => (of.length === 1 ? transition : `${transition} (${of.length})`));
  const message = `${changes.length} verdicts changed: ${listed(counts, 20)}. The ChecklistReport has the objects and reasons.`;
  return { note: noteOf(changes[0]!, message) };
}

function noteOf(change: VerdictChange, message: string): EventNote {
  return isFailure(change)
    ? { type: 'Warning', reason: checklistReasons.ControlFailed, message, action: 'Check' }
    : { type: 'Normal', reason: checklistReasons.ControlPassed, message, action: 'Check' };
}

/** Organizations and documents are not Kubernetes objects, so the Consortium's event names them. */
function partOf({ kind, name }: ScopeVerdict): string {
  return kind === 'Organization' || kind === 'Document' ? ` for ${kind.toLowerCase()} ${name}` : '';
}
