import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import type { Pod, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import type { Namespaced } from '@quorum-operator/common/kube/types.ts';
import type { ReadDeps } from '../../domain/deps.ts';
import type { Claim } from '../../domain/directory/claims.ts';
import { copiesOfCa } from '../../domain/gateway/tenancy.ts';
import { TRUSTS_ANNOTATION } from '../../domain/pki/annotations.ts';
import { type CaState, caState } from '../../domain/pki/ca.ts';
import { leaves, objectsUsingCa, pods } from '../../domain/pki/ca-usage.ts';
import { certificatesOf, shortFingerprint } from '../../domain/pki/inspect.ts';
import { byTenancy, type Untrusting } from '../../domain/pki/rotation.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { TESSERA_TLS_VOLUME } from '../../domain/tessera/node-link.ts';
import type { ObservedRotation } from './observation.ts';

type GatherDeps = Pick<ReadDeps, 'informers'>;

/**
 * Finds, from the caches, the objects that do not trust the next CA yet or still use a certificate of the previous CA.
 * Both lists are empty outside a rotation.
 * @param secret Secret `organization-ca`, which must be valid
 * @param namespaces the organization's namespace and its Tessera namespace
 * @param all the namespaces of the organizations in the member directory, whose Tesseras trust each other's CAs
 * @param isTenant whether a namespace belongs to a tenant
 */
export function gatherRotation(
  deps: GatherDeps,
  secret: Secret,
  namespaces: readonly string[],
  all: readonly Claim[],
  isTenant: (namespace: string) => boolean = () => false,
): ObservedRotation | undefined {
  const state = caState(secret);
  if (!state) return undefined;
  return {
    state,
    ...byTenancy(state.next === undefined ? [] : untrusting(deps, state, namespaces, all, isTenant)),
    holding: state.previous === undefined ? [] : objectsUsingCa(deps, state.previous, namespaces),
  };
}

function untrusting(
  deps: GatherDeps,
  state: CaState,
  namespaces: readonly string[],
  all: readonly Claim[],
  isTenant: (namespace: string) => boolean,
): Untrusting[] {
  const [next] = certificatesOf(state.next!);
  const missesNextCa = (pem: string | undefined) => !certificatesOf(pem ?? '').includes(next!);
  const entry = (kind: string, { namespace, name }: { namespace: string; name: string }): Untrusting => ({
    object: `${kind} ${namespace}/${name}`,
    isAtTenant: isTenant(namespace) && !namespaces.includes(namespace),
  });
  const configMap = (namespace: string, name: string) => {
    const found = deps.informers.of(CONFIGMAPS).get({ namespace, name });
    return missesNextCa(found?.data?.['ca.crt']) ? [entry('ConfigMap', { namespace, name })] : [];
  };
  const podMissesNextCa = ({ metadata }: Namespaced<Pod>): boolean => {
    const trusted = metadata.annotations?.[TRUSTS_ANNOTATION]?.split('-');
    if (trusted?.includes(shortFingerprint(next!))) return false;
    // Another organization's Tessera needs this CA only if it has peers here, and then it trusts the current CA.
    const isOwn = namespaces.includes(metadata.namespace);
    return isOwn || !trusted || trusted.includes(shortFingerprint(certificatesOf(state.current)[0]!));
  };
  // A tenant's CA is not in `members-ca`.
  const peers = all.some((claim) => namespaces.includes(claim.namespace)) ? all : [];
  return [
    ...namespaces.flatMap((namespace) => configMap(namespace, objectNames.organizationCa)),
    ...peers.flatMap((claim) => configMap(claim.namespace, objectNames.membersCa)),
    ...leaves(deps, namespaces)
      .filter((secret) => missesNextCa(secretText(secret, 'ca.crt')))
      .map((secret) => entry('Secret', secret.metadata)),
    ...copiesOfCa(deps.informers, namespaces[0]!).flatMap((copy) =>
      missesNextCa(copy.ca) ? { object: `ConfigMap ${copy.configMap}`, isAtTenant: copy.isAtTenant } : [],
    ),
    ...peers
      .flatMap((claim) => pods(deps, claim.namespace))
      .filter((pod) => readsAtStart(pod, namespaces.includes(pod.metadata.namespace)))
      .filter(podMissesNextCa)
      .map((pod) => entry('Pod', pod.metadata)),
  ];
}

/** Whether a pod loads this CA only at startup: Tessera does for its peers' CAs, geth for its own Tessera's CA. */
function readsAtStart(pod: Pod, own: boolean): boolean {
  const component = pod.metadata.labels?.[labels.component];
  if (component === 'tessera') return true;
  const volumes = pod.spec?.volumes ?? [];
  return own && component === 'node' && volumes.some(({ name }) => name === TESSERA_TLS_VOLUME);
}
