import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import { podName } from '@quorum-operator/operator/domain/workload/pod-status/pod.ts';
import { titleOf } from '../../manifests/identify.ts';
import type { Effect } from '../effect.ts';
import type { Workload } from '../model/workloads.ts';
import type { Baseline } from '../revision.ts';
import type { Comparison } from './comparison.ts';

/** Lists the volumes that grow, and those that cannot. */
export function volumeEffects({ before, after, unknown }: Comparison, cluster: Baseline['cluster']): Promise<Effect[]> {
  const growing = [...after.workloads].flatMap(([title, workload]) => {
    const [from, to] = [before.workloads.get(title), workload].map(sizeOf);
    return from && to && parseQuantity(to)! > parseQuantity(from)! ? { workload, from, to } : [];
  });
  if (growing.length > 0 && !cluster) unknown('Whether the StorageClasses can expand the volumes.');
  return mapConcurrently(growing, async ({ workload: { owner, object }, from, to }): Promise<Effect> => {
    const claim = `data-${podName(object.metadata.name)}`;
    const fixed = await cluster?.fixedClassOf(owner.metadata.namespace!, claim);
    const subject = { resource: titleOf(owner), details: { claim, from, to } };
    if (fixed === undefined) {
      const message = `PersistentVolumeClaim ${claim} grows from ${from} to ${to}, and cannot shrink again.`;
      return { section: 'irreversible', severity: 'Danger', reason: 'VolumeGrows', message, ...subject };
    }
    const message = `PersistentVolumeClaim ${claim} cannot grow from ${from} to ${to}, because its StorageClass ${fixed} does not allow expansion.`;
    const remedy = 'Follow docs/runbooks/VolumeNotGrown.md.';
    return { section: 'refused', severity: 'Error', reason: 'VolumeNotGrown', message, remedy, ...subject };
  });
}

function sizeOf(workload: Workload | undefined): string | undefined {
  const [claim] = (workload?.object as StatefulSet | undefined)?.spec.volumeClaimTemplates ?? [];
  return claim?.spec?.resources?.requests?.storage?.toString();
}
