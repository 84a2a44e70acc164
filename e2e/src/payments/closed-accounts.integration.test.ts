import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CHAIN, erc20, Treasury } from './treasury.ts';

const receiver = `0x${'aa'.repeat(20)}`;

describe.skipIf(!postgresBinaries())(
  `an account that no policy names, on ${CHAIN} (Postgres)`,
  { timeout: 90_000 },
  () => {
    const treasury = new Treasury();
    let token: string;

    const payments = () => ({
      name: 'payments',
      accounts: ['default'],
      roles: ['payer'],
      tokens: [{ address: token, approval: { count: 2, roles: ['approver'] } }],
    });
    /** `carol` has only the role approver. */
    const take = (amount: number, more: object = {}) =>
      treasury.pay('carol', { account: 'reserve', token, receiver, amount: String(amount), wait: 30, ...more });
    const taken = async () =>
      (await treasury.transfersOnChain(token)).filter(({ to }) => to === receiver).map(({ amount }) => Number(amount));
    const closed = async () => (await treasury.status(0)).policies?.closedAccounts;

    beforeAll(async () => {
      await treasury.start();
      await treasury.rollOut([{ name: 'default' }, { name: 'reserve' }]);
      [token] = (await treasury.newTokens(1)) as [string];
      const funding = {
        account: 'default',
        token,
        receiver: treasury.addressOf('reserve'),
        amount: '500000',
        wait: 30,
      };
      expect((await treasury.pay('alice', funding)).body.state).toBe('mined');
    }, 240_000);
    afterAll(() => treasury.stop(), 60_000);

    test('signs nothing for any user once a policy names another account', async () => {
      await treasury.declare([payments()]);
      const refusal = { reason: 'policy_refused', rule: 'policyDefault' };
      expect((await take(200_000)).body).toMatchObject({ status: 403, ...refusal });
      expect((await take(200_000, { dryRun: true })).body).toMatchObject({ verdict: 'refused', ...refusal });

      const from = treasury.addressOf('reserve');
      const data = erc20.encodeFunctionData('transfer', [receiver, 200_000]);
      const typed = {
        types: { Order: [{ name: 'id', type: 'uint8' }] },
        primaryType: 'Order',
        domain: {},
        message: { id: 1 },
      };
      for (const [method, ...params] of [
        ['eth_sendTransaction', { from, to: token, data }],
        ['eth_signTransaction', { from, to: token, data, nonce: '0x0' }],
        ['eth_sign', from, '0x01'],
        ['personal_sign', '0x01', from],
        ['eth_signTypedData_v4', from, typed],
      ] as const) {
        for (const user of ['carol', 'adele'] as const)
          expect(
            (await treasury.rpc(user, method, params, { scopes: `rpc://${method}` })).error?.data,
            method,
          ).toMatchObject(refusal);
      }
      expect(await closed()).toEqual(['reserve']);
      expect(await treasury.nextNonce('reserve')).toBe(0);
      expect(await taken()).toEqual([]);
    });

    test('is open to every user with policyDefault Allow, and without policies', async () => {
      await treasury.declare([payments()], { policyDefault: 'Allow' });
      expect((await take(1)).body.state).toBe('mined');
      expect(await closed()).toEqual([]);
      await treasury.declare([]);
      expect((await take(2)).body.state).toBe('mined');
      expect(await taken()).toEqual([1, 2]);
    });
  },
);
