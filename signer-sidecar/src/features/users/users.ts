import { randomUUID } from 'node:crypto';
import { secretHash } from '../../adapters/sealing/sealing.ts';
import { CredentialError, type UserRef, type UserRole } from '../../adapters/sealing/types.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { RpcError } from '../../base/errors.ts';
import type { CheckedQueries } from '../../base/quorum-check.ts';
import type { Access } from './access.ts';
import { countOtherAdministrators } from './admin-scopes.ts';
import { type Bootstrap, bootstrapReader } from './bootstraps.ts';
import { demote } from './demotion.ts';
import { putName } from './names.ts';
import type { Organization, Requester } from './organization.ts';
import { type PinStatus, pinStatusOf } from './pin.ts';
import {
  alreadyRedeemed,
  conflict,
  invitationInvalid,
  noSuchUser,
  notAdministrator,
  sessionInvalid,
  userDisabled,
} from './refusals.ts';
import {
  activeAdministrators,
  allowCredential,
  deleteUser,
  dropPending,
  findInvitation,
  findUser,
  hasRedeemed,
  insertUser,
  keepDisabled,
  listUsers,
  lockOrganization,
  type OpenInvitation,
  openInvitations,
  putCredential,
  putInvitation,
  putWrap,
  replaceWrap,
  setOrganization,
  setUser,
  touchUser,
  type UserRecord,
  useInvitation,
  userById,
} from './rows.ts';
import { deleteSessions } from './session-rows.ts';

export class Users {
  /** Returns everyone who has become the first administrator, oldest first. */
  readonly bootstraps: () => Promise<Bootstrap[]>;
  readonly #organization: Organization;
  readonly #access: Access;
  readonly #onStateChange: (() => Promise<void>) | undefined;

  /** @param onStateChange awaited after a change that may have removed or restored a user */
  constructor(organization: Organization, access: Access, onStateChange?: () => Promise<void>) {
    this.#onStateChange = onStateChange;
    this.#organization = organization;
    this.#access = access;
    this.bootstraps = bootstrapReader(organization);
  }

  list(): Promise<UserRecord[]> {
    const { store, name } = this.#organization;
    return this.#organization.guarded(() => listUsers(store, name));
  }

  invitations(): Promise<OpenInvitation[]> {
    const { store, name, now } = this.#organization;
    return this.#organization.guarded(() => openInvitations(store, name, now()));
  }

  pinStatus(): Promise<PinStatus | undefined> {
    return this.#organization.guarded(async () => pinStatusOf(await this.#organization.credentials()));
  }

  /** Returns 0 before the first bootstrap. Each bootstrap and PIN change increments the version. */
  credentialVersion(): Promise<number> {
    return this.#organization.guarded(async () => (await this.#organization.credentials())[0]?.version ?? 0);
  }

  /**
   * Enrolls the caller as the first administrator, trying the PIN on the token once. Also recovers an organization that
   * has lost its last administrator; all other users must then be invited again.
   * @param force lets the only administrator do so after losing their password
   */
  bootstrap(requester: Requester, pin: string, password: string, force = false): Promise<UserRecord> {
    return this.#organization.guarded(async () => {
      const organization = this.#organization;
      const { store, name } = organization;
      await this.#assertNoAdministrator(requester, force);
      // Before the PIN is tried on the token.
      await organization.checkedTransaction(requester, async () => undefined);
      const [row] = await store.query<{ key_version: number }>(
        'SELECT key_version FROM organizations WHERE name = $1',
        [name],
      );
      const known = await findUser(store, name, requester.identity);
      const keyVersion = (row?.key_version ?? 0) + 1;
      const version = Math.max(0, ...(await organization.credentials()).map((each) => each.version)) + 1;
      const { issuer, subject } = requester.identity;
      const id = known?.user.id ?? randomUUID();
      const user: UserRef = { organization: name, id, issuer, subject, role: 'administrator' };
      const created = await organization.withPin(requester, () =>
        organization.requestHsm({ op: 'bootstrap', user, pin, password, keyVersion, version, brought: true }),
      );
      await organization.checkedTransaction(requester, async (queries, record) => {
        const before = await lockOrganization(queries, name);
        if ((before ?? 0) + 1 !== keyVersion) throw alreadyInitialized();
        await setOrganization(queries, name, keyVersion);
        await dropPending(queries, name);
        await putCredential(queries, name, 'active', allowCredential(queries, created.credential, user));
        // The old organization key is gone, so its wrapped keys, sessions and invitations are useless.
        await queries.query(
          `UPDATE users SET state = 'invited', changed_at = now() WHERE organization = $1 AND state = 'active'`,
          [name],
        );
        for (const table of ['sessions', 'wrapped_keys', 'invitations']) {
          await queries.query(
            `DELETE FROM ${table} USING users u WHERE u.id = ${table}.user_id AND u.organization = $1`,
            [name],
          );
        }
        if (known === undefined) await insertUser(queries, user, 'active');
        else await setUser(queries, id, 'administrator', 'active');
        await putWrap(queries, id, created.wrap);
        await record(organization.entry(requester, 'bootstrap', { version }));
      });
      this.#access.revoke({ user: id });
      await this.#onStateChange?.();
      return this.#user(id);
    });
  }

  async #assertNoAdministrator({ identity }: Requester, force: boolean): Promise<void> {
    const { store, name } = this.#organization;
    const administrators = await activeAdministrators(store, name);
    if (administrators.length === 0) return;
    const caller = await findUser(store, name, identity);
    if (!caller || !administrators.includes(caller.user.id)) throw alreadyInitialized();
    if (administrators.length > 1) throw alreadyAdministrator('ask another administrator to invite you again');
    if (!force) throw alreadyAdministrator('run kubectl quorum signer init --force');
  }

  /**
   * @returns a single-use, expiring code, to be sent to the user over a different channel than their JWT
   * @throws RpcError administrator_required
   */
  invite(
    requester: Requester,
    access: Caller['access'],
    invited: { issuer: string; subject: string; name?: string | undefined; role: UserRole; seconds: number },
  ): Promise<{ code: string; user: UserRecord; expiresAt: number }> {
    return this.#organization.guarded(async () => {
      const organization = this.#organization;
      const { name } = organization;
      const { issuer, subject, role } = invited;
      const known = await findUser(organization.store, name, invited);
      if (known?.state === 'disabled') {
        throw conflict(
          'user_disabled',
          'this user is disabled',
          'Enable the user first. An invitation does not enable a disabled user.',
        );
      }
      const invitee: UserRef = { organization: name, id: known?.user.id ?? randomUUID(), issuer, subject, role };
      const expiresAt = organization.now() + invited.seconds * 1000;
      const { code, invitation } = await organization.withProof(requester, access, (proof) =>
        organization.requestHsm({ op: 'invite', proof, invitee, expiresAt }),
      );
      await this.#asAdministrator(requester, async (queries, record) => {
        const inviter = (await findUser(queries, name, requester.identity))!.user.id;
        if (known === undefined) await insertUser(queries, invitee, 'invited');
        const current = await findUser(queries, name, invited);
        if (role === 'user' && current?.user.role === 'administrator') {
          await this.#assertNotLast(
            queries,
            current.user.id,
            'Invite another administrator first. To keep your role, pass the role administrator.',
          );
          await demote(queries, current);
          await record(organization.entry(requester, 'demote', { user: { issuer, subject } }));
        }
        if (invited.name !== undefined) await this.#setName(queries, invitee, invited.name);
        await putInvitation(queries, invitee, secretHash('invitation', code), invitation, inviter);
        await record(organization.entry(requester, 'invite', { user: { issuer, subject }, role, name: invited.name }));
      });
      return { code, user: await this.#user(invitee.id), expiresAt };
    });
  }

  /**
   * A repetition with the same code and password succeeds and changes nothing, because the first response may be lost.
   * @throws RpcError invitation_invalid
   */
  enrol(requester: Requester, code: string, password: string): Promise<UserRecord> {
    return this.#organization.guarded(async () => {
      const organization = this.#organization;
      const { identity, remoteAddress: address, method, rules } = requester;
      const { issuer, subject } = identity;
      const attempt = { issuer, subject, address };
      const codeHash = secretHash('invitation', code);
      if (await hasRedeemed(organization.store, organization.name, identity, codeHash))
        return this.#confirmEnrolment(requester, password);
      await organization.countAttempt(attempt);
      const found = await findInvitation(organization.store, organization.name, codeHash);
      const isInvitee = found?.user.issuer === issuer && found.user.subject === subject && found.state !== 'disabled';
      if (found === undefined || !isInvitee) {
        const origin = { identity, method, rules, result: 'refused' as const };
        const isNew = (await organization.failed(attempt, codeHash)) === 'new';
        if (isNew) await organization.record(origin, 'enrol');
        const isDisabled = (await findUser(organization.store, organization.name, identity))?.state === 'disabled';
        throw isDisabled ? userDisabled() : invitationInvalid(subject);
      }
      const { user, invitation } = found;
      const { wrap } = await organization
        .requestHsm({ op: 'redeem', user, invitation, code, password })
        .catch(async (error: unknown) => {
          // A busy thread pool or HSM process does not mean that the code is wrong.
          if (!(error instanceof CredentialError && error.code === 'INVITATION_INVALID')) {
            await organization.refund(attempt);
          }
          throw error;
        });
      await organization.checkedTransaction(requester, async (queries, record) => {
        const keyVersion = await lockOrganization(queries, organization.name);
        // The user may have been disabled since the invitation was read.
        const isDisabled = (await userById(queries, organization.name, user.id))?.state === 'disabled';
        if (isDisabled || keyVersion !== wrap.keyVersion || !(await useInvitation(queries, codeHash))) {
          throw invitationInvalid();
        }
        // An invitation of an earlier release demotes only now. Without an administrator, recovery needs the PIN.
        if (user.role !== 'administrator') await this.#assertNotLast(queries, user.id);
        await putWrap(queries, user.id, wrap, codeHash);
        await deleteSessions(queries, 'user_id', user.id);
        await setUser(queries, user.id, user.role, 'active');
        await record(organization.entry({ identity, method, rules }, 'enrol', { role: user.role }));
      });
      await organization.succeeded(attempt);
      this.#access.revoke({ user: user.id });
      await this.#onStateChange?.();
      return this.#user(user.id);
    });
  }

  async #confirmEnrolment(requester: Requester, password: string): Promise<UserRecord> {
    const organization = this.#organization;
    const { id } = await organization
      .withPassword(requester, password, async (proof) => {
        if (proof.kind !== 'password') throw sessionInvalid();
        await organization.requestHsm({ op: 'verify-user', proof });
        return proof.user;
      })
      .catch((error: unknown) => Promise.reject(isWrongPassword(error) ? alreadyRedeemed() : error));
    return this.#user(id);
  }

  /**
   * Also succeeds if `newPassword` is the current one, because the response to an earlier request may be lost. That is a
   * second guess, and is counted as one.
   * @throws RpcError wrong_password
   */
  changePassword(requester: Requester, password: string, newPassword: string): Promise<void> {
    return this.#replacePassword(requester, password, newPassword).catch((error: unknown) => {
      if (!isWrongPassword(error) || password === newPassword) throw error;
      return this.#replacePassword(requester, newPassword, newPassword);
    });
  }

  #replacePassword(requester: Requester, password: string, newPassword: string): Promise<void> {
    return this.#organization.guarded(async () => {
      const organization = this.#organization;
      const user = await organization.withPassword(requester, password, async (proof) => {
        if (proof.kind !== 'password') throw sessionInvalid();
        const { wrap } = await organization.requestHsm({ op: 'change-password', proof, newPassword });
        await organization.transaction(async (queries, record) => {
          await lockOrganization(queries, organization.name);
          if (!(await replaceWrap(queries, proof.user.id, proof.wrap!.salt, wrap))) throw changedMeanwhile();
          await deleteSessions(queries, 'user_id', proof.user.id);
          await record(organization.entry(requester, 'password'));
        });
        return proof.user;
      });
      this.#access.revoke({ user: user.id });
    });
  }

  /** Disabling revokes the user's sessions immediately. The password stays valid for when the user is enabled again. */
  setState(requester: Requester, id: string, action: 'disable' | 'enable', force: boolean): Promise<UserRecord> {
    return this.#change(requester, id, action, async (queries, record, found) => {
      if (found.state === 'disabled' && action === 'disable') return keepDisabled(queries, id);
      if (found.state !== 'disabled' && action === 'enable') return;
      if (action === 'disable') {
        if (!force) await this.#assertNotLast(queries, id);
        await deleteSessions(queries, 'user_id', id);
      }
      const enabled = found.enrolled ? 'active' : 'invited';
      await setUser(queries, id, found.user.role, action === 'disable' ? 'disabled' : enabled);
      await record();
    }).then(() => this.#user(id));
  }

  rename(requester: Requester, id: string, name: string): Promise<UserRecord> {
    return this.#change(requester, id, 'rename', async (queries, record, found) => {
      if (await this.#setName(queries, found.user, name)) await record(name);
    }).then(() => this.#user(id));
  }

  /** @returns false if the user already has the name */
  async #setName(queries: CheckedQueries, user: UserRef, name: string): Promise<boolean> {
    const isNew = await putName(queries, this.#organization.name, user, name);
    if (isNew) await touchUser(queries, user.id);
    return isNew;
  }

  async remove(requester: Requester, id: string, force: boolean): Promise<void> {
    await this.#change(requester, id, 'delete', async (queries, record) => {
      if (!force) await this.#assertNotLast(queries, id);
      await deleteUser(queries, id);
      await record();
    });
  }

  #change(
    requester: Requester,
    id: string,
    action: 'disable' | 'enable' | 'delete' | 'rename',
    work: (queries: CheckedQueries, record: (name?: string) => Promise<void>, found: UserRecord) => Promise<void>,
  ): Promise<void> {
    return this.#organization.guarded(async () => {
      const organization = this.#organization;
      await this.#asAdministrator(requester, async (queries, record) => {
        const found = await userById(queries, organization.name, id);
        if (found === undefined) throw noSuchUser();
        const { issuer, subject } = found.user;
        const user = { issuer, subject };
        return work(queries, (name) => record(organization.entry(requester, action, { user, name })), found);
      });
      if (action === 'disable' || action === 'delete') this.#access.revoke({ user: id });
      await this.#onStateChange?.();
    });
  }

  /** The transaction's lock keeps two administrators from removing each other at the same time. */
  #asAdministrator(requester: Requester, write: Parameters<Organization['checkedTransaction']>[1]): Promise<unknown> {
    const { name } = this.#organization;
    return this.#organization.checkedTransaction(requester, write, async (queries) => {
      // A disabled user's JWT keeps its scope until it expires.
      const actor = await findUser(queries, name, requester.identity);
      if (actor?.state === 'disabled') throw userDisabled();
      if (!actor || !(await activeAdministrators(queries, name)).includes(actor.user.id)) throw notAdministrator();
    });
  }

  async #assertNotLast(
    queries: Queries,
    id: string,
    action = 'Invite another administrator first, or retry with ?force=true. After that, the signer must be initialized again with the PIN.',
  ): Promise<void> {
    const { name } = this.#organization;
    const administrators = await activeAdministrators(queries, name);
    if (!administrators.includes(id) || (await countOtherAdministrators(queries, name, id)) > 0) return;
    const which = administrators.length > 1 ? 'whose sign-in has the permission signer:admin' : 'of the organization';
    throw conflict('last_administrator', `this is the last administrator ${which}`, action);
  }

  async #user(id: string): Promise<UserRecord> {
    const found = await userById(this.#organization.store, this.#organization.name, id);
    if (found === undefined) throw noSuchUser();
    return found;
  }
}

const isWrongPassword = (error: unknown): boolean =>
  error instanceof RpcError && error.data.reason === 'wrong_password';

const changedMeanwhile = () =>
  conflict(
    'password_changed',
    'the password has just been changed by another request',
    'Retry with the current password.',
  );

const alreadyAdministrator = (ifLost: string): RpcError =>
  conflict(
    'has_administrator',
    'you are already an administrator of the organization',
    `Continue the setup with the signing password that you set. If you have lost it, ${ifLost}.`,
  );

const alreadyInitialized = () =>
  conflict(
    'has_administrator',
    'the organization already has an administrator',
    'Ask an administrator for an invitation (POST /v1/users).',
  );
