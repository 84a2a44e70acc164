/** Follows the transfers of eth_signTransaction on the chain. The gateway never sends them. */
import { getNonce, oneNode } from '../../adapters/geth/chain.ts';
import { type MinedTransaction, receiptsOf } from '../../adapters/geth/receipts.ts';
import type { OutcomeContext } from '../payments/context.ts';
import {
  hasOpenTransfers,
  markTransfersMined,
  markTransfersReplaced,
  openTransfers,
} from '../transactions/signed-transfer-rows.ts';

const AT_ONCE = 1_000;

/** Most accounts never have a signed transfer, so the check is left out in this many passes after it has found none. */
const IDLE_PASSES = 3;

/** Returns the repair loop's step for one account. */
export function signedTransferSweep(context: OutcomeContext): (address: string) => Promise<void> {
  const idle = new Map<string, number>();
  return async (address) => {
    const left = idle.get(address) ?? 0;
    if (left > 0) idle.set(address, left - 1);
    else if (await hasOpenTransfers(context.store, address)) await followSignedTransfers(context, address);
    else idle.set(address, IDLE_PASSES);
  };
}

/** Marks the account's signed transfers whose nonce is used as mined or replaced. */
async function followSignedTransfers({ store, chain, state }: OutcomeContext, address: string): Promise<void> {
  // Use one node, because a lagging node would lack receipts for nonces that another reports as used.
  const node = oneNode(chain);
  const open = await openTransfers(store, address, await getNonce(node, address), AT_ONCE);
  const receipts = await receiptsOf(node, open);
  await markTransfersReplaced(
    store,
    open.flatMap(({ id }, at) => (receipts[at] === undefined ? [id] : [])),
  );
  const mined = open.flatMap((transfer, at) => (receipts[at] ? [{ ...transfer, receipt: receipts[at] }] : []));
  for (const [tessera, transfers] of Map.groupBy(mined, ({ privateSend }) => privateSend?.manager)) {
    let found: Partial<MinedTransaction>[] = transfers.map(({ receipt }) => receipt);
    if (tessera !== undefined) {
      found = state?.tesseras().includes(tessera)
        ? (await receiptsOf(state.of(tessera), transfers)).flatMap((receipt) => receipt ?? [])
        : transfers.map(({ id, receipt: { blockNumber } }) => ({ id, blockNumber }));
    }
    await markTransfersMined(store, found);
  }
}
