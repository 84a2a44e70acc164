/** Transactions between a member and a validator with geth's default pool, on GoQuorum. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@quorum-operator/common/test/until.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { post, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { decodeRlp, toQuantity, Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { PrivateOrganization } from '../signer/private-organization.ts';
import { BLOCK_GAS, BURNS_A_BLOCK, crowd, DEFAULT_POOL, HostedNetwork, sends, sign } from './hosted-network.ts';

const { GOQUORUM_BIN, QUORUM_NIGHTLY } = process.env;
const RECONNECTIONS = 'quorum_door_peer_reconnections_total';

describe.skipIf(!GOQUORUM_BIN || QUORUM_NIGHTLY !== '1' || !postgresBinaries())(
  'stranded transactions (QUORUM_NIGHTLY=1, GOQUORUM_BIN, Postgres)',
  { timeout: 600_000 },
  () => {
    describe('with one validator', () => {
      const hosted = new HostedNetwork();
      const { host } = hosted;
      beforeAll(() => hosted.start({ validators: 1, members: 1, extraArgs: DEFAULT_POOL }), 300_000);
      afterAll(() => hosted.stop(), 120_000);

      test('mines a pending file after the validator restarts on a busy chain', async () => {
        const file = await hosted.newFile(host, 400);
        await hosted.fillBlocks(15);
        await hosted.signFile(file);
        await hosted.restart(hosted.network.validators[0]!);
        await hosted.expectPaidOnce(file, 90);
      });

      test('mines a file while other accounts have 3,800 transactions pending', async () => {
        const [file, others] = await Promise.all([hosted.newFile(host, 300), crowd(100, 38)]);
        await hosted.fillBlocks(15);
        await hosted.sendTo(hosted.members[0]!, others);
        await hosted.signFile(file);
        await hosted.expectPaidOnce(file, 120);
      });

      /** Gives each of the next blocks one transaction, and returns a check for whether all of them are mined. */
      async function occupyBlocks(blocks: number, fields: object): Promise<() => Promise<boolean>> {
        const wallet = Wallet.createRandom();
        const raws = await Promise.all(Array.from({ length: blocks }, (_, nonce) => sign(wallet, nonce, fields)));
        await hosted.sendTo(hosted.network.validators[0]!, raws);
        await hosted.network.until('an occupied block', 60, async () => (await hosted.nonceOf(wallet.address)) > 0);
        return async () => (await hosted.nonceOf(wallet.address)) === blocks;
      }

      const lastTransaction = async () => (await host.call('alice', '/v1/transactions?limit=1')).body.transactions[0];

      test('does not call a transaction stranded while nearly empty blocks lack room for its gas limit', async () => {
        const version = host.propose([{ name: 'any', roles: ['payer'] }]);
        await until(async () => (await host.status(0)).policies?.hash === version, version, 60_000);
        // Each uses 21,000 gas, but fits only into an empty block.
        const isOver = await occupyBlocks(25, { gasLimit: BLOCK_GAS });
        const large = { from: host.account, to: host.outsider, gas: toQuantity(BLOCK_GAS) };
        const { result: hash } = await host.rpc('alice', 'eth_sendTransaction', [large]);
        const sentAt = await host.chain.getBlockNumber();
        const nextSteps = new Set<string | undefined>();
        await hosted.network.until('the occupied blocks', 120, async () => {
          nextSteps.add((await lastTransaction()).nextStep);
          return isOver();
        });
        expect([...nextSteps]).toEqual([undefined]);
        const receipt = await host.chain.waitForTransaction(hash);
        expect(receipt!.blockNumber - sentAt).toBeGreaterThan(15);
      });

      test('finds room for a payment in a block that is two thirds full', async () => {
        const file = await hosted.newFile(host, 1);
        const gasLimit = (BLOCK_GAS * 2) / 3;
        const isOver = await occupyBlocks(20, { ...BURNS_A_BLOCK, gasLimit });
        await hosted.signFile(file);
        const receipt = await host.chain.waitForTransaction((await lastTransaction()).hash);
        expect((await receipt!.getBlock()).gasUsed).toBe(BigInt(gasLimit) + receipt!.gasUsed);
        await hosted.network.until('the occupied blocks', 120, isOver);
      });

      test('offers a file again that was sent while the validator stopped, and names the cause meanwhile', async () => {
        const file = await hosted.newFile(host, 500);
        const [validator] = hosted.network.validators;
        const before = await hosted.metric(RECONNECTIONS);
        await hosted.network.stop(validator!, 'SIGTERM');
        await hosted.signFile(file);
        await hosted.restart(validator!);
        const nextStep = await until(async () => (await lastTransaction()).nextStep, 'a next step', 60_000, 500);
        expect(nextStep).toContain(`nonce ${await hosted.nonceOf(host.account)} `);
        const { token, rows } = file;
        expect((await host.call('alice', '/v1/payment-files', { token, rows, wait: 0 })).body.nextStep).toBe(nextStep);
        await expect.poll(() => hosted.metric('quorum_signer_stranded'), { timeout: 10_000 }).toBe(1);
        await hosted.expectPaidOnce(file, 400);
        expect(await hosted.metric(RECONNECTIONS)).toBeGreaterThan(before);
        await expect
          .poll(lastTransaction, { timeout: 10_000 })
          .toSatisfy((view) => view.state === 'mined' && !view.nextStep);
      });
    });

    test("offers a tenant's raw transactions again without a round change, and never for a nonce gap", async () => {
      const hosted = new HostedNetwork();
      onTestFinished(() => hosted.stop(), 120_000);
      await hosted.start({ validators: 4, members: 1, extraArgs: DEFAULT_POOL });
      const { network, members } = hosted;
      const [tenant, wallet] = [await hosted.directTenant('acme'), Wallet.createRandom()];
      const raws = await Promise.all(Array.from({ length: 600 }, (_, nonce) => sign(wallet, nonce)));
      await tenant(sends(raws.slice(1, 100)));
      const first = await network.blockNumber(members[0]!);
      await network.until('20 blocks', 120, async () => (await network.blockNumber(members[0]!)) > first + 20);
      expect(await hosted.metric(RECONNECTIONS)).toBe(0);

      // The validators first learn of the transactions from the announcement of a new connection.
      await Promise.all(network.validators.map((node) => network.stop(node, 'SIGTERM')));
      for (let at = 0; at < raws.length; at += 100) await tenant(sends(raws.slice(at, at + 100)));
      await Promise.all(network.validators.map((node) => hosted.restart(node)));
      await network.until('a reconnection', 120, async () => (await hosted.metric(RECONNECTIONS)) > 0);
      const from = await network.blockNumber(members[0]!);
      await network.until('the last nonce', 300, async () => (await hosted.nonceOf(wallet.address)) === raws.length);
      const to = await network.blockNumber(members[0]!);
      const blocks = await Promise.all(
        Array.from({ length: to - from + 1 }, (_, at) => hosted.host.chain.getBlock(from + at)),
      );
      // QBFT's extra data is vanity, validators, vote, round and seals.
      expect(new Set(blocks.map((block) => decodeRlp(block!.extraData)[3]))).toEqual(new Set(['0x']));
      await network.until('all peers', 60, async () => Number(await network.call(members[0]!, 'net_peerCount')) === 4);
    });

    test('stays stranded behind a peer that only relays, until the node is connected to a validator', async () => {
      const hosted = new HostedNetwork();
      onTestFinished(() => hosted.stop(), 120_000);
      await hosted.start({ validators: 1, members: 2, extraArgs: DEFAULT_POOL });
      const { host, network, members } = hosted;
      const [validator, permitted] = [network.nodes[0]!, join(network.nodes[0]!.folder, 'permissioned-nodes.json')];
      // The second member stands for another operator's node, which has no gateway.
      await host.gateways.pop()!.stop();
      const file = await hosted.newFile(host, 400);
      const all = readFileSync(permitted, 'utf8');
      writeFileSync(permitted, JSON.stringify(JSON.parse(all).toSpliced(network.nodes.indexOf(members[0]!), 1)));
      await network.stop(validator, 'SIGTERM');
      await hosted.signFile(file);
      await hosted.restart(validator);
      const stuck = await until(async () => (await host.status(0)).stuck, 'a stuck nonce', 300_000, 1_000);
      expect(stuck).toEqual([{ address: host.account, nonce: await hosted.nonceOf(host.account), isStranded: true }]);
      writeFileSync(permitted, all);
      await hosted.expectPaidOnce(file, 300);
    });

    test('holds private transactions beyond the window, and mines each of them once', async () => {
      const organization = await PrivateOrganization.start(GOQUORUM_BIN);
      onTestFinished(() => organization.remove(), 60_000);
      organization.listNodes(['member']);
      await organization.startGateway('member', { limits: { requestsPerSecond: 1_000, burst: 1_000 } });
      const token = await organization.issuer.token('payer', 'rpc://eth_*');
      const call = async (method: string, ...params: unknown[]) =>
        (await post(organization.ports.member, organization.pki, rpc(method, params), { token })).body.result;
      const from = organization.hsm.account.address;
      const send = () => call('eth_sendTransaction', { from, data: '0x00', gas: '0x20000', privateFor: [] });
      const nonce = async (tag: string) => Number(await call('eth_getTransactionCount', from, tag));
      await until(send);
      await until(async () => (await nonce('latest')) === 1);
      await organization.stopNode('validator');
      // The chain counts as halted when its head is ten seconds old.
      await sleep(11_000);
      const hashes = [];
      while (hashes.length < 300) hashes.push(await send());
      // The gateway's pending nonce counts the held transactions too.
      const node = new Upstream(organization.nodeUrl('member'));
      const atNode = await node.call('eth_getTransactionCount', [from, 'pending']).finally(() => node.close());
      expect([Number(atNode), await nonce('pending')]).toEqual([65, 301]);
      await organization.startNode('validator');
      await until(async () => (await nonce('latest')) === 301, 'the last nonce', 180_000, 500);
      for (const hash of hashes) expect(await call('eth_getTransactionReceipt', hash)).toMatchObject({ status: '0x1' });
    });
  },
);
