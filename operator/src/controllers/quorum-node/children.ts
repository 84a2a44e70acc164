import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { certificateUri, objectNames } from '@quorum-operator/common/base/names.ts';
import { TENANTS_FILE } from '@quorum-operator/common/contracts/tenants.ts';
import { SENDERS_FILE } from '@quorum-operator/common/contracts/tessera-sender.ts';
import { generateNodeKey, type NodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  NETWORKPOLICIES,
  PERSISTENTVOLUMECLAIMS,
  SECRETS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import { type KubeObject, keyOf } from '@quorum-operator/common/kube/types.ts';
import { peerService } from '../../domain/consensus/peer-service.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { allNodes } from '../../domain/directory/directory.ts';
import { nodeKeySecret } from '../../domain/directory/node-key-secret.ts';
import { gatewayConfigSecret } from '../../domain/gateway/config.ts';
import { peersConfigMap } from '../../domain/gateway/peers.ts';
import { nodeNetworkPolicy } from '../../domain/network/node-policy.ts';
import { type IssuingCa, issuingCa } from '../../domain/pki/ca.ts';
import { CaMissingError, type EnsuredCertificate, ensureCertificate } from '../../domain/pki/certificate.ts';
import { readObject } from '../../domain/read-object.ts';
import { applyBudget } from '../../domain/rollout/disruption-budget.ts';
import { tesseraStatesFile } from '../../domain/tessera/network-states.ts';
import { isSameTessera, type TesseraRef, tesseraOf } from '../../domain/tessera/node-link.ts';
import { nodesCaName } from '../../domain/tessera/secrets.ts';
import { applyChild } from '../../domain/workload/children/apply.ts';
import { shortHash, stableJson } from '../../domain/workload/children/hash.ts';
import { gatewayNames, type NodeParent, nodeLabels } from '../../domain/workload/children/node-parent.ts';
import { podName } from '../../domain/workload/pod-status/pod.ts';
import { withPodSettings } from '../../domain/workload/pod-template/pod-settings.ts';
import { withRequestedImages } from '../../domain/workload/pod-template/requested-images.ts';
import { growVolume } from '../../domain/workload/sizing/grow-volume.ts';
import { bansFile } from './bans.ts';
import { databaseClaim } from './build/database-claim.ts';
import { disruptionBudget } from './build/disruption-budget.ts';
import { externalPeerService } from './build/external-service.ts';
import { HOLD_FILE } from './build/geth-containers.ts';
import { onlyHeightRose } from './build/seal-guard.ts';
import { gatewayService } from './build/service.ts';
import { GENERATION_ANNOTATION, IMAGES_ANNOTATION, nodeStatefulSet } from './build/stateful-set.ts';
import { transitionsFile } from './build/transition-guard.ts';
import { exposedByService } from './exposure.ts';
import { isDeclaredValidator, type KeptTemplate, type NodeObservation, podSettingsOf } from './observation.ts';
import { accessOf, embeddedDatabaseClaim, gatewayPlanOf, parentOf, podPlanOf } from './plan.ts';
import { sealingFiles } from './sealing-hold.ts';
import { certificateSecretOf, deployedTesseras, tesserasInUse } from './tessera-connection.ts';

type ChildDeps = Pick<ControllerDeps, 'client' | 'applier' | 'informers' | 'events' | 'now' | 'config'>;

/** A node gets these objects even while it cannot start. */
export async function applyBaseResources(deps: ChildDeps, observation: NodeObservation): Promise<void> {
  const parent = parentOf(observation);
  const { name, namespace, consortium, organization } = parent;
  await Promise.all([
    applyChild(deps, SERVICES, peerService({ node: name, namespace, consortium, organization })),
    applyChild(deps, SERVICES, gatewayService(parent)),
    applyChild(deps, NETWORKPOLICIES, nodeNetworkPolicy(parent, accessOf(observation))),
    applyBudget(deps, disruptionBudget(parent, observation.evictable)),
    applyExternalService(deps, observation),
  ]);
}

async function applyExternalService(deps: ChildDeps, observation: NodeObservation): Promise<void> {
  const parent = parentOf(observation);
  const type = observation.node.spec.exposure?.type;
  if (exposedByService(type)) {
    await applyChild(
      deps,
      SERVICES,
      externalPeerService(
        parent,
        type,
        accessOf(observation).remote.cidrs,
        observation.node.spec.exposure,
        observation.externalService,
      ),
    );
    return;
  }
  const { externalService } = observation;
  if (!externalService) return;
  await deps.applier.remove(SERVICES, externalService.metadata.name, gatewayService(parent), externalService);
}

/** Returns the identity if a key was created. The Consortium controller creates the keys of declared validators. */
export async function createNodeKey(deps: ChildDeps, observation: NodeObservation): Promise<NodeIdentity | undefined> {
  const { identity, node } = observation;
  // An adopted node must keep its existing key, which is its identity.
  if (identity || observation.keyProblem || node.status?.address || node.spec.adopt || isDeclaredValidator(observation))
    return undefined;
  const key = generateNodeKey();
  const { name, namespace, consortium, organization } = parentOf(observation);
  const { created } = await deps.applier.createOnly(
    SECRETS,
    nodeKeySecret({ node: name, namespace, consortium, organization }, key),
    null,
  );
  return created ? { address: key.address, publicKey: key.publicKey, nodeId: key.nodeId } : undefined;
}

/** @param keepsTemplate whether the next pod still uses the previous Tessera */
export async function ensureCertificates(
  deps: ChildDeps,
  observation: NodeObservation,
  keepsTemplate: boolean,
): Promise<EnsuredCertificate[]> {
  const parent = parentOf(observation);
  const { name, namespace, consortium, organization } = parent;
  const common = {
    namespace,
    commonName: name,
    uris: [certificateUri(consortium, organization, 'node', name)],
    labels: nodeLabels(parent),
    owner: parent.owner,
  };
  const gateway = ensureCertificate(deps, {
    ...common,
    secretName: objectNames.tls(name),
    dnsNames: gatewayNames(parent, deps.config.clusterDomain),
    usages: ['server', 'client'],
  });
  const deployed = deployedTesseras(observation);
  const tesseras = keepsTemplate && deployed.length > 0 ? deployed : tesserasInUse(observation);
  const clientCertificates = tesseras.map(async (tessera) => {
    const ca = await tesseraClientCa(deps, observation, tessera);
    return ca
      ? ensureCertificate(deps, {
          ...common,
          ca,
          secretName: certificateSecretOf(tessera, observation),
          usages: ['client'],
          // Long-lived, because geth reads it only at startup and each renewal restarts the node.
          days: 365,
        })
      : [];
  });
  return (await Promise.all([gateway, ...clientCertificates])).flat();
}

/**
 * Returns the CA whose client certificates a Tessera accepts. The node trusts the organization's CA, which issues
 * Tessera's server certificate.
 * @returns undefined if a previous Tessera was deleted along with this CA, in which case the pod keeps its certificate
 */
async function tesseraClientCa(
  deps: ChildDeps,
  { cas, node }: NodeObservation,
  tessera: TesseraRef,
): Promise<IssuingCa | undefined> {
  const key = { namespace: tessera.namespace, name: nodesCaName(tessera.name) };
  const ca = issuingCa(await readObject(deps, SECRETS, key));
  if (ca) return { ...ca, bundle: cas.organization };
  if (!isSameTessera(tessera, tesseraOf(node))) return undefined;
  throw new CaMissingError(
    `Waiting for TesseraNode ${tessera.name} to create Secret ${key.namespace}/${key.name}, the CA for its nodes' client certificates.`,
  );
}

/** Deletes the node's unused Tessera client certificates, because each grants access to payloads. */
export async function removeOldCertificates(
  deps: Pick<ChildDeps, 'client' | 'informers'>,
  observation: NodeObservation,
): Promise<void> {
  const { name, namespace, uid: owner } = observation.node.metadata;
  const used = tesserasInUse(observation).map((tessera) => certificateSecretOf(tessera, observation));
  const old = deps.informers
    .of(SECRETS)
    .list(namespace)
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === owner))
    .filter(({ metadata }) => metadata.name.startsWith(`${name}-ptm-`) && !used.includes(metadata.name));
  for (const { metadata } of old)
    await deps.client.delete(SECRETS, { namespace, name: metadata.name }, { uid: metadata.uid! });
}

function tesseraFiles({
  senders = {},
  heldFor,
  tesseraStates,
}: Pick<NodeObservation, 'senders' | 'heldFor' | 'tesseraStates'>): Record<string, string> {
  return {
    ...(Object.keys(senders).length > 0 && { [SENDERS_FILE]: stableJson(senders) }),
    ...(heldFor && { [HOLD_FILE]: heldFor.name }),
    ...tesseraStatesFile(tesseraStates),
  };
}

/** Returns a hash of the files if the running pod should reload them. */
export async function applyPeers(deps: ChildDeps, observation: NodeObservation): Promise<string | undefined> {
  const { directory, identity, pod } = observation;
  if (!directory || !identity) return undefined;
  const lists = peersConfigMap(parentOf(observation), directory, identity.publicKey, observation.gateways, {
    ...tesseraFiles(observation),
    ...(observation.tenants && { [TENANTS_FILE]: JSON.stringify(observation.tenants.file) }),
    ...bansFile(observation),
    ...transitionsFile(observation.genesis, observation.consortium?.status?.transitions),
    ...sealingFiles(observation),
  });
  const { name, namespace } = lists.metadata;
  const live = deps.informers.of(CONFIGMAPS).get({ name, namespace });
  // Skip a new node until the directory lists it, since the lists would only be rewritten.
  if (!live && !allNodes(directory).some(({ publicKey }) => publicKey === identity.publicKey)) return undefined;
  const { changed } = await deps.applier.apply(CONFIGMAPS, lists, live ?? null);
  return changed && pod && !onlyHeightRose(live?.data, lists.data) ? shortHash(stableJson(lists.data)) : undefined;
}

export async function applyWorkload(deps: ChildDeps, observation: NodeObservation): Promise<StatefulSet> {
  const parent = parentOf(observation);
  const { statefulSet } = observation;
  if (statefulSet && (await isOfLaterSpec(deps, statefulSet, parent.owner))) return statefulSet;
  const config = gatewayConfigSecret(parent, gatewayPlanOf(observation));
  const { name, namespace } = config.metadata;
  // The Secret is immutable and named by its content, so an existing one is already correct.
  await deps.applier.createOnly(SECRETS, config, deps.informers.of(SECRETS).get({ name, namespace }) ?? null);
  const plan = podPlanOf(observation, name);
  if (plan.signer?.embeddedDatabaseClaim) await createDatabaseClaim(deps, parent, plan.storage.storageClassName);
  const template = claimTemplate(observation.statefulSet);
  const built = withPodSettings(
    nodeStatefulSet(parent, { ...plan, storage: template ?? plan.storage }),
    podSettingsOf(observation),
  );
  const newest = withRequestedImages(built);
  const { kept } = observation;
  const { object } = await applyChild(deps, STATEFULSETS, kept ? withKept(newest, kept) : newest);
  const { adopt, storage } = observation.node.spec;
  if (template && template.size !== storage.size && adopt?.mode !== 'InPlace')
    await growVolume(deps, observation.node, `data-${podName(parent.name)}`, storage.size);
  return object;
}

function withKept({ metadata, spec, ...rest }: StatefulSet, { template, images }: KeptTemplate): StatefulSet {
  const annotations = { ...metadata.annotations, [IMAGES_ANNOTATION]: images };
  return { ...rest, metadata: { ...metadata, annotations }, spec: { ...spec, template } };
}

/**
 * Whether another operator instance built the StatefulSet from a newer spec than this cache has. Reverting it would
 * cause an extra restart. Anyone can write the annotation, so the API server must confirm the generation.
 */
async function isOfLaterSpec(deps: ChildDeps, { metadata }: StatefulSet, node: KubeObject): Promise<boolean> {
  const builtFrom = Number(metadata.annotations?.[GENERATION_ANNOTATION]);
  if (!(builtFrom > (node.metadata.generation ?? 0))) return false;
  const now = await deps.client.get(QUORUMNODES, keyOf(node));
  return now?.metadata.uid === node.metadata.uid && (now?.metadata.generation ?? 0) >= builtFrom;
}

async function createDatabaseClaim(deps: ChildDeps, parent: NodeParent, storageClassName?: string): Promise<void> {
  const claim = databaseClaim(parent, embeddedDatabaseClaim(parent.name), storageClassName);
  const { name, namespace } = claim.metadata;
  const live = deps.informers.of(PERSISTENTVOLUMECLAIMS).get({ name, namespace });
  await deps.applier.createOnly(PERSISTENTVOLUMECLAIMS, claim, live ?? null);
}

function claimTemplate(statefulSet: StatefulSet | undefined): { size: string; storageClassName?: string } | undefined {
  const claim = statefulSet?.spec?.volumeClaimTemplates?.[0]?.spec;
  const size = claim?.resources?.requests?.storage;
  if (typeof size !== 'string') return undefined;
  return { size, ...(claim?.storageClassName ? { storageClassName: claim.storageClassName } : {}) };
}
