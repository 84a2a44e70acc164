import type { ChecklistStatus } from '@quorum-operator/common/api/checklist-report.ts';
import type { ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import { checklistReasons } from '../../domain/reasons/checklist.ts';
import { setCondition } from '../../runtime/conditions.ts';

export const SECURE = 'Secure';

export type StatusWithChecklist = NonNullable<ResourceWithStatus['status']> & { readonly checklist: ChecklistStatus };

const MAX_NAMES = 6;

/** Adds the checklist and condition Secure. Undefined until the object's own controller has written a status. */
export function withChecklist(
  object: ResourceWithStatus,
  checklist: ChecklistStatus,
  now: Date,
): StatusWithChecklist | undefined {
  const observed = object.status?.observedGeneration;
  if (observed === undefined || observed < 0) return undefined;
  const { failing, passing, attested } = checklist;
  const conditions = setCondition(
    object.status?.conditions,
    {
      type: SECURE,
      status: failing === 0 ? 'True' : 'False',
      reason: failing === 0 ? checklistReasons.ControlsPass : checklistReasons.ControlsFail,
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

function describeFailures({ failing, relaxed = 0, failingIds }: ChecklistStatus): string {
  const faults = failing - relaxed;
  const named = (ids: readonly string[]) =>
    `${ids.slice(0, MAX_NAMES).join(', ')}${ids.length > MAX_NAMES ? ` and ${ids.length - MAX_NAMES} more` : ''}`;
  const failed = `${faults === 1 ? '1 checklist control fails' : `${faults} checklist controls fail`}: ${named(failingIds.slice(0, faults))}.`;
  const unmet = `${relaxed === 1 ? '1 control is' : `${relaxed} controls are`} not met; Development does not require ${relaxed === 1 ? 'it' : 'them'}`;
  if (faults === 0) return `${unmet}: ${named(failingIds)}.`;
  return relaxed === 0 ? failed : `${failed} In addition, ${unmet}.`;
}
