import { QUORUMBACKUPS } from '@quorum-operator/common/api/resources.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { listAccepted } from '../../../domain/directory/accepted.ts';
import type { BackupObservation, Observations } from '../observations.ts';
import type { Readings } from '../observe/readings.ts';
import { observeDestination } from './destination-checks.ts';

/** Adds the backups to the observations, and starts the destination checks that are due. */
export async function probeBackups(
  deps: ControllerDeps,
  readings: Readings,
  observed: Observations,
): Promise<Observations> {
  const probe = async <T extends Owner>(one: T): Promise<T> => ({
    ...one,
    backups: await backupsOf(deps, readings, one),
  });
  const [organizations, tesseras] = await Promise.all([
    mapConcurrently(observed.organizations, async (one) => (one.declared.hosted ? probe(one) : one)),
    // A backup covers only its own namespace.
    Promise.all(observed.tesseras.map((one) => (one.declared.spec.segment === 'Namespace' ? probe(one) : one))),
  ]);
  return { ...observed, organizations, tesseras };
}

type Owner = Observations['organizations' | 'tesseras'][number];

function backupsOf(deps: ControllerDeps, readings: Readings, owner: Owner): Promise<Reading<BackupObservation[]>> {
  const { namespace, organization } = owner;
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
