import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import { childLabels, selectorLabels } from '../workload/children/labels.ts';
import type { Parent } from '../workload/children/parent.ts';

/** Identity and ownership shared by all child objects of a QuorumBackup. */
export type BackupParent = Parent;

export function parentOf(backup: QuorumBackup): BackupParent {
  return {
    owner: backup,
    name: backup.metadata.name,
    namespace: backup.metadata.namespace,
    consortium: backup.spec.consortiumRef.name,
    organization: backup.spec.organization,
    environment: backup.spec.environment,
  };
}

export function backupLabels(parent: BackupParent): Record<string, string> {
  const { name: instance, consortium, organization } = parent;
  return childLabels({ program: 'backup', instance, consortium, organization, component: 'backup' });
}

export function backupSelector(parent: Pick<BackupParent, 'name'>): Record<string, string> {
  return selectorLabels({ instance: parent.name, component: 'backup' });
}
