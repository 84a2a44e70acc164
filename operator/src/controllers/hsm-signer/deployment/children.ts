import { certificateUri, labels, objectNames } from '@quorum-operator/common/base/names.ts';
import {
  CONFIGMAPS,
  DEPLOYMENTS,
  NETWORKPOLICIES,
  PODDISRUPTIONBUDGETS,
  SECRETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { GATEWAY_CONFIG_LABEL } from '../../../domain/gateway/config.ts';
import { GATEWAYS_KEY } from '../../../domain/gateway/peers.ts';
import { type EnsuredCertificate, ensureCertificate } from '../../../domain/pki/certificate.ts';
import { applyChild } from '../../../domain/workload/children/apply.ts';
import { shortHash } from '../../../domain/workload/children/hash.ts';
import { serviceNames } from '../../../domain/workload/networking/service-names.ts';
import { refreshConfigMap } from '../../../domain/workload/pod-status/annotate-pod.ts';
import { withPodSettings } from '../../../domain/workload/pod-template/pod-settings.ts';
import { SIGNER_SCRAPE_NAME } from '../../../domain/workload/pod-template/scrape.ts';
import { decideFence } from '../database/fence.ts';
import type { DeploymentObservation, SignerObservation } from '../observation.ts';
import { parentOf, type SignerParent, signerLabels } from '../parent.ts';
import {
  gatewaysConfigMap,
  signerDeployment,
  signerDisruptionBudget,
  signerGatewaySecret,
  signerNetworkPolicy,
} from './build.ts';
import { deploymentPlanOf } from './plan.ts';

type ChildDeps = Pick<ControllerDeps, 'client' | 'applier' | 'informers' | 'now' | 'config' | 'log'>;

/**
 * Applies the signer's Deployment and its supporting objects. With placement Sidecar, deletes them instead.
 * @returns the pods' certificate, which identifies them as a node to the organization's gateways, and the current
 * Deployment
 */
export async function applyDeployment(
  deps: ChildDeps,
  observation: SignerObservation,
): Promise<{ certificates: EnsuredCertificate[]; reading: Pick<DeploymentObservation, 'deployment' | 'changing'> }> {
  const parent = parentOf(observation.signer);
  const { namespace, name } = parent;
  if (observation.signer.spec.placement !== 'Deployment') {
    await removeDeployment(deps, parent);
    return { certificates: [], reading: {} };
  }
  const certificate = await ensureCertificate(deps, {
    namespace,
    secretName: objectNames.tls(name),
    commonName: name,
    dnsNames: [
      ...serviceNames(name, namespace, deps.config.clusterDomain),
      ...(deps.config.monitoringNamespace === undefined ? [] : [SIGNER_SCRAPE_NAME]),
    ],
    uris: [certificateUri(parent.consortium, parent.organization, 'node', name)],
    usages: ['server', 'client'],
    labels: signerLabels(parent, 'signer'),
    owner: parent.owner,
  });
  const plan = deploymentPlanOf(observation);
  const secret = signerGatewaySecret(parent, plan.gateway);
  await Promise.all([
    applyChild(deps, PODDISRUPTIONBUDGETS, signerDisruptionBudget(parent)),
    deps.applier.createOnly(
      SECRETS,
      secret,
      deps.informers.of(SECRETS).get({ namespace, name: secret.metadata.name }) ?? null,
    ),
  ]);
  const { outdated, writers } = decideFence(observation);
  const desired = withPodSettings(
    signerDeployment(
      parent,
      { ...plan, hasOutdatedPods: outdated.length > 0 && writers.length > 0 },
      secret.metadata.name,
    ),
    deps.config.podDefaults,
    observation.signer.spec.pod,
  );
  const { object, changed } = await applyChild(deps, DEPLOYMENTS, desired);
  await removeOldConfigurations(deps, parent, observation);
  // The cached Deployment may predate a change that this process has already applied.
  const changing = changed || !deps.applier.isCurrent(DEPLOYMENTS, desired, object);
  return { certificates: [certificate], reading: { deployment: object, changing } };
}

/** Applies the NetworkPolicy and the list of nodes. The pods reload the list at once, because the policy ends the old path. */
export async function applyAccess(deps: ChildDeps, observation: SignerObservation): Promise<void> {
  const parent = parentOf(observation.signer);
  const { gateways, directory, tesseraStates, host, hostNodes, pods } = observation.pods!;
  await applyChild(deps, NETWORKPOLICIES, signerNetworkPolicy(parent, { ...observation, hostNodes }));
  const configMap = gatewaysConfigMap(parent, gateways, directory, tesseraStates, host);
  const { changed } = await applyChild(deps, CONFIGMAPS, configMap);
  if (changed)
    await Promise.all(
      pods.map((pod) => refreshConfigMap(deps, pod, 'peers', shortHash(configMap.data![GATEWAYS_KEY]!))),
    );
}

/**
 * Deletes configuration Secrets that neither the template nor a pod references. There is no rollback that needs them:
 * reverting the spec recreates the Secret.
 */
async function removeOldConfigurations(
  deps: ChildDeps,
  { namespace, name }: SignerParent,
  { pods }: SignerObservation,
): Promise<void> {
  const live = deps.informers.of(DEPLOYMENTS).get({ namespace, name });
  const referencingSpecs = JSON.stringify([live?.spec, ...(pods?.pods ?? []).map((pod) => pod.spec)]);
  // Until the Deployment is cached, no Secret is known to be unused.
  if (!live) return;
  const old = deps.informers
    .of(SECRETS)
    .list(namespace)
    .filter(({ metadata }) => metadata.labels?.[labels.instance] === name)
    .filter(({ metadata }) => metadata.labels?.[labels.component] === 'signer' && metadata.labels[GATEWAY_CONFIG_LABEL])
    .filter(
      ({ metadata }) => !referencingSpecs.includes(`"${metadata.name}"`) && olderThanAMinute(metadata, deps.now()),
    );
  for (const { metadata } of old) {
    await deps.client.delete(SECRETS, { namespace, name: metadata.name }, metadata.uid ? { uid: metadata.uid } : {});
  }
}

function olderThanAMinute({ creationTimestamp }: KubeObject['metadata'], now: Date): boolean {
  return creationTimestamp !== undefined && now.getTime() - Date.parse(creationTimestamp) > 60_000;
}

/** Cleans up after a change to placement Sidecar. The PodDisruptionBudget remains, but selects no pods. */
async function removeDeployment(deps: ChildDeps, parent: SignerParent): Promise<void> {
  const { namespace, name } = parent;
  const live = deps.informers.of(DEPLOYMENTS).get({ namespace, name });
  const sibling = signerDisruptionBudget(parent);
  if (!live || !(await deps.applier.remove(DEPLOYMENTS, name, sibling, live))) return;
  for (const [type, child] of [
    [NETWORKPOLICIES, name],
    [CONFIGMAPS, objectNames.gateways(name)],
    [SECRETS, objectNames.tls(name)],
    [SECRETS, objectNames.issuers(name)],
  ] as const) {
    const object = deps.informers.of<KubeObject>(type).get({ namespace, name: child });
    if (object) await deps.applier.remove(type, child, sibling, object);
  }
}
