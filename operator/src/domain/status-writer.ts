import { STATUS_FIELD_MANAGER } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { StatusWriter } from '../runtime/status.ts';
import type { StatusPart } from '../runtime/status-merge.ts';
import type { Informers } from './informers.ts';
import { CHECKLIST_APPLIED, SECURE } from './reasons/checklist.ts';
import { PROGRESS_CONDITION } from './reasons/consortium.ts';

export const CHECKLIST_STATUS: StatusPart = { fields: ['checklist'], conditions: [SECURE, CHECKLIST_APPLIED] };
export const RECOVERY_STATUS: StatusPart = { fields: [], conditions: [PROGRESS_CONDITION] };
export const HIBERNATION_STATUS: StatusPart = { fields: ['hibernation'], conditions: [] };

/** @param operatorNamespace where clients find the leader Lease */
export function statusWriter(client: KubeClient, informers: Informers, operatorNamespace?: string): StatusWriter {
  return new StatusWriter(client, {
    fieldManager: STATUS_FIELD_MANAGER,
    constant: { operatorNamespace },
    parts: [CHECKLIST_STATUS, RECOVERY_STATUS, HIBERNATION_STATUS],
    caches: informers,
  });
}
