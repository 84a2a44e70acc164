/**
 * On GoQuorum, a payer sends transfers, files and calls through REST and the plugin, in the coin, a public token and a
 * private one. The seed leaves out fields and flags, and repeats requests as after a lost answer: at once, with a
 * reference that a spreadsheet has altered, and after the payee's address has changed. The payer accepts no doubt.
 *
 * At the payer's node and the payee's, each payee must have the amount that was meant, or nothing. Every request that
 * left out nothing required must be paid.
 */
import { until } from '@quorum-operator/common/test/until.ts';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ASSETS, type Asset, CarelessPayer, mints } from './careless-payer.ts';
import { type Organization, PrivateNetwork } from './private-network.ts';

const { GOQUORUM_BIN, QUORUM_SEEDS = '1' } = process.env;

describe.skipIf(!GOQUORUM_BIN)('payments with fields left out, and repeated (GOQUORUM_BIN)', () => {
  const network = new PrivateNetwork();
  const account = network.hsms.alpha.account.address;
  const tokens: Record<Asset, string | undefined> = { coin: undefined, public: undefined, private: undefined };
  const payer = new CarelessPayer(network, tokens);

  beforeAll(async () => {
    await network.start(GOQUORUM_BIN!);
    const deploy = async (parties: object) => {
      const creation = { from: account, data: oddTokenCreation('standard', account, 10n ** 18n), ...parties };
      return network.mined((await network.call('alpha', '/', rpc('eth_sendTransaction', [creation]))).result);
    };
    [tokens.public, tokens.private] = await Promise.all([deploy({}), deploy({ privateFor: network.keys('bravo') })]);
  }, 300_000);
  afterAll(() => network.stop(), 60_000);

  /** Returns the sum of the addresses' balances in each asset. */
  async function holdings(at: Organization, addresses: readonly string[]): Promise<bigint[]> {
    const balance = async (token: string | undefined, address: string) =>
      token
        ? network.balanceAt(at, token, address)
        : BigInt(await network.atNode(at, 'eth_getBalance', [address, 'latest']));
    const sumOf = async (asset: Asset) => sum(await Promise.all(addresses.map((each) => balance(tokens[asset], each))));
    return Promise.all(ASSETS.map(sumOf));
  }
  const sum = (amounts: bigint[]) => amounts.reduce((total, amount) => total + amount, 0n);

  async function untilAllMined(): Promise<void> {
    const [row] = await network.stores.alpha.query<{ next: string }>('SELECT next FROM nonces');
    for (const at of ['alpha', 'bravo'] as const)
      await until(
        async () =>
          Number(await network.atNode(at, 'eth_getTransactionCount', [account, 'latest'])) >= Number(row!.next),
      );
  }

  test.each(QUORUM_SEEDS.split(',').map(Number))(
    'moves what was meant or nothing, and pays every complete request, with seed %i',
    async (seed) => {
      const orders = payer.plan(seed, { rest: 8, plugin: 2 });
      const before = await holdings('alpha', [account]);
      await payer.pay(orders);
      await untilAllMined();

      const paid = [];
      const rows = orders.flatMap((order) => order.rows.map((row) => ({ order, ...row })));
      for (const row of rows) {
        const { order, amount, addresses } = row;
        // bravo is the payees' node.
        const [received, booked] = await Promise.all([holdings('bravo', addresses), holdings('alpha', addresses)]);
        const isPaid = order.wasComplete || sum(booked) > 0n;
        const meant = ASSETS.map((asset) => (isPaid && asset === order.asset ? amount : 0n));
        expect.soft({ received, booked }, order.log.join('\n')).toEqual({ received: meant, booked: meant });
        if (isPaid) paid.push(row);
      }
      const debits = paid.filter(({ order }) => !mints(order));
      const spent = (await holdings('alpha', [account])).map((balance, at) => before[at]! - balance);
      expect(spent).toEqual(
        ASSETS.map((asset) => sum(debits.filter(({ order }) => order.asset === asset).map(({ amount }) => amount))),
      );
      expect(paid.length).toBeGreaterThan(rows.length / 2);
    },
    600_000,
  );
});
