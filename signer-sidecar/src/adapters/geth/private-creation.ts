/** Finds the payloads of a private contract's transactions. Digests are hex with 0x, and addresses are lower case. */
import { hex } from '@quorum-operator/common/base/hex.ts';
import { getCreateAddress } from 'ethers';
import { batchOf, type ChainClient, getBlock, getBlockNumber, getNonce, orThrow } from './chain.ts';
import { ignoreTooLarge, isStatePruned, isUnavailable } from './node-errors.ts';
import { isPrivateV, type RpcTransaction } from './rpc-types.ts';

/** GoQuorum keeps the digest of a creation only with privacyFlag 1 to 3, and replaces it at a contract extension. */
export async function recordedCreation(node: ChainClient, contract: string): Promise<string | undefined> {
  const metadata = (await node.call('eth_getContractPrivacyMetadata', [contract]).catch((error: unknown) => {
    if (isUnavailable(error)) throw error;
  })) as { creationTxHash?: string } | null | undefined;
  return metadata?.creationTxHash && `0x${Buffer.from(metadata.creationTxHash, 'base64').toString('hex')}`;
}

/**
 * Bisects the chain for the block in which a contract got its nonce (EIP-161).
 * @returns undefined if the node has pruned the state before that block
 */
export async function creationBlock(node: ChainClient, contract: string): Promise<number | undefined> {
  const stateAt = (block: number) =>
    getNonce(node, contract, block).then(
      (nonce) => (nonce > 0 ? 'present' : 'absent'),
      (error: unknown) => (isStatePruned(error) ? 'pruned' : Promise.reject(error)),
    );
  let [before, since] = [0, await getBlockNumber(node)];
  if ((await stateAt(since)) !== 'present') return undefined;
  while (since - before > 1) {
    const middle = Math.floor((before + since) / 2);
    if ((await stateAt(middle)) === 'present') since = middle;
    else before = middle;
  }
  return (await stateAt(before)) === 'absent' ? since : undefined;
}

/** Returns the deployment's digest. If a contract created the contract, any private transaction of the block may be the one. */
export async function creationCandidates(node: ChainClient, contract: string, number: number): Promise<string[]> {
  const block = await getBlock(node, number).catch(ignoreTooLarge);
  const candidates = block?.transactions.filter(hasPayload) ?? [];
  const deployment = candidates.find(
    ({ to, from, nonce }) => to === null && getCreateAddress({ from, nonce }).toLowerCase() === contract,
  );
  return (deployment ? [deployment] : candidates).map(({ input }) => input);
}

/** Reads by position, because geth drops old transactions from its index of hashes. */
export async function digestsAt(
  node: ChainClient,
  positions: readonly { block: number; index: number }[],
): Promise<string[]> {
  const params = positions.map(({ block, index }) => [hex(block), hex(index)]);
  const found = await batchOf<RpcTransaction | null>(node, 'eth_getTransactionByBlockNumberAndIndex', params);
  return found.map(orThrow).flatMap((transaction) => (transaction && hasPayload(transaction) ? transaction.input : []));
}

function hasPayload({ v, input }: RpcTransaction): boolean {
  return isPrivateV(v) && /^0x[0-9a-f]{128}$/.test(input);
}
