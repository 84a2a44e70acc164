import type { StorageClass } from '@quorum-operator/common/kube/manifests.ts';
import { listed } from '../base/table.ts';
import type { Observation } from './observe.ts';
import { platformsOf } from './platform.ts';
import { CLASS_SETTINGS, ok, problem, type Result, SETTINGS, unreadable, warning } from './result.ts';

const DEFAULT_MARKS = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];

/** EKS creates class gp2 with the in-tree provisioner, which works only through this driver, an optional add-on. */
const EBS_DRIVER = 'ebs.csi.aws.com';
const AUTO_MODE_DRIVER = 'ebs.csi.eks.amazonaws.com';

/** Checks the chosen class, or else the classes of existing networks, or else the default class. */
export function checkStorage(cluster: Observation, chosen?: string): Result[] {
  const { value: classes, failure } = cluster.storageClasses;
  if (!classes) return [unreadable('the StorageClass', failure)];
  // A claim that is bound without a class has a volume that was created for it.
  const used = (cluster.claims.value ?? [])
    .filter(({ spec }) => spec.storageClassName || !spec.volumeName)
    .map(({ spec }) => spec.storageClassName);
  const fallback = defaultClass(classes);
  const names = (chosen || used.length === 0 ? [chosen] : used).map((name) => name || fallback);
  const existing = `Existing classes: ${listed(classes.map(({ metadata }) => metadata.name)) || 'none'}.`;
  return [...new Set(names)].flatMap((name) => {
    if (name === undefined) return [withoutDefault(cluster, existing)];
    const found = classes.find(({ metadata }) => metadata.name === name);
    if (found) return checkClass(found, cluster);
    return [
      problem(
        'StorageClassMissing',
        `StorageClass ${name} does not exist. ${existing}`,
        'Create it, or name another class in new resources.',
        ...CLASS_SETTINGS,
      ),
    ];
  });
}

/** Returns the newest default StorageClass, which is the one that Kubernetes uses. */
function defaultClass(classes: readonly StorageClass[]): string | undefined {
  return classes
    .map(({ metadata }) => metadata)
    .filter(({ annotations }) => DEFAULT_MARKS.some((mark) => annotations?.[mark] === 'true'))
    .sort((a, b) => (b.creationTimestamp ?? '').localeCompare(a.creationTimestamp ?? ''))[0]?.name;
}

function withoutDefault(cluster: Observation, existing: string): Result {
  const { claims, installation } = cluster;
  if (claims.failure && (installation.value || installation.failure))
    return unreadable('which StorageClass the networks use, and the cluster has no default', claims.failure);
  const autoMode = platformsOf(cluster).includes('EKS Auto Mode')
    ? ` Auto Mode needs a class with provisioner ${AUTO_MODE_DRIVER}.`
    : '';
  return problem(
    'NoDefaultStorageClass',
    `The cluster has no default StorageClass. ${existing}${autoMode}`,
    `Annotate a class with ${DEFAULT_MARKS[0]}=true, or name one in each resource and check it with --storage-class.`,
    ...CLASS_SETTINGS,
  );
}

function checkClass(storageClass: StorageClass, cluster: Observation): Result[] {
  const { metadata, provisioner, volumeBindingMode, allowVolumeExpansion } = storageClass;
  const subject = `StorageClass ${metadata.name}`;
  const results = checkProvisioner(subject, provisioner, cluster);
  if (volumeBindingMode !== 'WaitForFirstConsumer')
    results.push(
      warning(
        'ImmediateBinding',
        `${subject} binds volumes before scheduling, so validators may not spread across zones.`,
        'In new resources, name a class with volumeBindingMode: WaitForFirstConsumer.',
        ...CLASS_SETTINGS,
      ),
    );
  if (!allowVolumeExpansion)
    results.push(
      warning(
        'NoVolumeExpansion',
        `Volumes of ${subject} cannot grow with the chain.`,
        'Set allowVolumeExpansion: true on the class if its driver supports that, or create nodes with enough space.',
        SETTINGS.volumeSize,
      ),
    );
  if (results.length > 0) return results;
  return [
    ok('StorageClassSuitable', `${subject} binds after scheduling and allows expansion. No volume was provisioned.`),
  ];
}

function checkProvisioner(subject: string, provisioner: string, { csiDrivers }: Observation): Result[] {
  if (provisioner === 'kubernetes.io/no-provisioner')
    return [
      warning(
        'NoProvisioner',
        `${subject} creates no volumes.`,
        'Create a PersistentVolume for each claim, or name another class.',
        ...CLASS_SETTINGS,
      ),
    ];
  if (![EBS_DRIVER, 'kubernetes.io/aws-ebs'].includes(provisioner)) return [];
  if (!csiDrivers.value) return [unreadable(`the driver of ${subject}`, csiDrivers.failure)];
  if (csiDrivers.value.some(({ metadata }) => metadata.name === EBS_DRIVER)) return [];
  return [
    problem(
      'CsiDriverMissing',
      `${subject} needs the CSI driver ${EBS_DRIVER}, which is not installed.`,
      `Install the EKS add-on aws-ebs-csi-driver. With Auto Mode, name a class with provisioner ${AUTO_MODE_DRIVER} instead.`,
      ...CLASS_SETTINGS,
    ),
  ];
}
