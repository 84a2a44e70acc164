/** A stand-in for GoQuorum's JSON-RPC server. e2e/src/goquorum/import-plan.integration.test.ts runs the command against the real one. */

import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { extraData, ISTANBUL_MIX_HASH } from '@quorum-operator/common/ethereum/genesis.ts';
import { enodeUrl, type NodeIdentity, nodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import { trieRoot } from '@quorum-operator/common/ethereum/trie.ts';
import { ZeroAddress, ZeroHash } from 'ethers';
import { onTestFinished } from 'vitest';

/** Four validators, ordered by address, then a member. */
export const NODES: readonly (NodeIdentity & { readonly host: string; readonly enode: string })[] = [
  '1',
  '2',
  '3',
  '4',
  '5',
]
  .map((digit) => nodeIdentity(digit.repeat(64)))
  .sort((a, b) => a.address.localeCompare(b.address))
  .map((identity, index) => {
    const host = `198.51.100.${index + 1}`;
    return { ...identity, host, enode: enodeUrl(identity.publicKey, host) };
  });

export const VALIDATORS: readonly string[] = NODES.slice(0, 4).map(({ address }) => address);
const HEAD = 100;

export const GENESIS = {
  config: { chainId: 1337, qbft: { blockperiodseconds: 2, requesttimeoutseconds: 4, maxRequestTimeoutSeconds: 30 } },
  difficulty: '0x1',
  gasLimit: '0x989680',
  mixHash: ISTANBUL_MIX_HASH,
  extraData: extraData('QBFT', VALIDATORS),
  alloc: {},
};

export interface StandInOptions {
  /** Results by method. An Error becomes a JSON-RPC error, and undefined disables the method. */
  readonly answers?: Readonly<Record<string, unknown>>;
  /** Overrides for block 0. */
  readonly blockZero?: object;
  /** Overrides for all other blocks. */
  readonly block?: object;
  readonly status?: number;
}

export interface StandInNode {
  readonly url: string;
  readonly requests: readonly { method: string; path: string; headers: IncomingHttpHeaders }[];
}

export const nodeInfo = (config: object, enode: string = NODES[0]!.enode): object => ({
  name: 'Geth/v1.10.3-stable(quorum-v24.4.1)/linux-amd64',
  enode,
  protocols: { eth: { network: 10, config } },
});

/** Serves as the first validator, connected to all other nodes, until the test ends. */
export async function standInNode(options: StandInOptions = {}): Promise<StandInNode> {
  const results: Record<string, unknown> = {
    eth_chainId: '0x539',
    net_version: '10',
    eth_getLogs: [],
    eth_getQuorumPayload: new Error('PrivateTransactionManager is not enabled'),
    admin_nodeInfo: nodeInfo(GENESIS.config),
    admin_peers: NODES.slice(1).map(({ enode, host }) => ({
      enode,
      network: { inbound: false, remoteAddress: `${host}:30303` },
    })),
    istanbul_nodeAddress: VALIDATORS[0],
    istanbul_getValidators: VALIDATORS,
    ...options.answers,
  };
  const now = Math.floor(Date.now() / 1000);
  const block = (number: number): object => ({
    ...GENESIS,
    ...{ hash: `0x${'ab'.repeat(32)}`, parentHash: ZeroHash, miner: ZeroAddress, stateRoot: trieRoot([]) },
    ...{ number: hex(number), nonce: '0x0000000000000000', gasUsed: '0x0', transactions: [] },
    timestamp: hex(number && now - 2 * (HEAD - number)),
    ...(number === 0 ? options.blockZero : options.block),
  });
  const requests: StandInNode['requests'][number][] = [];
  const server = createServer(async (request, response) => {
    const { method, params } = (await json(request)) as { method: string; params: string[] };
    requests.push({ method, path: request.url!, headers: request.headers });
    if (options.status) return response.writeHead(options.status).end(JSON.stringify(requests));
    const result =
      method === 'eth_getBlockByNumber'
        ? block(params[0] === 'latest' ? HEAD : Number(params[0]))
        : (results[method] ?? new Error(`the method ${method} does not exist/is not available`));
    return response.end(
      JSON.stringify(result instanceof Error ? { error: { code: -32000, message: result.message } } : { result }),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}
