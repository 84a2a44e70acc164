import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { podIsReady, readySince } from '../../../domain/workload/pod.ts';
import type { ContainerSeen, PodSeen } from '../observations.ts';

interface Status {
  readonly name: string;
  readonly imageID?: string;
  readonly state?: { readonly running?: { readonly startedAt?: string } };
}

interface Volume {
  readonly name: string;
  readonly emptyDir?: { readonly medium?: string };
  readonly secret?: { readonly secretName?: string; readonly items?: readonly { readonly key: string }[] };
  readonly configMap?: unknown;
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly projected?: {
    readonly sources?: readonly {
      readonly serviceAccountToken?: unknown;
      readonly secret?: { readonly name?: string };
    }[];
  };
}

interface Container {
  readonly name: string;
  readonly image: string;
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string; readonly readOnly?: boolean }[];
  readonly env?: readonly { readonly valueFrom?: { readonly secretKeyRef?: { readonly name?: string } } }[];
  readonly restartPolicy?: string;
}

/** Whether a pod has terminated for good, as after an eviction. Such a pod is still listed. */
export function hasEnded({ status }: KubeObject): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed';
}

/** Reduces a live pod to the fields that controls use. */
export function podSeen(pod: KubeObject): PodSeen {
  const { spec = {}, status = {}, metadata } = pod;
  const ready = podIsReady(pod);
  const readyAt = ready ? readySince(pod)?.toISOString() : undefined;
  // Only native sidecars count. Other init containers have already exited.
  const sidecars = ((spec.initContainers ?? []) as Container[]).filter(
    ({ restartPolicy }) => restartPolicy === 'Always',
  );
  const main = (spec.containers ?? []) as Container[];
  const containers = [...main, ...sidecars];
  const statuses = [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])] as Status[];
  const volumes = (spec.volumes ?? []) as Volume[];
  return {
    name: metadata.name,
    uid: metadata.uid ?? '',
    ready,
    ...(metadata.creationTimestamp ? { createdAt: metadata.creationTimestamp } : {}),
    ...(readyAt ? { readyAt } : {}),
    ...(metadata.deletionTimestamp ? { endsAt: metadata.deletionTimestamp } : {}),
    ...(spec.nodeName ? { kubeNode: spec.nodeName as string } : {}),
    ...(status.podIP ? { address: status.podIP as string } : {}),
    ...(status.qosClass ? { qosClass: status.qosClass as string } : {}),
    containers: containers.map((one) => containerSeen(one, statuses)),
    ephemeral: ((spec.ephemeralContainers ?? []) as Container[]).map(({ name }) => name),
    secrets: secretsOf(volumes, [...containers, ...((spec.initContainers ?? []) as Container[])]),
    plainKeys: volumes.flatMap(({ secret }) =>
      secret?.secretName && secret.items?.some(({ key }) => key === 'privateKey') ? [secret.secretName] : [],
    ),
    claims: volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []),
    serviceAccountToken: volumes.some(({ projected }) =>
      projected?.sources?.some(({ serviceAccountToken }) => serviceAccountToken),
    ),
    mounts: (main[0]?.volumeMounts ?? []).map(({ name, mountPath, readOnly }) => ({
      path: mountPath,
      from: sourceOf(volumes.find((volume) => volume.name === name)),
      readOnly: readOnly === true,
    })),
  };
}

function containerSeen({ name, image }: Container, statuses: readonly Status[]): ContainerSeen {
  const status = statuses.find((one) => one.name === name);
  const digest = /sha256:[0-9a-f]{64}/.exec(status?.imageID ?? '')?.[0];
  const startedAt = status?.state?.running?.startedAt;
  return {
    name,
    image,
    running: status?.state?.running !== undefined,
    ...(digest === undefined ? {} : { digest }),
    ...(startedAt === undefined ? {} : { startedAt }),
  };
}

function secretsOf(volumes: readonly Volume[], containers: readonly Container[]): string[] {
  const mounted = volumes.flatMap(({ secret, projected }) => [
    ...(secret?.secretName ? [secret.secretName] : []),
    ...(projected?.sources ?? []).flatMap((source) => source.secret?.name ?? []),
  ]);
  const variables = containers.flatMap(({ env }) =>
    (env ?? []).flatMap(({ valueFrom }) => valueFrom?.secretKeyRef?.name ?? []),
  );
  return [...new Set([...mounted, ...variables])];
}

function sourceOf(volume: Volume | undefined): string {
  if (volume?.emptyDir) return volume.emptyDir.medium === 'Memory' ? 'Memory' : 'emptyDir';
  if (volume?.secret) return 'secret';
  if (volume?.configMap) return 'configMap';
  if (volume?.persistentVolumeClaim) return 'claim';
  return 'other';
}
