import { uids } from '@quorum-operator/common/base/names.ts';
import type { BackupStep } from '@quorum-operator/common/contracts/backup-config.ts';
import { restoreTestFiles } from '@quorum-operator/common/formats/backup/restore-test-files.ts';
import type {
  ConfigMap,
  Container,
  Job,
  NetworkPolicy,
  Volume,
  VolumeMount,
} from '@quorum-operator/common/kube/manifests.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import { backupPaths } from '../../../domain/backup/destination.ts';
import { type BackupParent, backupLabels, backupSelector } from '../../../domain/backup/parent.ts';
import { jvmOptions, NO_OTHER_OPTIONS } from '../../../domain/tessera/jvm-options.ts';
import { stableJson } from '../../../domain/workload/children/hash.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { policySpec } from '../../../domain/workload/networking/network-policy.ts';
import { architecturePreference } from '../../../domain/workload/pod-template/affinity.ts';
import { gethScript } from '../../../domain/workload/pod-template/geth-script.ts';
import { containerSecurityContext, podDefaults } from '../../../domain/workload/pod-template/security.ts';
import { watchedCommand } from '../../../domain/workload/pod-template/stall-watchdog.ts';
import { containerResources } from '../../../domain/workload/sizing/resources.ts';
import type { ChainCopy } from '../observation.ts';
import type { BackupPlan } from '../plan.ts';

/** Memory reserved for the restore test's process, in MiB. The rest of the limit holds the restored databases. */
const PROGRAM_MEBIBYTES = 768n;
/** One MiB in the unit of `parseQuantity`. */
const MEBIBYTE = parseQuantity('1Mi')!;

/** Shorter than for the other containers, because the node is stopped during the copy. */
const COPY_STALL_SECONDS = 300;

function manifestHead<Kind extends string>(parent: BackupParent, kind: Kind, name: string) {
  return { kind, name, namespace: parent.namespace, labels: backupLabels(parent), owner: parent.owner };
}

/** Builds the ConfigMap with the Job's configuration and the custom resources to back up. Holds no secrets. */
export function backupConfigMap(parent: BackupParent, plan: BackupPlan): ConfigMap {
  return manifest(manifestHead(parent, 'ConfigMap', plan.config.name), {
    immutable: true,
    data: {
      'config.json': `${stableJson(plan.config, 2)}\n`,
      'resources.json': `${stableJson({ apiVersion: 'v1', kind: 'List', items: plan.resources }, 2)}\n`,
    },
  });
}

/** Limits the Job's egress to the destination and to the gateways and databases that it reads. */
export function backupNetworkPolicy(parent: BackupParent, plan: Pick<BackupPlan, 'egress'>): NetworkPolicy {
  return manifest(manifestHead(parent, 'NetworkPolicy', `${parent.name}-backup`), {
    spec: policySpec(backupSelector(parent), [], plan.egress),
  });
}

/**
 * Builds the Job for one backup. The pod has no API permissions, so each Secret is mounted by name.
 *
 * The `write` container reads the sources and writes the archive. The `prove` container mounts no source Secret. It
 * decrypts the stored archive with a key that `write` generates for this restore test and that exists only in the pod's
 * memory.
 */
export function backupJob(parent: BackupParent, plan: BackupPlan): Job {
  const labels = backupLabels(parent);
  const nodeAffinity = architecturePreference(plan.embedded.map(({ image }) => image));
  return manifest(manifestHead(parent, 'Job', plan.config.name), {
    spec: {
      backoffLimit: 0,
      template: {
        metadata: { labels },
        spec: {
          ...podDefaults(uids.sidecar),
          serviceAccountName: plan.serviceAccountName || undefined,
          affinity: nodeAffinity ? { nodeAffinity } : undefined,
          shareProcessNamespace: false,
          restartPolicy: 'Never',
          terminationGracePeriodSeconds: 5,
          initContainers: initContainers(parent, plan),
          containers: [container(parent, plan, 'prove')],
          volumes: volumes(parent, plan),
        },
      },
    },
  });
}

/** The node restarts when this container exits. */
export const COPY_CONTAINER = 'copy';

function initContainers(parent: BackupParent, plan: BackupPlan): Container[] {
  const before = plan.chain ? [copyContainer(parent, plan, plan.chain)] : [];
  const openers = [
    ...(plan.chain ? [headContainer(parent, plan, plan.chain)] : []),
    ...plan.embedded.map((database, index) => databaseContainer(parent, database, index)),
  ];
  const restoreTest =
    plan.config.restoreTest && openers.length > 0 ? [container(parent, plan, 'unpack'), ...openers] : [];
  return [...before, container(parent, plan, 'write'), ...restoreTest];
}

/** Runs with geth's user ID, which owns the files on the node's volume. */
function copyContainer(parent: BackupParent, plan: BackupPlan, { folder }: ChainCopy): Container {
  return {
    ...container(parent, plan, 'copy'),
    name: COPY_CONTAINER,
    securityContext: containerSecurityContext(uids.geth),
    volumeMounts: [
      { name: 'config', mountPath: backupPaths.config, readOnly: true },
      { name: 'proof', mountPath: backupPaths.proof },
      { name: 'spool', mountPath: backupPaths.spool },
      { name: 'chain', mountPath: backupPaths.chain, readOnly: true, subPath: folder || undefined },
    ],
  };
}

/**
 * Builds the container in which the node's geth image opens the unpacked chain data and exports a known block. It
 * always exits with 0: the `prove` container evaluates geth's exit code and reports the failure.
 */
function headContainer(parent: BackupParent, { config }: BackupPlan, { image, resources }: ChainCopy): Container {
  const { restoreTest } = backupPaths;
  const { exit, log, block } = restoreTestFiles;
  const geth = `geth --datadir ${restoreTest} --cache 128 export ${restoreTest}/${block} "$BLOCK" "$BLOCK"`;
  const script = `${geth} > ${restoreTest}/${log} 2>&1; echo $? > ${restoreTest}/${exit}`;
  return {
    // The `unpack` container wrote the files as the sidecar's user.
    ...gethScript('head', image, script, { BLOCK: String(config.chain!.block) }, uids.sidecar),
    resources: containerResources('geth', parent.environment, resources),
    volumeMounts: [
      { name: 'trial', mountPath: restoreTest },
      { name: 'geth-tmp', mountPath: '/tmp' },
    ],
  };
}

/** Classpath of Tessera's launcher, which includes the H2 jar. */
const TESSERA_JARS = '/tessera/lib/*';

/**
 * Builds the container that reads a whole embedded database, using H2 from the image that wrote it and Tessera's JVM
 * options. It always exits with 0: the `prove` container evaluates the result.
 */
function databaseContainer(
  parent: BackupParent,
  { tessera, image, resources }: BackupPlan['embedded'][number],
  index: number,
): Container {
  const folder = `${backupPaths.scratch}/${tessera}`;
  const requirements = containerResources('tessera', parent.environment, resources);
  const options = [...jvmOptions(requirements), `-Djava.io.tmpdir=${folder}`, `-cp '${TESSERA_JARS}'`].join(' ');
  const java = `"\${JAVA_HOME:+$JAVA_HOME/bin/}java" ${options} @${folder}/${restoreTestFiles.arguments}`;
  return {
    name: `database-${index}`,
    image,
    imagePullPolicy: 'IfNotPresent',
    command: watchedCommand('/bin/sh', [NO_OTHER_OPTIONS]),
    args: ['-c', `${java} > ${folder}/${restoreTestFiles.log} 2>&1; echo $? > ${folder}/${restoreTestFiles.exit}`],
    securityContext: containerSecurityContext(uids.sidecar),
    resources: requirements,
    volumeMounts: [{ name: 'scratch', mountPath: backupPaths.scratch }],
  };
}

function container(parent: BackupParent, plan: BackupPlan, step: BackupStep): Container {
  const verifies = step === 'prove' || step === 'unpack';
  return {
    name: step,
    image: plan.image,
    imagePullPolicy: 'IfNotPresent',
    command: watchedCommand('/usr/local/bin/node', [], step === 'copy' ? { seconds: COPY_STALL_SECONDS } : {}),
    args: ['/app/main.mjs', `backup-${step}`, '--config', `${backupPaths.config}/config.json`],
    securityContext: containerSecurityContext(uids.sidecar),
    resources: containerResources('backup', parent.environment, plan.requirements),
    volumeMounts: [
      { name: 'config', mountPath: backupPaths.config, readOnly: true },
      { name: 'proof', mountPath: backupPaths.proof, readOnly: verifies ? true : undefined },
      ...(verifies ? [] : [{ name: 'spool', mountPath: backupPaths.spool }]),
      ...(verifies && plan.config.restoreTest ? [{ name: 'scratch', mountPath: backupPaths.scratch }] : []),
      ...(verifies && plan.chain
        ? [{ name: 'trial', mountPath: backupPaths.restoreTest, ...(step === 'prove' ? { readOnly: true } : {}) }]
        : []),
      ...plan.volumes
        .filter((volume) => volume.proof || !verifies)
        .map(({ name, mountPath, readOnly }): VolumeMount => ({ name, mountPath, readOnly: readOnly || undefined })),
    ],
  };
}

/**
 * Builds the restore test's scratch volume. It is memory-backed to keep decrypted data off disk, so it counts against
 * the container's memory limit.
 */
function scratch(parent: BackupParent, plan: BackupPlan): Volume {
  const { limits } = containerResources('backup', parent.environment, plan.requirements);
  const size = parseQuantity(limits?.memory)! / MEBIBYTE - PROGRAM_MEBIBYTES;
  return { name: 'scratch', emptyDir: { medium: 'Memory', sizeLimit: `${size}Mi` } };
}

function volumes(parent: BackupParent, plan: BackupPlan): Volume[] {
  return [
    { name: 'config', configMap: { name: plan.config.name, defaultMode: 0o444 } },
    // Holds the restore test's key, in memory only.
    { name: 'proof', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } },
    // Holds the encrypted archive until it is uploaded.
    { name: 'spool', emptyDir: {} },
    ...(plan.config.restoreTest ? [scratch(parent, plan)] : []),
    ...(plan.chain
      ? [
          { name: 'chain', persistentVolumeClaim: { claimName: plan.chain.claimName, readOnly: true } },
          { name: 'trial', emptyDir: {} },
          { name: 'geth-tmp', emptyDir: { sizeLimit: '64Mi' } },
        ]
      : []),
    ...plan.volumes.map(({ name, source }) => ({ name, ...source })),
  ];
}
