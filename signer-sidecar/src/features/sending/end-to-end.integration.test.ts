import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { until } from '@quorum-operator/common/test/until.ts';
import { ContractFactory, getAddress, Transaction, TypedDataEncoder, verifyMessage, verifyTypedData } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import {
  CHAIN_ID,
  makeIssuer,
  post,
  provider,
  rpc,
  TestChain,
  TestPki,
  type TokenMaker,
  testConfig,
  tokenSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { TestUsers } from '../../../test/gateway/users-fixture.ts';
import { makeTestToken, type TestToken } from '../../../test/token/softhsm-fixture.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

/** Stores 42 at slot 0 when created; returns slot 0; a call with any data reverts. */
const CONTRACT = '0x602a6000556014601160003960146000f336600f5760005460005260206000f35b600080fd';

/** Reverts with the bytes that it is called with. */
const REVERTER = '0x69366000600037366000fd600052600a6016f3';
const word = (value: number) => value.toString(16).padStart(64, '0');
const TOO_LATE = `0x08c379a0${word(32)}${word(8)}${Buffer.from('too late').toString('hex').padEnd(64, '0')}`;

const log = pino({ level: 'silent' });
const receiver = `0x${'11'.repeat(20)}`;
let pki: TestPki;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;
let token: TokenMaker;
let hsmToken: TestToken;

beforeAll(async () => {
  [pki, issuer, hsmToken] = await Promise.all([TestPki.create(), makeIssuer(), makeTestToken()]);
  token = issuer.token;
});
afterAll(() => {
  pki.remove();
  rmSync(hsmToken.directory, { recursive: true, force: true });
});

async function open(
  chain: TestChain,
): Promise<{ door: RunningGateway; address: string; sessions: Map<string, string> }> {
  const key = hsmToken.record.keys[0]!;
  const config = testConfig(pki, {
    issuers: issuer.config,
    upstream: { http: chain.url, ws: chain.url.replace('http', 'ws') },
    signer: tokenSigner(hsmToken),
  });
  const gateway = await startGateway(config, log);
  const users = await TestUsers.bootstrap(
    gateway.ports.door,
    pki,
    token,
    readFileSync(hsmToken.pinFile, 'utf8').trim(),
  );
  const sessions = new Map<string, string>();
  for (const name of ['alice', 'bob', 'carol']) sessions.set(name, (await users.enrol(name)).session);
  return { door: gateway, address: key.address, sessions };
}

describe.each(['istanbul', 'london'] as const)('on a chain with the rules of %s', (hardfork) => {
  let chain: TestChain;
  let gateway: RunningGateway;
  let address: string;
  let sessions: Map<string, string>;
  beforeAll(async () => {
    chain = await TestChain.start(hardfork);
    ({ door: gateway, address, sessions } = await open(chain));
  });
  afterAll(async () => {
    await gateway?.stop();
    await chain?.stop();
  });

  const connect = async (subject: string, scope = 'rpc://eth_* rpc://net_*') =>
    provider(gateway.ports.door, pki, await token(subject, scope), sessions.get(subject));
  const opened = (subject = 'alice') => ({ 'quorum-session': sessions.get(subject)! });

  test('three users of one account send concurrently with ethers and get consecutive nonces', async () => {
    const users = await Promise.all(['alice', 'bob', 'carol'].map((name) => connect(name)));
    const sent = await Promise.all(
      users.flatMap((user) =>
        [1, 2, 3, 4].map(async () => {
          const signer = await user.getSigner();
          expect(signer.address).toBe(getAddress(address));
          const response = await signer.sendTransaction({ to: receiver, value: 0 });
          return (await response.wait())!;
        }),
      ),
    );
    expect(sent.every((receipt) => receipt.status === 1)).toBe(true);
    const nonces = await Promise.all(sent.map(async ({ hash }) => (await users[0]!.getTransaction(hash))!.nonce));
    expect(nonces.sort((a, b) => a - b)).toEqual(Array.from({ length: 12 }, (_, index) => index));
    const types = await Promise.all(sent.map(async ({ hash }) => (await users[0]!.getTransaction(hash))!.type));
    expect(new Set(types)).toEqual(new Set([hardfork === 'london' ? 2 : 0]));
    for (const user of users) user.destroy();
  });

  test('a contract is deployed and read; a call that reverts is an error before anything is signed', async () => {
    const user = await connect('alice');
    const signer = await user.getSigner();
    const contract = await new ContractFactory([], CONTRACT, signer).deploy();
    await contract.waitForDeployment();
    const deployed = await contract.getAddress();
    expect(BigInt(await user.call({ to: deployed }))).toBe(42n);
    const before = await user.getTransactionCount(address);
    await expect(signer.sendTransaction({ to: deployed, data: '0x01' })).rejects.toThrow(/revert/i);
    expect(await user.getTransactionCount(address, 'pending')).toBe(before);
    user.destroy();
  });

  test('passes a revert through with code 3 and its data, and uses no nonce', async () => {
    const user = await connect('alice');
    const signer = await user.getSigner();
    const contract = await new ContractFactory([], REVERTER, signer).deploy();
    await contract.waitForDeployment();
    const to = await contract.getAddress();
    const before = await user.getTransactionCount(address, 'pending');
    const bearer = await token('alice', 'rpc://eth_*');
    const panic = `0x4e487b71${word(0x11)}`;
    for (const data of [TOO_LATE, panic, '0xdeadbeef01']) {
      for (const method of ['eth_sendTransaction', 'eth_estimateGas', 'eth_call']) {
        const options = { token: bearer, headers: opened() };
        const { body } = await post(gateway.ports.door, pki, rpc(method, [{ from: address, to, data }]), options);
        expect(body.error, method).toMatchObject({ code: 3, message: expect.stringMatching(/revert/i), data });
      }
    }
    const refused = await signer.sendTransaction({ to, data: TOO_LATE }).catch((error) => error);
    expect(refused).toMatchObject({ code: 'CALL_EXCEPTION', reason: 'too late' });
    expect(await user.getTransactionCount(address, 'pending')).toBe(before);
    user.destroy();
  });

  test('eth_signTransaction returns the raw transaction and sends nothing', async () => {
    const user = await connect('alice');
    const fields = { from: address, to: receiver, nonce: '0x64', gas: '0x5208', gasPrice: '0x0', value: '0x0' };
    const raw = (await user.send('eth_signTransaction', [fields])) as string;
    expect(Transaction.from(raw)).toMatchObject({
      nonce: 100,
      from: getAddress(address),
      chainId: BigInt(CHAIN_ID),
      type: 0,
    });
    const { nonce: _, ...without } = fields;
    await expect(user.send('eth_signTransaction', [without])).rejects.toThrow(/nonce: .*required/);
    user.destroy();
  });

  test('signing messages and typed data requires explicit scopes', async () => {
    const user = await connect('alice', 'rpc://eth_* rpc://eth_sign rpc://personal_sign rpc://eth_signTypedData_v4');
    const signer = await user.getSigner();
    expect(verifyMessage('hello', await signer.signMessage('hello'))).toBe(getAddress(address));
    // The same message. eth_sign takes its parameters in the opposite order.
    const bySign = await user.send('eth_sign', [address, '0x68656c6c6f']);
    expect(verifyMessage('hello', bySign)).toBe(getAddress(address));
    const domain = { name: 'test', chainId: CHAIN_ID };
    const types = { Mail: [{ name: 'to', type: 'address' }] };
    const signature = await signer.signTypedData(domain, types, { to: receiver });
    expect(verifyTypedData(domain, types, { to: receiver }, signature)).toBe(getAddress(address));
    const other = TypedDataEncoder.getPayload({ ...domain, chainId: 1 }, types, { to: receiver });
    await expect(user.send('eth_signTypedData_v4', [address, JSON.stringify(other)])).rejects.toThrow(
      /chainId .*83210/,
    );
    user.destroy();
    const plain = await connect('bob');
    await expect((await plain.getSigner()).signMessage('hello')).rejects.toThrow('403');
    plain.destroy();
  });

  test.each([
    [{ from: receiver, to: receiver }, -32602, /^from\b.*account/],
    [{ to: receiver, data: '0x01', privateFor: [] }, -32602, 'no Tessera'],
    [{ to: receiver, input: '0x01', PrivateFor: ['x'] }, -32602, /unknown.*PrivateFor/],
    [{ to: receiver, value: '0x01' }, -32602, /^value: .*zeros/],
    [{ to: receiver, chainId: '0x1' }, -32602, /chainId .*\b1\b.*83210/],
    [{ to: receiver, gas: '0x5207' }, -32000, 'intrinsic gas too low'],
    [{ to: receiver, gas: '0xffffffffff' }, -32000, 'exceeds block gas limit'],
    [{ to: receiver, gas: '0x5208', value: '0xde0b6b3a7640000' }, -32000, 'insufficient funds'],
    [{ data: '0xfe' }, -32603, 'InvalidFEOpcode'], // the node's own error from the gas estimate
    [{ to: receiver, nonce: '0xffff' }, -32000, 'nonce too high'],
    [{ to: receiver, gasPrice: '0x0', maxFeePerGas: '0x0' }, -32602, /gasPrice .*maxFeePerGas/],
  ])('%j is refused with %i, and no nonce is used', async (fields, code, message) => {
    const user = await connect('alice');
    const before = await user.getTransactionCount(address, 'pending');
    const bearer = await token('alice', 'rpc://eth_*');
    const { body } = await post(gateway.ports.door, pki, rpc('eth_sendTransaction', [{ from: address, ...fields }]), {
      token: bearer,
      headers: opened(),
    });
    expect(body.error.code).toBe(code);
    expect(body.error.message).toMatch(message);
    expect(body.error.data.action).toBeTypeOf('string');
    expect(await user.getTransactionCount(address, 'pending')).toBe(before);
    user.destroy();
  });

  test('mines the next transaction after the refusals', async () => {
    const user = await connect('alice');
    const response = await (await user.getSigner()).sendTransaction({ to: receiver });
    expect((await response.wait())?.status).toBe(1);
    user.destroy();
  });

  test('requests with the same Idempotency-Key create one transaction', async () => {
    const bearer = await token('alice', 'rpc://eth_*');
    const send = (fields: object) =>
      post(gateway.ports.door, pki, rpc('eth_sendTransaction', [{ from: address, to: receiver, ...fields }]), {
        token: bearer,
        headers: { ...opened(), 'idempotency-key': `order-1-${hardfork}` },
      });
    const [one, two] = await Promise.all([send({}), send({})]);
    expect(one.body.result).toMatch(/^0x[0-9a-f]{64}$/);
    expect(two.body.result).toBe(one.body.result);
    expect((await send({ data: '0x01' })).body.error.data.reason).toBe('idempotency_conflict');
  });

  test('handles each call of a batch independently and responds in order', async () => {
    const bearer = await token('alice', 'rpc://eth_*');
    const transaction = { from: address, to: receiver };
    const calls = [
      rpc('eth_chainId', [], 'a'),
      rpc('eth_sendTransaction', [transaction], 2),
      rpc('net_version', [], 3),
      rpc('admin_peers', [], 4),
      rpc('eth_sendTransaction', [transaction], 5),
      rpc('eth_blockNumber', [], 6),
      {},
    ];
    const { status, body } = await post(gateway.ports.door, pki, calls, { token: bearer, headers: opened() });
    expect(status).toBe(200);
    expect(body.map(({ id }: { id: unknown }) => id)).toEqual(['a', 2, 3, 4, 5, 6, null]);
    expect(body[0].result).toBe(`0x${CHAIN_ID.toString(16)}`);
    expect(body[1].result).not.toBe(body[4].result);
    expect(body[2].error).toMatchObject({
      code: -32001,
      message: expect.stringContaining('rpc://net_version'),
      data: { reason: 'missing_scope' },
    });
    expect(body[3].error.code).toBe(-32601);
    expect(body[5].result).toMatch(/^0x/);
    expect(body[6].error.code).toBe(-32600);
  });

  test('a WebSocket serves calls and subscriptions, enforces scopes and closes when the token expires', async () => {
    const options = { ca: pki.organization.certificatePem };
    const url = `wss://localhost:${gateway.ports.door}/`;
    const connected = async (claims: Record<string, unknown> = {}) => {
      const bearer = await token('alice', 'rpc://eth_*', claims);
      const socket = new WebSocket(url, { ...options, headers: { authorization: `Bearer ${bearer}`, ...opened() } });
      await once(socket, 'open');
      return socket;
    };
    const expiring = await connected({ exp: Math.floor(Date.now() / 1000) + 10 });
    const closed = new Promise<number>((resolve) => expiring.on('close', resolve));
    const socket = await connected();
    const messages: { id?: number; method?: string; result?: unknown; error?: { code: number } }[] = [];
    socket.on('message', (text) => messages.push(JSON.parse(text.toString())));
    socket.send(JSON.stringify(rpc('eth_subscribe', ['newHeads'], 1)));
    socket.send(JSON.stringify(rpc('eth_sendTransaction', [{ from: address, to: receiver }], 2)));
    socket.send(JSON.stringify(rpc('net_version', [], 3)));
    socket.send('{');
    await until(() => messages.filter(({ method }) => method === 'eth_subscription').length >= 2);
    await until(() => messages.filter(({ id }) => id !== undefined).length >= 4);
    expect(messages.find(({ id }) => id === 1)?.result).toMatch(/^0x/);
    expect(messages.find(({ id }) => id === 2)?.result).toMatch(/^0x[0-9a-f]{64}$/);
    expect(messages.find(({ id }) => id === 3)?.error?.code).toBe(-32001);
    expect(messages.find(({ id }) => id === null)?.error?.code).toBe(-32700);
    socket.close();
    expect(await closed).toBe(1008);
    const refused = new WebSocket(url, options);
    expect(
      await new Promise((resolve) => refused.on('unexpected-response', (_, reply) => resolve(reply.statusCode))),
    ).toBe(401);
  });
});
