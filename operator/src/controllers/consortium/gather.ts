import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { hostedNamespaces } from '@quorum-operator/common/api/membership.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { labels, MANAGED_BY, objectNames } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import { configMapFile, decodeGenesisFile, storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { type NodeIdentity, nodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { Namespace, Secret } from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  NAMESPACES,
  PERSISTENTVOLUMECLAIMS,
  SECRETS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { forkKeys } from '../../domain/consensus/forks.ts';
import { isProvisional } from '../../domain/consensus/genesis-use.ts';
import type { ReadDeps } from '../../domain/deps.ts';
import { isAccepted, listPeerTesseras } from '../../domain/directory/accepted.ts';
import { type Claim, decideClaims, namespacesOf } from '../../domain/directory/claims.ts';
import { storedDirectory } from '../../domain/directory/directory.ts';
import { trustBundle } from '../../domain/pki/ca.ts';
import type { OperatorCa } from '../../domain/pki/operator-ca.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { bundleProblem } from '../../domain/pki/shared-bundles.ts';
import { readObject } from '../../domain/read-object.ts';
import { STORED_BY_ANNOTATION } from './build/genesis-config-map.ts';
import { gatherCertManagerCa } from './cert-manager.ts';
import { gatherRotation } from './gather-rotation.ts';
import { GENESIS_VALIDATORS_KEY, parseGenesisValidators } from './genesis-validators.ts';
import type { ImportSource, Observation, ObservedNode, ObservedOrganization, SecretState } from './observation.ts';
import { gatherDeparted, outdatedCas } from './tenants/gather.ts';
import type { TenantRejections } from './tenants/rejections.ts';
import { withoutSharedCas } from './tenants/shared-cas.ts';

export type GatherDeps = ReadDeps<'config' | 'now'>;

export async function gatherClaims(deps: GatherDeps, consortium: Consortium): Promise<Claim[]> {
  const namespaces = new Map<string, Namespace>();
  for (const { namespace: name } of namespacesOf(consortium)) {
    const found = await readObject(deps, NAMESPACES, { name });
    if (found) namespaces.set(name, found);
  }
  return decideClaims(consortium, deps.informers.of(CONSORTIUMS).list(), namespaces);
}

/** The unblocked namespaces of `claims` must already be cached. A tenant that cannot be read is left out. */
export async function gather(
  deps: GatherDeps & { readonly rejections: TenantRejections },
  consortium: Consortium,
  claims: readonly Claim[],
  operatorCa: OperatorCa,
): Promise<Observation> {
  const { informers, rejections } = deps;
  const usable = claims.filter((claim) => claim.state !== 'blocked');
  const organizationClaims = usable.filter(({ isTesseraNamespace: tesseraNamespace }) => !tesseraNamespace);
  const isTenant = (namespace: string): boolean => rejections.tenants.has(namespace);
  // A tenant can edit its copies, so those of an organization without nodes come last, and a declared tenant's never.
  const sources = organizationClaims
    .filter(({ organization }) => !organization.tenant)
    .sort((one, other) => Number(isTenant(one.namespace)) - Number(isTenant(other.namespace)));
  const copies = (name: string) =>
    sources.flatMap(({ namespace }) => informers.of(CONFIGMAPS).get({ namespace, name }) ?? []);
  const stored = storedDirectory(copies(objectNames.members(consortium.metadata.name)));
  const listed = stored && new Set(stored.organizations.map(({ name }) => name));
  // The stored directory may not list a new Tessera yet.
  const peers = usable.filter(
    ({ organization, namespace }) =>
      listed?.has(organization.name) !== false || listPeerTesseras(informers, namespace).length > 0,
  );
  const byOrganization = Map.groupBy(usable, ({ organization }) => organization.name);
  const hosts = hostedNamespaces(consortium);
  const read = await mapConcurrently(organizationClaims, (claim) =>
    rejections.readIn(claim.namespace, async () => {
      const own = byOrganization.get(claim.organization.name)!;
      const [organization, nodes] = await Promise.all([
        gatherOrganization(deps, consortium, claim, own, { peers, isTenant }),
        gatherNodes(deps, consortium, claim),
      ]);
      const outdated = outdatedCas(
        informers,
        claim.namespace,
        isTenant(claim.namespace) ? operatorCa.caPem : '',
        hosts,
      );
      return { organization: { ...organization, outdatedCas: outdated }, nodes };
    }),
  );
  return withoutSharedCas({
    consortium,
    now: deps.now(),
    operator: {
      namespace: deps.config.namespace,
      serviceAccount: deps.config.serviceAccount,
      monitoringNamespace: deps.config.monitoringNamespace,
      clusterDomain: deps.config.clusterDomain,
      dns: { nameservers: deps.config.nameservers, rules: deps.config.dnsRules },
    },
    trustSpreadSeconds: deps.config.trustSpreadSeconds,
    operatorCa,
    claims: claims.filter(({ isTesseraNamespace: tesseraNamespace }) => !tesseraNamespace),
    tesseraClaims: claims.filter(({ isTesseraNamespace: tesseraNamespace }) => tesseraNamespace),
    organizations: read.flatMap((one) => one?.organization ?? []),
    nodes: read.flatMap((one) => one?.nodes ?? []),
    imported: await gatherImport(deps, consortium),
    stored,
    storedMembersCa: copies(objectNames.membersCa)[0],
    departed: gatherDeparted(informers, consortium),
  });
}

interface OtherNamespaces {
  /** The namespaces of the organizations in the member directory. */
  readonly peers: readonly Claim[];
  isTenant(namespace: string): boolean;
}

async function gatherOrganization(
  deps: GatherDeps,
  consortium: Consortium,
  claim: Claim,
  own: readonly Claim[],
  others: OtherNamespaces,
): Promise<ObservedOrganization> {
  const { namespace, organization } = claim;
  const tesseraNamespace = own.find((one) => one.isTesseraNamespace)?.namespace;
  const namespaces = tesseraNamespace === undefined ? [namespace] : [namespace, tesseraNamespace];
  const genesisKey = { namespace, name: objectNames.genesis(consortium.metadata.name) };
  const [ca, genesis] = await Promise.all([
    gatherCa(deps, consortium, namespaces, others),
    // The cache may still hold a copy that was just replaced.
    isProvisional(consortium) ? deps.client.get(CONFIGMAPS, genesisKey) : readObject(deps, CONFIGMAPS, genesisKey),
  ]);
  return {
    name: organization.name,
    namespace,
    tesseraNamespace,
    ...ca,
    // A ConfigMap without the key counts as a damaged genesis, not as a missing one.
    genesis: genesis && (storedGenesis(genesis) ?? ''),
    isGenesisUnlabeled: genesis && genesis.metadata.labels?.[labels.managedBy] !== MANAGED_BY,
    genesisStoredBy: genesis?.metadata.annotations?.[STORED_BY_ANNOTATION],
    storedForks: storedForks(deps, namespace, consortium.metadata.name),
    genesisValidators: parseGenesisValidators(genesis?.data?.[GENESIS_VALIDATORS_KEY]),
    keyAddresses: keyAddresses(deps, namespace),
    tesseraNodes: namespaces
      .flatMap((one) => listPeerTesseras(deps.informers, one))
      .filter((tessera) => belongs(tessera, consortium, claim)),
  };
}

/** The ConfigMap names of stored chain configurations start with the genesis ConfigMap's name. */
function storedForks(deps: GatherDeps, namespace: string, consortium: string): string[] {
  return deps.informers
    .of(CONFIGMAPS)
    .list(namespace)
    .filter(({ metadata }) => metadata.name.startsWith(`${objectNames.genesis(consortium)}-`))
    .flatMap((configMap) => forkKeys(storedGenesis(configMap) ?? ''));
}

/** @param namespaces the organization's namespace, then its Tessera namespace */
async function gatherCa(
  deps: GatherDeps,
  consortium: Consortium,
  namespaces: readonly string[],
  { peers, isTenant }: OtherNamespaces,
): Promise<Pick<ObservedOrganization, 'ca' | 'caSecret' | 'rotation' | 'managed'>> {
  const { issuerRef } = consortium.spec;
  const namespace = namespaces[0]!;
  const problemOf = (pem: string | undefined) =>
    pem !== undefined && isTenant(namespace) ? bundleProblem(pem) : undefined;
  if (issuerRef) {
    const found = await gatherCertManagerCa(deps, namespaces, issuerRef);
    const problem = problemOf(found.bundle);
    const managed = problem
      ? { issuer: issuerRef, problem: `${problem}. Check ca.crt in the TLS Secrets of namespace ${namespace}.` }
      : found;
    const ca: SecretState<string> =
      managed.bundle === undefined ? { kind: 'absent' } : { kind: 'present', value: managed.bundle };
    return { ca, managed };
  }
  const secret = await readObject(deps, SECRETS, { namespace, name: objectNames.organizationCa });
  if (!secret) return { ca: { kind: 'absent' } };
  const rotation = tryParse(() => gatherRotation(deps, secret, namespaces, peers, isTenant));
  if (rotation.kind !== 'present') return { ca: rotation };
  const problem = problemOf(rotation.value && trustBundle(rotation.value.state));
  if (problem) return { ca: { kind: 'invalid', message: problem } };
  return rotation.value
    ? {
        ca: { kind: 'present', value: rotation.value.state.current },
        rotation: rotation.value,
        caSecret: { kind: SECRETS.kind, metadata: secret.metadata },
      }
    : { ca: { kind: 'invalid', message: 'tls.crt or tls.key is missing' } };
}

/** Lists the addresses of all node key Secrets in a namespace, including those of deleted nodes. */
function keyAddresses(deps: GatherDeps, namespace: string): string[] {
  return deps.informers
    .of(SECRETS)
    .list(namespace)
    .filter(({ metadata }) => metadata.name.endsWith(objectNames.nodeKey('')))
    .flatMap((secret) => secretText(secret, 'address')?.trim().toLowerCase() ?? []);
}

async function gatherNodes(deps: GatherDeps, consortium: Consortium, claim: Claim): Promise<ObservedNode[]> {
  const quorumNodes = deps.informers
    .of(QUORUMNODES)
    .list(claim.namespace)
    .filter((node) => belongs(node, consortium, claim));
  const declared = consortium.spec.validators.flatMap(({ organization, node }) =>
    organization === claim.organization.name && node !== undefined ? [node] : [],
  );
  const others = quorumNodes
    .filter((node) => isAccepted(deps.informers, node))
    .map((node) => node.metadata.name)
    .filter((name) => !declared.includes(name));
  return Promise.all(
    [...declared, ...others.sort()].map((name) =>
      gatherNode(deps, claim, name, {
        declared: declared.includes(name),
        quorumNode: quorumNodes.find((node) => node.metadata.name === name),
      }),
    ),
  );
}

async function gatherNode(
  deps: GatherDeps,
  claim: Claim,
  name: string,
  rest: Pick<ObservedNode, 'declared' | 'quorumNode'>,
): Promise<ObservedNode> {
  const { namespace } = claim;
  // The QuorumNode controller creates a new member's key, and the watch reports it. Skip the API request for those.
  const existed = rest.declared || rest.quorumNode?.status?.address !== undefined;
  const find = async <T extends KubeObject>(type: ResourceType<T>, key: Key) =>
    existed ? readObject(deps, type, key) : deps.informers.of(type).get(key);
  const [secret, service] = await Promise.all([
    find(SECRETS, { namespace, name: objectNames.nodeKey(name) }),
    find(SERVICES, { namespace, name: objectNames.peerService(name) }),
  ]);
  const key = nodeKeyState(secret);
  const volume = { namespace, name: `data-${name}-0` };
  const clusterIP = service?.spec?.clusterIP;
  return {
    organization: claim.organization.name,
    namespace,
    name,
    ...rest,
    key,
    keySecret: secret && { kind: SECRETS.kind, metadata: secret.metadata },
    statefulSet: deps.informers.of(STATEFULSETS).get({ namespace, name }) !== undefined,
    volume:
      rest.declared && key.kind === 'absent' && (await deps.client.get(PERSISTENTVOLUMECLAIMS, volume)) !== undefined,
    clusterIP: typeof clusterIP === 'string' && clusterIP !== '' && clusterIP !== 'None' ? clusterIP : undefined,
  };
}

export async function gatherImport(
  deps: { readonly client: Pick<GatherDeps['client'], 'get'> },
  consortium: Consortium,
): Promise<ImportSource | undefined> {
  const source = consortium.spec.genesis.import;
  if (!source) return undefined;
  if (source.genesis !== undefined) return { kind: 'text', text: source.genesis };
  const { namespace, name, key } = source.configMapRef!;
  const where = `ConfigMap ${namespace}/${name}, named by spec.genesis.import.configMapRef,`;
  try {
    const configMap = await deps.client.get(CONFIGMAPS, { namespace, name });
    const file = configMap && configMapFile(configMap, key);
    if (!file) {
      const problem = configMap ? `has no key ${key}. Add the key` : 'does not exist. Create it';
      return { kind: 'missing', message: `${where} ${problem} with the network's genesis.json.` };
    }
    const text = tryParse(() => decodeGenesisFile(file));
    return text.kind === 'present' ? { kind: 'text', text: text.value } : text;
  } catch (error) {
    if (!(error instanceof KubeApiError && error.isForbidden)) throw error;
    return {
      kind: 'missing',
      message: `${where} is not readable with the operator's permissions. Move it to an organization's namespace.`,
    };
  }
}

function belongs(resource: QuorumNode | TesseraNode, consortium: Consortium, claim: Claim): boolean {
  return (
    resource.spec.consortiumRef.name === consortium.metadata.name &&
    resource.spec.organization === claim.organization.name
  );
}

function nodeKeyState(secret: Secret | undefined): SecretState<NodeIdentity> {
  if (!secret) return { kind: 'absent' };
  const nodekey = secretText(secret, 'nodekey');
  if (nodekey === undefined) return { kind: 'invalid', message: 'key nodekey is missing' };
  return tryParse(() => {
    const identity = nodeIdentity(nodekey);
    const address = secretText(secret, 'address')?.trim().toLowerCase();
    if (address !== undefined && address !== identity.address) {
      throw new Error(`key address is ${address}, but the address derived from nodekey is ${identity.address}`);
    }
    return identity;
  });
}

function tryParse<T>(value: () => T): Exclude<SecretState<T>, { kind: 'absent' }> {
  try {
    return { kind: 'present', value: value() };
  } catch (error) {
    return { kind: 'invalid', message: messageOf(error) };
  }
}
