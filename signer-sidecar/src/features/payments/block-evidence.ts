import { toQuantity, ZeroAddress } from 'ethers';
import { balanceCall, tokenCall } from '../../adapters/geth/erc20.ts';
import type { BlockTransaction } from '../../adapters/geth/transaction-by-nonce.ts';
import { type Log, TRANSFER_TOPIC, type TransferEvent, transferEvents } from '../../adapters/geth/transfer-events.ts';
import { type ChainClient, UpstreamRpcError } from '../../adapters/geth/upstream.ts';
import type { BlockEvidence, Claim, Movement } from './proof.ts';

/** Numbers of earlier blocks that are searched for an event of the token. The steps keep a busy token's result small. */
const LOOKBACKS = [4, 64, 900];

/** Errors that a retry does not cure: the node has pruned the state, or the token cannot answer. */
const NO_BALANCE = /missing trie node|historical state|revert|invalid opcode|invalid jump|out of gas/i;

/**
 * @returns undefined if the balances around the block cannot be known
 * @throws if the node cannot answer now
 */
export async function readBlockEvidence(
  chain: ChainClient,
  { token, from, to }: Claim,
  hash: string,
  blockNumber: number,
): Promise<BlockEvidence | undefined> {
  const changes = new Map<string, bigint>();
  for (const owner of [from, to]) {
    if (owner === undefined || owner === ZeroAddress) continue;
    const [before, after] = await Promise.all(
      [blockNumber - 1, blockNumber].map((at) => balanceAt(chain, token!, owner, at)),
    );
    if (before === undefined || after === undefined) return undefined;
    changes.set(owner, after - before);
  }
  const block = toQuantity(blockNumber);
  const { transactions } = (await chain.call('eth_getBlockByNumber', [block, true])) as {
    transactions: BlockTransaction[];
  };
  const own = transactions.find((one) => one.hash === hash);
  if (own === undefined) throw new Error(`block ${blockNumber} does not contain transaction ${hash}`);
  const otherCalls = transactions
    .filter((one) => one !== own && one.from === own.from && one.to === own.to)
    .map(movementOf);
  const eventsSince = async (first: number): Promise<TransferEvent[]> => {
    const filter = {
      address: token,
      topics: [TRANSFER_TOPIC],
      fromBlock: toQuantity(Math.max(first, 0)),
      toBlock: block,
    };
    return transferEvents((await chain.call('eth_getLogs', [filter])) as Log[]);
  };
  const isTransfer = (event: TransferEvent): boolean => event.from !== ZeroAddress && event.to !== ZeroAddress;
  const isAlone = transactions.length === 1;
  const events = await eventsSince(blockNumber);
  let emitsEvents = events.some(isTransfer);
  for (const blocks of isAlone ? [] : LOOKBACKS)
    emitsEvents ||= (await eventsSince(blockNumber - blocks)).some(isTransfer);
  return { changes, isAlone, otherCalls, events, emitsEvents };
}

function movementOf({ from, input }: BlockTransaction): Movement {
  const call = tokenCall(input);
  return {
    from: call?.operation === 'mint' ? ZeroAddress : from.toLowerCase(),
    to: call?.recipient,
    amount: call?.amount,
  };
}

async function balanceAt(chain: ChainClient, token: string, owner: string, block: number): Promise<bigint | undefined> {
  try {
    const result = String(await chain.call('eth_call', [balanceCall(token, owner), toQuantity(block)]));
    return /^0x[0-9a-f]{64}/i.test(result) ? BigInt(result.slice(0, 66)) : undefined;
  } catch (error) {
    if (error instanceof UpstreamRpcError && NO_BALANCE.test(error.upstream.message)) return undefined;
    throw error;
  }
}
