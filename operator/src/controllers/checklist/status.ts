import type { ChecklistStatus } from '@quorum-operator/common/api/checklist-report.ts';
import type { Condition, KubeObject } from '@quorum-operator/common/kube/types.ts';
import { checklistReasons } from '../../domain/reasons/checklist.ts';
import { setCondition } from '../../runtime/conditions.ts';

/** Condition of the four kinds: no control fails. */
export const SECURE = 'Secure';

/** How many failing controls a message names. */
const NAMED = 6;

/**
 * A status with the checklist in it; all else stays.
 * @returns undefined for an object that the operator has not looked at yet, whose status is not begun here
 */
export function withChecklist(object: KubeObject, checklist: ChecklistStatus, now: Date): object | undefined {
  const observed = object.status?.observedGeneration as number | undefined;
  if (observed === undefined || observed < 0) return undefined;
  const { failing, passing, attested } = checklist;
  const conditions = setCondition(
    object.status?.conditions as Condition[] | undefined,
    {
      type: SECURE,
      status: failing === 0 ? 'True' : 'False',
      reason: failing === 0 ? checklistReasons.ControlsPass : checklistReasons.ControlsFail,
      message:
        failing === 0
          ? `No control of the checklist fails: ${passing} pass, ${attested} are attested.`
          : `${whatFails(checklist)} The ChecklistReport of the Consortium says why.`,
      observedGeneration: object.metadata.generation ?? 0,
    },
    now,
  );
  return { ...object.status, checklist, conditions };
}

/** Faults by name, and apart from them what environment Development lets go. */
function whatFails({ failing, relaxed = 0, failingIds }: ChecklistStatus): string {
  const faults = failing - relaxed;
  const controls = (count: number) => (count === 1 ? '1 control' : `${count} controls`);
  const told = (count: number, ids: readonly string[], why: string) => {
    const more = count > NAMED ? ` and ${count - NAMED} more` : '';
    return `${controls(count)} of the checklist ${count === 1 ? 'fails' : 'fail'}${why}: ${ids.slice(0, NAMED).join(', ')}${more}.`;
  };
  const lets = 'only for want of what environment Development lets go';
  if (faults === 0) return told(relaxed, failingIds, ` ${lets}`);
  const others = relaxed === 0 ? '' : ` ${controls(relaxed)} more ${relaxed === 1 ? 'fails' : 'fail'} ${lets}.`;
  return `${told(faults, failingIds.slice(0, faults), '')}${others}`;
}
