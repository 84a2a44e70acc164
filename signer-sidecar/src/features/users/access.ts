/**
 * Authorizes signing by the user's own open session or password. Grants are cached without any secret, so the check
 * costs one map lookup per signature.
 */

import { createHmac, randomBytes, randomUUID } from 'node:crypto';
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import { secretHash } from '../../adapters/sealing/sealing.ts';
import { CredentialError, type SessionRow, type UserRole } from '../../adapters/sealing/types.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { AccessProof, Caller } from '../../base/caller.ts';
import { databaseUnavailable, type RpcError } from '../../base/errors.ts';
import { identityKey } from '../../base/identity.ts';
import { Repeater } from '../../base/repeater.ts';
import type { Authorizer, LoginHold } from '../signing/authorization.ts';
import type { Organization } from './organization.ts';
import { sessionInvalid, sessionRequired, toRefusal } from './refusals.ts';
import { holdUsers } from './rows.ts';
import { validGrants } from './session-rows.ts';

/** Lifetime of the grant for a password sent with a request. */
const PASSWORD_GRANT_MS = 60_000;
/** How long a password keeps the token logged in, to avoid a login per use. Equals a session's lifetime. */
const PASSWORD_HOLD_MS = 900_000;
/** Interval of the check for revocations by other gateways. */
const CHECK_MS = 2_000;
/** Maximum time that a grant is accepted without a successful database check. */
const MAX_UNCHECKED_MS = 10_000;
const MAX_GRANTS = 10_000;

/** Record that a user's credential is unlocked in the HSM process. */
export interface Grant {
  readonly user: string;
  readonly role: UserRole;
  /** Session ID. Absent for a password grant. */
  readonly session?: string;
  /** Rules recorded in the audit log. */
  readonly rules: string[];
  /** `identityKey` of the owner. */
  readonly identity: string;
  /** Unix time in milliseconds. */
  readonly expiresAt: number;
  /** Epoch of the HSM process in which the credential was unlocked. Absent until a session's first use. */
  readonly epoch?: number;
  /** Salt of the password-sealed key. Unique per password, so it reveals a password change. */
  readonly salt?: string;
}

function grantOf({ id, user, expiresAt }: SessionRow): Grant {
  return {
    user: user.id,
    role: user.role,
    session: id,
    rules: [`session ${id}`],
    identity: identityKey(user),
    expiresAt,
  };
}

export class Access implements Authorizer {
  readonly #organization: Organization;
  readonly #grants = new BoundedMap<string, Grant>(MAX_GRANTS);
  readonly #opening = new Map<string, Promise<Grant>>();
  readonly #passwordKey = randomBytes(32);
  #checkedAt = 0;
  readonly #repeater = new Repeater();

  constructor(organization: Organization) {
    this.#organization = organization;
  }

  get size(): number {
    return this.#grants.size;
  }

  start(): void {
    this.#repeater.startInterval(() => this.check(), CHECK_MS);
  }

  stop(): void {
    void this.#repeater.stop();
  }

  authorize(caller: Caller): string[] | Promise<string[]> {
    const grant = this.open(caller);
    return grant instanceof Promise ? grant.then(({ rules }) => rules) : grant.rules;
  }

  async recheckOf(caller: Caller): Promise<(queries: Queries) => Promise<void>> {
    const { name, now } = this.#organization;
    const grant = await this.open(caller);
    const ids = { sessions: grant.session === undefined ? [] : [grant.session], users: [grant.user] };
    return async (queries) => {
      await holdUsers(queries, name);
      if (!isValid(grant, await validGrants(queries, ids, now()))) throw sessionInvalid();
    };
  }

  async holdLogin(caller: Caller, milliseconds: number): Promise<LoginHold> {
    const { hsm, now } = this.#organization;
    const { rules, epoch } = await this.open(caller);
    const id = `approval/${randomUUID()}`;
    hsm.hold({ id, until: now() + milliseconds });
    return { rules, isOpen: () => hsm.epoch() === epoch, release: () => hsm.release(id) };
  }

  /** @throws RpcError session_required, session_invalid, wrong_password, or the reason that unlocking failed */
  open(caller: Caller): Grant | Promise<Grant> {
    const { access, identity } = caller;
    if (access === undefined) throw sessionRequired();
    const key = this.#keyOf(access, caller);
    const grant = this.#grants.get(key);
    const { hsm, now } = this.#organization;
    if (grant !== undefined && grant.expiresAt > now() && grant.epoch === hsm.epoch()) {
      if (grant.identity !== identityKey(identity)) throw sessionInvalid();
      if (now() - this.#checkedAt < MAX_UNCHECKED_MS) return grant;
      return this.#rechecked(key);
    }
    return this.#once(key, caller, access);
  }

  /** Derives a cache key that does not retain the proof: a hash of the session secret, or an HMAC of the password. */
  #keyOf(access: AccessProof, { identity }: Caller): string {
    if (access.kind === 'session') return secretHash('session', access.secret);
    return createHmac('sha256', this.#passwordKey).update(identityKey(identity)).update(access.password).digest('hex');
  }

  async #rechecked(key: string): Promise<Grant> {
    try {
      await this.check();
    } catch (error) {
      throw databaseUnavailable(error);
    }
    const grant = this.#grants.get(key);
    if (grant === undefined) throw sessionInvalid();
    return grant;
  }

  /** Shares one unlock among concurrent requests with the same proof. */
  #once(key: string, caller: Caller, access: AccessProof): Promise<Grant> {
    const waiting = this.#opening.get(key);
    if (waiting !== undefined) return waiting.then((grant) => requireOwner(grant, caller));
    const opening = this.#open(key, caller, access).finally(() => this.#opening.delete(key));
    this.#opening.set(key, opening);
    return opening;
  }

  async #open(key: string, caller: Caller, access: AccessProof): Promise<Grant> {
    try {
      const grant =
        access.kind === 'session'
          ? await this.#bySession(caller, access.secret)
          : await this.#byPassword(caller, access.password);
      this.#remember(key, grant);
      return grant;
    } catch (error) {
      throw this.#refusal(error, caller);
    }
  }

  #refusal(error: unknown, { identity: { issuer, subject } }: Caller): RpcError {
    if (error instanceof CredentialError && error.code === 'TAMPERED') {
      this.#organization.log.error(
        { err: error, issuer, subject },
        'failed to decrypt a stored credential; it may have been tampered with',
      );
    }
    return toRefusal(error);
  }

  async #bySession(caller: Caller, secret: string): Promise<Grant> {
    const organization = this.#organization;
    const attempt = async (): Promise<SessionRow> => {
      const proof = await organization.sessionProof(caller.identity, secret);
      const { id, expiresAt } = proof.session;
      const credentials = await organization.credentials();
      await organization.requestHsm({ op: 'open', proof, credentials, hold: { id, until: expiresAt } });
      return proof.session;
    };
    const session = await attempt().catch((error) => {
      // The PIN changed between reading the row and decrypting it.
      if (error instanceof CredentialError && error.code === 'PIN_MISMATCH') return attempt();
      throw error;
    });
    return { ...grantOf(session), epoch: organization.hsm.epoch() };
  }

  /** Includes a new session in `check`, so that it releases its login even if only other gateways see it again. */
  watch(secret: string, session: SessionRow): void {
    this.#remember(secretHash('session', secret), grantOf(session));
  }

  async #byPassword(caller: Caller, password: string): Promise<Grant> {
    const organization = this.#organization;
    const { identity, rules } = caller;
    const requester = { identity, rules, method: 'password', remoteAddress: caller.remoteAddress ?? 'unknown' };
    return organization.withPassword(requester, password, async (proof) => {
      if (proof.kind !== 'password') throw sessionInvalid();
      const { user } = proof;
      const now = organization.now();
      const expiresAt = now + PASSWORD_GRANT_MS;
      const credentials = await organization.credentials();
      const hold = { id: `password/${user.id}`, until: now + PASSWORD_HOLD_MS };
      const opened = await organization.requestHsm({ op: 'open', proof, credentials, hold });
      const { salt } = await organization.settle(proof, credentials, opened);
      return {
        user: user.id,
        role: user.role,
        rules: ['password'],
        identity: identityKey(identity),
        expiresAt,
        epoch: organization.hsm.epoch(),
        salt,
      };
    });
  }

  #remember(key: string, grant: Grant): void {
    if (this.#grants.size === 0) this.#checkedAt = this.#organization.now();
    this.#grants.set(key, grant);
  }

  /** Drops expired and revoked grants. Throws if the database is unavailable; unexpired grants are then kept. */
  async check(): Promise<void> {
    const { store, now } = this.#organization;
    const at = now();
    for (const [key, { expiresAt }] of this.#grants) if (expiresAt <= at) this.#grants.delete(key);
    if (this.#grants.size > 0) {
      const grants = [...this.#grants];
      const sessions = grants.flatMap(([, { session }]) => session ?? []);
      const users = grants.flatMap(([, { session, user }]) => (session === undefined ? [user] : []));
      const good = await validGrants(store, { sessions, users: [...new Set(users)] }, at);
      for (const [key, grant] of grants) if (!isValid(grant, good)) this.#drop(key, grant);
    }
    this.#checkedAt = at;
  }

  #drop(key: string, { session, user }: Grant): void {
    this.#grants.delete(key);
    this.#organization.hsm.release(session ?? `password/${user}`);
  }

  /** Drops a session's or user's grants immediately. Other gateways notice within seconds. */
  revoke(target: { session: string } | { user: string }): void {
    for (const [key, grant] of this.#grants) {
      const hit = 'session' in target ? grant.session === target.session : grant.user === target.user;
      if (hit) this.#drop(key, grant);
    }
    if ('session' in target) this.#organization.hsm.release(target.session);
  }
}

function isValid({ session, user, salt }: Grant, valid: Awaited<ReturnType<typeof validGrants>>): boolean {
  return session === undefined ? valid.users.get(user) === salt : valid.sessions.has(session);
}

function requireOwner(grant: Grant, { identity }: Caller): Grant {
  if (grant.identity !== identityKey(identity)) throw sessionInvalid();
  return grant;
}
