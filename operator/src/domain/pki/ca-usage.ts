import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import type { Pod, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { PODS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { Namespaced } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { CERTIFICATE_ANNOTATION, ISSUER_PROBE_NAME } from './annotations.ts';
import { inspect, issuedBy } from './inspect.ts';
import { isOfBackup, secretText } from './secrets.ts';

type GatherDeps = Pick<ControllerDeps, 'informers'>;

/** Secrets with a certificate from the previous CA, and pods that still use a certificate they read at startup. */
export function objectsUsingCa(deps: GatherDeps, previous: string, namespaces: readonly string[]): string[] {
  const leafSecrets = leaves(deps, namespaces);
  const old = leafSecrets.filter((secret) => issuedBy(secretText(secret, 'tls.crt') ?? '', previous));
  const fingerprints = new Set(
    leafSecrets.flatMap((secret) => {
      const pem = secretText(secret, 'tls.crt');
      return pem ? [inspect(pem).fingerprint] : [];
    }),
  );
  const running = namespaces.flatMap((namespace) => pods(deps, namespace));
  const outdated = running.filter((pod) => {
    const used = pod.metadata.annotations?.[CERTIFICATE_ANNOTATION];
    return used !== undefined && !fingerprints.has(used);
  });
  return [
    ...old.map((secret) => `Secret ${secret.metadata.namespace}/${secret.metadata.name}`),
    ...outdated.map((pod) => `Pod ${pod.metadata.namespace}/${pod.metadata.name}`),
  ];
}

/** A backup's certificate counts only while its pod runs, or a one-off backup would block a rotation forever. */
export function leaves(deps: GatherDeps, namespaces: readonly string[]): Namespaced<Secret>[] {
  return namespaces
    .flatMap((namespace) => deps.informers.of(SECRETS).list(namespace))
    .filter(
      ({ type, metadata }) =>
        type === 'kubernetes.io/tls' && ![objectNames.organizationCa, ISSUER_PROBE_NAME].includes(metadata.name),
    )
    .filter((secret) => !isOfBackup(secret) || isBackupRunning(deps, secret));
}

function isBackupRunning(deps: GatherDeps, { metadata }: Namespaced<Secret>): boolean {
  const backup = metadata.labels?.[labels.instance];
  return pods(deps, metadata.namespace).some(
    (pod) => isOfBackup(pod) && pod.metadata.labels?.[labels.instance] === backup,
  );
}

export function pods(deps: GatherDeps, namespace: string): Namespaced<Pod>[] {
  return deps.informers
    .of(PODS)
    .list(namespace)
    .filter((pod) => pod.status?.phase !== 'Succeeded' && pod.status?.phase !== 'Failed');
}
