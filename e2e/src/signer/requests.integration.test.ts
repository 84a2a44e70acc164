/** Tests requests in the forms that Ethereum tools send. */
import { once } from 'node:events';
import { until } from '@quorum-operator/common/test/until.ts';
import { evmVersionOf } from '@quorum-operator/signer-sidecar/adapters/geth/evm-version.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { tokenCreation, tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { CHAIN_ID, post, type Reply, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { Interface, toBeHex, toQuantity, Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { type GatewayName, PrivateOrganization } from './private-organization.ts';

const binary = process.env.GOQUORUM_BIN;
const to = `0x${'cc'.repeat(20)}`;
/** A precompile that returns its calldata. */
const IDENTITY = `0x${'00'.repeat(19)}04`;
/** Deploys a contract that returns its calldata. */
const ECHO = '0x600a600c600039600a6000f3366000600037366000f3';
/** Deploys a contract that logs its calldata and stores the first word. Without calldata it returns the word. */
const STORE = '0x61002280600c6000396000f33660105760005460005260206000f3005b600035600055366000600037366000a000';
/** Deploys a contract that reverts for two bytes of calldata ("spend") until called with one ("approve"). */
const ALLOWANCE = '0x61001b80600c6000396000f336600114601357600054601957600080fd00005b60016000555b00';
const [APPROVE, SPEND] = ['0x01', '0x0202'];
const setMode = (mode: number) => new Interface(['function setMode(uint8)']).encodeFunctionData('setMode', [mode]);
const GATEWAYS = ['member', 'validator', 'deployment'] as const;

for (const [name, program] of [
  ['the stand-in', undefined],
  ['GoQuorum (GOQUORUM_BIN)', binary],
] as const) {
  describe.skipIf(name !== 'the stand-in' && !program)(`requests on ${name}`, { timeout: 120_000 }, () => {
    let organization: PrivateOrganization;
    let from: string;
    let alice: string;

    const http = (gateway: GatewayName, body: unknown, send: object = {}) =>
      post(organization.ports[gateway], organization.pki, body, { token: alice, ...send });
    const callGateway = async (gateway: GatewayName, method: string, ...params: unknown[]) =>
      (await http(gateway, rpc(method, params))).body;
    const send = (fields: object) => callGateway('member', 'eth_sendTransaction', { from, ...fields });

    async function receiptOf({ result: hash, error }: Reply['body']) {
      expect(error).toBeUndefined();
      await until(
        async () => Boolean((await callGateway('member', 'eth_getTransactionReceipt', hash)).result),
        undefined,
        60_000,
      );
      return (await callGateway('member', 'eth_getTransactionReceipt', hash)).result;
    }

    async function overWebSocket(gateway: GatewayName, text: string): Promise<string> {
      const socket = new WebSocket(`wss://localhost:${organization.ports[gateway]}`, {
        ca: organization.pki.organization.certificatePem,
        headers: { authorization: `Bearer ${alice}` },
      });
      await once(socket, 'open');
      socket.send(text);
      const [response] = await once(socket, 'message');
      socket.close();
      return String(response);
    }

    async function overEachTransport(
      gateway: GatewayName,
      method: string,
      ...params: unknown[]
    ): Promise<Reply['body'][]> {
      const call = rpc(method, params);
      return [
        (await http(gateway, call)).body,
        (await http(gateway, [call])).body[0],
        JSON.parse(await overWebSocket(gateway, JSON.stringify(call))),
      ];
    }

    beforeAll(async () => {
      organization = await PrivateOrganization.start(program);
      from = organization.hsm.account.address;
      alice = await organization.issuer.token('alice', 'rpc://*_*');
      organization.listNodes(['validator', 'member']);
      for (const gateway of GATEWAYS) await organization.startGateway(gateway);
      for (const gateway of GATEWAYS) {
        await until(
          async () => (await callGateway(gateway, 'eth_signTransaction', { from, to, nonce: '0x0' })).result,
          undefined,
          60_000,
        );
      }
    }, 240_000);
    afterAll(() => organization?.remove(), 60_000);

    test.each(GATEWAYS)('the %s gateway treats `input` without `data` as calldata', async (gateway) => {
      for (const response of await overEachTransport(
        gateway,
        'eth_call',
        { to: IDENTITY, input: '0x1234' },
        'latest',
      )) {
        expect(response.result).toBe('0x1234');
      }
      const { result } = await callGateway(gateway, 'eth_estimateGas', { from, data: ECHO });
      expect(Number(result)).toBeGreaterThan(55_000);
      for (const response of await overEachTransport(gateway, 'eth_estimateGas', {
        from,
        input: ECHO,
        privacyFlag: 0,
      })) {
        expect(response.result).toBe(result);
      }
    });

    test.each(['member', 'deployment'] as const)('the %s gateway returns an ID above 2^53 exactly', async (gateway) => {
      const call = (method: string, params = '[]') =>
        `{"jsonrpc":"2.0","id":9007199254740993,"method":"${method}","params":${params}}`;
      const calls = [
        call('eth_chainId'),
        call('eth_accounts'),
        call('admin_peers'),
        call('eth_call', '[{"data":"0x5f"},"latest"]'),
      ];
      for (const text of [...calls, `[${calls.join()}]`]) {
        const responses = [
          (await http(gateway, text)).text,
          (await http(gateway, text, { path: '/geth' })).text,
          await overWebSocket(gateway, text),
        ];
        const ids = text.match(/"id":[^,}]*/g);
        expect(ids).not.toBeNull();
        for (const response of responses) expect(response.match(/"id":[^,}]*/g)).toEqual(ids);
      }
    });

    test.each([
      ['application/json-rpc', 200],
      ['application/jsonrequest; charset=utf-8', 200],
      ['text/plain', 415],
    ])('responds to content type %s with %i', async (type, status) => {
      expect((await http('member', rpc('eth_chainId'), { headers: { 'content-type': type } })).status).toBe(status);
    });

    test('mines transactions with redundant or EIP-1559 zero fields as public legacy transactions', async () => {
      const forms = [
        { gasLimit: '30000', data: '' },
        { gas: '0x7530', gasLimit: 30_000, privacyFlag: 0, isPrivate: false, privateFor: null, chainId: CHAIN_ID },
        { gas: '0x7530', type: '0x2', maxFeePerGas: '0x0', maxPriorityFeePerGas: '0x0', accessList: [] },
        { gas: '0x7530', type: '0x0', accessList: [], value: null },
      ];
      for (const { transactionHash, status } of await Promise.all(
        forms.map((form) => send({ to, ...form }).then(receiptOf)),
      )) {
        const { gas, input, v } = (await callGateway('member', 'eth_getTransactionByHash', transactionHash)).result;
        expect([status, gas, input, Number(v) > 38]).toEqual(['0x1', '0x7530', '0x', true]);
      }
    });

    test('a private gas estimate is sufficient and sends the payload to no node', async () => {
      const secret = Buffer.from('only for the parties').toString('hex');
      const fields = { from, data: `${ECHO}${secret}`, privateFor: [], isPrivate: true };
      const variants = (['call', 'batch', 'pass', 'passBatch'] as const).map((variant) =>
        vi.spyOn(Upstream.prototype, variant),
      );
      const responses = await Promise.all(
        GATEWAYS.map((gateway) => overEachTransport(gateway, 'eth_estimateGas', fields)),
      );
      const gas = responses[0]![0].result;
      expect(responses.flat().map(({ result }) => result)).toEqual(Array(9).fill(gas));
      const { status, contractAddress } = await receiptOf(await send({ ...fields, gas }));
      const toNodes = JSON.stringify(variants.map(({ mock }) => mock.calls));
      vi.restoreAllMocks();
      expect(status).toBe('0x1');
      expect(toNodes).toContain('eth_sendRawPrivateTransaction');
      expect(toNodes).not.toContain(secret);
      const { store } = organization;
      const rows = [await store.query('SELECT * FROM transactions'), await store.query('SELECT * FROM audit')];
      for (const table of rows) expect(table).not.toEqual([]);
      expect(JSON.stringify(rows)).not.toContain(secret);
      expect(
        (await callGateway('validator', 'eth_call', { to: contractAddress, input: '0x77' }, 'latest')).result,
      ).toBe('0x77');
    });

    test.each([
      ['PUSH0', '0x5f'],
      ['MCOPY', '0x6000600060005e'],
      ['TLOAD', '0x60005c'],
      ['BASEFEE', '0x48'],
    ])('the error for %s names the evmVersion of the chain', async (_, data) => {
      const responses = [
        ...(await overEachTransport('deployment', 'eth_call', { data }, 'latest')),
        await callGateway('member', 'eth_estimateGas', { data }),
        await callGateway('member', 'eth_estimateGas', { data, privateFor: [] }),
        await send({ data }),
        await send({ data, privateFor: [] }),
      ];
      for (const { error } of responses) {
        expect(error).toMatchObject({
          message: expect.stringContaining('evmVersion "istanbul"'),
          data: { reason: 'node', evmVersion: 'istanbul', action: expect.stringContaining('evmVersion "istanbul"') },
        });
      }
    });

    test('errors for a nonzero gas price on a free chain advise gasPrice 0', async () => {
      const gasPrice = '0x3b9aca00';
      const fields = { to, gasLimit: 21_000, gasPrice, chainId: CHAIN_ID, type: 0 };
      const raw = await new Wallet(`0x${'5e'.repeat(32)}`).signTransaction(fields);
      const responses = [
        await send({ to, gasPrice }),
        await send({ data: ECHO, gasPrice, privateFor: [] }),
        await send({ to, maxFeePerGas: gasPrice, maxPriorityFeePerGas: '0x1' }),
        await callGateway('member', 'eth_sendRawTransaction', raw),
        // The stand-in does not charge for simulated calls.
        ...(program ? await overEachTransport('deployment', 'eth_estimateGas', { from, to, gasPrice }) : []),
        ...(program ? await overEachTransport('member', 'eth_call', { from, to, gasPrice }, 'latest') : []),
      ];
      for (const { error } of responses) expect(error.data.action).toContain('gasPrice 0');
      expect(responses[0].error.message).toBe('Gas price not 0');
      expect((await send({ to, value: '0x1', gas: '0x5208' })).error.data.action).toMatch(/\b0 wei.* 1\b/);
    });

    const deploy = async (fields: object): Promise<string> => (await receiptOf(await send(fields))).contractAddress;
    const statusesOf = async (responses: Reply['body'][]) =>
      (await Promise.all(responses.map(receiptOf))).map(({ status }) => status);
    /** Ways to send several calls within one block period, if the node is fast enough. */
    const variants: Record<string, (gateway: GatewayName, calls: object[]) => Promise<Reply['body'][]>> = {
      'single sends': async (gateway, calls) => {
        const responses = [];
        for (const call of calls) responses.push(await callGateway(gateway, 'eth_sendTransaction', call));
        return responses;
      },
      'a batch': async (gateway, calls) =>
        (
          await http(
            gateway,
            calls.map((call) => rpc('eth_sendTransaction', [call])),
          )
        ).body,
      "a client's own estimates": async (gateway, calls) => {
        const responses = [];
        for (const call of calls) {
          const estimate = await callGateway(gateway, 'eth_estimateGas', call);
          expect(estimate.error).toBeUndefined();
          responses.push(await callGateway(gateway, 'eth_sendTransaction', { ...call, gas: estimate.result }));
        }
        return responses;
      },
    };

    test.each<[string, GatewayName]>([
      ['single sends', 'member'],
      ['a batch', 'validator'],
      ["a client's own estimates", 'deployment'],
    ])('transactions that depend on unmined ones succeed with %s at the %s gateway', async (variant, gateway) => {
      const [store, allowance] = await Promise.all([deploy({ data: STORE }), deploy({ data: ALLOWANCE })]);
      await receiptOf(await send({ to: store, data: toBeHex(1, 32) }));
      const calls = [
        { from, to: store, data: toBeHex(0, 32) },
        { from, to: store, data: toBeHex(5, 32) },
        { from, to: allowance, data: APPROVE },
        { from, to: allowance, data: SPEND },
      ];
      expect(await statusesOf(await variants[variant]!(gateway, calls))).toEqual(Array(4).fill('0x1'));
      expect((await callGateway(gateway, 'eth_call', { to: store }, 'latest')).result).toBe(toBeHex(5, 32));
    });

    test('refuses a transaction that reverts even after the unmined ones, and sends the rest of its batch', async () => {
      const allowance = await deploy({ data: ALLOWANCE });
      const calls = [
        { from, to },
        { from, to: allowance, data: SPEND },
        { from, to },
      ];
      const [first, refused, last] = await variants['a batch']!('member', calls);
      expect(refused.error.message).toBe('execution reverted');
      expect(await statusesOf([first, last])).toEqual(['0x1', '0x1']);
    });

    test('the default gas of a private deployment covers 56,000 bytes of code', async () => {
      const fields = { from, data: '0x61dac06000f3', privateFor: [] };
      const { result: gas } = await callGateway('validator', 'eth_estimateGas', fields);
      const { status, contractAddress, transactionHash } = await receiptOf(await send(fields));
      expect(status).toBe('0x1');
      expect((await callGateway('member', 'eth_getCode', contractAddress, 'latest')).result).toHaveLength(
        2 + 2 * 56_000,
      );
      expect((await callGateway('member', 'eth_getTransactionByHash', transactionHash)).result.gas).toBe(gas);
    });

    test('private payloads of up to 1 MiB are mined, and pay intrinsic gas for their digest', async () => {
      const store = await deploy({ data: STORE, privateFor: [] });
      const call = (bytes: number, gas?: string) => ({
        from,
        to: store,
        data: `0x${'ab'.repeat(bytes)}`,
        gas,
        privateFor: [],
      });
      const responses = [
        await callGateway('member', 'eth_sendTransaction', call(200_000, toQuantity(2_000_000))),
        await callGateway('deployment', 'eth_sendTransaction', call(1024 * 1024)),
        await send({ ...call(200_000, '0x5608'), to }),
      ];
      expect(await statusesOf(responses)).toEqual(['0x1', '0x1', '0x1']);
      expect((await send(call(1024 * 1024 + 1))).error.data).toMatchObject({ reason: 'invalid_params', field: 'data' });
      expect((await send(call(1, '0x5218'))).error.data.action).toContain('0x5608');
    });

    test("Truffle's overwrite and its view calls with privateFor are accepted", async () => {
      const privateFor = [organization.tesseras[1].publicKey];
      const store = await deploy({ data: STORE, overwrite: false, privateFor });
      const view = { from, to: store, overwrite: false };
      for (const response of await overEachTransport('deployment', 'eth_call', { ...view, privateFor }, 'latest')) {
        expect(response.result).toBe(toBeHex(0, 32));
      }
      const misspelt = await callGateway('member', 'eth_call', { ...view, privatefor: privateFor }, 'latest');
      expect(misspelt.error.data.reason).toBe('private_refused');
    });

    test('polling a private transfer that emitted no event gives unconfirmed', async () => {
      const token = await deploy({ data: tokenCreation(from, 100n), privateFor: [] });
      const pay = async () =>
        (
          await http(
            'validator',
            { token, receiver: to, amount: '1', privateFor: [], wait: 0 },
            { path: '/v1/transfers', headers: { 'idempotency-key': crypto.randomUUID() } },
          )
        ).body;
      const paid = await pay();
      await receiptOf(await send({ to: token, data: setMode(tokenModes.movesNothing), privateFor: [] }));
      const unpaid = await pay();
      const poll = async ({ id }: { id: string }) =>
        (await http('deployment', '', { method: 'GET', path: `/v1/transactions/${id}` })).body;
      await until(async () => (await poll(unpaid)).receipt, undefined, 60_000);
      expect(await poll(paid)).toMatchObject({ receipt: { status: 'success' }, outcome: 'moved' });
      expect(await poll(unpaid)).toMatchObject({ receipt: { status: 'success' }, outcome: 'unconfirmed' });
    });

    // The stand-in has no pool without its validator. send.integration.test.ts covers public transactions on anvil.
    if (program === undefined) return;

    test("a reused nonce gets geth's errors, both while its transaction is pending and after it is mined", async () => {
      await organization.stopNode('validator');
      const next = Number((await callGateway('member', 'eth_getTransactionCount', from, 'pending')).result);
      const plain = { to, data: '0x01', nonce: toQuantity(next) };
      const hidden = { data: `${ECHO}01`, privateFor: [], nonce: toQuantity(next + 1) };
      const first = await send({ ...plain, nonce: undefined });
      const second = await send(hidden);
      const bob = await organization.issuer.token('bob', 'rpc://*_*');
      const guess = await http('member', rpc('eth_sendTransaction', [{ from, ...hidden }]), { token: bob });
      const known = (hash: string) => ({ code: -32000, message: 'already known', data: { reason: 'rejected', hash } });
      expect((await send(plain)).error).toMatchObject(known(first.result));
      expect((await send(hidden)).error).toMatchObject(known(second.result));
      const others = [
        await send({ ...plain, data: '0x02' }),
        await send({ ...plain, gas: '0x186a0' }),
        await send({ ...hidden, data: `${ECHO}02` }),
        guess.body,
      ];
      for (const { error } of others) expect(error.message).toBe('replacement transaction underpriced');
      await organization.startNode('validator');
      await receiptOf(second);
      for (const fields of [plain, hidden]) expect((await send(fields)).error.message).toBe('nonce too low');
    });
  });
}

test.skipIf(!binary)(
  'a genesis without privacy has evmVersion berlin (GOQUORUM_BIN)',
  { timeout: 120_000 },
  async () => {
    const network = await LocalNetwork.start(binary!, { validators: 1, privacy: false });
    const node = network.nodes[0]!;
    const upstream = new Upstream(`http://127.0.0.1:${node.httpPort}`);
    try {
      await network.until('block 1', 90, async () => (await network.blockNumber(node)) >= 1);
      expect(await evmVersionOf(upstream)).toBe('berlin');
    } finally {
      await upstream.close();
      await network.remove();
    }
  },
);
