import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { bannedKeys } from '@quorum-operator/common/api/permissioning.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, HSMSIGNERS, QUORUMBACKUPS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { gethReadsKey, nodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import { CONFIGMAPS, JOBS, PODS, SECRETS, SERVICES, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { earlierConfigurations } from '../../domain/consensus/earlier-configurations.ts';
import { isGenesisConfirmed } from '../../domain/consensus/genesis-use.ts';
import type { ReadDeps } from '../../domain/deps.ts';
import { tenantRefusal } from '../../domain/directory/accepted.ts';
import { databaseNode, nodesOfSigner } from '../../domain/gateway/database-node.ts';
import { gatewaysOf, readDirectory, readGenesis, readGenesisValidators } from '../../domain/gateway/inputs.ts';
import { nodeIssuers, readIssuers } from '../../domain/gateway/issuers.ts';
import { inPodSigner } from '../../domain/gateway/signer.ts';
import type { GatewayReading } from '../../domain/gateway-client/gateway-watch.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { reasons } from '../../domain/reasons/quorum-node.ts';
import { withMissingClass } from '../../domain/retention/missing-class.ts';
import { cordonedKubeNode } from '../../domain/rollout/cordoned-nodes.ts';
import { nodesOf } from '../../domain/rollout/other-nodes.ts';
import { readTesseraStates } from '../../domain/tessera/network-states.ts';
import { type TesseraRef, tesseraOf } from '../../domain/tessera/node-link.ts';
import { podName } from '../../domain/workload/pod-status/pod.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { withoutBanned } from './bans.ts';
import type { NodeObservation } from './observation.ts';
import { isDeclaredValidator } from './observation.ts';
import { reportsUndeclared } from './permissioning.ts';
import { readClaims } from './retention.ts';
import { otherNodes, validatorPods } from './rollout/other-nodes.ts';
import { readTenants } from './tenants.ts';
import { tesseraIn } from './tessera-connection.ts';

type NodeKeyReading = Pick<NodeObservation, 'identity' | 'keySecret' | 'keyProblem' | 'keyNeedsCleaning'>;
type GatherDeps = ReadDeps<'config' | 'now'>;

/**
 * Reads from the caches, except for user-owned objects such as JWK Set ConfigMaps.
 * @param now.prepared whether the operator may read in the node's namespace; if not, only the caches are used
 */
export async function gather(
  deps: GatherDeps,
  node: QuorumNode,
  now: { readonly gateway: GatewayReading | undefined; readonly prepared: boolean },
): Promise<NodeObservation> {
  const cached = <T extends KubeObject>(type: ResourceType<T>, name: string, namespace = node.metadata.namespace) =>
    deps.informers.of(type).get({ name, ...(namespace ? { namespace } : {}) });
  const all = <T extends KubeObject>(type: ResourceType<T>): T[] =>
    deps.informers.of(type).list(node.metadata.namespace);
  const { name } = node.metadata;
  const { consortiumRef, signerRef, tesseraRef, adopt } = node.spec;
  const consortium = deps.informers.of(CONSORTIUMS).get({ name: consortiumRef.name });
  const signer = signerRef && cached(HSMSIGNERS, signerRef.name);
  const tessera = tesseraRef && cached(TESSERANODES, tesseraRef.name, tesseraRef.namespace);
  const operator = {
    namespace: deps.config.namespace,
    sidecarImage: deps.config.sidecarImage,
    defaultQuorumImage: deps.config.defaultImages.quorum,
    defaultSofthsmImage: deps.config.defaultImages.softhsm,
    podDefaults: deps.config.podDefaults,
  };
  const genesisConfigMap = cached(CONFIGMAPS, chainConfigMapName(consortium, consortiumRef.name) ?? '');
  const genesis = readGenesis(genesisConfigMap);
  const claims = now.prepared ? await readClaims(deps, node, cached(PODS, podName(name))) : undefined;
  const hasRemnants = (claims ?? []).length > 0 || cached(STATEFULSETS, name) !== undefined;
  const key = now.prepared ? await readNodeKey(deps, node, consortium, hasRemnants) : {};
  const directory = readDirectory(cached(CONFIGMAPS, objectNames.members(consortiumRef.name)));
  return {
    node,
    consortium,
    operator,
    genesis,
    earlierConfigurations:
      signer &&
      genesis &&
      earlierConfigurations(consortiumRef.name, genesis.configMap!, all(CONFIGMAPS), consortium?.status?.transitions),
    genesisValidators: readGenesisValidators(cached(CONFIGMAPS, objectNames.genesis(consortiumRef.name))),
    genesisUnconfirmed: consortium && genesis && !isGenesisConfirmed(consortium, genesis.sha256),
    directory: withoutBanned(directory, bannedKeys(consortium?.spec), key.identity?.publicKey),
    undeclaredPermissioning: nodesOf(deps.informers, consortiumRef.name).some(reportsUndeclared),
    cas: {
      organization: cached(CONFIGMAPS, objectNames.organizationCa)?.data?.['ca.crt'],
      operator: cached(CONFIGMAPS, objectNames.operatorCa)?.data?.['ca.crt'],
    },
    ...key,
    claims,
    adoptionInputs:
      now.prepared && adopt
        ? {
            jobs: all(JOBS),
            pods: await Promise.all(all(PODS).map((pod) => withMissingClass(deps, pod))),
            genesisConfigMap,
          }
        : undefined,
    peerService: cached(SERVICES, objectNames.peerService(name)),
    externalService: cached(SERVICES, objectNames.externalPeerService(name)),
    signer,
    signerDatabaseNode: signer && databaseNode(nodesOfSigner(deps.informers, signer), signer.status?.database?.node),
    tessera,
    senders: defaultSenders(deps, [tesseraOf(node), tesseraIn(cached(PODS, podName(name)), { node, consortium })]),
    tesseraStates: inPodSigner({ node, signer })
      ? readTesseraStates(deps, directory, node.spec.organization)
      : undefined,
    issuers: now.prepared ? await readIssuers(deps, node, nodeIssuers(node, signer)) : [],
    statefulSet: cached(STATEFULSETS, name),
    pod: await withMissingClass(deps, cached(PODS, podName(name))),
    gateway: now.gateway,
    cordoned: cordonedKubeNode(deps.informers, cached(PODS, podName(name))),
    copyFor: copyRequest(deps, node),
    others: otherNodes(deps, node, operator),
    validatorPods: validatorPods(deps, node),
    tenantRefusal: tenantRefusal(deps.informers, node),
    tenants: readTenants(deps.informers, node, consortium),
    gateways: gatewaysOf(
      nodesOf(deps.informers, consortiumRef.name).filter((other) => other.metadata.uid !== node.metadata.uid),
      node.spec.organization,
      node.metadata.namespace,
    ),
  };
}

function defaultSenders(
  { informers }: GatherDeps,
  tesseras: readonly (TesseraRef | undefined)[],
): Record<string, string> {
  const entries = tesseras.flatMap((key): [string, string][] => {
    const sender = key && informers.of(TESSERANODES).get(key)?.status?.publicKeys?.[0];
    return key && typeof sender === 'string' ? [[key.name, sender]] : [];
  });
  return Object.fromEntries(entries);
}

export function copyRequest(
  { informers }: Pick<GatherDeps, 'informers'>,
  { metadata, spec }: QuorumNode,
): string | undefined {
  const requestsCopy = ({ metadata: { deletionTimestamp }, spec: backup, status }: QuorumBackup) =>
    !deletionTimestamp &&
    status?.copy?.node === metadata.name &&
    backup.organization === spec.organization &&
    backup.consortiumRef.name === spec.consortiumRef.name;
  return informers.of(QUORUMBACKUPS).list(metadata.namespace).find(requestsCopy)?.metadata.name;
}

/** Undefined while declared transitions are undecided: a node that had a transition cannot start without one. */
function chainConfigMapName(consortium: Consortium | undefined, name: string): string | undefined {
  const configured = consortium?.status?.chainConfiguration?.configMap;
  const undecided = configured === undefined && (consortium?.spec.transitions?.length ?? 0) > 0;
  return undecided ? undefined : (configured ?? objectNames.genesis(name));
}

/** Falls back to the API server: a Secret from `kubectl create` lacks the operator's labels and is not cached. */
async function readNodeKey(
  deps: GatherDeps,
  node: QuorumNode,
  consortium: Consortium | undefined,
  hasRemnants: boolean,
): Promise<NodeKeyReading> {
  const key: Key = { namespace: node.metadata.namespace, name: objectNames.nodeKey(node.metadata.name) };
  let secret = deps.informers.of(SECRETS).get(key);
  const reason = getCondition(node.status?.conditions, 'Ready')?.reason;
  const userProvided =
    consortium?.spec.genesis.import || reason === reasons.NodeKeyNotReady || reason === reasons.KeyInvalid;
  const exists = node.status?.address !== undefined || node.spec.adopt || isDeclaredValidator({ node, consortium });
  if (!secret && (exists || hasRemnants || userProvided)) secret = await deps.client.get(SECRETS, key);
  if (!secret) return {};
  return {
    keySecret: { kind: SECRETS.kind, metadata: secret.metadata },
    ...parseNodeKey(node, secretText(secret, 'nodekey')),
  };
}

function parseNodeKey(node: QuorumNode, nodekey: string | undefined): NodeKeyReading {
  // A node that had a key reports KeyLost.
  if (nodekey === undefined) return node.status?.address ? {} : { keyProblem: 'key nodekey is missing' };
  try {
    return { identity: nodeIdentity(nodekey), keyNeedsCleaning: !gethReadsKey(nodekey) };
  } catch (error) {
    return { keyProblem: messageOf(error) };
  }
}
