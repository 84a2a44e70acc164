import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { declaresValidators } from '@quorum-operator/common/api/validator-selection.ts';
import { enodeUrl, identityOfPublicKey, parseEnode } from '@quorum-operator/common/ethereum/node-key.ts';
import {
  type MemberDirectory,
  type MemberNode,
  type MemberOrganization,
  type MemberTessera,
  sortDirectory,
} from '../../domain/directory/directory.ts';
import { knownUrl } from '../../domain/tessera/parent.ts';
import {
  hostedValidators,
  identityOf,
  isPeerBlocked,
  type Observation,
  type ObservedNode,
  peerOrganizations,
} from './observation.ts';

type Organization = Consortium['spec']['organizations'][number];

/**
 * Returns undefined while the key or address of a hosted validator is unknown. geth reads its peer list only at
 * startup, so it must not get a partial list, and a missing Secret must not remove a validator.
 */
export function memberDirectory(observation: Observation): MemberDirectory | undefined {
  const { spec, metadata, status } = observation.consortium;
  const complete = hostedValidators(observation).every((node) => identityOf(node) && node.clusterIP);
  if (!complete || isPeerBlocked(observation)) return undefined;
  const peers = peerOrganizations(observation);
  const organizations = spec.organizations
    .filter(({ name }) => peers.has(name))
    .map((organization) =>
      organization.hosted ? hosted(observation, organization) : remote(observation, organization),
    );
  return sortDirectory({
    consortium: metadata.name,
    chainId: spec.chainId,
    validatorSelection: status?.genesis?.validatorSelection,
    organizations: declaresValidators(spec) ? withLeaving(organizations, observation) : organizations,
  });
}

/**
 * Keeps a validator that was removed from the spec in the directory until it leaves the validator set. If peers refused
 * it earlier, it would count as down. Its organization is kept too, even if that was also removed.
 */
function withLeaving(
  organizations: readonly MemberOrganization[],
  { stored, votes }: Observation,
): MemberOrganization[] {
  const declared = new Set(
    organizations.flatMap(({ nodes }) => nodes.flatMap(({ validator, address }) => (validator ? address : []))),
  );
  const mayBeInValidatorSet = ({ validator, leaving, address }: MemberNode) =>
    (validator || leaving) && !declared.has(address) && votes?.set?.includes(address) !== false;
  const result = new Map(organizations.map((organization) => [organization.name, organization]));
  for (const before of stored?.organizations ?? []) {
    const leaving = before.nodes.filter(mayBeInValidatorSet);
    if (leaving.length === 0) continue;
    const now = result.get(before.name) ?? { ...before, nodes: [], tesseras: [] };
    const nodes = new Map(now.nodes.map((node) => [node.publicKey, node]));
    for (const node of leaving) {
      nodes.set(node.publicKey, { ...(nodes.get(node.publicKey) ?? node), validator: false, leaving: true });
    }
    result.set(before.name, { ...now, nodes: [...nodes.values()] });
  }
  return [...result.values()];
}

function hosted(observation: Observation, organization: Organization): MemberOrganization {
  const observed = observation.organizations.find((candidate) => candidate.name === organization.name);
  // Only a tenant's namespace can be blocked here.
  const stored = observation.stored?.organizations.find(({ name }) => name === organization.name);
  if (!observed && stored) return stored;
  return {
    name: organization.name,
    hosted: true,
    namespace: observed?.namespace,
    jurisdictions: organization.jurisdictions ?? [],
    nodes: observation.nodes
      .filter((node) => node.organization === organization.name)
      .flatMap((node) => hostedNode(node) ?? []),
    tesseras: (observed?.tesseraNodes ?? []).flatMap((tessera): MemberTessera[] => {
      const { name, namespace } = tessera.metadata;
      const keys = tessera.status?.publicKeys ?? [];
      const url = knownUrl(tessera, observation.operator.clusterDomain);
      return url === undefined ? [] : [{ name, namespace, url, keys: keys.length > 0 ? keys : undefined }];
    }),
    cidrs: [],
  };
}

function hostedNode(node: ObservedNode): MemberNode | undefined {
  const identity = identityOf(node);
  if (!identity || !node.clusterIP) return undefined;
  return {
    name: node.name,
    namespace: node.namespace,
    role: node.declared ? 'Validator' : (node.quorumNode?.spec.role ?? 'Member'),
    publicKey: identity.publicKey,
    address: identity.address,
    enode: enodeUrl(identity.publicKey, node.clusterIP),
    validator: node.declared,
  };
}

/** A validator's enode is listed once, even if `remote.enodes` repeats it. */
function remote(observation: Observation, organization: Organization): MemberOrganization {
  const { enodes = [], tesseraUrls = [], cidrs = [] } = organization.remote ?? {};
  const validators = observation.consortium.spec.validators.filter(
    (validator) => validator.organization === organization.name,
  );
  const nodes = new Map<string, MemberNode>();
  for (const { enode } of validators) {
    const node = enode === undefined ? undefined : remoteNode(enode, true);
    if (node) nodes.set(node.publicKey, node);
  }
  for (const enode of enodes) {
    const node = remoteNode(enode, false);
    if (node && !nodes.has(node.publicKey)) nodes.set(node.publicKey, node);
  }
  return {
    name: organization.name,
    hosted: false,
    jurisdictions: organization.jurisdictions ?? [],
    nodes: [...nodes.values()],
    // Skip invalid URLs stored before the schema rejected them, so that they do not block the others.
    tesseras: tesseraUrls
      .map(normalizeTesseraUrl)
      .filter((url) => URL.canParse(url))
      .map((url) => ({ name: new URL(url).hostname, url })),
    cidrs,
  };
}

/**
 * Normalizes a URL as Tessera does, always with a port. Tessera accepts a peer's keys only from a URL in its peer list,
 * compared exactly except for the slash of an empty path.
 */
function normalizeTesseraUrl(url: string): string {
  const [, authority = '', path] = /^https:\/\/([^/]+)(.*)$/.exec(url) ?? [];
  return `https://${authority}${/:\d+$/.test(authority) ? '' : ':443'}${path || '/'}`;
}

function remoteNode(enode: string, validator: boolean): MemberNode | undefined {
  const parsed = parseEnode(enode);
  if (!parsed) return undefined;
  const { publicKey, address, nodeId } = identityOfPublicKey(parsed.publicKey);
  return {
    name: `remote-${nodeId.slice(0, 12)}`,
    role: validator ? 'Validator' : 'Member',
    publicKey,
    address,
    enode: enode.replace(/^enode:\/\/\w+/, `enode://${publicKey}`),
    validator,
  };
}
