/** Requests that GoQuorum ignores in part or misreads get the right answer or an error, by every way to a node. */
import { once } from 'node:events';
import { startProxy } from '@quorum-operator/cli/proxy/start.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { tokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import {
  post,
  type Reply,
  rpc,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import {
  issueGatewayCertificate,
  listTenants,
  nameHost,
} from '@quorum-operator/signer-sidecar/test/gateway/tenancy-fixture.ts';
import { getAddress, Interface, id, toBeHex, toQuantity, ZeroHash } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { PrivateOrganization } from './private-organization.ts';

const binary = process.env.GOQUORUM_BIN;
const erc20 = new Interface(['function balanceOf(address)', 'function transfer(address, uint256)']);
const PAYEE = '0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed';
const MISTYPED = '0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAee';
const ENTRANCES = ["a node's gateway", "a signer's Deployment", 'a tenant', 'the proxy'] as const;

type Response = Reply['body'];
interface Entrance {
  post(body: unknown): Promise<Response>;
  connect(): WebSocket;
}

describe.skipIf(!binary)('answers from GoQuorum (GOQUORUM_BIN)', { timeout: 120_000 }, () => {
  const cleanUps: (() => unknown)[] = [];
  const entrances = new Map<string, Entrance>();
  let organization: PrivateOrganization;
  let jwt: string;
  let from: string;
  let token: string;

  const postTo = async (url: string, body: unknown): Promise<Response> => {
    const headers = { 'content-type': 'application/json' };
    return (await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })).json();
  };
  const atNode = async (method: string, ...params: unknown[]) =>
    (await postTo(organization.nodeUrl('member'), rpc(method, params))).result;
  const atGateway = (method: string, ...params: unknown[]) => entrances.get(ENTRANCES[0])!.post(rpc(method, params));

  async function mined(fields: object): Promise<Response> {
    const { result: hash, error } = await atGateway('eth_sendTransaction', { from, ...fields });
    expect(error).toBeUndefined();
    return until(() => atNode('eth_getTransactionReceipt', hash));
  }
  const pay = () => mined({ to: token, data: erc20.encodeFunctionData('transfer', [PAYEE, 1]) });

  const gatewayAt = (port: number, pki: TestPki): Entrance => ({
    post: async (body) => (await post(port, pki, body, { token: jwt, path: '/geth' })).body,
    connect: () =>
      new WebSocket(`wss://localhost:${port}/geth`, {
        ca: pki.organization.certificatePem,
        headers: { authorization: `Bearer ${jwt}` },
      }),
  });

  async function startTenant(limits: object): Promise<Entrance> {
    const pki = await TestPki.create();
    await issueGatewayCertificate(pki, 'tenant');
    listTenants(organization.pki, { tenant: pki });
    const config = testConfig(pki, {
      node: { name: 'node', namespace: 'demo-alpha', organization: 'tenant', consortium: 'demo', role: 'Member' },
      issuers: organization.issuer.config,
      upstream: null,
      doorsFile: nameHost(pki, organization.pki, [organization.ports.validator]),
      ...limits,
    });
    const gateway = await startGateway(config, pino({ level: 'silent' }), { ledger: false });
    cleanUps.push(
      () => pki.remove(),
      () => gateway.stop(),
    );
    return gatewayAt(gateway.ports.door, pki);
  }

  beforeAll(async () => {
    organization = await PrivateOrganization.start(binary);
    cleanUps.push(() => organization.remove());
    const { pki, ports, issuer, hsm } = organization;
    const limits = { limits: { requestsPerSecond: 10_000, burst: 10_000 } };
    from = hsm.account.address;
    jwt = await issuer.token('alice', 'rpc://*_* rpc://eth_sign', { exp: Math.floor(Date.now() / 1000) + 3_000 });
    organization.listNodes(['validator', 'member']);
    for (const name of ['validator', 'member', 'deployment'] as const) await organization.startGateway(name, limits);
    const gateway = { url: `https://localhost:${ports.deployment}`, ca: pki.organization.certificatePem };
    const proxy = await startProxy({ gateway, token: async () => jwt });
    cleanUps.push(proxy.close);
    entrances
      .set(ENTRANCES[0], gatewayAt(ports.member, pki))
      .set(ENTRANCES[1], gatewayAt(ports.deployment, pki))
      .set(ENTRANCES[2], await startTenant(limits))
      .set(ENTRANCES[3], { post: (body) => postTo(proxy.url, body), connect: () => new WebSocket(proxy.wsUrl) });
    await until(async () => 'result' in (await atGateway('eth_sign', from, '0x00')));
    token = (await mined({ data: tokenCreation(from, 1_000n) })).contractAddress;
    const { blockNumber } = await pay();
    for (const [name, entrance] of entrances) {
      const hasBlock = async () => Number((await entrance.post(rpc('eth_blockNumber'))).result) > Number(blockNumber);
      await until(hasBlock, name);
    }
  }, 300_000);
  afterAll(async () => {
    for (const cleanUp of cleanUps.reverse()) await cleanUp();
  }, 60_000);

  async function open(
    entrance: Pick<Entrance, 'connect'>,
  ): Promise<{ call(body: unknown): Promise<Response>; events: Response[] }> {
    const socket = entrance.connect();
    onTestFinished(() => socket.terminate());
    const [responses, events]: [Response[], Response[]] = [[], []];
    socket.on('message', (text) => {
      const message = JSON.parse(String(text));
      (message.method === 'eth_subscription' ? events : responses).push(message);
    });
    await once(socket, 'open');
    const call = async (body: unknown) => {
      socket.send(JSON.stringify(body));
      await until(() => responses.length > 0);
      return responses.shift();
    };
    return { call, events };
  }

  const balanceOf = () => ({ to: token, data: erc20.encodeFunctionData('balanceOf', [from]) });
  const withoutCode = () => ({ [token]: { code: '0x' } });

  test('GoQuorum itself gives wrong answers without an error', async () => {
    expect(await atNode('eth_getLogs', { fromBlock: '0x0', toBlock: 'pending' })).toEqual([]);
    expect(await atNode('eth_getLogs', { fromBlock: '0x0', toBlock: '0xffffff' })).toHaveLength(2);
    expect(await atNode('eth_getLogs', { fromBlock: '0x0', addresses: [PAYEE] })).toHaveLength(2);
    expect(await atNode('eth_call', balanceOf(), 'latest', withoutCode())).toBe(toBeHex(999, 32));
    expect(await atNode('eth_call', { ...balanceOf(), gasLimit: '0x5500' }, 'latest')).toBe(toBeHex(999, 32));
    expect(await atNode('eth_getStorageAt', token, 'balance', 'latest')).toBe(ZeroHash);
  });

  describe.each(ENTRANCES)('at %s', (name) => {
    test('each read gets the right answer or an error, singly, in a batch and over a WebSocket', async () => {
      const entrance = entrances.get(name)!;
      const logs = await atNode('eth_getLogs', { fromBlock: '0x0', address: token });
      const balance = await atNode('eth_call', balanceOf(), 'latest');
      const refused = (text: string) => ({ error: { message: expect.stringContaining(text) } });
      const cases: [string, unknown[], object][] = [
        ['eth_getLogs', [{ fromBlock: '0x0', toBlock: 'pending', address: token }], { result: logs }],
        ['eth_getLogs', [{ fromBlock: 'earliest', toBlock: 'finalized', address: token }], { result: logs }],
        ['eth_getLogs', [{ fromBlock: '0x0', toBlock: '0xffffff' }], refused('[block_not_reached]')],
        ['eth_getLogs', [{ fromBlock: '0xffffff', toBlock: '0xffffff' }], refused('[block_not_reached]')],
        ['eth_getLogs', [{ toBlock: logs[0].blockNumber }], refused('fromBlock')],
        ['eth_getLogs', [{ fromBlock: '0x0', addresses: [PAYEE] }], refused('unknown filter field')],
        ['eth_call', [balanceOf(), 'safe', {}], { result: balance }],
        ['eth_call', [balanceOf(), 'latest', withoutCode()], refused('overrides')],
        ['eth_call', [{ ...balanceOf(), gasLimit: '0x5500' }, 'latest'], refused('gas')],
        ['eth_call', [{ ...balanceOf(), maxFeePerGas: '0x1' }, 'latest'], refused('no base fee')],
        ['eth_estimateGas', [{ ...balanceOf(), privateFro: [] }], refused('privateFro')],
        ['eth_estimateGas', [{ ...balanceOf(), privateFor: [] }, 'latest', withoutCode()], refused('overrides')],
        ['eth_getBalance', [MISTYPED, 'latest'], refused('checksum')],
        ['eth_getCode', [getAddress(token), 'finalized'], { result: await atNode('eth_getCode', token, 'latest') }],
        ['eth_getStorageAt', [token, 'balance', 'latest'], refused('storage slot')],
        ['eth_newPendingTransactionFilter', [true], refused('too many arguments')],
      ];
      const calls = cases.map(([method, params], at) => rpc(method, params, at));
      const expected = cases.map(([, , response], at) => ({ id: at, ...response }));
      expect(await Promise.all(calls.map(entrance.post))).toMatchObject(expected);
      expect(await entrance.post(calls)).toMatchObject(expected);
      expect(await (await open(entrance)).call(calls)).toMatchObject(expected);
    });

    test('filters and subscriptions report the logs that they name', async () => {
      const entrance = entrances.get(name)!;
      const result = async (method: string, ...params: unknown[]) => (await entrance.post(rpc(method, params))).result;
      const earlier = await atNode('eth_getLogs', { fromBlock: '0x0', address: token });
      const { call, events } = await open(entrance);
      await call(rpc('eth_subscribe', ['logs', { fromBlock: 'pending', toBlock: 'pending', address: token }]));
      const ofBlock = await result('eth_newFilter', { blockHash: earlier[0].blockHash });
      const ofFuture = await result('eth_newFilter', { fromBlock: '0x0', toBlock: '0xffffff', address: token });
      const { logs } = await pay();
      await expect.poll(() => events.map(({ params }) => params.result), { timeout: 30_000 }).toEqual(logs);
      await expect
        .poll(() => result('eth_getFilterLogs', ofFuture), { timeout: 30_000 })
        .toEqual([...earlier, ...logs]);
      expect(await result('eth_getFilterChanges', ofBlock)).toEqual([]);
      expect(await result('eth_getFilterLogs', ofBlock)).toEqual([earlier[0]]);
    });
  });

  test('the proxy delivers the events that a late token has missed, once and in order', async () => {
    const { issuer, ports, pki } = organization;
    const exp = Math.floor(Date.now() / 1000) + 8;
    let current = await issuer.token('alice', 'rpc://*_*', { exp });
    const gateway = { url: `https://localhost:${ports.member}`, ca: pki.organization.certificatePem };
    const proxy = await startProxy({ gateway, token: async () => current });
    onTestFinished(proxy.close);
    const { call, events } = await open({ connect: () => new WebSocket(proxy.wsUrl) });
    const ofLogs = (await call(rpc('eth_subscribe', ['logs', { address: token }]))).result;
    const ofHeads = (await call(rpc('eth_subscribe', ['newHeads']))).result;
    const eventsOf = (one: string) =>
      events.flatMap(({ params }) => (params.subscription === one ? params.result : []));
    const receipts = [await pay()];
    await until(() => Date.now() > exp * 1000 + 1_000);
    receipts.push(await pay());
    expect(eventsOf(ofLogs)).not.toContainEqual(receipts[1].logs[0]);
    current = jwt;
    receipts.push(await pay());
    await expect.poll(() => eventsOf(ofLogs), { timeout: 30_000 }).toEqual(receipts.flatMap(({ logs }) => logs));
    await until(() => Number(eventsOf(ofHeads).at(-1).number) >= Number(receipts[2].blockNumber));
    const numbers = eventsOf(ofHeads).map(({ number }) => Number(number));
    expect(numbers).toEqual(numbers.map((_, at) => numbers[0]! + at));
  });

  test("a member's pending block follows its head, which shows that the private bloom is written", async () => {
    const lead = async () => {
      const head = Number(await atNode('eth_blockNumber'));
      return Number((await atNode('eth_getHeaderByNumber', 'pending')).number) - head;
    };
    await expect.poll(lead, { timeout: 30_000 }).toBe(1);
  });

  test('a query for the next block waits for it', async () => {
    const next = async () => toQuantity(Number(await atNode('eth_blockNumber')) + 1);
    // A block can be late on a busy host.
    const query = async () => (await atGateway('eth_getLogs', { fromBlock: '0x0', toBlock: await next() })).result;
    await expect.poll(query, { timeout: 30_000 }).toEqual(await atNode('eth_getLogs', { fromBlock: '0x0' }));
  });

  test('a validator is not reported as none for a block that the node lacks', async () => {
    const validator = gatewayAt(organization.ports.validator, organization.pki);
    const at = (block: string) => validator.post(rpc('istanbul_isValidator', [block]));
    expect([await at('pending'), await at('0xffffff')]).toMatchObject([
      { result: true },
      { error: { message: 'unknown block' } },
    ]);
  });

  test('every route that signs refuses the same mistakes, and signs nothing', async () => {
    const hidden = (await mined({ data: tokenCreation(from, 1_000n), privateFor: [] })).contractAddress;
    const data = erc20.encodeFunctionData('transfer', [PAYEE, 1]);
    const nonce = await atNode('eth_getTransactionCount', from, 'pending');
    const { ports, pki } = organization;
    const options = (path: string) => ({ token: jwt, path });
    const rest = async (path: string, body: object) => (await post(ports.deployment, pki, body, options(path))).body;
    const viaRest = async (to: string, more: object) => {
      const bodies = {
        '/v1/transfers': { token: to, receiver: PAYEE, amount: '1' },
        '/v1/calls': { to, signature: 'transfer(address,uint256)', arguments: [PAYEE, '1'] },
        '/v1/payment-files': { token: to, rows: [{ recipient: PAYEE, amount: '1', reference: id(to) }] },
      };
      const answers: [string, Response][] = [];
      for (const [path, body] of Object.entries(bodies))
        for (const dryRun of [true, false])
          answers.push([`${path} ${dryRun}`, await rest(path, { ...body, ...more, dryRun })]);
      return answers;
    };
    const viaRpc = async (to: string, more: object) => {
      const answers: [string, Response][] = [];
      for (const name of ENTRANCES.slice(0, 2))
        for (const method of ['eth_sendTransaction', 'eth_signTransaction'])
          answers.push([method, await entrances.get(name)!.post(rpc(method, [{ from, to, data, nonce, ...more }]))]);
      return answers;
    };
    const mistakes: [string, object, RegExp][] = [
      [MISTYPED, {}, /checksum/],
      [hidden, { privateFro: [] }, /privateFro/],
      [hidden, {}, /is a private contract/],
    ];
    for (const [to, more, message] of mistakes)
      for (const [route, answer] of [...(await viaRest(to, more)), ...(await viaRpc(to, more))])
        expect.soft(JSON.stringify(answer), route).toMatch(message);
    expect(await atNode('eth_getTransactionCount', from, 'pending')).toBe(nonce);
  });

  test("the pending nonce counts the signer's transactions that no node has", async () => {
    const next = Number(await atNode('eth_getTransactionCount', from, 'pending')) + 3;
    await organization.store.query('UPDATE nonces SET next = $1', [next]);
    const [pending, latest] = ['pending', 'latest'].map((tag) => rpc('eth_getTransactionCount', [from, tag]));
    const gateway = entrances.get(ENTRANCES[1])!;
    expect((await gateway.post(pending)).result).toBe(toQuantity(next));
    const [first, second] = await gateway.post([pending, latest]);
    expect([Number(first.result), Number(second.result) < next]).toEqual([next, true]);
  });
});
