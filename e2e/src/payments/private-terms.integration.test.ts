/**
 * Takes private payments, files and calls through their whole life, and then searches everything that the signer stores or
 * sends for their terms. Tessera is the stand-in. The tests build on each other.
 */
import { writeFileSync } from 'node:fs';
import { messageOf } from '@quorum-operator/cli/events/chat/message.ts';
import { SLACK } from '@quorum-operator/cli/events/chat/slack.ts';
import { TEAMS } from '@quorum-operator/cli/events/chat/teams.ts';
import { runPlugin } from '@quorum-operator/cli/test/plugin.ts';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { EVENT_TYPES, type SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import { type PolicySettings, policiesDocument, policiesHash } from '@quorum-operator/common/policies/document.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { createLogger } from '@quorum-operator/signer-sidecar/base/log.ts';
import type { RunningGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { tokenCreation, tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { post, rpc, testSigner } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { noonZone } from '@quorum-operator/signer-sidecar/test/gateway/noon-zone.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { PrivateOrganization } from '../signer/private-organization.ts';
import { erc20 } from './treasury.ts';

const binary = process.env.GOQUORUM_BIN;

/** Every recipient and every amount of this file contains one of these. */
const address = (n: number): string => `0x${'c0ffee'.repeat(6)}${String(n).padStart(4, '0')}`;
const amount = (n: number): string => `777123456${String(n).padStart(3, '0')}`;
const hex = (text: string): string => Buffer.from(text).toString('hex');
const TERMS = new RegExp(
  [
    ...['c0ffeec0ffee', '777123456', '777,123', BigInt(amount(0)).toString(16).slice(0, -3), 'payroll'],
    ...['UNPAID/', hex('PAID/'), 'token is paused', hex('token is paused'), 'Acme'],
  ].join('|'),
  'i',
);
/** The reference of a signed payment, which its record keeps so that it is paid only once. */
const PAID_REFERENCE = /\bPAID\//;

describe(`private terms on ${binary ? 'GoQuorum' : 'the stand-in'}`, { timeout: 120_000 }, () => {
  let organization: PrivateOrganization;
  let token: string;
  let keys = 0;
  const gateways: RunningGateway[] = [];
  const logLines: string[] = [];
  /** Every event as a reader got it at some time, also while its request was waiting. */
  const seen: SignerEvent[] = [];

  const bearer = (user: string) =>
    organization.issuer.token(user, 'rpc://eth_* rpc://eth_signTypedData_v4 signer:admin audit:read', {
      roles: [user.replace('second ', '')],
    });
  async function call(user: string, path: string, body?: object, key?: string) {
    const headers: Record<string, string> = key === undefined ? {} : { 'idempotency-key': key };
    const send = { path, headers, method: body ? 'POST' : 'GET', token: await bearer(user) };
    return (await post(organization.ports.member, organization.pki, body ?? '', send)).body;
  }
  const common = () => ({ token, privateFor: [], wait: 60 });
  const pay = (n: number, reference: string, more = {}, key?: string) =>
    call('payer', '/v1/transfers', { ...common(), receiver: address(n), amount: amount(n), reference, ...more }, key);
  const payFile = (references: Record<number, string>, more = {}) => {
    const rows = Object.entries(references).map(([n, reference]) => ({
      recipient: address(Number(n)),
      amount: `777123.456${n.padStart(3, '0')}`,
      reference,
    }));
    return call('payer', '/v1/payment-files', { ...common(), fileName: 'payroll.csv', rows, ...more });
  };
  const sendCall = (n: number, key: string) => {
    const terms = { to: token, signature: 'transfer(address,uint256)', arguments: [address(n), amount(n)] };
    return call('caller', '/v1/calls', { ...terms, privateFor: [], wait: 60 }, key);
  };
  const view = (id: string) => call('approver', `/v1/approvals/${id}`);
  async function decide(id: string, action: 'approve' | 'reject' | 'withdraw', body = {}) {
    await readEvents();
    const more = action === 'approve' ? { wait: 60 } : {};
    return call(action === 'withdraw' ? 'payer' : 'approver', `/v1/approvals/${id}/${action}`, { ...more, ...body });
  }
  /** Waits in the database, so that no read of the request can be what erases it. */
  const erased = (id: string) =>
    until(async () => {
      const sql = "SELECT FROM approval_requests WHERE id = $1 AND terms = 'erased'";
      return (await organization.store.query(sql, [id])).length > 0;
    });
  const warningsOf = async (id: string) => (await view(id)).warnings.map(({ reason }: { reason: string }) => reason);

  async function readEvents(): Promise<SignerEvent[]> {
    const types = EVENT_TYPES.filter((type) => type !== 'configuration.changed');
    const { events } = await call('admin', `/v1/events?types=${[...new Set(types.map((type) => type.split('.')[0]))]}`);
    seen.push(...events);
    return events;
  }

  async function mined(fields: object): Promise<{ contractAddress: string }> {
    const from = organization.hsm.account.address;
    const send = rpc('eth_sendTransaction', [{ from, gas: '0x200000', privateFor: [], ...fields }]);
    const hash = await until(async () => (await call('issuer', '/', send)).result);
    return until(async () => (await call('issuer', '/', rpc('eth_getTransactionReceipt', [hash]))).result);
  }
  const setMode = (mode: number) => mined({ to: token, data: erc20.encodeFunctionData('setMode', [mode]) });

  async function declare(acme: string, audit: PolicySettings = {}): Promise<void> {
    const approval = { roles: ['approver'] };
    const limits = { address: token, maxPerDay: String(10n ** 14n), maxPerTransaction: String(10n ** 13n) };
    const list = [
      { name: 'issuer', roles: ['issuer'], methods: ['eth_sendTransaction', 'eth_signTypedData_v4'] },
      { name: 'payer', roles: ['payer'], tokens: [{ ...limits, approval }] },
      {
        name: 'direct',
        roles: ['direct'],
        tokens: [{ ...limits, privateFor: [], recipients: [address(90), address(91)] }],
      },
      { name: 'caller', roles: ['caller'], callApproval: approval },
    ].map((each) => policy.parse({ ...each, privateTransactions: true, timeZone: noonZone() }));
    const settings = { ...audit, payees: [{ name: 'Acme', address: acme }] };
    writeFileSync(organization.pki.file('payees.json'), JSON.stringify(settings.payees));
    writeFileSync(organization.pki.file('policies.json'), policiesDocument(list, settings));
    await until(async () => (await call('admin', `/v1/policies/${policiesHash(list, settings)}`)).version);
  }

  async function plugin(...args: string[]): Promise<string> {
    const { pki, ports } = organization;
    writeFileSync(pki.file('token'), await bearer('approver'));
    writeFileSync(pki.file('ca.crt'), pki.organization.certificatePem);
    writeFileSync(pki.file('password'), 'unused');
    const access = [
      '--password-file',
      pki.file('password'),
      '--url',
      `https://127.0.0.1:${ports.member}`,
      '--ca-file',
      pki.file('ca.crt'),
    ];
    const { code, stdout, stderr } = await runPlugin([
      'approvals',
      ...args,
      ...access,
      '--token-file',
      pki.file('token'),
    ]);
    expect(code, stderr).toBe(0);
    return stdout;
  }

  beforeAll(async () => {
    organization = await PrivateOrganization.start(binary);
    const policiesFile = organization.pki.file('policies.json');
    writeFileSync(policiesFile, policiesDocument([]));
    organization.listNodes(['member']);
    const signer = testSigner(organization.hsm.account, { policiesFile });
    const log = createLogger('trace', 'door', { write: (line) => logLines.push(line) });
    for (const name of ['member', 'validator'] as const)
      gateways.push(await organization.startGateway(name, { signer }, log));
    token = (await mined({ data: tokenCreation(organization.hsm.account.address, 10n ** 15n) })).contractAddress;
    await declare(address(90));
  }, 240_000);
  afterAll(() => organization?.remove(), 60_000);

  test('an approved payment loses its terms, and is still paid only once', async () => {
    const { id, approval } = await pay(1, 'PAID/a', { sendReference: true }, 'once');
    expect(approval).toMatchObject({ recipient: address(1), amount: amount(1), reference: 'PAID/a' });
    const paid = await decide(id, 'approve');
    expect(paid).toMatchObject({ state: 'mined', received: amount(1) });
    await erased(id);

    const closed = await view(id);
    expect(closed).toMatchObject({ state: 'signed', private: true, erased: true, token, transactionId: paid.id });
    expect([closed.amount, closed.recipient, closed.reference]).toEqual([undefined, undefined, 'PAID/a']);
    const outcome = await call('second approver', `/v1/transactions/${paid.id}`);
    expect(outcome).toMatchObject({ outcome: 'moved', approvalId: id });
    expect(JSON.stringify(outcome)).not.toMatch(TERMS);
    const again = await decide(id, 'approve');
    expect([again.id, again.state, again.erased, again.amount]).toEqual([paid.id, 'mined', true, undefined]);
    const repeat = (more = {}) => pay(1, 'PAID/a', { sendReference: true, ...more }, 'once');
    expect(await repeat()).toMatchObject({ id: paid.id, state: 'mined', amount: amount(1) });
    for (const other of [{ amount: amount(2) }, { receiver: address(2) }, { reference: 'UNPAID/b' }])
      expect((await repeat(other)).reason).toBe('idempotency_conflict');
    expect((await pay(1, 'PAID/a')).reason).toBe('reference_conflict');
  });

  test('a rejection still warns of its reference, and of its recipient until that is paid', async () => {
    const { id } = await pay(3, 'UNPAID/c', {}, 'rejected');
    await decide(id, 'reject');
    await erased(id);
    expect((await pay(3, 'UNPAID/c', {}, 'rejected')).reason).toBe('approval_closed');
    expect((await decide(id, 'approve')).reason).toBe('approval_closed');

    const sameReference = await pay(4, 'UNPAID/c');
    expect(await warningsOf(sameReference.id)).toContain('rejected_before');
    await decide(sameReference.id, 'withdraw');
    const sameRecipient = await pay(3, 'PAID/d');
    expect(await warningsOf(sameRecipient.id)).toContain('rejected_before');
    await decide(sameRecipient.id, 'approve');
    await erased(sameRecipient.id);
    const later = await pay(3, 'UNPAID/e');
    expect(await warningsOf(later.id)).not.toContain('rejected_before');

    await organization.store.query('UPDATE approval_requests SET expires_at = now() WHERE id = $1', [later.id]);
    for (const each of [later, sameReference]) await erased(each.id);
    expect([(await view(later.id)).state, (await view(sameReference.id)).state]).toEqual(['expired', 'withdrawn']);
  });

  test("a paid file keeps each row's outcome, for its approver and its requester", async () => {
    const references = { 10: 'PAID/row/x', 11: 'PAID/line/y' };
    const { approval, run } = await payFile(references);
    expect((await decide(approval.id, 'approve')).state).toBe('paid');
    await erased(approval.id);

    const unrecorded = { token, amountText: 'an unrecorded amount' };
    const rows = Object.values(references).map((reference, at) => ({
      ...{ ...unrecorded, line: at + 1, reference },
      ...{ state: 'paid', transactionId: expect.any(String) },
    }));
    const totals = [{ ...unrecorded, count: 2 }];
    expect((await view(approval.id)).file).toEqual({
      ...{ count: 2, signed: 2, totals, rows },
      ...{ progress: 'paid', paid: totals, unconfirmed: [] },
    });
    expect(await decide(approval.id, 'approve')).toMatchObject({ state: 'paid', rows, errors: [] });
    for (const more of [{ run }, {}])
      expect(await payFile(references, more)).toMatchObject({ state: 'paid', rows: [{ amount: amount(10) }, {}] });
    expect(await plugin('approve', approval.id, '--yes')).toContain('2 of 2 rows paid.');
  });

  test('a file that the token stops loses the revert reason too', async () => {
    const references = { 12: 'UNPAID/row/f', 13: 'UNPAID/line/g' };
    const { approval, run } = await payFile(references);
    await setMode(tokenModes.error);
    expect((await decide(approval.id, 'approve')).errors[0].message).toContain('the token is paused');
    expect((await view(approval.id)).nextStep).toContain('the token is paused');
    await setMode(tokenModes.normal);
    await decide(approval.id, 'reject');
    await erased(approval.id);
    expect((await view(approval.id)).file).toMatchObject({ count: 2, signed: 0, rows: [{ state: 'unpaid' }, {}] });
    expect((await payFile(references, { run })).errors).toMatchObject([{ reason: 'approval_closed' }]);
    const again = (await payFile(references)).approval;
    expect(await warningsOf(again.id)).toContain('rejected_before');
    await decide(again.id, 'withdraw');
    await erased(again.id);
  });

  test('a call loses its arguments, and its key still finds its transaction', async () => {
    const { id, call: shown } = await sendCall(20, 'call');
    expect(JSON.stringify(shown.arguments)).toContain(address(20));
    const signed = await decide(id, 'approve', { callHash: shown.hash });
    const rejected = await sendCall(21, 'other');
    await decide(rejected.id, 'reject');
    for (const each of [id, rejected.id]) await erased(each);

    expect((await view(id)).call).toEqual({ summary: 'private call', to: token, value: '0' });
    expect(await decide(id, 'approve', { callHash: shown.hash })).toMatchObject({ id: signed.id, state: 'mined' });
    expect(await sendCall(20, 'call')).toMatchObject({ id: signed.id, state: 'mined' });
    expect((await sendCall(22, 'call')).reason).toBe('idempotency_conflict');
    await until(async () => (await readEvents()).some(({ type }) => type === 'call.executed'));
    const again = await sendCall(21, 'third');
    expect(await warningsOf(again.id)).toContain('rejected_before');
    await decide(again.id, 'reject');
    await erased(again.id);
  });

  test("direct payments count against the daily limit, and a payee's new address is still noticed", async () => {
    const direct = (body: object) =>
      call('direct', '/v1/transfers', { ...common(), receiver: 'Acme', amount: amount(30), ...body }, `k${keys++}`);
    const doubts = async () => JSON.stringify(await direct({ dryRun: true }));
    expect((await direct({ reference: 'PAID/named' })).state).toBe('mined');
    await declare(address(91));
    expect(await doubts()).toContain('payee_changed');
    expect((await direct({ accept: ['payee_changed'] })).state).toBe('mined');
    expect(await doubts()).not.toContain('payee_changed');
    const { limits } = await direct({ dryRun: true });
    expect(limits).toContainEqual(expect.objectContaining({ remaining: String(10n ** 14n - 2n * BigInt(amount(30))) }));

    // Refusals are audited, also that of a request that forgot its parties.
    expect((await direct({ amount: `${amount(31)}000`, reference: 'UNPAID/h' })).rule).toBe('maxPerTransaction');
    expect((await direct({ receiver: address(32) })).rule).toBe('recipients');
    expect((await direct({ privateFor: undefined, reference: 'UNPAID/i' })).rule).toBe('privateFor');
  });

  test('typed data for a private contract is signed', async () => {
    const typed = {
      types: { Order: [{ name: 'payee', type: 'address' }] },
      primaryType: 'Order',
      domain: { name: 'Token', verifyingContract: token },
      message: { payee: address(40) },
    };
    const request = rpc('eth_signTypedData_v4', [organization.hsm.account.address, typed]);
    expect(await call('issuer', '/', request)).toMatchObject({ result: expect.stringMatching(/^0x/) });
  });

  test('the plugin shows erased requests without inventing an amount', async () => {
    const { approvals } = await call('approver', '/v1/approvals?kind=any');
    expect(JSON.stringify(approvals)).not.toMatch(TERMS);
    const [payment] = approvals.slice(-1);
    const shown = [await plugin('--state', 'any', '--kind', 'any'), await plugin('approve', payment.id, '--yes')];
    for (const kind of ['file', 'call'])
      shown.push(await plugin('show', approvals.find((each: object) => kind in each).id));
    expect(shown[1]).toContain(`Paid an unrecorded amount (token ${token}) to an unrecorded recipient`);
    expect(shown.join()).not.toMatch(/undefined|NaN|\b0(\.00)? (base units|tokens)/);
  });

  const chatPosts = (events: readonly SignerEvent[]): object[] =>
    events
      .flatMap((event) => messageOf(event, { pageUrl: 'https://signer.example/page/', hasDetails: true }) ?? [])
      .flatMap((message) => [SLACK.payloadOf(message), TEAMS.payloadOf(message)]);

  test('no table, audit entry, event, chat post, log line or metric has any of the terms', async () => {
    const { store } = organization;
    const count = async (type: string) => (await readEvents()).filter((event) => event.type === type).length;
    await until(async () => (await count('file.paid')) === 1 && (await count('payment.paid')) === 7);
    // The configuration names payees whether or not they are paid.
    const configuration =
      /^(policy_versions|payee_spans|declared_configurations) |configuration\.changed|\\"kind\\":\\"configuration\\"/;
    const tables = await store.query<{ name: string }>(
      "SELECT tablename AS name FROM pg_tables WHERE schemaname = 'public'",
    );
    const lines: string[] = [];
    for (const { name } of tables) {
      const rows = await store.query<{ text: string }>(`SELECT to_jsonb(t)::text AS text FROM ${name} t`);
      lines.push(...rows.map(({ text }) => `${name} ${text}`));
    }
    const sent = {
      event: seen,
      chat: chatPosts(seen),
      log: [...logLines, ...organization.ledgerLines],
      metrics: await Promise.all(gateways.map(({ metrics }) => metrics.registry.metrics())),
    };
    for (const [name, items] of Object.entries(sent))
      lines.push(...items.map((item) => `${name} ${JSON.stringify(item)}`));
    const places = (pattern: RegExp) => [
      ...new Set(lines.filter((line) => pattern.test(line)).map((line) => line.split(' ')[0])),
    ];

    expect(places(/./)).toEqual(expect.arrayContaining(['audit', 'events', 'approval_calls', ...Object.keys(sent)]));
    const leaks = lines.filter((line) => TERMS.test(line) && !configuration.test(line));
    // The release tier's journal keeps only the message.
    expect(leaks, leaks.join('\n')).toEqual([]);
    // The idempotency key of a file's row contains its reference.
    expect(places(PAID_REFERENCE).sort()).toEqual(['approval_rows', 'idempotency_keys', 'payments', 'transactions']);
  });

  test('after an opt-in, requests and events keep their terms, and chat still gets none', async () => {
    await declare(address(91), { recordPrivateTransfers: true, recordPrivateCalls: true });
    const payment = await pay(50, 'PAID/kept');
    const { id, call: shown } = await sendCall(51, 'kept');
    await decide(payment.id, 'approve');
    await decide(id, 'approve', { callHash: shown.hash });
    const isDebit = ({ type, data }: SignerEvent) => type === 'funds.debited' && data.amount === amount(51);
    await until(async () => (await readEvents()).some(isDebit), undefined, 60_000);
    await organization.store.query('SELECT erase_private_terms(NULL)');

    expect(await view(payment.id)).toMatchObject({ amount: amount(50), recipient: address(50) });
    expect((await view(id)).call.data).toBe(shown.data);
    const events = await readEvents();
    const requested = events.find(({ data }) => data.approvalId === payment.id)!;
    expect(requested.data).toMatchObject({ private: true, amount: amount(50), reference: 'PAID/kept' });
    const posts = JSON.stringify(chatPosts(events));
    expect([TERMS.exec(posts), PAID_REFERENCE.exec(posts)]).toEqual([null, null]);
  });
});
