/**
 * Handles a request whose explicit nonce is not the account's next: waits for earlier requests, or returns the error
 * that geth's pool would.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import { accessListify, Transaction } from 'ethers';
import { getNonce } from '../../adapters/geth/chain.ts';
import { UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import { RpcError, transactionRejected } from '../../base/errors.ts';
import type { Identity } from '../../base/identity.ts';
import { readPrivateSend } from '../../base/private-args.ts';
import { readNextNonce } from '../nonces/rows.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import { payloadOf } from '../transactions/request.ts';
import type { StoredRow } from '../transactions/rows.ts';
import type { SendContext } from './context.ts';

/** Clients such as `forge script` send consecutive nonces concurrently, and geth queues those that arrive early. */
const MAX_GAP = 64;
const GAP_TIMEOUT_MS = 2_000;
const GAP_POLL_MS = 25;

type PendingRow = Pick<StoredRow, 'raw' | 'hash' | 'private_args'> & AuditActor;

/** @param send signs and sends the request. It is called again once the earlier nonces are used. */
export async function withExplicitNonce<Sent>(
  context: SendContext,
  request: TransactionRequest,
  identity: Identity,
  send: () => Promise<Sent>,
): Promise<Sent> {
  const { nonce } = request;
  if (nonce === undefined) return send();
  try {
    return await send().catch(async (error: unknown) => {
      if (isRejected(error, 'nonce too high') && (await gapCloses(context, request.from, nonce))) return send();
      throw error;
    });
  } catch (error) {
    const tooLow = isRejected(error, 'nonce too low');
    // The estimate of a repeated request can fail, because it runs on top of the first transaction.
    if (!tooLow && !(error instanceof UpstreamRpcError)) throw error;
    // The original error is also valid, so keep it if the database or the node is unavailable.
    const rejection = await poolError(context, request, nonce, identity, tooLow).catch(() => undefined);
    throw rejection ?? error;
  }
}

function isRejected(error: unknown, message: string): boolean {
  return error instanceof RpcError && error.data.reason === 'rejected' && error.message === message;
}

/** Waits for as long as the account's next nonce keeps rising. */
async function gapCloses({ store }: SendContext, address: string, nonce: number): Promise<boolean> {
  let last = -1;
  for (let deadline = Number.POSITIVE_INFINITY; performance.now() < deadline; await sleep(GAP_POLL_MS)) {
    const next = await readNextNonce(store, address).catch(() => undefined);
    if (next === undefined || nonce - next > MAX_GAP) return false;
    if (next >= nonce) return true;
    if (next > last) [last, deadline] = [next, performance.now() + GAP_TIMEOUT_MS];
  }
  return false;
}

/** @returns the error that geth's pool would give, or undefined if no transaction with this nonce is pending */
async function poolError(
  context: SendContext,
  request: TransactionRequest,
  nonce: number,
  identity: Identity,
  isTaken: boolean,
): Promise<RpcError | undefined> {
  const [row] = await context.store.query<PendingRow & { status: string }>(
    `SELECT status, raw, hash, issuer, subject, private_args FROM transactions
     WHERE address = $1 AND nonce = $2 AND status IN ('signed', 'sent', 'mined')`,
    [request.from, nonce],
  );
  if (row === undefined ? !isTaken : row.status === 'mined') return undefined;
  // The database learns of a block later than the node.
  if ((await getNonce(context.chain, request.from)) > nonce) return undefined;
  if (row !== undefined && (await isSame(context, request, identity, row))) {
    const known = transactionRejected(
      'already known',
      `This transaction was already sent. Wait for the receipt of ${row.hash}.`,
    );
    known.data.hash = row.hash;
    return known;
  }
  if (!isTaken) return undefined;
  return transactionRejected(
    'replacement transaction underpriced',
    'A pending transaction has this nonce, and the gateway does not replace transactions at any gas price. Omit the nonce and the signer assigns it.',
  );
}

/** Whether every field that the request gives has the pending transaction's value. The signer chose the others. */
async function isSame(
  { privates }: SendContext,
  request: TransactionRequest,
  { issuer, subject }: Identity,
  row: PendingRow,
): Promise<boolean> {
  const pending = Transaction.from(row.raw);
  const privateSend = readPrivateSend(row.private_args);
  const pairs: [asked: unknown, signed: unknown][] = [
    [request.to ?? null, pending.to?.toLowerCase() ?? null],
    [request.value, pending.value],
    [request.gas, pending.gasLimit],
    [request.gasPrice, pending.gasPrice],
    [request.maxFeePerGas, pending.maxFeePerGas ?? pending.gasPrice],
    [request.maxPriorityFeePerGas, pending.maxPriorityFeePerGas ?? pending.gasPrice],
    [accessListify(request.accessList ?? []), pending.accessList ?? []],
    [request.private ?? null, privateSend?.args ?? null],
  ];
  if (!pairs.every(([requested, signed]) => requested === undefined || isDeepStrictEqual(requested, signed)))
    return false;
  if (privateSend === undefined) return request.data === pending.data;
  // For another user of the account, the result would confirm a guess of the payload.
  if (row.issuer !== issuer || row.subject !== subject || privates === undefined) return false;
  return privates.holds({ digest: pending.data, manager: privateSend.manager }, payloadOf(request));
}
