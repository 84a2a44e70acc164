import { ZeroAddress } from 'ethers';
import { type ChainClient, getBlock } from '../../adapters/geth/chain.ts';
import { balanceAt, tokenCall } from '../../adapters/geth/erc20.ts';
import type { RpcTransaction } from '../../adapters/geth/rpc-types.ts';
import { getTransferEvents, type TransferEvent } from '../../adapters/geth/transfer-events.ts';
import type { BlockEvidence, Claim, Movement } from './proof.ts';

/** Numbers of earlier blocks that are searched for an event of the token. The steps keep a busy token's result small. */
const LOOKBACKS = [4, 64, 900];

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
  const { transactions } = await getBlock(chain, blockNumber);
  const own = transactions.find((one) => one.hash === hash);
  if (own === undefined) throw new Error(`block ${blockNumber} does not contain transaction ${hash}`);
  const otherCalls = transactions
    .filter((one) => one !== own && one.from === own.from && one.to === own.to)
    .map(movementOf);
  const eventsSince = (first: number): Promise<TransferEvent[]> =>
    getTransferEvents(chain, token!, Math.max(first, 0), blockNumber);
  const isTransfer = (event: TransferEvent): boolean => event.from !== ZeroAddress && event.to !== ZeroAddress;
  const isAlone = transactions.length === 1;
  const events = await eventsSince(blockNumber);
  let emitsEvents = events.some(isTransfer);
  for (const blocks of isAlone ? [] : LOOKBACKS)
    emitsEvents ||= (await eventsSince(blockNumber - blocks)).some(isTransfer);
  return { changes, isAlone, otherCalls, events, emitsEvents };
}

function movementOf({ from, input }: RpcTransaction): Movement {
  const call = tokenCall(input);
  return {
    from: call?.operation === 'mint' ? ZeroAddress : from.toLowerCase(),
    to: call?.recipient,
    amount: call?.amount,
  };
}
