/** The doubt `wrong_parties`. The balance at the payee's own node shows whether a payment arrived. */
import { until } from '@quorum-operator/common/test/until.ts';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { getCreateAddress } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Gateway, type Organization, PrivateNetwork } from './private-network.ts';
import { erc20 } from './treasury.ts';

const binary = process.env.GOQUORUM_BIN;
const PAYEE = `0x${'cd'.repeat(20)}`;

describe.skipIf(!binary)('the parties of a private contract (GOQUORUM_BIN)', { timeout: 120_000 }, () => {
  const network = new PrivateNetwork();
  const [alpha, bravo] = [network.hsms.alpha.account.address, network.hsms.bravo.account.address];
  let payments = 0;

  beforeAll(() => network.start(binary!), 300_000);
  afterAll(() => network.stop(), 60_000);

  /** Creates a token at alpha's Tessera, from an account that no signer has. */
  async function create(holder: string, others: Organization[], more = {}): Promise<string> {
    const parties = { privateFor: network.keys(...others), ...more };
    return network.mined(
      await network.sendRaw('alpha', null, oddTokenCreation('standard', holder, 10n ** 6n), parties),
    );
  }

  async function pay(gateway: Gateway, token: string, privateFor: string[], more = {}) {
    const body = { token, receiver: PAYEE, amount: '10', reference: `invoice ${++payments}`, privateFor, wait: 60 };
    const response = await network.call(gateway, '/v1/transfers', { ...body, ...more });
    if (response.hash !== undefined) await network.mined(response.hash);
    return response;
  }

  const doubt = (verb: 'omits' | 'names', organization: Organization, key = network.keys(organization)[0]) => ({
    reason: 'doubtful_payment',
    doubts: [{ reason: 'wrong_parties', message: expect.stringContaining(`${verb} ${key} (${organization}/`) }],
  });
  const PAID = { state: 'mined' };

  async function untilIndexed(hash: string): Promise<void> {
    const sql = 'SELECT FROM ledger_transactions WHERE hash = $1 AND status = 1';
    await until(async () => (await network.stores.bravo.query(sql, [hash])).length > 0);
  }

  test('stops a transaction that omits a party on every route, also after one was accepted', async () => {
    const creation = { from: alpha, data: oddTokenCreation('standard', alpha, 10n ** 6n) };
    const send = (method: string, fields: object) => network.call('alpha', '/', rpc(method, [fields]));
    const privateFor = network.keys('bravo');
    const token = await network.mined((await send('eth_sendTransaction', { ...creation, privateFor })).result);
    const data = erc20.encodeFunctionData('transfer', [PAYEE, 10]);
    const rows = [{ recipient: PAYEE, amount: '0.01', reference: 'row' }];
    const call = { to: token, signature: 'setDecimals(uint8)', arguments: ['2'] };

    for (const refusal of [
      await pay('alpha', token, []),
      await pay('alpha', token, [], { dryRun: true }),
      await network.call('alpha', '/v1/payment-files', { token, rows, privateFor: [] }),
      await network.call('alpha', '/v1/calls', { ...call, privateFor: [] }),
      (await send('eth_sendTransaction', { from: alpha, to: token, data, privateFor: [] })).error?.data,
      (await send('eth_signTransaction', { from: alpha, to: token, data, privateFor: [], nonce: '0x1' })).error?.data,
    ])
      expect(refusal).toMatchObject(doubt('omits', 'bravo'));
    expect(Number(await network.atNode('alpha', 'eth_getTransactionCount', [alpha, 'pending']))).toBe(1);

    const balances = () => Promise.all((['alpha', 'bravo'] as const).map((at) => network.balanceAt(at, token, PAYEE)));
    expect(await pay('alpha', token, [], { accept: ['wrong_parties'] })).toMatchObject(PAID);
    expect(await balances()).toEqual([10n, 0n]);
    await network.restartGateway('alpha');
    expect(await pay('alpha', token, [])).toMatchObject(doubt('omits', 'bravo'));
    expect(await pay('alpha', token, privateFor)).toMatchObject(PAID);
    expect(await balances()).toEqual([20n, 10n]);
  });

  test.each(['alpha', 'deployment'] as const)("knows the parties of another account's contract at %s", async (at) => {
    const token = await create(alpha, ['bravo']);

    expect(await pay(at, token, [])).toMatchObject(doubt('omits', 'bravo'));
    expect(await pay(at, token, network.keys('bravo', 'charlie'))).toMatchObject(doubt('names', 'charlie'));
    expect(await pay(at, token, network.keys('alpha', 'bravo'))).toMatchObject(PAID);
    expect(await network.balanceAt('bravo', token, PAYEE)).toBe(10n);
  });

  test('knows the parties of a contract that a contract created', async () => {
    const to = getCreateAddress({ from: await create(alpha, ['bravo']), nonce: 1 });
    const request = rpc('eth_sendTransaction', [{ from: alpha, to, data: '0x01', privateFor: [] }]);

    expect((await network.call('alpha', '/', request)).error?.data).toMatchObject(doubt('omits', 'bravo'));
  });

  test('knows the creator and the senders at a party that did not create the contract', async () => {
    const token = await create(bravo, ['bravo', 'charlie']);
    const data = erc20.encodeFunctionData('transfer', [PAYEE, 0]);
    await untilIndexed(await network.sendRaw('charlie', token, data, { privateFor: network.keys('alpha', 'bravo') }));

    expect(await pay('bravo', token, network.keys('charlie'))).toMatchObject(doubt('omits', 'alpha'));
    expect(await pay('bravo', token, network.keys('alpha'))).toMatchObject(doubt('omits', 'charlie'));
    expect(await pay('bravo', token, network.keys('alpha', 'charlie'))).toMatchObject(PAID);
    expect(await network.balanceAt('charlie', token, PAYEE)).toBe(10n);
  });

  test('needs the ledger or a privacy flag once the node has pruned the state of the creation', async () => {
    const [indexed, flagged, unknown] = await Promise.all([
      create(bravo, ['bravo']),
      create(alpha, ['bravo'], { privacyFlag: 1 }),
      create(alpha, ['bravo']),
    ]);
    await untilIndexed(await network.sendRaw('alpha', null, '0x00', { privateFor: [] }));
    await Promise.all([network.restartNode('alpha'), network.restartNode('bravo')]);
    await Promise.all([network.restartGateway('alpha'), network.restartGateway('bravo')]);

    expect(await pay('bravo', indexed, [])).toMatchObject(doubt('omits', 'alpha'));
    expect(await pay('alpha', flagged, [], { privacyFlag: 1 })).toMatchObject(doubt('omits', 'bravo'));
    expect(await pay('alpha', unknown, [])).toMatchObject(PAID);
  });

  test("accepts either key of a party after a rotation, and the sender's new key", async () => {
    const token = await create(alpha, ['bravo']);
    const rotated = {
      alpha: network.tessera('alpha').generateKey('new'),
      bravo: network.tessera('bravo').generateKey('new'),
    };
    for (const name of ['alpha', 'bravo'] as const) await network.tessera(name).restart(['new', 'tm']);
    network.listKeys(rotated);

    await expect
      .poll(() => pay('alpha', token, []), { timeout: 30_000 })
      .toMatchObject(doubt('omits', 'bravo', rotated.bravo));
    expect(await pay('alpha', token, [rotated.bravo], { privateFrom: rotated.alpha })).toMatchObject(PAID);
    expect(await pay('alpha', token, [rotated.alpha, ...network.keys('bravo')])).toMatchObject(PAID);
    expect(await network.balanceAt('bravo', token, PAYEE)).toBe(20n);
  });
});
