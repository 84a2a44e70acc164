/** Tests on GoQuorum that one tenant cannot fail or delay the payments of its host or of another tenant. */
import { rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { toBeHex, Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BLOCK_GAS, BURNS_A_BLOCK, HostedNetwork, sends, sign } from './hosted-network.ts';
import type { Treasury } from './treasury.ts';

const { GOQUORUM_BIN, QUORUM_NIGHTLY } = process.env;

/** An endless loop, so the estimate runs it about ten times with nearly all gas. */
const slowEstimates = (count: number) =>
  Array.from({ length: count }, (_, id) => rpc('eth_estimateGas', [{ data: '0x5b600056' }], id));

describe.skipIf(!GOQUORUM_BIN || QUORUM_NIGHTLY !== '1' || !postgresBinaries())(
  'tenants beside others (QUORUM_NIGHTLY=1, GOQUORUM_BIN, Postgres)',
  { timeout: 300_000 },
  () => {
    const hosted = new HostedNetwork();
    const { host, tenants } = hosted;
    const tokens = new Map<Treasury, string>();
    let payments = 0;

    /** Returns the number of blocks that a payment took, by the chain. */
    async function pay(payer: Treasury): Promise<number> {
      const before = await host.chain.getBlockNumber();
      const transfer = { token: tokens.get(payer), receiver: toBeHex(0x50_000, 20), amount: '1', wait: 60 };
      const { body } = await payer.pay('alice', { ...transfer, reference: `payment/${++payments}` });
      expect(body).toMatchObject({ state: 'mined' });
      return (await host.chain.getTransactionReceipt(body.hash))!.blockNumber - before;
    }

    /** Pays as the host and as a tenant until `load` has ended. Both must count their node as up throughout. */
    async function payDuring<T>(load: Promise<T>): Promise<T> {
      let isOver = false;
      const keepPaying = async (payer: Treasury) => {
        while (!isOver) {
          await pay(payer);
          expect((await payer.ops(0, '/metrics')).text).toMatch(/^quorum_door_nodes_up 1$/m);
        }
      };
      const ended = load.finally(() => {
        isOver = true;
      });
      return (await Promise.all([ended, keepPaying(host), keepPaying(tenants[0]!)]))[0];
    }

    async function fullBlocksInPool(): Promise<number> {
      const pool = await host.chain.send('txpool_inspect', []);
      return JSON.stringify(pool).split(` ${BLOCK_GAS} gas`).length - 1;
    }

    beforeAll(async () => {
      await hosted.start({ validators: 1, members: 1 }, ['payer']);
      for (const payer of [host, ...tenants]) tokens.set(payer, (await hosted.newFile(payer, 0)).token);
    }, 300_000);
    afterAll(() => hosted.stop(), 120_000);

    test('fails only the batch that outlasts the timeout', async () => {
      const slow = await hosted.directTenant('slow');
      const responses = await payDuring(slow(slowEstimates(100)));
      expect(responses).toHaveLength(100);
      expect(responses[0].error.data.reason).toMatch(/^node_(busy|unavailable)$/);
    });

    test.each([2, 4])('pays for a tenant while %i others have six slow reads each', async (count) => {
      const others = [];
      for (let at = 0; at < count; at += 1) others.push(await hosted.directTenant(`reader-${count}-${at}`));
      await payDuring(Promise.all(others.flatMap((read) => Array.from({ length: 6 }, () => read(slowEstimates(20))))));
    });

    test('holds the share when the node refuses a copy before each transaction', async () => {
      const copier = await hosted.directTenant('copier');
      const sent = [];
      for (let round = 0; round < 8; round += 1) {
        const wallet = Wallet.createRandom();
        const pair = (nonce: number) => [1, 0].map((gasPrice) => sign(wallet, nonce, { ...BURNS_A_BLOCK, gasPrice }));
        sent.push(sends(await Promise.all([0, 1, 2, 3, 4, 5].flatMap(pair))));
      }
      const answered = Promise.all(sent.map(copier));
      await expect.poll(fullBlocksInPool, { timeout: 10_000 }).toBeGreaterThan(3);
      expect(await fullBlocksInPool()).toBeLessThanOrEqual(7);
      expect(await pay(host)).toBeLessThanOrEqual(8);
      await answered;
      await expect.poll(fullBlocksInPool, { timeout: 60_000 }).toBe(0);
    });

    test('admits one share of transactions behind gaps, also after the gateway and the node restart', async () => {
      const hoarder = await hosted.directTenant('hoarder');
      const wallets = [Wallet.createRandom(), Wallet.createRandom()];
      const behindGap = (at: number) =>
        Promise.all([1, 2, 3, 4, 5, 6].map((nonce) => sign(wallets[at]!, nonce, BURNS_A_BLOCK)));
      await hoarder(sends(await behindGap(0)));
      await hosted.restart(hosted.members[0]!);
      const refused = await hoarder(sends(await behindGap(1)));
      expect(refused.map(({ error }: { error?: { data: { reason: string } } }) => error?.data.reason)).toEqual(
        Array(6).fill('over_share'),
      );
      expect(await fullBlocksInPool()).toBe(6);
      expect(await pay(tenants[0]!)).toBeLessThanOrEqual(3);
      await hoarder(sends([await sign(wallets[0]!, 0)]));
      expect(await pay(host)).toBeLessThanOrEqual(9);
      await expect.poll(() => hosted.nonceOf(wallets[0]!.address), { timeout: 60_000 }).toBe(7);
    });
  },
);
