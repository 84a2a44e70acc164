import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { GROUP, uids } from '@quorum-operator/common/base/names.ts';
import type { LoadConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import type { Job, ResourceRequirements } from '@quorum-operator/common/kube/manifests.ts';
import { backupPaths, destinationOf } from '../../../domain/backup/destination.ts';
import { backupLabels, parentOf } from '../../../domain/backup/parent.ts';
import { knownBackups } from '../../../domain/backup/retention.ts';
import { shortHash, stableJson } from '../../../domain/workload/children/hash.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { containerSecurityContext, podDefaults } from '../../../domain/workload/pod-template/security.ts';
import { watchedCommand } from '../../../domain/workload/pod-template/stall-watchdog.ts';
import { containerResources } from '../../../domain/workload/sizing/resources.ts';
import type { BackupObservation, LoadAttempt } from '../observation.ts';
import { gatewaysOf, tlsVolume } from '../plan.ts';

/** Distinguishes a load Job from a backup Job. Both have the labels that the NetworkPolicies select. */
const ATTEMPT_ANNOTATION = `${GROUP}/load`;
const IDENTITY_FILE = 'identity.txt';
/** A finished Job is kept this long for its log. */
const KEEP_SECONDS = 3600;

export function attemptOf({ metadata }: Job): LoadAttempt | undefined {
  return parseJson(metadata.annotations?.[ATTEMPT_ANNOTATION] ?? '') as LoadAttempt | undefined;
}

/** An attempt has one name, so a stale cache cannot cause a second Job. */
export function loadJobName(backup: string, attempt: LoadAttempt): string {
  return `${backup}-load-${shortHash(stableJson(attempt))}`;
}

/**
 * Builds the Job that sends a backup's dump to a gateway of the signer, which must have `spec.database.restore`. The pod
 * can decrypt every key in the backup, so it has no writable volume.
 */
export function loadJob(
  { backup, operator }: Pick<BackupObservation, 'backup' | 'operator'>,
  signer: HsmSigner,
  attempt: LoadAttempt,
): Job {
  const parent = parentOf(backup);
  const labels = backupLabels(parent);
  const destination = destinationOf(backup);
  const { backup: chosen, identitySecretRef } = signer.spec.database.restore!;
  const { id, movedFrom } = signer.status?.database ?? {};
  const config: LoadConfig = {
    destination: destination.config,
    known: knownBackups(backup),
    backup: chosen,
    identity: { file: `${backupPaths.identity}/${IDENTITY_FILE}`, secret: identitySecretRef.name },
    signer: gatewaysOf(signer),
    closed: movedFrom !== undefined && chosen === undefined ? id : undefined,
  };
  const items = [{ key: identitySecretRef.key, path: IDENTITY_FILE }];
  const identity = { secret: { secretName: identitySecretRef.name, defaultMode: 0o440, items } };
  const volumes = [
    ...destination.volumes,
    tlsVolume(backup),
    { name: 'identity', mountPath: backupPaths.identity, source: identity },
  ];
  const { namespace, owner } = parent;
  const annotations = { [ATTEMPT_ANNOTATION]: stableJson(attempt) };
  return manifest(
    { kind: 'Job', name: loadJobName(parent.name, attempt), namespace, labels, annotations, owner },
    {
      spec: {
        backoffLimit: 0,
        ttlSecondsAfterFinished: KEEP_SECONDS,
        template: {
          metadata: { labels },
          spec: {
            ...podDefaults(uids.sidecar),
            serviceAccountName: destination.serviceAccountName,
            shareProcessNamespace: false,
            restartPolicy: 'Never',
            terminationGracePeriodSeconds: 5,
            containers: [
              {
                name: 'load',
                image: operator.sidecarImage,
                imagePullPolicy: 'IfNotPresent',
                command: watchedCommand('/usr/local/bin/node'),
                args: ['/app/main.mjs', 'backup-load'],
                env: [{ name: 'BACKUP_LOAD', value: stableJson(config) }],
                securityContext: containerSecurityContext(uids.sidecar),
                resources: containerResources(
                  'backup',
                  parent.environment,
                  backup.spec.resources as ResourceRequirements | undefined,
                ),
                volumeMounts: volumes.map(({ name, mountPath }) => ({ name, mountPath, readOnly: true })),
              },
            ],
            volumes: volumes.map(({ name, source }) => ({ name, ...source })),
          },
        },
      },
    },
  );
}
