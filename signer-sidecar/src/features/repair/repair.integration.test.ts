import { until } from '@quorum-operator/common/test/until.ts';
import { toBeHex } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { MemoryHsm, noCheckpoints } from '../../../test/accounts/memory-hsm-fixture.ts';
import { CHAIN_ID, TestChain } from '../../../test/gateway/gateway-fixture.ts';
import { launchSigner } from '../../../test/signing/signer-fixture.ts';
import type { ChainClient, UpstreamResponse } from '../../adapters/geth/chain.ts';
import { Upstream } from '../../adapters/geth/upstream.ts';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { Identity } from '../../base/identity.ts';
import { Scopes } from '../../base/scopes.ts';
import type { Signer, SignerParts } from '../../server/signer/signer.ts';
import { signTransaction } from '../accounts/sign.ts';
import { tallyOf, unminedGroups } from '../freezes/tally.ts';
import { advanceNonce } from '../nonces/held-rows.ts';
import { lockNonce } from '../nonces/rows.ts';
import { cancelHeld } from '../replacements/cancel-held.ts';
import { replaceTransaction } from '../replacements/replace.ts';
import { rowAtNonce } from '../replacements/rows.ts';
import type { NewTransaction } from '../transactions/rows.ts';
import type { SendWindow } from '../transactions/send-window.ts';
import { releaseWindow } from './release.ts';
import { defaultRepair, type RepairReport } from './repair.ts';

const log = pino({ level: 'silent' });
const receiver = `0x${'22'.repeat(20)}`;
const identity: Identity = { kind: 'token', issuer: 'i', subject: 's', scopes: new Scopes([]), expiresAt: 1e15 };

class FaultyChain implements ChainClient {
  readonly #upstream: Upstream;
  /** Returns a response in place of the node's, or undefined to let the transaction through. */
  fault: (raw: string) => UpstreamResponse | undefined = () => undefined;
  sent: string[] = [];
  /** Reports the head block as full, which narrows the send window to 64. */
  isBusy = false;
  /** Size of the largest batch of raw transactions, in characters. */
  largest = 0;

  constructor(upstream: Upstream) {
    this.#upstream = upstream;
  }

  async call(method: string, params: unknown[]): Promise<unknown> {
    const result = await this.#upstream.call(method, params);
    if (!this.isBusy || method !== 'eth_getBlockByNumber') return result;
    return { ...(result as object), gasUsed: (result as { gasLimit: string }).gasLimit };
  }

  async batch(calls: { method: string; params: unknown[] }[]): Promise<UpstreamResponse[]> {
    if (calls[0]?.method !== 'eth_sendRawTransaction') return this.#upstream.batch(calls);
    this.largest = Math.max(this.largest, JSON.stringify(calls).length);
    const responses: UpstreamResponse[] = [];
    for (const call of calls) {
      const fault = this.fault(call.params[0] as string);
      if (fault === undefined) this.sent.push(call.params[0] as string);
      responses.push(fault ?? (await this.#upstream.batch([call]))[0]!);
    }
    return responses;
  }
}

/** Combines two HSMs, with the first one's key as 01 and the second one's as 02. */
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

/** Totals of the signer's reports. `gap` is from the last pass. */
const reported = { dropped: 0, foreign: 0, gap: 0, passes: 0 };
const callbacks = {
  onReport: (_: unknown, report: RepairReport) => {
    reported.dropped += report.dropped;
    reported.gap = report.nonceGap;
    reported.passes += 1;
  },
  onForeign: (_: string, count: number) => {
    reported.foreign += count;
  },
};

const start = (changes: Partial<SignerParts> = {}) => {
  const repair = { intervalMs: 100, graceSeconds: 0.3, resendSeconds: 1, giveUpSeconds: 2 };
  return launchSigner(hsm.account, { hsm, store, chain, repair, ...callbacks, ...changes });
};

beforeEach(async () => {
  await signer?.stop();
  Object.assign(reported, { dropped: 0, foreign: 0, gap: 0 });
  seed += 1;
  hsm = new MemoryHsm(seed);
  chain = new FaultyChain(upstream);
  signer = start();
  await until(() => signer.status().databaseReady);
});

async function restartShared(changes: Partial<SignerParts> = {}): Promise<void> {
  await signer.stop();
  signer = start({ config: { accounts: [{ ...hsm.account, usedElsewhere: true }] } as never, ...changes });
  await until(() => signer.status().databaseReady);
}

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

test('returns the hash while the node is down, and sends the transaction when it is back', async () => {
  chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
  const hashes = [await send(), await send()];
  expect(await count('pending')).toBe(0);
  chain.fault = () => undefined;
  for (const hash of hashes) await mined(hash);
  await until(async () => (await statusOf(hashes[1]!)) === 'mined');
  expect(await count('latest')).toBe(2);
});

test('resends the same bytes when the pool silently drops a transaction', async () => {
  chain.fault = (raw) => {
    chain.sent.push(raw);
    return { result: '0x' };
  };
  const hash = await send();
  const [first] = chain.sent;
  chain.fault = () => undefined;
  await mined(hash);
  expect(new Set(chain.sent)).toEqual(new Set([first]));
  await until(() => reported.dropped > 0);
});

test('abandons a dropped transaction that lacks funds, so that later ones are mined', async () => {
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

test('releases the nonce and the idempotency key after a refusal', async () => {
  await mined(await send());
  chain.fault = () => ({ error: { code: -32000, message: 'Gas price not 0' } });
  await expect(send({}, 'key')).rejects.toThrow('Gas price not 0');
  chain.fault = () => undefined;
  const transaction = await mined(await send({}, 'key'));
  expect(Number(transaction.nonce)).toBe(1);
});

test('mines later transactions despite refusals in between', async () => {
  chain.fault = (raw) => (raw.includes('dead') ? { error: { code: -32000, message: 'oversized data' } } : undefined);
  const results = await Promise.allSettled(
    Array.from({ length: 12 }, (_, index) =>
      send(index % 3 === 1 ? { data: '0xdead', gas: '0xffff' } : { gas: '0xffff' }),
    ),
  );
  // A refused request gets a hash instead of an error if the repair loop has also tried to send it.
  const good = results.flatMap((result, index) =>
    result.status === 'fulfilled' && index % 3 !== 1 ? [result.value] : [],
  );
  expect(good).toHaveLength(8);
  for (const hash of good) await mined(hash);
  await mined(await send());
});

test('uses the next nonce of a shared key when another sender took the allocated one', async () => {
  await restartShared();
  await mined(await send());
  const body = { type: 0 as const, chainId: CHAIN_ID, gas: 21_000n, to: receiver, value: 0n, data: '0x', gasPrice: 0n };
  const other = await signTransaction(hsm, hsm.account, body, 1);
  await evm.rpc('eth_sendRawTransaction', [other.raw]);
  const sentHash = await send();
  expect(Number((await mined(sentHash)).nonce)).toBe(2);
  await mined(await send());
  await until(() => reported.foreign > 0);
});

test('detects a replaced transaction on a signer with two accounts', async () => {
  await signer.stop();
  const second = new MemoryHsm(seed + 100_000);
  const other = { ...second.account, name: 'second', keyId: '02' };
  signer = start({ config: { accounts: [hsm.account, other] } as never, hsm: twoKeys(hsm, second) });
  await until(() => signer.status().databaseReady);
  await mined(await send());
  await mined(await send({ from: other.address }));
  chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
  const sentHash = await send();
  const body = { type: 0 as const, chainId: CHAIN_ID, gas: 21_000n, to: receiver, value: 1n, data: '0x', gasPrice: 0n };
  await evm.rpc('anvil_setBalance', [hsm.account.address, '0x1']);
  const { raw, hash } = await signTransaction(hsm, hsm.account, body, 1);
  await evm.rpc('eth_sendRawTransaction', [raw]);
  await mined(hash);
  await until(async () => (await statusOf(sentHash)) === 'replaced');
  await until(() => reported.foreign === 1);
});

test.each(['sent', 'failed', 'replaced'])(
  'a %s payment keeps its key if another sender gets the same call mined',
  async (status) => {
    const { address } = hsm.account;
    await evm.rpc('anvil_setBalance', [address, '0xff']);
    chain.fault = () => ({ result: '0x' });
    const first = await send({ value: '0x19' }, status);
    await signer.stop();
    // A stored transaction may have ended without a comparison with the one that took its nonce.
    await store.query('UPDATE transactions SET status = $2, followed = true WHERE hash = $1', [first, status]);
    if (status !== 'sent') await store.query('DELETE FROM idempotency_keys WHERE key = $1', [status]);
    const body = {
      type: 0 as const,
      chainId: CHAIN_ID,
      gas: 21_001n,
      to: receiver,
      value: 25n,
      data: '0x',
      gasPrice: 0n,
    };
    const { raw, hash } = await signTransaction(hsm, hsm.account, body, 0);
    await evm.rpc('eth_sendRawTransaction', [raw]);
    await mined(hash);
    signer = start();
    await until(async () => (await statusOf(hash)) === 'mined');
    expect(await send({ value: '0x19' }, status)).toBe(hash);
  },
);

test('reports an error when another sender takes every nonce first', async () => {
  // A checkpoint's signature would run the hook too, with the same nonce.
  await restartShared({ checkpoints: noCheckpoints });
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

test('fills a nonce that was lost from the database, so that later transactions are mined, also while the account is frozen', async () => {
  await mined(await send());
  chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
  const lost = await send();
  const behind = await send();
  const [queued] = await store.query<{ raw: string }>('SELECT raw FROM transactions WHERE hash = $1', [behind]);
  await evm.rpc('eth_sendRawTransaction', [queued!.raw]);
  await store.query("INSERT INTO freezes (address, issuer, subject) VALUES ($1, 'i', 'adele')", [hsm.account.address]);
  await store.query('DELETE FROM transactions WHERE hash = $1', [lost]);
  chain.fault = () => undefined;
  await mined(behind);
  expect(await count('latest')).toBe(3);
  const fillers = await store.query("SELECT id FROM transactions WHERE purpose = 'filler' AND address = $1", [
    hsm.account.address,
  ]);
  expect(fillers).toHaveLength(1);
});

test('resends no transaction of a frozen account whose first send failed, until the account is unfrozen', async () => {
  await mined(await send());
  chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
  const unseen = await send();
  await store.query("INSERT INTO freezes (address, issuer, subject) VALUES ($1, 'i', 'adele')", [hsm.account.address]);
  await signer.context.freezes.settle(signer.accounts.list()[0]!);
  chain.fault = () => undefined;
  const before = reported.passes;
  await until(() => reported.passes > before + 5);
  expect(await count('pending')).toBe(1);
  await store.query('DELETE FROM freezes WHERE address = $1', [hsm.account.address]);
  await mined(unseen);
});

test('resends transactions below a gap and reports the gap while the HSM cannot sign', async () => {
  await mined(await send());
  chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
  const [below, lost, behind] = [await send(), await send(), await send()];
  await store.query('DELETE FROM transactions WHERE hash = $1', [lost]);
  hsm.before = async () => {
    throw Object.assign(new Error('nobody is logged in'), { code: 'SESSION_LOST', retryable: true });
  };
  chain.fault = () => undefined;
  await mined(below!);
  await until(() => reported.gap === 2);
  hsm.before = undefined;
  await mined(behind!);
  await until(() => reported.gap === 0);
});

test("resends large transactions in batches within the node's size limit", async () => {
  chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
  // The maximum transaction size. 24 of these exceed a node's 5 MiB limit.
  const data = `0x${'00'.repeat(127 * 1024)}`;
  const hashes = await Promise.all(Array.from({ length: 24 }, () => send({ data, gas: '0xfffff' })));
  chain.largest = 0;
  chain.fault = () => undefined;
  for (const hash of hashes) await mined(hash);
  expect(chain.largest).toBeGreaterThan(0);
  expect(chain.largest).toBeLessThan(5 * 1024 * 1024);
});

test('warns after five consecutive failed passes, and not earlier', async () => {
  await signer.stop();
  const lines: { level: number; msg: string; times?: number }[] = [];
  const capturingLog = pino({ level: 'warn' }, { write: (line: string) => void lines.push(JSON.parse(line)) });
  signer = start({ log: capturingLog });
  await until(() => signer.status().databaseReady);
  await mined(await send());
  const call = vi.spyOn(chain, 'call').mockRejectedValue(new Error('no answer'));
  await until(() => lines.some(({ msg }) => msg.includes('pending transactions')));
  call.mockRestore();
  for (const line of lines) expect(line).toMatchObject({ level: 40, times: 5 });
});

test('resends mined transactions after the chain is rolled back', async () => {
  await mined(await send());
  const copy = await evm.rpc('evm_snapshot');
  const lost = [await send(), await send()];
  for (const hash of lost) await until(async () => (await statusOf(hash)) === 'mined');
  await evm.rpc('evm_revert', [copy]);
  // The revert also sets the stand-in's clock back, whereas a real node uses the host's clock.
  const { timestamp } = (await evm.rpc('eth_getBlockByNumber', ['latest', false])) as { timestamp: string };
  await evm.rpc('evm_increaseTime', [Math.round(Date.now() / 1000 - Number(timestamp))]);
  expect(await count('latest')).toBe(1);
  const behind = await mined(await send());
  expect(Number(behind.nonce)).toBe(3);
  for (const [index, hash] of lost.entries()) expect(Number((await mined(hash)).nonce)).toBe(index + 1);
  await until(async () => (await statusOf(lost[1]!)) === 'mined');
});

test('returns a retryable error and stores nothing when the HSM fails', async () => {
  hsm.before = async () => {
    throw Object.assign(new Error('lost'), { code: 'SESSION_LOST', retryable: true });
  };
  await expect(send()).rejects.toMatchObject({ code: -32603, data: { hsmCode: 'SESSION_LOST', retryable: true } });
  hsm.before = undefined;
  expect(Number((await mined(await send())).nonce)).toBe(0);
});

test('refuses to sign when the HSM key does not match the account', async () => {
  const otherHsm = new MemoryHsm(999_999);
  hsm.keys = () => otherHsm.keys();
  await expect(send()).rejects.toMatchObject({ data: { hsmCode: 'KEY_MISMATCH', retryable: false } });
});

test('a backlog of mined transactions is settled without waiting for the next interval', async () => {
  const backlog = 2_100;
  const { address } = hsm.account;
  await signer.stop();
  await store.query(
    'INSERT INTO nonces (address, next, compared) VALUES ($1, $2, $2) ON CONFLICT (address) DO UPDATE SET next = $2, compared = $2',
    [address, backlog],
  );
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

describe('with 6 held transactions behind 64 at the node', () => {
  const origin = { who: identity, method: 'test', verdict: { result: 'allowed' as const, rules: [] } };
  const freeze = () =>
    store.query("INSERT INTO freezes (address, issuer, subject) VALUES ($1, 'i', 'adele')", [hsm.account.address]);
  const unfreeze = () => store.query('DELETE FROM freezes WHERE address = $1', [hsm.account.address]);
  const failOver = () => store.query("UPDATE nonces SET held_on = 'the former primary'");
  const cancel = async () => tallyOf((await cancelHeld(signer.context, signer.accounts.list()[0]!, { origin })) ?? []);
  const held = async () => (await unminedGroups(store, hsm.account.address)).filter(({ isHeld }) => isHeld);
  const sendAgain = (nonce: number) => send({ data: toBeHex(nonce) }, `${seed}/${nonce}`);
  const passes = (target = reported.passes + 3) => until(() => reported.passes >= target);
  let hashes: string[];

  /** Does what another gateway did, after a release that the database has lost. */
  async function sendBehindItsBack(nonce: number): Promise<void> {
    const [row] = await store.query<{ raw: string }>('SELECT raw FROM transactions WHERE hash = $1', [hashes[nonce]]);
    await evm.rpc('eth_sendRawTransaction', [row!.raw]);
  }

  async function mineUntil(nonce: number): Promise<void> {
    await until(async () => (await evm.rpc('evm_mine').then(() => count('latest'))) >= nonce);
  }

  beforeEach(async () => {
    await evm.rpc('evm_setIntervalMining', [0]);
    chain.isBusy = true;
    await Promise.all(Array.from({ length: 64 }, (_, at) => send({ data: toBeHex(1_000 + at) })));
    hashes = [];
    for (let nonce = 64; nonce < 70; nonce += 1) hashes[nonce] = await sendAgain(nonce);
    expect([await count('pending'), tallyOf(await held()).count]).toEqual([64, 6]);
    return () => evm.rpc('evm_setIntervalMining', [1]);
  });

  test('holds a transaction with an explicit nonce behind them, and gives it its nonce again after a cancellation', async () => {
    const hash = await send({ nonce: toBeHex(70) });
    expect(await evm.rpc('eth_getTransactionByHash', [hash])).toBeNull();
    expect(await cancel()).toEqual({ count: 7, private: 0, totals: [] });
    await send({ nonce: toBeHex(64) });
    expect(await count('pending')).toBe(65);
  });

  test('holds a repriced transaction in place of the first', async () => {
    const row = (await rowAtNonce(store, hsm.account.address, 64))!;
    const request = { cancel: false, gasPrice: 10n ** 10n, isAdministrator: true };
    await evm.rpc('anvil_setBalance', [hsm.account.address, toBeHex(10n ** 20n)]);
    const context = { ...signer.context, fillGaps: async () => undefined };
    const { hash, held } = await replaceTransaction(context, row, { identity, rules: [] }, request);
    await passes();
    expect([held, await count('pending')]).toEqual([true, 64]);
    await mineUntil(70);
    expect((await mined(hash)).nonce).toBe(toBeHex(64));
  });

  test('cancels none that the node has, and no longer trusts the records of the others', async () => {
    await signer.stop();
    await sendBehindItsBack(64);
    expect(await cancel()).toMatchObject({ count: 5, unproven: true });
    expect([await statusOf(hashes[64]!), await statusOf(hashes[65]!)]).toEqual(['signed', 'failed']);
  });

  test('counts one that the node has as beyond recall while the account is frozen', async () => {
    await freeze();
    await sendBehindItsBack(64);
    await until(async () => tallyOf(await held()).count === 5);
    expect(tallyOf(await held()).unproven).toBe(true);
  });

  test('keeps the keys of those cancelled after a failover until blocks decide, and signs none again that is mined after all', async () => {
    await freeze();
    await failOver();
    chain.fault = () => ({ error: { code: -32603, message: 'the node did not answer this call' } });
    expect(await cancel()).toMatchObject({ count: 6, unproven: true });
    await unfreeze();
    await expect(sendAgain(65)).rejects.toMatchObject({ data: { reason: 'outcome_unknown' } });
    await sendBehindItsBack(64);
    await mineUntil(65);
    chain.fault = () => undefined;
    await mineUntil(70);
    await until(async () => (await statusOf(hashes[64]!)) === 'mined');
    await passes();
    expect(await sendAgain(64)).toBe(hashes[64]);
    expect(await sendAgain(65)).not.toBe(hashes[65]);
  });

  test('releases none once another transaction with a held nonce has frozen the account', async () => {
    const body = {
      type: 0 as const,
      chainId: CHAIN_ID,
      gas: 21_000n,
      to: receiver,
      value: 0n,
      data: '0x',
      gasPrice: 0n,
    };
    await evm.rpc('eth_sendRawTransaction', [(await signTransaction(hsm, hsm.account, body, 64)).raw]);
    const window = { pending: 65, limit: 200 } as SendWindow;
    expect(await releaseWindow(signer.context, hsm.account.address, 64, window)).toBeUndefined();
    expect(tallyOf(await held()).count).toBe(6);
  });
});

test('holds the transaction whose signature a freeze overtakes', async () => {
  const { address } = hsm.account;
  const row = { address, nonce: 7, issuer: 'i' } as NewTransaction;
  await signer.stop();
  await lockNonce(store, address, 7);
  expect(await advanceNonce(store, [row], 100)).toBe(8);
  await store.query("INSERT INTO freezes (address, issuer, subject) VALUES ($1, 'i', 'adele')", [address]);
  expect(await advanceNonce(store, [{ ...row, nonce: 8 }], 100)).toBe(8);
});
