/** Tests unmodified client libraries against a real gateway, with a key in SoftHSM and a real EVM. */
import { readFileSync, rmSync } from 'node:fs';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { until } from '@quorum-operator/common/test/until.ts';
import {
  ContractFactory,
  FetchRequest,
  getAddress,
  isError,
  JsonRpcProvider,
  Transaction,
  WebSocketProvider,
} from 'ethers';
import { pino } from 'pino';
import {
  type Address,
  createPublicClient,
  createWalletClient,
  defineChain,
  fallback,
  type Hex,
  http,
  publicActions,
  recoverMessageAddress,
  recoverTypedDataAddress,
  webSocket,
} from 'viem';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Web3 } from 'web3';
import { WebSocket } from 'ws';
import {
  CHAIN_ID,
  makeIssuer,
  TestChain,
  TestPki,
  type TokenMaker,
  testConfig,
  tokenSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { type TestUser, TestUsers } from '../../../test/gateway/users-fixture.ts';
import { makeTestToken, type TestToken } from '../../../test/token/softhsm-fixture.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

/** Stores 42 at slot 0 when created; returns slot 0; a call with any data reverts. */
const CONTRACT = '0x602a6000556014601160003960146000f336600f5760005460005260206000f35b600080fd';
const receiver = `0x${'11'.repeat(20)}` as const;
const log = pino({ level: 'silent' });

let pki: TestPki;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;
let token: TokenMaker;
let hsmToken: TestToken;
const defaultCas = getCACertificates('default');

beforeAll(async () => {
  [pki, issuer, hsmToken] = await Promise.all([TestPki.create(), makeIssuer(), makeTestToken()]);
  token = issuer.token;
  // Equivalent to NODE_EXTRA_CA_CERTS in a user's program.
  setDefaultCACertificates([...defaultCas, pki.organization.certificatePem]);
});
afterAll(() => {
  setDefaultCACertificates(defaultCas);
  pki.remove();
  rmSync(hsmToken.directory, { recursive: true, force: true });
});

describe.each(['istanbul', 'london'] as const)('on a chain with the rules of %s', (hardfork) => {
  let chain: TestChain;
  let gateway: RunningGateway;
  let address: Address;
  let users: TestUsers;
  let alice: TestUser;
  let url: string;

  beforeAll(async () => {
    chain = await TestChain.start(hardfork);
    const config = testConfig(pki, {
      issuers: issuer.config,
      upstream: { http: chain.url, ws: chain.url.replace('http', 'ws') },
      signer: tokenSigner(hsmToken),
    });
    gateway = await startGateway(config, log);
    address = getAddress(hsmToken.record.keys[0]!.address) as Address;
    url = `https://localhost:${gateway.ports.door}/`;
    users = await TestUsers.bootstrap(gateway.ports.door, pki, token, readFileSync(hsmToken.pinFile, 'utf8').trim());
    const scope = 'rpc://eth_* rpc://net_* rpc://web3_* rpc://eth_sign rpc://personal_sign rpc://eth_signTypedData_v4';
    alice = await users.enrol('alice', scope);
  });
  afterAll(async () => {
    await gateway?.stop();
    await chain?.stop();
  });

  const headers = (user: TestUser = alice) => ({
    authorization: `Bearer ${user.token}`,
    'quorum-session': user.session,
  });
  const expectedType = hardfork === 'london' ? 2 : 0;
  const expectSigned = async (raw: string) => {
    expect(Transaction.from(raw)).toMatchObject({ nonce: 100, from: address, chainId: BigInt(CHAIN_ID) });
    const node = new JsonRpcProvider(chain.url);
    expect(await node.getTransaction(Transaction.from(raw).hash!)).toBe(null);
    node.destroy();
  };

  describe('ethers 6', () => {
    const connect = () => {
      const request = new FetchRequest(url);
      for (const [name, value] of Object.entries(headers())) request.setHeader(name, value);
      return new JsonRpcProvider(request, undefined, { pollingInterval: 100 });
    };

    test('sends concurrently in one batch and gets consecutive nonces', async () => {
      const provider = connect();
      const signer = await provider.getSigner();
      expect(signer.address).toBe(address);
      expect((await provider.getNetwork()).chainId).toBe(BigInt(CHAIN_ID));
      const sent = await Promise.all([1, 2, 3, 4].map(() => signer.sendTransaction({ to: receiver })));
      const receipts = await Promise.all(sent.map((response) => response.wait()));
      expect(receipts.map((receipt) => receipt?.status)).toEqual([1, 1, 1, 1]);
      const nonces = sent.map(({ nonce }) => nonce).sort((a, b) => a - b);
      expect(nonces).toEqual(nonces.map((_, index) => nonces[0]! + index));
      expect(new Set(sent.map(({ type }) => type))).toEqual(new Set([expectedType]));
      provider.destroy();
    });

    test('deploys a contract and reports a revert as CALL_EXCEPTION', async () => {
      const provider = connect();
      const signer = await provider.getSigner();
      const contract = await new ContractFactory([], CONTRACT, signer).deploy();
      await contract.waitForDeployment();
      const to = await contract.getAddress();
      expect(BigInt(await provider.call({ to }))).toBe(42n);
      const reverted = await signer.sendTransaction({ to, data: '0x01' }).catch((error) => error);
      expect(isError(reverted, 'CALL_EXCEPTION')).toBe(true);
      provider.destroy();
    });

    test("reports INSUFFICIENT_FUNDS, and receives the gateway's suggested action in errors", async () => {
      const provider = connect();
      const signer = await provider.getSigner();
      const poor = await signer.sendTransaction({ to: receiver, value: 10n ** 18n, gasLimit: 21_000 }).catch((e) => e);
      expect(isError(poor, 'INSUFFICIENT_FUNDS')).toBe(true);
      const denied = await provider.send('admin_peers', []).catch((error) => error);
      expect(denied.error).toMatchObject({ code: -32601, data: { action: expect.any(String) } });
      provider.destroy();
    });

    test('signs a transaction without sending it', async () => {
      const provider = connect();
      const signer = await provider.getSigner();
      await expectSigned(await signer.signTransaction({ to: receiver, nonce: 100, gasLimit: 21_000 }));
      provider.destroy();
    });

    test('receives blocks and sends a transaction over a WebSocket', async () => {
      const open = () => new WebSocket(url.replace('https', 'wss'), { headers: headers() }) as never;
      const provider = new WebSocketProvider(open, CHAIN_ID);
      const blocks: number[] = [];
      await provider.on('block', (number) => blocks.push(number));
      const response = await (await provider.getSigner()).sendTransaction({ to: receiver });
      expect((await response.wait())?.status).toBe(1);
      await until(() => blocks.length >= 2);
      await provider.destroy();
    });
  });

  describe('viem', () => {
    const here = defineChain({
      id: CHAIN_ID,
      name: 'consortium',
      nativeCurrency: { name: 'Ether', symbol: 'ETH', decimals: 18 },
      rpcUrls: { default: { http: [] } },
    });
    const connect = (batch = false) => {
      const transport = http(url, { batch, fetchOptions: { headers: headers() }, retryCount: 0 });
      const common = { chain: here, transport, pollingInterval: 100 };
      return { wallet: createWalletClient({ ...common, account: address }), node: createPublicClient(common) };
    };

    test('sends transactions in a batch', async () => {
      const { wallet, node } = connect(true);
      expect(await wallet.getAddresses()).toEqual([address]);
      expect(await node.getChainId()).toBe(CHAIN_ID);
      const hashes = await Promise.all([1, 2, 3].map(() => wallet.sendTransaction({ to: receiver, value: 0n })));
      const receipts = await Promise.all(hashes.map((hash) => node.waitForTransactionReceipt({ hash })));
      expect(receipts.map(({ status }) => status)).toEqual(['success', 'success', 'success']);
      expect(new Set(receipts.map(({ type }) => type))).toEqual(
        new Set([hardfork === 'london' ? 'eip1559' : 'legacy']),
      );
    });

    test('deploys and reads a contract', async () => {
      const { wallet, node } = connect();
      const hash = await wallet.deployContract({ abi: [], bytecode: CONTRACT });
      const { contractAddress } = await node.waitForTransactionReceipt({ hash });
      expect(BigInt((await node.call({ to: contractAddress! })).data!)).toBe(42n);
    });

    test('signs messages and typed data', async () => {
      const { wallet } = connect();
      const signature = await wallet.signMessage({ message: 'hello' });
      expect(await recoverMessageAddress({ message: 'hello', signature })).toBe(address);
      const typed = {
        domain: { name: 'test', chainId: CHAIN_ID },
        types: { Mail: [{ name: 'to', type: 'address' }] },
        primaryType: 'Mail',
        message: { to: receiver },
      } as const;
      const signed = await wallet.signTypedData(typed);
      expect(await recoverTypedDataAddress({ ...typed, signature: signed })).toBe(address);
    });

    test('signs a transaction without sending it', async () => {
      const { wallet } = connect();
      await expectSigned(await wallet.signTransaction({ to: receiver, nonce: 100, gas: 21_000n }));
    });

    test('follows blocks over a WebSocket with a ticket while signing over HTTP', async () => {
      const reply = await fetch(new URL('/v1/websocket-tickets', url), { method: 'POST', headers: headers() });
      const ticket = (await reply.json()) as { url: string };
      const transport = fallback([webSocket(ticket.url), http(url, { fetchOptions: { headers: headers() } })]);
      const client = createWalletClient({ account: address, chain: here, transport }).extend(publicActions);
      const blocks: bigint[] = [];
      const unwatch = client.watchBlocks({ onBlock: ({ number }) => blocks.push(number) });
      const hash = await client.sendTransaction({ to: receiver });
      expect((await client.waitForTransactionReceipt({ hash })).status).toBe('success');
      await until(() => blocks.length >= 2);
      unwatch();
      (await client.transport.transports[0]!.value!.getRpcClient()).close();
    });

    test('reports insufficient funds and the code of a refused method', async () => {
      const { wallet, node } = connect();
      const poor = await wallet
        .sendTransaction({ to: receiver, value: 10n ** 18n, gas: 21_000n })
        .catch((error: Error) => error);
      expect(String(poor)).toMatch(/insufficient funds|exceeds the balance/i);
      const refused = (await node
        .request({ method: 'eth_fillTransaction', params: [{ from: address }] } as never)
        .catch((error) => error)) as { cause?: { code?: number; data?: { action?: string } } };
      expect(JSON.stringify([refused, refused.cause])).toContain('-32601');
    });
  });

  describe('web3.js 4', () => {
    /** Leaves the transaction type and gas price to the gateway. */
    const config = { ignoreGasPricing: true };
    const connect = (settings: object = config) => {
      const provider = new Web3.providers.HttpProvider(url, { providerOptions: { headers: headers() } } as never);
      const web3 = new Web3({ provider, config: settings });
      web3.eth.transactionPollingInterval = 100;
      return web3;
    };

    test('sends a transaction', async () => {
      const web3 = connect();
      expect((await web3.eth.getAccounts())[0]).toBe(address);
      expect(await web3.eth.getChainId()).toBe(BigInt(CHAIN_ID));
      const receipt = await web3.eth.sendTransaction({ from: address, to: receiver, value: 0 });
      expect(receipt.status).toBe(1n);
      const { type } = await web3.eth.getTransaction(receipt.transactionHash);
      expect(Number(type)).toBe(expectedType);
    });

    if (hardfork === 'istanbul') {
      test('fails without ignoreGasPricing on a chain without a base fee', async () => {
        const sending = connect({}).eth.sendTransaction({ from: address, to: receiver, value: 0 });
        await expect(sending).rejects.toThrow(/eip-1559/i);
      });
    }

    test('deploys a contract through its Contract class', async () => {
      const web3 = connect();
      const contract = await new web3.eth.Contract([] as const).deploy({ data: CONTRACT }).send({ from: address });
      expect(BigInt(await web3.eth.call({ to: contract.options.address! }))).toBe(42n);
    });

    test('sends a batch request', async () => {
      const web3 = connect();
      const batch = new web3.BatchRequest();
      const number = batch.add({ method: 'eth_blockNumber', params: [] });
      const hash = batch.add({ method: 'eth_sendTransaction', params: [{ from: address, to: receiver }] });
      await batch.execute();
      expect(await number).toMatch(/^0x/);
      expect(await hash).toMatch(/^0x[0-9a-f]{64}$/);
    });

    test('signs messages', async () => {
      const web3 = connect();
      const signature = (await web3.eth.personal.sign('0x68656c6c6f', address, '')) as Hex;
      expect(await recoverMessageAddress({ message: 'hello', signature })).toBe(address);
      const signed = (await web3.eth.sign('0x68656c6c6f', address)) as Hex;
      expect(await recoverMessageAddress({ message: 'hello', signature: signed })).toBe(address);
    });

    test('signs typed data', async () => {
      const typed = {
        domain: { name: 'test' },
        types: { Mail: [{ name: 'to', type: 'address' }] },
        primaryType: 'Mail',
        message: { to: receiver },
      } as const;
      const types = { EIP712Domain: [{ name: 'name', type: 'string' }], ...typed.types };
      const signature = (await connect().eth.signTypedData(address, { ...typed, types } as never)) as Hex;
      expect(await recoverTypedDataAddress({ ...typed, signature })).toBe(address);
    });

    test('signs a transaction without sending it', async () => {
      const { raw } = await connect().eth.signTransaction({
        from: address,
        to: receiver,
        nonce: 100,
        gas: 21_000,
      });
      await expectSigned(String(raw));
    });

    test('receives new blocks over a WebSocket', async () => {
      const provider = new Web3.providers.WebsocketProvider(url.replace('https', 'wss'), {
        headers: headers(),
      } as never);
      const web3 = new Web3(provider);
      const subscription = await web3.eth.subscribe('newBlockHeaders');
      const heads: unknown[] = [];
      subscription.on('data', (head) => {
        heads.push(head);
      });
      await until(() => heads.length >= 2);
      await subscription.unsubscribe();
      provider.disconnect();
    });

    test('silently drops privateFor in sendTransaction, which would make the payload public', async () => {
      const web3 = connect();
      const captured: unknown[] = [];
      const spy = {
        request: async (call: { method: string; params: unknown[] }) => {
          if (call.method !== 'eth_sendTransaction') return web3.provider!.request(call as never);
          captured.push(call.params[0]);
          throw new Error('not sent');
        },
      };
      const spied = new Web3({ provider: spy as never, config });
      const fields = { from: address, to: receiver, data: '0x01', gas: 100_000n, privateFor: [] };
      await spied.eth.sendTransaction(fields as never).catch(() => undefined);
      expect(captured).toHaveLength(1);
      expect(captured[0]).not.toHaveProperty('privateFor');
      // The workaround is a raw request.
      const params = [{ from: address, to: receiver, data: '0x01', privateFor: [] }];
      const refused = await web3.requestManager
        .send({ method: 'eth_sendTransaction', params } as never)
        .catch((error: { cause: Error }) => error.cause.message);
      expect(refused).toContain('no Tessera');
    });
  });

  test('two users at once share the nonces of the account', async () => {
    const bob = await users.enrol('bob');
    const connectAs = (user: TestUser) => {
      const request = new FetchRequest(url);
      for (const [name, value] of Object.entries(headers(user))) request.setHeader(name, value);
      return new JsonRpcProvider(request, undefined, { pollingInterval: 100 });
    };
    const providers = [connectAs(alice), connectAs(bob)];
    const sent = await Promise.all(
      providers.flatMap((provider) =>
        [1, 2, 3].map(async () => (await (await provider.getSigner()).sendTransaction({ to: receiver })).wait()),
      ),
    );
    expect(sent.map((receipt) => receipt?.status)).toEqual(Array(6).fill(1));
    for (const provider of providers) provider.destroy();
  });

  // Only on london: anvil would also accept this type under istanbul rules, but no real chain does.
  if (hardfork === 'london') {
    test('sends an EIP-2930 transaction', async () => {
      const request = new FetchRequest(url);
      for (const [name, value] of Object.entries(headers())) request.setHeader(name, value);
      const provider = new JsonRpcProvider(request, undefined, { pollingInterval: 100 });
      const transaction = { from: address, to: receiver, type: '0x1', accessList: [], gas: '0x7530', gasPrice: '0x0' };
      const hash = await provider.send('eth_sendTransaction', [transaction]);
      expect((await provider.waitForTransaction(hash))?.status).toBe(1);
      expect((await provider.getTransaction(hash))?.type).toBe(1);
      provider.destroy();
    });
  }
});
