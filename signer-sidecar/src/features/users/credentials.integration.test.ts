import { randomBytes, randomUUID } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import pino from 'pino';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import {
  ISSUER,
  identity,
  makeTestOrganization,
  requester,
  TEST_PIN,
  TestCredentialServices,
  type TestOrganization,
} from '../../../test/credentials/credentials-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { secretHash } from '../../adapters/sealing/sealing.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import type { Store } from '../../adapters/store/store.ts';
import { changePin } from './pin.ts';
import { credentialRows, putCredential } from './rows.ts';
import { findSession } from './session-rows.ts';

const PASSWORD = 'correct horse battery';
const passwordOf = (subject: string) => `${PASSWORD} ${subject}`;
const bySession = (subject: string, secret: string) => ({
  identity: identity(subject),
  rules: [],
  access: { kind: 'session' as const, secret },
});
const byPassword = (subject: string, password: string) => ({
  identity: identity(subject),
  rules: [],
  access: { kind: 'password' as const, password },
  remoteAddress: '192.0.2.7',
});

function wrongBootstrap() {
  const user = {
    organization: 'alpha',
    id: randomUUID(),
    issuer: ISSUER,
    subject: 'x',
    role: 'administrator' as const,
  };
  return { op: 'bootstrap' as const, user, pin: '99999999', password: PASSWORD, keyVersion: 1, version: 1 };
}

interface Kind {
  name: string;
  open?: () => Promise<{ store: Store; close(): Promise<void> }>;
}

const kinds: Kind[] = [{ name: 'the embedded database' }];
if (postgresBinaries() !== undefined) {
  kinds.push({
    name: 'Postgres',
    async open() {
      const postgres = await TestPostgres.start();
      return { store: new PostgresStore(postgres.config, pino({ level: 'silent' })), close: () => postgres.stop() };
    },
  });
}

describe.each(kinds)('credentials in $name', ({ open }) => {
  let env: TestOrganization;
  let sidecar: TestCredentialServices;
  let closeDatabase: (() => Promise<void>) | undefined;
  const more: TestCredentialServices[] = [];

  beforeAll(async () => {
    const database = await open?.();
    closeDatabase = database?.close;
    env = await makeTestOrganization(database?.store);
    sidecar = await TestCredentialServices.start(env.token, env.store);
    await sidecar.users.bootstrap(requester('admin'), TEST_PIN, passwordOf('admin'));
  }, 240_000);
  afterEach(async () => {
    for (const each of more.splice(0)) await each.stop();
  });
  afterAll(async () => {
    await sidecar?.stop();
    await env?.remove();
    await closeDatabase?.();
  });

  async function startGateway(
    node: string,
    options: Parameters<typeof TestCredentialServices.start>[2] = {},
  ): Promise<TestCredentialServices> {
    const directory = `${env.token.directory}/${node}`;
    const started = await TestCredentialServices.start(env.token, env.store, { node, directory, ...options });
    more.push(started);
    return started;
  }

  async function invite(subject: string, role: 'user' | 'administrator' = 'user', seconds = 600): Promise<string> {
    const access = { kind: 'password' as const, password: passwordOf('admin') };
    return (await sidecar.users.invite(requester('admin'), access, { issuer: ISSUER, subject, role, seconds })).code;
  }

  async function enrol(subject: string, role: 'user' | 'administrator' = 'user') {
    return sidecar.users.enrol(requester(subject), await invite(subject, role), passwordOf(subject));
  }

  const openSession = async (subject: string, at = sidecar) =>
    (await at.sessions.open(requester(subject), passwordOf(subject))).secret;
  const sign = (at: TestCredentialServices) => at.hsm.sign(at.hsm.keys()[0]!.id, randomBytes(32));
  const audited = async () =>
    (await env.store.query<{ entry: string }>('SELECT entry FROM audit ORDER BY created_at, sequence')).map(
      ({ entry }) => JSON.parse(entry) as { method: string; who: { subject: string }; purpose: { action: string } },
    );
  const idle = (at: TestCredentialServices) => vi.waitFor(() => expect(at.hsm.idle()).toBe(true), 30_000);

  it('refuses a second bootstrap while an administrator exists', async () => {
    await expect(sidecar.users.bootstrap(requester('eve'), TEST_PIN, PASSWORD)).rejects.toMatchObject({
      httpStatus: 409,
      data: { reason: 'has_administrator' },
    });
  });

  it('signs with a session at both gateways until the session is closed', async () => {
    await enrol('alice');
    const secret = await openSession('alice');
    const grant = await sidecar.access.open(bySession('alice', secret));
    expect(grant).toMatchObject({ role: 'user' });
    expect(sidecar.access.open(bySession('alice', secret))).toBe(grant);
    await sign(sidecar);
    const other = await startGateway('alpha-two');
    await other.access.open(bySession('alice', secret));
    await sign(other);
    await sidecar.sessions.close(requester('alice'), secret);
    await expect(sidecar.access.open(bySession('alice', secret))).rejects.toMatchObject({
      code: -32001,
      httpStatus: 401,
      data: { reason: 'session_invalid', action: expect.stringContaining('POST /v1/sessions') },
    });
    await other.access.check();
    await expect(other.access.open(bySession('alice', secret))).rejects.toMatchObject({ httpStatus: 401 });
    await idle(other);
    await expect(sign(other)).rejects.toMatchObject({ code: 'NO_SESSION' });
  });

  it('notices a session closed at another gateway and logs out', async () => {
    await enrol('ann');
    const secret = await openSession('ann');
    const other = await startGateway('alpha-watch');
    other.access.start();
    await other.access.open(bySession('ann', secret));
    await sidecar.sessions.close(requester('ann'), secret);
    await idle(other);
    expect(other.logins()).toBe(1);
  });

  it('refuses a session presented by another user', async () => {
    await enrol('aron');
    const secret = await openSession('aron');
    await sidecar.access.open(bySession('aron', secret));
    for (const thief of ['alice', 'nobody']) {
      const opening = async () => sidecar.access.open(bySession(thief, secret));
      await expect(opening()).rejects.toMatchObject({ data: { reason: 'session_invalid' } });
      const other = await startGateway(`alpha-${thief}`);
      await expect(other.access.open(bySession(thief, secret))).rejects.toMatchObject({ httpStatus: 401 });
      expect(other.logins()).toBe(0);
    }
  });

  it('refuses to sign without a session and explains how to open one', () => {
    expect(() => sidecar.access.open({ identity: identity('alice'), rules: [] })).toThrow(
      expect.objectContaining({
        code: -32001,
        data: expect.objectContaining({ reason: 'session_required', action: expect.stringContaining('/v1/sessions') }),
      }),
    );
  });

  it('refuses an expired session in both the gateway and the HSM process', async () => {
    await enrol('amy');
    let now = Date.now();
    const other = await startGateway('alpha-clock', { now: () => now });
    const { secret, expiresAt } = await other.sessions.open(requester('amy'), passwordOf('amy'), 60);
    await other.access.open(bySession('amy', secret));
    now = expiresAt;
    await expect(other.access.open(bySession('amy', secret))).rejects.toMatchObject({ httpStatus: 401 });
    // The HSM process checks expiry against its own clock.
    const row = await findSession(env.store, 'alpha', secretHash('session', secret), 0);
    const proof = { kind: 'session' as const, session: { ...row!, expiresAt: Date.now() - 1 }, secret };
    const opening = other.organization.requestHsm({
      op: 'open',
      proof,
      credentials: [],
      hold: { id: 'x', until: now },
    });
    await expect(opening).rejects.toMatchObject({ code: 'SESSION_INVALID' });
  });

  it('logs out when the last session expires', async () => {
    await enrol('abel');
    const other = await startGateway('alpha-short');
    const secret = await openSession('abel');
    const proof = await other.organization.sessionProof(identity('abel'), secret);
    const hold = { id: 'short', until: Date.now() + 2_000 };
    await other.organization.requestHsm({ op: 'open', proof, credentials: [], hold });
    expect(other.logins()).toBe(1);
    await idle(other);
    expect(Date.now()).toBeGreaterThanOrEqual(hold.until);
    await other.access.open(bySession('abel', secret));
    await sign(other);
    expect(other.logins()).toBe(2);
  });

  it('completes or fails with a retryable error every signature queued before a logout', async () => {
    await enrol('axel');
    const secret = await openSession('axel');
    const other = await startGateway('alpha-drain');
    await other.access.open(bySession('axel', secret));
    const jobs = Array.from({ length: 60 }, () => sign(other));
    await sidecar.sessions.close(requester('axel'), secret);
    await other.access.check();
    const ends = await Promise.allSettled(jobs);
    expect(ends.filter(({ status }) => status === 'fulfilled').length).toBeGreaterThan(0);
    for (const end of ends) {
      if (end.status === 'rejected') expect(end.reason).toMatchObject({ code: 'HSM_UNAVAILABLE', retryable: true });
    }
  });

  it('logs in again on the next session use after the HSM process crashes', async () => {
    await enrol('bea');
    const secret = await openSession('bea');
    const other = await startGateway('alpha-crash');
    const before = await other.access.open(bySession('bea', secret));
    await killHsm(other);
    await idle(other);
    const after = await other.access.open(bySession('bea', secret));
    expect(after).not.toBe(before);
    await sign(other);
    expect(other.logins()).toBe(2);
  });

  it('refuses a wrong password and an unknown user with one key derivation and no HSM login', async () => {
    await enrol('ben');
    const other = await startGateway('alpha-wrong');
    const responses: unknown[] = [];
    const attempts = [
      byPassword('ben', 'not the password'),
      byPassword('who is that', PASSWORD),
      { ...byPassword('ben', passwordOf('ben')), identity: { ...identity('ben'), issuer: 'https://other.example' } },
    ];
    for (const [index, caller] of attempts.entries()) {
      const failed = await Promise.resolve(other.access.open(caller)).catch((error) => error);
      responses.push({ code: failed.code, message: failed.message, data: failed.data, httpStatus: failed.httpStatus });
      expect(other.derivations()).toBe(index + 1);
    }
    expect(responses).toMatchObject(Array(3).fill({ httpStatus: 401, data: { reason: 'wrong_password' } }));
    expect(other.logins()).toBe(0);
    expect(other.hsm.idle()).toBe(true);
    expect((await audited()).filter(({ purpose }) => purpose.action === 'wrong-password').length).toBeGreaterThan(2);
  });

  it('audits each of many wrong passwords that are refused at once', async () => {
    const before = (await audited()).length;
    const origin = { identity: identity('ben'), method: 'POST /v1/sessions', rules: [], result: 'refused' as const };
    await Promise.all(Array.from({ length: 20 }, () => sidecar.organization.record(origin, 'wrong-password')));
    expect(await audited()).toHaveLength(before + 20);
  });

  it('derives the key once for concurrent and repeated uses of one password', async () => {
    await enrol('bob');
    const other = await startGateway('alpha-often');
    await Promise.all(Array.from({ length: 20 }, () => other.access.open(byPassword('bob', passwordOf('bob')))));
    await other.access.open(byPassword('bob', passwordOf('bob')));
    expect(other.derivations()).toBe(1);
    expect(other.logins()).toBe(1);
    await sign(other);
    // The cached grant does not apply to another user with the same password.
    await expect(other.access.open(byPassword('alice', passwordOf('bob')))).rejects.toMatchObject({ httpStatus: 401 });
  });

  it('rechecks a password after its grant expires, without a new HSM login', async () => {
    await enrol('pia');
    let now = () => Date.now() - 70_000;
    const other = await startGateway('alpha-seldom', { now: () => now() });
    await other.access.open(byPassword('pia', passwordOf('pia')));
    await sleep(1_500); // The HSM process checks for expired logins twice a second.
    now = Date.now;
    await other.access.open(byPassword('pia', passwordOf('pia')));
    expect([other.derivations(), other.logins()]).toEqual([2, 1]);
  });

  it('logs out when another gateway closes a session that was only opened here', async () => {
    const other = await startGateway('alpha-opener');
    const secret = await openSession('admin', other);
    await sign(other);
    await sidecar.sessions.close(requester('admin'), secret);
    await other.access.check();
    await idle(other);
  });

  it('refuses a different PIN while logged in, without an HSM login attempt', async () => {
    await openSession('admin');
    const logins = sidecar.logins();
    const wrong = wrongBootstrap();
    await expect(sidecar.organization.requestHsm(wrong)).rejects.toMatchObject({ code: 'PIN_MISMATCH' });
    expect(sidecar.logins()).toBe(logins);
    await sign(sidecar);
  });

  it('never retries a PIN that the token refused, even after the HSM process restarts', async () => {
    const other = await startGateway('alpha-refused');
    const wrong = wrongBootstrap();
    for (let attempt = 0; attempt < 3; attempt += 1) {
      await expect(other.organization.requestHsm(wrong)).rejects.toMatchObject({ code: 'PIN_REFUSED' });
    }
    expect(other.logins()).toBe(1);
    await killHsm(other);
    await idle(other);
    await expect(other.organization.requestHsm(wrong)).rejects.toMatchObject({ code: 'PIN_REFUSED' });
    expect(other.logins()).toBe(1);
    await other.access.open(bySession('admin', await openSession('admin')));
    await sign(other);
  });

  it('refuses a disabled user immediately as for a wrong password, until enabled again', async () => {
    const carol = await enrol('carol');
    const secret = await openSession('carol');
    await sidecar.access.open(bySession('carol', secret));
    await sidecar.users.setState(requester('admin'), carol.user.id, 'disable', false);
    await expect(sidecar.access.open(bySession('carol', secret))).rejects.toMatchObject({ httpStatus: 401 });
    const derivations = sidecar.derivations();
    await expect(openSession('carol')).rejects.toMatchObject({ data: { reason: 'wrong_password' } });
    expect(sidecar.derivations()).toBe(derivations + 1);
    await expect(invite('carol')).rejects.toMatchObject({ data: { reason: 'user_disabled' } });
    await sidecar.users.setState(requester('admin'), carol.user.id, 'enable', false);
    await openSession('carol');
    await sidecar.users.remove(requester('admin'), carol.user.id, false);
    await expect(openSession('carol')).rejects.toMatchObject({ data: { reason: 'wrong_password' } });
  });

  it('refuses every administrative action of a disabled administrator', async () => {
    const mona = await enrol('mona', 'administrator');
    const admin = (await sidecar.users.list()).find(({ user }) => user.subject === 'admin')!;
    const { id: session } = await sidecar.sessions.open(requester('admin'), passwordOf('admin'));
    await sidecar.users.setState(requester('admin'), mona.user.id, 'disable', false);
    const tries = [
      () => sidecar.users.setState(requester('mona'), mona.user.id, 'enable', false),
      () => sidecar.users.setState(requester('mona'), admin.user.id, 'disable', true),
      () => sidecar.users.remove(requester('mona'), admin.user.id, true),
      () => sidecar.sessions.revoke(requester('mona'), session, true),
    ];
    for (const attempt of tries) await expect(attempt()).rejects.toMatchObject({ data: { reason: 'user_disabled' } });
    await expect(openSession('mona')).rejects.toMatchObject({ data: { reason: 'wrong_password' } });
    await sidecar.users.remove(requester('admin'), mona.user.id, false);
  });

  it('lets only an active administrator disable or delete a user', async () => {
    const { id } = (await enrol('ulla')).user;
    await invite('ivan', 'administrator');
    const refusal = { data: { reason: 'administrator_required' } };
    for (const actor of ['ulla', 'ivan', 'unknown'].map((subject) => requester(subject))) {
      await expect(sidecar.users.setState(actor, id, 'disable', true)).rejects.toMatchObject(refusal);
      await expect(sidecar.users.remove(actor, id, true)).rejects.toMatchObject(refusal);
    }
  });

  it('keeps a user disabled who is disabled while redeeming an invitation', async () => {
    const code = await invite('nils');
    const nils = async () => (await sidecar.users.list()).find(({ user }) => user.subject === 'nils')!;
    const { id } = (await nils()).user;
    sidecar.afterHsm('redeem', () => sidecar.users.setState(requester('admin'), id, 'disable', false));
    await expect(sidecar.users.enrol(requester('nils'), code, passwordOf('nils'))).rejects.toMatchObject({
      data: { reason: 'invitation_invalid' },
    });
    expect(await nils()).toMatchObject({ state: 'disabled', enrolled: false });
  });

  it('refuses to delete the last administrator without force', async () => {
    const admin = (await sidecar.users.list()).find(({ user }) => user.subject === 'admin')!;
    expect(admin).toMatchObject({ state: 'active', enrolled: true, user: { role: 'administrator' } });
    const leaving = sidecar.users.remove(requester('admin'), admin.user.id, false);
    await expect(leaving).rejects.toMatchObject({ data: { reason: 'last_administrator' } });
  });

  it('refuses an invitation that would demote the last administrator', async () => {
    const access = { kind: 'session' as const, secret: await openSession('admin') };
    const demotion = { issuer: ISSUER, subject: 'admin', role: 'user' as const, seconds: 600 };
    await expect(sidecar.users.invite(requester('admin'), access, demotion)).rejects.toMatchObject({
      data: { reason: 'last_administrator' },
    });
    await openSession('admin');
  });

  it('refuses a session whose password changed while it was being opened', async () => {
    await enrol('paul');
    sidecar.afterHsm('create-session', () =>
      sidecar.users.changePassword(requester('paul'), passwordOf('paul'), 'another password'),
    );
    await expect(openSession('paul')).rejects.toMatchObject({ data: { reason: 'password_changed' } });
    await sidecar.sessions.open(requester('paul'), 'another password');
  });

  it('accepts an invitation only once, for its user and role, and before it expires', async () => {
    const code = await invite('dora');
    const asEve = sidecar.users.enrol(requester('eve'), code, PASSWORD);
    await expect(asEve).rejects.toMatchObject({ data: { reason: 'invitation_invalid' } });
    expect(await audited()).toContainEqual(
      expect.objectContaining({
        who: expect.objectContaining({ subject: 'eve' }),
        purpose: expect.objectContaining({ action: 'enrol' }),
        verdict: expect.objectContaining({ result: 'refused' }),
      }),
    );
    await env.store.query("UPDATE invitations SET role = 'administrator' WHERE code_hash = $1", [
      secretHash('invitation', code),
    ]);
    await expect(sidecar.users.enrol(requester('dora'), code, PASSWORD)).rejects.toMatchObject({
      data: { reason: 'invitation_invalid' },
    });
    await enrol('dora');
    await expect(sidecar.users.enrol(requester('dora'), code, passwordOf('dora'))).rejects.toMatchObject({
      httpStatus: 401,
    });
    const late = await invite('dirk');
    await env.store.query('UPDATE invitations SET expires_ms = expires_ms - 600000 WHERE code_hash = $1', [
      secretHash('invitation', late),
    ]);
    await expect(sidecar.users.enrol(requester('dirk'), late, PASSWORD)).rejects.toMatchObject({ httpStatus: 401 });
  });

  it('does not make a user an administrator when the role is changed in the database', async () => {
    const emil = await enrol('emil');
    const secret = await openSession('emil');
    const invitation = { issuer: ISSUER, subject: 'mallory', role: 'administrator' as const, seconds: 600 };
    const inviting = (access: Parameters<typeof sidecar.users.invite>[1]) =>
      sidecar.users.invite(requester('emil'), access, invitation);
    await expect(inviting({ kind: 'session', secret })).rejects.toMatchObject({
      data: { reason: 'administrator_required' },
    });
    await env.store.query("UPDATE users SET role = 'administrator' WHERE id = $1", [emil.user.id]);
    await expect(inviting({ kind: 'session', secret })).rejects.toMatchObject({ httpStatus: 401 });
    await expect(inviting({ kind: 'password', password: passwordOf('emil') })).rejects.toMatchObject({
      httpStatus: 401,
    });
    await env.store.query("UPDATE users SET role = 'user' WHERE id = $1", [emil.user.id]);
  });

  it('refuses wrapped keys and sessions that were swapped between users in the database', async () => {
    const [finn, gina] = [await enrol('finn'), await enrol('gina')];
    const [ginaSecret, finnSecret] = [await openSession('gina'), await openSession('finn')];
    await env.store.transaction(async ({ query }) => {
      await query('UPDATE wrapped_keys SET user_id = $1 WHERE user_id = $2', [await placeholder(), finn.user.id]);
      await query('UPDATE wrapped_keys SET user_id = $1 WHERE user_id = $2', [finn.user.id, gina.user.id]);
      async function placeholder() {
        const id = randomUUID();
        await query(
          "INSERT INTO users (id, organization, issuer, subject, role, state) VALUES ($1, 'alpha', 'x', 'y', 'user', 'active')",
          [id],
        );
        return id;
      }
    });
    for (const password of [passwordOf('finn'), passwordOf('gina')]) {
      await expect(sidecar.sessions.open(requester('finn'), password)).rejects.toMatchObject({ httpStatus: 401 });
    }
    await env.store.query('UPDATE sessions SET user_id = $1 WHERE secret_hash = $2', [
      finn.user.id,
      secretHash('session', ginaSecret),
    ]);
    const other = await startGateway('alpha-swapped');
    await expect(other.access.open(bySession('finn', ginaSecret))).rejects.toMatchObject({ httpStatus: 401 });
    await other.access.open(bySession('finn', finnSecret));
  });

  it('refuses the old password and its sessions after a password change', async () => {
    await enrol('hugo');
    const secret = await openSession('hugo');
    const wrong = sidecar.users.changePassword(requester('hugo'), 'not the password', 'another password');
    await expect(wrong).rejects.toMatchObject({ data: { reason: 'wrong_password' } });
    await sidecar.users.changePassword(requester('hugo'), passwordOf('hugo'), 'another password');
    await expect(openSession('hugo')).rejects.toMatchObject({ httpStatus: 401 });
    await sidecar.sessions.open(requester('hugo'), 'another password');
    await expect(sidecar.access.open(bySession('hugo', secret))).rejects.toMatchObject({ httpStatus: 401 });
  });

  it("refuses a password change that races with the user's re-enrollment", async () => {
    await enrol('ida');
    const code = await invite('ida');
    sidecar.afterHsm('change-password', () => sidecar.users.enrol(requester('ida'), code, 'her new password'));
    const change = sidecar.users.changePassword(requester('ida'), passwordOf('ida'), 'the password of a thief');
    await expect(change).rejects.toMatchObject({ data: { reason: 'password_changed' } });
    await expect(sidecar.sessions.open(requester('ida'), 'the password of a thief')).rejects.toMatchObject({
      httpStatus: 401,
    });
    await sidecar.sessions.open(requester('ida'), 'her new password');
  });

  it("revokes the old password's grant at other gateways when the user enrolls again", async () => {
    await enrol('ines');
    const other = await startGateway('alpha-old-password');
    await other.access.open(byPassword('ines', passwordOf('ines')));
    await sidecar.users.enrol(requester('ines'), await invite('ines'), 'her new password');
    await other.access.check();
    await expect(other.access.open(byPassword('ines', passwordOf('ines')))).rejects.toMatchObject({ httpStatus: 401 });
  });

  it('changes the PIN without user passwords and keeps sessions valid at all gateways', async () => {
    await enrol('iris');
    const secret = await openSession('iris');
    const other = await startGateway('alpha-three');
    await other.access.open(bySession('iris', secret));
    const access = { kind: 'session' as const, secret: await openSession('admin') };
    const [before] = await credentialRows(env.store, 'alpha');
    const { version } = await changePin(sidecar.organization, requester('admin'), access, { changedAtToken: false });
    expect(version).toBe(before!.version + 1);
    await sidecar.access.open(bySession('iris', secret));
    await sign(sidecar);
    await other.access.open(bySession('iris', secret));
    await sign(other);
    const late = await startGateway('alpha-four');
    await late.access.open(bySession('iris', secret));
    await sign(late);
    expect(late.logins()).toBe(1);
    await openSession('iris');
    const user = requester('iris');
    const unauthorized = changePin(sidecar.organization, user, { kind: 'session', secret }, { changedAtToken: false });
    await expect(unauthorized).rejects.toMatchObject({ data: { reason: 'administrator_required' } });
  });

  it('ignores a PIN change whose packed token was not stored, and allows repeating it', async () => {
    const secret = await openSession('admin');
    const { organization } = sidecar;
    const [active] = await credentialRows(env.store, 'alpha');
    const proof = await organization.sessionProof(identity('admin'), secret);
    const version = active!.version + 1;
    const { credential } = await organization.requestHsm({ op: 'prepare-pin', proof, credentials: [active!], version });
    await putCredential(env.store, 'alpha', 'pending', credential as never);
    const credentials = [active!, credential];
    await organization.requestHsm({ op: 'apply-pin', proof, credentials, sessions: [], changedAtToken: false });
    // The result of apply-pin is not stored, as during a database outage.
    const works = async (at: TestCredentialServices, opened: string) => {
      await at.access.open(bySession('admin', opened));
      await sign(at);
    };
    await works(sidecar, await openSession('admin'));
    expect(await credentialRows(env.store, 'alpha')).toMatchObject([active, { version }]);
    const other = await startGateway('alpha-unstored');
    await works(other, await openSession('admin'));
    const access = { kind: 'session' as const, secret: await openSession('admin') };
    await changePin(organization, requester('admin'), access, { changedAtToken: false });
    expect(await credentialRows(env.store, 'alpha')).toMatchObject([{ version, archive: expect.any(String) }]);
    for (const at of [sidecar, other, await startGateway('alpha-stored')]) await works(at, access.secret);
  });

  it('counts wrong passwords across gateways and increases the delay', async () => {
    await enrol('jan');
    const throttle = {
      free: { user: 3, address: 1_000 },
      firstSeconds: 15,
      maxSeconds: 900,
      forgetSeconds: 3_600,
      forgiveSeconds: 36,
    };
    const [one, two] = [await startGateway('alpha-t1', { throttle }), await startGateway('alpha-t2', { throttle })];
    const tryAt = (at: TestCredentialServices, password = `guess ${randomUUID()}`) =>
      at.sessions.open(requester('jan'), password).catch((error) => error);
    const [first, second, third] = [await tryAt(one), await tryAt(two), await tryAt(one)];
    for (const error of [first, second, third]) expect(error).toMatchObject({ httpStatus: 401 });
    const derivations = one.derivations() + two.derivations();
    for (const at of [one, two]) {
      const error = await tryAt(at, passwordOf('jan'));
      expect(error).toMatchObject({ httpStatus: 429, data: { reason: 'too_many_passwords', retryable: true } });
      expect(error.data.retryAfterSeconds).toBeGreaterThan(5);
      expect(error.data.retryAfterSeconds).toBeLessThanOrEqual(15);
    }
    expect(one.derivations() + two.derivations()).toBe(derivations);
    await env.store.query("UPDATE credential_failures SET blocked_until = now() - interval '1 second'");
    expect(await tryAt(one)).toMatchObject({ httpStatus: 401 });
    const later = await tryAt(two);
    expect(later.data.retryAfterSeconds).toBeGreaterThan(15);
    await env.store.query("UPDATE credential_failures SET blocked_until = now() - interval '1 second'");
    await one.sessions.open(requester('jan'), passwordOf('jan'));
    expect(await tryAt(two)).toMatchObject({ httpStatus: 401 });
    await one.sessions.open(requester('jan'), passwordOf('jan'));
  });

  it('applies the attempt limit to concurrent guesses', async () => {
    await enrol('kim');
    const throttle = {
      free: { user: 3, address: 1_000 },
      firstSeconds: 15,
      maxSeconds: 900,
      forgetSeconds: 3_600,
      forgiveSeconds: 36,
    };
    const other = await startGateway('alpha-flood', { throttle });
    const errors = await Promise.all(
      Array.from({ length: 20 }, (_, index) =>
        other.sessions.open(requester('kim'), `guess number ${index}`).catch((error) => error),
      ),
    );
    expect(errors.filter(({ httpStatus }) => httpStatus === 401)).toHaveLength(3);
    expect(errors.filter(({ httpStatus }) => httpStatus === 429)).toHaveLength(17);
    expect(other.derivations()).toBe(3);
  });

  it('audits every kind of credential change', async () => {
    const actions = new Set((await audited()).map(({ purpose }) => purpose.action));
    for (const action of [
      'bootstrap',
      'invite',
      'enrol',
      'disable',
      'enable',
      'delete',
      'password',
      'pin-begin',
      'pin',
    ]) {
      expect(actions).toContain(action);
    }
    expect(actions).toContain('session-open');
    expect(actions).toContain('session-close');
  });

  it("bootstraps again with the mounted packed token's original PIN after a PIN change", async () => {
    const admin = (await sidecar.users.list()).find(({ user }) => user.subject === 'admin')!;
    await sidecar.users.remove(requester('admin'), admin.user.id, true);
    await sidecar.users.bootstrap(requester('heir'), TEST_PIN, passwordOf('heir'));
    const secret = await openSession('heir');
    await sidecar.access.open(bySession('heir', secret));
    await sign(sidecar);
    const other = await startGateway('alpha-anew');
    await other.access.open(bySession('heir', secret));
    await sign(other);
    await expect(openSession('alice')).rejects.toMatchObject({ data: { reason: 'wrong_password' } });
  });
});

async function killHsm({ hsm }: TestCredentialServices): Promise<void> {
  const pid = hsm.pid();
  if (pid === undefined || !readdirSync('/proc').includes(String(pid))) throw new Error('no HSM process');
  expect(readFileSync(`/proc/${pid}/cmdline`, 'utf8')).toContain('worker-main');
  process.kill(pid, 'SIGKILL');
  await vi.waitFor(() => expect(hsm.pid()).not.toBe(pid), 30_000);
}
