import { GATEWAY, objectNames } from '@quorum-operator/common/base/names.ts';
import type { OtherGateway } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { BoundCa } from '@quorum-operator/common/contracts/tenants.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import { allNodes, type MemberDirectory } from '../directory/directory.ts';
import { permissionedNodes, staticNodes } from '../directory/static-nodes.ts';
import { shortHash, stableJson } from '../workload/children/hash.ts';
import { manifest } from '../workload/children/manifest.ts';
import { type NodeParent, nodeChild } from '../workload/children/node-parent.ts';

export const GATEWAYS_KEY = `${GATEWAY}s.json`;

/** Lists the gateways that a gateway fails over to, in its order of preference. */
export function gatewaysJson(gateways: readonly OtherGateway[], tenancy?: { host: BoundCa; tenant: string }): string {
  // Each tenant has its own order, which spreads the tenants over the host's nodes.
  const rank = ({ name }: OtherGateway): string => (tenancy ? shortHash(tenancy.tenant, name) : name);
  const sorted = [...gateways].sort((a, b) => (rank(a) < rank(b) ? -1 : 1));
  return stableJson({
    host: tenancy?.host,
    doors: sorted.map(({ name, url, tessera }) => (tessera ? { name, url, tessera } : { name, url })),
  });
}

export const MEMBERS_KEY = 'members.json';

/** The network's nodes by public key and address, so that the gateway's events and metrics can name them. */
export function membersJson(directory: MemberDirectory): string {
  const known = membersOf.get(directory);
  if (known !== undefined) return known;
  const members = allNodes(directory).map(({ publicKey, address, name, organization, role, validator }) => {
    return { id: publicKey.toLowerCase(), address: address.toLowerCase(), node: name, organization, role, validator };
  });
  const text = stableJson({
    members: members.sort((a, b) => (a.id < b.id ? -1 : 1)),
    validatorSelection: directory.validatorSelection,
  });
  membersOf.set(directory, text);
  return text;
}

/** Cache by directory. A directory is immutable and shared by all nodes of a network. */
const membersOf = new WeakMap<MemberDirectory, string>();

/** Mounted as a directory, so that geth and the gateway see changed peer lists without a restart. */
export function peersConfigMap(
  parent: NodeParent,
  directory: MemberDirectory,
  publicKey: string,
  gateways: readonly OtherGateway[] = [],
  tesseraFiles: Readonly<Record<string, string>> = {},
): ConfigMap {
  return manifest(
    { kind: 'ConfigMap', name: objectNames.peers(parent.name), ...nodeChild(parent) },
    {
      data: {
        'static-nodes.json': staticNodes(directory, { publicKey }),
        'permissioned-nodes.json': permissionedNodes(directory),
        [GATEWAYS_KEY]: gatewaysJson(gateways),
        [MEMBERS_KEY]: membersJson(directory),
        ...tesseraFiles,
      },
    },
  );
}
