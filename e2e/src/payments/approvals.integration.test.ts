import { readFileSync } from 'node:fs';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { findSplitting } from '@quorum-operator/common/policies/bypasses.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { ISSUER } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { type CallOptions, CHAIN, erc20, Treasury, type User } from './treasury.ts';

const receiver = `0x${'aa'.repeat(20)}`;
const actor = (subject: User) => ({ issuer: ISSUER, subject });

describe.skipIf(!postgresBinaries())(`approvals and freezes on ${CHAIN} (Postgres)`, { timeout: 90_000 }, () => {
  const treasury = new Treasury();
  let tokens: string[];
  let token: string;

  beforeAll(async () => {
    await treasury.start();
    tokens = await treasury.newTokens(17, 1_000n);
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);
  beforeEach(async () => {
    token = tokens.pop()!;
    await declare();
  });

  function declare(rules: object = {}, approval: object | null = {}) {
    const required = approval && { approval: { above: '50', count: 1, roles: ['approver'], ...approval } };
    const methods = ['eth_sendTransaction', 'eth_signTransaction', 'personal_sign'] as const;
    return treasury.declare([
      {
        name: 'payments',
        roles: ['payer'],
        methods: [...methods],
        tokens: [{ address: token, ...required, ...rules }],
      },
    ]);
  }
  const pay = (user: User, amount: number, more: object = {}, options: CallOptions = {}) =>
    treasury.pay(user, { token, receiver, amount: String(amount), ...more }, options);
  const request = async (amount = 100, more = {}, options = {}): Promise<string> => {
    const { body } = await pay('alice', amount, more, options);
    expect(body.state).toBe('awaiting_approval');
    return body.id;
  };
  const act = async (user: User, action: string, id: string, options: CallOptions = {}) =>
    (await treasury.call(user, `/v1/approvals/${id}/${action}`, action === 'approve' ? { wait: 0 } : '', options)).body;
  const view = async (id: string, user: User = 'alice') => (await treasury.call(user, `/v1/approvals/${id}`)).body;
  const setFrozen = (frozen: boolean, user: User = 'adele', options: CallOptions = {}) =>
    treasury.call(user, `/v1/accounts/default/${frozen ? 'freeze' : 'unfreeze'}`, { reason: 'drill' }, options);
  const amounts = async () => (await treasury.transfersOnChain(token)).map(({ amount }) => Number(amount));

  test("the manual's tiers let split payments of two users at two gateways take only the daily limit", async () => {
    token = (await treasury.newTokens(1))[0]!;
    const manual = readFileSync(new URL('../../../docs/policies.md', import.meta.url), 'utf8');
    const { policies } = parse(/### Approval tiers.*?```yaml(.*?)```/s.exec(manual)![1]!.replace(/0x\w+/g, token)).spec;
    expect(findSplitting(policy.array().parse(policies))).toEqual([]);
    await treasury.declare(policies);
    const parts = await Promise.all(
      Array.from({ length: 12 }, (_, at) =>
        pay(at < 6 ? 'alice' : 'bob', 250, {}, { gateway: at % 2, key: `part-${at}` }),
      ),
    );
    const waiting = parts.filter(({ body }) => body.state === 'awaiting_approval');
    expect(waiting).toHaveLength(8);
    const call = { from: treasury.account, to: token, data: erc20.encodeFunctionData('transfer', [receiver, 1]) };
    expect((await treasury.rpc('alice', 'eth_sendTransaction', [call])).error.data.reason).toBe('approval_required');
    expect(await amounts()).toEqual(Array(4).fill(250));
    await act('carol', 'approve', waiting.pop()!.body.id);
    expect(await amounts()).toEqual(Array(5).fill(250));
    for (const { body } of waiting) await act('carol', 'reject', body.id);
  });

  test('waits without a nonce, survives restarts, and signs at the second approval', async () => {
    const policyVersion = await declare({}, { count: 2 });
    expect((await pay('bob', 50)).body.state).toBe('sent');
    const nonce = await treasury.nextNonce();
    const { status, headers, body } = await pay('bob', 51, { reference: 'invoice-1' });
    const { id } = body;
    expect([status, headers.location]).toEqual([202, `/v1/approvals/${id}`]);
    expect((await act('bob', 'approve', id)).reason).toBe('own_request');
    expect((await act('alice', 'approve', id)).reason).toBe('not_approver');
    expect(await view(id, 'alice')).toEqual({ id, state: 'pending', restricted: true });
    expect((await act('carol', 'approve', id, { session: false })).reason).toBe('session_required');
    for (const gateway of [0, 1]) {
      expect((await act('carol', 'approve', id, { gateway })).approval.approvers).toMatchObject([actor('carol')]);
    }
    await treasury.restartGateways();
    expect(await treasury.nextNonce()).toBe(nonce);
    expect((await treasury.call('dave', '/v1/approvals?state=pending')).body.approvals).toMatchObject([{ id }]);
    const signed = await act('dave', 'approve', id, { gateway: 1 });
    expect(signed).toMatchObject({ state: 'sent', approvalId: id, amount: '51' });
    expect((await act('carol', 'approve', id)).hash).toBe(signed.hash);
    expect(await view(id, 'bob')).toMatchObject({ state: 'signed', transactionId: signed.id });
    expect(await amounts()).toEqual([50, 51]);

    const approvers = [actor('carol'), actor('dave')];
    const record = { token, recipient: receiver, amount: '51', reference: 'invoice-1', approvalId: id, approvers };
    const listed = await treasury.call('adele', '/v1/transactions?all=true&approver=dave');
    expect(listed.body.transactions).toMatchObject([{ ...record, user: actor('bob'), policyVersion }]);
    expect((await treasury.call('carol', `/v1/transactions/${signed.id}`)).status).toBe(200);
    const entries = (await treasury.entries(token)).slice(1);
    expect(
      entries.map(({ who, purpose, verdict }) => [
        who.subject,
        'action' in purpose ? purpose.action : purpose.kind,
        verdict.result,
      ]),
    ).toEqual([
      ['bob', 'request', 'allowed'],
      ['bob', 'approve', 'refused'],
      ['alice', 'approve', 'refused'],
      ['carol', 'refused', 'refused'],
      ['carol', 'approve', 'allowed'],
      ['dave', 'approve', 'allowed'],
      ['bob', 'transaction', 'allowed'],
    ]);
    const [session] = await treasury.store.query<{ id: string }>(
      "SELECT s.id FROM sessions s JOIN users u ON u.id = s.user_id WHERE u.subject = 'dave'",
    );
    expect(entries.at(-1)).toMatchObject({ purpose: { payment: record }, verdict: { policyVersion } });
    expect(entries.at(-1)!.verdict.rules).toContain(`session ${session!.id}`);
  });

  test('refuses a transfer that needs approval over JSON-RPC, and names the REST route', async () => {
    const fields = { from: treasury.account, to: token, data: erc20.encodeFunctionData('transfer', [receiver, 51]) };
    for (const method of ['eth_sendTransaction', 'eth_signTransaction']) {
      const { error } = await treasury.rpc('alice', method, [{ ...fields, nonce: '0x0' }]);
      expect(error).toMatchObject({
        message: expect.stringContaining('POST /v1/transfers'),
        data: { reason: 'approval_required' },
      });
    }
    expect((await treasury.entries(token)).map(({ verdict }) => verdict.result)).toEqual(['refused', 'refused']);
  });

  test('stores no request without a session, or that a limit or the balance already refuses', async () => {
    await declare({ maxPerDay: '2000' });
    await pay('alice', 50);
    expect((await pay('alice', 100, {}, { session: false })).body.reason).toBe('session_required');
    expect((await pay('alice', 951)).body.reason).toBe('insufficient_funds');
    await declare({ maxPerDay: '140' });
    expect((await pay('alice', 100)).body.rule).toBe('maxPerDay');
    expect(await treasury.store.query('SELECT 1 FROM approval_requests WHERE token = $1', [token])).toEqual([]);
  });

  test.each([
    ['rejected', (id: string) => act('carol', 'reject', id)],
    ['withdrawn', (id: string) => act('alice', 'withdraw', id)],
    [
      'expired',
      (id: string) => treasury.store.query('UPDATE approval_requests SET expires_at = now() WHERE id = $1', [id]),
    ],
  ])('never signs a request that is %s, and frees its reference', async (state, end) => {
    const reference = `invoice-${state}`;
    const id = await request(100, { reference }, { key: state });
    expect((await pay('bob', 1, { reference })).body).toMatchObject({ reason: 'reference_conflict', approvalId: id });
    expect((await act('carol', 'withdraw', id)).reason).toBe('not_requester');
    await end(id);
    expect(await act('dave', 'approve', id)).toMatchObject({ reason: 'approval_closed', state });
    expect((await pay('alice', 100, { reference }, { key: state })).body.reason).toBe('approval_closed');
    expect((await pay('bob', 1, { reference })).status).toBe(202);
    expect(await amounts()).toEqual([1]);
  });

  test('finds the request for a repeated key, also after the policy has dropped its approval rule', async () => {
    const options = { key: 'repeat' };
    const ids = await Promise.all(
      [0, 1, 0].map((gateway) => request(100, { reference: 'r' }, { ...options, gateway })),
    );
    expect(new Set(ids).size).toBe(1);
    expect((await pay('alice', 1, {}, options)).body.reason).toBe('idempotency_conflict');
    await declare({}, null);
    expect(await request(100, { reference: 'r' }, options)).toBe(ids[0]);
    const { hash } = await act('carol', 'approve', ids[0]!);
    expect((await pay('alice', 100, { reference: 'r' }, options)).body.hash).toBe(hash);
    expect((await act('alice', 'withdraw', ids[0]!)).state).toBe('signed');
    expect(await amounts()).toEqual([100]);
  });

  test('checks policy, limits, freeze and funds again at signing, and signs when approved once more', async () => {
    const id = await request(900);
    await declare({ recipients: [treasury.account] });
    expect((await act('carol', 'approve', id)).rule).toBe('recipients');
    await declare({ maxPerUserAndDay: '910' });
    await pay('alice', 20);
    expect((await act('carol', 'approve', id)).rule).toBe('maxPerUserAndDay');
    await declare({}, { count: 2 });
    expect((await act('carol', 'approve', id)).approval.required.count).toBe(2);
    await setFrozen(true);
    expect((await act('dave', 'approve', id)).reason).toBe('account_frozen');
    await setFrozen(false);
    const second = await request(90);
    expect((await act('dave', 'approve', id)).state).toBe('sent');
    await act('carol', 'approve', second);
    expect((await act('dave', 'approve', second)).reason).toBe('insufficient_funds');
    expect(await amounts()).toEqual([20, 900]);
  });

  test('signs nothing for a disabled requester, and does not count a disabled approver', async () => {
    await declare({}, { count: 2 });
    const id = await request();
    await act('carol', 'approve', id);
    await treasury.setEnabled('carol', false);
    expect((await act('dave', 'approve', id)).approval.approvers).toMatchObject([actor('dave')]);
    await treasury.setEnabled('alice', false);
    expect((await act('bob', 'approve', id)).reason).toBe('requester_disabled');
    await treasury.setEnabled('alice', true);
    await treasury.setEnabled('carol', true);
    expect(await amounts()).toEqual([]);
  });

  test('stops every kind of signature at the other gateway as soon as a freeze returns', async () => {
    const fields = { from: treasury.account, to: token, data: erc20.encodeFunctionData('transfer', [receiver, 1]) };
    const options = { gateway: 1 };
    const attempts = async () => {
      const calls = [
        treasury.rpc('alice', 'personal_sign', ['0x01', treasury.account], options),
        treasury.rpc('alice', 'eth_signTransaction', [{ ...fields, nonce: '0x999' }], options),
        treasury.rpc('alice', 'eth_sendTransaction', [fields], options),
        ...[1, 100].map(async (amount) => ({
          error: { data: (await pay('alice', amount, { reference: crypto.randomUUID() }, options)).body },
        })),
      ];
      return (await Promise.all(calls)).map(({ error }) => error?.data.reason);
    };
    const earlier = await pay('alice', 2, {}, { key: 'before-freeze' });
    expect((await setFrozen(true, 'alice')).status).toBe(403);
    expect(await attempts()).toEqual(Array(5).fill(undefined));
    const { body } = await setFrozen(true, 'adele', { session: false });
    expect(await attempts()).toEqual(Array(5).fill('account_frozen'));
    expect(body.frozen).toMatchObject({ by: actor('adele'), reason: 'drill' });
    const { held: _, beyondRecall: __, ...frozen } = body.frozen;
    expect((await setFrozen(true)).body.frozen).toEqual({ ...body.frozen, beyondRecall: expect.anything() });
    expect((await pay('alice', 2, {}, { key: 'before-freeze', ...options })).body.hash).toBe(earlier.body.hash);
    expect((await pay('alice', 2, { dryRun: true })).body.reason).toBe('account_frozen');
    expect((await treasury.call('alice', '/v1/accounts')).body.accounts).toEqual([{ ...body, frozen }]);
    expect(await amounts()).toEqual([2, 1, 1]);
    await until(async () => (await treasury.status(1)).controls?.frozen?.[0]?.since === body.frozen.since);
    expect((await treasury.ops(1, '/metrics')).text).toContain(`account_frozen{account="${treasury.account}"} 1`);
    expect((await setFrozen(false, 'adele', { session: false })).body.reason).toBe('session_required');
    await setFrozen(false);
    expect(await attempts()).toEqual(Array(5).fill(undefined));
  });
});
