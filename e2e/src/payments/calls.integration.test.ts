/** Contract calls that wait for approval, as programs and the plugin see them. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { verifyAudit } from '@quorum-operator/common/formats/audit/verify.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { AGENT_CREATION, marketCall, marketTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/market.ts';
import type { Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import {
  id as hashOf,
  Interface,
  keccak256,
  MaxUint256,
  toQuantity,
  ZeroAddress,
  ZeroHash,
  zeroPadValue,
} from 'ethers';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { FeedReader } from './feed.ts';
import { compileOpenZeppelin } from './openzeppelin.ts';
import { PricedChain } from './priced-chain.ts';
import { type CallOptions, CHAIN, Treasury, type User } from './treasury.ts';

const ACME = `0x${'ac'.repeat(20)}`;
const STRANGER = `0x${'66'.repeat(20)}`;
const [GRANT, REVOKE] = ['grantRole(bytes32,address)', 'revokeRole(bytes32,address)'];
/** The tests of this suite share their contracts and policies. */
const OPENZEPPELIN = "with OpenZeppelin's contracts";
const APPROVE = 'approve(address,uint256)';

describe.skipIf(!postgresBinaries())(`calls with approval on ${CHAIN} (Postgres)`, { timeout: 120_000 }, () => {
  const treasury = new Treasury(process.env.GOQUORUM_BIN ? new PricedChain() : undefined);
  let token: string;
  let [euro, deeds, bonds, manager] = ['', '', '', ''];
  treasury.follows = true;
  beforeAll(async () => {
    const [{ Euro, Deeds, Bonds, AccessManager }] = await Promise.all([compileOpenZeppelin(), treasury.start()]);
    const { account, chain, priced } = treasury;
    await (priced ? treasury.fund(account) : chain.send('anvil_setBalance', [account, '0x100']));
    const deploy = (code: string) => treasury.sendFromOutside(null, code + zeroPadValue(account, 32).slice(2));
    [euro, deeds, bonds, manager] = await Promise.all([
      deploy(Euro),
      deploy(Deeds),
      deploy(Bonds),
      deploy(AccessManager),
    ]);
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);

  const declare = (rules: object = {}) =>
    treasury.declare(
      [
        {
          ...{ name: 'contracts', roles: ['payer'], contractCreation: true, callApproval: { roles: ['approver'] } },
          methods: ['eth_sendTransaction', 'eth_signTransaction', 'eth_signTypedData_v4'],
          ...rules,
        },
      ],
      { payees: [{ name: 'Acme', address: ACME }] },
    );
  beforeEach(async ({ task }) => {
    if (task.suite?.name === OPENZEPPELIN) return;
    [token] = await Promise.all([treasury.sendFromOutside(null, marketTokenCreation()), declare()]);
  }, 60_000);

  const call = async (body: object, options?: CallOptions): Promise<Reply['body']> =>
    (await treasury.call('alice', '/v1/calls', { to: token, signature: APPROVE, wait: 30, ...body }, options)).body;
  const request = (amount: unknown, options?: CallOptions) => call({ arguments: ['Acme', String(amount)] }, options);
  const approve = async ({ id, call: { hash } }: Reply['body'], user: User = 'carol', gateway = 1) =>
    (await treasury.call(user, `/v1/approvals/${id}/approve`, { callHash: hash, wait: 30 }, { gateway })).body;
  const get = async (path: string, user: User = 'carol') => (await treasury.call(user, path)).body;
  const allowance = async (): Promise<bigint> => {
    const words = [treasury.account, ACME].map((address) => address.slice(2).padStart(64, '0'));
    return BigInt(await treasury.chain.call({ to: token, data: `0xdd62ed3e${words.join('')}` }));
  };
  const reasons = ({ doubts, warnings }: Reply['body']) =>
    (doubts ?? warnings).map(({ reason }: Reply['body']) => reason);
  const encode = (signature: string, ...values: unknown[]) =>
    new Interface([`function ${signature}`]).encodeFunctionData(signature, values);
  const read = async (to: string, signature: string, ...values: unknown[]) =>
    BigInt(await treasury.chain.call({ to, data: encode(signature, ...values) }));
  const listed = async (id: string) =>
    (await get('/v1/approvals?kind=call')).approvals.find((each: Reply['body']) => each.id === id);
  const callEvents = async (id: string): Promise<Reply['body'][]> =>
    (await new FeedReader(treasury).get('/v1/events', { types: 'call' })).body.events.filter(
      ({ data }: Reply['body']) => data.approvalId === id,
    );
  async function audited(field: string, value: string): Promise<Reply['body'][]> {
    const sql = `SELECT entry::jsonb -> 'purpose' AS purpose FROM audit WHERE entry::jsonb #>> '{purpose,${field}}' = $1 ORDER BY entry::jsonb ->> 'time'`;
    return (await treasury.store.query<{ purpose: object }>(sql, [value])).map(({ purpose }) => purpose);
  }

  test('signs once after two approvals, survives a restart, and records who gained', async () => {
    await declare({ callApproval: { roles: ['approver'], count: 2 } });
    const nonce = await treasury.nextNonce();
    const waiting = await request(MaxUint256, { key: token });
    expect(waiting).toMatchObject({
      state: 'awaiting_approval',
      call: { to: token, function: APPROVE, arguments: [{ value: ACME, text: 'payee "Acme"' }, { name: 'amount' }] },
      warnings: [{ reason: 'unlimited_allowance' }],
    });
    expect((await request(MaxUint256, { key: token, gateway: 1 })).id).toBe(waiting.id);
    expect((await request(1, { key: token })).reason).toBe('idempotency_conflict');
    expect((await approve(waiting)).state).toBe('awaiting_approval');
    await treasury.restartGateways();
    expect(await allowance()).toBe(0n);

    const results = await Promise.all([approve(waiting, 'dave', 0), approve(waiting, 'bob', 1)]);
    const { hash } = results.find(({ state }) => state === 'mined');
    expect(await request(MaxUint256, { key: token })).toMatchObject({ state: 'mined', hash, approvalId: waiting.id });
    expect([await allowance(), await treasury.nextNonce()]).toEqual([MaxUint256, nonce + 1]);
    const gained = [
      { name: 'spender', value: ACME },
      { name: 'amount', value: String(MaxUint256) },
    ];
    const entries = await audited('to', token);
    expect(entries[0]).toMatchObject({ kind: 'call-approval', action: 'request', call: { arguments: gained } });
    expect(entries.filter(({ kind }) => kind === 'transaction')).toMatchObject([
      { call: { function: APPROVE, arguments: gained, approvalId: waiting.id } },
    ]);
    expect(await get(`/v1/transactions/${hash}`)).toMatchObject({ approvalId: waiting.id, state: 'mined' });
  });

  test('released clients neither list nor approve a call, and get no event or metric for it', async () => {
    const reader = new FeedReader(treasury);
    const waiting = await request(5);
    const ids = async (query: string) =>
      (await get(`/v1/approvals?state=pending${query}`)).approvals.map(({ id }: Reply['body']) => id);
    expect([await ids(''), await ids('&kind=call'), await ids('&kind=any')]).toEqual([[], [waiting.id], [waiting.id]]);
    expect(await get('/v1/me/approvals')).toEqual({ waiting: 0, waitingCalls: 1 });
    const metric = async (name: string) =>
      new RegExp(`^quorum_signer_${name}\\S* (\\d+)`, 'm').exec((await treasury.ops(0, '/metrics')).text)?.[1];
    await expect.poll(() => metric('calls_pending'), { timeout: 30_000 }).toBe('1');
    expect(await metric('approvals_pending')).toBe('0');
    const blind = await treasury.call('carol', `/v1/approvals/${waiting.id}/approve`, {});
    expect([blind.body.reason, (await get(`/v1/approvals/${waiting.id}`)).approvers]).toEqual(['call_not_shown', []]);

    await approve(waiting);
    const types = async (query: Record<string, string>) =>
      (await reader.get('/v1/events', query)).body.events
        .filter(({ data }: Reply['body']) => data.approvalId === waiting.id)
        .map(({ type }: Reply['body']) => type);
    await expect
      .poll(() => types({ types: 'call' }), { timeout: 30_000 })
      .toEqual(['call.requested', 'call.approved', 'call.signed', 'call.executed']);
    expect([await types({}), await types({ types: 'approval,payment' })]).toEqual([[], []]);
    expect((await get('/v1/transactions?payments=true&all=true', 'adele')).transactions).toEqual([]);
  });

  test('JSON-RPC signs neither a call nor a creation, and a typed message records its arguments', async () => {
    const from = treasury.account;
    const fields = { from, gas: '0x100000', gasPrice: toQuantity(treasury.priced?.minimum ?? 0) };
    for (const transaction of [{ to: token, data: marketCall('approve', ACME, 1) }, { data: AGENT_CREATION }]) {
      const sent = await treasury.rpc('alice', 'eth_sendTransaction', [{ ...fields, ...transaction }]);
      const signed = await treasury.rpc('alice', 'eth_signTransaction', [{ ...fields, ...transaction, nonce: '0x40' }]);
      expect([sent, signed].map(({ error }) => error.data.reason)).toEqual(['approval_required', 'approval_required']);
    }
    const types = { Permit: [{ name: 'spender', type: 'address' }] };
    const message = { spender: ACME, unsigned: 'text' };
    const domain = { verifyingContract: token };
    await treasury.rpc('alice', 'eth_signTypedData_v4', [from, { types, primaryType: 'Permit', domain, message }]);
    expect(await audited('kind', 'typed-data')).toMatchObject([{ arguments: [{ name: 'spender', value: ACME }] }]);
  });

  test('a freeze, a revoked approval and a rejection stop a call', async () => {
    await declare({ callApproval: { roles: ['approver'], count: 2 } });
    const waiting = await request(7);
    await approve(waiting);
    await treasury.setEnabled('carol', false);
    await treasury.setEnabled('carol', true);
    expect(await approve(waiting, 'dave')).toMatchObject({
      state: 'awaiting_approval',
      warnings: [{ reason: 'approval_revoked' }, { reason: 'allowance' }],
    });
    await treasury.call('adele', '/v1/accounts/default/freeze', {});
    expect((await approve(waiting)).reason).toBe('account_frozen');
    await treasury.call('adele', '/v1/accounts/default/unfreeze', {});
    await treasury.call('dave', `/v1/approvals/${waiting.id}/reject`, { reason: 'unknown spender' });
    expect((await approve(waiting)).reason).toBe('approval_closed');
    const again = await request(8);
    expect(again.warnings[0].reason).toBe('rejected_before');
    await treasury.call('alice', `/v1/approvals/${again.id}/withdraw`, {});
    expect(await allowance()).toBe(0n);
  });

  test("decodes by the policy's signatures, and not by the requester's", async () => {
    const agent = await treasury.sendFromOutside(null, AGENT_CREATION);
    const nested = (data: string) =>
      call({ to: agent, signature: 'arm(address harmless,bytes)', arguments: [token, data], dryRun: true });
    const unknown = await nested('0x');
    expect([unknown.call.function, unknown.call.arguments, reasons(unknown)]).toEqual([
      undefined,
      [],
      ['undecoded_call'],
    ]);
    await declare({ selectors: ['arm(address,bytes)'] });
    expect(reasons(await nested(marketCall('approve', ACME, MaxUint256)))).toEqual([
      'unlimited_allowance',
      'unknown_effect',
    ]);
    expect(reasons(await nested(`${marketCall('approve', ACME, 0)}00`))).toEqual(['undecoded_call', 'unknown_effect']);
  });

  test('a call that would fail is refused before any approver sees it', async () => {
    const overdraw = { signature: 'transfer(address,uint256)', arguments: [ACME, '1'] };
    expect(await call({ ...overdraw, dryRun: true })).toMatchObject({
      verdict: 'refused',
      reason: 'would_revert',
      revert: { kind: 'panic' },
    });
    expect((await call(overdraw)).reason).toBe('would_revert');
    expect((await call({ to: ACME, arguments: [ACME, '1'] })).reason).toBe('not_a_contract');
    expect(await call({ arguments: [ACME, '1.5'] })).toMatchObject({ argument: '2', argumentType: 'uint256' });
    expect((await call({ arguments: ['Acmee', '1'] })).argument).toBe('1');
  });

  test('a transfer that waits as a call is paid once, also as a payment or a file', async () => {
    await treasury.sendFromOutside(token, marketCall('move', ZeroAddress, treasury.account, 100, 1));
    const asCall = await call({ signature: 'transfer(address,uint256)', arguments: ['Acme', '3'] });
    expect((await approve(asCall)).state).toBe('mined');
    const { body } = await treasury.pay('alice', { token, receiver: 'Acme', amount: '4' });
    expect(body.state).toBe('awaiting_approval');
    await treasury.call('carol', `/v1/approvals/${body.id}/approve`, { wait: 30 });
    const rows = [{ recipient: 'Acme', amount: '0.05', reference: token }];
    const file = (await treasury.call('alice', '/v1/payment-files', { token, rows })).body;
    expect(file.state).toBe('awaiting_approval');
    await treasury.call('carol', `/v1/approvals/${file.approval.id}/approve`, { wait: 30 });
    expect((await treasury.transfersOnChain(token)).map(({ amount }) => amount)).toEqual([3n, 4n, 5n]);
  });

  test('a creation that sends the coin needs the approvals of both rules', async () => {
    await declare({ valueApproval: { above: '4', count: 2, roles: ['approver'] } });
    const waiting = await call({ to: undefined, signature: undefined, code: '0x00', value: '5' });
    expect(await approve(waiting)).toMatchObject({ state: 'awaiting_approval', call: { value: '5' } });
    expect(await treasury.chain.getBalance((await approve(waiting, 'dave')).call.contractAddress)).toBe(5n);
  });

  test("the plugin deploys Foundry's artifact, and points to a waiting call in the list of payments", async () => {
    const file = treasury.pki.file('Agent.json');
    writeFileSync(file, `\uFEFF${JSON.stringify({ abi: [], bytecode: { object: AGENT_CREATION } })}`);
    const requested = await quorum('call', '--create', file, '-o', 'json', ...(await treasury.login('alice')));
    const { id, call: view } = JSON.parse(requested.stdout);
    expect([requested.code, view.codeHash]).toEqual([3, keccak256(AGENT_CREATION)]);
    const carol = await treasury.login('carol');
    const [payments, calls] = [await quorum('approvals', ...carol), await quorum('approvals', '--kind=call', ...carol)];
    expect([payments.stdout.includes(id), payments.stderr.includes('--kind call'), calls.stdout.includes(id)]).toEqual([
      false,
      true,
      true,
    ]);
    const approved = await quorum('approvals', 'approve', id, '--yes', '-o', 'json', ...carol);
    expect(await treasury.chain.getCode(JSON.parse(approved.stdout).call.contractAddress)).toMatch(/^0x60/);
  });

  test('an approved call that reverts in its block gets the event call.reverted', async () => {
    await treasury.sendFromOutside(token, marketCall('move', ZeroAddress, treasury.account, 5, 1));
    const waiting = await call({ signature: 'transfer(address,uint256)', arguments: [ACME, '5'] });
    const blocked =
      "SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '%INSERT INTO approved_calls%'";
    // The funds leave after the simulation, while the gateway waits to store the transaction.
    const { approving } = await treasury.store.transaction(async (queries) => {
      await queries.query('LOCK approved_calls IN SHARE MODE');
      const started = approve(waiting);
      await until(async () => (await treasury.store.query(blocked)).length > 0);
      await treasury.sendFromOutside(token, marketCall('move', treasury.account, ACME, 5, 1));
      return { approving: started };
    });
    const { reason, transaction } = await approving;
    expect([reason, (await treasury.chain.getTransactionReceipt(transaction.hash))!.status]).toEqual(['reverted', 0]);
    expect((await callEvents(waiting.id)).slice(-2)).toMatchObject([
      { type: 'call.signed' },
      { type: 'call.reverted', data: { hash: transaction.hash, block: transaction.blockNumber } },
    ]);

    // The repair loop reopens a transaction like this when its block is lost, and then finds it in a block again.
    await treasury.store.query(
      `UPDATE transactions SET status = 'sent', block_number = NULL, receipt_status = NULL, reopenings = 1 WHERE id = $1`,
      [transaction.id],
    );
    await expect
      .poll(async () => (await callEvents(waiting.id)).slice(-2).map(({ type }) => type), { timeout: 30_000 })
      .toEqual(['call.unconfirmed', 'call.reverted']);
  });

  describe(OPENZEPPELIN, () => {
    const NOTE = 'note((uint8,string[])[],string)';
    const DIRECT = { roles: ['direct'] };
    const declareBoth = (bravo: string) =>
      treasury.declare(
        [
          { name: 'approved', roles: ['payer'], callApproval: { roles: ['approver'] } },
          { name: 'direct', ...DIRECT },
          { name: 'notes', roles: ['clerk'], selectors: [NOTE] },
        ],
        {
          payees: [
            { name: 'Acme', address: ACME },
            { name: 'Bravo', address: bravo },
          ],
        },
      );
    beforeAll(() => declareBoth(`0x${'b1'.repeat(20)}`), 60_000);

    const callNow = (body: object) => call(body, DIRECT);
    const dryRun = (to: string, signature: string, ...values: unknown[]) =>
      call({ to, signature, arguments: values, dryRun: true });
    const batch = (...calls: string[]) => encode('multicall(bytes[])', calls);
    const transfer = (to: string, tokens: bigint) => encode('transfer(address,uint256)', to, tokens * 10n ** 18n);

    test('the total of nested transfers is in the request, the list, the events and the transaction, and is what moves', async () => {
      const calls = [transfer(STRANGER, 999_980n), batch(batch(batch(batch(transfer(STRANGER, 500_000n)))))];
      // A list reads the start of a call first, and these transfers lie beyond it.
      calls.push(...Array(20).fill(transfer(STRANGER, 1n)));
      const waiting = await call({ to: euro, signature: 'multicall(bytes[])', arguments: [calls] });
      const funds = [{ operation: 'transfer', token: euro, amountText: '1,500,000.00 EURT' }];
      expect([waiting.call.funds, reasons(waiting)]).toMatchObject([funds, ['unknown_payee', 'moves_funds']]);
      const row = await listed(waiting.id);
      expect([row.call.funds, row.call.data, reasons(row)]).toMatchObject([funds, undefined, ['unknown_payee']]);
      const shown = await quorum('approvals', 'show', waiting.id, ...(await treasury.login('carol')));
      expect(shown.stdout).toMatch(/transfers: +1,500,000.00 EURT/);

      const { id, hash } = await approve(waiting);
      expect(await read(euro, 'balanceOf(address)', STRANGER)).toBe(BigInt(waiting.call.funds[0].amount));
      expect((await get(`/v1/transactions/${id}`)).call.funds).toMatchObject(funds);
      expect((await callEvents(waiting.id)).at(-1)).toMatchObject({
        type: 'call.executed',
        data: { funds, hash, transactionId: id, warning: expect.stringContaining(STRANGER) },
      });
    });

    test('a nested transfer to the token itself is doubted, also over JSON-RPC', async () => {
      const data = batch(transfer(euro, 1n));
      expect(reasons(await dryRun(euro, 'multicall(bytes[])', [data]))).toEqual(['token_contract']);
      const { error } = await treasury.rpc(
        'alice',
        'eth_sendTransaction',
        [{ from: treasury.account, to: euro, data }],
        DIRECT,
      );
      expect(reasons(error.data)).toEqual(['token_contract']);
    });

    test("a nested transfer or allowance for a payee's new address is doubted", async () => {
      await treasury.pay('alice', { token: euro, receiver: 'Bravo', amount: '1', wait: 30 }, DIRECT);
      const changed = `0x${'b2'.repeat(20)}`;
      await declareBoth(changed);
      for (const data of [transfer(changed, 1n), encode(APPROVE, changed, 1)])
        expect(reasons(await dryRun(euro, 'multicall(bytes[])', [data]))).toEqual(['payee_changed']);
    });

    test('the plugin reads text as cast does, and shows the fields of a declared struct', async () => {
      const typed = [`[(1,['north,east',west])]`, "'Euro Token'"];
      const { stdout } = await quorum(
        'call',
        euro,
        NOTE,
        ...typed,
        '--dry-run',
        '-o',
        'json',
        ...(await treasury.login('alice')),
      );
      const result = JSON.parse(stdout);
      const values = result.call.arguments.map(({ value }: Reply['body']) => value);
      expect([values, reasons(result)]).toEqual([['1', 'north,east', 'west', 'Euro Token'], ['unknown_effect']]);
    });

    test('the revocation of a role that the address lacks is doubted, also if the role is lost while it waits', async () => {
      const { outsider } = treasury;
      const revoke = (role: string, options?: CallOptions) =>
        call({ to: euro, signature: REVOKE, arguments: [role, outsider] }, options);
      expect(reasons(await revoke('MINTR_ROLE'))).toEqual(['role_not_held']);
      const both = [GRANT, REVOKE].map((signature) => encode(signature, hashOf('MINTER_ROLE'), ACME));
      expect((await dryRun(euro, 'multicall(bytes[])', both)).verdict).toBe('needs_approval');
      expect(reasons(await dryRun(euro, 'multicall(bytes[])', both.toReversed()))).toEqual(['role_not_held']);

      const [first, second] = [
        await revoke('MINTER_ROLE', { key: 'first' }),
        await revoke('MINTER_ROLE', { key: 'second' }),
      ];
      expect(reasons(await approve(first))).toEqual(['role_change']);
      expect(await read(euro, 'hasRole(bytes32,address)', hashOf('MINTER_ROLE'), outsider)).toBe(0n);
      expect((await revoke('MINTER_ROLE', { key: 'first' })).state).toBe('mined');
      expect(reasons(await listed(second.id))).toEqual(['role_not_held', 'role_change']);
      expect((await approve(second)).reason).toBe('doubtful_payment');
    });

    test("a role's name is checked against the contract's constant, shown to approvers, and erased with private terms", async () => {
      for (const role of ['FREZER_ROLE', 'AUDITOR_ROLE'])
        expect(reasons(await dryRun(euro, GRANT, role, ACME)), role).toEqual(['unknown_role']);
      const { id } = await call({ to: euro, signature: GRANT, arguments: ['FREEZER_ROLE', ACME] });
      const { call: shown, warnings } = await get(`/v1/approvals/${id}`);
      expect([shown.arguments[0].text, warnings]).toMatchObject([
        'FREEZER_ROLE',
        [{ reason: 'role_change', message: expect.stringContaining('FREEZER_ROLE') }],
      ]);
      await treasury.call('alice', `/v1/approvals/${id}/withdraw`, {});
      await treasury.store.query("UPDATE approval_requests SET terms = 'temporary' WHERE id = $1", [id]);
      await treasury.store.query('SELECT erase_private_terms(1)');
      const names = () => treasury.store.query('SELECT role_names FROM approval_calls WHERE approval_id = $1', [id]);
      await expect.poll(names).toEqual([{ role_names: null }]);
    });

    test("giving up the account's own control is doubted, and a colleague's role is not", async () => {
      const { account } = treasury;
      const last = await dryRun(euro, REVOKE, 'DEFAULT_ADMIN_ROLE', account);
      expect(last.doubts).toMatchObject([
        { reason: 'loses_control', message: expect.stringContaining('no other holder') },
      ]);
      for (const doubted of [
        await dryRun(euro, 'renounceRole(bytes32,address)', ZeroHash, account),
        await dryRun(manager, 'renounceRole(uint64,address)', '0', account),
        await dryRun(deeds, 'renounceOwnership()'),
        await dryRun(deeds, 'transferOwnership(address)', deeds),
      ])
        expect(reasons(doubted)).toEqual(['loses_control']);
      await callNow({ to: euro, signature: GRANT, arguments: ['DEFAULT_ADMIN_ROLE', ACME] });
      expect(reasons(await dryRun(euro, REVOKE, 'DEFAULT_ADMIN_ROLE', ACME))).toEqual(['role_change']);
      const handover = { to: euro, signature: REVOKE, arguments: ['DEFAULT_ADMIN_ROLE', account] };
      expect((await callNow({ ...handover, accept: ['loses_control'] })).warnings[0]).toMatchObject({
        accepted: true,
        message: expect.stringContaining('Other holders: 1.'),
      });
      expect(await read(euro, 'hasRole(bytes32,address)', ZeroHash, account)).toBe(0n);
    });

    test("knows ERC-721's item 0, ERC-1155's items and AccessManager's roles", async () => {
      const item = await callNow({ to: deeds, arguments: [STRANGER, '0'] });
      expect([item.call.arguments[1].text, reasons(item)]).toEqual(['item 0', ['allowance']]);
      expect(await read(deeds, 'getApproved(uint256)', 0)).toBe(BigInt(STRANGER));
      expect(reasons(await dryRun(euro, APPROVE, STRANGER, '0'))).toEqual([]);
      const safeTransfer = 'safeTransferFrom(address,address,uint256,uint256,bytes)';
      const sale = await dryRun(bonds, safeTransfer, treasury.account, ACME, '7', '40', '0x');
      expect([sale.verdict, sale.call.funds]).toMatchObject(['needs_approval', [{ amount: '40', items: true }]]);

      const revoke = () => dryRun(manager, 'revokeRole(uint64,address)', '5', ACME);
      expect(reasons(await revoke())).toEqual(['role_not_held']);
      const granted = await callNow({
        to: manager,
        signature: 'grantRole(uint64,address,uint32)',
        arguments: ['5', ACME, '0'],
      });
      expect([reasons(granted), reasons(await revoke())]).toEqual([['role_change'], ['role_change']]);
    });
  });

  test('the audit log with these entries verifies', async () => {
    const { text } = await treasury.call('adele', '/v1/audit?tail=true');
    const { publicKey } = treasury.hsm.record.keys[0]!;
    expect(text).toContain('"call-approval"');
    expect(await verifyAudit(text.trimEnd().split('\n'), { publicKey })).toMatchObject({ ok: true });
  });
});

test('the manual and the example name the version of OpenZeppelin that these tests deploy', () => {
  const text = (path: string) => readFileSync(join(repository, path), 'utf8');
  const versionIn = (folder: string) =>
    JSON.parse(text(`${folder}/package.json`)).dependencies['@openzeppelin/contracts'];
  const version = versionIn('e2e/fixtures/ethereum-tools/openzeppelin');
  expect(versionIn('examples/token')).toBe(version);
  for (const page of ['clients', 'issue-a-token'])
    expect(text(`docs/${page}.md`), page).toContain(`@openzeppelin/contracts@${version}`);
});
