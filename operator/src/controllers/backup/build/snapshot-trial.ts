import { labels, uids } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { type BackupFrame, backupLabels } from '../../../domain/backup/frame.ts';
import { HASH_OF_BLOCK_0, LAST_BLOCK, NUMBER_PREFIX, SAY } from '../../../domain/chain-data/script.ts';
import { gethScript } from '../../../domain/workload/geth-script.ts';
import { manifest } from '../../../domain/workload/manifest.ts';
import { containerResources } from '../../../domain/workload/resources.ts';
import { podDefaults } from '../../../domain/workload/security.ts';
import type { ChainCopy } from '../observation.ts';

/** Not that of backups: their Jobs are counted by it. */
export const TRIAL_COMPONENT = 'backup-trial';

/** A driver may fetch a large volume block by block while geth reads. */
const DEADLINE_SECONDS = 3600;

export interface SnapshotTrialPlan {
  /** Name of the VolumeSnapshot. */
  readonly snapshot: string;
  readonly chain: ChainCopy;
  /** Of the volume that is made of it. */
  readonly size: string;
  readonly storageClassName?: string | undefined;
}

/**
 * Name of the Job. Its pod's claim is called after the pod and the volume, so data-…-0: as those of nodes are, which admission lets no client mount.
 */
export function trialName(snapshot: string): string {
  return `data-${snapshot}`;
}
const VOLUME = '0';

/**
 * Shell script that has geth open chain data as a power cut would leave it, and give out block 0 and the last one: `name=value` lines in the report. When it opens
 * the data, geth goes back to the last block whose state is there, public and private; that one is the last from then on.
 * Environment: DATA, SCRATCH, REPORT.
 */
export const SNAPSHOT_SCRIPT = `
set -u
${SAY}
read_key() { geth --datadir "$DATA" --cache 64 db get "$1" 2> /dev/null | sed -n 's/^key 0x[0-9a-f]*: 0x//p'; }
give_out() {
  geth --datadir "$DATA" --cache 128 export "$SCRATCH/block" "$1" "$1" > "$SCRATCH/words" 2>&1 && return
  say state=unreadable
  say "words=$(grep -m 1 '^Fatal' "$SCRATCH/words")"
  exit 0
}
give_out 0
say "found=$(read_key ${HASH_OF_BLOCK_0})"
number=$(read_key "${NUMBER_PREFIX}$(read_key ${LAST_BLOCK})")
give_out $((0x$number))
say "head=$number"
say state=read
`;

const paths = { data: '/run/trial/data', scratch: '/tmp', report: '/dev/termination-log' } as const;

/**
 * Job `data-<backup>`: geth of the node opens a volume that is made of the snapshot. The volume is the pod's own (a generic ephemeral one), so the cluster makes it
 * for the pod and removes it with the pod.
 */
export function snapshotTrialJob(frame: BackupFrame, plan: SnapshotTrialPlan): KubeObject {
  const { chain, snapshot, size, storageClassName } = plan;
  const name = trialName(snapshot);
  const own = { ...backupLabels(frame), [labels.component]: TRIAL_COMPONENT };
  const claim = {
    accessModes: ['ReadWriteOnce'],
    ...(storageClassName === undefined ? {} : { storageClassName }),
    dataSource: { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: snapshot },
    resources: { requests: { storage: size } },
  };
  return manifest(
    { apiVersion: 'batch/v1', kind: 'Job', name, namespace: frame.namespace, labels: own, owner: frame.owner },
    {
      spec: {
        backoffLimit: 0,
        activeDeadlineSeconds: DEADLINE_SECONDS,
        template: {
          metadata: { labels: own },
          spec: {
            ...podDefaults(uids.geth),
            shareProcessNamespace: false,
            restartPolicy: 'Never',
            terminationGracePeriodSeconds: 5,
            containers: [
              {
                ...gethScript('head', chain.image, SNAPSHOT_SCRIPT, {
                  DATA: paths.data,
                  SCRATCH: paths.scratch,
                  REPORT: paths.report,
                }),
                resources: containerResources('geth', frame.environment, chain.resources),
                volumeMounts: [
                  { name: VOLUME, mountPath: paths.data, ...(chain.folder ? { subPath: chain.folder } : {}) },
                  { name: 'scratch', mountPath: paths.scratch },
                ],
              },
            ],
            volumes: [
              { name: VOLUME, ephemeral: { volumeClaimTemplate: { metadata: { labels: own }, spec: claim } } },
              { name: 'scratch', emptyDir: { sizeLimit: '64Mi' } },
            ],
          },
        },
      },
    },
  );
}
