/** Sends the rows through the path of a single transfer. */
import { setTimeout as sleep } from 'node:timers/promises';
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import { POOL_ROOM } from '../../adapters/geth/pool.ts';
import { databaseError, type RpcError } from '../../base/errors.ts';
import type { NonceAllocator } from '../nonces/nonces.ts';
import { asTransfer, type FileRow } from '../payments/file.ts';
import { candidateKeys } from '../payments/paying-key.ts';
import { approved } from '../policies/authorizer.ts';
import type { TransferContext } from '../transfers/request.ts';
import type { Due } from './checks.ts';

export interface SigningContext extends TransferContext {
  readonly allocator: NonceAllocator;
}

/** One batch of nonces is prepared while another is signed. */
const IN_FLIGHT = 128;
export const POLL_MS = 250;

interface Signing {
  readonly signed: number;
  readonly failures: ReadonlyMap<FileRow, RpcError>;
}

/**
 * Stops at the first failure, and once `isOver`. The first rows ignore `isOver`, so that every request makes progress.
 * @param doubts those of the rows. One that has no row's line is about the whole file.
 */
export async function signRows(
  context: SigningContext,
  { rows, totals, payer, approval }: Due,
  doubts: readonly Doubt[],
  isOver: () => boolean,
): Promise<Signing> {
  const { payments, allocator } = context;
  const failures = new Map<FileRow, RpcError>();
  const lines = new Set<number | undefined>(rows.map(({ line }) => line));
  const byLine = Map.groupBy(doubts, ({ line }) => (lines.has(line) ? line : undefined));
  let signed = 0;
  const nextNonces = new Map<string, number>();
  for (const { address } of candidateKeys(context, rows[0]!))
    nextNonces.set(address, await allocator.nextNonce(address));
  const isBacklogFull = async (): Promise<boolean> => {
    for (const [address, next] of nextNonces)
      if (next + IN_FLIGHT - (await allocator.minedNonce(address)) > POOL_ROOM) return true;
    return false;
  };
  const sign = async (row: FileRow, at: number): Promise<void> => {
    if (failures.size > 0 || (at > IN_FLIGHT && isOver())) return;
    while (await isBacklogFull()) {
      if (isOver()) return;
      await sleep(POLL_MS);
    }
    // The key limits an approved row to one transaction, even after a revert has freed its reference.
    const caller = { ...payer, idempotencyKey: approval && `approval ${approval.id} ${row.reference}` };
    const own = [row.line, undefined].flatMap((line) => byLine.get(line) ?? []);
    await payments.withPayingKey({ ...asTransfer([row], totals), doubts: own }, caller, async (transfer) => {
      approved(await payments.send(transfer, caller, approval));
      const { address } = transfer.account;
      nextNonces.set(address, (nextNonces.get(address) ?? 0) + 1);
      signed += 1;
    });
  };
  const attempt = (at: number): Promise<unknown> =>
    sign(rows[at]!, at).catch((error) => failures.set(rows[at]!, databaseError(error)));
  // The first row's gas estimate serves the others.
  await attempt(0);
  await inParallel(rows.length - 1, IN_FLIGHT, (at) => attempt(at + 1));
  return { signed, failures };
}
