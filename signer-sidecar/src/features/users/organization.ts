import { createHmac, hash } from 'node:crypto';
import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import type {
  AuditActor,
  AuditEntry,
  CredentialAction,
  Purpose,
  Verdict,
} from '@quorum-operator/common/formats/audit/entry.ts';
import type { Logger } from 'pino';
import type { AccountHsm } from '../../adapters/hsm/types.ts';
import { secretHash } from '../../adapters/sealing/sealing.ts';
import {
  CredentialError,
  type CredentialOp,
  type CredentialRequest,
  type CredentialResults,
  type OpenProof,
  type UserRef,
  type WrapRow,
} from '../../adapters/sealing/types.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import type { RpcError } from '../../base/errors.ts';
import type { Identity } from '../../base/identity.ts';
import { type Checkable, type CheckedQueries, quorumCheckOf } from '../../base/quorum-check.ts';
import { auditEntry } from '../audit/entry.ts';
import type { AuditLog } from '../audit/log.ts';
import { passwordRefusal } from './lost-password.ts';
import { sessionInvalid, sessionRequired, tooManyPasswords, toRefusal, wrongPin } from './refusals.ts';
import {
  type AllowedCredential,
  credentialRows,
  findUser,
  findWrap,
  lockOrganization,
  putCredential,
  replaceWrap,
} from './rows.ts';
import { deleteOutdatedSessions, findSession } from './session-rows.ts';
import { type Attempt, pinThrottle, Throttle, type ThrottleOptions } from './throttle.ts';
import { WrongPasswordCache } from './wrong-password-cache.ts';

/** Audit chain for credential events. */
export const LANE = 'credentials';
const NIL_USER_ID = '00000000-0000-0000-0000-000000000000';

export interface OrganizationParts {
  organization: string;
  node: string;
  tokenLabel: string;
  /** Runs in the transaction of each audit entry. */
  onEntry?: ((queries: Queries, entry: AuditEntry) => Promise<void>) | undefined;
  store: Store;
  hsm: AccountHsm;
  /** Intercepts requests to the HSM process after a token replacement. */
  replacement?: Pick<AccountHsm, 'credential'> | undefined;
  audit: AuditLog;
  log: Logger;
  throttle?: ThrottleOptions;
  onWrongPassword?: () => void;
  /** Returns the HMAC key for fingerprints, which all gateways share and the database does not hold. */
  fingerprintKey?: () => string | Buffer;
  /** Returns the Unix time in milliseconds. */
  now?: () => number;
}

export interface Requester extends Checkable {
  identity: Identity;
  rules: readonly string[];
  method: string;
  remoteAddress: string;
  /** Whether wrong passwords block the user only for this method. */
  countsApart?: boolean;
}

export class Organization {
  readonly name: string;
  readonly node: string;
  readonly store: Store;
  readonly hsm: AccountHsm;
  readonly log: Logger;
  readonly now: () => number;
  readonly #parts: OrganizationParts;
  readonly #throttle: Throttle;
  readonly #pins: Throttle;
  readonly #wrongPasswords: WrongPasswordCache;

  constructor(parts: OrganizationParts) {
    this.#parts = parts;
    this.name = parts.organization;
    this.node = parts.node;
    this.store = parts.store;
    this.hsm = parts.hsm;
    this.log = parts.log;
    this.now = parts.now ?? Date.now;
    this.#throttle = new Throttle(parts.store, parts.organization, parts.throttle);
    this.#wrongPasswords = new WrongPasswordCache(this.now);
    this.#pins = new Throttle(parts.store, parts.organization, parts.throttle ?? pinThrottle);
  }

  /** @throws CredentialError, HsmError */
  requestHsm<Op extends CredentialOp>(request: CredentialRequest<Op>): Promise<CredentialResults[Op]> {
    return (this.#parts.replacement ?? this.hsm).credential(request);
  }

  /** Converts any error of `work` to an RpcError. */
  async guarded<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      throw toRefusal(error);
    }
  }

  /** @throws RpcError if the caller has no valid session or password */
  async withProof<T>(
    requester: Requester,
    access: Caller['access'],
    work: (proof: OpenProof) => Promise<T>,
  ): Promise<T> {
    if (access === undefined) throw sessionRequired();
    if (access.kind === 'password') return this.withPassword(requester, access.password, work);
    return work(await this.sessionProof(requester.identity, access.secret));
  }

  /** @throws RpcError session_invalid if the session is unknown, has expired or belongs to another user */
  async sessionProof(identity: Identity, secret: string): Promise<Extract<OpenProof, { kind: 'session' }>> {
    const session = await findSession(this.store, this.name, secretHash('session', secret), this.now());
    if (session === undefined || session.user.issuer !== identity.issuer || session.user.subject !== identity.subject) {
      throw sessionInvalid();
    }
    return { kind: 'session', session, secret };
  }

  /**
   * Runs `work` with a password. The attempt is counted before it is tried, and a repeated wrong password counts once.
   * @throws RpcError wrong_password, too_many_passwords, or whatever `work` throws
   */
  async withPassword<T>(requester: Requester, password: string, work: (proof: OpenProof) => Promise<T>): Promise<T> {
    const { identity } = requester;
    const { issuer, subject } = identity;
    const found = identity.kind === 'token' ? await findUser(this.store, this.name, identity) : undefined;
    const wrap = await findWrap(this.store, found?.state === 'active' ? found.user.id : NIL_USER_ID);
    const user: UserRef = found?.user ?? { organization: this.name, id: NIL_USER_ID, issuer, subject, role: 'user' };
    const proof: OpenProof = { kind: 'password', user, wrap, password };
    const name = this.#wrongPasswords.cacheKey(proof);
    const refusal = (): Promise<RpcError> => passwordRefusal(this.store, this.name, identity, found);
    return this.#wrongPasswords.afterFirst(name, () => this.#tryPassword(requester, name, () => work(proof), refusal));
  }

  async #tryPassword<T>(
    { identity, method, remoteAddress: address, countsApart }: Requester,
    name: string,
    work: () => Promise<T>,
    refusal: () => Promise<RpcError>,
  ): Promise<T> {
    const { issuer, subject } = identity;
    const attempt: Attempt = { issuer: countsApart ? `${method} ${issuer}` : issuer, subject, address };
    if (this.#wrongPasswords.has(name)) {
      // While blocked, all passwords get the same response. Otherwise an old password could be guessed without limit.
      const wait = await this.#throttle.blocked(attempt);
      if (wait > 0) throw tooManyPasswords(wait);
      this.#parts.onWrongPassword?.();
      throw await refusal();
    }
    await this.countAttempt(attempt);
    try {
      const result = await work();
      await this.#throttle.succeeded(attempt);
      return result;
    } catch (error) {
      if (!(error instanceof CredentialError && error.code === 'WRONG_PASSWORD')) {
        await this.#throttle.refund(attempt);
        throw error;
      }
      this.#parts.onWrongPassword?.();
      const repeated = (await this.failed(attempt, error.fingerprint() ?? name)) === 'repeated';
      this.log.warn({ issuer, subject, address, repeated }, 'password authentication failed');
      const rules = repeated ? ['password', 'repeated'] : ['password'];
      await this.record({ identity, method, rules, result: 'refused' }, 'wrong-password');
      this.#wrongPasswords.add(name);
      throw await refusal();
    }
  }

  /** Records that a counted attempt had a wrong secret. The stored fingerprint is keyed from outside the database. */
  failed(attempt: Attempt, fingerprint: string): Promise<'new' | 'repeated'> {
    const keyed = createHmac('sha256', this.#parts.fingerprintKey?.() ?? '').update(`wrong secret ${fingerprint}`);
    return this.#throttle.failed(attempt, keyed.digest('hex'));
  }

  /** @throws RpcError too_many_passwords */
  async countAttempt(attempt: Attempt): Promise<void> {
    const wait = await this.#throttle.take(attempt);
    if (wait > 0) throw tooManyPasswords(wait);
  }

  succeeded(attempt: Attempt): Promise<void> {
    return this.#throttle.succeeded(attempt);
  }

  /** Refunds an attempt that failed before the secret was checked. */
  refund(attempt: Attempt): Promise<void> {
    return this.#throttle.refund(attempt);
  }

  /**
   * Runs `work` with a caller-supplied PIN. A wrong PIN uses one of the token's few attempts, so attempts are counted
   * for the whole organization.
   * @throws RpcError too_many_passwords, wrong_pin, or whatever `work` throws
   */
  async withPin<T>({ identity, remoteAddress: address }: Requester, work: () => Promise<T>): Promise<T> {
    const attempt: Attempt = { issuer: 'PIN', subject: '', address };
    const wait = await this.#pins.take(attempt);
    if (wait > 0) throw tooManyPasswords(wait);
    try {
      const result = await work();
      await this.#pins.succeeded(attempt);
      return result;
    } catch (error) {
      const wrong = error instanceof CredentialError && ['PIN_REFUSED', 'PIN_MISMATCH'].includes(error.code);
      if (!wrong) {
        await this.#pins.refund(attempt);
        throw error;
      }
      const { issuer, subject } = identity;
      this.log.warn({ issuer, subject, address }, 'wrong PIN for the account token');
      throw wrongPin(error);
    }
  }

  forgetAttempts(): Promise<void> {
    return this.#throttle.forget();
  }

  credentials(): Promise<AllowedCredential[]> {
    return credentialRows(this.store, this.name);
  }

  /**
   * Persists the side effects of a password unlock: a key rewrapped with more iterations, and an interrupted PIN change
   * that turned out to have reached the token.
   * @returns the user's current wrapped key
   */
  async settle(
    { user, wrap }: Extract<OpenProof, { kind: 'password' }>,
    rows: readonly AllowedCredential[],
    { version, upgraded }: { version: number; upgraded?: WrapRow | undefined },
  ): Promise<WrapRow> {
    const replaced = upgraded !== undefined && (await replaceWrap(this.store, user.id, wrap!.salt, upgraded));
    const kept = replaced ? upgraded : wrap!;
    const [active, pending] = rows;
    if (pending === undefined || version !== pending.version || version === active?.version) return kept;
    await this.transaction(async (queries) => {
      await lockOrganization(queries, this.name);
      const [currentActive, currentPending] = await credentialRows(queries, this.name);
      // Another request has already completed or superseded this PIN change.
      if (currentActive?.version !== active?.version || currentPending?.sealed !== pending.sealed) return;
      await putCredential(queries, this.name, 'active', pending);
      await deleteOutdatedSessions(queries, this.name, pending.version);
    });
    this.log.info({ version }, 'completed an interrupted PIN change; the token already has the new PIN');
    return kept;
  }

  /** Runs a database transaction, and reports its audit entries as committed after COMMIT. */
  async transaction<T>(
    work: (queries: Queries, record: (entry: AuditEntry) => Promise<void>) => Promise<T>,
  ): Promise<T> {
    const { audit, store } = this.#parts;
    const committed: (() => void)[] = [];
    const result = await store.transaction((queries) =>
      work(queries, async (entry) => {
        const appended = await audit.append(queries, [entry], LANE);
        await this.#parts.onEntry?.(queries, entry);
        committed.push(() => audit.committed(appended));
      }),
    );
    for (const done of committed) done();
    return result;
  }

  /**
   * Like `transaction`, for a write that gives or takes power. Locks the organization, and checks the quorum.
   * @param validate runs before the check, so that a request that it refuses opens no change
   */
  checkedTransaction<T>(
    requester: Requester,
    write: (queries: CheckedQueries, record: (entry: AuditEntry) => Promise<void>) => Promise<T>,
    validate?: (queries: Queries) => Promise<unknown>,
  ): Promise<T> {
    return this.transaction(async (queries, record) => {
      await lockOrganization(queries, this.name);
      await validate?.(queries);
      return quorumCheckOf(requester)(queries, record, (checked) => write(checked, record));
    });
  }

  entry(
    origin: { identity: AuditActor; method: string; rules: readonly string[]; result?: Verdict['result'] },
    action: CredentialAction,
    more: Omit<Extract<Purpose, { kind: 'credential' }>, 'kind' | 'action'> = {},
  ): AuditEntry {
    const purpose: Purpose = { kind: 'credential', action, ...more };
    const { identity: who, method, rules, result = 'allowed' } = origin;
    const account = { address: `token ${this.#parts.tokenLabel}`, keyId: '' };
    const digest = hash('sha256', canonicalJson(purpose), 'buffer');
    return auditEntry({ who, method, verdict: { result, rules: [...rules] } }, account, digest, purpose);
  }

  /** Writes one audit entry. The transaction holds the chain's head, for which concurrent logins would otherwise race. */
  async record(
    origin: Parameters<Organization['entry']>[0],
    action: CredentialAction,
    more: Parameters<Organization['entry']>[2] = {},
  ): Promise<void> {
    await this.transaction((_, record) => record(this.entry(origin, action, more)));
  }
}
