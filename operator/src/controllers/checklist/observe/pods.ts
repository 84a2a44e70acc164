import type { Container, ContainerStatus, Pod, Volume } from '@quorum-operator/common/kube/manifests.ts';
import { podIsReady, readySince } from '../../../domain/workload/pod-status/pod.ts';
import type { ContainerObservation, PodObservation } from '../observations.ts';
import { codeHooksOf, hostAccessOf } from './pod-additions.ts';

/** A pod that has terminated for good, as after an eviction, is still listed. */
export function hasEnded({ status }: Pod): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed';
}

export function podObservation(pod: Pod): PodObservation {
  const { spec, status = {}, metadata } = pod;
  const ready = podIsReady(pod);
  const readyAt = ready ? readySince(pod)?.toISOString() : undefined;
  const init = spec.initContainers ?? [];
  const sidecars = init.filter(({ restartPolicy }) => restartPolicy === 'Always');
  const main = spec.containers ?? [];
  const containers = [...main, ...sidecars];
  const statuses = [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])];
  const volumes = spec.volumes ?? [];
  return {
    name: metadata.name,
    uid: metadata.uid ?? '',
    ready,
    ...(metadata.creationTimestamp ? { createdAt: metadata.creationTimestamp } : {}),
    ...(readyAt ? { readyAt } : {}),
    ...(metadata.deletionTimestamp ? { endsAt: metadata.deletionTimestamp } : {}),
    ...(spec.nodeName ? { kubeNode: spec.nodeName } : {}),
    ...(status.podIP ? { address: status.podIP } : {}),
    ...(status.qosClass ? { qosClass: status.qosClass } : {}),
    containers: containers.map((one) => containerObservation(one, statuses)),
    initContainers: init.filter((one) => !sidecars.includes(one)).map(({ name }) => name),
    codeHooks: [...main, ...init].flatMap(codeHooksOf),
    hostAccess: hostAccessOf(spec),
    ephemeral: (spec.ephemeralContainers ?? []).map(({ name }) => name),
    secrets: secretsOf(volumes, [...containers, ...init]),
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

function containerObservation(
  { name, image = '' }: Container,
  statuses: readonly ContainerStatus[],
): ContainerObservation {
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
