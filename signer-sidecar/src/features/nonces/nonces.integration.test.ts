import { copyFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { sha256 } from '@quorum-operator/common/formats/audit/chain.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { Transaction } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import { TestPki } from '../../../test/gateway/gateway-fixture.ts';
import { failCommits } from '../../../test/store/failing-commit-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import type { ChainClient, UpstreamResponse } from '../../adapters/geth/chain.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import { CommitUnknownError, type Store } from '../../adapters/store/store.ts';
import { type Account, AccountBoundElsewhereError, Accounts, bindAccounts } from '../accounts/accounts.ts';
import { signUnsigned, unsignedTransaction } from '../accounts/sign.ts';
import { auditEntry, transactionPurpose } from '../audit/entry.ts';
import { AuditLog } from '../audit/log.ts';
import { NonceComparison } from '../database/nonce-comparison.ts';
import { Freezes } from '../freezes/freezes.ts';
import { LedgerStore, OtherChainError } from '../ledger/store.ts';
import { Allocation } from './allocation.ts';
import type { NonceRequest } from './nonce-batch.ts';
import { NonceAllocator } from './nonces.ts';

const log = pino({ level: 'silent' });
const chainConfig = { chainId: 83210, genesisSha256: 'a', configHash: 'b' };
const body = {
  type: 0 as const,
  chainId: 83210,
  gas: 21_000n,
  to: `0x${'11'.repeat(20)}`,
  value: 0n,
  data: '0x',
  gasPrice: 0n,
};

class CountingChain implements ChainClient {
  count = 0;
  async call(): Promise<unknown> {
    return `0x${this.count.toString(16)}`;
  }
  async batch(calls: { method: string }[]): Promise<UpstreamResponse[]> {
    const result = await this.call();
    return calls.map(({ method }) =>
      method.startsWith('eth_getTransaction') ? { result } : { error: { code: -32601, message: 'no such method' } },
    );
  }
}

const request = (hsm: MemoryHsm, changes: Partial<NonceRequest> = {}): NonceRequest => ({
  issuer: 'i',
  subject: 's',
  requestHash: 'h',
  prepare: (nonce) => {
    const unsigned = unsignedTransaction(body, nonce);
    const origin = {
      who: { issuer: 'i', subject: 's' },
      method: 'test',
      verdict: { result: 'allowed' as const, rules: [] },
    };
    return {
      entry: auditEntry(origin, hsm.account, unsigned.digest, transactionPurpose(body, nonce)),
      sign: () => signUnsigned(hsm, hsm.account, unsigned),
    };
  },
  ...changes,
});

const keys = new Map<string, Account>();

function allocatorAt(store: Store, chain: ChainClient, node: string, onForeign?: (_: string, count: number) => void) {
  const audit = new AuditLog({ store, node, organization: 'alpha' });
  const accounts = { all: () => [...keys.values()], lineage: () => [] };
  const comparison = new NonceComparison({
    store,
    chain,
    audit,
    accounts,
    freezes: new Freezes(store),
    log,
    onForeign,
  });
  return new NonceAllocator(store, chain, audit, log, comparison);
}

async function bound(store: Store, hsm: MemoryHsm, declared: object = {}): Promise<void> {
  keys.set(hsm.account.address, { ...hsm.account, ...declared });
  await store.whenReady();
  const accounts = new Accounts([{ name: 'default', address: hsm.account.address, keyId: hsm.account.keyId }]);
  await bindAccounts(store, accounts, chainConfig);
}

async function nonces(store: Store, hsm: MemoryHsm): Promise<number[]> {
  const rows = await store.query<{ nonce: string }>(
    "SELECT nonce FROM transactions WHERE address = $1 AND status <> 'failed' ORDER BY nonce",
    [hsm.account.address],
  );
  return rows.map((row) => Number(row.nonce));
}

const upTo = (count: number, first = 0) => Array.from({ length: count }, (_, index) => first + index);

async function expectAuditHolds(store: Store, node: string): Promise<void> {
  const rows = await store.query<{ writer: string; sequence: string; previous: string; hash: string; entry: string }>(
    'SELECT writer, sequence, previous, hash, entry FROM audit WHERE writer LIKE $1 ORDER BY writer, sequence',
    [`${node}/%`],
  );
  expect(rows.length).toBeGreaterThan(0);
  for (const [index, row] of rows.entries()) {
    const before = rows[index - 1]?.writer === row.writer ? rows[index - 1] : undefined;
    expect(Number(row.sequence)).toBe(Number(before?.sequence ?? 0) + 1);
    expect(row.previous).toBe(before?.hash ?? '0'.repeat(64));
    expect(row.hash).toBe(sha256(row.entry));
    expect(JSON.parse(row.entry)).toMatchObject({ writer: row.writer, sequence: Number(row.sequence) });
  }
}

let seed = 0;
const newHsm = () => {
  seed += 1;
  return new MemoryHsm(seed);
};

/** Tests that run against both databases. */
function behaviour(open: () => Store): void {
  let store: Store;
  const chain = new CountingChain();
  beforeAll(async () => {
    store = open();
    await store.whenReady();
  });
  afterAll(() => store.close());
  const allocator = (at: Store = store, node = 'n1') => allocatorAt(at, chain, node);

  test('assigns consecutive nonces and stores the signed transactions', async () => {
    const hsm = newHsm();
    await bound(store, hsm);
    const nonceAllocator = allocator();
    const stored = await Promise.all(upTo(100).map(() => nonceAllocator.allocate(hsm.account.address, request(hsm))));
    expect(stored.map(({ nonce }) => nonce)).toEqual(upTo(100));
    for (const { raw, hash, nonce } of stored.slice(0, 3)) {
      const transaction = Transaction.from(raw);
      expect(transaction.nonce).toBe(nonce);
      expect(transaction.hash).toBe(hash);
      expect(transaction.from?.toLowerCase()).toBe(hsm.account.address);
    }
    await expectAuditHolds(store, 'n1');
  });

  test.each(['nonce', 'audit'])(
    'a request that is aborted after the %s step releases the lock and the nonce',
    async (step) => {
      const hsm = newHsm();
      await bound(store, hsm);
      const nonceAllocator = allocator();
      {
        using allocation = new Allocation(nonceAllocator, hsm.account.address, request(hsm));
        expect(await allocation.nonce()).toMatchObject({ nonce: 0 });
        if (step === 'audit') await allocation.audit((await request(hsm).prepare(0, {} as never, '')).entry);
      }
      expect((await nonceAllocator.allocate(hsm.account.address, request(hsm))).nonce).toBe(0);
    },
  );

  test('a failed signature uses no nonce and leaves no gap', async () => {
    const hsm = newHsm();
    await bound(store, hsm);
    const nonceAllocator = allocator();
    let count = 0;
    hsm.before = async () => {
      count += 1;
      if (count % 4 === 0) throw Object.assign(new Error('device error'), { code: 'HSM_FAILURE', retryable: true });
    };
    const results = await Promise.allSettled(
      upTo(40).map(async (index) => {
        await sleep(index);
        return nonceAllocator.allocate(hsm.account.address, request(hsm));
      }),
    );
    const failed = results.filter((result) => result.status === 'rejected');
    expect(failed.length).toBeGreaterThan(0);
    expect((failed[0] as PromiseRejectedResult).reason).toMatchObject({ data: { reason: 'hsm_unavailable' } });
    expect(await nonces(store, hsm)).toEqual(upTo(40 - failed.length));
  });

  test('retries hung signatures instead of holding the account until their deadline', async () => {
    const hsm = newHsm();
    await bound(store, hsm);
    const nonceAllocator = allocator();
    const digests: string[] = [];
    hsm.before = async (digest) => {
      digests.push(Buffer.from(digest).toString('hex'));
      if (digests.length !== 3 && digests.length !== 13) return;
      await sleep(5_000);
      throw Object.assign(new Error('the deadline has passed'), { code: 'HSM_TIMEOUT', retryable: true });
    };
    const stored = await Promise.all(upTo(20).map(() => nonceAllocator.allocate(hsm.account.address, request(hsm))));
    expect(stored.map(({ nonce }) => nonce)).toEqual(upTo(20));
    expect(digests.slice(20)).toEqual([digests[2], digests[12]]);
  });

  test('does not retry signatures on a slow, sequential device', async () => {
    const hsm = newHsm();
    await bound(store, hsm);
    const nonceAllocator = allocator();
    let last = Promise.resolve();
    let calls = 0;
    hsm.before = () => {
      calls += 1;
      last = last.then(() => sleep(300));
      return last;
    };
    await Promise.all(upTo(5).map(() => nonceAllocator.allocate(hsm.account.address, request(hsm))));
    expect(calls).toBe(5);
  });

  test('seeds the nonce of an imported key from the chain, and skips nonces that are used elsewhere', async () => {
    const hsm = newHsm();
    await bound(store, hsm, { imported: true, usedElsewhere: true });
    chain.count = 7;
    const foreign: number[] = [];
    const newAllocator = () => allocatorAt(store, chain, 'n1', (_, count) => foreign.push(count));
    expect((await newAllocator().allocate(hsm.account.address, request(hsm))).nonce).toBe(7);
    expect(foreign).toEqual([]);
    chain.count = 20;
    expect((await newAllocator().allocate(hsm.account.address, request(hsm))).nonce).toBe(20);
    expect(foreign).toEqual([12]);
    chain.count = 0;
    expect((await newAllocator().allocate(hsm.account.address, request(hsm))).nonce).toBe(21);
    expect(foreign).toEqual([12]);
  });

  test('accepts an explicit nonce only if it is the next one', async () => {
    const hsm = newHsm();
    await bound(store, hsm);
    const nonceAllocator = allocator();
    const results = await Promise.allSettled(
      [0, 5, undefined, 2, 1].map((nonce) => nonceAllocator.allocate(hsm.account.address, request(hsm, { nonce }))),
    );
    expect(results.map((result) => result.status)).toEqual([
      'fulfilled',
      'rejected',
      'fulfilled',
      'fulfilled',
      'rejected',
    ]);
    expect(String((results[1] as PromiseRejectedResult).reason)).toContain('nonce too high');
    expect(String((results[4] as PromiseRejectedResult).reason)).toContain('nonce too low');
    expect(await nonces(store, hsm)).toEqual([0, 1, 2]);
  });

  test('deduplicates by idempotency key per user, and refuses the key for a different request', async () => {
    const hsm = newHsm();
    await bound(store, hsm);
    const nonceAllocator = allocator();
    const allocate = (changes: Partial<NonceRequest>) =>
      nonceAllocator.allocate(hsm.account.address, request(hsm, changes));
    const same = await Promise.all(upTo(5).map(() => allocate({ idempotencyKey: 'k' })));
    same.push(await allocate({ idempotencyKey: 'k' }));
    expect(new Set(same.map(({ hash }) => hash)).size).toBe(1);
    expect(same.filter(({ fresh }) => fresh)).toHaveLength(1);
    await expect(allocate({ idempotencyKey: 'k', requestHash: 'other' })).rejects.toMatchObject({
      data: { reason: 'idempotency_conflict' },
    });
    expect((await allocate({ idempotencyKey: 'k', subject: 'bob' })).fresh).toBe(true);
    expect(await nonces(store, hsm)).toEqual([0, 1]);
  });

  test('an idempotency key of a failed signature can be used again', async () => {
    const hsm = newHsm();
    await bound(store, hsm);
    const nonceAllocator = allocator();
    hsm.before = async () => {
      throw new Error('device error');
    };
    const again = () => nonceAllocator.allocate(hsm.account.address, request(hsm, { idempotencyKey: 'again' }));
    await expect(again()).rejects.toMatchObject({ data: { reason: 'hsm_unavailable' } });
    hsm.before = undefined;
    expect((await again()).fresh).toBe(true);
  });

  test('keeps the audit entry and frees the idempotency key when the commit fails after signing', async () => {
    const hsm = newHsm();
    await bound(store, hsm);
    const nonceAllocator = allocator();
    const allocate = (index: number) =>
      nonceAllocator.allocate(hsm.account.address, request(hsm, { idempotencyKey: `uncommitted-${index}` }));
    const digests: string[] = [];
    hsm.before = async (digest) => void digests.push(`0x${Buffer.from(digest).toString('hex')}`);
    const commitAgain = await failCommits(store, 'transactions');
    const failed = await Promise.allSettled(upTo(5).map(allocate));
    expect(failed.map(({ status }) => status)).toEqual(Array(5).fill('rejected'));
    expect(digests).toHaveLength(5);
    await commitAgain();
    const stored = await Promise.all(upTo(5).map(allocate));
    expect(stored.every(({ fresh }) => fresh)).toBe(true);
    expect(await nonces(store, hsm)).toEqual(upTo(5));
    const rows = await store.query<{ entry: string }>('SELECT entry FROM audit WHERE writer = $1 ORDER BY sequence', [
      `n1/${hsm.account.address}`,
    ]);
    expect(rows.map(({ entry }) => JSON.parse(entry).digest)).toEqual(digests);
    await expectAuditHolds(store, 'n1');
  });

  test('an account of another chain is refused', async () => {
    const hsm = newHsm();
    await bound(store, hsm);
    const accounts = new Accounts([{ name: 'default', address: hsm.account.address, keyId: '01' }]);
    await expect(bindAccounts(store, accounts, { ...chainConfig, configHash: 'c' })).rejects.toThrow(
      AccountBoundElsewhereError,
    );
  });

  test('account and ledger stay usable after a transition', async () => {
    const hsm = newHsm();
    await bound(store, hsm);
    const accounts = new Accounts([{ name: 'default', address: hsm.account.address, keyId: '01' }]);
    const earlier = [`${chainConfig.genesisSha256}/${chainConfig.configHash}`];
    const forked = { ...chainConfig, genesisSha256: 'forked', configHash: 'forked' };
    await expect(bindAccounts(store, accounts, { ...forked, earlier })).resolves.toBeUndefined();
    await expect(bindAccounts(store, accounts, { ...forked, earlier: ['other/other'] })).rejects.toThrow(
      AccountBoundElsewhereError,
    );
    const ledger = new LedgerStore(store);
    const term = await ledger.lease('one', earlier[0]!, 600);
    expect(await ledger.lease('one', 'forked/forked', 600, earlier)).toBe(term);
    await expect(ledger.lease('one', 'forked/forked', 600, ['other/other'])).rejects.toThrow(OtherChainError);
  });
}

describe('the embedded database', () => behaviour(() => new EmbeddedStore('memory://', log)));

describe.skipIf(postgresBinaries() === undefined)('Postgres', () => {
  let postgres: TestPostgres;
  beforeAll(async () => {
    postgres = await TestPostgres.start();
  });
  afterAll(() => postgres.stop());

  const open = () => new PostgresStore(postgres.config, log, { checkMs: 100 });
  describe('one gateway', () => behaviour(open));

  test('8 users at 2 gateways get contiguous nonces and distinct hashes', async () => {
    const hsm = newHsm();
    const stores = [open(), open()];
    for (const store of stores) await bound(store, hsm);
    const chain = new CountingChain();
    const allocators = stores.map((store, index) => allocatorAt(store, chain, `two-${index}`));
    const each = await Promise.all(
      upTo(8).map(async (user) => {
        const hashes: string[] = [];
        for (const _ of upTo(25)) {
          const stored = await allocators[user % 2]!.allocate(
            hsm.account.address,
            request(hsm, { subject: `${user}` }),
          );
          hashes.push(stored.hash);
        }
        return hashes;
      }),
    );
    expect(new Set(each.flat()).size).toBe(200);
    expect(await nonces(stores[0]!, hsm)).toEqual(upTo(200));
    for (const writer of ['two-0', 'two-1']) await expectAuditHolds(stores[0]!, writer);
    await Promise.all(stores.map((store) => store.close()));
  });

  test('commits audit entries while all main connections are in transactions that wait for them', async () => {
    const store = new PostgresStore(postgres.config, log, { checkMs: 1e6, connections: 2 });
    const hsms = upTo(4).map(newHsm);
    for (const hsm of hsms) await bound(store, hsm);
    const allocator = allocatorAt(store, new CountingChain(), 'few');
    // If entries needed one of the two connections, the wait for it would time out and fail the allocations.
    const stored = await Promise.all(hsms.map((hsm) => allocator.allocate(hsm.account.address, request(hsm))));
    expect(stored.map(({ nonce }) => nonce)).toEqual([0, 0, 0, 0]);
    await expectAuditHolds(store, 'few');
    await store.close();
  });

  test('waits for an unconfirmed COMMIT that completes late', async () => {
    const hsm = newHsm();
    const store = open();
    await bound(store, hsm);
    let late: Promise<unknown> | undefined;
    let isCompared = false;
    const losing: Store = {
      kind: 'postgres',
      query: (...calls) => store.query(...calls),
      ready: () => store.ready(),
      lastError: () => store.lastError(),
      whenReady: () => store.whenReady(),
      close: () => store.close(),
      transaction: async (work) => {
        if (late !== undefined || !isCompared) return store.transaction(work);
        const done = Promise.withResolvers<void>();
        late = store.transaction(async (queries) => {
          await work(queries);
          done.resolve();
          await sleep(500);
        });
        await done.promise;
        throw new CommitUnknownError('the connection was lost at COMMIT');
      },
    };
    const allocator = allocatorAt(losing, new CountingChain(), 'losing');
    await allocator.compareIfDue(hsm.account.address);
    isCompared = true;
    const { nonce, fresh } = await allocator.allocate(hsm.account.address, request(hsm));
    expect([nonce, fresh]).toEqual([0, true]);
    await late;
    expect(await nonces(store, hsm)).toEqual([0]);
    await store.close();
  });

  test('returns retryable errors during a server crash, then continues without a gap or duplicate', async () => {
    const hsm = newHsm();
    const store = open();
    await bound(store, hsm);
    const allocator = allocatorAt(store, new CountingChain(), 'crash');
    const hashes: string[] = [];
    const errors: unknown[] = [];
    let stop = false;
    const user = async () => {
      while (!stop) {
        await allocator.allocate(hsm.account.address, request(hsm)).then(
          ({ hash }) => hashes.push(hash),
          (error) => errors.push(error),
        );
        await sleep(2);
      }
    };
    const users = upTo(4).map(user);
    await sleep(200);
    await postgres.kill();
    await sleep(200);
    const before = hashes.length;
    await postgres.run();
    await until(() => hashes.length >= before + 20);
    stop = true;
    await Promise.all(users);
    expect(errors.length).toBeGreaterThan(0);
    for (const error of errors) expect(error).toMatchObject({ code: -32603, data: { retryable: true } });
    const stored = await nonces(store, hsm);
    expect(stored).toEqual(upTo(stored.length));
    expect(stored.length).toBe(hashes.length);
    await store.close();
  });

  test('refuses a server certificate from another CA', async () => {
    const pki = await TestPki.create();
    const caFile = pki.file('organization-ca.crt');
    const wrong = new PostgresStore({ ...postgres.config, caFile }, log, { checkMs: 50 });
    await until(() => wrong.lastError());
    expect(wrong.ready()).toBe(false);
    expect(wrong.lastError()).toMatch(/certificate/);
    await wrong.close();
    pki.remove();
  });

  test('refuses a server certificate for another host, and rereads certificate files for each connection', async () => {
    const wrong = new PostgresStore({ ...postgres.config, host: '127.0.0.1' }, log, { checkMs: 50 });
    await until(() => wrong.lastError());
    expect(wrong.ready()).toBe(false);
    expect(wrong.lastError()).toContain('IP');
    await wrong.close();
    const later = new PostgresStore({ ...postgres.config, certFile: `${postgres.directory}/later.crt` }, log, {
      checkMs: 50,
    });
    await until(() => later.lastError());
    expect(later.lastError()).toContain('ENOENT');
    copyFileSync(postgres.config.certFile, `${postgres.directory}/later.crt`);
    await later.whenReady();
    await later.close();
  });
});
