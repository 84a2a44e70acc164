/** Denies disabled and deleted users what their JWT alone would allow: sending signed transactions, and reading private state. */

import { type Call, dependenceOf } from '../../adapters/geth/forward/private-reads.ts';
import type { Store } from '../../adapters/store/store.ts';
import { RpcError, usersNotRead } from '../../base/errors.ts';
import { type Identity, identityKey } from '../../base/identity.ts';
import { isFilterMethod } from '../../base/methods.ts';
import { Repeater } from '../../base/repeater.ts';
import { userDeleted, userDisabled } from './refusals.ts';
import { removedUsers } from './rows.ts';

/** Maximum delay until a change at another gateway takes effect. */
const REFRESH_MS = 2_000;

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
  readonly #store: Pick<Store, 'query' | 'whenReady'>;
  readonly #organization: string;
  readonly #followers = new Set<{ user: string; end(): void }>();
  /** Each user's refusal, by `identityKey`. Undefined until the first successful read. */
  #disabled: ReadonlyMap<string, () => RpcError> | undefined;
  #started = 0;
  #applied = 0;
  readonly #repeater = new Repeater();

  constructor(store: Pick<Store, 'query' | 'whenReady'>, organization: string) {
    this.#store = store;
    this.#organization = organization;
  }

  start(): void {
    this.#store.whenReady().then(
      () => this.refresh(),
      () => undefined,
    );
    this.#repeater.startInterval(() => this.refresh(), REFRESH_MS);
  }

  stop(): void {
    void this.#repeater.stop();
  }

  /** Keeps the last list if the database is unavailable, and only extends it while a failover is being repaired. Never rejects. */
  async refresh(): Promise<void> {
    this.#started += 1;
    const generation = this.#started;
    const read = await removedUsers(this.#store, this.#organization).catch(() => undefined);
    // A slow query must not overwrite the result of a later one.
    if (read === undefined || generation < this.#applied) return;
    const before = this.#disabled;
    if (!read.isComplete && before === undefined) return;
    const now = new Map(read.isComplete ? [] : before);
    for (const user of read.users) now.set(identityKey(user), user.deleted ? userDeleted : userDisabled);
    this.#applied = generation;
    this.#disabled = now;
    for (const { user, end } of this.#followers) if (now.has(user) && !before?.has(user)) end();
  }

  /** Whether the last list that was read has the user. */
  has(identity: Identity): boolean {
    return this.#disabled?.has(identityKey(identity)) === true;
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
    const follower = { user: identityKey(identity), end };
    this.#followers.add(follower);
    return () => this.#followers.delete(follower);
  }

  #refusalOf(identity: Identity): (() => RpcError) | undefined {
    if (this.#disabled === undefined) return identity.kind === 'certificate' ? undefined : usersNotRead;
    return this.#disabled.size > 0 ? this.#disabled.get(identityKey(identity)) : undefined;
  }
}
