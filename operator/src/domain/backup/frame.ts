import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { childLabels, selectorLabels } from '../workload/children/labels.ts';
import type { Environment } from '../workload/sizing/resources.ts';

/** Identity and ownership shared by all child objects of a QuorumBackup. */
export interface BackupFrame {
  readonly owner: KubeObject;
  readonly name: string;
  readonly namespace: string;
  readonly consortium: string;
  readonly organization: string;
  readonly environment: Environment;
}

export function frameOf(backup: QuorumBackup): BackupFrame {
  return {
    owner: backup,
    name: backup.metadata.name,
    namespace: backup.metadata.namespace!,
    consortium: backup.spec.consortiumRef.name,
    organization: backup.spec.organization,
    environment: backup.spec.environment,
  };
}

export function backupLabels(frame: BackupFrame): Record<string, string> {
  const { name: instance, consortium, organization } = frame;
  return childLabels({ program: 'backup', instance, consortium, organization, component: 'backup' });
}

export function backupSelector(frame: Pick<BackupFrame, 'name'>): Record<string, string> {
  return selectorLabels({ instance: frame.name, component: 'backup' });
}
