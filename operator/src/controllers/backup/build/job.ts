import { uids } from '@quorum-operator/common/base/names.ts';
import type { BackupStep } from '@quorum-operator/common/contracts/backup-config.ts';
import { trialFiles } from '@quorum-operator/common/formats/backup/trial-files.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { backupPaths } from '../../../domain/backup/destination.ts';
import { type BackupFrame, backupLabels, backupSelector } from '../../../domain/backup/frame.ts';
import { JVM_OPTIONS, NO_OTHER_OPTIONS } from '../../../domain/tessera/jvm-options.ts';
import { architecturePreference } from '../../../domain/workload/affinity.ts';
import { gethScript } from '../../../domain/workload/geth-script.ts';
import { hardenedCommand } from '../../../domain/workload/hardened-command.ts';
import { stableJson } from '../../../domain/workload/hash.ts';
import { manifest } from '../../../domain/workload/manifest.ts';
import { policySpec } from '../../../domain/workload/network-policy.ts';
import { containerResources } from '../../../domain/workload/resources.ts';
import { containerSecurityContext, podDefaults } from '../../../domain/workload/security.ts';
import type { ChainCopy } from '../observation.ts';
import type { BackupPlan } from '../plan.ts';

/** What the trial takes besides the databases that it loads: the rest of its memory is theirs. MiB. */
const PROGRAM_MEBIBYTES = 768n;
/** Of `parseQuantity`. */
const MEBIBYTE = parseQuantity('1Mi')!;

/** A backup of many gigabytes takes hours; one that hangs must end. */
const DEADLINE_SECONDS = 6 * 3600;

function head(frame: BackupFrame, apiVersion: string, kind: string, name: string) {
  return { apiVersion, kind, name, namespace: frame.namespace, labels: backupLabels(frame), owner: frame.owner };
}

/** ConfigMap `<backup>`: what the Job does, and the custom resources that it takes along. Nothing in it is secret. */
export function backupConfigMap(frame: BackupFrame, plan: BackupPlan): KubeObject {
  return manifest(head(frame, 'v1', 'ConfigMap', plan.config.name), {
    immutable: true,
    data: {
      'config.json': `${stableJson(plan.config, 2)}\n`,
      'resources.json': `${stableJson({ apiVersion: 'v1', kind: 'List', items: plan.resources }, 2)}\n`,
    },
  });
}

/** NetworkPolicy `<resource>-backup`: the Job reaches its destination, the doors and databases that it reads, and nothing else. */
export function backupNetworkPolicy(frame: BackupFrame, plan: BackupPlan): KubeObject {
  return manifest(head(frame, 'networking.k8s.io/v1', 'NetworkPolicy', `${frame.name}-backup`), {
    spec: policySpec(backupSelector(frame), [], plan.egress),
  });
}

/**
 * Job of one backup. Its pod has no permissions at the API server: what it reads is mounted, each Secret by its name. The first container
 * reads and writes; the second sees none of the Secrets and only what lies at the destination, with a key that the first one made for
 * this trial and that exists in the pod's memory alone.
 */
export function backupJob(frame: BackupFrame, plan: BackupPlan): KubeObject {
  const labels = backupLabels(frame);
  const nodeAffinity = architecturePreference(plan.embedded.map(({ image }) => image));
  return manifest(head(frame, 'batch/v1', 'Job', plan.config.name), {
    spec: {
      backoffLimit: 0,
      activeDeadlineSeconds: DEADLINE_SECONDS,
      template: {
        metadata: { labels },
        spec: {
          ...podDefaults(uids.sidecar),
          ...(plan.serviceAccountName ? { serviceAccountName: plan.serviceAccountName } : {}),
          ...(nodeAffinity ? { affinity: { nodeAffinity } } : {}),
          shareProcessNamespace: false,
          restartPolicy: 'Never',
          terminationGracePeriodSeconds: 5,
          initContainers: initContainers(frame, plan),
          containers: [container(frame, plan, 'prove')],
          volumes: volumes(frame, plan),
        },
      },
    },
  });
}

/** Name of the container that copies chain data: when it has ended, the node is started again. */
export const COPY_CONTAINER = 'copy';

function initContainers(frame: BackupFrame, plan: BackupPlan): Record<string, unknown>[] {
  const before = plan.chain ? [copyContainer(frame, plan, plan.chain)] : [];
  const openers = [
    ...(plan.chain ? [headContainer(frame, plan, plan.chain)] : []),
    ...plan.embedded.map((database, index) => databaseContainer(frame, database, index)),
  ];
  const trial = plan.config.restoreTest && openers.length > 0 ? [container(frame, plan, 'unpack'), ...openers] : [];
  return [...before, container(frame, plan, 'write'), ...trial];
}

/** Reads the volume of the node with the user id of geth, whose files these are; it is mounted read-only. */
function copyContainer(frame: BackupFrame, plan: BackupPlan, { folder }: ChainCopy): Record<string, unknown> {
  return {
    ...container(frame, plan, 'copy'),
    name: COPY_CONTAINER,
    securityContext: containerSecurityContext(uids.geth),
    volumeMounts: [
      { name: 'config', mountPath: backupPaths.config, readOnly: true },
      { name: 'proof', mountPath: backupPaths.proof },
      { name: 'spool', mountPath: backupPaths.spool },
      { name: 'chain', mountPath: backupPaths.chain, readOnly: true, ...(folder ? { subPath: folder } : {}) },
    ],
  };
}

/**
 * geth of the node opens what was unpacked and gives out a block that the node had. It ends well whatever geth says: the container after
 * it judges, and tells the reason in its words.
 */
function headContainer(
  frame: BackupFrame,
  { config }: BackupPlan,
  { image, resources }: ChainCopy,
): Record<string, unknown> {
  const { trial } = backupPaths;
  const { exit, log, block } = trialFiles;
  const geth = `geth --datadir ${trial} --cache 128 export ${trial}/${block} "$BLOCK" "$BLOCK"`;
  const script = `${geth} > ${trial}/${log} 2>&1; echo $? > ${trial}/${exit}`;
  return {
    // what the container before it unpacked belongs to the sidecar's user
    ...gethScript('head', image, script, { BLOCK: String(config.chain!.block) }, uids.sidecar),
    resources: containerResources('geth', frame.environment, resources),
    volumeMounts: [
      { name: 'trial', mountPath: trial },
      { name: 'geth-tmp', mountPath: '/tmp' },
    ],
  };
}

/** Where Tessera's launcher looks for jars, H2's among them. */
const TESSERA_JARS = '/tessera/lib/*';

/**
 * H2 of the image that wrote an embedded database reads all of it, with Java's options by which Tessera runs. It ends well whatever H2 says, as
 * the one above.
 */
function databaseContainer(
  frame: BackupFrame,
  { manager, image, resources }: BackupPlan['embedded'][number],
  index: number,
): Record<string, unknown> {
  const folder = `${backupPaths.scratch}/${manager}`;
  const options = [...JVM_OPTIONS, `-Djava.io.tmpdir=${folder}`, `-cp '${TESSERA_JARS}'`].join(' ');
  const java = `"\${JAVA_HOME:+$JAVA_HOME/bin/}java" ${options} @${folder}/${trialFiles.arguments}`;
  return {
    name: `database-${index}`,
    image,
    imagePullPolicy: 'IfNotPresent',
    command: hardenedCommand('/bin/sh', [NO_OTHER_OPTIONS]),
    args: ['-c', `${java} > ${folder}/${trialFiles.log} 2>&1; echo $? > ${folder}/${trialFiles.exit}`],
    securityContext: containerSecurityContext(uids.sidecar),
    resources: containerResources('tessera', frame.environment, resources),
    volumeMounts: [{ name: 'scratch', mountPath: backupPaths.scratch }],
  };
}

function container(frame: BackupFrame, plan: BackupPlan, step: BackupStep): Record<string, unknown> {
  const proves = step === 'prove' || step === 'unpack';
  return {
    name: step,
    image: plan.image,
    imagePullPolicy: 'IfNotPresent',
    command: hardenedCommand('/usr/local/bin/node'),
    args: ['/app/main.mjs', `backup-${step}`, '--config', `${backupPaths.config}/config.json`],
    securityContext: containerSecurityContext(uids.sidecar),
    resources: containerResources('backup', frame.environment, plan.requirements),
    volumeMounts: [
      { name: 'config', mountPath: backupPaths.config, readOnly: true },
      { name: 'proof', mountPath: backupPaths.proof, ...(proves ? { readOnly: true } : {}) },
      ...(proves ? [] : [{ name: 'spool', mountPath: backupPaths.spool }]),
      ...(proves && plan.config.restoreTest ? [{ name: 'scratch', mountPath: backupPaths.scratch }] : []),
      ...(proves && plan.chain
        ? [{ name: 'trial', mountPath: backupPaths.trial, ...(step === 'prove' ? { readOnly: true } : {}) }]
        : []),
      ...plan.volumes
        .filter((volume) => volume.proof || !proves)
        .map(({ name, mountPath, readOnly }) => ({ name, mountPath, ...(readOnly ? { readOnly } : {}) })),
    ],
  };
}

/** In memory, since what was decrypted goes to no disk; so it is part of what the container may use. */
function scratch(frame: BackupFrame, plan: BackupPlan): Record<string, unknown> {
  const { limits } = containerResources('backup', frame.environment, plan.requirements);
  const size = parseQuantity(limits?.memory)! / MEBIBYTE - PROGRAM_MEBIBYTES;
  return { name: 'scratch', emptyDir: { medium: 'Memory', sizeLimit: `${size}Mi` } };
}

function volumes(frame: BackupFrame, plan: BackupPlan): Record<string, unknown>[] {
  return [
    { name: 'config', configMap: { name: plan.config.name, defaultMode: 0o444 } },
    // the trial's key: memory, and gone with the pod
    { name: 'proof', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } },
    // the archive, encrypted, until it is at the destination
    { name: 'spool', emptyDir: {} },
    ...(plan.config.restoreTest ? [scratch(frame, plan)] : []),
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
