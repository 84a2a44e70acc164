import type { OtherDoor } from '../../../signer-sidecar/src/config.ts';
import type { Consortium } from '../api/consortium.ts';
import type { HsmSigner } from '../api/hsm-signer.ts';
import type { QuorumNode } from '../api/quorum-node.ts';
import { CONSORTIUMS, HSMSIGNERS, QUORUMBACKUPS, QUORUMNODES, TESSERANODES } from '../api/resources.ts';
import type { TesseraNode } from '../api/tessera-node.ts';
import { COMPRESSED_GENESIS_KEY, storedGenesis } from '../consensus/genesis-file.ts';
import { confirms } from '../consensus/genesis-use.ts';
import { parseImportedGenesis } from '../consensus/import.ts';
import { gethReadsKey, nodeIdentity } from '../consensus/node-key.ts';
import { MEMBERS_KEY, type MemberDirectory, parseDirectory } from '../consortium/directory.ts';
import type { ControllerDeps } from '../deps.ts';
import { getCondition } from '../kube/conditions.ts';
import { CONFIGMAPS, PODS, SECRETS, SERVICES, STATEFULSETS } from '../kube/resources.ts';
import type { Condition, Key, KubeObject, ResourceType } from '../kube/types.ts';
import { audience, objectNames, ports } from '../names.ts';
import { secretText } from '../pki/secrets.ts';
import { cordonedMachine } from '../rollout/machines.ts';
import { nodesOf, otherNodes } from '../rollout/others.ts';
import { earlierConfigurations } from '../transitions/earlier.ts';
import { podName } from '../workload/pod.ts';
import { readJwks } from './jwks.ts';
import type { DoorReading, GenesisReading, IssuerReading, JwksReading, NodeObservation } from './observation.ts';
import { isDeclaredValidator } from './observation.ts';
import { reasons } from './reasons.ts';

type GatherDeps = Pick<ControllerDeps, 'client' | 'informers' | 'config'>;

/**
 * Reads everything about a node once, from the caches but for what users own: ConfigMaps with their keys.
 * @param now.prepared the operator may read in the node's namespace; before that only the caches are looked at
 */
export async function gather(
  deps: GatherDeps,
  node: QuorumNode,
  now: { readonly door: DoorReading | undefined; readonly prepared: boolean },
): Promise<NodeObservation> {
  const cached = <T extends KubeObject = KubeObject>(
    type: ResourceType,
    name: string,
    namespace = node.metadata.namespace,
  ) => deps.informers.of<T>(type).get({ name, ...(namespace ? { namespace } : {}) });
  const { name } = node.metadata;
  const { consortiumRef, signerRef, tesseraRef } = node.spec;
  const consortium = deps.informers.of<KubeObject>(CONSORTIUMS).get({ name: consortiumRef.name }) as
    | Consortium
    | undefined;
  const signer = signerRef && (cached(HSMSIGNERS, signerRef.name) as HsmSigner | undefined);
  const tessera =
    tesseraRef && (cached(TESSERANODES, tesseraRef.name, tesseraRef.namespace) as TesseraNode | undefined);
  const operator = {
    namespace: deps.config.namespace,
    sidecarImage: deps.config.sidecarImage,
    defaultQuorumImage: deps.config.defaultImages.quorum,
    defaultSofthsmImage: deps.config.defaultImages.softhsm,
  };
  const genesis = readGenesis(cached(CONFIGMAPS, givenGenesis(consortium, consortiumRef.name) ?? ''));
  return {
    node,
    consortium,
    operator,
    genesis,
    earlierConfigurations:
      signer &&
      genesis &&
      earlierConfigurations(
        consortiumRef.name,
        genesis.configMap!,
        deps.informers.of<KubeObject>(CONFIGMAPS).list(node.metadata.namespace),
      ),
    genesisUnconfirmed: consortium && genesis && !confirms(consortium, genesis.sha256),
    directory: readDirectory(cached(CONFIGMAPS, objectNames.members(consortiumRef.name))),
    authorities: {
      organization: cached(CONFIGMAPS, objectNames.organizationCa)?.data?.['ca.crt'],
      operator: cached(CONFIGMAPS, objectNames.operatorCa)?.data?.['ca.crt'],
    },
    ...(now.prepared ? await readNodeKey(deps, node, consortium) : {}),
    peerService: cached(SERVICES, objectNames.peerService(name)),
    externalService: cached(SERVICES, objectNames.externalPeerService(name)),
    signer,
    signerKeeper: signerRef && signerKeeper(deps, node, signerRef.name),
    tessera,
    issuers: now.prepared ? await readIssuers(deps, node, signer) : [],
    statefulSet: cached(STATEFULSETS, name),
    pod: cached(PODS, podName(name)),
    door: now.door,
    cordoned: cordonedMachine(deps.informers, cached(PODS, podName(name))),
    copyFor: copyWish(deps, node),
    others: otherNodes(deps, node, operator),
    doors: doorsOf(
      nodesOf(deps.informers.of<KubeObject>(QUORUMNODES), consortiumRef.name).filter(
        (other) => other.metadata.uid !== node.metadata.uid,
      ),
      node.spec.organization,
      node.metadata.namespace!,
    ),
  };
}

/** The oldest node of the namespace that names the signer. */
function signerKeeper({ informers }: GatherDeps, { metadata }: QuorumNode, signer: string): string | undefined {
  const age = ({ metadata: { creationTimestamp, name } }: KubeObject) => `${creationTimestamp} ${name}`;
  const [first] = informers
    .of<KubeObject>(QUORUMNODES)
    .list(metadata.namespace)
    .filter(({ spec }) => spec.signerRef?.name === signer)
    .sort((one, other) => (age(one) < age(other) ? -1 : 1));
  return first?.metadata.name;
}

/** The QuorumBackup that asks for a cold copy of this node. */
export function copyWish(
  { informers }: Pick<GatherDeps, 'informers'>,
  { metadata, spec }: QuorumNode,
): string | undefined {
  const asks = ({ metadata: { deletionTimestamp }, spec: backup, status }: KubeObject) =>
    !deletionTimestamp &&
    status?.copy?.node === metadata.name &&
    backup.organization === spec.organization &&
    backup.consortiumRef.name === spec.consortiumRef.name;
  return informers.of<KubeObject>(QUORUMBACKUPS).list(metadata.namespace).find(asks)?.metadata.name;
}

/**
 * ConfigMap with the genesis that nodes are given now, transitions included.
 * @returns undefined while transitions are declared and it is not decided yet which of them nodes get: without them a node that had one does not start.
 */
function givenGenesis(consortium: Consortium | undefined, name: string): string | undefined {
  const given = consortium?.status?.chainConfiguration?.configMap;
  const undecided = given === undefined && (consortium?.spec.transitions?.length ?? 0) > 0;
  return undecided ? undefined : (given ?? objectNames.genesis(name));
}

/** The genesis as the Consortium's controller stored it. */
export function readGenesis(configMap: KubeObject | undefined): GenesisReading | undefined {
  const text = storedGenesis(configMap);
  const configHash: unknown = configMap?.data?.configHash;
  const genesis = text === undefined ? undefined : parseImportedGenesis(text);
  if (genesis?.kind !== 'genesis' || typeof configHash !== 'string') return undefined;
  const { sha256, chainId, gasLimit, effective } = genesis;
  const compressed = configMap!.binaryData?.[COMPRESSED_GENESIS_KEY] !== undefined;
  const { name, uid } = configMap!.metadata;
  return { configMap: name, uid, sha256, configHash, chainId, gasLimit, compressed, effective };
}

/** The member directory as the Consortium's controller delivered it. */
export function readDirectory(configMap: KubeObject | undefined): MemberDirectory | undefined {
  const text: unknown = configMap?.data?.[MEMBERS_KEY];
  return typeof text === 'string' ? parseDirectory(text) : undefined;
}

/**
 * A key that the cache does not have is asked for before anybody calls it lost, or waits for it: what a person brings, with `kubectl create secret`,
 * has none of the labels by which caches are filled.
 */
async function readNodeKey(
  deps: GatherDeps,
  node: QuorumNode,
  consortium: Consortium | undefined,
): Promise<Pick<NodeObservation, 'identity' | 'keyProblem' | 'keyNeedsCleaning'>> {
  const key: Key = { namespace: node.metadata.namespace!, name: objectNames.nodeKey(node.metadata.name) };
  let secret = deps.informers.of(SECRETS).get(key);
  const reason = getCondition(node.status?.conditions as Condition[] | undefined, 'Ready')?.reason;
  const brought =
    consortium?.spec.genesis.import || reason === reasons.NodeKeyNotReady || reason === reasons.KeyInvalid;
  const exists = node.status?.address !== undefined || node.spec.adopt || isDeclaredValidator({ node, consortium });
  if (!secret && (exists || brought)) secret = await deps.client.get(SECRETS, key);
  if (!secret) return {};
  const nodekey = secretText(secret, 'nodekey');
  // A node that had a key reports KeyLost.
  if (nodekey === undefined) return node.status?.address ? {} : { keyProblem: 'key nodekey is missing' };
  try {
    return { identity: nodeIdentity(nodekey), keyNeedsCleaning: !gethReadsKey(nodekey) };
  } catch (error) {
    return { keyProblem: (error as Error).message };
  }
}

type IssuerSpec = QuorumNode['spec']['rpc']['issuers'][number];

/** The node's issuers, then those of its signer whose name is not among them. */
function readIssuers(deps: GatherDeps, node: QuorumNode, signer: HsmSigner | undefined): Promise<IssuerReading[]> {
  const { spec, metadata } = node;
  return readJwksOf(
    deps,
    { namespace: metadata.namespace!, consortium: spec.consortiumRef.name, organization: spec.organization },
    [
      ...spec.rpc.issuers.map((issuer, index) => ({ spec: issuer, field: `spec.rpc.issuers[${index}]` })),
      ...(signer?.spec.issuers ?? []).map((issuer, index) => ({
        spec: issuer,
        field: `spec.issuers[${index}] of HsmSigner ${signer!.metadata.name}`,
      })),
    ],
  );
}

/** Issuers with their keys; of two with one name the first counts. */
export function readJwksOf(
  deps: Pick<GatherDeps, 'client'>,
  of: { readonly namespace: string; readonly consortium: string; readonly organization: string },
  wanted: readonly { readonly spec: IssuerSpec; readonly field: string }[],
): Promise<IssuerReading[]> {
  const first = wanted.filter(
    ({ spec }, index) => wanted.findIndex((other) => other.spec.issuer === spec.issuer) === index,
  );
  const configMaps = new Map<string, Promise<KubeObject | undefined>>();
  const read = (name: string) => {
    const known = configMaps.get(name) ?? deps.client.get(CONFIGMAPS, { namespace: of.namespace, name });
    configMaps.set(name, known);
    return known;
  };
  return Promise.all(
    first.map(async ({ spec, field }) => ({
      issuer: spec.issuer,
      audience: spec.audience ?? audience(of.consortium, of.organization),
      field,
      keys: await readKeys(spec, read),
    })),
  );
}

async function readKeys(
  spec: IssuerSpec,
  read: (name: string) => Promise<KubeObject | undefined>,
): Promise<JwksReading> {
  const reference = spec.jwksConfigMapRef;
  if (!reference) return readJwks(spec.jwks ?? '', 'The field jwks');
  const source = `ConfigMap ${reference.name}, key ${reference.key}`;
  const text: unknown = (await read(reference.name))?.data?.[reference.key];
  return typeof text === 'string' ? readJwks(text, source) : { kind: 'missing', source };
}

/**
 * Gateways of an organization's nodes, which stand in for each other. A suspended node with Tessera stays listed: without it, the others
 * would conclude that the organization has no private state and answer from the public one.
 */
export function doorsOf(nodes: readonly QuorumNode[], organization: string, namespace: string): OtherDoor[] {
  return nodes
    .filter(({ metadata, spec }) => spec.organization === organization && metadata.namespace === namespace)
    .filter(({ metadata, spec }) => !metadata.deletionTimestamp && (!spec.suspend || spec.tesseraRef))
    .map(({ metadata, spec }) => ({
      name: metadata.name,
      url: `https://${metadata.name}.${namespace}.svc:${ports.door}`,
      ...(spec.tesseraRef ? { tessera: spec.tesseraRef.name } : {}),
    }));
}
