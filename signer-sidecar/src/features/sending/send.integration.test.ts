/** Two gateways share a database and an account. A request must yield one transaction, whichever sends it. */
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import { CHAIN_ID, TestChain } from '../../../test/gateway/gateway-fixture.ts';
import { readySigner } from '../../../test/signing/signer-fixture.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { KnownNode, Nodes } from '../../adapters/geth/forward/nodes.ts';
import { Upstream } from '../../adapters/geth/upstream.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { privacyUnavailable, upstreamUnavailable } from '../../base/errors.ts';
import { Scopes } from '../../base/scopes.ts';
import type { Signer, SignerParts } from '../../server/signer/signer.ts';
import { signTransaction } from '../accounts/sign.ts';
import { markFollowed } from '../repair/rows.ts';
import { endTransaction } from '../transactions/rows.ts';

const log = pino({ level: 'silent' });
const receiver = `0x${'33'.repeat(20)}`;
const identity = { kind: 'token' as const, issuer: 'i', subject: 's', scopes: new Scopes([]), expiresAt: 1e15 };
const busy = { intervalMs: 100, graceSeconds: 0.2, resendSeconds: 1, giveUpSeconds: 60 };

let evm: TestChain;
let upstream: Upstream;
let store: EmbeddedStore;
let hsm: MemoryHsm;
let foreign = 0;
let seed = 5_000;
const signers: Signer[] = [];
/** Runs while the first gateway's node holds a raw transaction without responding. */
let meanwhile: (raw: string) => Promise<unknown>;
/** The error that this node finally returns. If absent, the real node responds. */
let refusal: string | undefined;

/** The first gateway's chain: a node that stalls before it responds. */
const hanging: ChainClient = {
  call: (method, params) => upstream.call(method, params),
  batch: async (calls) => {
    for (const { method, params } of calls) {
      if (method === 'eth_sendRawTransaction') await meanwhile(params[0] as string);
    }
    if (refusal !== undefined && calls[0]?.method === 'eth_sendRawTransaction') {
      return calls.map(() => ({ error: { code: -32000, message: refusal! } }));
    }
    return upstream.batch(calls);
  },
};

beforeAll(async () => {
  evm = await TestChain.start('istanbul');
  upstream = new Upstream(evm.url);
  store = new EmbeddedStore('memory://', log);
  await store.whenReady();
});
afterAll(async () => {
  await upstream.close();
  await store.close();
  await evm.stop();
});
beforeEach(() => {
  seed += 1;
  foreign = 0;
  hsm = new MemoryHsm(seed);
  meanwhile = async () => undefined;
  refusal = undefined;
});
afterEach(async () => {
  for (const signer of signers.splice(0)) await signer.stop();
});

async function start(node: string, parts: Partial<SignerParts> = {}): Promise<Signer> {
  const signer = await readySigner(hsm.account, {
    node,
    hsm,
    store,
    chain: upstream,
    onForeign: (_, count) => {
      foreign += count;
    },
    ...parts,
  });
  signers.push(signer);
  return signer;
}

const send = (signer: Signer, fields: object = {}, idempotencyKey?: string) =>
  signer.handle('eth_sendTransaction', [{ from: hsm.account.address, to: receiver, ...fields }], {
    identity,
    rules: [],
    idempotencyKey,
  }) as Promise<string>;
const rows = () =>
  store.query<{ hash: string; status: string }>(
    'SELECT hash, status FROM transactions WHERE address = $1 ORDER BY nonce',
    [hsm.account.address],
  );
const mined = (hash: unknown) => until(async () => (await evm.rpc('eth_getTransactionReceipt', [hash])) !== null);

test("does not sign again when another gateway's repair loop sends the transaction during a stall", async () => {
  const first = await start('n1', { chain: hanging });
  await start('n2', { repair: busy });
  meanwhile = () => until(async () => (await rows())[0]?.status === 'mined');
  const hash = await send(first);
  expect(await rows()).toEqual([{ hash, status: 'mined' }]);
  expect(foreign).toBe(0);
});

test('reports success when a node refuses a transaction that another gateway has already sent', async () => {
  const first = await start('n1', { chain: hanging });
  await start('n2', { repair: busy });
  meanwhile = () => until(async () => (await rows())[0]?.status === 'sent');
  refusal = 'insufficient funds for gas * price + value';
  const hash = await send(first, {}, 'order-2');
  await mined(hash);
  refusal = undefined;
  expect(await send(first, {}, 'order-2')).toBe(hash);
  await until(async () => (await rows())[0]?.status === 'mined');
  expect((await rows()).map((row) => row.hash)).toEqual([hash]);
});

test('does not duplicate a request that one node accepts silently and the next refuses', async () => {
  const own = new Upstream(evm.url);
  const nodes = new Nodes({ log, tls: () => ({ cert: '', key: '', organizationCa: '', operatorCa: '' }) });
  const calledNodes: string[] = [];
  // Two nodes, tried in order. The first holds the transaction without broadcasting it.
  const node = (name: string, batch: ChainClient['batch']) =>
    Object.assign(new KnownNode(name, false, own, ''), {
      up: true,
      request: (request: (upstream: ChainClient) => unknown) =>
        request({ call: (method, params) => own.call(method, params), batch }),
    });
  let kept = '';
  vi.spyOn(nodes, 'all').mockReturnValue([
    node('a', async (calls) => {
      if (calls[0]?.method !== 'eth_sendRawTransaction') return own.batch(calls);
      kept = calls[0].params[0] as string;
      calledNodes.push('a');
      throw upstreamUnavailable(new Error('it hangs'));
    }),
    node('b', async (calls) => {
      if (calls[0]?.method !== 'eth_sendRawTransaction') return own.batch(calls);
      calledNodes.push('b');
      return calls.map(() => ({ error: { code: -32000, message: 'insufficient funds for gas * price + value' } }));
    }),
  ]);
  const signer = await start('n1', { chain: nodes });
  const hash = await send(signer, {}, 'order-3');
  expect(calledNodes).toEqual(['a', 'b']);
  expect(await send(signer, {}, 'order-3')).toBe(hash);
  await mined(await evm.rpc('eth_sendRawTransaction', [kept]));
  expect(await send(signer, {}, 'order-3')).toBe(hash);
  expect((await rows()).map((row) => row.hash)).toEqual([hash]);
  await own.close();
});

test('finds an abandoned transaction that was mined anyway, and does not repeat its request', async () => {
  const signer = await start('n1', { chain: hanging });
  await start('n2', { repair: { ...busy, graceSeconds: 1e6 } });
  let raw = '';
  meanwhile = async (sent) => {
    raw = sent;
  };
  refusal = 'insufficient funds for gas * price + value';
  await expect(send(signer, {}, 'order-4')).rejects.toThrow('insufficient funds');
  await expect(send(signer, {}, 'order-4')).rejects.toThrow('insufficient funds');
  expect((await rows()).map(({ status }) => status)).toEqual(['failed', 'failed']);
  // A refusal frees the key.
  expect(await store.query("SELECT key FROM idempotency_keys WHERE key = 'order-4'")).toEqual([]);
  const hash = await evm.rpc('eth_sendRawTransaction', [raw]);
  await mined(hash);
  refusal = undefined;
  expect(await send(signer, {}, 'order-4')).toBe(hash);
  await until(async () => (await rows()).some(({ status }) => status === 'mined'));
  expect(await evm.rpc('eth_getTransactionCount', [hsm.account.address, 'pending'])).toBe('0x1');
});

test('neither reuses the nonce nor repeats the request of an abandoned transaction that a node holds', async () => {
  let kept = '';
  let others: 'in pools' | 'mined' = 'in pools';
  const chain: ChainClient = {
    call: (method, params) => upstream.call(method, params),
    batch: async (calls) => {
      if (calls[0]?.method !== 'eth_sendRawTransaction') return upstream.batch(calls);
      if (kept === '') {
        kept = calls[0].params[0] as string;
        throw upstreamUnavailable(new Error('it hangs'));
      }
      const refused = { error: { code: -32000, message: 'insufficient funds for gas * price + value' } };
      if (others === 'mined') return upstream.batch(calls);
      return calls.map(({ params }) => (params[0] === kept ? refused : { result: '0x' }));
    },
  };
  const signer = await start('n1', { chain, repair: { ...busy, giveUpSeconds: 0.5 } });
  const hash = await send(signer, {}, 'order-5');
  await until(async () => (await rows())[0]?.status === 'failed');
  const other = await send(signer, { data: '0x01' });
  await expect(send(signer, {}, 'order-5')).rejects.toMatchObject({
    data: { reason: 'outcome_unknown' },
    message: expect.stringContaining('Idempotency-Key'),
  });
  await mined(await evm.rpc('eth_sendRawTransaction', [kept]));
  others = 'mined';
  await mined(other);
  expect(await send(signer, {}, 'order-5')).toBe(hash);
  expect(await evm.rpc('eth_getTransactionCount', [hsm.account.address, 'pending'])).toBe('0x2');
});

test('a refusal releases its own nonce but not an earlier one that a node may still use', async () => {
  const signer = await start('n1', { chain: hanging });
  meanwhile = () => Promise.reject(upstreamUnavailable(new Error('it hangs')));
  await send(signer);
  const [{ id }] = (await store.query('SELECT id FROM transactions WHERE address = $1', [hsm.account.address])) as [
    { id: string },
  ];
  await markFollowed(store, [id]);
  await endTransaction(store, id, 'failed', 'refused');
  meanwhile = async () => undefined;
  refusal = 'insufficient funds for gas * price + value';
  await expect(send(signer)).rejects.toThrow('insufficient funds');
  const next = await store.query<{ next: unknown }>('SELECT next FROM nonces WHERE address = $1', [
    hsm.account.address,
  ]);
  expect(Number(next[0]?.next)).toBe(1);
});

test.each([undefined, 'order-1'])(
  'does not sign again when a stalled node has mined the transaction (Idempotency-Key: %s)',
  async (key) => {
    const first = await start('n1', { chain: hanging });
    meanwhile = async (raw) => mined(await evm.rpc('eth_sendRawTransaction', [raw]));
    const hash = await send(first, {}, key);
    await mined(hash);
    expect((await rows()).map((row) => row.hash)).toEqual([hash]);
    expect(foreign).toBe(0);
    if (key !== undefined) expect(await send(first, {}, key)).toBe(hash);
  },
);

test('signs again with a shared key after another gateway sees that a foreign transaction took the nonce', async () => {
  const config = { accounts: [{ ...hsm.account, usedElsewhere: true }] } as never;
  const first = await start('n1', { config, chain: hanging });
  await start('n2', { config, repair: { ...busy, graceSeconds: 1e6 } });
  meanwhile = async () => {
    meanwhile = async () => undefined;
    const body = {
      type: 0 as const,
      chainId: CHAIN_ID,
      gas: 21_000n,
      to: receiver,
      value: 0n,
      data: '0x',
      gasPrice: 0n,
    };
    const other = await signTransaction(hsm, hsm.account, body, 0);
    await evm.rpc('eth_sendRawTransaction', [other.raw]);
    await until(async () => (await rows())[0]?.status === 'replaced');
  };
  const hash = await send(first, { data: '0x01' });
  await mined(hash);
  expect((await rows()).map((row) => row.hash)).toEqual([expect.not.stringContaining(hash), hash]);
  expect(foreign).toBeGreaterThan(0);
});

test('names the first transaction when a private request is repeated while Tessera is down', async () => {
  let tesseraDown = false;
  const storedPayload = { digest: `0x${'ab'.repeat(64)}`, manager: 'alpha-tessera' };
  const signer = await start('n1', {
    privates: {
      available: () => true,
      store: async () => storedPayload,
      holds: async () => {
        if (tesseraDown) throw privacyUnavailable(new Error('away'));
        return true;
      },
      send: async () => ({ result: '0x' }),
    },
  });
  const payload = { data: '0x0102', privateFor: [] };
  const hash = await send(signer, payload, 'private-1');
  expect(await send(signer, payload, 'private-1')).toBe(hash);
  tesseraDown = true;
  const error = await send(signer, payload, 'private-1').catch((thrown) => thrown);
  expect(error.data).toMatchObject({ reason: 'privacy_unavailable', retryable: true, hash });
  expect(error.message).toContain(hash);
  expect(error.message).not.toMatch(/nothing was sent|no nonce/);
  expect(await rows()).toHaveLength(1);
});

test('a repeated nonce is "already known" at every gateway while pending, and "too low" once mined', async () => {
  const paused = await TestChain.start('istanbul', ['--no-mining']);
  const chain = new Upstream(paused.url);
  onTestFinished(() => chain.close().then(() => paused.stop()));
  const [first, second] = [await start('n1', { chain }), await start('n2', { chain })];
  const fields = { data: '0x01', nonce: '0x0' };
  const both = await Promise.allSettled([send(first, fields), send(first, fields)]);
  const [{ hash }] = (await rows()) as [{ hash: string; status: string }];
  const known = { message: 'already known', data: { reason: 'rejected', hash } };
  expect(both.find(({ status }) => status === 'rejected')).toMatchObject({ reason: known });
  await expect(send(second, { ...fields, gasPrice: '0x0' })).rejects.toMatchObject(known);
  for (const other of [{ data: '0x02' }, { gas: '0x186a0' }, { to: hsm.account.address }]) {
    await expect(send(second, { ...fields, ...other })).rejects.toThrow('replacement transaction underpriced');
  }
  await paused.rpc('evm_mine');
  await expect(send(second, fields)).rejects.toThrow('nonce too low');
  expect(await rows()).toHaveLength(1);
});

test('a nonce that arrives early waits for the one before it', async () => {
  const signer = await start('n1');
  const query = store.query.bind(store);
  let earlier: Promise<string> | undefined;
  // Send the first nonce only after the second has been found to be early.
  const spy = vi.spyOn(store, 'query').mockImplementation(async (sql, ...rest) => {
    if (sql === 'SELECT next FROM nonces WHERE address = $1') {
      earlier ??= send(signer, { nonce: '0x0' });
      await earlier;
    }
    return query(sql, ...rest);
  });
  onTestFinished(() => spy.mockRestore());
  const later = await send(signer, { nonce: '0x1' });
  expect((await rows()).map(({ hash }) => hash)).toEqual([await earlier, later]);
  await expect(send(signer, { nonce: '0x3' })).rejects.toThrow('nonce too high');
});

test.each(['byzantium', 'petersburg', 'berlin', 'shanghai'])(
  'a missing-opcode error names evmVersion %s',
  async (fork) => {
    const other = await TestChain.start(fork);
    const chain = new Upstream(other.url);
    onTestFinished(() => chain.close().then(() => other.stop()));
    const signer = await start('n1', { chain });
    const tload = send(signer, { to: undefined, data: '0x60005c' });
    await expect(tload).rejects.toMatchObject({ data: { evmVersion: fork } });
  },
);
