/** eth_sendTransaction. */
import type { Account } from '../accounts/accounts.ts';
import { chainNonce, type PreparedTransaction, type StoredTransaction } from '../accounts/nonces.ts';
import { auditEntry, type Origin, transactionPurpose, withRules } from '../audit/entry.ts';
import {
  databaseError,
  earlierNotSettled,
  idempotencyConflict,
  privacyEnhancementsDisabled,
  privateNotAvailable,
  recipientUnavailable,
  repetitionNotCompared,
  transactionRejected,
} from '../errors.ts';
import type { PrivateSend } from '../forward/private-route.ts';
import type { Caller } from '../gateway/caller.ts';
import { privateDigest } from '../gateway/private-guard.ts';
import type { Queries } from '../store/store.ts';
import { endTransaction, markMined, readPrivateSend, type TransactionStatus } from '../store/transactions.ts';
import { admission } from './admission.ts';
import { authorize, type SignerContext } from './context.ts';
import type { TransactionBody } from './encode.ts';
import { fateOf } from './fate.ts';
import type { TransactionRequest } from './fields.ts';
import { giveBack } from './give-back.ts';
import { ENHANCEMENTS_DISABLED } from './outcome.ts';
import { prepare, privateBody } from './prepare.ts';
import { receiptsOf } from './receipts.ts';
import { hashOf, intentOf, requested } from './request.ts';
import { signUnsigned, unsignedTransaction } from './sign.ts';

const MAX_TRIES = 3;

/**
 * @returns the transaction once it is signed and stored, be it at the node yet or not
 * @throws RpcError with no nonce used, except outcome_unknown
 */
export async function sendTransaction(
  context: SignerContext,
  params: unknown,
  caller: Caller,
): Promise<StoredTransaction> {
  const { request, account } = requested(context, params);
  return sendRequest(context, request, account, caller);
}

export interface SendOptions {
  /** Refuses, under the account's lock, what the account does not have after all that is on its way. */
  checkFunds?: boolean;
  /** Asked for a request that was not made before, once it is allowed; may refuse. */
  before?: () => Promise<void>;
}

/** The same for a request that was parsed already. */
export async function sendRequest(
  context: SignerContext,
  request: TransactionRequest,
  account: Account,
  caller: Caller,
  { checkFunds = false, before }: SendOptions = {},
): Promise<StoredTransaction> {
  const requestHash = hashOf(request);
  const intent = intentOf('eth_sendTransaction', request);
  const origin = await authorize(context, caller, account, intent);
  const earlier = await sentEarlier(context, caller, requestHash);
  if (earlier !== undefined) return repeated(context, request, earlier);
  await refuseLeak(context, request);
  await before?.();
  const { body, privateSend } = await prepareFor(context, request);
  const { issuer, subject } = caller.identity;
  if (caller.turn !== undefined) await caller.turn.reached;
  for (let attempt = 1; ; attempt += 1) {
    const allocate = () =>
      context.allocator.allocate(account.address, {
        issuer,
        subject,
        requestHash,
        idempotencyKey: caller.idempotencyKey,
        nonce: request.nonce,
        privateSend,
        admit: admission(context, caller, account, intent, body, checkFunds),
        prepare: (nonce, rules) => prepared(context, withRules(origin, rules), account, body, nonce),
      });
    const queued = context.policies?.recorded(caller, account, intent, allocate) ?? allocate();
    caller.turn?.pass();
    const stored = await queued;
    if (!stored.fresh) return repeated(context, request, stored);
    if ((await deliver(context, account, stored, attempt)) === 'done') return stored;
  }
}

/** @throws RpcError for a public transaction to a contract that exists only in private state */
export async function refuseLeak({ state }: SignerContext, request: TransactionRequest): Promise<void> {
  if (request.private === undefined) await state?.refusePublicTo(request.to, request.data);
}

/**
 * All that is known of a transaction before its nonce. The payload of a private one is with the transaction manager then;
 * what is left here is its digest.
 * @throws RpcError with nothing signed
 */
export async function prepareFor(
  { chain, chainConfig, facts, privates }: SignerContext,
  request: TransactionRequest,
): Promise<{ body: TransactionBody; privateSend?: PrivateSend }> {
  const body = await prepare(request, await facts.get(), chain, chainConfig.chainId);
  if (request.private === undefined) return { body };
  if (privates === undefined) throw privateNotAvailable();
  const { digest, manager } = await privates.store(payloadOf(request), request.private.privateFrom);
  return { body: privateBody(body, digest), privateSend: { args: request.private, manager } };
}

const payloadOf = ({ data }: TransactionRequest) => Buffer.from(data.slice(2), 'hex');

/** A repeated request: of a private one the payload is not in the hash that was compared. */
async function repeated(
  { privates }: SignerContext,
  request: TransactionRequest,
  stored: StoredTransaction,
): Promise<StoredTransaction> {
  const { privateSend, raw } = stored;
  if (privateSend === undefined || privates === undefined) return stored;
  const kept = { digest: privateDigest([raw]), manager: privateSend.manager };
  const same = await privates.holds(kept, payloadOf(request)).catch((error) => {
    throw repetitionNotCompared(stored.hash, error);
  });
  if (!same) throw idempotencyConflict();
  return stored;
}

function prepared(
  context: SignerContext,
  origin: Origin,
  account: Account,
  body: TransactionBody,
  nonce: number,
): PreparedTransaction {
  const unsigned = unsignedTransaction(body, nonce);
  return {
    entry: auditEntry(origin, account, unsigned.digest, transactionPurpose(body, nonce)),
    sign: () => context.timed('transaction', () => signUnsigned(context.hsm, account, unsigned)),
  };
}

interface EarlierRow {
  id: string;
  status: TransactionStatus;
  nonce: string | number;
  raw: string;
  hash: string;
  private_args: string | null;
  /** Given up, and nothing with its nonce is in a block yet. */
  unsettled: boolean;
}

/** The one that has the key, and those that had it and were given up; of these the ones first that others than their requests sent. */
const EARLIER = `
  SELECT t.id, t.status, t.nonce, t.raw, t.hash, t.private_args, false AS unsettled
  FROM idempotency_keys k JOIN transactions t ON t.id = k.transaction_id
  WHERE k.issuer = $1 AND k.subject = $2 AND k.key = $3 AND k.request_hash = $4
  UNION ALL (
    SELECT t.id, t.status, t.nonce, t.raw, t.hash, t.private_args,
      t.followed AND t.status = 'failed' AND t.nonce < (SELECT next FROM nonces n WHERE n.address = t.address)
        AND NOT EXISTS (SELECT 1 FROM transactions m
          WHERE m.address = t.address AND m.nonce = t.nonce AND m.status = 'mined')
    FROM transactions t
    WHERE t.issuer = $1 AND t.subject = $2 AND t.idempotency_key = $3 AND t.request_hash = $4
      AND t.status IN ('failed', 'replaced') AND t.created_at > now() - interval '7 days'
    ORDER BY t.followed DESC, t.created_at DESC LIMIT 50)`;

/**
 * A repeated request is answered before the node is asked anything, so that it also works while the node is away; but for one whose
 * transaction was given up: that may be in a block after all.
 * @throws RpcError also while that is not decided
 */
async function sentEarlier(
  { store, chain }: SignerContext,
  { identity, idempotencyKey }: Caller,
  requestHash: string,
): Promise<StoredTransaction | undefined> {
  if (idempotencyKey === undefined) return undefined;
  const rows = await store
    .query<EarlierRow>(
      EARLIER,
      [identity.issuer, identity.subject, idempotencyKey, requestHash],
      'transactions-earlier',
    )
    .catch((error) => {
      throw databaseError(error);
    });
  const lives = rows.find(({ status }) => status !== 'failed' && status !== 'replaced');
  if (lives !== undefined) return storedEarlier(lives);
  const receipts = await receiptsOf(chain, rows);
  const index = receipts.findIndex((receipt) => receipt !== undefined);
  if (index >= 0) {
    await markMined(store, [receipts[index]!]);
    return storedEarlier(rows[index]!);
  }
  const unsettled = rows.find((row) => row.unsettled);
  if (unsettled !== undefined) throw earlierNotSettled(unsettled.id, unsettled.hash);
  return undefined;
}

function storedEarlier({ id, nonce, raw, hash, private_args: args }: EarlierRow): StoredTransaction {
  return { id, nonce: Number(nonce), raw, hash, privateSend: readPrivateSend(args), fresh: false };
}

/**
 * Words of a transaction manager, as geth passes them on: 410 when a recipient's does not answer, 404 when nobody is known to have
 * its key (as after that), 500 when it refused the payload.
 */
const RECIPIENT_AWAY =
  /\b410 status|Recipient not found for key|Unable to push payload to recipient|Connection error while communicating with/i;

async function deliver(
  context: SignerContext,
  account: Account,
  stored: StoredTransaction,
  attempt: number,
): Promise<'done' | 'again'> {
  const { log, sender } = context;
  const outcome = await sender.send(account.address, stored);
  const fields = { account: account.address, nonce: stored.nonce, hash: stored.hash };
  switch (outcome.kind) {
    case 'accepted':
      return 'done';
    case 'later':
      log.warn({ ...fields, reason: outcome.message }, 'stored, and sent again until the node takes it');
      return 'done';
    case 'taken':
      if (!(await isReplaced(context, account, stored, outcome.message))) return 'done';
      if (attempt < MAX_TRIES) return 'again';
      throw transactionRejected(outcome.message, 'Another program uses the same account; stop it, then retry.');
    case 'refused':
      if (!(await isGivenUp(context, account, stored, outcome.message))) return 'done';
      if (ENHANCEMENTS_DISABLED.test(outcome.message)) throw privacyEnhancementsDisabled(outcome.message);
      if (stored.privateSend !== undefined && RECIPIENT_AWAY.test(outcome.message)) {
        throw recipientUnavailable(outcome.message);
      }
      throw transactionRejected(outcome.message, 'The node refused the transaction; its nonce was given back.');
  }
}

/**
 * Whether a transaction whose nonce is taken will never be mined, so that its request may be signed once more; it is ended then. While a
 * node could still have it in a block, now or later, it stays, and the repair loop finds out.
 * @throws RpcError when the database does not answer: its row would hold the idempotency key
 */
async function isReplaced(
  { store, log, chain, allocator, onForeign }: SignerContext,
  { address }: Account,
  { id, nonce, hash }: StoredTransaction,
  reason: string,
): Promise<boolean> {
  const fate = await fateOf(chain, address, { nonce, hash });
  if (fate === 'mined') return false;
  const fields = { account: address, nonce, hash, reason };
  if (fate === 'open') {
    log.warn(
      fields,
      'another transaction with this nonce is at a node, and none in a block; stored, and followed to its end',
    );
    return false;
  }
  log.error(fields, 'somebody else used this nonce of the account');
  onForeign(address, 1);
  allocator.forgetFloor(address);
  try {
    return await store.transaction((queries) => endReplaced(queries, id, reason));
  } catch (error) {
    throw databaseError(error);
  }
}

/** @returns false when the database has it as mined; another sidecar may have ended it, too */
async function endReplaced(queries: Queries, id: string, reason: string): Promise<boolean> {
  if (await endTransaction(queries, id, 'replaced', reason)) return true;
  const [row] = await queries.query<{ status: string }>('SELECT status FROM transactions WHERE id = $1', [id]);
  return row?.status !== 'mined';
}

/**
 * Ends a refused transaction and gives its nonce back, unless others than its request have sent it, too: a node may have taken it from
 * them, and whoever made the request anew would have it mined twice. The repair loop finds out what becomes of such a one.
 */
async function isGivenUp(
  { store, log, chain }: SignerContext,
  account: Account,
  stored: StoredTransaction,
  reason: string,
): Promise<boolean> {
  try {
    const floor = await chainNonce(chain, account.address);
    if (await giveBack(store, account, stored, floor, reason, true)) return true;
    const [row] = await store.query<{ status: string }>('SELECT status FROM transactions WHERE id = $1', [stored.id]);
    if (row?.status === 'failed' || row?.status === 'replaced') return true;
  } catch (error) {
    log.warn({ err: error }, 'a refused transaction cannot be ended now');
  }
  const fields = { account: account.address, nonce: stored.nonce, hash: stored.hash, reason };
  log.warn(fields, 'refused, and perhaps taken from somebody else; stored, and followed to its end');
  return false;
}
