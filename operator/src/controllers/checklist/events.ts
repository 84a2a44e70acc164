import type { ScopeVerdict } from '@quorum-operator/common/api/checklist-report.ts';
import { checklistReasons } from '../../domain/reasons/checklist.ts';
import type { EventNote } from '../../runtime/events.ts';
import { listed } from './control.ts';
import type { Turn } from './report.ts';

/**
 * Above this many verdict changes in one round, a single event summarizes them. A new network, an operator upgrade or a
 * lost host changes dozens, and the report has the details.
 */
const MOST = 10;

export interface Told {
  /** The event's object. Absent for the whole consortium. */
  readonly scope?: ScopeVerdict;
  readonly note: EventNote;
}

/**
 * Builds the events for one round's verdict changes. Failures are counted separately, so that passes do not hide them.
 */
export function eventsOf(turns: readonly Turn[]): Told[] {
  const failed = turns.filter(isFailure);
  const others = turns.filter((turn) => !isFailure(turn));
  return [failed, others].flatMap((some) => (some.length > MOST ? [together(some)] : some.map(alone)));
}

function isFailure({ scope }: Turn): boolean {
  return scope.verdict === 'Fail';
}

function alone(turn: Turn): Told {
  const { id, from, to, scope } = turn;
  const remedy = scope.remedy === undefined || !isFailure(turn) ? '' : `. ${scope.remedy}`;
  return {
    scope,
    note: noteOf(turn, `${id}${partOf(scope)}: ${scope.reason} (changed from ${from} to ${to})${remedy}`),
  };
}

function together(turns: readonly Turn[]): Told {
  const alike = Map.groupBy(turns, ({ id, from, to }) => `${id} from ${from} to ${to}`);
  const shown = [...alike].map(([what, of]) => (of.length === 1 ? what : `${what} (${of.length})`));
  const message = `${turns.length} verdicts changed: ${listed(shown, 20)}. The ChecklistReport has the objects and reasons.`;
  return { note: noteOf(turns[0]!, message) };
}

function noteOf(turn: Turn, message: string): EventNote {
  return isFailure(turn)
    ? { type: 'Warning', reason: checklistReasons.ControlFailed, message, action: 'Check' }
    : { type: 'Normal', reason: checklistReasons.ControlPassed, message, action: 'Check' };
}

/** Organizations and documents are not Kubernetes objects, so the Consortium's event names them. */
function partOf({ kind, name }: ScopeVerdict): string {
  return kind === 'Organization' || kind === 'Document' ? ` for ${kind.toLowerCase()} ${name}` : '';
}
