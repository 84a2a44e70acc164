/** Denies disabled and deleted users what their JWT alone would allow: sending signed transactions, and reading private state. */

import { type RemovedUsers, userHash } from '@quorum-operator/common/contracts/issuers-file.ts';
import { type Call, dependenceOf } from '../../adapters/geth/forward/private-reads.ts';
import { RpcError, usersNotRead } from '../../base/errors.ts';
import type { Identity } from '../../base/identity.ts';
import { isFilterMethod } from '../../base/methods.ts';
import { userDeleted, userDisabled } from './refusals.ts';

const PAYLOAD_METHODS: ReadonlySet<string> = new Set([
  'eth_getPrivateTransactionByHash',
  'eth_getPrivateTransactionReceipt',
  'eth_getQuorumPayload',
  'eth_sendRawPrivateTransaction',
]);

/** Refusals that precede the password check, and describe a policy or a token. */
const REVEALING: ReadonlySet<string> = new Set([
  'policy_refused',
  'approval_required',
  'not_a_token',
  'invalid_params',
]);

/** Signing methods are not listed: they need a password or session, and a disabled user has neither. */
function isDenied(call: Call): boolean {
  const { method } = call;
  if (method === 'eth_sendRawTransaction' || PAYLOAD_METHODS.has(method) || isFilterMethod(method)) return true;
  return dependenceOf(call).kind !== 'none';
}

/** The organization's disabled and deleted users, kept in memory so that reads cost no query and survive a database outage. */
export class DisabledUsers {
  readonly #followers = new Set<{ user: string; end(): void }>();
  /** Each user's refusal, by `userHash`. Undefined while the users are unknown. */
  #disabled: ReadonlyMap<string, () => RpcError> | undefined;

  /** Replaces the list. With null, every user is treated as disabled, but gets a retryable error. */
  set(users: RemovedUsers | null): void {
    const before = this.#disabled;
    const entries = (users: string[], refusal: () => RpcError) => users.map((user) => [user, refusal] as const);
    const now = users && new Map([...entries(users.disabled, userDisabled), ...entries(users.deleted, userDeleted)]);
    this.#disabled = now ?? undefined;
    for (const { user, end } of this.#followers) if (now?.has(user) && !before?.has(user)) end();
  }

  /** Whether the last list that was read has the user. */
  has(identity: Identity): boolean {
    return this.#disabled?.has(userHash(identity)) === true;
  }

  /** @throws RpcError user_disabled, user_deleted; database_unavailable until the list has been read */
  refuse(identity: Identity): void {
    const refusal = this.#refusalOf(identity);
    if (refusal !== undefined) throw refusal();
  }

  /** @throws RpcError user_disabled, user_deleted; database_unavailable until the list has been read */
  admit(identity: Identity, call: Call): void {
    const refusal = this.#refusalOf(identity);
    if (refusal !== undefined && isDenied(call)) throw refusal();
  }

  /** Rethrows the error of a signing request, or the user's refusal if the error would reveal too much. */
  rethrow(identity: Identity, error: unknown): never {
    if (error instanceof RpcError && REVEALING.has(error.data.reason)) this.refuse(identity);
    throw error;
  }

  /** Calls `end` when the user is disabled or deleted. Call the returned function when the WebSocket closes. */
  follow(identity: Identity, end: () => void): () => void {
    const follower = { user: userHash(identity), end };
    this.#followers.add(follower);
    return () => this.#followers.delete(follower);
  }

  #refusalOf(identity: Identity): (() => RpcError) | undefined {
    if (this.#disabled === undefined) return identity.kind === 'certificate' ? undefined : usersNotRead;
    return this.#disabled.size > 0 ? this.#disabled.get(userHash(identity)) : undefined;
  }
}
