/** Three tenants at one host with the default shares, on GoQuorum. */
import { Agent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { poll, until } from '@quorum-operator/common/test/until.ts';
import {
  makeIssuer,
  nodeUri,
  post,
  rpc,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { listTenants, nameHost } from '@quorum-operator/signer-sidecar/test/gateway/tenancy-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { listeners, spawnGateway } from '@quorum-operator/tools/bench/gateway-process.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { toBeHex } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Treasury } from './treasury.ts';

const { GOQUORUM_BIN, QUORUM_NIGHTLY } = process.env;
const ROWS = 10_000;
const payee = (at: number) => toBeHex(0x50_000 + at, 20);

describe.skipIf(!GOQUORUM_BIN || QUORUM_NIGHTLY !== '1' || !postgresBinaries())(
  'tenants of one host (QUORUM_NIGHTLY=1, GOQUORUM_BIN, Postgres)',
  { timeout: 900_000 },
  () => {
    const [bulk, small] = [new Treasury(), new Treasury()];
    const tokens = new Map<Treasury, string>();
    const cleanUps: (() => unknown)[] = [];
    let network: LocalNetwork;
    let host: Awaited<ReturnType<typeof startHost>>;
    let flooder: TestPki;

    async function startHost() {
      const [pki, issuer, port] = await Promise.all([TestPki.create(), makeIssuer(), freePort()]);
      const { httpPort, wsPort } = network.nodes[1]!;
      const upstream = { http: `http://127.0.0.1:${httpPort}`, ws: `ws://127.0.0.1:${wsPort}` };
      const settings = {
        upstream,
        issuers: issuer.config,
        listen: listeners(port, 0),
        doorsFile: pki.file('doors.json'),
      };
      const { stop } = spawnGateway(testConfig(pki, settings), pki, {});
      cleanUps.push(
        () => pki.remove(),
        () => stop('SIGKILL'),
      );
      const read = async () =>
        post(port, pki, rpc('eth_blockNumber'), { token: await issuer.token('own', 'rpc://eth_*') });
      return { pki, port, url: upstream.http, stop, read };
    }

    const pay = (reference: string, more = {}) =>
      small.pay('alice', { token: tokens.get(small), receiver: payee(0), amount: '1', reference, wait: 60, ...more });

    beforeAll(async () => {
      // Small blocks let the file outrun the chain.
      network = await LocalNetwork.start(GOQUORUM_BIN!, { validators: 1, members: 1, gasLimit: '8000000' });
      cleanUps.push(
        () => network.remove(),
        () => flooder.remove(),
      );
      await network.until('block 1', 90, async () => (await network.blockNumber(network.nodes[1]!)) >= 1);
      [host, flooder] = await Promise.all([startHost(), TestPki.create()]);
      const listed = { flooder };
      for (const [organization, treasury] of Object.entries({ bulk, small })) {
        const consent = () => listTenants(host.pki, Object.assign(listed, { [organization]: treasury.pki }));
        treasury.tenancy = { organization, url: host.url, host: host.pki, ports: [host.port], consent };
        treasury.spawns = true;
        cleanUps.push(() => treasury.stop());
        await treasury.start();
        const [address] = await treasury.newTokens(1, 10n ** 12n);
        tokens.set(treasury, address!);
        await treasury.declare([{ name: 'pay', roles: ['payer'], tokens: [{ address: address! }] }]);
      }
    }, 400_000);

    afterAll(async () => {
      for (const cleanUp of cleanUps.reverse()) await cleanUp();
    }, 120_000);

    test("mines a tenant's payments within ten blocks while one tenant pays 10,000 rows and another floods reads", async () => {
      const rows = Array.from({ length: ROWS }, (_, at) => ({
        recipient: payee(at),
        amount: '1',
        reference: `row/${at}`,
      }));
      let file = { state: 'paying', run: undefined };
      async function payFile() {
        while (file.state === 'paying')
          file = (
            await bulk.call('alice', '/v1/payment-files', { token: tokens.get(bulk), rows, run: file.run, wait: 30 })
          ).body;
      }
      // The flooder calls the host itself, without the limits of its own gateway.
      const { certificatePem: cert, keyPem: key } = await flooder.issue(
        flooder.organization,
        nodeUri('node', 'flooder'),
      );
      const agent = new Agent({ ca: host.pki.organization.certificatePem, cert, key, keepAlive: true });
      const reads = [
        rpc('eth_getLogs', [
          { fromBlock: '0x0', address: tokens.get(bulk), topics: [null, null, toBeHex(payee(1), 32)] },
        ]),
        // An endless loop.
        rpc('eth_call', [{ data: '0x5b600056', gas: '0x100000' }, 'latest']),
        Array.from({ length: 100 }, () => rpc('eth_getBalance', [payee(0), 'latest'])),
      ];
      let served = 0;
      async function flood(_: unknown, at: number) {
        while (file.state === 'paying') {
          const { status } = await post(host.port, host.pki, reads[at % reads.length], { agent });
          if (status === 200) served += 1;
          else await sleep(100);
        }
      }
      const blocks: number[] = [];
      const pending: number[] = [];
      async function payOneByOne() {
        await poll(async () => (await bulk.nextNonce()) > 0 || file.state !== 'paying', {
          what: 'a row',
          timeoutMs: 600_000,
        });
        while (file.state === 'paying') {
          const before = await small.chain.getBlockNumber();
          const { body } = await pay(`small/${blocks.length}`);
          expect(body).toMatchObject({ state: 'mined' });
          blocks.push((await small.chain.getTransactionReceipt(body.hash))!.blockNumber - before);
          pending.push(Number((await small.chain.send('txpool_status', [])).pending));
          expect((await host.read()).body).toHaveProperty('result');
        }
      }
      await Promise.all([payFile(), payOneByOne(), ...Array.from({ length: 300 }, flood)]).finally(() =>
        agent.destroy(),
      );
      expect(file).toMatchObject({ state: 'paid' });
      expect((await bulk.transfersOnChain(tokens.get(bulk)!)).map(({ to }) => to).sort()).toEqual(
        rows.map(({ recipient }) => recipient),
      );
      expect(Math.min(served, blocks.length)).toBeGreaterThan(3);
      expect(Math.max(...blocks)).toBeLessThanOrEqual(10);
      expect(Math.max(...pending)).toBeLessThan(1_000);
    });

    test('refuses a private payment, and signs nothing', async () => {
      const before = await small.nextNonce();
      const { body } = await pay('private', { privateFor: [Buffer.alloc(32).toString('base64')] });
      expect([body.reason, await small.nextNonce()]).toEqual(['private_not_available', before]);
    });

    test('serves records and freezes without a host, and keeps its references at the next one', async () => {
      expect((await pay('before')).body.state).toBe('mined');
      await host.stop('SIGKILL');
      for (const path of ['/v1/transactions', '/v1/events', '/v1/users'])
        expect((await small.call('adele', path)).status, path).toBe(200);
      const { accounts } = (await small.call('adele', '/v1/accounts/freeze', { reason: 'no host' })).body;
      expect(accounts).toMatchObject([{ address: small.account, frozen: { reason: 'no host' } }]);
      for (const action of ['freeze', 'unfreeze'])
        expect((await small.call('adele', `/v1/accounts/default/${action}`, { reason: 'no host' })).status).toBe(200);
      const other = await startHost();
      listTenants(other.pki, { small: small.pki });
      nameHost(small.pki, other.pki, [other.port]);
      await until(async () => (await small.rpc('alice', 'eth_blockNumber', [])).result !== undefined);
      expect((await pay('before')).body.reason).toBe('reference_conflict');
      expect((await pay('after')).body.state).toBe('mined');
    });
  },
);
