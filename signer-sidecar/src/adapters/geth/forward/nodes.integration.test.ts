import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { until } from '@quorum-operator/common/test/until.ts';
import { Wallet } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { MemoryHsm } from '../../../../test/accounts/memory-hsm-fixture.ts';
import { TestNode } from '../../../../test/forward/node-fixture.ts';
import {
  CHAIN_ID,
  makeIssuer,
  nodeUri,
  post,
  provider,
  rpc,
  TestChain,
  TestPki,
  type TokenMaker,
  testConfig,
  testSigner,
} from '../../../../test/gateway/gateway-fixture.ts';
import { readTlsFiles } from '../../../base/tls-files.ts';
import { type RunningGateway, startGateway } from '../../../programs/gateway.ts';
import { EmbeddedStore } from '../../store/embedded.ts';
import { UpstreamRpcError } from '../node-errors.ts';
import { Upstream } from '../upstream.ts';
import { Nodes } from './nodes.ts';

const log = pino({ level: 'silent' });
const receiver = `0x${'44'.repeat(20)}`;
const repair = { intervalMs: 200, graceSeconds: 0.5, resendSeconds: 1, giveUpSeconds: 60 };

describe('failover between two gateways', () => {
  const hsm = new MemoryHsm(31_337);
  let pki: TestPki;
  let chain: TestChain;
  let localNode: TestNode;
  let remoteNode: TestNode;
  let store: EmbeddedStore;
  let signing: RunningGateway;
  let plain: RunningGateway;
  let token: TokenMaker;
  let bearer: string;

  beforeAll(async () => {
    [pki, chain] = await Promise.all([TestPki.create(), TestChain.start('istanbul')]);
    localNode = new TestNode(chain.url);
    remoteNode = new TestNode(chain.url);
    await Promise.all([localNode.start(), remoteNode.start()]);
    const issuer = await makeIssuer();
    token = issuer.token;
    // The largest token that Microsoft Entra ID issues: its size must not matter to forwarding.
    bearer = await token('alice', 'rpc://eth_* rpc://net_*', {
      groups: Array.from({ length: 200 }, () => randomUUID()),
    });
    store = new EmbeddedStore('memory://', log);
    await store.whenReady();
    const upstream = (node: TestNode) => ({ http: node.url, ws: node.url.replace('http', 'ws') });
    const gateways = (name: string, list: object[]) => {
      writeFileSync(pki.file(`${name}.json`), JSON.stringify({ doors: list }));
      return pki.file(`${name}.json`);
    };
    const { name, address, keyId } = hsm.account;
    plain = await startGateway(
      testConfig(pki, {
        issuers: issuer.config,
        upstream: upstream(remoteNode),
        doorsFile: gateways('of-plain', []),
        // The first gateway applies the rate limit. Forwarded requests must not count against this one.
        limits: { requestsPerSecond: 1, burst: 1 },
      }),
      log,
      { pollMs: 200 },
    );
    const at = (gateway: RunningGateway) => `https://localhost:${gateway.ports.door}`;
    signing = await startGateway(
      testConfig(pki, {
        issuers: issuer.config,
        upstream: upstream(localNode),
        doorsFile: gateways('of-signing', [{ name: 'alpha-other', url: at(plain) }]),
        limits: { requestsPerSecond: 10_000, burst: 10_000, concurrency: 1_000 },
        signer: testSigner({ name, address, keyId }),
      }),
      log,
      { hsm, store, repair, pollMs: 200 },
    );
    gateways('of-plain', [{ name: 'alpha-signing', url: at(signing) }]);
    await until(async () => (await send()).body.result !== undefined);
  });

  afterAll(async () => {
    await Promise.all([signing?.stop(), plain?.stop()]);
    await store?.close();
    for (const node of [localNode, remoteNode]) node?.kill();
    await chain?.stop();
    pki?.remove();
  });

  beforeEach(async () => {
    for (const node of [localNode, remoteNode]) {
      node.kill();
      node.mode = 'well';
      node.blocksBehind = 0;
      await node.start();
    }
    await until(async () => (await gauge(signing, 'quorum_door_nodes_up')) === 2);
    await until(async () => (await gauge(signing, 'quorum_door_own_node_lags')) === 0);
    localNode.methods.length = 0;
    remoteNode.methods.length = 0;
  });

  const request = (gateway: RunningGateway, method: string, params: unknown[] = []) =>
    post(gateway.ports.door, pki, rpc(method, params), { token: bearer });
  const send = (more: object = {}) =>
    request(signing, 'eth_sendTransaction', [{ from: hsm.account.address, to: receiver, gas: '0x5208', ...more }]);
  const gauge = async (gateway: RunningGateway, name: string) => {
    const text = await gateway.metrics.registry.getSingleMetricAsString(name);
    return Number(text.split('\n').at(-1)!.split(' ').at(-1));
  };
  const mined = (hash: string) => until(async () => (await chain.rpc('eth_getTransactionReceipt', [hash])) !== null);

  test('serves calls, batches, transactions and ethers while the local node is dead', async () => {
    localNode.kill();
    expect((await request(signing, 'eth_blockNumber')).body.result).toMatch(/^0x/);
    const calls = [rpc('eth_chainId', [], 1), rpc('eth_accounts', [], 2), rpc('eth_gasPrice', [], 3)];
    const { body } = await post(signing.ports.door, pki, calls, { token: bearer });
    expect(body.map(({ error }: { error?: unknown }) => error)).toEqual([undefined, undefined, undefined]);
    await mined((await send()).body.result);
    const user = provider(signing.ports.door, pki, bearer);
    const response = await (await user.getSigner()).sendTransaction({ to: receiver });
    expect((await response.wait())?.status).toBe(1);
    user.destroy();
  });

  test('does not mark a gateway as down for denying one method', async () => {
    const nodes = new Nodes({ tls: () => readTlsFiles(pki.tls), log });
    nodes.setOthers([{ name: 'alpha-other', url: `https://localhost:${plain.ports.door}` }]);
    await expect(nodes.call('eth_accounts', [])).rejects.toThrow(UpstreamRpcError);
    expect(nodes.first()?.up).toBe(true);
    await nodes.close();
  });

  test('moves pending requests to another node when the local node hangs', async () => {
    localNode.mode = 'hangs';
    await mined((await send()).body.result);
    expect(remoteNode.methods).toContain('eth_sendRawTransaction');
  });

  test('prefers another node when the local node is behind', async () => {
    localNode.blocksBehind = 50;
    await until(async () => (await gauge(signing, 'quorum_door_own_node_lags')) === 1);
    // Retry: on a busy host the other node can briefly look dead, and user requests then reach the local node. The
    // gateway's own background calls always do.
    await until(async () => {
      localNode.methods.length = 0;
      remoteNode.methods.length = 0;
      await mined((await send()).body.result);
      const sent = 'eth_sendRawTransaction';
      return remoteNode.methods.includes(sent) && !localNode.methods.includes(sent);
    });
  });

  test('serves a new subscription from a live node', async () => {
    localNode.kill();
    await until(async () => (await gauge(signing, 'quorum_door_own_node_lags')) === 1);
    const socket = new WebSocket(`wss://localhost:${signing.ports.door}/`, {
      ca: pki.organization.certificatePem,
      headers: { authorization: `Bearer ${bearer}` },
    });
    const heads: unknown[] = [];
    socket.on('message', (text) => {
      const message = JSON.parse(text.toString());
      if (message.method === 'eth_subscription') heads.push(message.params.result);
    });
    await new Promise((resolve) => socket.on('open', resolve));
    socket.send(JSON.stringify(rpc('eth_subscribe', ['newHeads'])));
    await until(() => heads.length >= 2);
    socket.close();
  });

  test('returns node_unavailable without a forwarding loop when all nodes are down', async () => {
    localNode.kill();
    remoteNode.kill();
    const pass = vi.spyOn(Upstream.prototype, 'pass');
    onTestFinished(() => pass.mockRestore());
    // The address distinguishes this request from the gateways' background calls, which are forwarded too.
    const { address } = Wallet.createRandom();
    const { status, body } = await request(signing, 'eth_getTransactionCount', [address, 'latest']);
    expect([status, body.error.data.reason]).toEqual([502, 'node_unavailable']);
    // One attempt each: the local node, the other gateway, and that gateway's node.
    expect(pass.mock.calls.filter(([call]) => JSON.stringify(call).includes(address))).toHaveLength(3);
  });

  test('mines every transaction once when a node drops transactions and dies under load', async () => {
    const count = 60;
    const before = Number(await chain.rpc('eth_getTransactionCount', [hsm.account.address, 'latest']));
    const sent: Promise<string>[] = [];
    for (let index = 0; index < count; index += 1) {
      if (index === 20) localNode.mode = 'swallows';
      if (index === 40) localNode.kill();
      sent.push(send().then(({ body }) => body.result as string));
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
    const hashes = await Promise.all(sent);
    expect(new Set(hashes).size).toBe(count);
    for (const hash of hashes) await mined(hash);
    expect(Number(await chain.rpc('eth_getTransactionCount', [hsm.account.address, 'latest']))).toBe(before + count);
  });

  test.each(['alone', 'in a batch'])(
    'returns the hash of a transaction that a node accepted before dying without a response (%s)',
    async (how) => {
      const wallet = Wallet.createRandom();
      const raw = await wallet.signTransaction({
        chainId: CHAIN_ID,
        nonce: 0,
        to: receiver,
        gasLimit: 21_000,
        gasPrice: 0,
        type: 0,
      });
      localNode.mode = 'dies';
      const call = rpc('eth_sendRawTransaction', [raw]);
      const { body } = await post(signing.ports.door, pki, how === 'alone' ? call : [call], { token: bearer });
      expect(localNode.methods).toContain('eth_sendRawTransaction');
      expect(remoteNode.methods).toContain('eth_sendRawTransaction');
      const { result } = how === 'alone' ? body : body[0];
      expect(await chain.rpc('eth_getTransactionReceipt', [result])).toMatchObject({
        from: wallet.address.toLowerCase(),
      });
      // A client that resends the transaction itself gets the node's error.
      expect((await request(signing, 'eth_sendRawTransaction', [raw])).body.error.message).toMatch(/nonce too low/);
    },
  );

  test('lets a node certificate read from the local node only, and never sign', async () => {
    const client = await pki.issue(pki.organization, nodeUri('node'));
    const asNode = (method: string, params: unknown[] = []) =>
      post(signing.ports.door, pki, rpc(method, params), { client });
    expect((await asNode('eth_blockNumber')).body.result).toMatch(/^0x/);
    for (const method of ['eth_sendTransaction', 'eth_signTransaction', 'eth_sign', 'personal_sign', 'eth_accounts']) {
      expect((await asNode(method, [{}])).status).toBe(403);
    }
    localNode.kill();
    expect((await asNode('eth_blockNumber')).body.error.data.reason).toBe('node_unavailable');
  });
});
