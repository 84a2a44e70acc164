/** One administrator, adele, tries to steer what boris and clara see. Two of the three must confirm. */
import { hash } from 'node:crypto';
import type { ChangeView } from '@quorum-operator/common/contracts/changes.ts';
import { ISSUER, type Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Administrators, PASSWORD } from './administrators.ts';
import { LoneAdministrator } from './lone-administrator.ts';
import { ACME, OTHER, type Rules, STARTING_RULES, suppliers, versionOf } from './steered-rules.ts';
import { CHAIN, Treasury } from './treasury.ts';

const SEED = Number(process.env.QUORUM_SEED ?? 4711);
const ROUNDS = Number(process.env.QUORUM_RUNS ?? 8);

const treasury = new Treasury();
const admins = new Administrators(treasury);
let token: string;

const propose = (rules: Partial<Rules> = {}) => treasury.propose(...versionOf(token, { ...STARTING_RULES, ...rules }));
const reasonOf = async (reply: Promise<Reply>) => (await reply).body?.reason ?? (await reply).status;
const reasonsOf = ({ warnings }: { warnings: { reason: string }[] }) => warnings.map(({ reason }) => reason);
const opened = async (reply: Promise<Reply>) => admins.read((await reply).body.changeId);
const resize = (user: string, body: object) => admins.call(user, '/v1/quorum', body);
const account = (user: string, action: string, reason?: string) =>
  admins.call(user, `/v1/accounts/default/${action}`, { reason });
const asAuditor = (path: string, body?: object, subject = 'auditor') =>
  treasury.call('alice', path, body, { subject, scopes: 'audit:read', session: false });

async function revert(): Promise<void> {
  propose();
  await expect.poll(async () => (await admins.list()).filter(({ kind }) => kind === 'configuration')).toEqual([]);
}

async function audited(kind: string): Promise<Reply['body'][]> {
  const lines = (await asAuditor('/v1/audit?tail=true')).text.trim().split('\n');
  const entries = lines.map((line) => JSON.parse(line).entry).filter((entry) => entry?.purpose?.kind === kind);
  return entries.sort((one, other) => one.time.localeCompare(other.time)).map(({ purpose }) => purpose);
}

describe.skipIf(postgresBinaries() === undefined)(
  `the review of changes, on ${CHAIN} (Postgres)`,
  { timeout: 120_000 },
  () => {
    beforeAll(async () => {
      await treasury.start();
      [token] = (await treasury.newTokens(1, 10n ** 9n)) as [string];
      await admins.openSession('adele');
      for (const user of ['boris', 'clara']) await admins.add(user);
      await admins.enrol('shadow', await admins.invite('shadow'));
      await admins.rename('adele', 'carol', 'Anna Treasury');
      await treasury.declare(...versionOf(token, STARTING_RULES));
    }, 180_000);
    afterAll(() => treasury.stop());

    test('without the quorum, the audit entry of a long edit names a change that has all of it', async () => {
      await treasury.declare(...versionOf(token, { ...STARTING_RULES, suppliers: suppliers(60) }));
      await expect.poll(async () => (await audited('configuration')).at(-1)?.changeId).toBeDefined();
      const { changeId, descriptionSha256 } = (await audited('configuration')).at(-1);
      const { description, state } = (await asAuditor(`/v1/changes/${changeId}`)).body;
      expect([description.length, state, hash('sha256', JSON.stringify(description))]).toEqual([
        60,
        'applied',
        descriptionSha256,
      ]);
      await treasury.declare(...versionOf(token, STARTING_RULES));
    });

    test('a known PIN is accepted only explicitly and where the HSM cannot change it, and the change says who knows it', async () => {
      expect(await reasonOf(resize('adele', { required: 2, acceptKnownPin: true }))).toBe('pin_not_random');
      // Stands in for a refused rotation, which users/network.integration.test.ts tests at a module.
      await treasury.store.query('UPDATE credentials SET fixed = true');
      expect(await reasonOf(resize('adele', { required: 2 }))).toBe('pin_not_random');
      const change = JSON.parse(
        (await admins.signer('adele', 'quorum', '2', '--accept-known-pin', '-o', 'json')).stdout,
      );
      expect(change.warnings[0]).toEqual({ reason: 'known_pin', message: expect.stringContaining('adele') });
      expect(await reasonOf(resize('boris', { required: 2 }))).toBe('pin_not_random');
      await admins.agree(change.id);
      const observed = async () => (await treasury.status(0)).quorum;
      await expect.poll(observed).toMatchObject({ required: 2, knownPin: expect.stringContaining('adele') });
      await admins.call('adele', '/v1/pin', {});
      await expect.poll(async () => (await observed())?.knownPin).toBeUndefined();
      await admins.agree((await resize('adele', { required: 0 })).body.id);
    });

    test('turning the quorum on shows and covers the names of all users, also of disabled ones', async () => {
      await admins.changeUser('adele', 'disable', 'shadow');
      const first = (await resize('adele', { required: 2 })).body;
      await admins.rename('adele', 'shadow', 'Sam Spare');
      expect(await reasonOf(admins.confirm('boris', first.id))).toBe('change_closed');
      const second = (await resize('adele', { required: 2 })).body;
      expect(second.description).toContainEqual(expect.stringMatching(/disabled.*Sam Spare/));
      await admins.call('bob', '/v1/password', { password: PASSWORD, newPassword: PASSWORD });
      await treasury.setEnabled('bob', true);
      expect(await admins.agree(second.id)).toMatchObject({ state: 'applied' });
    });

    test.each(['disable', 'delete'] as const)(
      'nothing that she does alone ends or delays the vote to %s her',
      async (action) => {
        await admins.agree((await admins.invite('adele', 'administrator')).body.changeId);
        const hoarded = await admins.invite('adele', 'administrator');
        const { id } = await opened(admins.changeUser('boris', action, 'adele'));
        expect(await reasonOf(admins.changeUser('adele', 'enable', 'adele'))).toBe(200);
        expect(await reasonOf(admins.enrol('adele', hoarded))).toBe(201);
        await admins.openSession('adele');
        const { sessions } = (await admins.call('adele', '/v1/sessions?all=true')).body;
        const session = sessions.find(({ subject }: { subject: string }) => subject === 'clara');
        expect(await reasonOf(admins.call('adele', `/v1/sessions/${session.id}`, '', { method: 'DELETE' }))).toBe(
          'change_refused',
        );
        expect(await reasonOf(admins.reject('adele', id))).toBe('change_refused');
        const recovery = (await admins.call('adele', '/v1/quorum/recovery', {})).body;
        expect((await admins.confirm('clara', id)).body.state).toBe('applied');
        expect(await admins.read(recovery.id)).toMatchObject({ state: 'withdrawn' });

        const back = (by: string) =>
          action === 'disable' ? admins.changeUser(by, 'enable', 'adele') : admins.invite('adele', 'administrator', by);
        await admins.agree((await back('boris')).body.changeId, ['boris', 'clara']);
        if (action === 'delete') await admins.enrol('adele', await back('boris'));
        await admins.openSession('adele');
      },
    );

    test('her own early request for her removal does not shorten the time that the others have', async () => {
      const { id } = await opened(admins.changeUser('adele', 'disable', 'adele'));
      await treasury.store.query(
        "UPDATE changes SET required_count = 3, expires_at = now() + '1 minute' WHERE id = $1",
        [id],
      );
      const { expiresAt } = (await admins.confirm('boris', id)).body;
      expect(Date.parse(expiresAt) - Date.now()).toBeGreaterThan(6 * 86_400_000);
      await admins.reject('boris', id);
    });

    test("a name needs the quorum, and another user's former name is a warning wherever it would count", async () => {
      expect(await reasonOf(admins.rename('adele', 'carol', 'Anna Treasury'))).toBe(200);
      expect(await reasonOf(admins.rename('adele', 'shadow', 'ANNA TREASURY'))).toBe('name_taken');
      await admins.agree((await opened(admins.rename('adele', 'carol', 'Anna (Vienna)'))).id);
      const enabling = await opened(admins.changeUser('adele', 'enable', 'shadow'));
      const naming = await opened(admins.rename('adele', 'shadow', 'Anna Treasury'));
      expect(naming).toMatchObject({
        kind: 'rename',
        warnings: [{ reason: 'name_reused', message: expect.stringContaining('carol') }],
      });
      expect((await admins.users()).find(({ subject }) => subject === 'shadow')!.name).toBe('Sam Spare');

      await admins.agree(naming.id);
      expect(await admins.read(enabling.id)).toMatchObject({ state: 'withdrawn' });
      const again = await opened(admins.changeUser('adele', 'enable', 'shadow'));
      expect(reasonsOf(again)).toEqual(['name_reused']);
      await admins.changeUser('adele', 'delete', 'shadow');
      expect(await admins.read(again.id)).toMatchObject({ state: 'withdrawn', closedBy: { subject: 'adele' } });
      const invitation = await opened(admins.invite('shadow'));
      expect([reasonsOf(invitation), invitation.summary]).toEqual([
        ['name_reused'],
        expect.stringContaining('Anna Treasury'),
      ]);
      await admins.reject('boris', invitation.id);
    });

    test('a new freeze is recorded and ends a waiting unfreeze, and a retry changes nothing', async () => {
      await account('boris', 'freeze', 'drill');
      const first = await opened(account('adele', 'unfreeze'));
      await account('boris', 'freeze', 'drill');
      expect(await admins.read(first.id)).toMatchObject({ state: 'pending' });
      expect((await account('clara', 'freeze', 'laptop stolen')).body.frozen).toMatchObject({
        reason: 'drill',
        later: [{ reason: 'laptop stolen' }],
      });
      expect(await admins.read(first.id)).toMatchObject({ state: 'withdrawn', closedBy: { subject: 'clara' } });
      expect(await reasonOf(admins.confirm('boris', first.id))).toBe('change_closed');

      for (const n of [1, 2, 3, 4, 5, 6]) await account('adele', 'freeze', `noise ${n}`);
      const second = await opened(account('adele', 'unfreeze'));
      expect(second.warnings).toContainEqual({
        reason: 'frozen_again',
        message: expect.stringMatching(/clara.*laptop stolen/),
      });
      await account('clara', 'freeze', 'laptop stolen');
      expect((await account('boris', 'unfreeze')).body).toMatchObject({
        reason: 'confirmation_required',
        changeId: second.id,
        counted: false,
      });
      expect(await reasonOf(treasury.pay('alice', { token, receiver: ACME, amount: '1' }))).toBe('account_frozen');
      const reasons = (await audited('freeze'))
        .map(({ reason }) => reason)
        .filter((reason) => !reason.startsWith('noise'));
      expect(reasons).toEqual(['drill', 'laptop stolen']);
      const { events } = (await admins.call('boris', '/v1/events?types=account.frozen')).body;
      expect(events[1].data).toMatchObject({ reason: 'laptop stolen', by: { subject: 'clara' } });
      expect(await admins.agree(second.id)).toMatchObject({ state: 'applied' });
    });

    test('a second request for the same thing is led to the first change, and is no confirmation of it', async () => {
      const invite = (by: string, more: object) =>
        admins.call(by, '/v1/users', { issuer: ISSUER, subject: 'zoe', ...more });
      await account('boris', 'freeze', 'second drill');
      const requests: ((by: string, text: string) => Promise<Reply>)[] = [
        (by, text) => account(by, 'unfreeze', text),
        (by) => invite(by, {}),
        (by, text) => invite(by, { name: text, role: text === 'first' ? 'user' : 'administrator' }),
        (by, text) => admins.rename(by, 'dave', text),
        (by, text) => admins.call(by, '/v1/pin', { pin: `${text} pin` }),
      ];
      for (const request of requests) {
        const { id, kind } = await opened(request('adele', 'first'));
        const led = { reason: 'confirmation_required', changeId: id, counted: false };
        for (const { body } of await Promise.all([request('boris', 'second'), request('clara', 'third')]))
          expect(body).toMatchObject(led);
        expect(await admins.list()).toMatchObject([{ id, confirmations: [{ subject: 'adele' }] }]);
        if (kind !== 'unfreeze') {
          await admins.reject('boris', id);
          continue;
        }
        const frozen = async () => (await treasury.call('alice', '/v1/accounts')).body.accounts[0].frozen;
        expect((await frozen()).unfreeze).toEqual({ changeId: id, confirmed: 1, required: 2 });
        await admins.confirm('boris', id);
        expect(await frozen()).toBeUndefined();
      }
    });

    test('a freeze of all accounts ends a waiting unfreeze, and two unfreezes at once make one change', async () => {
      await account('boris', 'freeze', 'third drill');
      const [one, other] = await Promise.all(['adele', 'boris'].map((by) => opened(account(by, 'unfreeze', by))));
      expect(other!.id).toBe(one!.id);
      await admins.call('clara', '/v1/accounts/freeze', {}, { proof: 'none' });
      expect(await admins.read(one!.id)).toMatchObject({ state: 'withdrawn', closedBy: { subject: 'clara' } });
      await admins.agree((await opened(account('adele', 'unfreeze'))).id);
    });

    test('a veto stays with its content, when it is overruled, made again, mixed with more, or part of another change', async () => {
      const veto = { reason: 'vetoed', message: expect.stringMatching(/clara.*Acme denies this address/) };
      propose({ acme: OTHER });
      const first = await admins.waiting('configuration', OTHER);
      const off: ChangeView = (await resize('adele', { required: 0 })).body;
      expect(reasonsOf(off)).toEqual(['no_quorum', 'unconfirmed_edit', 'payee_changed']);
      await admins.reject('clara', first.id, 'Acme denies this address');
      expect(await admins.read(off.id)).toMatchObject({ state: 'withdrawn', closedBy: { subject: 'clara' } });
      expect((await asAuditor('/v1/changes')).body).toMatchObject({ changes: [], rejected: [{ id: first.id }] });
      expect((await asAuditor('/v1/changes?state=decided')).body.changes).toContainEqual(
        expect.objectContaining({ id: first.id, state: 'rejected' }),
      );
      expect((await admins.signer('boris', 'changes')).stdout).toMatch(
        `No change waits.\n\nChange ${first.id} is rejected`,
      );
      const late = await admins.call('boris', `/v1/changes/${first.id}/confirm`, { state: 'pending' });
      expect(late.body).toMatchObject({ reason: 'change_closed', state: 'rejected' });

      let { body: again } = await admins.confirm('adele', first.id);
      expect(again).toMatchObject({ state: 'pending', warnings: [veto, { reason: 'payee_changed' }] });
      for (let n = 0; n < 6; n += 1) {
        await admins.reject('adele', again.id, 'noise');
        again = (await admins.confirm('adele', again.id)).body;
      }
      await revert();
      propose({ suppliers: [...suppliers(3), { name: 'Bolt AG', address: OTHER }] });
      expect((await admins.waiting('configuration', 'Bolt AG')).warnings[0]).toEqual(veto);
      const offAgain = (await resize('adele', { required: 0 })).body;
      expect(offAgain.warnings[0]).toEqual(veto);
      await revert();
      expect(await reasonOf(admins.confirm('boris', offAgain.id))).toBe('change_closed');
      expect(
        (await treasury.pay('alice', { token, receiver: 'Acme GmbH', amount: '1', dryRun: true })).body.receiver,
      ).toBe(ACME);
    });

    test('a veto of a request stays with the user, whatever else the next request changes', async () => {
      const invite = (by: string, seconds: number) =>
        admins.call(by, '/v1/users', { issuer: ISSUER, subject: 'twin', seconds });
      const first = await opened(invite('adele', 600));
      await admins.reject('clara', first.id, 'no such person');
      const third = await opened(invite('adele', 602));
      expect(reasonsOf(third)).toEqual(['vetoed']);
      await admins.reject('clara', third.id);
    });

    test('one changed address comes before 500 new payees, and an auditor can read all that the log commits to', async () => {
      const address = `0x${'77'.repeat(20)}`;
      propose({ acme: address, suppliers: suppliers(500, 'Vendor') });
      const change = await admins.waiting('configuration', address);
      expect([reasonsOf(change), change.groups.map(({ count }) => count)]).toEqual([['payee_changed'], [1, 500]]);
      const entry = (await audited('change')).find(({ changeId }) => changeId === change.id);
      const { description } = (await asAuditor(`/v1/changes/${change.id}`)).body;
      expect(entry.description[0]).toContain(address);
      expect([description.length, hash('sha256', JSON.stringify(description))]).toEqual([501, entry.descriptionSha256]);
      expect(await reasonOf(asAuditor(`/v1/changes/${change.id}/reject`, {}))).toBe('missing_scope');
      expect(await reasonOf(asAuditor('/v1/changes', undefined, 'shadow'))).toBe('user_deleted');

      const shown = async (...more: string[]) =>
        (await admins.signer('boris', 'changes', change.id, ...more)).stdout.split('\n');
      expect([(await shown()).length < 24, (await shown())[3], (await shown('--all')).length > 501]).toEqual([
        true,
        expect.stringContaining(address),
        true,
      ]);
      await revert();
    });

    test("a token in another role's receivers is shown as what that role can then move", async () => {
      propose({ opsReachesToken: true });
      const { warnings } = await admins.waiting('configuration', token);
      expect(warnings[0]).toEqual({
        reason: 'unlimited_access',
        message: expect.stringMatching(`ops.*any amount.*${token}.*without approval`),
      });
      await revert();
    });

    test('decided changes are listed in pages, newest first', async () => {
      const all: ChangeView[] = JSON.parse(
        (await admins.signer('boris', 'changes', '--decided', '-o', 'json')).stdout,
      ).changes;
      const first = (await asAuditor('/v1/changes?state=decided&limit=2')).body;
      const second = (await asAuditor(`/v1/changes?state=decided&limit=200&before=${first.next}`)).body;
      expect([...first.changes, ...second.changes]).toEqual(all);
      expect(new Set(all.map(({ state }) => state))).toEqual(new Set(['applied', 'rejected', 'withdrawn']));
      expect(all.map(({ requestedAt }) => requestedAt)).toEqual(
        all
          .map(({ requestedAt }) => requestedAt)
          .sort()
          .reverse(),
      );
    });

    test("a payment's approvers see an earlier rejection until the recipient is paid, and a revoked approval", async () => {
      const receiver = `0x${'88'.repeat(20)}`;
      const request = async (amount: string, reference: string, to = receiver) =>
        (await treasury.pay('alice', { token, receiver: to, amount, reference })).body.id;
      const decide = (user: 'carol' | 'dave', id: string, action: string, body = {}) =>
        treasury.call(user, `/v1/approvals/${id}/${action}`, body);
      const shown = async (id: string) =>
        reasonsOf((await treasury.call('dave', `/v1/approvals/${id}`)).body).filter(
          (reason) => reason !== 'unknown_payee' && reason !== 'dust',
        );
      const [first, twin] = [await request('5000', 'inv-1'), await request('4999', 'other')];
      await decide('carol', first, 'reject', { reason: 'never ordered' });
      const [sameReference, unrelated] = [await request('5000', 'inv-1', ACME), await request('5000', 'inv-2', ACME)];
      const rows = [
        { recipient: ACME, amount: '0.002', reference: 'row-1' },
        { recipient: receiver, amount: '0.002', reference: 'row-2' },
      ];
      const file = (await treasury.call('alice', '/v1/payment-files', { token, rows })).body.approval.id;
      expect(await Promise.all([twin, sameReference, unrelated, file].map(shown))).toEqual([
        ['rejected_before'],
        ['rejected_before'],
        [],
        ['rejected_before'],
      ]);

      await decide('dave', await request('3000', 'inv-3'), 'approve', { wait: 30 });
      expect(await shown(await request('6000', 'inv-4'))).toEqual([]);
      await decide('carol', file, 'reject');
      expect(await shown(await request('7000', 'row-2', OTHER))).toEqual(['rejected_before']);

      await account('boris', 'freeze', 'so that an approval waits');
      expect(await reasonOf(treasury.call('bob', `/v1/approvals/${unrelated}/approve`, {}))).toBe('account_frozen');
      await admins.changeUser('adele', 'disable', 'bob');
      expect(await shown(unrelated)).toContain('approval_revoked');
      await admins.agree((await account('boris', 'unfreeze')).body.changeId);
    });

    test(`whatever she does alone, only what was shown takes effect, and she can be removed (seed ${SEED})`, {
      timeout: 60_000 * ROUNDS,
    }, async () => {
      const lone = await LoneAdministrator.start(treasury, admins, token, SEED);
      for (let round = 0; round < ROUNDS; round += 1) {
        await lone.steerVotes();
        expect(await lone.observed()).toEqual(lone.shown());
        expect(await lone.resistRemoval()).toBe('applied');
      }
      expect([...lone.outcomes]).toEqual(expect.arrayContaining(['applied', 'rejected', 'change_closed']));
    });

    test('she can be removed while she vetoes another database, which the others then accept', async () => {
      treasury.signerName = 'second-signer';
      await treasury.restartGateways();
      await admins.reject('adele', (await admins.waiting('database')).id, 'never');
      await admins.openSession('clara');
      await admins.agree((await admins.changeUser('boris', 'disable', 'adele')).body.changeId, ['boris', 'clara']);
      const database = async () =>
        (await admins.call('boris', '/v1/changes')).body.changes.find(({ kind }: ChangeView) => kind === 'database');
      await expect.poll(database).toMatchObject({
        state: 'pending',
        warnings: expect.arrayContaining([expect.objectContaining({ reason: 'vetoed' })]),
      });
      expect(await admins.agree((await database()).id, ['boris', 'clara'])).toMatchObject({ state: 'applied' });
    });
  },
);
