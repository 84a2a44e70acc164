import { labels, uids } from '@quorum-operator/common/base/names.ts';
import type { Job, PersistentVolumeClaim } from '@quorum-operator/common/kube/manifests.ts';
import { type BackupParent, backupLabels } from '../../../domain/backup/parent.ts';
import { HASH_OF_BLOCK_0, LAST_BLOCK, NUMBER_PREFIX, REPORT_LINE_FUNCTION } from '../../../domain/chain-data/script.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { gethScript } from '../../../domain/workload/pod-template/geth-script.ts';
import { podDefaults } from '../../../domain/workload/pod-template/security.ts';
import { containerResources } from '../../../domain/workload/sizing/resources.ts';
import type { ChainCopy } from '../observation.ts';

/** Component label of restore test Jobs. It differs from that of backup Jobs, which are selected by component. */
export const RESTORE_TEST_COMPONENT = 'backup-trial';

export interface SnapshotRestoreTestPlan {
  readonly snapshot: string;
  readonly chain: ChainCopy;
  /** Size of the volume restored from the snapshot. */
  readonly size: string;
  readonly storageClassName?: string | undefined;
}

/**
 * Returns the Job's name. An ephemeral PVC is named after its pod and volume, so the PVC matches `data-…-0` like a
 * node's PVC, which the admission policy forbids clients to mount.
 */
export function restoreTestName(snapshot: string): string {
  return `data-${snapshot}`;
}
const VOLUME = '0';

/**
 * Shell script that opens crash-consistent chain data with geth and exports block 0 and the head block. It writes
 * `name=value` lines to the report. On opening, geth rewinds the head to the last block that has both public and
 * private state.
 * Environment: DATA, SCRATCH, REPORT.
 */
export const SNAPSHOT_SCRIPT = `
set -u
${REPORT_LINE_FUNCTION}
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
 * Builds Job `data-<backup>`, in which the node's geth image opens a volume restored from the snapshot. The volume is a
 * generic ephemeral volume, so Kubernetes creates and deletes it with the pod.
 */
export function snapshotRestoreTestJob(parent: BackupParent, plan: SnapshotRestoreTestPlan): Job {
  const { chain, snapshot, size, storageClassName } = plan;
  const name = restoreTestName(snapshot);
  const jobLabels = { ...backupLabels(parent), [labels.component]: RESTORE_TEST_COMPONENT };
  const claim: PersistentVolumeClaim['spec'] = {
    accessModes: ['ReadWriteOnce'],
    ...(storageClassName === undefined ? {} : { storageClassName }),
    dataSource: { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: snapshot },
    resources: { requests: { storage: size } },
  };
  return manifest(
    { kind: 'Job', name, namespace: parent.namespace, labels: jobLabels, owner: parent.owner },
    {
      spec: {
        backoffLimit: 0,
        template: {
          metadata: { labels: jobLabels },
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
                resources: containerResources('geth', parent.environment, chain.resources),
                volumeMounts: [
                  { name: VOLUME, mountPath: paths.data, ...(chain.folder ? { subPath: chain.folder } : {}) },
                  { name: 'scratch', mountPath: paths.scratch },
                ],
              },
            ],
            volumes: [
              { name: VOLUME, ephemeral: { volumeClaimTemplate: { metadata: { labels: jobLabels }, spec: claim } } },
              { name: 'scratch', emptyDir: { sizeLimit: '64Mi' } },
            ],
          },
        },
      },
    },
  );
}
