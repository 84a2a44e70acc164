import { hex } from '@quorum-operator/common/base/hex.ts';
import { effectiveConfiguration } from '@quorum-operator/common/ethereum/effective-configuration.ts';
import { validatorContract } from '@quorum-operator/common/ethereum/genesis-validators.ts';
import type { JsonObject } from '@quorum-operator/common/ethereum/json-members.ts';
import { z } from 'zod';
import { view } from './contract-calls.ts';
import { call, type RpcEndpoint } from './rpc.ts';

const hexText = z.string().regex(/^0x[\da-f]*$/i);
const quantity = z.string().regex(/^0x[\da-f]{1,64}$/i);
const integer = quantity.transform(Number);
const address = hexText.length(42).toLowerCase();

const block = z.object({
  number: integer,
  timestamp: integer,
  gasLimit: integer,
  extraData: hexText,
  mixHash: hexText.optional(),
  transactions: z.array(z.unknown()),
});

const blockZero = z.object({
  hash: hexText.length(66),
  stateRoot: hexText.length(66),
  parentHash: hexText,
  miner: address,
  nonce: quantity.default('0x0'),
  timestamp: quantity,
  gasLimit: quantity,
  gasUsed: quantity,
  difficulty: quantity,
  extraData: hexText,
  mixHash: hexText.optional(),
});

const protocol = z.object({
  network: z.int().optional(),
  config: z.record(z.string(), z.unknown()).transform((config) => config as JsonObject),
});

const nodeInfo = z.object({
  name: z.string(),
  enode: z.string(),
  protocols: z.object({ eth: protocol.optional(), istanbul: protocol.optional().catch(undefined) }),
});

const peer = z.object({
  enode: z.string().default(''),
  network: z.object({ remoteAddress: z.string(), inbound: z.boolean().default(true) }),
});

const activity = z.object({ numBlocks: z.int(), sealerActivity: z.record(address, z.int()) });

const digits = z.string().regex(/^([\da-f]{2})*$/i);
const dump = z.object({
  accounts: z.record(
    address,
    z.object({
      balance: z.string().regex(/^\d{1,78}$/),
      nonce: z.int().nonnegative(),
      code: digits.optional(),
      storage: z.record(hexText, digits).optional(),
    }),
  ),
});

export type Block = z.output<typeof block>;
export type BlockZero = z.output<typeof blockZero>;

/** A node's state as reported over RPC. A field is undefined when its API is disabled. */
export interface Observation {
  readonly origin: string;
  readonly client?: string | undefined;
  readonly chainId?: number | undefined;
  readonly networkId?: number | undefined;
  /** Address of the node key, lower case. */
  readonly address?: string | undefined;
  readonly enode?: string | undefined;
  readonly config?: JsonObject | undefined;
  readonly peers?: readonly z.output<typeof peer>[] | undefined;
  readonly validators?: readonly string[] | undefined;
  /** Recent blocks proposed per validator. */
  readonly activity?: z.output<typeof activity> | undefined;
  readonly usesTessera?: boolean | undefined;
  /** Whether the quorumPermission API lists nodes. It can be disabled on a node that enforces the contracts. */
  readonly enforcesPermissions?: boolean | undefined;
  readonly blockZero: BlockZero;
  /** Runs of consecutive blocks, ascending. The last run ends at the head. */
  readonly blocks: readonly Block[];
  readonly head: Block;
  /** The accounts of block 0. */
  readonly accounts?: z.output<typeof dump>['accounts'] | undefined;
}

const SHORT_RUN = 8;
/** Number of short runs that are spread over the chain. */
const HISTORY_RUNS = 8;
export const RECENT_BLOCKS = 32;
/** Proposer turns per validator over which activity is measured. */
const TURNS = 4;

/**
 * Calls only read-only methods. Throws when the node does not serve blocks.
 * @param declared `config` of the genesis file, if one was given
 */
export async function observe(endpoint: RpcEndpoint, declared: JsonObject | undefined): Promise<Observation> {
  const { origin } = endpoint.url;
  const optional = async <T>(schema: z.ZodType<T>, method: string, ...params: unknown[]): Promise<T | undefined> => {
    const response = await call(endpoint, method, params);
    return 'result' in response ? schema.safeParse(response.result).data : undefined;
  };
  const blockAt = async <T>(schema: z.ZodType<T>, tag: string): Promise<T> => {
    const response = await call(endpoint, 'eth_getBlockByNumber', [tag, false]);
    const parsed = 'result' in response ? schema.safeParse(response.result).data : undefined;
    if (parsed) return parsed;
    throw new Error(
      `cannot read block ${tag} from ${origin}: ${'reason' in response ? response.reason : 'not a block'}`,
    );
  };

  const head = await blockAt(block, 'latest');
  const admin = await optional(nodeInfo, 'admin_nodeInfo');
  const { eth, istanbul } = admin?.protocols ?? {};
  const config = (eth ?? istanbul)?.config;
  const effective = effectiveConfiguration(config ?? declared ?? {});
  const changes = effective.fromFlags.includes('blockPeriodSeconds')
    ? effective.consensus.map(({ block }) => block)
    : [];
  const blocks: Block[] = [];
  for (const number of sample(head.number, changes)) blocks.push(await blockAt(block, hex(number)));
  const networkId = z.string().regex(/^\d+$/).transform(Number);
  // With a validator contract, istanbul_getValidators can return the set of an earlier block.
  const contract = validatorContract(effective.config, head.number);
  const selected = contract && (await view(endpoint, contract, 'getValidators() returns (address[])'));
  const validators = selected
    ? z.array(address).parse([...selected[0]])
    : await optional(z.array(address), 'istanbul_getValidators', hex(head.number));
  const since = hex(Math.max(1, head.number - TURNS * (validators?.length ?? 0)));
  // GoQuorum checks for Tessera first and rejects the empty digest before it contacts Tessera.
  const payload = await call(endpoint, 'eth_getQuorumPayload', ['']);
  const refusal = ('message' in payload && payload.message) || '';
  return {
    origin,
    client: (await optional(z.string(), 'web3_clientVersion')) ?? admin?.name,
    chainId: await optional(integer, 'eth_chainId'),
    networkId: (await optional(networkId, 'net_version')) ?? (eth ?? istanbul)?.network,
    // GoQuorum sets the coinbase to the address of the node key.
    address: (await optional(address, 'istanbul_nodeAddress')) ?? (await optional(address, 'eth_coinbase')),
    enode: admin?.enode,
    config,
    peers: await optional(z.array(peer), 'admin_peers'),
    validators,
    activity: await optional(activity, 'istanbul_status', since, hex(head.number)),
    usesTessera: /Invalid digest/.test(refusal) ? true : /is not enabled/.test(refusal) ? false : undefined,
    enforcesPermissions: (await optional(z.array(z.unknown()).min(1), 'quorumPermission_nodeList')) !== undefined,
    blockZero: await blockAt(blockZero, '0x0'),
    blocks,
    head,
    accounts: declared ? undefined : (await optional(dump, 'debug_dumpBlock', '0x0'))?.accounts,
  };
}

/** `changes`: blocks at which the consensus settings change. The blocks before one can show a period that it hides. */
function sample(head: number, changes: readonly number[]): number[] {
  const range = (first: number, length: number): number[] => Array.from({ length }, (_, index) => first + index);
  const starts = changes.length > 0 ? range(0, HISTORY_RUNS).map((run) => Math.floor((run * head) / HISTORY_RUNS)) : [];
  const ends = [...changes.filter((change) => change <= head).slice(-HISTORY_RUNS), head + 1];
  const numbers = new Set([
    ...starts.flatMap((start) => range(start + 1, SHORT_RUN)),
    ...ends.flatMap((end) => range(end - RECENT_BLOCKS, RECENT_BLOCKS)),
  ]);
  return [...numbers].filter((number) => number >= 1 && number <= head).sort((a, b) => a - b);
}
