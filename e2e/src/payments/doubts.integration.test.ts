/** The rule for doubts, on every route. The chain's transfers show what was paid. */

import { tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import type { Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { ZeroAddress } from 'ethers';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { type CallOptions, CHAIN, erc20, ROTATION, Treasury, type User } from './treasury.ts';

const [ACME, MOVED] = ['11', '22'].map((byte) => `0x${byte.repeat(20)}`) as [string, string];
const TRANSFER = 'transfer(address,uint256)';
type Body = Reply['body'];

describe.skipIf(!postgresBinaries())(`doubts on ${CHAIN} (Postgres)`, { timeout: 120_000 }, () => {
  const treasury = new Treasury();
  let tokens: string[];
  let token: string;
  let payee: string;
  beforeAll(async () => {
    await treasury.start();
    tokens = await treasury.newTokens(15, 10n ** 12n);
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);

  const methods = ['eth_sendTransaction' as const, 'eth_signTransaction' as const];
  const declare = (rules: object = {}, address = ACME) =>
    treasury.declare([{ name: 'pay', roles: ['payer'], methods, ...rules }], { payees: [{ name: payee, address }] });
  const withApproval = (more: object = {}) =>
    declare({ tokens: [{ address: token, approval: { above: '1000000', roles: ['approver'] }, ...more }] });
  beforeEach(async () => {
    token = tokens.pop()!;
    payee = `Supplier ${'abcdefghijklmnop'[tokens.length]!.repeat(4)}`;
    await declare();
  }, 60_000);

  const pay = async (body: object, options?: CallOptions, user: User = 'alice'): Promise<Body> =>
    (await treasury.pay(user, { token, receiver: ACME, amount: '700000', wait: 30, ...body }, options)).body;
  const call = async (to: string, body: object = {}, options?: CallOptions): Promise<Body> => {
    const request = { to: token, signature: TRANSFER, arguments: [to, '700000'], wait: 30, ...body };
    return (await treasury.call('alice', '/v1/calls', request, options)).body;
  };
  const file = async (rows: [string, string, string][], body: object = {}): Promise<Body> => {
    const given = rows.map(([recipient, amount, reference]) => ({ recipient, amount, reference }));
    return (await treasury.call('alice', '/v1/payment-files', { token, rows: given, wait: 30, ...body })).body;
  };
  const rpc = async (method: string, to: string, more: object = {}): Promise<Body> => {
    const data = erc20.encodeFunctionData('transfer', [to, 700_000]);
    const nonce = method === 'eth_signTransaction' ? { nonce: '0x999' } : {};
    const { result, error } = await treasury.rpc('alice', method, [
      { from: treasury.account, to: token, data, ...nonce, ...more },
    ]);
    return error?.data ?? result;
  };
  const approve = async (id: string, body: object = {}, user: User = 'carol'): Promise<Body> =>
    (await treasury.call(user, `/v1/approvals/${id}/approve`, { wait: 30, ...body }, { gateway: 1 })).body;
  const shown = async (id: string): Promise<Body> => (await treasury.call('carol', `/v1/approvals/${id}`)).body;
  const paid = async () => (await treasury.transfersOnChain(token)).map(({ to, amount }) => [to, Number(amount) / 1e6]);
  const doubtful = (...doubts: object[]) => ({ reason: 'doubtful_payment', doubts });
  const acceptedIn = async (kind: string) =>
    (await treasury.entries(token))
      .filter(({ purpose }) => purpose.kind === kind)
      .map(({ verdict }) =>
        verdict.rules.filter((rule) => rule.startsWith('accepted doubt')).map((rule) => rule.split(' ')[2]),
      );

  test.each(['token_contract', 'zero_address'])('refuses %s on every route until it is accepted', async (reason) => {
    const to = reason === 'zero_address' ? ZeroAddress : token;
    const routes = (more: object) => [
      pay({ receiver: to, ...more }),
      pay({ receiver: to, dryRun: true, ...more }),
      call(to, more),
      call(to, { dryRun: true, ...more }),
      file(
        [
          [ACME, '1', `${token}/a`],
          [to, '1', `${token}/b`],
        ],
        more,
      ),
      file([[to, '1', `${token}/b`]], { dryRun: true, ...more }),
      rpc('eth_sendTransaction', to, more),
      rpc('eth_signTransaction', to, more),
    ];

    for (const more of [{}, { accept: ['similar_reference'] }])
      expect(await Promise.all(routes(more))).toMatchObject(Array(8).fill(doubtful({ reason })));
    const refusal = await treasury.pay('alice', { token, receiver: to, amount: '1' });
    expect([refusal.status, refusal.body.action]).toEqual([422, expect.stringContaining(`--accept ${reason}`)]);
    expect(await paid()).toEqual([]);

    const accept = [reason];
    expect(await pay({ receiver: to, dryRun: true, accept })).toMatchObject({ verdict: 'allowed' });
    expect((await pay({ receiver: to, accept })).warnings).toContainEqual(
      expect.objectContaining({ reason, accepted: true }),
    );
    expect(
      (
        await file(
          [
            [ACME, '1', `${token}/a`],
            [to, '2', `${token}/b`],
          ],
          { accept },
        )
      ).state,
    ).toBe('paid');
    expect(await rpc('eth_sendTransaction', to, { accept })).toMatch(/^0x/);
    expect(await paid()).toEqual([
      [to, 0.7],
      [ACME, 1],
      [to, 2],
      [to, 0.7],
    ]);
    expect(await acceptedIn('transaction')).toEqual([accept, [], accept, accept]);
  });

  test("does not let a request accept what a policy's refuseRecipients forbids", async () => {
    await withApproval({ refuseRecipients: ['TokenContract'] });
    expect((await pay({ receiver: token, accept: ['token_contract'] })).reason).toBe('policy_refused');
    expect(await paid()).toEqual([]);
  });

  test('refuses a file that a spreadsheet has altered, before any of its rows is paid', async () => {
    await file([[ACME, '980', '0042']]);
    const again: [string, string, string][] = [
      [MOVED, '5', `${token}/new`],
      [ACME, '980', '42'],
    ];

    expect(await file(again)).toMatchObject(doubtful({ reason: 'similar_reference', line: 2 }));
    expect(await pay({ amount: '980000000', reference: '42' })).toMatchObject(
      doubtful({ reason: 'similar_reference' }),
    );
    expect(
      await file([
        [ACME, '3', 'INV-7'],
        [ACME, '3', 'inv 007'],
      ]),
    ).toMatchObject(doubtful({ reason: 'similar_reference', line: 2 }));
    expect(await paid()).toEqual([[ACME, 980]]);
  });

  test('refuses a repeated request without a reference or a chosen key, and names the first', async () => {
    const first = await pay({});
    const repeats = doubtful({ reason: 'repeated_request', transactionId: first.id, outcome: 'moved' });

    expect(await pay({}, { gateway: 1 })).toMatchObject(repeats);
    expect(await pay({ receiver: payee, amount: '0.7', amountUnits: 'token' })).toMatchObject(repeats);
    expect(await pay({ dryRun: true })).toMatchObject({ verdict: 'refused', ...repeats });
    expect(await pay({ keyGenerated: true }, { key: `${token}/generated` })).toMatchObject(repeats);
    expect(await call(ACME)).toMatchObject(repeats);
    expect(await paid()).toHaveLength(1);

    const meant = [
      await pay({ amount: '700001' }),
      await pay({}, {}, 'bob'),
      await pay({}, { key: `${token}/chosen` }),
      await pay({ reference: `${token}/second` }),
      await pay({ accept: ['repeated_request'] }),
    ];
    expect(meant.map(({ state }) => state)).toEqual(Array(5).fill('mined'));
    expect(await rpc('eth_sendTransaction', ACME)).not.toBe(await rpc('eth_sendTransaction', ACME));
    expect(await paid()).toHaveLength(8);
  });

  test("returns the first result for a client's own retry with its generated key", async () => {
    const retry = (gateway: number) => pay({ keyGenerated: true }, { key: token, gateway });
    const [first, ...retries] = [...(await Promise.all([0, 1, 0, 1].map(retry))), await retry(1)];
    expect(retries).toMatchObject(Array(4).fill({ id: first.id, state: 'mined' }));
    expect(await paid()).toHaveLength(1);
  });

  test('signs one of many identical requests that reach both gateways at once', async () => {
    for (const amount of ['1', '2', '3']) {
      const replies = await Promise.all(
        Array.from({ length: 12 }, (_, at) => pay({ amount, wait: 0 }, { gateway: at % 2 })),
      );
      const [signed, ...others] = replies.filter(({ hash }) => hash !== undefined);
      expect(others).toEqual([]);
      expect(replies.filter((reply) => reply !== signed)).toMatchObject(
        Array(11).fill(doubtful({ reason: 'repeated_request', transactionId: signed.id })),
      );
    }
    expect(await paid()).toHaveLength(3);
  });

  test('repeats a request that moved nothing, or that is a day old', async () => {
    const setMode = (mode: number) => treasury.sendFromOutside(token, erc20.encodeFunctionData('setMode', [mode]));
    await setMode(tokenModes.movesNothing);
    expect((await pay({})).reason).toBe('not_moved');
    await setMode(tokenModes.normal);
    const { id, state } = await pay({});
    await treasury.store.query("UPDATE transactions SET created_at = now() - interval '25 hours' WHERE id = $1", [id]);
    expect([state, (await pay({})).state]).toEqual(['mined', 'mined']);
  });

  test('shows an accepted doubt to the approver, and stores a repeated request only once', async () => {
    await withApproval();
    const large = { receiver: token, amount: '9000000000' };
    expect(await pay(large)).toMatchObject(doubtful({ reason: 'token_contract' }));
    const accept = ['token_contract', 'payee_changed'];
    const replies = await Promise.all([0, 1, 0, 1].map((gateway) => pay({ ...large, accept }, { gateway })));
    const { id } = replies.find(({ state }) => state === 'awaiting_approval');

    expect(replies.filter((reply) => reply.id !== id)).toMatchObject(
      Array(3).fill(doubtful({ reason: 'repeated_request', approvalId: id, outcome: 'awaiting_approval' })),
    );
    expect((await shown(id)).warnings).toMatchObject([
      { reason: 'token_contract', accepted: true },
      { reason: 'unknown_payee' },
    ]);
    const second = await pay({ ...large, accept: ['token_contract', 'repeated_request'] });
    expect((await shown(second.id)).warnings[0]).toMatchObject({
      reason: 'repeated_request',
      approvalId: id,
      accepted: true,
    });
    expect((await approve(id)).state).toBe('mined');
    expect(await acceptedIn('approval')).toEqual([['token_contract'], ['token_contract', 'repeated_request'], []]);
    expect([await acceptedIn('transaction'), await paid()]).toEqual([[['token_contract']], [[token, 9000]]]);
  });

  test('asks the approver about a doubt that appears while a payment or a file waits', async () => {
    await withApproval();
    const first = await pay({ amount: '5000000', reference: '0077' });
    const single = await pay({ amount: '5000000', reference: '77' });
    const { approval: ofFile } = await file([[ACME, '5', '077']]);
    await approve(first.id);

    for (const { id } of [single, ofFile]) {
      expect(await approve(id)).toMatchObject(doubtful({ reason: 'similar_reference' }));
      const view = await shown(id);
      expect([view.approvers, (view.file ?? view).warnings]).toEqual([
        [],
        [expect.not.objectContaining({ accepted: true })],
      ]);
    }
    expect(await paid()).toHaveLength(1);
    const accept = ['similar_reference'];
    expect([await approve(single.id, { accept }), await approve(ofFile.id, { accept })]).toMatchObject([
      { state: 'mined' },
      { state: 'paid' },
    ]);
    expect(await acceptedIn('transaction')).toEqual([[], accept, accept]);
  });

  test('stops a running file before a row whose doubt has appeared since the start', async () => {
    const rows = Array.from({ length: 700 }, (_, at): [string, string, string] => [ACME, `${at + 1}`, `R${at + 1}`]);
    const started = await file(rows, { wait: 0 });
    expect((await pay({ amount: '700000000', reference: 'R0700' })).state).toBe('mined');
    // The last row is not among the next rows of this request.
    let last = await file(rows, { wait: 0, run: started.run });
    expect([last.state, last.signed > started.signed]).toEqual(['paying', true]);
    last = await file(rows, { run: last.run });

    expect(last).toMatchObject({ state: 'incomplete', errors: [{ line: 700, reason: 'similar_reference' }] });
    const amounts = (await paid()).map(([, amount]) => amount);
    expect(new Set(amounts).size).toBe(last.signed + 1);
    expect([amounts.length, amounts.filter((amount) => amount === 700)]).toEqual([last.signed + 1, [700]]);
  });

  test("repeats a call and a transfer whose payee has changed, and doubts the payee's new address", async () => {
    const keys = [{ key: `${token}/call` }, { key: `${token}/pay` }];
    const both = async () => [await call(payee, {}, keys[0]), await pay({ receiver: payee }, keys[1])];
    const first = await both();
    await declare({}, MOVED);

    expect(await both()).toMatchObject(first.map(({ id }) => ({ id, state: 'mined' })));
    expect(await call(payee)).toMatchObject(doubtful({ reason: 'payee_changed' }, { reason: 'repeated_request' }));
    expect(await rpc('eth_sendTransaction', MOVED)).toMatchObject(doubtful({ reason: 'payee_changed' }));
    await treasury.declare([{ name: 'pay', roles: ['payer'] }], { payees: [{ name: 'Another', address: MOVED }] });
    expect(await both()).toMatchObject(first.map(({ id }) => ({ id, state: 'mined' })));
    expect(await paid()).toEqual([
      [ACME, 0.7],
      [ACME, 0.7],
    ]);
  });

  test('names the earlier transaction or request in every conflict of a key', async () => {
    await withApproval();
    const [signed, waiting] = [{ key: `${token}/signed` }, { key: `${token}/waiting` }];
    const { id: transactionId } = await pay({}, signed);
    const { id: approvalId } = await pay({ amount: '2000000' }, waiting);
    const reason = 'idempotency_conflict';

    for (const amount of ['5', '3000000']) {
      expect(await pay({ amount }, signed)).toMatchObject({ reason, transactionId });
      expect(await pay({ amount }, waiting)).toMatchObject({ reason, approvalId });
    }
    expect(await call(MOVED, {}, signed)).toMatchObject({ reason, transactionId });
  });

  test('finds a repeated request after another key of the account has taken over', async () => {
    const { id } = await pay({});
    await treasury.rollOut(ROTATION.declared);
    await treasury.declare([{ name: 'pay', roles: ['payer'] }, treasury.movePolicy([token])], { payees: [] });
    await treasury.moveFunds(token);
    expect(await pay({})).toMatchObject(doubtful({ reason: 'repeated_request', transactionId: id }));
  });
});
