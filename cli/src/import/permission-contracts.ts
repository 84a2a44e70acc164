/** Reads GoQuorum's permission contracts (permission/v1/contract and permission/v2/contract) over the eth API. */

import { type PermissionConfig, permissionConfigSchema } from '@quorum-operator/common/api/permissioning.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { id, toBeHex } from 'ethers';
import { z } from 'zod';
import { storageAt, view } from './contract-calls.ts';
import { call, type RpcEndpoint } from './rpc.ts';

export interface RegisteredNode {
  readonly publicKey: string;
  /** The only IP address at which v2 admits the node. v1 checks none. */
  readonly ip: string | undefined;
  readonly status: 'Approved' | 'Banned' | 'Inactive';
}

export interface Deployment {
  readonly config: PermissionConfig;
  readonly nodes: readonly RegisteredNode[];
  /** An approved node that the contracts refuse at another IP address. Undefined if they check node IDs only. */
  readonly boundToIp: RegisteredNode | undefined;
}

export type PermissionContracts =
  | ({ readonly kind: 'found' } & Deployment)
  | { readonly kind: 'absent' | 'unreadable' | 'ambiguous' }
  /** Fields of the given permission-config.json that the chain contradicts. */
  | { readonly kind: 'mismatch'; readonly fields: readonly string[] };

/** OrgManager emits this event when the contracts are initialized. */
const ORG_APPROVED = id('OrgApproved(string,string,string,uint256,uint256)');
const BLOCKS_PER_QUERY = 1_000_000;
export const CONNECTION_ALLOWED = 'connectionAllowed(string, string, uint16) returns (bool)';
/** An address that no node has (RFC 5737). It is only an argument of a contract call. */
export const OTHER_IP = '192.0.2.255';
const MAX_ENTRIES = 10_000;

/** Searches the chain for initialized permission contracts, and rebuilds their permission-config.json. */
export async function findPermissionContracts(endpoint: RpcEndpoint, head: number): Promise<PermissionContracts> {
  const emitters = new Set<string>();
  for (let first = 0; first <= head; first += BLOCKS_PER_QUERY) {
    const [fromBlock, toBlock] = [first, Math.min(head, first + BLOCKS_PER_QUERY - 1)].map(hex);
    const filter = { fromBlock, toBlock, topics: [ORG_APPROVED] };
    const response = await call(endpoint, 'eth_getLogs', [filter]).catch(() => ({}));
    const logs = 'result' in response && z.array(z.object({ address: z.string() })).safeParse(response.result).data;
    if (!logs) return { kind: 'unreadable' };
    for (const { address } of logs) emitters.add(address);
  }
  if (emitters.size !== 1) return { kind: emitters.size === 0 ? 'absent' : 'ambiguous' };
  const config = await rebuildConfig(endpoint, [...emitters][0]!);
  const contracts = config && (await readPermissionContracts(endpoint, config));
  return contracts?.kind === 'found' ? contracts : { kind: 'ambiguous' };
}

/** The contracts keep each other's addresses in private variables, so these are read from storage. */
async function rebuildConfig(endpoint: RpcEndpoint, orgManager: string): Promise<PermissionConfig | undefined> {
  const addressAt = async (contract: string, slot: number): Promise<string> =>
    toBeHex(BigInt.asUintN(160, await storageAt(endpoint, contract, slot)), 20);
  const upgradable = await addressAt(orgManager, 1);
  const [impl] = (await view(endpoint, upgradable, 'getPermImpl() returns (address)')) ?? [];
  const [facade] = (await view(endpoint, upgradable, 'getPermInterface() returns (address)')) ?? [];
  if (!impl || !facade) return undefined;
  const [nwAdminOrg, nwAdminRole, orgAdminRole] =
    (await view(endpoint, impl, 'getPolicyDetails() returns (string, string, string, bool)')) ?? [];
  const accountMgrAddress = await addressAt(impl, 0);
  // geth requires one account, and uses the list only to initialize the contracts.
  const [firstAdmin] =
    (await view(endpoint, accountMgrAddress, 'getAccountDetailsFromIndex(uint256) returns (address)', 0)) ?? [];
  return permissionConfigSchema.safeParse({
    permissionModel: await modelOf(endpoint, facade),
    upgrdableAddress: upgradable,
    interfaceAddress: facade.toLowerCase(),
    implAddress: impl.toLowerCase(),
    nodeMgrAddress: await addressAt(impl, 3),
    accountMgrAddress,
    roleMgrAddress: await addressAt(impl, 1),
    voterMgrAddress: await addressAt(impl, 2),
    orgMgrAddress: await addressAt(impl, 4),
    nwAdminOrg,
    nwAdminRole,
    orgAdminRole,
    accounts: [firstAdmin?.toLowerCase()],
    subOrgDepth: Number(await storageAt(endpoint, orgManager, 2)),
    subOrgBreadth: Number(await storageAt(endpoint, orgManager, 3)),
  }).data;
}

async function modelOf(endpoint: RpcEndpoint, facade: string): Promise<'v1' | 'v2'> {
  return (await view(endpoint, facade, CONNECTION_ALLOWED, '', '', 0)) ? 'v2' : 'v1';
}

/** Checks a permission-config.json against the chain with calls that geth makes at startup, and lists the nodes. */
export async function readPermissionContracts(
  endpoint: RpcEndpoint,
  config: PermissionConfig,
): Promise<PermissionContracts> {
  const first = async (address: string, signature: string): Promise<unknown> =>
    (await view(endpoint, address, signature))?.[0];
  const count = async (address: string, entries: string): Promise<number> =>
    Number((await first(address, `getNumberOf${entries}() returns (uint256)`)) ?? 0);
  const nodeCount = await count(config.nodeMgrAddress, 'Nodes');
  const impl = await first(config.upgrdableAddress, 'getPermImpl() returns (address)');
  const policy = impl ? await view(endpoint, String(impl), 'getPolicyDetails() returns (string, string, string)') : [];
  const matches: Partial<Record<keyof PermissionConfig, boolean>> = {
    permissionModel: config.permissionModel === (await modelOf(endpoint, config.interfaceAddress)),
    upgrdableAddress: impl !== undefined,
    interfaceAddress: (await first(config.interfaceAddress, 'getNetworkBootStatus() returns (bool)')) === true,
    nodeMgrAddress: nodeCount > 0 && nodeCount <= MAX_ENTRIES,
    accountMgrAddress: (await count(config.accountMgrAddress, 'Accounts')) > 0,
    roleMgrAddress: (await count(config.roleMgrAddress, 'Roles')) > 0,
    orgMgrAddress: (await count(config.orgMgrAddress, 'Orgs')) > 0,
    nwAdminRole: !impl || policy?.[1] === config.nwAdminRole,
    orgAdminRole: !impl || policy?.[2] === config.orgAdminRole,
  };
  const fields = Object.entries(matches).flatMap(([field, matched]) => (matched ? [] : field));
  if (fields.length > 0) return { kind: 'mismatch', fields };
  const nodes: RegisteredNode[] = [];
  for (let index = 0; index < nodeCount; index += 1) nodes.push(...(await nodeAt(endpoint, config, index)));
  const probe = nodes.find(({ ip, status }) => ip !== undefined && status === 'Approved');
  const allowed =
    probe && (await view(endpoint, config.interfaceAddress, CONNECTION_ALLOWED, probe.publicKey, OTHER_IP, 0));
  return { kind: 'found', config, nodes, boundToIp: allowed?.[0] ? undefined : probe };
}

async function nodeAt(endpoint: RpcEndpoint, config: PermissionConfig, index: number): Promise<RegisteredNode[]> {
  const address = config.permissionModel === 'v2' ? 'string ip, uint16, uint16, ' : '';
  const signature = `getNodeDetailsFromIndex(uint256) returns (string, string enode, ${address}uint256 status)`;
  const entry = await view(endpoint, config.nodeMgrAddress, signature, index);
  const publicKey = /[\da-f]{128}/i.exec(entry?.enode ?? '')?.[0].toLowerCase();
  if (!entry || !publicKey) return [];
  // 4 is blacklisted, and 5 is blacklisted with a recovery that is not approved yet.
  const status = entry.status === 2n ? 'Approved' : entry.status >= 4n ? 'Banned' : 'Inactive';
  return [{ publicKey, ip: entry.ip, status }];
}
