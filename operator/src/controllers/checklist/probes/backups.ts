import { QUORUMBACKUPS } from '@quorum-operator/common/api/resources.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { listAccepted } from '../../../domain/directory/accepted.ts';
import type { BackupObservation } from '../observations.ts';
import type { Readings } from '../observe/readings.ts';
import { observeDestination } from './destination-checks.ts';

export function observeBackups(
  deps: Pick<ControllerDeps, 'applier' | 'client' | 'informers' | 'config' | 'now'>,
  readings: Readings,
  namespace: string,
  organization: string,
): Promise<Reading<BackupObservation[]>> {
  return readings.read(`backups ${namespace} ${organization}`, async () => {
    const backups = listAccepted(deps.informers, QUORUMBACKUPS, namespace).filter(
      ({ metadata, spec }) => spec.organization === organization && !metadata.deletionTimestamp,
    );
    if (backups.length > 0 && !deps.informers.isFollowing(namespace))
      throw new Error(`the operator cannot read resources in namespace ${namespace}`);
    return Promise.all(
      backups.map(async (backup) => {
        const store = await observeDestination(deps, backup);
        return { name: backup.metadata.name, spec: backup.spec, ...(store ? { store } : {}) };
      }),
    );
  });
}
