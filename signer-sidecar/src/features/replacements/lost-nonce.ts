/** Records the outcome of a transaction that has no receipt although its nonce is used. */
import { keccak256, Transaction } from 'ethers';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { type MinedTransaction, receiptsOf } from '../../adapters/geth/receipts.ts';
import { isPrivateV, type RpcTransaction } from '../../adapters/geth/rpc-types.ts';
import { transactionByNonce } from '../../adapters/geth/transaction-by-nonce.ts';
import type { Store } from '../../adapters/store/store.ts';
import { markMined } from '../transactions/rows.ts';
import { type Call, compareCalls, type MinedCall } from './replacement-rule.ts';
import { belongsToAnother, markInDoubt, markReplaced, type ReplaceableRow } from './rows.ts';

/**
 * @param onlyIfDifferent leaves the transaction open unless its call was provably not made
 * @returns whether another sender took the nonce
 */
export async function settleLostNonce(
  store: Store,
  chain: ChainClient,
  row: ReplaceableRow,
  onlyIfDifferent = false,
): Promise<boolean> {
  const { id, address, nonce } = row;
  const cancellation = row.cancellation === null ? [] : [keccak256(row.cancellation)];
  const own = [...cancellation, row.hash, ...row.earlierHashes];
  const mined = await transactionByNonce(chain, address, nonce, own);
  const hash = mined?.hash ?? '';
  if (cancellation.includes(hash) && row.purpose === 'request') {
    await store.transaction((queries) => markReplaced(queries, id, hash, 'it was cancelled'));
    return false;
  }
  if (!own.includes(hash) && (await belongsToAnother(store, row, hash))) {
    await store.transaction((queries) => markReplaced(queries, id, hash));
    return false;
  }
  const [receipt] = mined ? await receiptsOf(chain, [{ id, hash }]) : [];
  const verdict = mined && receipt ? compareCalls(callOf(row), minedCall(mined, receipt)) : 'uncertain';
  const isReplaced = verdict === 'different' || (verdict === 'uncertain' && !row.isPayment && !own.includes(hash));
  if (isReplaced) await store.transaction((queries) => markReplaced(queries, id, hash));
  else if (onlyIfDifferent) return false;
  else if (verdict === 'same') await markMined(store, [receipt!]);
  else await store.transaction((queries) => markInDoubt(queries, id, hash));
  return !own.includes(hash);
}

function callOf({ raw, privateArgs }: ReplaceableRow): Call {
  const { to, value, data } = Transaction.from(raw);
  return { to: to?.toLowerCase(), value, data, isPrivate: privateArgs !== null };
}

function minedCall({ to, value, input, v }: RpcTransaction, { receiptStatus, gasUsed }: MinedTransaction): MinedCall {
  const call = { to: to?.toLowerCase(), value: BigInt(value), data: input, isPrivate: isPrivateV(v) };
  return { ...call, reverted: receiptStatus === 0, gasUsed };
}
