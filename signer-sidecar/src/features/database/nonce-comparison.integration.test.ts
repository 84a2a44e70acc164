/** The comparison's edge cases. e2e/src/payments/behind.integration.test.ts has real failovers and restores. */
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { MemoryHsm, noCheckpoints } from '../../../test/accounts/memory-hsm-fixture.ts';
import { CHAIN_ID, TestChain } from '../../../test/gateway/gateway-fixture.ts';
import { launchSigner } from '../../../test/signing/signer-fixture.ts';
import { Upstream } from '../../adapters/geth/upstream.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { Identity } from '../../base/identity.ts';
import { Scopes } from '../../base/scopes.ts';
import type { Signer } from '../../server/signer/signer.ts';
import { signTransaction } from '../accounts/sign.ts';
import { readFreezes } from '../freezes/rows.ts';
import { listMissing } from './missing.ts';

const log = pino({ level: 'silent' });
const receiver = `0x${'22'.repeat(20)}`;
const identity: Identity = { kind: 'token', issuer: 'i', subject: 's', scopes: new Scopes([]), expiresAt: 1e15 };
const FROZEN = { data: { reason: 'account_frozen' } };

let evm: TestChain;
let store: EmbeddedStore;
let chain: Upstream;
let hsm: MemoryHsm;
let address: string;
let signer: Signer | undefined;
let seed = 106_000;

beforeAll(async () => {
  evm = await TestChain.start('istanbul');
  store = new EmbeddedStore('memory://', log);
  chain = new Upstream(evm.url);
  await store.whenReady();
});
afterAll(async () => {
  await signer?.stop();
  await chain.close();
  await store.close();
  await evm.stop();
});
beforeEach(() => {
  hsm = new MemoryHsm(++seed);
  address = hsm.account.address;
});

async function launch(declared: object = {}, parts: object = {}): Promise<Signer> {
  const started = launchSigner(
    { ...hsm.account, ...declared },
    { hsm, store, chain, checkpoints: noCheckpoints, ...parts },
  );
  await until(() => started.status().databaseReady);
  return started;
}

async function restart(declared?: object, parts?: object): Promise<void> {
  await signer?.stop();
  signer = await launch(declared, parts);
}

const call = (method: 'eth_sendTransaction' | 'eth_signTransaction', fields: object, key?: string, at = signer!) =>
  at.handle(method, [{ from: address, to: receiver, ...fields }], {
    identity,
    rules: [],
    idempotencyKey: key,
  }) as Promise<string>;
const mined = (hash: unknown) => until(async () => (await evm.rpc('eth_getTransactionReceipt', [hash])) !== null);
const count = async () => Number(await evm.rpc('eth_getTransactionCount', [address, 'pending']));
const missing = async () => (await readFreezes(store)).get(address)?.missingTransactions;
const listed = async () => (await listMissing(store, chain, [address], undefined)).transactions.map(({ hash }) => hash);
const unfreeze = () => store.query('DELETE FROM freezes WHERE address = $1', [address]);

async function pay(key: string): Promise<string> {
  const hash = await call('eth_sendTransaction', {}, `${seed} ${key}`);
  await mined(hash);
  return hash;
}

async function sendWithCopy(nonce: number): Promise<string> {
  const body = {
    type: 0 as const,
    chainId: CHAIN_ID,
    gas: 30_000n,
    to: receiver,
    value: 0n,
    data: '0x07',
    gasPrice: 0n,
  };
  const { raw, hash } = await signTransaction(hsm, hsm.account, body, nonce);
  await evm.rpc('eth_sendRawTransaction', [raw]);
  return hash;
}

/** Deletes a transaction's records, and leaves the account's row as a database without that commit has it. */
async function lose(hash: string, next: number, compared = next): Promise<void> {
  await signer!.stop();
  await store.query(
    'DELETE FROM idempotency_keys WHERE transaction_id = (SELECT id FROM transactions WHERE hash = $1)',
    [hash],
  );
  await store.query('DELETE FROM transactions WHERE hash = $1', [hash]);
  await store.query('UPDATE nonces SET next = $2, compared = $3 WHERE address = $1', [address, next, compared]);
}

test.each([
  ['its last payment', 1, 1],
  ['its only payments', 0, 0],
  ['a payment below one that a gateway restored', 0, 2],
])('freezes an account whose database lost %s, once', async (_, compared, next) => {
  await restart();
  const hashes = [await pay('0'), await pay('1')];
  const lost = hashes.slice(compared, next > compared ? compared + 1 : undefined);
  for (const hash of lost) await lose(hash, next, compared);
  await restart();
  await expect(pay(String(compared))).rejects.toMatchObject(FROZEN);
  expect([await count(), await missing(), await listed()]).toEqual([2, lost.length, lost.toReversed()]);

  await restart();
  await expect(pay('2')).rejects.toMatchObject(FROZEN);
  await unfreeze();
  await pay('2');
  await restart();
  await pay('3');
  expect(await count()).toBe(4);
});

test('freezes after a restore into the running server, although the last nonce read from the node is older', async () => {
  await restart();
  const hash = await pay('0');
  await store.query('DELETE FROM idempotency_keys');
  await store.query('DELETE FROM transactions WHERE hash = $1', [hash]);
  await store.query('UPDATE nonces SET next = 0, compared = 0 WHERE address = $1', [address]);
  // Like pg_restore, this gives the table a new file.
  await store.query('VACUUM FULL nonces');
  await signer!.context.allocator.locked(address, async () => ({}), 0);
  expect(await listed()).toEqual([hash]);
});

test('lists a missing transaction that is found after later ones', async () => {
  await restart();
  const hashes = [await pay('0'), await pay('1'), await pay('2')];
  for (const hash of hashes) await lose(hash, 2);
  await restart();
  await expect(pay('3')).rejects.toMatchObject(FROZEN);
  expect(await listed()).toEqual([hashes[2]]);
  for (const nonce of [0, 1]) await signer!.context.allocator.compareTaken(address, nonce);
  expect([await missing(), await listed()]).toEqual([3, hashes.toReversed()]);
});

test('stops a second gateway that has just read that the account is not frozen', async () => {
  await restart();
  await pay('0');
  const second = await launch({}, { node: 'n2' });
  await second.context.allocator.compareIfDue(address);
  await mined(await sendWithCopy(1));
  await second.context.freezes.check(hsm.account);
  await signer!.context.allocator.compareTaken(address, 1);
  await expect(call('eth_sendTransaction', {}, undefined, second)).rejects.toMatchObject(FROZEN);
  expect([await count(), await missing()]).toEqual([2, 1]);
  await second.stop();
});

test('does not sign a request again when an unexplained transaction has taken its nonce', async () => {
  await restart();
  await pay('0');
  hsm.before = async () => {
    hsm.before = undefined;
    await mined(await sendWithCopy(1));
  };
  await expect(pay('1')).rejects.toMatchObject(FROZEN);
  expect([await count(), await missing()]).toEqual([2, 1]);
});

test('freezes for a transaction that waits behind a gap in the pool', async () => {
  await sendWithCopy(1);
  await restart();
  await expect(pay('0')).rejects.toMatchObject(FROZEN);
  expect(await listMissing(store, chain, [address], undefined)).toMatchObject({ count: 1, pending: 1 });
});

test('explains what eth_signTransaction signed, but not another transaction with that nonce', async () => {
  await restart();
  const sign = (nonce: number) => call('eth_signTransaction', { nonce: `0x${nonce}`, data: '0x01', gas: '0x8000' });
  await mined(await evm.rpc('eth_sendRawTransaction', [await sign(0)]));
  await restart();
  await pay('1');
  await sign(2);
  await mined(await sendWithCopy(2));
  await restart();
  await expect(sign(3)).rejects.toMatchObject(FROZEN);
  expect(await missing()).toBe(1);
});

test("explains an imported key's history, and freezes without a request when a copy is used later", async () => {
  await mined(await sendWithCopy(0));
  const repair = { intervalMs: 50, graceSeconds: 9, resendSeconds: 9, giveUpSeconds: 9 };
  await restart({ imported: true }, { repair });
  await until(
    async () => (await store.query('SELECT FROM nonces WHERE address = $1 AND compared = 1', [address])).length,
  );
  expect(await missing()).toBeUndefined();
  const later = await sendWithCopy(1);
  await mined(later);
  await expect.poll(missing, { timeout: 20_000 }).toBe(1);
  expect(await listed()).toEqual([later]);
});

test('signs on with a key that is declared as used elsewhere', async () => {
  await mined(await sendWithCopy(0));
  await restart({ usedElsewhere: true });
  await pay('1');
  await mined(await sendWithCopy(2));
  await pay('3');
  expect(await count()).toBe(4);
});

test("does not repeat a lost payment with the account's next key", async () => {
  await restart();
  await lose(await pay('0'), 0);
  const old = { ...hsm.account, name: 'old', keyId: '02', retired: true };
  hsm = new MemoryHsm(++seed);
  address = hsm.account.address;
  await restart({}, { config: { accounts: [old, { ...hsm.account, succeeds: 'old' }] } });
  await expect(pay('0')).rejects.toMatchObject(FROZEN);
  expect(await count()).toBe(0);
});
