/** Sessions exchange a password for a short-lived secret that every gateway of the organization accepts. */
import { randomUUID } from 'node:crypto';
import { secretHash } from '../../adapters/sealing/sealing.ts';
import type { SessionRow, WrapRow } from '../../adapters/sealing/types.ts';
import type { Access } from './access.ts';
import type { Organization, Requester } from './organization.ts';
import { conflict, sessionInvalid, userDisabled } from './refusals.ts';
import { findUser, findWrap, lockOrganization } from './rows.ts';
import {
  deleteExpired,
  deleteSessions,
  insertSession,
  listSessions,
  type SessionSummary,
  sessionExists,
} from './session-rows.ts';

export interface SessionLimits {
  readonly defaultSeconds: number;
  readonly maxSeconds: number;
}

export interface OpenedSession {
  readonly id: string;
  /** Only the client keeps the secret. */
  readonly secret: string;
  /** Unix time in milliseconds. */
  readonly expiresAt: number;
}

export class Sessions {
  readonly #organization: Organization;
  readonly #access: Access;
  readonly limits: SessionLimits;

  constructor(organization: Organization, access: Access, limits: SessionLimits) {
    this.#organization = organization;
    this.#access = access;
    this.limits = limits;
  }

  /**
   * @param seconds requested lifetime, capped at `limits.maxSeconds`
   * @throws RpcError wrong_password, too_many_passwords, hsm_unavailable and others
   */
  open(requester: Requester, password: string, seconds?: number): Promise<OpenedSession> {
    const organization = this.#organization;
    return organization.guarded(() =>
      organization.withPassword(requester, password, async (proof) => {
        if (proof.kind !== 'password') throw sessionInvalid();
        const credentials = await organization.credentials();
        const lifetimeSeconds = Math.min(seconds ?? this.limits.defaultSeconds, this.limits.maxSeconds);
        const requested = { id: randomUUID(), expiresAt: organization.now() + lifetimeSeconds * 1000 };
        const created = await organization.requestHsm({ op: 'create-session', proof, credentials, session: requested });
        const { session, secret } = created;
        try {
          await this.#store(requester, secret, session, await organization.settle(proof, credentials, created));
        } catch (error) {
          organization.hsm.release(session.id);
          throw error;
        }
        this.#access.watch(secret, session);
        return { ...requested, secret };
      }),
    );
  }

  /** @param wrap the wrapped key of the password that opened the session */
  async #store(requester: Requester, secret: string, session: SessionRow, wrap: WrapRow): Promise<void> {
    const organization = this.#organization;
    await organization.forgetAttempts();
    await organization.transaction(async (queries, record) => {
      await deleteExpired(queries, organization.now());
      // Without the lock, a concurrent PIN change would not reseal this session.
      await lockOrganization(queries, organization.name);
      const [active] = await queries.query<{ version: number }>(
        "SELECT version FROM credentials WHERE organization = $1 AND state = 'active'",
        [organization.name],
      );
      if (active?.version !== session.credentialVersion) {
        throw conflict('pin_changed', "the token's PIN has just been changed", 'Open the session again.');
      }
      // A password change revokes only stored sessions, so refuse this one if its password has just changed.
      if ((await findWrap(queries, session.user.id))?.salt !== wrap.salt) {
        throw conflict('password_changed', 'the password has just been changed', 'Open the session again.');
      }
      await insertSession(queries, secretHash('session', secret), session, organization.node);
      await record(organization.entry(requester, 'session-open', { session: session.id }));
    });
  }

  /** @throws RpcError session_invalid */
  close(requester: Requester, secret: string): Promise<void> {
    return this.#organization.guarded(async () => {
      const { session } = await this.#organization.sessionProof(requester.identity, secret);
      await this.#end(requester, session.id, (write) => this.#organization.transaction(write));
    });
  }

  revoke(requester: Requester, id: string, anyUser: boolean): Promise<void> {
    return this.#organization.guarded(async () => {
      const { store, name } = this.#organization;
      const user = await findUser(store, name, requester.identity);
      if (user?.state === 'disabled') throw userDisabled();
      const mayRevoke = anyUser || user !== undefined;
      if (!mayRevoke || !(await sessionExists(store, name, id, anyUser ? undefined : user?.user.id)))
        throw sessionInvalid();
      await this.#end(requester, id, (write) => this.#organization.checkedTransaction(requester, write));
    });
  }

  async #end(
    requester: Requester,
    id: string,
    inTransaction: (write: Parameters<Organization['transaction']>[0]) => Promise<unknown>,
  ): Promise<void> {
    const organization = this.#organization;
    await inTransaction(async (queries, record) => {
      await deleteSessions(queries, 'id', id);
      await record(organization.entry(requester, 'session-close', { session: id }));
    });
    this.#access.revoke({ session: id });
  }

  list({ identity }: Requester, all: boolean): Promise<SessionSummary[]> {
    return this.#organization.guarded(async () => {
      const { store, name, now } = this.#organization;
      if (all) return listSessions(store, name, undefined, now());
      const found = await findUser(store, name, identity);
      return found === undefined ? [] : listSessions(store, name, found.user.id, now());
    });
  }
}
