import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { CHECKLIST_APPLIED } from '../../domain/reasons/checklist.ts';
import { getCondition } from '../../runtime/conditions.ts';
import type { EventRecorder } from '../../runtime/events.ts';
import { withRejection } from '../../runtime/rejected-status.ts';
import { type Rejection, rejectionOf } from '../../runtime/rejection.ts';
import type { StatusWithChecklist } from './status.ts';

/** Collects the writes that the API server rejected in one round: the report, a probe Job or a status. */
export class ChecklistRejections {
  #first: Rejection | undefined;

  /** @throws the error, unless it is a rejection */
  readonly record = (error: unknown): void => {
    const rejection = rejectionOf(error);
    if (!rejection) throw error;
    this.#first ??= rejection;
  };

  /** Sets or removes condition ChecklistApplied in the status. Records a Warning event when its message is new. */
  report(
    consortium: KubeObject,
    status: StatusWithChecklist,
    events: Pick<EventRecorder, 'event'>,
    now: Date,
  ): StatusWithChecklist {
    const before = status.conditions;
    const conditions = withRejection(before, CHECKLIST_APPLIED, this.#first, consortium.metadata.generation ?? 0, now);
    const condition = getCondition(conditions, CHECKLIST_APPLIED);
    if (condition && condition !== getCondition(before, CHECKLIST_APPLIED))
      events.event(consortium, {
        type: 'Warning',
        reason: condition.reason,
        message: condition.message,
        action: 'Check',
      });
    return { ...status, conditions };
  }
}
