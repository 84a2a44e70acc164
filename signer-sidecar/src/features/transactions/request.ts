import { hash as digestOf } from 'node:crypto';
import { privateNotAvailable } from '../../base/errors.ts';
import type { TransactionBody, TransactionIntent } from '../../base/intent.ts';
import type { PrivateSend } from '../../base/private-args.ts';
import type { Account } from '../accounts/accounts.ts';
import { type PrepareOptions, prepare, privateBody } from '../gas/prepare.ts';
import type { SignerContext } from '../sending/context.ts';
import { parseTransaction, type TransactionRequest } from './fields.ts';

/**
 * @param repeating the account of the transaction that the request may repeat, which is accepted even if it is retired
 * @throws RpcError if the request is malformed, its account is unknown, or the database or HSM is unavailable
 */
export function requested(
  context: SignerContext,
  params: unknown,
  repeating?: Account,
): { request: TransactionRequest; account: Account } {
  const request = parseTransaction(params, context.chainConfig.chainId);
  const account = repeating?.address === request.from ? repeating : context.accounts.get(request.from);
  if (request.private !== undefined && !context.privates?.available()) throw privateNotAvailable();
  context.assertUsable();
  return { request, account };
}

export function intentOf(method: string, { to, value, data, private: args }: TransactionRequest): TransactionIntent {
  return { kind: 'transaction', method, to, value, data, private: args !== undefined, parties: args };
}

/**
 * Returns the hex SHA-256 of a request, independent of field order. It covers only the length of a private payload,
 * because the hash is stored and a short payload could be guessed from it. Tessera compares the payload of a repeated
 * request.
 */
export function hashOf(request: TransactionRequest, reference?: string): string {
  const hashed = request.private === undefined ? request : { ...request, data: request.data.length };
  const entries = Object.entries({ ...hashed, reference }).filter(([, value]) => value !== undefined);
  const sorted = entries.sort(([a], [b]) => (a < b ? -1 : 1));
  const text = JSON.stringify(sorted, (_, value) => (typeof value === 'bigint' ? value.toString() : value));
  return digestOf('sha256', text, 'hex');
}

/** @throws RpcError for a public transaction to a contract that exists only in private state */
export async function refuseLeak({ state }: SignerContext, request: TransactionRequest): Promise<void> {
  if (request.private === undefined) await state?.refusePublicTo(request.to, request.data);
}

/**
 * Prepares everything but the nonce. A private payload is stored in Tessera and replaced by its digest.
 * @throws RpcError with nothing signed
 */
export async function prepareFor(
  { chain, chainConfig, facts, privates }: SignerContext,
  request: TransactionRequest,
  options?: PrepareOptions,
): Promise<{ body: TransactionBody; privateSend?: PrivateSend }> {
  const body = await prepare(request, await facts.get(), chain, chainConfig.chainId, options);
  if (request.private === undefined) return { body };
  if (privates === undefined) throw privateNotAvailable();
  const { digest, manager } = await privates.store(payloadOf(request), request.private.privateFrom);
  return { body: privateBody(body, digest), privateSend: { args: request.private, manager } };
}

export const payloadOf = ({ data }: TransactionRequest): Buffer => Buffer.from(data.slice(2), 'hex');
