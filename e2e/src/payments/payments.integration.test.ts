import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { verifyAudit } from '@quorum-operator/common/formats/audit/verify.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { CHAIN_ID, ISSUER, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { CHAIN, erc20, Treasury, type User } from './treasury.ts';

const receiver = `0x${'aa'.repeat(20)}`;
const unlisted = `0x${'bb'.repeat(20)}`;

describe.skipIf(!postgresBinaries())(`token payments on ${CHAIN} (Postgres)`, { timeout: 90_000 }, () => {
  const treasury = new Treasury();
  let tokens: string[];
  let token: string;

  beforeAll(async () => {
    await treasury.start();
    tokens = await treasury.newTokens(12);
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);
  beforeEach(() => {
    token = tokens.pop()!;
  });

  const declare = (rules: object, more: object = {}) =>
    treasury.declare([{ name: 'payments', roles: ['payer'], tokens: [{ address: token, ...rules }], ...more }]);
  const pay = (user: User, amount: number, more: object = {}, options = {}) =>
    treasury.pay(user, { token, receiver, amount: String(amount), ...more }, options);
  const call = (amount: number, to = receiver) => ({
    from: treasury.account,
    to: token,
    data: erc20.encodeFunctionData('transfer', [to, amount]),
  });
  const total = async () => (await treasury.transfersOnChain(token)).reduce((sum, { amount }) => sum + amount, 0n);

  test('signs nothing for an account that no policy names under policyDefault Deny', async () => {
    await treasury.declare([], { policyDefault: 'Deny' });
    expect((await pay('alice', 1)).body).toMatchObject({ status: 403, rule: 'policyDefault' });
    const { error } = await treasury.rpc('alice', 'personal_sign', ['0x01', treasury.account]);
    expect(error.data.rule).toBe('policyDefault');
    await treasury.declare([]);
    expect((await pay('alice', 1)).status).toBe(202);
  });

  test('counts REST, JSON-RPC, batches, WebSockets and eth_signTransaction against one daily limit', async () => {
    const methods = ['eth_sendTransaction', 'eth_signTransaction'];
    await declare({ recipients: [receiver], maxPerTransaction: '50', maxPerDay: '65' }, { methods });
    const socket = new WebSocket(`wss://localhost:${treasury.port(1)}`, {
      ca: treasury.pki.organization.certificatePem,
      headers: await treasury.headers('bob'),
    });
    await once(socket, 'open');
    const nonce = '0x999';
    const paths: Record<string, (fields: object) => Promise<{ result?: string; error?: { data: { rule: string } } }>> =
      {
        single: (fields) => treasury.rpc('alice', 'eth_sendTransaction', [fields]),
        batch: async (fields) =>
          (await treasury.call('bob', '/', [rpc('eth_chainId'), rpc('eth_sendTransaction', [fields], 2)])).body[1],
        socket: async (fields) => {
          socket.send(JSON.stringify(rpc('eth_sendTransaction', [fields])));
          return JSON.parse(String((await once(socket, 'message'))[0]));
        },
        offline: (fields) => treasury.rpc('alice', 'eth_signTransaction', [{ ...fields, nonce }], { gateway: 1 }),
        explicitNonce: async (fields) =>
          treasury.rpc('bob', 'eth_sendTransaction', [
            { ...fields, nonce: `0x${(await treasury.nextNonce()).toString(16)}` },
          ]),
      };
    for (const [name, send] of Object.entries(paths)) {
      expect((await send(call(1, unlisted))).error?.data.rule, name).toBe('recipients');
      expect((await send(call(51))).error?.data.rule, name).toBe('maxPerTransaction');
      expect((await send(call(10))).result, name).toMatch(/^0x/);
    }
    expect((await pay('alice', 10, { reference: 'by-rest' })).status).toBe(202);
    for (const [name, send] of Object.entries(paths)) {
      expect((await send(call(6))).error?.data.rule, name).toBe('maxPerDay');
    }
    expect((await pay('bob', 6, {}, { gateway: 1 })).body).toMatchObject({ status: 403, rule: 'maxPerDay' });
    expect((await pay('bob', 5, {}, { gateway: 1 })).status).toBe(202);
    socket.close();
    expect(await total()).toBe(55n);
  });

  test('refuses approve and an EIP-2612 permit, and signs the listed typed data', async () => {
    await declare({}, { methods: ['eth_sendTransaction', 'eth_signTypedData_v4'], primaryTypes: ['Order'] });
    const data = erc20.encodeFunctionData('approve', [unlisted, 2n ** 256n - 1n]);
    expect((await treasury.rpc('alice', 'eth_sendTransaction', [{ ...call(1), data }])).error.data.rule).toBe('tokens');
    const sign = (primaryType: string, verifyingContract: string) =>
      treasury.rpc('alice', 'eth_signTypedData_v4', [
        treasury.account,
        {
          types: { [primaryType]: [{ name: 'value', type: 'uint256' }] },
          primaryType,
          domain: { chainId: CHAIN_ID, verifyingContract },
          message: { value: 1 },
        },
      ]);
    expect((await sign('Permit', token)).error.data.rule).toBe('tokens');
    expect((await sign('PermitSingle', unlisted)).error.data.rule).toBe('primaryTypes');
    expect((await sign('Order', unlisted)).result).toMatch(/^0x/);
  });

  test('pays a reference once when two users send it at both gateways', async () => {
    await declare({});
    const attempts = (['alice', 'bob'] as const).flatMap((user) =>
      [0, 1, 0, 1].map((gateway, at) =>
        pay(user, 7, { reference: at === 2 ? ' Rechnung-A\u0308 ' : 'Rechnung-Ä' }, { gateway, key: `once-${at}` }),
      ),
    );
    const replies = await Promise.all(attempts);
    const paid = replies.filter(({ status }) => status === 202);
    expect(paid).toHaveLength(1);
    for (const { body } of replies.filter((reply) => reply !== paid[0])) {
      expect(body).toMatchObject({ status: 409, reason: 'reference_conflict', transactionId: paid[0]!.body.id });
    }
    expect(await total()).toBe(7n);
  });

  test('repeats a transfer with its key and reference, and refuses the key with another reference', async () => {
    await declare({ maxPerDay: '7' });
    const send = (reference: string, gateway = 0) => pay('alice', 7, { reference }, { key: 'repeat', gateway });
    const replies = await Promise.all([send('invoice-1'), send('invoice-1', 1), send('invoice-1')]);
    expect(new Set(replies.map(({ body }) => body.hash))).toEqual(new Set([expect.stringMatching(/^0x/)]));
    expect((await send('invoice-2')).body.reason).toBe('idempotency_conflict');
    expect((await pay('alice', 1, { reference: 'in\u200bvoice-1' })).body.reason).toBe('invalid_params');
  });

  test('frees the reference of a transfer that moved nothing', async () => {
    await declare({});
    const setMode = (mode: number) => treasury.sendFromOutside(token, erc20.encodeFunctionData('setMode', [mode]));
    const send = () => pay('alice', 7, { reference: 'invoice-3', wait: 60 });
    await setMode(tokenModes.movesNothing);
    expect((await send()).body.reason).toBe('not_moved');
    await setMode(tokenModes.normal);
    expect((await send()).body).toMatchObject({ state: 'mined', reference: 'invoice-3' });
    expect((await send()).body.reason).toBe('reference_conflict');
  });

  test('reports the verdict and the remaining limits in a dry run, and changes nothing', async () => {
    const approval = { above: '30', count: 2, roles: ['approver'] };
    const limits = { maxPerTransaction: '50', maxPerDay: '100', maxPerUserAndDay: '60' };
    const policyVersion = await declare({ ...limits, recipients: [receiver], approval });
    await pay('alice', 25, { reference: 'invoice-4' });
    await pay('bob', 10);
    const before = [await treasury.nextNonce(), await treasury.entries(token)];
    const dry = async (amount: number, more = {}) =>
      (await pay('alice', amount, { dryRun: true, ...more }, { session: false, gateway: 1 })).body;
    const remaining = [
      { policy: 'payments', token, rule: 'maxPerTransaction', limit: '50', remaining: '50' },
      { policy: 'payments', token, rule: 'maxPerDay', limit: '100', remaining: '65' },
      { policy: 'payments', token, rule: 'maxPerUserAndDay', limit: '60', remaining: '35' },
    ];
    const common = { dryRun: true, policy: 'payments', policyVersion, limits: remaining };
    expect(await dry(30)).toMatchObject({ ...common, verdict: 'allowed' });
    expect(await dry(35)).toMatchObject({ ...common, verdict: 'needs_approval', approval: { count: 2 } });
    expect(await dry(36)).toMatchObject({ ...common, verdict: 'refused', rule: 'maxPerUserAndDay' });
    expect(await dry(51)).toMatchObject({ ...common, verdict: 'refused', rule: 'maxPerTransaction' });
    expect(await dry(1, { receiver: unlisted })).toMatchObject({ verdict: 'refused', rule: 'recipients' });
    expect(await dry(1, { reference: 'invoice-4' })).toMatchObject({
      verdict: 'refused',
      reason: 'reference_conflict',
    });
    expect([await treasury.nextNonce(), await treasury.entries(token)]).toEqual(before);
    expect((await treasury.call('alice', '/v1/approvals')).body.approvals).toEqual([]);
  });

  test('refuses a dry run by a disabled user', async () => {
    await treasury.setEnabled('dave', false);
    expect((await pay('dave', 1, { dryRun: true }, { session: false })).body.reason).toBe('user_disabled');
  });

  test('names user, token, recipient, amount, reference and policy version in the audit log and the history', async () => {
    const first = await declare({ maxPerTransaction: '20' });
    await pay('alice', 11, { reference: 'invoice-5' });
    await pay('alice', 21, { reference: 'invoice-6' });
    const second = await declare({});
    await treasury.rpc('bob', 'eth_sendTransaction', [call(30, unlisted)]);
    const payment = { token, recipient: receiver };
    expect(await treasury.entries(token)).toMatchObject([
      {
        who: { subject: 'alice' },
        purpose: { kind: 'transaction', payment: { ...payment, amount: '11', reference: 'invoice-5' } },
        verdict: { result: 'allowed', policyVersion: first },
      },
      {
        purpose: { kind: 'refused', payment: { ...payment, amount: '21', reference: 'invoice-6' } },
        verdict: { result: 'refused', policyVersion: first },
      },
      { who: { subject: 'bob' }, purpose: { payment: { recipient: unlisted } }, verdict: { policyVersion: second } },
    ]);
    const list = async (query: string, user: User = 'adele') =>
      (await treasury.call(user, `/v1/transactions?all=true&token=${token}&${query}`)).body;
    const amounts = async (query: string) => (await list(query)).transactions.map(({ amount }: never) => amount);
    expect((await list('reference=invoice-5')).transactions).toMatchObject([
      { ...payment, user: { issuer: ISSUER, subject: 'alice' }, amount: '11', policyVersion: first },
    ]);
    for (const [query, expected] of Object.entries({
      'payments=true&account=default': ['30', '11'],
      'user=bob': ['30'],
      [`recipient=0x${'AA'.repeat(20)}`]: ['11'],
      'amount=30': ['30'],
      'minAmount=9&maxAmount=29': ['11'],
      [`policyVersion=${second}`]: ['30'],
      'since=2020-01-01T00:00:00%2B02:00': ['30', '11'],
      'until=2020-01-01T00:00:00Z': [],
      "reference=' OR 1=1 --": [],
    })) {
      expect(await amounts(query.replaceAll(' ', '%20')), query).toEqual(expected);
    }
    expect((await list('', 'alice')).reason).toBe('administrator_required');
    const { document } = (await treasury.call('adele', `/v1/policies/${first}`)).body;
    expect(createHash('sha256').update(document).digest('hex')).toBe(first);
  });

  test('stores a policy version that was replaced before any request used it', async () => {
    const brief = await declare({ maxPerDay: '1' });
    await declare({});
    await until(async () => (await treasury.call('adele', `/v1/policies/${brief}`)).status === 200);
  });

  test('exports an audit log that verifies, only with the scope audit:read', async () => {
    const { status, headers, text } = await treasury.call('adele', '/v1/audit?tail=true');
    expect([status, headers['content-type']]).toEqual([200, 'application/x-ndjson']);
    const publicKey = treasury.hsm.record.keys[0]!.publicKey;
    expect(await verifyAudit(text.trimEnd().split('\n'), { publicKey })).toMatchObject({ ok: true });
    expect(text).toContain('"reference":"invoice-5"');
    expect((await treasury.call('adele', '/v1/audit?after=9999')).body).toMatchObject({ status: 404 });
    expect((await treasury.call('alice', '/v1/audit')).body.reason).toBe('missing_scope');
  });
});
