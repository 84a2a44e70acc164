import type { ChecklistStatus } from '@quorum-operator/common/api/checklist-report.ts';
import type { ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import { checklistReasons, SECURE } from '../../domain/reasons/checklist.ts';
import { setCondition } from '../../runtime/conditions.ts';
import { listed } from './control.ts';

export type StatusWithChecklist = NonNullable<ResourceWithStatus['status']> & { readonly checklist: ChecklistStatus };

const MAX_NAMES = 6;
const MAX_MESSAGES = 3;

/** Adds the checklist and condition Secure. Undefined until the object's own controller has written a status. */
export function withChecklist(
  object: ResourceWithStatus,
  checklist: ChecklistStatus,
  now: Date,
): StatusWithChecklist | undefined {
  const observed = object.status?.observedGeneration;
  if (observed === undefined || observed < 0) return undefined;
  const { failing, passing, attested, unknown = 0, relaxed = 0 } = checklist;
  const isOnlyUnknown = unknown > 0 && failing === unknown + relaxed;
  const failure = isOnlyUnknown ? checklistReasons.ControlsUnknown : checklistReasons.ControlsFail;
  const conditions = setCondition(
    object.status?.conditions,
    {
      type: SECURE,
      status: failing === 0 ? 'True' : 'False',
      reason: failing === 0 ? checklistReasons.ControlsPass : failure,
      message:
        failing === 0
          ? `No checklist control fails: ${passing} ${passing === 1 ? 'passes' : 'pass'} and ${attested} ${attested === 1 ? 'is' : 'are'} attested.`
          : `${describeFailures(checklist)} For details, run kubectl quorum checklist.`,
      observedGeneration: object.metadata.generation ?? 0,
    },
    now,
  );
  return { ...object.status, checklist, conditions };
}

function describeFailures({ failing, unknown = 0, relaxed = 0, failingIds, causes = [] }: ChecklistStatus): string {
  const faults = failing - unknown - relaxed;
  const named = (start: number, length: number) => listed(failingIds.slice(start, start + length), MAX_NAMES);
  const unmet = `${relaxed === 1 ? '1 control is' : `${relaxed} controls are`} not met; Development does not require ${relaxed === 1 ? 'it' : 'them'}`;
  if (failing === relaxed) return `${unmet}: ${named(0, relaxed)}.`;
  const failed = `${faults === 1 ? '1 checklist control fails' : `${faults} checklist controls fail`}: ${named(0, faults)}.`;
  const messages = causes.slice(0, MAX_MESSAGES).map(({ message }) => message);
  const why = `${messages.join('; ')}${causes.length > MAX_MESSAGES ? '; and more' : ''}`;
  const hidden = `${unknown === 1 ? '1 checklist control is' : `${unknown} checklist controls are`} unknown (${named(faults, unknown)}), because ${why}.`;
  return [
    ...(faults > 0 ? [failed] : []),
    ...(unknown > 0 ? [hidden] : []),
    ...(relaxed > 0 ? [`In addition, ${unmet}.`] : []),
  ].join(' ');
}
