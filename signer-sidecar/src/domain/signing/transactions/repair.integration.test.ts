/** What goes wrong between a stored transaction and a block, on a real EVM. */
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { MemoryHsm } from '../../../../test/accounts/memory-hsm-fixture.ts';
import { CHAIN_ID, TestChain, until } from '../../../../test/gateway/door-fixture.ts';
import { type ChainClient, Upstream, type UpstreamAnswer } from '../../../adapters/geth/upstream.ts';
import type { HsmClient } from '../../../adapters/hsm/types.ts';
import { EmbeddedStore } from '../../../adapters/store/embedded.ts';
import type { Identity } from '../../../base/identity.ts';
import { Scopes } from '../../../base/scopes.ts';
import { signTransaction } from '../../accounts/sign.ts';
import { defaultRepair, type RepairReport } from './repair.ts';
import { Signer, type SignerParts } from './signer.ts';

const log = pino({ level: 'silent' });
const receiver = `0x${'22'.repeat(20)}`;
const identity: Identity = { kind: 'token', issuer: 'i', subject: 's', scopes: new Scopes([]), expiresAt: 1e15 };
const chainConfig = { chainId: CHAIN_ID, genesisSha256: 'a', configHash: 'b' };

/** The node, with faults in what is sent to it. */
class FaultyChain implements ChainClient {
  readonly #upstream: Upstream;
  /** Answers a raw transaction in place of the node; undefined lets it through. */
  fault: (raw: string) => UpstreamAnswer | undefined = () => undefined;
  sent: string[] = [];
  /** Characters of the largest request with raw transactions. */
  largest = 0;

  constructor(upstream: Upstream) {
    this.#upstream = upstream;
  }

  call(method: string, params: unknown[]): Promise<unknown> {
    return this.#upstream.call(method, params);
  }

  async batch(calls: { method: string; params: unknown[] }[]): Promise<UpstreamAnswer[]> {
    if (calls[0]?.method !== 'eth_sendRawTransaction') return this.#upstream.batch(calls);
    this.largest = Math.max(this.largest, JSON.stringify(calls).length);
    const answers: UpstreamAnswer[] = [];
    for (const call of calls) {
      const fault = this.fault(call.params[0] as string);
      if (fault === undefined) this.sent.push(call.params[0] as string);
      answers.push(fault ?? (await this.#upstream.batch([call]))[0]!);
    }
    return answers;
  }
}

/** An HSM with the key of one as 01 and that of the other as 02. */
function twoKeys(one: MemoryHsm, other: MemoryHsm): HsmClient {
  const keys = [...one.keys(), ...other.keys().map((key) => ({ ...key, id: '02' }))];
  return {
    keys: () => keys,
    ready: () => true,
    lastError: () => undefined,
    sign: (keyId, digest) => (keyId === '01' ? one : other).sign(keyId, digest),
    stop: async () => undefined,
  };
}

let evm: TestChain;
let store: EmbeddedStore;
let upstream: Upstream;
let chain: FaultyChain;
let hsm: MemoryHsm;
let signer: Signer;
let seed = 1000;

beforeAll(async () => {
  evm = await TestChain.start('istanbul');
  store = new EmbeddedStore('memory://', log);
  upstream = new Upstream(evm.url);
  await store.whenReady();
});
afterAll(async () => {
  await signer?.stop();
  await upstream.close();
  await store.close();
  await evm.stop();
});

/** What the signer noticed; the gap is that of the last look. */
const noticed = { dropped: 0, foreign: 0, gap: 0 };
const seen = {
  onReport: (_: unknown, report: RepairReport) => {
    noticed.dropped += report.dropped;
    noticed.foreign += report.foreign;
    noticed.gap = report.nonceGap;
  },
  onForeign: (_: string, count: number) => {
    noticed.foreign += count;
  },
};

const start = (changes: Partial<SignerParts> = {}) => {
  const config = { accounts: [hsm.account] } as never;
  const repair = { intervalMs: 100, graceSeconds: 0.3, resendSeconds: 1, giveUpSeconds: 2 };
  const started = new Signer({
    config,
    chainConfig,
    node: 'n1',
    organization: 'alpha',
    hsm,
    store,
    chain,
    log,
    repair,
    ...seen,
    ...changes,
  });
  started.start();
  return started;
};

beforeEach(async () => {
  await signer?.stop();
  Object.assign(noticed, { dropped: 0, foreign: 0, gap: 0 });
  seed += 1;
  hsm = new MemoryHsm(seed);
  chain = new FaultyChain(upstream);
  signer = start();
  await until(() => signer.status().databaseReady);
});

const send = (fields: object = {}, key?: string) =>
  signer.handle('eth_sendTransaction', [{ from: hsm.account.address, to: receiver, ...fields }], {
    identity,
    rules: [],
    idempotencyKey: key,
  }) as Promise<string>;

const mined = async (hash: string) => {
  await until(async () => (await evm.rpc('eth_getTransactionReceipt', [hash])) !== null);
  return evm.rpc('eth_getTransactionByHash', [hash]) as Promise<{ nonce: string }>;
};
const statusOf = async (hash: string) =>
  (await store.query<{ status: string }>('SELECT status FROM transactions WHERE hash = $1', [hash]))[0]?.status;
const count = async (block: string) => Number(await evm.rpc('eth_getTransactionCount', [hsm.account.address, block]));

test('a node that is away: the hash is given, and the transaction is sent when the node is back', async () => {
  chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
  const hashes = [await send(), await send()];
  expect(await count('pending')).toBe(0);
  chain.fault = () => undefined;
  for (const hash of hashes) await mined(hash);
  await until(async () => (await statusOf(hashes[1]!)) === 'mined');
  expect(await count('latest')).toBe(2);
});

test('a transaction that the pool drops silently is sent again, byte for byte', async () => {
  chain.fault = (raw) => {
    chain.sent.push(raw);
    return { result: '0x' };
  };
  const hash = await send();
  const [first] = chain.sent;
  chain.fault = () => undefined;
  await mined(hash);
  expect(new Set(chain.sent)).toEqual(new Set([first]));
  await until(() => noticed.dropped > 0);
});

test('one that was taken, dropped, and cannot be paid any more does not hold up those behind it', async () => {
  const doomed = new Set<string>();
  chain.fault = (raw) => {
    if (doomed.has(raw)) return { error: { code: -32000, message: 'insufficient funds for gas * price + value' } };
    if (!raw.includes('dead')) return undefined;
    doomed.add(raw);
    return { result: '0x' };
  };
  const dropped = await send({ data: '0xdead', gas: '0xffff' });
  await mined(await send());
  expect(await statusOf(dropped)).toBe('failed');
});

test('a refusal gives the nonce back, and the idempotency key with it', async () => {
  await mined(await send());
  chain.fault = () => ({ error: { code: -32000, message: 'Gas price not 0' } });
  await expect(send({}, 'key')).rejects.toThrow('Gas price not 0');
  chain.fault = () => undefined;
  const transaction = await mined(await send({}, 'key'));
  expect(Number(transaction.nonce)).toBe(1);
});

test('refusals in the middle: what is behind them is mined all the same', async () => {
  chain.fault = (raw) => (raw.includes('dead') ? { error: { code: -32000, message: 'oversized data' } } : undefined);
  const results = await Promise.allSettled(
    Array.from({ length: 12 }, (_, index) =>
      send(index % 3 === 1 ? { data: '0xdead', gas: '0xffff' } : { gas: '0xffff' }),
    ),
  );
  const good = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  expect(good).toHaveLength(8);
  for (const hash of good) await mined(hash);
  await mined(await send());
});

test('another writer on the account: our transaction takes the next nonce', async () => {
  await mined(await send());
  const body = { type: 0 as const, chainId: CHAIN_ID, gas: 21_000n, to: receiver, value: 0n, data: '0x', gasPrice: 0n };
  const other = await signTransaction(hsm, hsm.account, body, 1);
  await evm.rpc('eth_sendRawTransaction', [other.raw]);
  const ours = await send();
  expect(Number((await mined(ours)).nonce)).toBe(2);
  await mined(await send());
  await until(() => noticed.foreign > 0);
});

test('two accounts: a transaction in whose place another one was mined is recognised', async () => {
  await signer.stop();
  const second = new MemoryHsm(seed + 100_000);
  const other = { ...second.account, name: 'second', keyId: '02' };
  signer = start({ config: { accounts: [hsm.account, other] } as never, hsm: twoKeys(hsm, second) });
  await until(() => signer.status().databaseReady);
  await mined(await send());
  await mined(await send({ from: other.address }));
  chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
  const ours = await send();
  const body = { type: 0 as const, chainId: CHAIN_ID, gas: 21_000n, to: receiver, value: 1n, data: '0x', gasPrice: 0n };
  await evm.rpc('anvil_setBalance', [hsm.account.address, '0x1']);
  const { raw, hash } = await signTransaction(hsm, hsm.account, body, 1);
  await evm.rpc('eth_sendRawTransaction', [raw]);
  await mined(hash);
  await until(async () => (await statusOf(ours)) === 'replaced');
  await until(() => noticed.foreign === 1);
});

test('another writer that is always faster is told to the user', async () => {
  await mined(await send());
  const other = new MemoryHsm(seed);
  const body = { type: 0 as const, chainId: CHAIN_ID, gas: 21_000n, to: receiver, value: 0n, data: '0x', gasPrice: 0n };
  hsm.before = async () => {
    const { raw, hash } = await signTransaction(other, other.account, body, await count('latest'));
    await evm.rpc('eth_sendRawTransaction', [raw]);
    await mined(hash);
  };
  await expect(send({ data: '0x01' })).rejects.toMatchObject({
    code: -32000,
    data: { reason: 'rejected', action: expect.stringContaining('same account') },
  });
});

test('a nonce that was lost from the database is filled, so that those behind it are mined', async () => {
  await mined(await send());
  chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
  const lost = await send();
  const behind = await send();
  await store.query('DELETE FROM transactions WHERE hash = $1', [lost]);
  chain.fault = () => undefined;
  await mined(behind);
  expect(await count('latest')).toBe(3);
  const fillers = await store.query("SELECT id FROM transactions WHERE purpose = 'filler' AND address = $1", [
    hsm.account.address,
  ]);
  expect(fillers).toHaveLength(1);
});

test('a gap while the HSM signs nothing: those below it are sent again, and the gap is reported', async () => {
  await mined(await send());
  chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
  const [below, lost, behind] = [await send(), await send(), await send()];
  await store.query('DELETE FROM transactions WHERE hash = $1', [lost]);
  hsm.before = async () => {
    throw Object.assign(new Error('nobody is logged in'), { code: 'SESSION_LOST', retryable: true });
  };
  chain.fault = () => undefined;
  await mined(below!);
  await until(() => noticed.gap === 2);
  hsm.before = undefined;
  await mined(behind!);
  await until(() => noticed.gap === 0);
});

test('large transactions are sent again in requests that a node takes', async () => {
  chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
  // as large as a transaction may be here: 24 of them are more than a node's 5 MiB
  const data = `0x${'00'.repeat(127 * 1024)}`;
  const hashes = await Promise.all(Array.from({ length: 24 }, () => send({ data, gas: '0xfffff' })));
  chain.largest = 0;
  chain.fault = () => undefined;
  for (const hash of hashes) await mined(hash);
  expect(chain.largest).toBeGreaterThan(0);
  expect(chain.largest).toBeLessThan(5 * 1024 * 1024);
});

test('looks that keep failing are told, a single one is not', async () => {
  await signer.stop();
  const lines: { level: number; msg: string; times?: number }[] = [];
  const told = pino({ level: 'warn' }, { write: (line: string) => void lines.push(JSON.parse(line)) });
  signer = start({ log: told });
  await until(() => signer.status().databaseReady);
  await mined(await send());
  const call = vi.spyOn(chain, 'call').mockRejectedValue(new Error('no answer'));
  await until(() => lines.length > 0);
  call.mockRestore();
  expect(lines[0]).toMatchObject({ level: 40, msg: expect.stringContaining('pending transactions'), times: 5 });
});

test('a chain that was set back to before what the database has as mined: it is sent again, and nothing behind it waits', async () => {
  await mined(await send());
  const copy = await evm.rpc('evm_snapshot');
  const lost = [await send(), await send()];
  for (const hash of lost) await until(async () => (await statusOf(hash)) === 'mined');
  await evm.rpc('evm_revert', [copy]);
  // the stand-in's clock is set back with it, and stays behind; a node's is the machine's
  const { timestamp } = (await evm.rpc('eth_getBlockByNumber', ['latest', false])) as { timestamp: string };
  await evm.rpc('evm_increaseTime', [Math.round(Date.now() / 1000 - Number(timestamp))]);
  expect(await count('latest')).toBe(1);
  const behind = await mined(await send());
  expect(Number(behind.nonce)).toBe(3);
  for (const [index, hash] of lost.entries()) expect(Number((await mined(hash)).nonce)).toBe(index + 1);
  await until(async () => (await statusOf(lost[1]!)) === 'mined');
});

test('an HSM that fails is a clear error that can be retried; nothing is stored', async () => {
  hsm.before = async () => {
    throw Object.assign(new Error('lost'), { code: 'SESSION_LOST', retryable: true });
  };
  await expect(send()).rejects.toMatchObject({ code: -32603, data: { hsmCode: 'SESSION_LOST', retryable: true } });
  hsm.before = undefined;
  expect(Number((await mined(await send())).nonce)).toBe(0);
});

test('a key of the HSM that is not the one of the account signs nothing', async () => {
  const stranger = new MemoryHsm(999_999);
  hsm.keys = () => stranger.keys();
  await expect(send()).rejects.toMatchObject({ data: { hsmCode: 'KEY_MISMATCH', retryable: false } });
});

test('a backlog of mined transactions is settled without waiting for the next interval', async () => {
  const backlog = 2_100;
  const { address } = hsm.account;
  await signer.stop();
  await store.query('INSERT INTO nonces (address, next) VALUES ($1, $2)', [address, backlog]);
  await store.query(
    `INSERT INTO transactions (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node)
     SELECT gen_random_uuid(), $1, n, 'sent', 'request', '', '0x', '0x' || n, '', '', '' FROM generate_series(0, $2::int - 1) AS n`,
    [address, backlog],
  );
  const allMined: ChainClient = {
    call: async (method, params) =>
      method === 'eth_getTransactionCount' ? `0x${backlog.toString(16)}` : upstream.call(method, params),
    batch: async (calls) => calls.map(() => ({ result: { blockNumber: '0x1' } })),
  };
  signer = start({ chain: allMined, repair: { ...defaultRepair, intervalMs: 3_600_000 } });
  const mined = "SELECT count(*)::int AS count FROM transactions WHERE address = $1 AND status = 'mined'";
  await expect.poll(() => store.query(mined, [address]), { timeout: 50_000 }).toEqual([{ count: backlog }]);
});
