/** Outcomes of the signer's private transactions. Only a node with the Tessera that sent one knows whether it succeeded. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import { getTransaction } from '../../adapters/geth/chain.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import { rawReceipt, receiptsOf } from '../../adapters/geth/receipts.ts';
import { isPrivateV } from '../../adapters/geth/rpc-types.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { databaseError } from '../../base/errors.ts';
import {
  storePrivateOutcomes,
  tesseraOfUserTransaction,
  type UncheckedTransaction,
  uncheckedAmong,
  uncheckedPrivate,
} from './private-outcome-rows.ts';

const AT_ONCE = 200;

/**
 * Fetches and stores the receipts of mined private transactions. Skips those whose Tessera no node uses any more.
 * @throws RpcError if a private state is unavailable, after storing the results of the others
 */
export async function checkOutcomes(
  store: Queries,
  state: PrivateState,
  transactions: readonly UncheckedTransaction[],
): Promise<void> {
  const check = async (tessera: string) => {
    const own = transactions.filter((transaction) => transaction.tessera === tessera);
    if (own.length === 0) return;
    const receipts = await receiptsOf(state.of(tessera), own);
    await storePrivateOutcomes(
      store,
      receipts.flatMap((receipt) => receipt ?? []),
    );
  };
  for (const result of await Promise.allSettled(state.tesseras().map(check))) {
    if (result.status === 'rejected') throw result.reason;
  }
}

/** Works through an account's unchecked outcomes a page at a time. */
export class OutcomeSweep {
  readonly #store: Queries;
  readonly #state: PrivateState;
  /** The next page's first nonce, by account. Transactions without a receipt must not block later ones. */
  readonly #next = new Map<string, number>();

  constructor(store: Queries, state: PrivateState) {
    this.#store = store;
    this.#state = state;
  }

  /** @throws RpcError when a private state is unavailable */
  async turn(address: string): Promise<void> {
    if (this.#state.tesseras().length === 0) return;
    const page = await uncheckedPrivate(this.#store, address, this.#next.get(address) ?? 0, AT_ONCE);
    this.#next.set(address, page.length < AT_ONCE ? 0 : page.at(-1)!.nonce + 1);
    await checkOutcomes(this.#store, this.#state, page);
  }
}

/**
 * Checks the outcomes of these transactions now.
 * @returns those that remain unchecked although a node with their Tessera exists, with the error if there was one
 */
export async function checkNow(
  store: Queries,
  state: PrivateState | undefined,
  transactions: readonly { id: string; private: boolean; state: string }[],
): Promise<{ unchecked: UncheckedTransaction[]; cause?: unknown }> {
  if (state === undefined) return { unchecked: [] };
  const ids = transactions.filter((one) => one.private && one.state === 'mined').map(({ id }) => id);
  const open = async () =>
    (await uncheckedAmong(store, ids)).filter(({ tessera }) => state.tesseras().includes(tessera));
  let unchecked = await open();
  // The gateway that saw the block may be slightly ahead of the node with the private state.
  for (let tries = 0; unchecked.length > 0 && tries < 4; tries += 1) {
    if (tries > 0) await sleep(250);
    try {
      await checkOutcomes(store, state, unchecked);
    } catch (cause) {
      return { unchecked: await open(), cause };
    }
    unchecked = await open();
  }
  return { unchecked };
}

/**
 * Serves eth_getTransactionReceipt in an organization with several Tesseras. At every gateway, the sender of a private
 * transaction gets its receipt from the Tessera that sent it. Other users get the receipt from this gateway's private
 * state.
 * @throws RpcError
 */
export async function receiptFor(
  store: Queries,
  state: PrivateState,
  params: unknown,
  user: AuditActor,
): Promise<unknown> {
  const args = Array.isArray(params) ? params : [];
  let tessera: string | undefined;
  try {
    if (/^0x[0-9a-f]{64}$/i.test(String(args[0])))
      tessera = await tesseraOfUserTransaction(store, String(args[0]), user);
  } catch (error) {
    // A public receipt does not need the database.
    const transaction = await getTransaction(state, args[0]);
    if (transaction === null) return null;
    if (isPrivateV(transaction.v)) throw databaseError(error);
  }
  const source = tessera !== undefined && state.tesseras().includes(tessera) ? state.of(tessera) : state;
  return rawReceipt(source, args);
}
