/** Private transfers through a gateway with the embedded database. Tessera is the stand-in. */
import { rmSync, writeFileSync } from 'node:fs';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { type PolicySettings, policiesDocument, policiesHash } from '@quorum-operator/common/policies/document.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { referenceIn } from '@quorum-operator/signer-sidecar/adapters/geth/erc20.ts';
import { marketTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/market.ts';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { post, rpc, testSigner } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { noonZone } from '@quorum-operator/signer-sidecar/test/gateway/noon-zone.ts';
import { hashMessage, hexlify } from 'ethers';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { PrivateOrganization } from '../signer/private-organization.ts';
import { erc20 } from './treasury.ts';

const binary = process.env.GOQUORUM_BIN;
const receiver = `0x${'cd'.repeat(20)}`;

describe(`private payments on ${binary ? 'GoQuorum' : 'the stand-in'}`, { timeout: 120_000 }, () => {
  let organization: PrivateOrganization;
  let from: string;
  let token: string;

  async function call(user: string, path: string, body?: object, headers = {}) {
    const scopes = 'rpc://eth_* signer:admin audit:read';
    const send = {
      path,
      headers,
      method: body ? 'POST' : 'GET',
      token: await organization.issuer.token(user, scopes, { roles: [user] }),
    };
    return (await post(organization.ports.member, organization.pki, body ?? '', send)).body;
  }
  const pay = (amount: string, more = {}) =>
    call('payer', '/v1/transfers', { token, receiver, amount, privateFor: [], wait: 60, ...more });
  const sendByRpc = (amount: number) => {
    const data = erc20.encodeFunctionData('transfer', [receiver, amount]);
    return call('payer', '/', rpc('eth_sendTransaction', [{ from, to: token, data, privateFor: [] }]));
  };

  async function declare(rules: object, settings?: PolicySettings, more: object = {}) {
    const tokens = [{ address: token, ...rules }];
    const list = [
      policy.parse({ name: 'p', everyone: true, privateTransactions: true, tokens, timeZone: noonZone(), ...more }),
    ];
    const payeesFile = organization.pki.file('payees.json');
    if (settings?.payees) writeFileSync(payeesFile, JSON.stringify(settings.payees));
    else rmSync(payeesFile, { force: true });
    writeFileSync(organization.pki.file('policies.json'), policiesDocument(list, settings));
    await until(
      async () => (await call('payer', `/v1/policies/${policiesHash(list, settings)}`)).version !== undefined,
    );
  }

  /** Leaves out changes of the configuration, which name payees whether or not they are paid. */
  async function storedText(): Promise<string> {
    const tables = [
      "audit WHERE entry::jsonb #>> '{purpose,kind}' <> 'configuration'",
      'transactions',
      'payments',
      'approvals',
      'transaction_amounts',
      'policy_spending',
      "events WHERE type <> 'configuration.changed'",
      "event_outbox WHERE type <> 'configuration.changed'",
      'statement_entries',
    ];
    return JSON.stringify(await Promise.all(tables.map((table) => organization.store.query(`SELECT * FROM ${table}`))));
  }

  beforeAll(async () => {
    organization = await PrivateOrganization.start(binary);
    from = organization.hsm.account.address;
    const policiesFile = organization.pki.file('policies.json');
    writeFileSync(policiesFile, policiesDocument([]));
    organization.listNodes(['member']);
    await organization.startGateway('member', { signer: testSigner(organization.hsm.account, { policiesFile }) });
    const deploy = rpc('eth_sendTransaction', [
      { from, data: oddTokenCreation('standard', from, 10n ** 15n), privateFor: [] },
    ]);
    let hash: string | undefined;
    await until(async () => {
      hash ??= (await call('payer', '/', deploy)).result;
      token = hash && (await call('payer', '/', rpc('eth_getTransactionReceipt', [hash]))).result?.contractAddress;
      return Boolean(token);
    });
  }, 240_000);
  afterAll(() => organization?.remove(), 60_000);

  test('stores no private amount or recipient without a limit, and still pays a reference once', async () => {
    await declare({});
    expect((await call('payer', `/v1/statement?token=${token}`)).reason).toBe('token_not_followed');
    const { id, state } = await pay('987654321987', { reference: 'invoice-1' });
    expect(state).toBe('mined');
    expect((await sendByRpc(987654321987)).result).toMatch(/^0x/);
    expect((await pay('987654321987', { reference: 'invoice-1' })).reason).toBe('reference_conflict');
    expect(await call('payer', `/v1/transactions/${id}`)).toMatchObject({
      token,
      reference: 'invoice-1',
    });
    expect(await storedText()).not.toMatch(
      new RegExp(`987654321987|654.321987|${(987654321987).toString(16)}|${receiver.slice(2)}`),
    );
  });

  test("compares a file's row with a private payment whose terms are not recorded", async () => {
    const send = (amount: string) =>
      call('payer', '/v1/payment-files', {
        token,
        rows: [{ recipient: receiver, amount, reference: 'row-1' }],
        privateFor: [],
        wait: 60,
      });
    const { rows } = await send('2');
    expect(rows).toMatchObject([{ state: 'paid' }]);
    expect((await send('2')).rows).toEqual(rows);
    expect((await send('3')).errors).toMatchObject([{ line: 1, reason: 'reference_conflict' }]);
    expect((await pay('2000000', { reference: 'ROW 01', dryRun: true })).doubts).toMatchObject([
      { reason: 'similar_reference' },
    ]);
    expect(await storedText()).not.toContain(receiver.slice(2));
  });

  test('repeats a payment to a changed payee without having stored its name or address', async () => {
    const body = { token, receiver: 'Acme', amount: '5', privateFor: [], wait: 60 };
    const send = () => call('payer', '/v1/transfers', body, { 'idempotency-key': 'named' });
    await declare({}, { payees: [{ name: 'Acme', address: receiver }] });
    const { id } = await send();
    await declare({}, { payees: [{ name: 'Acme', address: `0x${'ef'.repeat(20)}` }] });
    expect(await send()).toMatchObject({ id, receiver, state: 'mined' });
    expect(await storedText()).not.toMatch(new RegExp(`Acme|${receiver.slice(2)}`));
  });

  test("doubts a repeat after its payee's address changed, or its reference became a date", async () => {
    const [before, after] = ['a1', 'a2'].map((byte) => `0x${byte.repeat(20)}`) as [string, string];
    const send = (amount: string, reference?: string) =>
      pay(amount, { receiver: 'Globex', reference, accept: ['payee_changed'] });
    await declare({}, { payees: [{ name: 'Globex', address: before }] });
    const [{ id }] = await Promise.all([send('3'), send('4', '2027-03-14')]);
    await declare({}, { payees: [{ name: 'Globex', address: after }] });

    expect((await send('3')).doubts).toMatchObject([{ reason: 'repeated_request', transactionId: id }]);
    expect((await send('4', '14.03.2027')).doubts).toMatchObject([{ reason: 'similar_reference' }]);
    const others = await Promise.all([pay('3'), send('5', '14.03.2027'), pay('4', { reference: '14-Mar-27' })]);
    expect(others.map(({ state }) => state)).toEqual(['mined', 'mined', 'mined']);
  });

  test('enforces a daily limit on the private payload, and records no amount of a payment', async () => {
    await declare({ maxPerDay: '100' });
    const { id } = await pay('60');
    expect((await sendByRpc(41)).error.data.rule).toBe('maxPerDay');
    expect((await pay('40', { dryRun: true })).limits).toMatchObject([{ remaining: '40' }]);
    expect((await call('payer', `/v1/transactions/${id}`)).amount).toBeUndefined();
    expect(await storedText()).not.toContain(receiver.slice(2));
  });

  test('reads the unit and the balance of a private token, and claims nothing about pending transfers', async () => {
    expect(await pay('7', { dryRun: true })).toMatchObject({
      amountText: '0.000007 tokens',
      warnings: [{ reason: 'dust' }],
    });
    const [balance] = (await call('payer', `/v1/balances?token=${token}`)).accounts[0].balances;
    expect(balance).toMatchObject({ private: true, balanceText: expect.stringMatching(/^99[89],.* tokens$/) });
    expect(balance).not.toHaveProperty('pending');
    const [unrecorded] = (await call('payer', '/v1/transactions?reference=invoice-1')).transactions;
    expect(unrecorded).not.toHaveProperty('amountText');
  });

  test('records recipient and amount after the organization opts in', async () => {
    await declare({}, { recordPrivateTransfers: true });
    const { result } = await sendByRpc(7);
    expect(await call('payer', `/v1/transactions/${result}`)).toMatchObject({
      token,
      recipient: receiver,
      amount: '7',
    });
  });

  test('has a statement only while the organization opts in, read by a gateway whose node is no party', async () => {
    await declare({}, { recordPrivateTransfers: true });
    const signer = testSigner(organization.hsm.account, { policiesFile: organization.pki.file('policies.json') });
    await organization.startGateway('validator', { signer });
    const { id } = await pay('11', { reference: 'private-11', sendReference: true });
    await organization.store.query('UPDATE payments SET reference = NULL WHERE transaction_id = $1', [id]);
    const read = () => call('payer', `/v1/statement?token=${token}`);
    await until(async () => (await read()).complete, undefined, 60_000);
    const { entries, ...summary } = await read();
    expect(entries.at(-1)).toMatchObject({ amount: '11', transactionId: id, reference: 'private-11' });
    expect(summary.unrecorded).toBe(0);
    expect(BigInt(summary.closing.balance) + BigInt(summary.debits)).toBe(10n ** 15n);
    await declare({ maxPerTransaction: '12' });
    expect((await read()).reason).toBe('token_not_followed');
  });

  test('signs an approved transfer privately, unless the account is frozen', async () => {
    await declare({ approval: { roles: ['approver'] } });
    const { id, approval } = await pay('9');
    expect(approval).toMatchObject({ private: true, privateFor: [], amount: '9', recipient: receiver });
    const approve = () => call('approver', `/v1/approvals/${id}/approve`, { wait: 60 });
    await call('admin', '/v1/accounts/default/freeze', {});
    expect((await approve()).reason).toBe('account_frozen');
    await call('admin', '/v1/accounts/default/unfreeze', {});
    const paid = await approve();
    expect(paid).toMatchObject({ state: 'mined', received: '9' });
    expect(await call('payer', `/v1/transactions/${paid.id}`)).toMatchObject({ private: true, approvalId: id });
  });

  test('sends a reference in the private payload, and not in the block', async () => {
    await declare({ maxPerTransaction: '11' });
    const { hash, received } = await pay('11', { reference: 'invoice-2', sendReference: true });
    const { input } = (await call('payer', '/', rpc('eth_getTransactionByHash', [hash]))).result;
    const payload = (await call('payer', '/', rpc('eth_getQuorumPayload', [input]))).result;
    expect([received, input.length, referenceIn(payload)]).toEqual(['11', 2 + 2 * 64, 'invoice-2']);
  });

  test('pays only with the parties of the token rule, and records them on request', async () => {
    const privateFor = [organization.tesseras[1].publicKey];
    const unknown = [Buffer.alloc(32, 7).toString('base64')];
    await declare({ privateFor, approval: { roles: ['approver'] } }, { recordPrivateTransfers: true });
    expect((await pay('13')).rule).toBe('privateFor');
    expect((await pay('13', { privateFor: unknown })).rule).toBe('privateFor');
    expect((await sendByRpc(13)).error.data.rule).toBe('privateFor');
    // The token was created without this party.
    const waiting = await pay('13', { privateFor, accept: ['wrong_parties'] });
    expect(waiting).toMatchObject({ privateFor, approval: { privateFor } });
    const paid = await call('approver', `/v1/approvals/${waiting.id}/approve`, { wait: 60 });
    expect(paid).toMatchObject({ state: 'mined', privateFor });
    expect(await call('payer', `/v1/transactions/${paid.id}`)).toMatchObject({ recipient: receiver, privateFor });
    const audited = await organization.store.query<{ parties: string[] }>(
      `SELECT entry::jsonb #> '{purpose,payment,privateFor}' AS parties FROM audit
       WHERE entry::jsonb #>> '{purpose,payment,amount}' = '13'`,
    );
    expect(audited.map(({ parties }) => parties).sort()).toEqual(
      [[], [], unknown, privateFor, privateFor, privateFor].sort(),
    );
  });

  test('confirms a private mint within its limit', async () => {
    await declare({ mint: { maxPerTransaction: '20' } });
    expect((await pay('21', { operation: 'mint' })).rule).toBe('mint.maxPerTransaction');
    const { id, received } = await pay('20', { operation: 'mint' });
    expect(received).toBe('20');
    await expect
      .poll(() => call('payer', `/v1/transactions/${id}`), { timeout: 60_000 })
      .toMatchObject({ operation: 'mint', outcome: 'moved' });
  });

  test('signs an approved call with its parties, and audits its arguments only on request', async () => {
    const calls = { tokens: undefined, contractCreation: true, callApproval: { roles: ['approver'] } };
    const sign = async (body: object) => {
      const { id, call: shown } = await call('payer', '/v1/calls', { ...body, privateFor: [] });
      expect(await call('approver', `/v1/approvals/${id}`)).toMatchObject({
        private: true,
        privateFor: [],
        call: shown,
      });
      return call('approver', `/v1/approvals/${id}/approve`, { callHash: shown.hash, wait: 60 });
    };
    const result = async (method: string, ...params: unknown[]) =>
      (await call('payer', '/', rpc(method, params))).result;
    const audited = async () => JSON.stringify(await organization.store.query('SELECT entry FROM audit'));
    const spender = `0x${'5e'.repeat(20)}`;

    await declare({}, {}, calls);
    const to = (await sign({ code: marketTokenCreation() })).call.contractAddress;
    const allow = (amount: string) => sign({ to, signature: 'approve(address,uint256)', arguments: [spender, amount] });
    const { hash } = await allow('7');
    const data = `0xdd62ed3e${[from, spender].map((each) => each.slice(2).padStart(64, '0')).join('')}`;
    expect(BigInt(await result('eth_call', { to, data }, 'latest'))).toBe(7n);
    expect((await result('eth_getTransactionByHash', hash)).input).not.toContain(spender.slice(2));
    expect(await audited()).not.toMatch(new RegExp(`${spender.slice(2)}|approve\\(`));

    await declare({}, { recordPrivateCalls: true }, calls);
    expect((await allow('8')).state).toBe('mined');
    expect(await audited()).toContain(spender);
  });

  test('discards a message signature that a freeze overtook in the HSM', async () => {
    writeFileSync(organization.pki.file('policies.json'), policiesDocument([]));
    await until(async () => (await pay('1', { dryRun: true })).policyVersion === policiesHash([]));
    const bearer = await organization.issuer.token('payer', 'rpc://personal_sign');
    const digest = hashMessage('late');
    organization.hsm.before = async (signing) => {
      if (hexlify(signing) === digest) await call('admin', '/v1/accounts/default/freeze', {});
    };
    const request = rpc('personal_sign', [hexlify(Buffer.from('late')), from]);
    const { body } = await post(organization.ports.member, organization.pki, request, { token: bearer });
    expect(body.error.data.reason).toBe('account_frozen');
  });
});

test.skipIf(!binary)(
  "books a private transaction's fee where gas has a price (GOQUORUM_BIN)",
  async () => {
    const organization = await PrivateOrganization.start(binary, true);
    onTestFinished(() => organization.remove(), 60_000);
    organization.listNodes(['member']);
    for (const name of ['member', 'validator'] as const) await organization.startGateway(name);
    const bearer = await organization.issuer.token('payer', 'rpc://eth_* signer:payments:read');
    const call = async (path: string, body?: object) =>
      (
        await post(organization.ports.member, organization.pki, body ?? '', {
          path,
          method: body ? 'POST' : 'GET',
          token: bearer,
        })
      ).body;
    const result = (method: string, ...params: unknown[]) =>
      until(async () => (await call('/', rpc(method, params))).result);
    const from = organization.hsm.account.address;
    const hash = await result('eth_sendTransaction', {
      from,
      data: oddTokenCreation('standard', from, 9n),
      privateFor: [],
    });
    const { contractAddress: token } = await result('eth_getTransactionReceipt', hash);
    const before = BigInt(await result('eth_getBalance', from, 'latest'));
    const paid = await call('/v1/transfers', { token, receiver, amount: '1', privateFor: [], wait: 60 });
    const gasFee = String(before - BigInt(await result('eth_getBalance', from, 'latest')));
    expect([paid, await call(`/v1/transactions/${paid.id}`)]).toMatchObject([{ gasFee }, { gasFee }]);
    await until(async () => (await call('/v1/statement')).complete);
    expect(await call('/v1/statement')).toMatchObject({
      entries: [
        { kind: 'gas', hash },
        { kind: 'gas', amount: gasFee, transactionId: paid.id },
      ],
      reconciled: true,
    });
  },
  240_000,
);
