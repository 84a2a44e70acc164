/** One person tries to change who can be paid. The chain shows what moved. */
import { readFileSync } from 'node:fs';
import { until } from '@quorum-operator/common/test/until.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import { ChangeWatch } from '@quorum-operator/signer-sidecar/features/changes/watch.ts';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import {
  ISSUER,
  makeIssuer,
  nodeUri,
  post,
  type Reply,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { Administrators, PASSWORD } from './administrators.ts';
import { CHAIN, erc20, Treasury } from './treasury.ts';

const [ACME, OTHER, THIRD] = ['ac', '66', '77'].map((byte) => `0x${byte.repeat(20)}`) as [string, string, string];
const treasury = new Treasury();
const admins = new Administrators(treasury);
let token: string;
/** A token whose transfers the chain neither proves nor disproves. */
let silent: string;
let editor: Awaited<ReturnType<typeof makeIssuer>>;

function rules(address = ACME, hasApproval = true): Parameters<Treasury['declare']> {
  const approval = hasApproval ? { above: '1000', count: 1, roles: ['approver'] } : undefined;
  const policy = { name: 'payments', roles: ['payer'], tokens: [{ address: token, approval }, { address: silent }] };
  return [[policy], { payees: [{ name: 'Acme GmbH', address }] }];
}

/** The provider's entry with the keys of these signers of JWTs. */
const withKeys = (...owners: (typeof editor)[]) => [
  { ...treasury.issuer.config![0], jwks: { keys: owners.flatMap(({ config }) => config![0]!.jwks.keys) } },
];

const reasonOf = async (reply: Promise<Reply>) => (await reply).body?.reason ?? (await reply).status;
/** Only the quorum stands between these payments and a changed payee. */
const accept = ['payee_changed', 'repeated_request'];
const pay = (amount: number, gateway = 0) =>
  treasury.pay('alice', { token, receiver: 'Acme GmbH', amount: String(amount), accept }, { gateway });
const approve = (user: string, { body }: Reply, options = {}) =>
  admins.call(user, `/v1/approvals/${body.id}/approve`, { wait: 0, accept }, options);
const reads = (issuer: typeof editor, gateway = 0) =>
  reasonOf(admins.call('adele', '/v1/accounts', undefined, { issuer, gateway }));
const resize = (user: string, required: number) => admins.call(user, '/v1/quorum', { required });
const reject = (user: string, id: string, options = {}) => admins.reject(user, id, undefined, options);
const observed = async () => (await treasury.status(0)).quorum;

let seen = 0;
/** Returns the transfers that the chain has mined since the last call. */
async function moved(): Promise<[string, number][]> {
  const count = (tag: string) => treasury.chain.getTransactionCount(treasury.account, tag);
  await until(async () => (await count('pending')) === (await count('latest')));
  const added = (await treasury.transfersOnChain(token)).slice(seen);
  seen += added.length;
  return added.map(({ to, amount }) => [to, Number(amount)]);
}

async function audited(kind: string): Promise<Reply['body'][]> {
  const sql =
    "SELECT entry::jsonb -> 'purpose' AS purpose FROM audit WHERE entry::jsonb #>> '{purpose,kind}' = $1 ORDER BY entry::jsonb ->> 'time'";
  return (await treasury.store.query<{ purpose: object }>(sql, [kind])).map(({ purpose }) => purpose);
}

const events = async (types: string): Promise<Reply['body'][]> =>
  (await admins.call('adele', `/v1/events?types=${types}`)).body.events;

const signer = admins.signer.bind(admins);

async function asBackup(method: string, path: string, body = ''): Promise<string> {
  const client = await treasury.pki.issue(treasury.pki.organization, nodeUri('backup'));
  const { status, text } = await post(treasury.gateways[0]!.ports.ops, treasury.pki, body, { method, path, client });
  expect(status, text.slice(0, 500)).toBe(200);
  return text;
}

describe.skipIf(postgresBinaries() === undefined)(
  `changes of who can be paid, on ${CHAIN} (Postgres)`,
  { timeout: 120_000 },
  () => {
    /** Taken before the quorum was on, while adele had the second login "shadow". */
    let oldBackup: string;

    beforeAll(async () => {
      await treasury.start();
      editor = await makeIssuer();
      [token] = (await treasury.newTokens(1)) as [string];
      silent = await treasury.sendFromOutside(null, oddTokenCreation('queued', treasury.account, 100n));
      await admins.openSession('adele');
      await treasury.declare(...rules());
    }, 180_000);
    afterAll(() => treasury.stop());

    describe('without the quorum', () => {
      test('each edit has one audit entry and one event, also if a gateway lags or restarts', async () => {
        await treasury.declare(...rules(OTHER));
        await treasury.declare(...rules());
        treasury.declareIssuers(withKeys(treasury.issuer, editor), [], [0]);
        await expect.poll(() => audited('configuration')).toHaveLength(4);
        await treasury.restartGateways();
        treasury.declareIssuers(withKeys(treasury.issuer, editor), [], [1]);
        await expect.poll(() => reads(editor, 1)).toBe(200);
        treasury.declareIssuers(withKeys(treasury.issuer));
        const descriptions = async () => (await audited('configuration')).map(({ description }) => description);
        await expect
          .poll(descriptions)
          .toEqual([
            expect.any(Array),
            [expect.stringMatching(`"Acme GmbH".*${ACME}.*${OTHER}`)],
            [expect.stringMatching(`"Acme GmbH".*${OTHER}.*${ACME}`)],
            [expect.stringContaining('keys: adds')],
            [expect.stringContaining('keys: removes')],
          ]);
        expect((await events('configuration')).map(({ data }) => data.description)).toEqual(await descriptions());
      });

      test.each(['disable', 'delete'] as const)('%s leaves no invitation from or for the user', async (action) => {
        const user = `leaver-${action}`;
        await admins.add(user);
        const [from, own, unrelated] = [
          await admins.invite('friend', 'administrator', user),
          await admins.invite(user, 'administrator'),
          await admins.invite('colleague'),
        ];
        await admins.changeUser('adele', action, user);
        if (action === 'disable') await admins.changeUser('adele', 'enable', user);
        expect(await reasonOf(admins.enrol('friend', from))).toBe('invitation_invalid');
        expect(await reasonOf(admins.enrol(user, own))).toBe('invitation_invalid');
        expect(await reasonOf(admins.enrol('colleague', unrelated))).toBe(201);
        const changes = (await events('user')).filter(({ data }) => data.user.subject === user);
        expect(changes).toHaveLength(action === 'disable' ? 5 : 4);
        if (action === 'disable') await admins.changeUser('adele', 'delete', user);
      });

      test('turning it on needs enough administrators and a random PIN', async () => {
        expect(await reasonOf(resize('adele', 2))).toBe('too_few_administrators');
        expect(await reasonOf(resize('adele', 1))).toBe('invalid_params');
        for (const user of ['boris', 'clara', 'shadow']) await admins.add(user);
        expect(await reasonOf(resize('adele', 2))).toBe('pin_not_random');
        await admins.call('adele', '/v1/pin', { pin: 'known-to-adele' });
        expect(await reasonOf(resize('adele', 2))).toBe('pin_not_random');
        await admins.call('adele', '/v1/pin', {});
        const rotations = (await audited('credential')).filter(({ action }) => action === 'pin');
        expect(rotations.map(({ pin }) => pin)).toEqual(['chosen', 'random']);
      });

      test('two administrators turn it on for exactly the users that they saw, and open invitations end', async () => {
        const hoarded = await admins.invite('hoarded', 'administrator');
        oldBackup = await asBackup('GET', '/backup/database');
        const first = (await resize('adele', 2)).body;
        expect(first).toMatchObject({
          state: 'pending',
          description: expect.arrayContaining([expect.stringContaining('shadow')]),
        });
        await admins.changeUser('boris', 'delete', 'shadow');
        expect((await admins.confirm('boris', first.id)).body).toMatchObject({
          reason: 'change_closed',
          state: 'outdated',
        });
        const { id } = JSON.parse((await signer('adele', 'quorum', '2', '-o', 'json')).stdout);
        expect(await admins.agree(id)).toMatchObject({ state: 'applied' });
        await expect.poll(observed).toMatchObject({ required: 2, accepted: true, waiting: [] });
        expect(await reasonOf(admins.enrol('hoarded', hoarded))).toBe('invitation_invalid');
      });
    });

    describe('an editor', () => {
      test("cannot change a payee's address, also across a restart, until two administrators confirm", async () => {
        treasury.propose(...rules(OTHER));
        const { id } = await admins.waiting('configuration', OTHER);
        expect(await admins.agree(id, ['adele', 'adele'])).toMatchObject({ state: 'pending' });
        expect(await reasonOf(admins.confirm('boris', id, { proof: 'none' }))).toBe('session_required');
        expect(await reasonOf(admins.confirm('alice', id))).toBe('administrator_required');
        expect(await reasonOf(admins.call('alice', '/v1/changes'))).toBe('administrator_required');
        await treasury.restartGateways();
        expect((await admins.call('adele', '/v1/approvals?all=true')).body.approvals).toEqual([]);
        expect(await events('approval')).toEqual([]);
        await approve('carol', await pay(48_250, 1));
        expect(await moved()).toEqual([[ACME, 48_250]]);
        expect((await treasury.ops(1, '/metrics')).text).toMatch(/^quorum_signer_changes_waiting\S* 1$/m);

        expect((await signer('boris', 'confirm', id)).stderr).toMatch(new RegExp(`${ACME} to ${OTHER}.*--yes`, 's'));
        expect((await signer('boris', 'confirm', id, '--yes')).stdout).toContain('applied');
        await approve('carol', await pay(48_250));
        expect(await moved()).toEqual([[OTHER, 48_250]]);
        const steps = (await audited('change')).filter(({ changeId }) => changeId === id);
        expect(steps.map(({ action, confirmations }) => `${action} ${confirmations.length}`)).toEqual([
          'requested 0',
          'confirmed 1',
          'confirmed 2',
          'applied 2',
        ]);
        expect(await audited('configuration')).toHaveLength(6);
      });

      test('cannot remove the approval rule with a vote for another version, until two administrators confirm', async () => {
        treasury.propose(...rules(THIRD));
        const harmless = await admins.waiting('configuration', THIRD);
        await admins.confirm('boris', harmless.id);
        treasury.propose(...rules(OTHER, false));
        const { id } = await admins.waiting('configuration', 'approval: removed');
        expect(await reasonOf(admins.confirm('adele', harmless.id))).toBe('change_closed');
        await admins.confirm('adele', id);
        expect((await signer('clara', 'reject', id, '--reason', 'no ticket')).stdout).toContain('rejected');
        const again = (await admins.confirm('boris', id)).body;
        expect(again).toMatchObject({ state: 'pending', confirmations: [{ subject: 'boris' }] });
        expect((await pay(50_000)).body.state).toBe('awaiting_approval');
        expect(await moved()).toEqual([]);

        await admins.agree(again.id);
        await pay(50_000, 1);
        expect(await moved()).toEqual([[OTHER, 50_000]]);
        treasury.propose(...rules(OTHER));
        await admins.agree((await admins.waiting('configuration')).id);
      });

      test('who is an administrator cannot add a key and enroll an approver again, until both are confirmed', async () => {
        const request = await pay(70_000);
        treasury.declareIssuers(withKeys(treasury.issuer, editor));
        const { id } = await admins.waiting('configuration', 'keys: adds');
        const asCarol = { issuer: editor };
        expect(await reasonOf(approve('carol', request, asCarol))).toBe('invalid_token');
        expect(await reasonOf(admins.confirm('boris', id, asCarol))).toBe('invalid_token');
        const guess = (n: number) =>
          admins.call('clara', '/v1/quorum/recovery', {}, { issuer: editor, proof: `guess ${n}` });
        for (const n of [1, 2, 3, 4, 5, 6]) await guess(n);
        expect(await reasonOf(guess(7))).toBe('too_many_passwords');
        await admins.openSession('clara');
        expect(await reasonOf(reject('clara', id, { proof: 'none' }))).toBe('session_required');
        const refused = await admins.invite('carol');
        expect(refused.body).toMatchObject({ status: 409, reason: 'confirmation_required' });
        expect(await moved()).toEqual([]);

        await admins.agree(id);
        await admins.agree(refused.body.changeId);
        expect(await reasonOf(admins.enrol('carol', await admins.invite('carol'), asCarol))).toBe(201);
        await approve('carol', request, asCarol);
        expect(await moved()).toEqual([[OTHER, 70_000]]);
      });

      test('stops a key or an issuer at once, but not the votes of its administrators', async () => {
        treasury.declareIssuers([]);
        await expect.poll(() => reads(treasury.issuer)).toBe('invalid_token');
        expect((await reject('boris', (await admins.waiting('configuration')).id)).body.state).toBe('rejected');
        treasury.declareIssuers(withKeys(treasury.issuer));
        const { id } = await admins.waiting('configuration', 'keys: removes');
        expect(await reads(editor)).toBe('invalid_token');
        expect(await reasonOf(admins.confirm('boris', id, { issuer: editor }))).toBe(200);
        await admins.agree(id, ['adele']);
        expect(await reasonOf(admins.confirm('boris', id, { issuer: editor }))).toBe('invalid_token');
      });

      test("cannot add a key at one node or from another source, while the provider's own rotation applies", async () => {
        const declare = (owners: (typeof editor)[], from: string, node?: string) =>
          treasury.declareIssuers(
            withKeys(...owners),
            [{ issuer: ISSUER, node, keySource: { from } }],
            node ? [1] : [0, 1],
          );
        declare([treasury.issuer], 'provider');
        await admins.agree((await admins.waiting('configuration')).id);
        for (const node of ['node-1', undefined]) {
          declare([treasury.issuer, editor], 'elsewhere', node);
          await admins.waiting('configuration', node ?? 'to elsewhere');
          expect([await reads(editor, 1), await reads(treasury.issuer, 1)]).toEqual(['invalid_token', 200]);
        }
        const rotated = await makeIssuer();
        declare([treasury.issuer, rotated], 'provider');
        await expect.poll(() => reads(rotated, 1)).toBe(200);
        await expect.poll(() => admins.list()).toEqual([]);
        expect((await audited('configuration')).at(-1).description).toEqual([expect.stringContaining('keys: adds')]);
      });

      test('leaves no entry waiting after deleting the node that declared it', async () => {
        const origin = { issuer: ISSUER, keySource: { from: 'provider' } };
        treasury.declareIssuers(withKeys(editor), [{ ...origin, node: 'node-1', keySource: undefined }], [1]);
        await admins.waiting('configuration', 'node-1');
        await treasury.killGateway(1, async () => {
          treasury.expectDatabase({ nodes: ['node-0'] });
          await expect.poll(() => admins.list()).toEqual([]);
          treasury.declareIssuers(withKeys(treasury.issuer), [origin]);
        });
      });

      test('cannot sign with another key until two administrators confirm its account', async () => {
        await treasury.rollOut([{ name: 'default' }, { name: 'second' }]);
        const call = {
          from: treasury.addressOf('second'),
          to: token,
          gas: '0x20000',
          data: erc20.encodeFunctionData('approve', [OTHER, 0]),
        };
        const send = () => treasury.rpc('alice', 'eth_sendTransaction', [call]);
        expect((await send()).error.data.reason).toBe('account_not_confirmed');
        await admins.agree((await admins.waiting('configuration', call.from)).id);
        expect(await send()).toMatchObject({ result: expect.stringMatching(/^0x/) });
        await treasury.rollOut([{ name: 'default' }]);
        await admins.agree((await admins.waiting('configuration', call.from)).id);
      });
    });

    describe('a gateway that has not polled since a confirmation', () => {
      const ROLES = ['transfer', 'call', 'send', 'sign', 'message', 'typed', 'approved', 'file'];
      const approval = { above: '1000', count: 1, roles: ['approver'] };
      const methods = ['eth_sendTransaction', 'eth_signTransaction', 'personal_sign', 'eth_signTypedData_v4'] as const;
      const version = (roles: string[], address = OTHER, name = 'Acme GmbH'): Parameters<Treasury['declare']> => [
        [
          { name: 'payments', roles: ['payer', ...roles], tokens: [{ address: token, approval }] },
          { name: 'signatures', roles: ['none', ...roles], methods: [...methods], receivers: [ACME] },
        ],
        { payees: [{ name, address }] },
      ];

      /** Stops the polling of both gateways, and returns the step that applies the version. */
      async function prepare(...next: Parameters<Treasury['declare']>): Promise<() => Promise<Reply>> {
        treasury.propose(...next);
        return prepareWaiting();
      }

      async function prepareWaiting(): Promise<() => Promise<Reply>> {
        const { id } = await admins.waiting('configuration');
        await admins.confirm('adele', id);
        const polling = vi.spyOn(ChangeWatch.prototype, 'refresh').mockResolvedValue();
        onTestFinished(() => polling.mockRestore());
        return () => admins.confirm('boris', id);
      }

      /** Applies a version while the request that `start` makes waits for the account's lock. */
      async function applyDuring(apply: () => Promise<Reply>, start: () => Promise<Reply>): Promise<Reply> {
        const waiting = async () =>
          (await treasury.store.query("SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock'")).length;
        const replies = await treasury.store.transaction(async (queries) => {
          await queries.query('SELECT FROM nonces FOR UPDATE');
          const reply = start();
          await expect.poll(waiting).toBe(1);
          const applied = apply();
          // The confirmation waits for the batch too.
          await expect.poll(waiting).toBe(2);
          return [reply, applied];
        });
        return (await Promise.all(replies))[0]!;
      }

      beforeAll(async () => {
        treasury.propose(...version(ROLES));
        await admins.agree((await admins.waiting('configuration')).id);
      });
      afterAll(async () => {
        treasury.propose(...rules(OTHER));
        await admins.agree((await admins.waiting('configuration')).id);
      });

      test.each(ROLES)('refuses the role that the change has removed: %s', async (role) => {
        const as = { gateway: 1, roles: [role] };
        const from = treasury.account;
        const transaction = { from, to: ACME, nonce: role === 'sign' ? '0xffff' : undefined };
        const rpc = async (method: string, ...params: unknown[]) =>
          (await treasury.rpc('alice', method, params, as)).error?.data.reason;
        const large = { token, amount: '2000', reference: role };
        const typed = { types: { EIP712Domain: [], Note: [] }, primaryType: 'Note', domain: {}, message: {} };
        const requests: Record<string, () => Promise<Reply>> = {
          approved: () => treasury.pay('alice', { ...large, receiver: OTHER, accept }, as),
          file: () => {
            const rows = [{ recipient: OTHER, amount: '0.0020', reference: role }];
            return treasury.call('alice', '/v1/payment-files', { token, rows, accept }, as);
          },
        };
        const waits = await requests[role]?.();
        const apply = await prepare(...version(ROLES.slice(ROLES.indexOf(role) + 1)));
        if (role !== 'file') await apply();
        const attempts: Record<string, () => Promise<unknown>> = {
          transfer: () => reasonOf(treasury.pay('alice', { token, receiver: OTHER, amount: '1', accept }, as)),
          call: () => {
            const call = { to: token, signature: 'transfer(address,uint256)', arguments: [OTHER, '1'], accept };
            return reasonOf(treasury.call('alice', '/v1/calls', call, as));
          },
          send: () => rpc('eth_sendTransaction', transaction),
          sign: () => rpc('eth_signTransaction', transaction),
          message: () => rpc('personal_sign', '0x01', from),
          typed: () => rpc('eth_signTypedData_v4', from, typed),
          approved: () => reasonOf(approve('bob', waits!, { gateway: 1 })),
          async file() {
            const path = `/v1/approvals/${waits!.body.approval.id}/approve`;
            const run = () => treasury.call('bob', path, { wait: 30, accept }, { gateway: 1 });
            return (await applyDuring(apply, run)).body.errors[0]?.reason;
          },
        };
        expect(await attempts[role]!()).toBe('policy_refused');
        expect(await moved()).toEqual([]);
      });

      test("refuses, for a retry, a token that was verified by its issuer's former rules", async () => {
        const declare = (rules: object) =>
          treasury.declareIssuers(
            [{ ...withKeys(treasury.issuer)[0], ...rules }],
            [{ issuer: ISSUER, keySource: { from: 'provider' } }],
          );
        declare({ rolePrefix: 'sso:' });
        await (await prepareWaiting())();
        expect((await pay(5, 1)).body).toMatchObject({ reason: 'rules_changed', retryable: true });
        expect(await reasonOf(pay(5, 1))).toBe('policy_refused');
        vi.mocked(ChangeWatch.prototype.refresh).mockRestore();
        declare({});
        await admins.agree((await admins.waiting('configuration')).id);
      });

      test("pays a payee's new address", async () => {
        await (await prepare(...version([], THIRD)))();
        await pay(1, 1);
        expect(await moved()).toEqual([[THIRD, 1]]);
      });

      test('pays the new address for a request that was waiting for the lock', async () => {
        await applyDuring(await prepare(...version([], ACME)), () => pay(2, 1));
        expect(await moved()).toEqual([[ACME, 2]]);
      });

      test.each([
        { name: 'Bolt AG', dryRun: true },
        { name: 'Cargo Ltd', dryRun: false },
      ])('knows a new payee, with dryRun $dryRun', async ({ name, dryRun }) => {
        await (await prepare(...version([], OTHER, name)))();
        const payment = { token, receiver: name, amount: '3', accept, dryRun };
        expect((await treasury.pay('alice', payment, { gateway: 1 })).body.receiver).toBe(OTHER);
        expect(await moved()).toEqual(dryRun ? [] : [[OTHER, 3]]);
      });
    });

    describe('one administrator', () => {
      test('cannot invite her second login, and a confirmation allows exactly that invitation once', async () => {
        const request = await admins.call('adele', '/v1/transfers', {
          token,
          receiver: OTHER,
          amount: '50000',
          accept,
        });
        const { changeId } = (await admins.invite('adele-2')).body;
        expect((await admins.invite('adele-2')).body).toMatchObject({ reason: 'confirmation_required', changeId });
        expect(await reasonOf(approve('adele-2', request))).toBe('user_not_enrolled');
        expect(await moved()).toEqual([]);

        await admins.confirm('boris', changeId);
        expect(await reasonOf(admins.invite('adele-2', 'administrator'))).toBe('confirmation_required');
        const replies = await Promise.all([1, 2, 3].map(() => admins.invite('adele-2')));
        expect(replies.map(({ status }) => status).sort()).toEqual([201, 409, 409]);
        await admins.enrol('adele-2', replies.find(({ status }) => status === 201)!);
        await approve('adele-2', request);
        expect(await moved()).toEqual([[OTHER, 50_000]]);
      });

      test('freezes and disables a user with a JWT, and resumes neither alone', async () => {
        const account = (action: string, proof?: 'none') =>
          admins.call('adele', `/v1/accounts/default/${action}`, {}, { proof });
        expect(await reasonOf(account('freeze', 'none'))).toBe(200);
        expect(await reasonOf(admins.changeUser('adele', 'disable', 'dave', { proof: 'none' }))).toBe(200);
        expect(await reasonOf(admins.changeUser('adele', 'enable', 'dave', { proof: 'none' }))).toBe(
          'session_required',
        );
        const { changeId } = (await account('unfreeze')).body;
        expect(await reasonOf(pay(1))).toBe('account_frozen');
        expect((await admins.confirm('boris', changeId, { gateway: 1 })).body.state).toBe('applied');
        await pay(1);
        expect(await moved()).toEqual([[OTHER, 1]]);

        expect((await signer('adele', 'enable', 'dave')).stderr).toContain((await admins.waiting('enable')).id);
        expect(await reasonOf(admins.call('dave', '/v1/accounts'))).toBe('user_disabled');
        expect((await admins.changeUser('boris', 'enable', 'dave')).body.state).toBe('active');
      });

      test('cannot free a reference by settling its payment as not paid', async () => {
        const invoice = { token: silent, receiver: ACME, amount: '7', reference: 'inv-7', accept: ['former_address'] };
        await treasury.pay('alice', { ...invoice, wait: 30 });
        const [{ id }] = (await treasury.call('alice', '/v1/transactions?reference=inv-7')).body.transactions;
        const { body } = await admins.call('adele', `/v1/transactions/${id}/settle`, { paid: false, reason: 'asked' });
        expect(body.reason).toBe('confirmation_required');
        const second = await admins.call('boris', `/v1/transactions/${id}/settle`, { paid: false, reason: 'phoned' });
        expect(second.body).toMatchObject({ changeId: body.changeId, counted: false });
        expect(await reasonOf(treasury.pay('alice', invoice))).toBe('reference_conflict');
        await admins.agree(body.changeId);
        expect(await reasonOf(treasury.pay('alice', invoice))).toBe(202);
      });

      test('cannot choose the PIN, and the PIN is not stored with the change', async () => {
        const setPin = (body: object) => admins.call('adele', '/v1/pin', body);
        expect(await reasonOf(setPin({ pin: 'known-to-adele', changedAtToken: true }))).toBe('confirmation_required');
        await admins.agree((await setPin({ pin: 'known-to-adele' })).body.changeId);
        expect(await asBackup('GET', '/backup/database')).not.toContain('known-to-adele');
        expect(await reasonOf(setPin({ pin: 'known-to-adele' }))).toBe(200);
        expect(await reasonOf(setPin({}))).toBe(200);
      });

      test('cannot turn the quorum off with an expired vote, or that of a disabled administrator', async () => {
        const expired = (await resize('boris', 0)).body;
        await treasury.store.query('UPDATE changes SET expires_at = now()');
        expect((await admins.confirm('adele', expired.id)).body).toMatchObject({
          reason: 'change_closed',
          state: 'expired',
        });
        const { id } = (await resize('clara', 0)).body;
        const { changeId } = (await admins.changeUser('adele', 'disable', 'clara')).body;
        expect(await reasonOf(reject('clara', changeId))).toBe('change_refused');
        await admins.agree(changeId);
        await admins.agree((await admins.changeUser('adele', 'enable', 'clara')).body.changeId);
        expect((await admins.confirm('adele', id)).body).toMatchObject({
          state: 'pending',
          confirmations: [{ subject: 'adele' }],
        });
        await reject('adele', id);
      });

      test('cannot remove another one, and nothing leaves fewer administrators than the quorum', async () => {
        expect(await reasonOf(admins.changeUser('adele', 'delete', 'clara', { proof: 'none' }))).toBe(
          'session_required',
        );
        const demotion = (await admins.invite('boris')).body.changeId;
        await admins.agree((await admins.changeUser('adele', 'delete', 'clara')).body.changeId);
        expect(await reasonOf(admins.changeUser('adele', 'delete', 'boris'))).toBe('too_few_administrators');
        expect(await reasonOf(admins.confirm('boris', demotion))).toBe('too_few_administrators');
        await reject('adele', demotion);
        await expect.poll(async () => (await observed())?.record?.administrators).toHaveLength(2);
      });
    });

    describe('another database', () => {
      const recover = (user: string, body = {}, options = {}) =>
        admins.call(user, '/v1/quorum/recovery', body, options);
      const unaccepted = () =>
        expect.poll(observed, { timeout: 30_000 }).toMatchObject({ required: 2, accepted: false });

      /** Records the quorum and the identity as the operator does, and restarts the gateways with an empty database. */
      async function switchTo(database: string, create = false): Promise<void> {
        await expect.poll(observed).toMatchObject({ record: { required: 2 } });
        const { identity, quorum } = await treasury.status(0);
        await treasury.postgres.sql(`CREATE DATABASE ${database}`);
        await Promise.all(treasury.gateways.splice(0).map((gateway) => gateway.stop()));
        treasury.expectDatabase({
          ...(create ? { create } : { id: (identity as { id: string }).id }),
          quorum: quorum!.record,
        });
        await treasury.switchDatabase({ ...treasury.postgres.config, database });
      }

      /** Moves the recoveries into the past. With `served`, gateways were running meanwhile. */
      async function pass(database: string, hours: number, served = true): Promise<void> {
        const store = new PostgresStore({ ...treasury.postgres.config, database }, pino({ level: 'silent' }));
        await store.whenReady();
        const shift = `interval '${hours} hours'`;
        await store.query(
          `UPDATE changes SET due_at = due_at - ${shift}, served_at = now() ${served ? '' : `- ${shift}`} WHERE due_at IS NOT NULL`,
        );
        await store.close();
      }

      test('a second HsmSigner on the database signs nothing', async () => {
        treasury.signerName = 'second-signer';
        await treasury.restartGateways();
        expect(await reasonOf(pay(2))).toBe('database_not_accepted');
        treasury.signerName = undefined;
        await treasury.restartGateways();
        await expect.poll(observed).toMatchObject({ accepted: true });
      });

      test("a backup from before the quorum signs nothing until today's administrators accept it", async () => {
        await switchTo('restored');
        expect(await reads(treasury.issuer)).toBe('database_unavailable');
        await expect.poll(async () => (await treasury.status(0)).identity).toEqual({ state: 'empty' });
        await asBackup('PUT', '/database', oldBackup);
        await unaccepted();
        const { id } = await admins.waiting('database');
        expect(await reasonOf(admins.confirm('shadow', id))).toBe('change_refused');
        expect(await reasonOf(reject('shadow', id))).toBe('change_refused');
        expect(await reasonOf(recover('shadow'))).toBe('administrator_required');
        await admins.confirm('adele', id);
        expect(await reasonOf(pay(2))).toBe('database_not_accepted');
        expect(await moved()).toEqual([]);

        await admins.agree(id);
        expect(await reasonOf(admins.call('shadow', '/v1/accounts'))).toBe('user_disabled');
        await admins.agree((await admins.call('adele', '/v1/accounts/default/unfreeze', {})).body.changeId);
        await treasury.pay('alice', { token, receiver: 'Acme GmbH', amount: '2', wait: 30, accept });
        expect(await moved()).toEqual([[OTHER, 2]]);
      });

      test('one administrator recovers after 72 hours in which gateways ran, unless another one vetoes', async () => {
        const vetoed = (await recover('adele')).body;
        expect((await treasury.ops(0, '/metrics')).text).toMatch(/^quorum_signer_recoveries_waiting\S* 1$/m);
        await pass('restored', 73);
        expect(await reasonOf(reject('alice', vetoed.id))).toBe('administrator_required');
        await reject('boris', vetoed.id, { proof: 'none' });
        const { id, state } = (await recover('adele')).body;
        expect([id === vetoed.id, state]).toEqual([false, 'pending']);
        await pass('restored', 73, false);
        expect((await recover('adele')).body).toMatchObject({ id, state: 'pending' });
        await pass('restored', 71);
        expect((await recover('adele')).body).toMatchObject({ id, state: 'pending' });
        await pass('restored', 2);
        expect((await recover('boris')).body.state).toBe('pending');
        expect(JSON.parse((await signer('adele', 'recover', '-o', 'json')).stdout)).toMatchObject({
          id,
          state: 'applied',
        });
        await expect.poll(observed).toMatchObject({ required: 0, record: { required: 0 } });
        await admins.agree((await resize('adele', 2)).body.id);
      });

      test("after a fresh start, the PIN's holder needs a recovery, which an administrator vetoes without a password", async () => {
        const pin = readFileSync(treasury.hsm.pinFile, 'utf8').trim();
        const init = () => reasonOf(admins.call('officer', '/v1/bootstrap', { pin, password: PASSWORD }));
        await switchTo('fresh', true);
        await unaccepted();
        expect(await init()).toBe('database_not_accepted');
        expect(await reasonOf(recover('officer', { pin: 'a-guess' }))).toBe('wrong_pin');
        const { id } = JSON.parse(
          (await signer('officer', 'recover', '--pin-file', treasury.hsm.pinFile, '-o', 'json')).stdout,
        );
        expect(await reasonOf(reject('shadow', id, { proof: 'none' }))).toBe('administrator_required');
        expect((await reject('boris', id, { proof: 'none' })).body.state).toBe('rejected');
        await recover('officer', { pin });
        await pass('fresh', 73);
        expect((await recover('officer', { pin })).body.state).toBe('applied');
        expect(await init()).toBe(201);
      });
    });
  },
);
