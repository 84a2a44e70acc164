/**
 * Rewrites the parameters of a read to the form that GoQuorum reads as the client meant it, and refuses those that it
 * would ignore or misread (ADR 0086). Values that GoQuorum refuses itself are left to it.
 */
import { ZeroHash } from 'ethers';
import { refuseMistypedAddress } from '../../base/checksum.ts';
import { invalidParams } from '../../base/errors.ts';
import type { RpcCall } from '../../base/jsonrpc.ts';
import { normalizedTransaction } from './call-params.ts';
import { knownFields } from './known-fields.ts';
import { MAX_TOPICS } from './log-criteria.ts';

/** Returns the parameter for the node, or undefined to omit a last parameter. Throws RpcError -32602. */
type Reader = (value: unknown, call: { method: string; chainId: number }) => unknown;

/** GoQuorum knows neither tag. With BFT consensus, every block is final. */
const block = (value: unknown): unknown => (value === 'safe' || value === 'finalized' ? 'latest' : value);

/** For the methods in which GoQuorum reads `pending` as block -2, or as events that a mining node never sends. */
const minedBlock = (value: unknown): unknown => (value === 'pending' ? 'latest' : block(value));

const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** A block, or the object of EIP-1898. */
function blockOrHash(value: unknown): unknown {
  if (!isObject(value)) return block(value);
  const fields = knownFields(value, ['blockNumber', 'blockHash', 'requireCanonical'], 'block');
  return fields.blockHash === undefined && fields.blockNumber !== undefined ? block(fields.blockNumber) : fields;
}

function address(value: unknown): unknown {
  refuseMistypedAddress(value, 'address');
  return value;
}

/** GoQuorum reads "10" as slot 16, drops whatever is not hex, and keeps the last 32 bytes of a longer slot. */
function slot(value: unknown): unknown {
  if (typeof value !== 'string' || /^(0x[0-9a-f]{1,64}|[0-9a-f]{64}|\d)$/i.test(value)) return value;
  throw invalidParams('a storage slot must be 0x and up to 64 hex digits', { action: 'Send slot 10 as "0xa".' });
}

const slots = (value: unknown): unknown => (Array.isArray(value) ? value.map(slot) : value);

/** GoQuorum accepts a state override in eth_call, and runs the call without it (DoCall in internal/ethapi/api.go). */
function noOverride(value: unknown): undefined {
  if (value === null || (isObject(value) && Object.keys(value).length === 0)) return undefined;
  throw invalidParams('GoQuorum does not apply state or block overrides', {
    action: 'Remove the override, or run the call on a local fork of the chain.',
  });
}

function logCriteria(value: unknown): unknown {
  if (!isObject(value)) return value;
  const fields = knownFields(value, ['address', 'topics', 'fromBlock', 'toBlock', 'blockHash'], 'filter');
  for (const one of [fields.address].flat()) address(one);
  if (Array.isArray(fields.topics) && fields.topics.length > MAX_TOPICS) {
    throw invalidParams(`topics: a log has at most ${MAX_TOPICS} topics`, {
      field: 'topics',
      action: 'Put the alternatives for one position into a nested array: [[a, b]].',
    });
  }
  // GoQuorum takes this hash for no hash, and answers with the logs of block 0.
  if (fields.blockHash === ZeroHash)
    throw invalidParams('blockHash: no block has this hash', { field: 'blockHash', action: "Send a block's hash." });
  for (const end of ['fromBlock', 'toBlock'] as const) if (end in fields) fields[end] = minedBlock(fields[end]);
  return fields;
}

/** GoQuorum ignores `blockHash` in a subscription, and sends the logs of every block. */
function subscribedCriteria(value: unknown): unknown {
  const criteria = logCriteria(value);
  if (!isObject(criteria) || !('blockHash' in criteria)) return criteria;
  throw invalidParams('blockHash: a subscription receives only the logs of new blocks', {
    field: 'blockHash',
    action: "Remove blockHash, or read that block's logs with eth_getLogs.",
  });
}

const unchanged = (value: unknown): unknown => value;
const transaction: Reader = (value, call) => (isObject(value) ? normalizedTransaction(value, call) : value);
const simulation = [transaction, blockOrHash, noOverride, noOverride];

/** The readers of each method's parameters, by position. */
const READERS = new Map<string, readonly Reader[]>([
  ['eth_call', simulation],
  ['eth_createAccessList', simulation],
  ['eth_estimateGas', simulation],
  ['eth_getBalance', [address, blockOrHash]],
  ['eth_getBlockByNumber', [block]],
  ['eth_getBlockTransactionCountByNumber', [block]],
  ['eth_getCode', [address, blockOrHash]],
  ['eth_getContractPrivacyMetadata', [address]],
  ['eth_getHeaderByNumber', [block]],
  ['eth_getLogs', [logCriteria]],
  ['eth_getProof', [address, slots, blockOrHash]],
  ['eth_getRawTransactionByBlockNumberAndIndex', [block]],
  ['eth_getStorageAt', [address, slot, blockOrHash]],
  ['eth_getTransactionByBlockNumberAndIndex', [block]],
  ['eth_getTransactionCount', [address, blockOrHash]],
  ['eth_getUncleByBlockNumberAndIndex', [block]],
  ['eth_getUncleCountByBlockNumber', [block]],
  ['eth_newFilter', [logCriteria]],
  ['eth_storageRoot', [address, minedBlock]],
  ['eth_subscribe', [unchanged, subscribedCriteria]],
  ['istanbul_getSignersFromBlock', [minedBlock]],
  ['istanbul_getSnapshot', [minedBlock]],
  ['istanbul_getValidators', [minedBlock]],
  ['istanbul_isValidator', [minedBlock]],
]);

/** @throws RpcError -32602 */
export function normalizedParams(
  { method, params }: Pick<RpcCall, 'method' | 'params'>,
  chainId: number,
): RpcCall['params'] {
  const readers = READERS.get(method);
  if (readers === undefined || !Array.isArray(params)) return params;
  const read = params.map((value, at) => (readers[at] ?? unchanged)(value, { method, chainId }));
  return read.slice(0, read.findLastIndex((value) => value !== undefined) + 1);
}
