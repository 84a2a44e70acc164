import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import { GROUP, labels, uids } from '@quorum-operator/common/base/names.ts';
import type { Job, NetworkPolicy, PodAffinityTerm, VolumeMount } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../workload/children/manifest.ts';
import { policySpec } from '../workload/networking/network-policy.ts';
import { hardenedCommand } from '../workload/pod-template/hardened-command.ts';
import { containerSecurityContext, podDefaults } from '../workload/pod-template/security.ts';
import { destinationOf } from './destination.ts';
import { backupLabels, backupSelector, parentOf } from './parent.ts';
import { knownBackups } from './retention.ts';

/** Component label of destination check Jobs. It differs from that of backup Jobs, which are selected by component. */
export const DESTINATION_CHECK_COMPONENT = 'backup-look';
/** Job annotation that records what the check was created for. A different value triggers a new check. */
export const CHECK_FOR_ANNOTATION = `${GROUP}/look-for`;
/** Job annotation with the name of the last backup before the check. */
export const CHECK_AFTER_ANNOTATION = `${GROUP}/look-after`;

/** Allows time to move a volume from another Kubernetes node. */
const DEADLINE_SECONDS = 240;

function checkLabels(backup: QuorumBackup): Record<string, string> {
  return { ...backupLabels(parentOf(backup)), [labels.component]: DESTINATION_CHECK_COMPONENT };
}

/** Returns undefined for a volume, which needs no network. */
export function destinationCheckNetworkPolicy(backup: QuorumBackup): NetworkPolicy | undefined {
  const { egress } = destinationOf(backup);
  if (egress.length === 0) return undefined;
  const { name, namespace, owner } = parentOf(backup);
  const selector = { [labels.instance]: name, [labels.component]: DESTINATION_CHECK_COMPONENT };
  return manifest(
    { kind: 'NetworkPolicy', name: `${name}-look`, namespace, labels: checkLabels(backup), owner },
    { spec: policySpec(selector, [], egress) },
  );
}

/** The Job mounts only the destination, read-only, or the bucket's credentials. It reports by termination message. */
export function destinationCheckJob(backup: QuorumBackup, name: string, image: string, checkFor: string): Job {
  const { namespace, owner } = parentOf(backup);
  const { config, volumes, serviceAccountName } = destinationOf(backup);
  const own = checkLabels(backup);
  const withBackupPod: PodAffinityTerm = {
    labelSelector: { matchLabels: backupSelector(backup.metadata) },
    topologyKey: 'kubernetes.io/hostname',
  };
  return manifest(
    {
      kind: 'Job',
      name,
      namespace,
      labels: own,
      annotations: {
        [CHECK_FOR_ANNOTATION]: checkFor,
        [CHECK_AFTER_ANNOTATION]: backup.status?.lastBackup?.name ?? '',
      },
      owner,
    },
    {
      spec: {
        backoffLimit: 0,
        activeDeadlineSeconds: DEADLINE_SECONDS,
        template: {
          metadata: { labels: own },
          spec: {
            ...podDefaults(uids.sidecar),
            serviceAccountName: serviceAccountName || undefined,
            shareProcessNamespace: false,
            restartPolicy: 'Never',
            terminationGracePeriodSeconds: 5,
            // Prefer the Kubernetes node of a running backup, because most volumes attach to one node at a time.
            affinity: {
              podAffinity: {
                preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: withBackupPod }],
              },
            },
            containers: [
              {
                name: 'look',
                image,
                imagePullPolicy: 'IfNotPresent',
                command: hardenedCommand('/usr/local/bin/node'),
                args: ['/app/main.mjs', 'backup-look'],
                env: [
                  { name: 'BACKUP_DESTINATION', value: JSON.stringify(config) },
                  { name: 'BACKUP_KNOWN', value: knownBackups(backup).join(' ') },
                ],
                securityContext: containerSecurityContext(uids.sidecar),
                resources: { requests: { cpu: '10m', memory: '64Mi' }, limits: { cpu: '1', memory: '256Mi' } },
                volumeMounts: volumes.map(
                  ({ name: volume, mountPath }): VolumeMount => ({
                    name: volume,
                    mountPath,
                    readOnly: true,
                  }),
                ),
              },
            ],
            volumes: volumes.map(({ name: volume, source }) => ({ name: volume, ...source })),
          },
        },
      },
    },
  );
}
