import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { anchorData, findAnchors, parseAnchor } from '@quorum-operator/common/formats/audit/anchor-data.ts';
import { verifyAudit } from '@quorum-operator/common/formats/audit/verify.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { Transaction } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import { TestLog } from '../../../test/audit/audit-fixture.ts';
import { TestChain } from '../../../test/gateway/gateway-fixture.ts';
import { readySigner, user } from '../../../test/signing/signer-fixture.ts';
import { makeTestToken } from '../../../test/token/softhsm-fixture.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { Upstream } from '../../adapters/geth/upstream.ts';
import { startHsm } from '../../adapters/hsm/client.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { Store } from '../../adapters/store/store.ts';
import { RpcError } from '../../base/errors.ts';
import type { Signer, SignerParts } from '../../server/signer/signer.ts';
import { type CheckpointKey, serviceCheckpointKey } from '../audit/checkpoints.ts';
import { exportAudit } from '../audit/export.ts';

const log = pino({ level: 'silent' });
const never = 1e9;
const repair = { intervalMs: never, graceSeconds: never, resendSeconds: never, giveUpSeconds: never };
const alice = user('alice');

let store: Store;
let directory: string;
let sent: string[];
const RESULTS: Record<string, object> = {
  eth_getBlockByNumber: { gasLimit: '0x3938700', timestamp: '0xffffffff' },
  txpool_status: { pending: '0x0' },
  txpool_inspect: { pending: {}, queued: {} },
};
const chain: ChainClient = {
  call: async (method) => RESULTS[method] ?? '0x0',
  batch: async (calls) =>
    calls.map(({ method, params }) => {
      if (method !== 'eth_sendRawTransaction') return { result: RESULTS[method] ?? '0x0' };
      sent.push((params as string[])[0]!);
      return { result: null };
    }),
};

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'quorum-anchors-'));
  store = new EmbeddedStore(join(directory, 'database'), log);
});
afterAll(async () => {
  await store.close();
  rmSync(directory, { recursive: true, force: true });
});
beforeEach(() => {
  sent = [];
});

let seed = 40;
/** Starts a signer with two accounts, of which the second is retired. */
async function startSigner(changes: Partial<SignerParts> = {}, config: object = {}) {
  seed += 1;
  const hsm = new MemoryHsm(seed);
  const retired = { name: 'old', address: `0x${'0d'.repeat(19)}${seed}`, keyId: '02', retired: true };
  const signer = await readySigner(hsm.account, {
    config: { accounts: [hsm.account, retired], ...config } as never,
    node: `n${seed}`,
    hsm,
    store,
    chain,
    repair,
    checkpoints: { everyEntries: 1, everySeconds: 0, pollMs: 20 },
    ...changes,
  });
  const ask = (method: Parameters<Signer['handle']>[0], params: unknown) =>
    signer.handle(method, params, { identity: alice, rules: ['scope rpc://eth_*'] });
  return { hsm, retired, signer, ask };
}

async function lines(from = store): Promise<string[]> {
  const out: string[] = [];
  await exportAudit(from, (line) => out.push(line.slice(0, -1)));
  return out;
}

const entries = async () => {
  const rows = await store.query<{ entry: string }>('SELECT entry FROM audit ORDER BY writer, sequence');
  return rows.map(({ entry }) => JSON.parse(entry));
};

test('parses anchor data and ignores anchors from other senders', () => {
  const anchor = { number: 4_711, hash: 'ab'.repeat(32) };
  const input = anchorData(anchor);
  expect(parseAnchor(input)).toEqual(anchor);
  expect(parseAnchor(`${input}00`)).toBeUndefined();
  expect(parseAnchor('0x')).toBeUndefined();
  const from = '0xAbCdEf0000000000000000000000000000000001';
  const responses = [{ result: { transactions: [{ from, input, to: from }, { from: '0x02', input }, '0x03'] } }, null];
  expect(findAnchors(responses, new Set([from.toLowerCase()]))).toEqual([anchor]);
});

test('an anchor exposes a truncated log and a rewritten checkpoint', async () => {
  const kept = new TestLog();
  const other = new TestLog();
  for (let index = 0; index < 3; index++) {
    kept.entry('n1');
    other.entry('n1', index === 2 ? '9' : '0');
    kept.checkpoint();
    other.checkpoint();
  }
  const publicKey = JSON.parse(kept.lines.at(-1)!).checkpoint.signedBy.publicKey as string;
  const anchors = [1, 3].map((number) => ({ number, hash: kept.checkpoints[number - 1]!.hash }));
  expect(await verifyAudit(kept.lines, { publicKey, anchors })).toMatchObject({ ok: true, anchors: 2 });
  const cut = kept.lines.slice(0, 4);
  expect(await verifyAudit(cut, { publicKey })).toMatchObject({ ok: true });
  const found = await verifyAudit(cut, { publicKey, anchors });
  expect(found.faults).toEqual([{ line: 4, checkpoint: 3, what: expect.stringMatching(/^cut off: .*anchored/) }]);
  const rewritten = await verifyAudit(other.lines, { publicKey, anchors });
  expect(rewritten.faults).toEqual([
    expect.objectContaining({
      checkpoint: 3,
      what: expect.stringMatching(/differs.*anchored/),
    }),
  ]);
  const since = kept.checkpoints[0]!;
  expect(await verifyAudit(kept.lines.slice(2), { publicKey, anchors, since })).toMatchObject({ ok: true, anchors: 1 });
});

test('anchors the last checkpoint on schedule, with an audit entry, once the account can sign, also while it is frozen', async () => {
  let open = false;
  const config = { anchor: { everySeconds: 3_600 } };
  const { hsm, signer, ask } = await startSigner({ anchorPollMs: 20 }, config);
  hsm.ready = () => open;
  (hsm as { idle?: () => boolean }).idle = () => !open;
  await ask('personal_sign', ['0x68656c6c6f', hsm.account.address]);
  await new Promise((resolve) => setTimeout(resolve, 150));
  expect(sent).toEqual([]); // no session is open
  await store.query("INSERT INTO freezes (address, issuer, subject) VALUES ($1, 'i', 'adele')", [hsm.account.address]);
  open = true;
  await vi.waitFor(() => expect(sent).toHaveLength(1), 30_000);
  await new Promise((resolve) => setTimeout(resolve, 150));
  expect(sent).toHaveLength(1); // no second anchor within the hour
  await signer.stop();

  const transaction = Transaction.from(sent[0]!);
  const { address } = hsm.account;
  expect([transaction.from, transaction.to].map((each) => each?.toLowerCase())).toEqual([address, address]);
  const anchors = findAnchors({ from: transaction.from, input: transaction.data }, new Set([address]));
  expect(anchors).toHaveLength(1);
  const publicKey = hsm.keys()[0]!.publicKey;
  const all = await lines();
  expect(await verifyAudit(all, { publicKey, anchors })).toMatchObject({ ok: true, anchors: 1 });
  const entry = (await entries()).find(({ method }) => method === 'anchor');
  expect(entry).toMatchObject({
    who: { issuer: 'quorum-operator' },
    account: address,
    digest: transaction.unsignedHash,
  });
  const [row] = await store.query<{ transaction_hash: string }>('SELECT transaction_hash FROM audit_anchors');
  expect(row!.transaction_hash).toBe(transaction.hash);
});

test('a mined anchor is found on the chain and matches its checkpoint', async () => {
  const evm = await TestChain.start('istanbul');
  const upstream = new Upstream(evm.url);
  const own = new EmbeddedStore('memory://', log);
  try {
    const parts = { store: own, chain: upstream, anchorPollMs: 20 };
    const { hsm, signer, ask } = await startSigner(parts, { anchor: { everySeconds: 3_600 } });
    const { address } = hsm.account;
    await ask('personal_sign', ['0x68656c6c6f', address]);
    await until(async () => Number(await evm.rpc('eth_getTransactionCount', [address, 'latest'])) === 1);
    await signer.stop();
    const [row] = await own.query<{ transaction_hash: string }>('SELECT transaction_hash FROM audit_anchors');
    expect(await evm.rpc('eth_getTransactionReceipt', [row!.transaction_hash])).toMatchObject({ status: '0x1' });
    const mined = await evm.rpc('eth_getTransactionByHash', [row!.transaction_hash]);
    const anchors = findAnchors(mined, new Set([address]));
    expect(anchors).toHaveLength(1);
    const { publicKey } = hsm.keys()[0]!;
    expect(await verifyAudit(await lines(own), { publicKey, anchors })).toMatchObject({ ok: true, anchors: 1 });
  } finally {
    await upstream.close();
    await evm.stop();
    await own.close();
  }
});

test("signs checkpoints with the service token's key and not with an account key", async () => {
  const token = await makeTestToken();
  const pinFile = join(directory, 'service-pin');
  writeFileSync(pinFile, 'service-4711');
  const { service } = token.record;
  const softhsm = { ...token.options.softhsm!, directory: join(directory, 'service') };
  const options = { ...token.options, softhsm, pinFile, tokenLabel: service.label, tokenSerial: service.serial };
  const hsm = await startHsm({ ...options, sessions: 2 }, log);
  const key: CheckpointKey = serviceCheckpointKey(hsm, service.keys[0]!.id);
  try {
    const before = (await lines()).length;
    const { hsm: account, signer, ask } = await startSigner({ checkpointKey: key });
    await ask('personal_sign', ['0x68656c6c6f', account.account.address]);
    await vi.waitFor(async () => expect((await lines()).length).toBeGreaterThan(before), 30_000);
    await signer.stop();
    const last = JSON.parse((await lines()).at(-1)!).checkpoint;
    const { publicKey, address, id } = service.keys[0]!;
    expect(last.signedBy).toEqual({ use: 'service', publicKey, address: address.toLowerCase(), keyId: id });
    const since = JSON.parse((await lines())[before - 1]!);
    const accountKey = account.keys()[0]!.publicKey;
    const formerKey = since.checkpoint.signedBy.publicKey as string;
    const tail = (await lines()).slice(before);
    expect(await verifyAudit(tail, { publicKey: [publicKey, formerKey], since })).toMatchObject({ ok: true });
    expect(await verifyAudit(tail, { publicKey: [accountKey, formerKey], since })).toMatchObject({ ok: false });
  } finally {
    await hsm.stop();
    rmSync(token.directory, { recursive: true, force: true });
  }
});

test('refuses a retired or unknown account and audits the refusal', async () => {
  const { retired, hsm, signer, ask } = await startSigner();
  expect(await ask('eth_accounts', [])).toEqual([hsm.account.address]);
  const unknownAccount = `0x${'99'.repeat(20)}`;
  for (const [address, reason] of [
    [retired.address, 'retired_account'],
    [unknownAccount, 'unknown_account'],
  ] as const) {
    const params = [{ from: address, to: unknownAccount, value: '0x1', gas: '0xffff' }];
    await expect(ask('eth_sendTransaction', params)).rejects.toMatchObject({ code: -32602, data: { reason } });
    await expect(ask('personal_sign', ['0x00', address])).rejects.toMatchObject({ data: { reason } });
    const found = (await entries()).filter(({ account }) => account === address);
    expect(found.map(({ method }) => method).sort()).toEqual(['eth_sendTransaction', 'personal_sign']);
    for (const { verdict, who } of found) {
      expect(verdict).toEqual({ result: 'refused', rules: ['scope rpc://eth_*', reason] });
      expect(who.subject).toBe('alice');
    }
  }
  await signer.stop();
  const byAccount = `SELECT number FROM audit_checkpoints WHERE checkpoint::json->'signedBy'->>'address' = $1`;
  expect(hsm.signed).toBe((await store.query(byAccount, [hsm.account.address])).length);
});

test('audits refusals without a session, rate-limits those entries and counts the omitted ones', async () => {
  const authorizers = [
    {
      authorize(): string[] {
        throw new RpcError(-32001, 'no session is open', { reason: 'session_required', action: 'Open one.' });
      },
    },
  ];
  const { hsm, signer, ask } = await startSigner({ authorizers });
  const sign = () => ask('personal_sign', ['0x00', hsm.account.address]).catch((error) => error as RpcError);
  const refused = await Promise.all(Array.from({ length: 500 }, sign));
  for (const error of refused) expect(error).toMatchObject({ data: { reason: 'session_required' } });
  const added = (await entries()).filter(
    ({ account, method }) => account === hsm.account.address && method === 'personal_sign',
  );
  expect(added.length).toBeGreaterThan(5);
  expect(added.length).toBeLessThan(40);
  const reported = added.map(({ verdict }) => Number(/^(\d+) refusals before/.exec(verdict.rules.at(-1))?.[1] ?? 0));
  const leftOut = reported.reduce((sum, count) => sum + count, signer.context.refusals.leftOut);
  expect(added.length + leftOut).toBe(500);
  // A malformed request is not a signing attempt.
  await expect(ask('personal_sign', ['zz'])).rejects.toMatchObject({ code: -32602 });
  await signer.stop();
});
