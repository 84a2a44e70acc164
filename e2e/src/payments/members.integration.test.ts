/** Who counts as an administrator, and what users learn about their own standing. The tests continue one another. */
import { writeFileSync } from 'node:fs';
import { quorum as plugin } from '@quorum-operator/cli/test/payments/treasury.ts';
import { ISSUER, post, type Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Administrators, PASSWORD } from './administrators.ts';
import { CHAIN, Treasury } from './treasury.ts';

const NARROW = 'rpc://eth_*';
const WIDE = `${NARROW} signer:admin`;
const treasury = new Treasury();
const admins = new Administrators(treasury);

const reasonOf = async (reply: Promise<Reply>) => (await reply).body?.reason ?? (await reply).status;
const subjects = (people: { subject: string }[]) => people.map(({ subject }) => subject);
const profile = async (user: string) => (await admins.call(user, '/v1/me')).body;
const logIn = async (user: string, password: string) => (await admins.call(user, '/v1/sessions', { password })).body;
const resize = (user: string, required: number) => admins.call(user, '/v1/quorum', { required });

/** @param client the OAuth client that the token names */
async function withScopes(user: string, scopes: string, path: string, body?: object, client?: string): Promise<Reply> {
  const token = await treasury.issuer.token(user, scopes, { azp: client });
  return post(treasury.port(1), treasury.pki, body ?? '', { method: body ? 'POST' : 'GET', path, token });
}

async function counted(): Promise<{ required: number; can: string[]; cannot: string[]; unchecked: string[] }> {
  const { required, administrators, withoutAdminScope, unchecked } = (await admins.call('adele', '/v1/changes')).body;
  const [can, cannot] = [subjects(administrators), subjects(withoutAdminScope)];
  return { required, can, cannot, unchecked: subjects(unchecked) };
}

async function signer(user: string, scopes: string, ...args: string[]): ReturnType<typeof plugin> {
  const jwt = treasury.pki.file('member.jwt');
  writeFileSync(jwt, await treasury.issuer.token(user, scopes));
  return plugin('signer', ...args, ...(await treasury.login('adele')).slice(0, 4), '--token-file', jwt);
}

/** Needs adele and boris as administrators, with the quorum on. */
async function promote(user: string): Promise<void> {
  await admins.agree((await admins.invite(user, 'administrator')).body.changeId);
  await admins.enrol(user, await admins.invite(user, 'administrator'));
  await admins.openSession(user);
}

describe.skipIf(postgresBinaries() === undefined)(`members, on ${CHAIN} (Postgres)`, { timeout: 120_000 }, () => {
  beforeAll(() => treasury.start(), 180_000);
  afterAll(() => treasury.stop());

  test('the profile offers payments and proposals only to users whom a policy allows them', async () => {
    const policies = [
      { name: 'payers', roles: ['payer'] },
      { name: 'messages', users: [{ subject: 'dave' }], methods: ['personal_sign' as const] },
    ];
    await treasury.declare(policies, { selfServicePayees: true });
    const receiver = `0x${'b1'.repeat(20)}`;
    const outcomes = [];
    for (const user of ['alice', 'carol', 'dave'] as const) {
      const { paysFrom, mayPropose } = (await treasury.call(user, '/v1/me')).body;
      const payment = await treasury.rpc(user, 'eth_sendTransaction', [{ from: treasury.account, to: receiver }]);
      const payees = [{ name: 'Acme', address: receiver }];
      const proposal = await reasonOf(treasury.call(user, '/v1/payee-proposals', { payees, dryRun: true }));
      outcomes.push([paysFrom, payment.error?.data.reason, mayPropose, proposal]);
    }
    expect(outcomes).toEqual([
      [['default'], undefined, true, 200],
      [[], 'policy_refused', false, 'not_a_payer'],
      [[], 'policy_refused', true, 200],
    ]);
  });

  test('a refused password names the state of a user who has no usable one', async () => {
    await admins.openSession('adele');
    await admins.changeUser('adele', 'disable', 'carol');
    await admins.changeUser('adele', 'delete', 'dave');
    const problems = { carol: 'user_disabled', dave: 'user_deleted', nobody: 'user_not_enrolled' };
    // The repetition is answered from the cache of wrong passwords.
    for (const [user, userProblem] of [...Object.entries(problems), ...Object.entries(problems)]) {
      const { reason, title, action, ...details } = await logIn(user, PASSWORD);
      expect([reason, details.userProblem]).toEqual(['wrong_password', userProblem]);
      expect(title + action).not.toContain('password');
    }
    expect(await logIn('alice', 'a slip')).toMatchObject({ reason: 'wrong_password', passwordReset: 'invitation' });
    expect(await reasonOf(admins.enrol('carol', { body: { code: 'A'.repeat(43) } } as Reply))).toBe('user_disabled');
  });

  test('the only administrator is told the command that replaces a lost password, and it works', async () => {
    await admins.call('adele', '/v1/pin', {});
    await admins.call('adele', '/v1/password', { password: PASSWORD, newPassword: 'one that she forgets' });
    const { passwordReset, action } = await logIn('adele', PASSWORD);
    expect([passwordReset, (await profile('adele')).passwordReset]).toEqual(['init', 'init']);
    const command = /kubectl quorum signer (\w+(?: --\w+)*)/.exec(action)![1]!.split(' ');
    const password = treasury.pki.file('new.password');
    writeFileSync(password, PASSWORD);
    const files = ['--pin-file', treasury.hsm.pinFile, '--new-password-file', password];
    expect((await signer('adele', WIDE, ...command, ...files)).stderr).toBe('');
    await admins.openSession('adele');
    expect(await reasonOf(admins.call('adele', '/v1/pin', {}))).toBe(200);
    // A user who was enrolled before sees that the signer has changed hands.
    expect(await profile('alice')).toMatchObject({ enrolled: false });
    const invitation = await admins.invite('alice');
    expect(await profile('alice')).toMatchObject({ enrolled: false, invitedAs: 'user' });
    await admins.enrol('alice', invitation);
    expect(await profile('alice')).toMatchObject({ enrolledAs: 'user', hasAdminScope: true });
  });

  test('without the quorum, an invitation as a user demotes at once, but never the last administrator', async () => {
    expect(await reasonOf(admins.invite('adele'))).toBe('last_administrator');
    await admins.add('erin');
    const fromErin = await admins.invite('friend', 'administrator', 'erin');
    expect((await admins.signer('adele', 'invite', 'erin')).stderr).toContain('--role administrator');
    const demotion = await admins.invite('erin');
    expect(demotion.body.user).toMatchObject({ role: 'user', state: 'active' });
    expect(await reasonOf(admins.call('erin', '/v1/users', undefined, { gateway: 1 }))).toBe('administrator_required');
    expect(await reasonOf(admins.invite('friend', 'user', 'erin'))).toBe('session_invalid');
    expect(await reasonOf(admins.enrol('friend', fromErin))).toBe('invitation_invalid');
    // Her password still opens a session, which cannot administer.
    await admins.openSession('erin');
    expect(await reasonOf(admins.call('erin', '/v1/pin', {}))).toBe('administrator_required');
    expect((await admins.enrol('erin', demotion)).body).toMatchObject({ role: 'user' });
  });

  test('an administrator who enrolls without signer:admin is not counted, and she and the others are told', async () => {
    const { code } = (await admins.invite('clara', 'administrator')).body;
    const [codeFile, password] = [treasury.pki.file('code'), treasury.pki.file('new.password')];
    writeFileSync(codeFile, code);
    const enrolled = await signer('clara', NARROW, 'enrol', '--code-file', codeFile, '--new-password-file', password);
    expect(enrolled.stdout).toMatch(/Warning.*signer:admin/);
    expect((await signer('clara', NARROW, 'whoami')).stdout).toMatch(/Warning.*signer:admin/);
    expect((await admins.signer('adele', 'changes')).stdout).toMatch(/Warning.*clara/);
    expect(await reasonOf(resize('adele', 2))).toBe('too_few_administrators');
    expect(await reasonOf(admins.invite('adele'))).toBe('last_administrator');

    await admins.add('boris');
    const { id, warnings } = (await resize('adele', 2)).body;
    expect(warnings.at(-1)).toEqual({ reason: 'no_spare_administrator', message: expect.stringContaining('clara') });
    await admins.agree(id);
    expect(await counted()).toEqual({ required: 2, can: ['adele', 'boris'], cannot: ['clara'], unchecked: [] });
    for (const reply of [await admins.changeUser('adele', 'disable', 'boris'), await admins.invite('boris')])
      expect(reply.body).toMatchObject({ reason: 'too_few_administrators', action: expect.stringContaining('clara') });
    const removal = (await admins.changeUser('adele', 'disable', 'clara')).body;
    expect(removal.reason).toBe('confirmation_required');
    await admins.reject('boris', removal.changeId);
  });

  test('a narrow token does not uncount an administrator, but a withdrawn permission does', async () => {
    const cannotAfter = async (scopes: string, path: string, client?: string) => {
      expect((await withScopes('clara', scopes, path, undefined, client)).status).toBe(200);
      return (await counted()).cannot;
    };
    expect(await cannotAfter(WIDE, '/v1/me', 'page')).toEqual([]);
    expect(await cannotAfter(NARROW, '/v1/me', 'script')).toEqual([]);
    expect(await cannotAfter(NARROW, '/v1/me')).toEqual([]);
    expect(await cannotAfter(NARROW, '/v1/me', 'page')).toEqual(['clara']);
    expect(await cannotAfter(WIDE, '/v1/changes')).toEqual([]);
    // Stands in for the expiry of her last token with the scope.
    await treasury.store.query('UPDATE admin_scopes SET granted_until = now()');
    expect(await cannotAfter(NARROW, '/v1/accounts')).toEqual([]);
    expect(await cannotAfter(`${NARROW} audit:read`, '/v1/changes')).toEqual([]);
    expect(await cannotAfter(NARROW, '/v1/me')).toEqual(['clara']);
  });

  test('an administrator who is not counted lowers no quorum, and keeps the confirmations that he gave', async () => {
    const { id } = (await resize('boris', 0)).body;
    for (const scopes of [WIDE, NARROW]) await withScopes('boris', scopes, '/v1/me', undefined, 'page');
    expect(await counted()).toMatchObject({ required: 2, can: ['adele'] });
    const { changeId } = (await admins.invite('adele-2', 'administrator')).body;
    expect(await admins.read(changeId, 'adele')).toMatchObject({ state: 'pending', required: 2 });
    expect(subjects((await admins.read(id, 'adele')).confirmations)).toEqual(['boris']);
    for (const each of [id, changeId]) await admins.reject('adele', each);
  });

  test('after an upgrade, every administrator counts until they are seen without the permission', async () => {
    await treasury.store.query('DELETE FROM admin_scopes');
    expect(await counted()).toMatchObject({ can: ['adele', 'boris', 'clara'], unchecked: ['boris', 'clara'] });
    await withScopes('clara', NARROW, '/v1/me');
    expect(await counted()).toMatchObject({ can: ['adele', 'boris'], cannot: ['clara'], unchecked: ['boris'] });
    await admins.openSession('clara');
    expect((await profile('clara')).passwordReset).toBe('invitation');
  });

  test('the last confirmation demotes an administrator, before anybody has the code', async () => {
    const voted = (await resize('clara', 0)).body;
    const requested = (await admins.invite('twin', 'administrator', 'clara')).body.changeId;
    const { changeId } = (await admins.invite('clara')).body;
    expect((await admins.read(changeId)).removes).toMatchObject({ subject: 'clara' });
    expect(await reasonOf(admins.reject('clara', changeId))).toBe('change_refused');
    expect((await profile('clara')).enrolledAs).toBe('administrator');

    expect((await admins.confirm('boris', changeId)).body).toMatchObject({ state: 'pending', demoted: true });
    expect((await profile('clara')).enrolledAs).toBe('user');
    for (const proof of [undefined, PASSWORD])
      expect(await reasonOf(admins.confirm('clara', voted.id, { proof, gateway: 1 }))).toBe('administrator_required');
    expect(subjects((await admins.call('adele', '/v1/sessions?all=true')).body.sessions)).not.toContain('clara');
    const after = (await admins.confirm('adele', voted.id)).body;
    expect([after.state, subjects(after.confirmations)]).toEqual(['pending', ['adele']]);
    expect((await admins.read(requested)).state).toBe('withdrawn');
    expect((await profile('boris')).passwordReset).toBe('recovery');
    await admins.reject('boris', voted.id);

    expect((await admins.enrol('clara', await admins.invite('clara'))).body).toMatchObject({ role: 'user' });
    expect(await admins.read(changeId)).toMatchObject({ state: 'applied', demoted: true });
    const { events } = (await admins.call('adele', '/v1/events?types=user')).body;
    const demotions = events.filter(({ data }: Reply['body']) => data.description[0].includes('no longer'));
    expect(demotions.map(({ data }: Reply['body']) => [data.user, data.by])).toMatchObject([
      [{ issuer: ISSUER, subject: 'erin' }, { subject: 'adele' }],
      [{ issuer: ISSUER, subject: 'clara' }, { subject: 'boris' }],
    ]);
  });

  test('an administrator can confirm or request her own demotion', async () => {
    await promote('clara');
    const { changeId } = (await admins.invite('clara', 'user', 'boris')).body;
    expect((await admins.confirm('clara', changeId)).body).toMatchObject({ demoted: true });
    expect(await reasonOf(admins.invite('clara', 'user', 'boris'))).toBe(201);

    await promote('clara');
    const own = (await admins.invite('clara', 'user', 'clara')).body.changeId;
    expect((await admins.confirm('adele', own)).body).toMatchObject({ state: 'applied', demoted: true });
    expect(await logIn('clara', PASSWORD)).toHaveProperty('secret');
  });
});
