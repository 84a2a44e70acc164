/** Parses the argument of eth_newFilter as GoQuorum does (eth/filters/api.go), after `normalizedParams`. */
import { hex } from '@quorum-operator/common/base/hex.ts';
import { UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import { codes, invalidParams } from '../../base/errors.ts';

/** The node validates `address`, `topics` and `blockHash`. An absent block number means the latest block. */
export interface Criteria {
  address?: unknown;
  topics?: unknown;
  blockHash?: unknown;
  fromBlock?: number | undefined;
  toBlock?: number | undefined;
}

const invalid = (reason: string) =>
  invalidParams(`invalid argument 0: ${reason}`, {
    action: 'Send one object with address, topics, and either fromBlock and toBlock or blockHash.',
  });

/** @throws RpcError */
export function parseCriteria(value: unknown, maxBytes: number): Criteria {
  if (typeof value !== 'object' || Array.isArray(value)) throw invalid('the filter must be an object');
  const { address, topics, blockHash, fromBlock: from, toBlock: to } = (value ?? {}) as Record<string, unknown>;
  if (blockHash !== undefined && (from ?? to) !== undefined) {
    throw invalid('cannot specify both BlockHash and FromBlock/ToBlock, choose one or the other');
  }
  const [fromBlock, toBlock] = [blockNumber('fromBlock', from), blockNumber('toBlock', to)];
  if (toBlock !== undefined && (fromBlock === undefined || fromBlock > toBlock)) {
    const message = 'invalid from and to block combination: from > to';
    throw new UpstreamRpcError('eth_newFilter', { code: codes.server, message });
  }
  const criteria = { address, topics, blockHash, fromBlock, toBlock };
  if (JSON.stringify(criteria).length > maxBytes) throw invalid(`the filter is larger than ${maxBytes} bytes`);
  return criteria;
}

function blockNumber(field: string, value: unknown): number | undefined {
  if (value === undefined || value === 'latest') return undefined;
  if (value === 'earliest') return 0;
  if (typeof value === 'string' && /^0x(0|[1-9a-f][0-9a-f]{0,15})$/i.test(value)) {
    return Math.min(Number(value), Number.MAX_SAFE_INTEGER);
  }
  throw invalid(`${field} must be a block tag such as "latest", or a hex number without leading zeros`);
}

/** Builds the argument of eth_getLogs. Without `range`, uses the filter's own range or block hash. */
export function logQuery(criteria: Criteria, range?: { fromBlock?: number; toBlock?: number }): object {
  const { address, topics, blockHash, fromBlock, toBlock }: Criteria =
    range === undefined ? criteria : { address: criteria.address, topics: criteria.topics, ...range };
  const tag = (block: number | undefined) => (block === undefined ? 'latest' : hex(block));
  return {
    address,
    topics,
    ...(blockHash === undefined ? { fromBlock: tag(fromBlock), toBlock: tag(toBlock) } : { blockHash }),
  };
}
