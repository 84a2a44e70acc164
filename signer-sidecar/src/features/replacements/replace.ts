/** Reprices or cancels an unmined transaction. It keeps its row, and the block that uses its nonce decides (docs/adr/0064). */
import { Transaction } from 'ethers';
import { getNonce } from '../../adapters/geth/chain.ts';
import { type PrivateSender, sendPrivate, sendRaw } from '../../adapters/geth/send-raw.ts';
import type { Caller } from '../../base/caller.ts';
import { notReplaceable, transactionRejected } from '../../base/errors.ts';
import type { TransactionBody, TransactionIntent } from '../../base/intent.ts';
import { readPrivateSend } from '../../base/private-args.ts';
import type { Account, Accounts } from '../accounts/accounts.ts';
import { type SignedTransaction, signUnsigned, unsignedTransaction } from '../accounts/sign.ts';
import { closeApproval } from '../approvals/rows.ts';
import { auditEntry, OWN_ISSUER, transactionPurpose } from '../audit/entry.ts';
import type { Freezes } from '../freezes/freezes.ts';
import type { ChainFacts, ChainFactsCache } from '../gas/chain-facts.ts';
import { costOf, PLAIN_GAS, underpriced } from '../gas/prepare.ts';
import { lockedChange } from '../nonces/locked.ts';
import { approved, type PolicyAuthorizer } from '../policies/authorizer.ts';
import type { Authorization } from '../signing/authorization.ts';
import type { Signatures } from '../signing/signatures.ts';
import { insertSignedHashes, openTransactions } from '../transactions/rows.ts';
import type { Sender } from '../transactions/sender.ts';
import { type CancelContext, cancelHeld } from './cancel-held.ts';
import { type ReplaceableRow, reserveAtLeast, rowById, storeCancellation, storeRepriced } from './rows.ts';

const METHOD = 'POST /v1/transactions/{id}/replace';
/** Number of an account's unmined transactions that are searched for `next`. */
const SEARCHED = 1_000;

export interface ReplacementContext extends CancelContext {
  readonly chainConfig: { chainId: number };
  readonly privates: PrivateSender | undefined;
  readonly facts: ChainFactsCache;
  readonly accounts: Accounts;
  readonly policies: PolicyAuthorizer | undefined;
  readonly freezes: Freezes;
  readonly sender: Sender;
  readonly authorization: Authorization;
  readonly signatures: Signatures;
  readonly assertUsable: () => void;
  /** Signs empty transactions for the account's allocated nonces that have none, from `nonce` on. */
  readonly fillGaps: (account: Account, nonce: number) => Promise<unknown>;
}

export interface Replacement {
  readonly cancel: boolean;
  /** In wei. Default: the network's price. */
  readonly gasPrice: bigint | undefined;
  readonly isAdministrator: boolean;
}

export interface Replaced {
  readonly hash: string;
  readonly gasPrice: bigint;
  readonly cancel: boolean;
  /** Nonce of the account's next transaction that offers less than was asked for, or that validators leave out. */
  readonly next?: number | undefined;
  /** Set if nothing was sent, because the transaction was held. */
  readonly held?: true | undefined;
}

/** @throws RpcError. The transaction is then unchanged, unless the database failed after the replacement was sent. */
export async function replaceTransaction(
  context: ReplacementContext,
  row: ReplaceableRow,
  caller: Caller,
  request: Replacement,
): Promise<Replaced> {
  const account = context.accounts.get(row.address);
  context.assertUsable();
  const rules = await context.authorization.authenticate(caller, account, { kind: 'message', method: METHOD });
  if (!row.isHeld || !cancels(row, request)) return signReplacement(context, row, caller, request, rules);
  const origin = { who: caller.identity, method: METHOD, verdict: { result: 'allowed' as const, rules } };
  // It was released or closed meanwhile, or a node has it after all.
  if (!(await cancelHeld(context, account, { origin, id: row.id })))
    return signReplacement(context, (await rowById(context.store, row.id))!, caller, request, rules);
  // The caller's session can sign now. After a failure, the repair loop fills the nonce.
  await context.fillGaps(account, row.nonce).catch(() => undefined);
  return { hash: row.hash, gasPrice: priceOf(Transaction.from(row.raw)), cancel: true, held: true };
}

/** A cancellation stays one, and the signer's own fillers and anchors need not be mined. */
const cancels = (row: ReplaceableRow, request: Replacement): boolean =>
  request.cancel || row.cancellation !== null || row.purpose === 'filler' || row.issuer === OWN_ISSUER;

async function signReplacement(
  context: ReplacementContext,
  row: ReplaceableRow,
  caller: Caller,
  request: Replacement,
  rules: string[],
): Promise<Replaced> {
  const { store, chain, policies } = context;
  const { id, address, nonce } = row;
  const account = context.accounts.get(address);
  const isOpen = row.status === 'signed' || row.status === 'sent';
  if (!isOpen || (await getNonce(chain, address)) > nonce)
    throw notReplaceable('it is no longer pending', `Read its outcome with GET /v1/transactions/${id}.`);

  // 1. Price.
  const cancel = cancels(row, request);
  const facts = await context.facts.get();
  const pending = Transaction.from(row.cancellation ?? row.raw);
  const isNewCall = cancel && row.cancellation === null;
  const { windows } = context.sender;
  const needsNewPrice = isNewCall || priceOf(pending) < facts.gasPrice;
  const isDue = needsNewPrice || windows.isLeftOut(address, nonce, priceOf(pending));
  const gasPrice = replacementPrice(priceOf(pending), facts, request.gasPrice, isDue);
  const { chainId } = context.chainConfig;
  const body: TransactionBody = cancel
    ? { type: 0, chainId, gas: BigInt(PLAIN_GAS), to: address, value: 0n, data: '0x', gasPrice }
    : repricedBody(pending, row, chainId, gasPrice);
  const intent = replacementIntent(row, body, pending, cancel);

  const signed = await context.authorization.auditingRefusals(caller, account, intent, async () => {
    // 2. Policy and funds. No policy stops an administrator from freeing the nonce as the signer's own filler would.
    const isFiller = cancel && request.isAdministrator && request.gasPrice === undefined && needsNewPrice;
    const granted = await lockedChange(context, account, async (locked) => {
      await context.freezes.check(account, locked.queries);
      await locked.funds.check(chain, { native: intent.replaces!.addedCost });
      const permit = isFiller
        ? undefined
        : policies && approved(await policies.charge(locked, id, asSender(context, row, caller), account, intent));
      await locked.save(new Map([[id, nonce]]));
      await reserveAtLeast(locked.queries, row, costOf(body));
      return permit;
    });

    // 3. Audit and sign. The entry has no payment, because the first signature's entry has it.
    rules.push(...(granted ? [granted.rule] : []), `${cancel ? 'cancels' : 'reprices'} ${row.hash} at ${gasPrice} wei`);
    const verdict = { policyVersion: granted?.policyVersion, result: 'allowed' as const, rules };
    const unsigned = unsignedTransaction(body, nonce);
    const origin = { who: caller.identity, method: METHOD, verdict };
    const entry = auditEntry(origin, account, unsigned.digest, transactionPurpose(body, nonce));
    return context.signatures.standalone(account, entry, 'transaction', (hsm) => signUnsigned(hsm, account, unsigned));
  });

  // 4. Send and store.
  await insertSignedHashes(store, row, [row.hash, signed.hash], row.purpose === 'request' ? id : undefined);
  await (cancel ? sendCancellation(context, row, signed, caller) : sendRepriced(context, row, signed));
  const { open } = await openTransactions(store, address, SEARCHED);
  const offersTooLittle = (later: number, offered: bigint): boolean =>
    request.gasPrice === undefined
      ? offered < facts.gasPrice || windows.isLeftOut(address, later, offered)
      : offered < request.gasPrice;
  const next = open.find(
    (each) => each.nonce > nonce && offersTooLittle(each.nonce, priceOf(Transaction.from(each.raw))),
  )?.nonce;
  return { hash: signed.hash, gasPrice, cancel, next, held: row.isHeld || undefined };
}

/**
 * geth's pool takes a replacement that offers a tenth more.
 * @param isDue whether to raise the price without `requested`. False for a repeated request, which must not raise it again.
 */
function replacementPrice(offered: bigint, facts: ChainFacts, requested: bigint | undefined, isDue: boolean): bigint {
  if (facts.gasPrice === 0n && requested === undefined)
    throw notReplaceable(
      "a replacement must offer more, and the network's gas price is 0",
      'Set gasPrice if the genesis enables gas prices. Otherwise follow docs/runbooks/TransactionStuck.md.',
    );
  const least = offered + (offered / 10n || 1n);
  if (requested !== undefined && requested < facts.minGasPrice) throw underpriced(facts);
  if (requested === undefined ? !isDue : requested < least) {
    throw notReplaceable(
      `it already offers ${offered} wei per gas, and the network's price is ${facts.gasPrice}`,
      `Wait for its block, or set gasPrice (kubectl quorum: --gas-price) to at least ${least}.`,
    );
  }
  return requested ?? (least > facts.gasPrice ? least : facts.gasPrice);
}

const priceOf = ({ gasPrice, maxFeePerGas }: Transaction): bigint => maxFeePerGas ?? gasPrice!;

function repricedBody(pending: Transaction, row: ReplaceableRow, chainId: number, gasPrice: bigint): TransactionBody {
  const { to, value, data, gasLimit: gas, accessList } = pending;
  const call = { chainId, gas, gasPrice, value, data, ...(to !== null && { to: to.toLowerCase() }) };
  if (accessList?.length) return { ...call, type: 1, accessList };
  return { ...call, type: 0, ...(row.privateArgs !== null && { private: true }) };
}

function replacementIntent(
  row: ReplaceableRow,
  body: TransactionBody,
  pending: Transaction,
  cancel: boolean,
): TransactionIntent {
  const { to, value, data } = body;
  const isPrivate = !cancel && row.privateArgs !== null;
  const cost = costOf(body);
  const added = cost - (pending.value + pending.gasLimit * priceOf(pending));
  const replaces = {
    addedCost: added > 0n ? added : 0n,
    feeOnly: cancel || isPrivate,
    isApproved: row.approvalId !== null,
  };
  return { kind: 'transaction', method: 'eth_sendTransaction', to, value, data, cost, private: isPrivate, replaces };
}

/** An administrator acts under the sender's limits. The sender's JWT is gone, so its roles are those of the policy that it met. */
function asSender(
  { policies }: ReplacementContext,
  { issuer, subject, policy }: ReplaceableRow,
  caller: Caller,
): Caller {
  const { identity } = caller;
  const met = policies?.engine.snapshot()?.policies.find(({ name }) => name === policy);
  if (met === undefined || (identity.issuer === issuer && identity.subject === subject)) return caller;
  return { ...caller, identity: { ...identity, issuer, subject, roles: [...met.roles] } };
}

/** Stored after it is sent, so that a refusal changes nothing. After a crash in between, the repair loop finds it by its nonce. */
async function sendRepriced(
  context: ReplacementContext,
  row: ReplaceableRow,
  signed: SignedTransaction,
): Promise<void> {
  // The replacement of a held transaction is held in its place.
  if (!row.isHeld) {
    await context.freezes.check(context.accounts.get(row.address));
    await send(context, signed, row.privateArgs);
  }
  await storeRepriced(context.store, row.id, signed);
}

/** Stored before it is sent, so that a repeated request never makes the cancelled payment. */
async function sendCancellation(
  context: ReplacementContext,
  row: ReplaceableRow,
  signed: SignedTransaction,
  { identity }: Caller,
): Promise<void> {
  await context.store.transaction(async (queries) => {
    await storeCancellation(queries, row.id, signed.raw);
    if (row.approvalId !== null)
      await closeApproval(queries, row.approvalId, 'withdrawn', identity, 'cancelled after signing');
  });
  await send(context, signed, null).catch(async (error: unknown) => {
    await storeCancellation(context.store, row.id, row.cancellation);
    throw error;
  });
}

async function send(
  { chain, privates }: ReplacementContext,
  { raw }: SignedTransaction,
  privateArgs: string | null,
): Promise<void> {
  const privateSend = readPrivateSend(privateArgs);
  const outcome = privateSend ? await sendPrivate(privates, raw, privateSend) : (await sendRaw(chain, [raw]))[0]!;
  if (outcome.kind === 'refused' || outcome.kind === 'taken')
    throw transactionRejected(
      outcome.message,
      'The node rejected the replacement. Check whether the transaction is still pending.',
    );
}
