import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { moveStep } from '@quorum-operator/cli/test/payments/move-step.ts';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { PAYEES_FILE } from '@quorum-operator/common/policies/document.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { referenceIn } from '@quorum-operator/signer-sidecar/adapters/geth/erc20.ts';
import { SendWindows } from '@quorum-operator/signer-sidecar/features/transactions/send-window.ts';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { Transaction, toBeHex, toQuantity, Wallet } from 'ethers';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { Administrators } from './administrators.ts';
import { GWEI, PricedChain } from './priced-chain.ts';
import { erc20, ROTATION, Treasury, type User } from './treasury.ts';

describe.skipIf(!postgresBinaries() || !process.env.GOQUORUM_BIN)('gas with a price (GOQUORUM_BIN, Postgres)', () => {
  const network = new PricedChain();
  const treasury = new Treasury(network);
  let token: string;
  /** Each test has its own payee, whose address is also the key and the reference. */
  let payee = toBeHex(0x3000, 20);

  beforeAll(async () => {
    await treasury.start();
    token = (await treasury.newTokens(1))[0]!;
    await network.setMinimum(2n * GWEI);
  }, 400_000);
  afterAll(() => treasury.stop(), 60_000);
  // The gateways know only of 1 gwei, so a payment stays pending until it is replaced.
  beforeEach(async () => {
    payee = toBeHex(BigInt(payee) + 1n, 20);
    await treasury.declare([]);
    await treasury.declarePrice(GWEI);
  });

  const pay = async (more: object = {}, key = payee) =>
    (await treasury.pay('alice', { token, receiver: payee, amount: '25', reference: payee, ...more }, { key })).body;
  const replace = async (user: User, id: string, body: object = {}) =>
    (await treasury.call(user, `/v1/transactions/${id}/replace`, body)).body;
  const read = async (id: string) =>
    (await treasury.call('alice', `/v1/transactions/${id}`, undefined, { gateway: 1 })).body;
  const received = async (owner = payee, to = token) =>
    Number(await treasury.chain.call({ to, data: erc20.encodeFunctionData('balanceOf', [owner]) }));
  const coin = () => treasury.chain.getBalance(treasury.account);
  const transferTo = (to: string, amount: number) => ({ data: erc20.encodeFunctionData('transfer', [to, amount]) });

  async function ended(id: string) {
    await until(async () => (await read(id)).state !== 'sent', undefined, 90_000);
    return read(id);
  }

  test('refuses a payment and its dry run without coin for gas, and names the address to fund', async () => {
    const { account } = treasury;
    expect(await pay()).toMatchObject({ status: 422, reason: 'insufficient_funds', account });
    const { code, stdout } = await quorum(
      'pay',
      '25',
      payee,
      '--units=base',
      '--token',
      token,
      '--dry-run',
      '-o',
      'json',
      ...(await treasury.login('alice')),
    );
    expect([code, JSON.parse(stdout)]).toMatchObject([
      1,
      { verdict: 'refused', reason: 'insufficient_funds', message: expect.stringContaining(account) },
    ]);
    await treasury.fund(account);
  });

  test('signs nothing below the declared minimum, and records the fee that left the account', async () => {
    const before = await coin();
    await treasury.declarePrice(2n * GWEI);
    for (const method of ['eth_sendTransaction', 'eth_signTransaction']) {
      for (const price of [0n, GWEI]) {
        const fields = { from: treasury.account, to: payee, nonce: '0x0', gasPrice: toQuantity(price) };
        const { error } = await treasury.rpc('alice', method, [fields]);
        expect(error.data).toMatchObject({ reason: 'rejected', minGasPrice: '2000000000' });
      }
    }
    const paid = await pay({ wait: 60 });
    const gasFee = String(before - (await coin()));
    expect([paid, await read(paid.id)]).toMatchObject([{ gasFee }, { state: 'mined', nonce: 0, gasFee }]);
  });

  test('a repriced payment keeps the reference in its calldata, under a token rule', async () => {
    await treasury.declare([{ name: 'p', everyone: true, tokens: [{ address: token, maxPerTransaction: '25' }] }]);
    const { id } = await pay({ sendReference: true });
    const { hash } = await replace('alice', id, { gasPrice: String(2n * GWEI) });
    expect(await pay({ sendReference: true, wait: 60 })).toMatchObject({ id, hash, received: '25' });
    expect(referenceIn((await treasury.chain.getTransaction(hash))!.data)).toBe(payee);
  });

  test('pays a payee of spec.payees and a confirmed one by name, in a token and in the coin', async () => {
    const [listed, confirmed] = [payee, toBeHex(0x4000, 20)];
    const admins = new Administrators(treasury);
    const policy = { name: 'payees', roles: ['payer'], tokens: [{ address: token, confirmedPayees: true }] };
    const payees = [{ name: 'Acme GmbH', address: listed }];
    await treasury.declare([policy], { payees, selfServicePayees: true });
    // `declare` never removes this file.
    onTestFinished(() => rmSync(treasury.pki.file(PAYEES_FILE)));
    await treasury.declarePrice(2n * GWEI);
    const propose = () =>
      treasury.call('bob', '/v1/payee-proposals', { payees: [{ name: 'Bolt AG', address: confirmed }] });
    const { id } = await until(async () => (await propose()).body.proposal);
    const payName = (receiver: string, more: object = {}) => {
      const reference = randomUUID();
      return pay({ receiver, reference, wait: 60, ...more }, reference);
    };
    const before = await coin();
    expect(await payName('Bolt AG')).toMatchObject({ reason: 'invalid_params' });
    await admins.agree(id, ['adele']);

    const paid = [await payName('Acme GmbH'), await payName('Bolt AG', { amount: '7' })];
    await treasury.declare([{ name: 'coin', roles: ['payer'] }], { payees, selfServicePayees: true });
    for (const name of ['Acme GmbH', 'Bolt AG']) paid.push(await payName(name, { token: undefined, amount: '1000' }));
    expect(paid).toMatchObject(Array(4).fill({ state: 'mined' }));
    expect([await received(listed), await received(confirmed)]).toEqual([25, 7]);
    for (const address of [listed, confirmed]) expect(await treasury.chain.getBalance(address)).toBe(1_000n);
    const receipts = await Promise.all(paid.map(({ hash }) => treasury.chain.getTransactionReceipt(hash)));
    const fees = receipts.map((receipt) => receipt!.gasUsed * 2n * GWEI);
    expect(paid.map(({ gasFee }) => BigInt(gasFee))).toEqual(fees);
    expect(before - (await coin())).toBe(fees.reduce((sum, fee) => sum + fee, 2_000n));
  });

  describe('with an approval rule for the coin', () => {
    const ONE = 10n ** 16n;
    const methods = ['eth_sendTransaction' as const, 'eth_signTransaction' as const];
    const open = { name: 'small', roles: ['payer'], methods, contractCreation: true };
    const large = (role = 'approver') => ({ ...open, name: 'large', valueApproval: { roles: [role] } });
    const inCoin = { token: undefined, amount: String(ONE) };
    const plugin = async (...args: string[]) => quorum(...args, ...(await treasury.login('carol')));
    beforeAll(() => treasury.fund(treasury.account));

    test('a transfer waits, is recorded without a token, and can be repriced once approved', async () => {
      await treasury.declare([large('board')]);
      const { next } = (await treasury.call('adele', '/v1/events?after=now')).body;
      expect(await pay({ ...inCoin, dryRun: true })).toMatchObject({ verdict: 'needs_approval', policy: 'large' });
      const { id, approval } = await pay(inCoin);
      expect(approval).toMatchObject({ state: 'pending', token: 'native', amountText: '0.01 coins', warnings: [] });
      expect((await pay(inCoin)).id).toBe(id);
      expect(await pay(inCoin, 'c0')).toMatchObject({ reason: 'reference_conflict', matches: { token: true } });
      await treasury.declare([large()]);
      expect((await plugin('approvals')).stdout).toMatch(new RegExp(`${id} .* 0.01 coins +native +${payee}`));
      const { body: sent } = await treasury.call('carol', `/v1/approvals/${id}/approve`, { wait: 0 }, { gateway: 1 });
      const { hash } = await replace('alice', sent.id, { gasPrice: String(2n * GWEI) });
      expect(await ended(sent.id)).toMatchObject({ hash, approvalId: id, approvers: [{ subject: 'carol' }] });
      expect(await treasury.chain.getBalance(payee)).toBe(ONE);

      const { events } = (await treasury.call('adele', `/v1/events?after=${next}&types=approval.requested&wait=9`))
        .body;
      const entries = await treasury.store.query<{ payment: object }>(
        "SELECT entry::jsonb #> '{purpose,payment}' AS payment FROM audit WHERE entry::jsonb #>> '{purpose,payment,approvalId}' = $1",
        [id],
      );
      expect(entries).toHaveLength(3);
      for (const record of [events[0].data, ...entries.map(({ payment }) => payment)]) {
        expect(record).toMatchObject({ approvalId: id, recipient: payee, amountText: '0.01 coins' });
        expect(record).not.toHaveProperty('token');
      }
    });

    test('split payments take only the daily limit, and then no path sends value without approval', async () => {
      await treasury.declarePrice(2n * GWEI);
      await treasury.declare([{ ...open, maxValuePerDay: String(3n * ONE - 1n) }, large()]);
      const parts = await Promise.all(
        ['c1', 'c2', 'c3'].map((key) => pay({ ...inCoin, reference: key, wait: 60 }, key)),
      );
      expect(parts.map(({ state }) => state).sort()).toEqual(['awaiting_approval', 'mined', 'mined']);
      const fields = { from: treasury.account, value: toQuantity(ONE), nonce: toQuantity(await treasury.nextNonce()) };
      for (const method of methods)
        for (const call of [{ to: payee }, { to: payee, data: '0x12345678' }, { data: '0x00' }])
          expect((await treasury.rpc('alice', method, [{ ...fields, ...call }])).error.data.reason).toBe(
            'approval_required',
          );
      const rows = ['c4', 'c5'].map((reference) => ({ recipient: payee, amount: '0.0050', reference }));
      const { body: file } = await treasury.call('alice', '/v1/payment-files', { rows, token: 'native' });
      expect(file.state).toBe('awaiting_approval');
      expect(await treasury.chain.getBalance(payee)).toBe(2n * ONE);
      expect(await plugin('approvals', 'approve', file.approval.id, '--yes')).toMatchObject({
        code: 0,
        stderr: expect.stringMatching(/amount: +0.01 coins/),
      });
      expect(await treasury.chain.getBalance(payee)).toBe(3n * ONE);
    });
  });

  test('a payment that is sent again by hand at a higher price is paid once, and listed once', async () => {
    const before = await coin();
    const { id, hash: first } = await pay();
    const hash = await treasury.replaceByHand(first);
    expect(await pay({ wait: 60 })).toMatchObject({ id, hash, state: 'mined', received: '25' });
    expect(await pay({}, 'another')).toMatchObject({ reason: 'reference_conflict', holder: { outcome: 'moved' } });
    expect(await read(first)).toMatchObject({
      id,
      hash,
      earlierHashes: [first],
      gasFee: String(before - (await coin())),
    });
    expect(
      (await treasury.call('adele', `/v1/transactions?all=true&recipient=${payee}`)).body.transactions,
    ).toMatchObject([{ id }]);
    expect(await received()).toBe(25);
  });

  test('a replacement that pays the payee another amount keeps the key and the reference until it is settled', async () => {
    const { id, hash } = await pay();
    const replacedBy = await treasury.replaceByHand(hash, transferTo(payee, 24));
    for (const wait of [60, 0])
      expect(await pay({ wait })).toMatchObject({ outcome: 'unconfirmed', transactionId: id });
    expect(await read(id)).toMatchObject({ state: 'replaced', outcome: 'unconfirmed', replacedBy });
    expect((await pay({}, 'another')).reason).toBe('reference_conflict');
    await treasury.call('adele', `/v1/transactions/${id}/settle`, { paid: false, reason: 'another invoice' });
    expect([(await pay()).reason, (await pay({ dryRun: true })).verdict, await received()]).toEqual([
      'not_moved',
      'allowed',
      24,
    ]);
  });

  test('a replacement that pays another payee frees the reference', async () => {
    const { id, hash } = await pay();
    const replacedBy = await treasury.replaceByHand(hash, transferTo(toBeHex(0x2fff, 20), 25));
    expect(await ended(id)).toMatchObject({ state: 'replaced', replacedBy });
    expect([(await pay({ dryRun: true })).verdict, await received()]).toEqual(['allowed', 0]);
  });

  test("one command reprices a queue under the sender's policy, and counts each token amount once", async () => {
    const tokens = [{ address: token, maxPerDay: '75' }];
    await treasury.declare([{ name: 'queue', roles: ['payer'], tokens, maxValuePerTransaction: String(10n ** 15n) }]);
    const queue = [await pay(), await pay({ reference: 'b' }, 'b'), await pay({ reference: 'c' }, 'c')];
    const { id, nonce } = await read(queue[0].id);
    await treasury.store.query("UPDATE transactions SET created_at = now() - interval '4 minutes' WHERE id = $1", [id]);
    await expect.poll(() => treasury.status(0)).toMatchObject({ stuck: [{ address: treasury.account, nonce }] });
    expect((await replace('alice', id, { gasPrice: String(GWEI) })).reason).toBe('not_replaceable');
    await treasury.declarePrice(2n * GWEI);
    expect((await replace('bob', id)).reason).toBe('not_found');
    for (const user of ['alice', 'adele'] as const) {
      for (const cancel of [false, true])
        expect((await replace(user, id, { cancel, gasPrice: String(5_000n * GWEI) })).rule).toBe(
          'maxValuePerTransaction',
        );
    }
    await treasury.call('adele', '/v1/accounts/default/freeze', {});
    expect((await replace('alice', id)).reason).toBe('account_frozen');
    await treasury.call('adele', '/v1/accounts/default/unfreeze', {});

    const { stdout, stderr } = await quorum(
      'replace',
      `${treasury.account}:${nonce}`,
      '--following',
      '-o',
      'json',
      ...(await treasury.login('adele')),
    );
    expect(JSON.parse(stdout).replacements, stderr).toMatchObject(
      queue.map((each) => ({ id: each.id, gasPrice: '2000000000' })),
    );
    for (const each of queue)
      expect(await ended(each.id)).toMatchObject({ outcome: 'moved', reference: each.reference });
    expect([(await pay()).id, await received(), (await replace('alice', id)).reason]).toEqual([
      id,
      75,
      'not_replaceable',
    ]);
  });

  test('a cancelled payment frees its reference, but neither its key nor its approval pays it', async () => {
    const approval = { above: '25', count: 1, roles: ['approver'] };
    await treasury.declare([{ name: 'cancel', roles: ['payer'], tokens: [{ address: token, approval }] }]);
    const before = await coin();
    const request = await pay({ amount: '26', reference: 'large' }, 'large');
    const approve = async () => (await treasury.call('carol', `/v1/approvals/${request.id}/approve`, { wait: 0 })).body;
    const payments = [await pay(), await approve()];
    await treasury.declarePrice(2n * GWEI);
    for (const { id } of payments) {
      const { hash } = await replace('alice', id, { cancel: true });
      expect(await ended(id)).toMatchObject({ state: 'replaced', replacedBy: hash, gasFee: String(42_000n * GWEI) });
    }
    expect([(await pay()).reason, (await approve()).reason]).toEqual(['cancelled', 'approval_closed']);
    expect([(await pay({ dryRun: true })).verdict, await received(), before - (await coin())]).toEqual([
      'allowed',
      0,
      84_000n * GWEI,
    ]);
  });

  test('an administrator frees the nonce of an account that was closed meanwhile', async () => {
    await treasury.fund(treasury.account);
    const { id } = await pay();
    await treasury.declare([{ name: 'other', accounts: ['reserve'], roles: ['payer'] }]);
    await treasury.declarePrice(2n * GWEI);
    expect((await replace('alice', id)).rule).toBe('policyDefault');
    const { hash } = await replace('adele', id, { cancel: true });
    expect(await ended(id)).toMatchObject({ state: 'replaced', replacedBy: hash });
    expect(await received()).toBe(0);
  });

  test("an administrator cannot raise a closed account's cancellation again and again", async () => {
    const { id } = await pay();
    await treasury.declare([{ name: 'other', accounts: ['reserve'], roles: ['payer'] }]);
    // A stand-in for validators that leave the cancellation out at every price.
    const isLeftOut = vi.spyOn(SendWindows.prototype, 'isLeftOut').mockReturnValue(true);
    onTestFinished(() => isLeftOut.mockRestore());
    expect((await replace('adele', id, { cancel: true })).gasPrice).toBe('1100000000');
    expect((await replace('adele', id, { cancel: true })).rule).toBe('policyDefault');
    await treasury.declarePrice(2n * GWEI);
    const { hash } = await replace('adele', id, { cancel: true });
    expect(await ended(id)).toMatchObject({ state: 'replaced', replacedBy: hash });
  });

  test.each([false, true])('the first version counts if it is mined instead (cancel: %s)', async (cancel) => {
    const before = await coin();
    const { id, hash } = await pay();
    const raw = Transaction.from((await treasury.chain.getTransaction(hash))!).serialized;
    expect(await replace('alice', id, { cancel, gasPrice: '1500000000' })).toMatchObject({ id, cancel });
    expect((await pay({}, 'another')).reason).toBe('reference_conflict');
    await treasury.chain.waitForTransaction(await network.sendToValidator(raw));
    expect(await pay({ wait: 60 })).toMatchObject({
      id,
      hash,
      state: 'mined',
      gasFee: String(before - (await coin())),
    });
    expect(await received()).toBe(25);
    await network.setMinimum(2n * GWEI);
  });

  test("a payment is mined while another account's transfer to the same new payee waits in the pool", async () => {
    const other = Wallet.createRandom(treasury.chain);
    const listing = await treasury.sendFromOutside(null, oddTokenCreation('holderList', treasury.account, 1_000n));
    await treasury.declarePrice(2n * GWEI);
    await Promise.all([
      treasury.fund(other.address),
      pay({ token: listing, receiver: other.address, reference: 'other', wait: 60 }, 'other'),
    ]);
    await other.sendTransaction({ to: listing, ...transferTo(payee, 1), gasLimit: 200_000, gasPrice: GWEI, type: 0 });
    const balance = { to: listing, data: erc20.encodeFunctionData('balanceOf', [payee]), blockTag: 'pending' };
    await until(async () => Number(await treasury.chain.call(balance)) === 1);
    expect(await pay({ token: listing, wait: 60 })).toMatchObject({ state: 'mined' });
    expect(await received(payee, listing)).toBe(25);
  });

  test('the commands that a rotation prints empty the old key', async () => {
    await treasury.declarePrice(2n * GWEI);
    await treasury.rollOut(ROTATION.declared);
    const flags = await treasury.login('adele');
    const step = () => moveStep(flags.slice(0, -2), treasury.account, treasury.addressOf('second'), token);
    for (const count of [2, 1]) {
      const commands = (await step()).detail!.match(/(?<=kubectl quorum )pay .*(?= --signer)/g)!;
      expect(commands).toHaveLength(count);
      for (const command of commands) expect(await quorum(...command.split(' '), ...flags)).toMatchObject({ code: 0 });
    }
    expect([await coin(), await received(treasury.account)]).toEqual([0n, 0]);
    await treasury.fund(treasury.account, 42_000n * GWEI);
    expect((await step()).done).toBe(true);
  });
});
