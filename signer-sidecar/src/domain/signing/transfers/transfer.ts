/**
 * Transfers of tokens or the native coin. Funds are checked under the account's lock before signing, so that concurrent
 * transfers cannot overdraw it.
 */
import { getAddress } from 'ethers';
import { z } from 'zod';
import { amountReceived, decimals, hasTransferFrom, transferData } from '../../../adapters/geth/erc20.ts';
import { rethrowWithEvmVersion } from '../../../adapters/geth/evm-version.ts';
import { type ChainClient, UpstreamRpcError } from '../../../adapters/geth/upstream.ts';
import type { Caller } from '../../../base/caller.ts';
import {
  givenUp,
  invalidParams,
  invalidRequest,
  notMoved,
  privateNotAvailable,
  reverted,
  transactionRejected,
  wouldRevert,
} from '../../../base/errors.ts';
import { type PrivateArgs, privateArgs, privateFields } from '../../../base/private-args.ts';
import type { Account } from '../../accounts/accounts.ts';
import { Funds } from '../nonces/funds.ts';
import type { StoredTransaction } from '../nonces/nonces.ts';
import type { SignerContext } from '../transactions/context.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import { accountOfKey } from '../transactions/idempotency.ts';
import { sendRequest } from '../transactions/send.ts';
import { parseAmount } from './amount.ts';
import { type Receipt, waitForOutcome, whyReverted } from './receipt.ts';
import { revertOf, revertText } from './revert.ts';

const COIN_DECIMALS = 18;
const DEFAULT_WAIT_SECONDS = 10;
const MAX_WAIT_SECONDS = 60;
/** Each request that waits for a receipt holds an in-flight slot. Requests beyond this limit return immediately. */
const MAX_WAITING = 64;

const address = z.string().regex(/^0x[0-9a-fA-F]{40}$/, 'must be an address: 0x and 40 hex digits');

export const transferBody = z
  .strictObject({
    amount: z
      .string()
      .min(1)
      .max(160)
      .meta({
        description: 'Amount as a decimal string, in whole base units (wei). With amountUnits "token", in token units.',
        examples: ['1000000'],
      }),
    receiver: address.meta({
      description: 'Address of the recipient. A mixed-case address must have a valid EIP-55 checksum.',
    }),
    token: address
      .optional()
      .meta({ description: "Address of the ERC-20 contract. Defaults to the chain's native coin." }),
    account: z.string().min(1).max(64).optional().meta({
      description: 'Name or address of the paying account. Optional if the signer has only one account.',
    }),
    amountUnits: z.enum(['base', 'token']).default('base').meta({
      description: 'Unit of amount. With "token", amount may have as many decimal places as the token declares.',
    }),
    privateFor: privateFields.privateFor.meta({
      description:
        'Tessera public keys of the other parties, for a token that was deployed with privateFor. [] means no other parties.',
    }),
    privateFrom: privateFields.privateFrom.meta({
      description: 'Tessera public key of the sender. Defaults to the first key.',
    }),
    privacyFlag: z
      .literal([0, 1, 2, 3])
      .nullish()
      .meta({ description: 'The privacy flag that the token was deployed with.' }),
    mandatoryFor: privateFields.mandatoryFor.meta({ description: 'With privacyFlag 2, the mandatory recipients.' }),
    password: z.string().min(1).max(1024).optional().meta({
      description: 'Password of the user. An alternative to the Quorum-Session and Quorum-Password headers.',
    }),
    wait: z.int().min(0).max(MAX_WAIT_SECONDS).default(DEFAULT_WAIT_SECONDS).meta({
      description: 'Seconds to wait for the receipt. If none arrives in time, the response is 202 with an id to poll.',
    }),
  })
  .meta({ id: 'Transfer' });
export type TransferBody = z.output<typeof transferBody>;

export const transferResponse = z
  .strictObject({
    id: z.uuid(),
    hash: z.string(),
    state: z.enum(['sent', 'mined']),
    account: z.string(),
    receiver: z.string(),
    token: z.string().optional(),
    amount: z.string().meta({ description: 'Amount in base units, as a decimal string.' }),
    received: z.string().optional().meta({
      description:
        "Base units that the recipient received, according to the token's events. Less than amount if the token charges a fee.",
    }),
    blockNumber: z.int().optional(),
    gasUsed: z.string().optional(),
  })
  .meta({ id: 'TransferAnswer' });
export type TransferResponse = z.output<typeof transferResponse>;

let waiting = 0;

/**
 * @returns state `mined`, or `sent` if mining takes longer than the caller waits
 * @throws RpcError with nothing signed, or `reverted` or `not_moved` for a mined transaction that moved nothing
 */
export async function transfer(
  context: SignerContext,
  body: TransferBody,
  originalCaller: Caller,
): Promise<TransferResponse> {
  const caller = withPassword(originalCaller, body.password);
  const account = accountOf(context, body.account, await accountOfKey(context, caller));
  const receiver = checked(body.receiver, 'receiver');
  const token = body.token === undefined ? undefined : checked(body.token, 'token');
  const privacy = privacyOf(context, body);
  context.assertUsable();
  const chain = privacy === undefined ? context.chain : (context.state ?? context.chain);
  const amount = parseAmount(body.amount, await decimalsOf(context, chain, body, token));
  const request: TransactionRequest =
    token === undefined
      ? { from: account.address, to: receiver, value: amount, data: '0x' }
      : { from: account.address, to: token, value: 0n, data: transferData(receiver, amount), private: privacy };
  const stored = await sendRequest(context, request, account, caller, {
    checkFunds: true,
    isTransfer: true,
    before: () =>
      check({ ...context, chain }, request, account, token, amount).catch((error) =>
        rethrowWithEvmVersion(context.chain, error),
      ),
  });
  const response: TransferResponse = {
    id: stored.id,
    hash: stored.hash,
    state: 'sent',
    account: account.address,
    receiver,
    ...(token === undefined ? {} : { token }),
    amount: amount.toString(),
  };
  const party = outcomeSource(context, stored);
  const receipt = await awaitReceipt({ ...context, chain: party }, stored, body.wait, caller.stopWaiting);
  if (receipt === undefined) return response;
  return mined(party, { ...response, state: 'mined' }, receipt, privacy && request.data);
}

function privacyOf({ privates }: SignerContext, body: TransferBody): PrivateArgs | undefined {
  const privacy = privateArgs(body);
  if (privacy === undefined) return undefined;
  if (body.token === undefined) {
    throw invalidParams("privateFor: the chain's native coin cannot be transferred privately", {
      field: 'privateFor',
      action: 'Set token to the address of a private token, or remove privateFor.',
    });
  }
  if (!privates?.available()) throw privateNotAvailable();
  return privacy;
}

/** The receipt of a private transaction must come from a node with the Tessera that sent it. */
function outcomeSource({ chain, state }: SignerContext, { privateSend }: StoredTransaction): ChainClient {
  return privateSend === undefined ? chain : (state?.of(privateSend.manager) ?? chain);
}

function withPassword(caller: Caller, password: string | undefined): Caller {
  if (password === undefined) return caller;
  if (caller.access !== undefined) throw invalidRequest('send the password in the body or a header, not both');
  return { ...caller, access: { kind: 'password', password } };
}

/** `repeating` is the account of the transaction that the request may repeat. */
function accountOf(
  { accounts }: SignerContext,
  nameOrAddress: string | undefined,
  repeating: Account | undefined,
): Account {
  const matches = ({ name, address: own }: Account) => name === nameOrAddress || own === nameOrAddress?.toLowerCase();
  if (repeating !== undefined && (nameOrAddress === undefined || matches(repeating))) return repeating;
  const list = accounts.list();
  if (nameOrAddress === undefined && list.length === 1) return list[0]!;
  const found = list.find(matches);
  if (found !== undefined) return found;
  const names = list.map(({ name }) => name).join(', ');
  throw invalidParams(`account: ${nameOrAddress === undefined ? 'is required' : 'is not an account of this signer'}`, {
    field: 'account',
    accounts: list.map(({ name, address: own }) => ({ name, address: own })),
    action: `Use one of ${names} (GET /v1/accounts lists them).`,
  });
}

/** Returns the address in lower case. A mixed-case address must have a valid checksum. */
function checked(text: string, field: string): string {
  try {
    return getAddress(text).toLowerCase();
  } catch {
    throw invalidParams(`${field}: invalid EIP-55 address checksum`, { field, action: 'Check the address for typos.' });
  }
}

async function decimalsOf(
  { state }: SignerContext,
  chain: ChainClient,
  body: TransferBody,
  token: string | undefined,
): Promise<number | undefined> {
  if (body.amountUnits === 'base') return undefined;
  if (token === undefined) return COIN_DECIMALS;
  // The public state would report a private token as no token at all.
  if (!body.privateFor) await state?.refusePublicTo(token, transferData(token, 0n));
  return decimals(chain, token);
}

/** Refuses a transfer that would fail, before gas is estimated. Funds are checked again under the account's lock. */
async function check(
  { chain, state, store }: SignerContext,
  request: TransactionRequest,
  account: Account,
  token: string | undefined,
  amount: bigint,
): Promise<void> {
  if (request.private !== undefined && (await state?.kindOf(token!)) === 'public') {
    throw invalidParams(`privateFor: ${token} is public, and a private transaction cannot change a public contract`, {
      field: 'privateFor',
      action: 'Remove privateFor, or use a token that was deployed with privateFor.',
    });
  }
  const outflow = token === undefined ? { native: amount } : { native: 0n, token: { address: token, amount } };
  await new Funds(store, account.address).check(chain, outflow);
  const call = {
    from: request.from,
    to: request.to,
    value: `0x${request.value.toString(16)}`,
    data: request.data,
  };
  let result: unknown;
  try {
    result = await chain.call('eth_call', [call, 'latest']);
  } catch (error) {
    const revert = error instanceof UpstreamRpcError ? revertOf(error.upstream) : undefined;
    throw revert === undefined ? error : wouldRevert(revertText(revert), revert);
  }
  if (token !== undefined && typeof result === 'string' && /^0x0{64}$/.test(result)) {
    throw wouldRevert('the token contract returned false', { kind: 'silent' });
  }
}

async function awaitReceipt(
  context: SignerContext,
  { id, hash }: StoredTransaction,
  seconds: number,
  stopWaiting: AbortSignal | undefined,
): Promise<Receipt | undefined> {
  if (seconds === 0 || waiting >= MAX_WAITING) return undefined;
  waiting += 1;
  try {
    const outcome = await waitForOutcome(context, { id, hash }, performance.now() + seconds * 1000, stopWaiting);
    if (outcome.kind === 'pending') return undefined;
    if (outcome.kind === 'mined') return outcome.receipt;
    const { state, reason = '' } = outcome.transaction;
    if (state === 'failed') throw givenUp(id, hash, reason);
    throw transactionRejected(
      `the transaction ${hash} was ${state}: ${reason}`,
      'No funds were transferred. Send the transfer again.',
    );
  } finally {
    waiting -= 1;
  }
}

/** @param payload calldata of a private transfer, which is not on the chain */
async function mined(
  chain: ChainClient,
  response: TransferResponse,
  receipt: Receipt,
  payload: string | undefined,
): Promise<TransferResponse> {
  const { hash, token, account, receiver } = response;
  const done = { ...response, blockNumber: receipt.blockNumber, gasUsed: receipt.gasUsed.toString() };
  if (!receipt.ok) {
    const revert = await whyReverted(chain, hash, receipt, payload);
    throw reverted(revertText(revert), { revert, transaction: done });
  }
  // A token can refuse a transfer without reverting.
  if (token !== undefined && !hasTransferFrom(receipt.logs, token, account)) throw notMoved({ transaction: done });
  return token === undefined ? done : { ...done, received: amountReceived(receipt.logs, token, receiver).toString() };
}
