import { memoize } from '@quorum-operator/common/base/memoize.ts';
import { canonicalJson, type Json } from '@quorum-operator/common/ethereum/genesis-json.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';

/** One node of the network as its peers need to know it. */
export interface MemberNode {
  /** Name of its QuorumNode; for a node of a remote organization `remote-` and the first 12 digits of its node id. */
  readonly name: string;
  /** Absent for nodes outside this cluster. */
  readonly namespace?: string | undefined;
  readonly role: 'Validator' | 'Member';
  /** 128 hex digits. */
  readonly publicKey: string;
  /** Lower case, 0x. */
  readonly address: string;
  /** Stable address: the cluster IP of its Service, or what the remote organization gave. */
  readonly enode: string;
  /** It is in the declared set of validators. */
  readonly validator: boolean;
  /** It was, and the chain may still count it: it stays connected until it is voted out. */
  readonly leaving?: true | undefined;
}

/** One transaction manager. */
export interface MemberTessera {
  /** Name of its TesseraNode; for a remote one its host name. */
  readonly name: string;
  readonly namespace?: string | undefined;
  /** URL of its P2P port, with a slash at the end. */
  readonly url: string;
  /** Base64 public keys, once known. */
  readonly keys?: readonly string[] | undefined;
}

export interface MemberOrganization {
  readonly name: string;
  readonly hosted: boolean;
  /** Absent for organizations outside this cluster. */
  readonly namespace?: string | undefined;
  readonly jurisdictions: readonly string[];
  readonly nodes: readonly MemberNode[];
  readonly tesseras: readonly MemberTessera[];
  /** Address ranges of a remote organization. */
  readonly cidrs: readonly string[];
}

/** Who belongs to the network and how each is reached. `members.json` of ConfigMap `<consortium>-members` in each organization's namespace. */
export interface MemberDirectory {
  readonly consortium: string;
  readonly chainId: number;
  readonly organizations: readonly MemberOrganization[];
}

/** Key of the ConfigMap `<consortium>-members` under which the directory is stored. */
export const MEMBERS_KEY = 'members.json';

/** The directory in one order, whatever order its parts were found in: organizations, nodes, managers by name; lists of values sorted. */
export function sortDirectory(directory: MemberDirectory): MemberDirectory {
  return {
    consortium: directory.consortium,
    chainId: directory.chainId,
    organizations: [...directory.organizations].sort(by((organization) => organization.name)).map((organization) => ({
      name: organization.name,
      hosted: organization.hosted,
      namespace: organization.namespace,
      jurisdictions: [...organization.jurisdictions].sort(),
      nodes: [...organization.nodes].sort(by((node) => `${node.name} ${node.publicKey}`)),
      tesseras: [...organization.tesseras]
        .sort(by((tessera) => `${tessera.name} ${tessera.url}`))
        .map((tessera) => ({ ...tessera, keys: tessera.keys && [...tessera.keys].sort() })),
      cidrs: [...organization.cidrs].sort(),
    })),
  };
}

/** Bytes of `members.json`: canonical, so equal directories are equal texts. */
export function renderDirectory(directory: MemberDirectory): string {
  return canonicalJson(sortDirectory(directory) as unknown as Json);
}

/**
 * Reads `members.json`. Results are remembered: all nodes of a network read the same text in each reconcile.
 * @throws Error when the text is no directory, which means that somebody else wrote the ConfigMap.
 */
export const parseDirectory: (text: string) => MemberDirectory = memoize(readDirectory, 64);

function readDirectory(text: string): MemberDirectory {
  const value = JSON.parse(text) as MemberDirectory;
  if (typeof value?.consortium !== 'string' || !Array.isArray(value.organizations)) {
    throw new Error(
      `${MEMBERS_KEY} is not a valid member directory. Delete the ConfigMap, and the operator recreates it.`,
    );
  }
  return value;
}

/** The first that can be read of the ConfigMaps `<consortium>-members`, which are equal; one that somebody else wrote is written anew. */
export function storedDirectory(configMaps: readonly (KubeObject | undefined)[]): MemberDirectory | undefined {
  for (const configMap of configMaps) {
    const text: unknown = configMap?.data?.[MEMBERS_KEY];
    if (typeof text !== 'string') continue;
    try {
      return parseDirectory(text);
    } catch {
      // The next one may be whole.
    }
  }
  return undefined;
}

/** All nodes of all organizations, in the directory's order. */
export function allNodes(directory: MemberDirectory): readonly (MemberNode & { readonly organization: string })[] {
  const known = nodesOf.get(directory);
  if (known) return known;
  const nodes = directory.organizations.flatMap((organization) =>
    organization.nodes.map((node) => ({ ...node, organization: organization.name })),
  );
  nodesOf.set(directory, nodes);
  return nodes;
}

/** A directory is never changed, and all nodes of a network go through the same one. */
const nodesOf = new WeakMap<MemberDirectory, readonly (MemberNode & { readonly organization: string })[]>();

function by<T>(key: (value: T) => string): (a: T, b: T) => number {
  return (a, b) => {
    const [left, right] = [key(a), key(b)];
    return left < right ? -1 : left > right ? 1 : 0;
  };
}
