import { sql as removedUsers } from '@quorum-operator/signer-sidecar/adapters/store/migrations/0027-removed-users.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { type CallOptions, CHAIN, Treasury, type User } from './treasury.ts';

const receiver = `0x${'aa'.repeat(20)}`;
const BOARD = { roles: ['board'] };
const ACCOUNTANT = { subject: 'accountant', scopes: 'signer:payments:read', roles: [] };
const POLL = { timeout: 60_000, interval: 200 };

const ruleOf = (approval: object, limits: object = {}) => ({
  approval: { above: '50', count: 2, roles: ['approver'], ...approval },
  ...limits,
});

describe.skipIf(!postgresBinaries())(`access to payments on ${CHAIN} (Postgres)`, { timeout: 90_000 }, () => {
  const treasury = new Treasury();
  /** Each token has its own rule, so that few tests have to wait for a policy change. */
  const rules = new Map<string, ReturnType<typeof ruleOf>>();
  let tokens: Record<'twoVotes' | 'oneVote' | 'listed' | 'limited' | 'allows' | 'refuses', string>;
  let token: string;

  beforeAll(async () => {
    await treasury.start();
    const names = ['twoVotes', 'oneVote', 'listed', 'limited', 'allows', 'refuses'];
    const addresses = await treasury.newTokens(names.length, 1_000n);
    tokens = Object.fromEntries(names.map((name, at) => [name, addresses[at]!])) as typeof tokens;
    for (const address of addresses) rules.set(address, ruleOf({}));
    for (const address of [tokens.oneVote, tokens.listed]) rules.set(address, ruleOf({ count: 1 }));
    await declare(tokens.limited, { count: 1 }, { maxPerDay: '910' });
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);
  beforeEach(() => {
    token = tokens.twoVotes;
  });

  function declare(changed: string, approval: object, limits: object = {}) {
    rules.set(changed, ruleOf(approval, limits));
    return treasury.declare([
      { name: 'payments', roles: ['payer'], tokens: [...rules].map(([address, rule]) => ({ address, ...rule })) },
      { name: 'calls', users: [{ subject: 'adele' }] },
      { name: 'approved', roles: ['caller'], selectors: ['decimals()'], callApproval: { roles: ['approver'] } },
    ]);
  }
  const get = async (user: User, path: string, options?: CallOptions) =>
    (await treasury.call(user, `/v1/${path}`, undefined, options)).body;
  const pay = async (user: User, amount: number, more: object = {}) =>
    (await treasury.pay(user, { token, receiver, amount: String(amount), ...more }, { key: crypto.randomUUID() })).body;
  const request = async (amount = 61): Promise<string> => (await pay('alice', amount)).approval.id;
  const act = async (user: User, action: string, id: string, options?: CallOptions) =>
    (await treasury.call(user, `/v1/approvals/${id}/${action}`, action === 'approve' ? { wait: 0 } : '', options)).body;
  const listed = async (user: User, id: string, options?: CallOptions) =>
    (await get(user, 'approvals', options)).approvals.find((approval: { id: string }) => approval.id === id);
  const approvers = async (path: string): Promise<string[]> =>
    (await get('alice', path)).approvers.map(({ subject }: { subject: string }) => subject);

  test('reports the same waiting and expired requests at both gateways', async () => {
    const [, late, expired, rejected, signed] = await Promise.all(Array.from({ length: 5 }, () => request()));
    await act('carol', 'reject', rejected!);
    for (const user of ['carol', 'dave'] as const) await act(user, 'approve', signed!);
    await treasury.store.query("UPDATE approval_requests SET created_at = now() - interval '48 hours' WHERE id = $1", [
      late,
    ]);
    const ended = [expired, rejected, signed];
    await treasury.store.query('UPDATE approval_requests SET expires_at = now() WHERE id = ANY($1::uuid[])', [ended]);
    for (const gateway of [0, 1]) {
      const read = async () => {
        const series = (await treasury.ops(gateway, '/metrics')).text.matchAll(
          /^quorum_signer_(\w*approval\w*)\S+ (\d+)/gm,
        );
        return Object.fromEntries([...series].map(([, name, value]) => [name, Number(value)]));
      };
      await expect.poll(read, POLL).toEqual({
        approvals_pending: 2,
        approvals_expiring: 1,
        approvals_recently_expired: 1,
        oldest_pending_approval_seconds: expect.closeTo(48 * 3_600, -3),
      });
    }
  });

  test.each([
    [
      'is disabled and enabled',
      () => treasury.setEnabled('carol', false).then(() => treasury.setEnabled('carol', true)),
    ],
    ['gets a new password', () => treasury.enrolAgain('carol')],
    ['is deleted and created again', () => treasury.deleteUser('carol').then(() => treasury.enrolAgain('carol'))],
  ])('revokes the pending votes of a user who %s, and keeps the signed ones', async (_, change) => {
    const ids = await Promise.all([request(), request(), request(), request()]);
    const [paid, pending, rejected, repeated] = ids;
    for (const id of ids) await act('carol', 'approve', id);
    await act('dave', 'approve', paid);
    await change();
    expect((await act('dave', 'approve', pending)).state).toBe('awaiting_approval');
    const { id } = await act('bob', 'approve', pending);
    expect(await approvers(`transactions/${id}`)).toEqual(['dave', 'bob']);
    expect(await approvers(`approvals/${pending}`)).toEqual(['dave', 'bob']);
    expect(await approvers(`approvals/${paid}`)).toEqual(['carol', 'dave']);
    expect((await act('dave', 'reject', rejected)).approvers).toEqual([]);
    await act('carol', 'approve', repeated);
    expect(await approvers(`approvals/${repeated}`)).toEqual(['carol']);
  });

  test('takes no vote with a revoked session that the gateway still has in its cache', async () => {
    const [first, second] = [await request(), await request()];
    await act('carol', 'approve', first);
    await treasury.store.query("DELETE FROM sessions s USING users u WHERE u.id = s.user_id AND u.subject = 'carol'");
    expect((await act('carol', 'approve', second)).reason).toBe('session_invalid');
    await treasury.setEnabled('carol', true);
    expect(await approvers(`approvals/${first}`)).toEqual(['carol']);
  });

  test('revokes at the upgrade the votes of users who have changed since they voted', async () => {
    const [changed, unchanged] = [await request(), await request()];
    await act('carol', 'approve', changed);
    await act('dave', 'approve', unchanged);
    // Lock the tables in the order of the gateways' background queries. Any other order can deadlock.
    await treasury.store.query(`DO $upgrade$ BEGIN
      LOCK deleted_users, users, wrapped_keys;
      DROP FUNCTION revoke_votes, track_deleted_users CASCADE;
      DROP TABLE deleted_users;
      UPDATE users SET changed_at = now() WHERE subject = 'carol';
      ${removedUsers} END $upgrade$`);
    expect(await approvers(`approvals/${changed}`)).toEqual([]);
    expect(await approvers(`approvals/${unchanged}`)).toEqual(['dave']);
  });

  test('refuses a deleted user at the other gateway at once, and an approver who never enrolled', async () => {
    const { id } = await pay('bob', 100);
    await treasury.deleteUser('bob');
    for (const [subject, reason] of Object.entries({ bob: 'user_deleted', stranger: 'user_not_enrolled' })) {
      const options = { gateway: 1, subject };
      const replies = await Promise.all([
        ...['approvals', `approvals/${id}`].map((path) => get('bob', path, options)),
        ...['approve', 'reject', 'withdraw'].map((action) => act('bob', action, id, options)),
      ]);
      expect(replies.map((reply) => reply.reason)).toEqual(Array(5).fill(reason));
    }
    expect((await pay('bob', 1)).reason).toBe('session_invalid');
    // The policy's refusal would describe the policy.
    expect((await pay('bob', 1, { token: undefined })).reason).toBe('user_deleted');
    const { error } = await treasury.rpc('bob', 'eth_sendTransaction', [{ from: treasury.account, to: receiver }]);
    expect(error.data.reason).toBe('user_deleted');
    await treasury.enrolAgain('bob');
    expect(await listed('carol', id)).toMatchObject({ state: 'pending', blocked: { reason: 'requester_disabled' } });
  });

  test.each([
    ['allows', {}],
    ['refuses', { maxPerTransaction: '60' }],
  ] as const)('passes requests to the new approvers of a policy that %s the transfer', async (name, limits) => {
    token = tokens[name];
    const [id, withdrawn] = [await request(), await request()];
    await act('carol', 'approve', id);
    await act('alice', 'withdraw', withdrawn);
    await declare(token, { count: 3, ...BOARD }, limits);
    const current = { required: { count: 3, ...BOARD }, approvers: [] };
    expect(await listed('dave', id, BOARD)).toMatchObject(current);
    expect(await listed('alice', id)).toMatchObject(current);
    expect((await listed('dave', withdrawn, BOARD)).required.count).toBe(2);
    for (const each of [id, withdrawn]) {
      expect(await listed('carol', each)).toBeUndefined();
      expect((await get('carol', `approvals/${each}`)).reason).toBe('not_found');
      expect((await act('carol', 'reject', each)).reason).toBe('not_approver');
    }
    expect(await act('dave', 'reject', id, BOARD)).toMatchObject({ state: 'rejected', ...current });
  });

  test('shows the limit, freeze or lack of funds that blocks an approved request, until it is gone', async () => {
    token = tokens.limited;
    const [id, second] = [await request(900), await request(90)];
    await pay('alice', 20);
    const refusal = await act('carol', 'approve', id);
    const { blocked, nextStep } = await listed('alice', id);
    expect(blocked).toMatchObject({ reason: 'policy_refused', policy: 'payments', rule: 'maxPerDay' });
    expect(refusal.action).toContain(nextStep);
    await declare(token, { count: 1 });
    await treasury.call('adele', '/v1/accounts/default/freeze', {});
    expect((await listed('carol', id)).blocked.reason).toBe('account_frozen');
    await treasury.call('adele', '/v1/accounts/default/unfreeze', {});
    const ready = await listed('carol', id);
    expect([ready.blocked, ready.nextStep]).toEqual([undefined, expect.stringContaining('again')]);
    expect((await act('carol', 'approve', id)).approvalId).toBe(id);
    expect(await listed('carol', id)).not.toHaveProperty('nextStep');
    expect((await get('carol', `approvals/${second}`)).blocked.reason).toBe('insufficient_funds');
    await act('carol', 'approve', second);
    expect((await listed('carol', second)).blocked.reason).toBe('insufficient_funds');
  });

  test('shows only the state of what a reference conflict names, and only to users who may pay', async () => {
    token = tokens.oneVote;
    const more = { reference: 'invoice-1' };
    const approvalId = (await pay('bob', 100, more)).id;
    expect(await pay('alice', 1, more)).toMatchObject({ status: 409, approvalId, holder: { state: 'pending' } });
    const { id, hash } = await act('carol', 'approve', approvalId);
    const signed = { id: approvalId, state: 'signed', transactionId: id, restricted: true };
    expect(await get('alice', `approvals/${approvalId}`)).toEqual(signed);
    const holder = { state: 'mined', outcome: 'moved' };
    await expect.poll(() => get('alice', `transactions/${id}`), POLL).toEqual({ id, ...holder, restricted: true });
    expect(await pay('alice', 1, more)).toMatchObject({ transactionId: id, holder });
    const hidden = await Promise.all([
      get('alice', `transactions/${hash}`),
      get('alice', `transactions/${(await pay('bob', 1)).id}`),
      get('alice', `transactions/${id}`, { scopes: 'rpc://eth_getTransactionByHash' }),
      get('alice', `transactions/${id}`, { roles: [] }),
      get('alice', `approvals/${approvalId}`, { roles: [] }),
    ]);
    expect(hidden.map(({ status }) => status)).toEqual(Array(5).fill(404));
  });

  test('lists a payment for its approver and an accountant, but no other transaction', async () => {
    token = tokens.listed;
    const approvalId = await request();
    const { id } = await act('carol', 'approve', approvalId);
    const path = `transactions?token=${token}`;
    expect((await get('carol', `${path}&approver=carol`)).transactions).toMatchObject([{ id }]);
    expect((await get('alice', `${path}&approver=carol`)).transactions).toMatchObject([{ id }]);
    expect((await get('dave', `${path}&approver=carol`)).transactions).toEqual([]);
    const call = await treasury.rpc('adele', 'eth_sendTransaction', [
      { from: treasury.account, to: receiver, data: '0x01' },
    ]);
    expect(call).toHaveProperty('result');
    for (const query of ['limit=1', 'limit=1&all=true&payments=false']) {
      expect((await get('dave', `transactions?${query}`, ACCOUNTANT)).transactions).toMatchObject([{ id }]);
    }
    expect((await get('dave', `transactions/${id}`, ACCOUNTANT)).amount).toBe('61');
    expect((await get('dave', `transactions/${call.result}`, ACCOUNTANT)).status).toBe(404);
    expect((await listed('dave', approvalId, ACCOUNTANT)).state).toBe('signed');
    const scopes = 'rpc://*_* audit:read ledger:read payments:read signer:*';
    expect((await get('dave', `${path}&all=true`, { scopes })).status).toBe(403);
  });

  test.each(['payment', 'call'])(
    'shows the transaction of a %s to exactly those who may read its request',
    async (kind) => {
      token = tokens.oneVote;
      const call = { to: token, signature: 'decimals()' };
      const made =
        kind === 'call'
          ? (await treasury.call('alice', '/v1/calls', call, { roles: ['caller'] })).body
          : await pay('alice', 61);
      expect(made).toMatchObject({ state: 'awaiting_approval' });
      const approvalId = made.id;
      const callHash = (await get('carol', `approvals/${approvalId}`)).call?.hash;
      const { id } = (await treasury.call('carol', `/v1/approvals/${approvalId}/approve`, { callHash, wait: 0 })).body;
      const readers: CallOptions[] = [{}, ACCOUNTANT];
      for (const options of readers)
        expect(await get('dave', `transactions/${id}`, options)).toMatchObject({
          id,
          approvalId,
          from: treasury.account,
        });
      for (const options of [{ roles: [] }, BOARD, { subject: 'stranger' }]) {
        expect((await get('dave', `approvals/${approvalId}`, options)).id).toBeUndefined();
        expect((await get('dave', `transactions/${id}`, options)).status).toBe(404);
      }
    },
  );

  test('shows an approver who did not vote only the state of a payment whose request loses its terms', async () => {
    token = tokens.oneVote;
    const { id, approvalId } = await act('carol', 'approve', await request(62));
    // Stands in for a private request that was made before recording was turned on.
    await treasury.store.query("UPDATE approval_requests SET terms = 'temporary' WHERE id = $1", [approvalId]);
    const shown = await get('dave', `transactions/${id}`);
    expect([shown.restricted, shown.amount, shown.recipient]).toEqual([true, undefined, undefined]);
  });

  test("finds an approver's request behind more than a page of hidden ones", async () => {
    const id = await request();
    await treasury.store.query(
      `INSERT INTO approval_requests (id, address, kind, token, recipient, amount, issuer, subject, roles, policy, required_count, required_roles, expires_at)
       SELECT gen_random_uuid(), address, kind, recipient, recipient, 1, issuer, subject, roles, 'other', 1, '{board}', now()
       FROM approval_requests, generate_series(1, 250) WHERE id = $1`,
      [id],
    );
    expect(await get('carol', 'approvals?limit=1')).toMatchObject({ approvals: [{ id }], next: id });
  });
});
