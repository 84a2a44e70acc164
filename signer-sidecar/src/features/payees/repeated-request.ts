/**
 * Keeps the addresses of a repeated request whose payee was changed or removed meanwhile. A name is not stored with a request,
 * because it would reveal the recipient of a private payment. The stored policy versions show what it meant.
 */

import { ADDRESS_LIKE, type Payee } from '@quorum-operator/common/api/payees.ts';
import { payeeAddress, payeeBook } from '@quorum-operator/common/policies/payees.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { databaseError, RpcError } from '../../base/errors.ts';
import { payeesOfVersion } from './history-rows.ts';
import { type AddressOf, currentAddresses, type PayeeContext } from './names.ts';

/** Bounds the work of one request. A version has up to 2,000 payees. */
const SEARCHED_VERSIONS = 100;

interface RepetitionContext extends PayeeContext {
  readonly store: Queries;
  readonly organization: string;
}

interface FirstRequest {
  readonly requestedAt: Date | string;
  readonly policyVersion?: string | null;
}

interface Repetition<Request> {
  /** The transaction or approval request that has the caller's idempotency key. */
  readonly first: FirstRequest | undefined;
  read(addressOf: AddressOf): Promise<Request> | Request;
  /** Whether a reading is the first request. */
  isSame(request: Request): Promise<boolean> | boolean;
  /** The error for another request, which only former payees can read. */
  conflict(): RpcError;
}

/** Reads a request with the payees that make it the first request again, or else with the current payees. */
export async function asFirstRead<Request>(
  context: RepetitionContext,
  { first, read, isSame, conflict }: Repetition<Request>,
): Promise<Request> {
  const current = currentAddresses(context);
  if (first === undefined) return read(current);
  const names = new Set<string>();
  const attempt = async (addressOfName: (name: string) => string | undefined): Promise<Request | RpcError> => {
    try {
      return await read((text, field) => {
        if (ADDRESS_LIKE.test(text)) return current(text, field);
        names.add(text);
        return addressOfName(text) ?? current(text, field);
      });
    } catch (error) {
      if (error instanceof RpcError) return error;
      throw error;
    }
  };
  const matches = async (result: Request | RpcError): Promise<boolean> =>
    !(result instanceof RpcError) && isSame(result);
  let today = await attempt(() => undefined);
  if (names.size > 0 && !(await matches(today))) {
    const tried = new Set<string>();
    for await (const payees of payeesAtTheTime(context, first)) {
      const book = payeeBook(payees);
      const addresses = [...names].map((name) => payeeAddress(book, name)).join();
      if (tried.has(addresses)) continue;
      tried.add(addresses);
      const then = await attempt((name) => payeeAddress(book, name));
      if (then instanceof RpcError && then.data.retryable) throw then;
      if (await matches(then)) return then as Request;
      if (today instanceof RpcError && !today.data.retryable && !(then instanceof RpcError)) today = conflict();
    }
  }
  if (today instanceof RpcError) throw today;
  return today;
}

/** Yields the payees of the version that allowed the request, and then of those stored before the request, newest first. */
async function* payeesAtTheTime(
  { store, organization }: RepetitionContext,
  { policyVersion: allowing = null, requestedAt }: FirstRequest,
): AsyncGenerator<Payee[]> {
  try {
    // The request's time is that of its database transaction, which can begin just before the version is stored.
    const versions = await store.query<{ hash: string }>(
      `SELECT hash FROM policies WHERE organization = $1 AND (hash = $2 OR first_used_at < $3::timestamptz + interval '1 minute')
       ORDER BY hash = $2 DESC, first_used_at DESC LIMIT ${SEARCHED_VERSIONS}`,
      [organization, allowing, requestedAt],
    );
    for (const { hash } of versions) yield payeesOfVersion(store, organization, hash);
  } catch (error) {
    throw databaseError(error);
  }
}
