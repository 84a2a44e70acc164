import { policy } from '@quorum-operator/common/api/policies.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import { accountsDocument, parseAccounts } from '@quorum-operator/common/policies/document.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { Transaction, toQuantity } from 'ethers';
import { pino } from 'pino';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { MemoryHsm, noCheckpoints } from '../../../test/accounts/memory-hsm-fixture.ts';
import { readySigner } from '../../../test/signing/signer-fixture.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { Caller } from '../../base/caller.ts';
import { RpcError } from '../../base/errors.ts';
import { Scopes } from '../../base/scopes.ts';
import type { Signer } from '../../server/signer/signer.ts';
import { PolicyEngine } from '../policies/engine.ts';
import { transferBody } from '../transfers/request.ts';
import { transfer } from '../transfers/transfer.ts';

const log = pino({ level: 'silent' });
const store = new EmbeddedStore('memory://', log);
afterAll(() => store.close());
const to = `0x${'c0'.repeat(20)}`;
const REVERTS = '0xfd';
/** The estimate of 40,000 with its margin. */
const ESTIMATED = 50_000n;
let seed = 100;

async function setUp(gasPrice: bigint) {
  const hsm = new MemoryHsm(++seed);
  const state = { mined: 0, sent: [] as Transaction[], estimates: 0, hasAccess: true, rules: {} as object };
  const chain: ChainClient = {
    async call(method, [first]) {
      if (method === 'eth_getBlockByNumber') return { gasLimit: toQuantity(60_000_000) };
      if (method === 'eth_gasPrice') return toQuantity(gasPrice);
      if (method === 'eth_getBalance') return toQuantity(10n ** 18n);
      if (method === 'eth_getTransactionCount') return toQuantity(state.mined);
      if (method !== 'eth_estimateGas') return '0x0';
      state.estimates += 1;
      if ((first as { data: string }).data !== REVERTS || state.mined > 0) return toQuantity(40_000);
      throw new UpstreamRpcError(method, { code: -32000, message: 'execution reverted' });
    },
    async batch(calls) {
      const sends = calls.filter(({ method }) => method === 'eth_sendRawTransaction');
      state.sent.push(...sends.map(({ params }) => Transaction.from(params[0] as string)));
      return calls.map(() => ({ result: null }));
    },
  };
  const authorize = () => {
    if (state.hasAccess) return [];
    throw new RpcError(-32000, 'no session', { reason: 'session_invalid', action: 'Open a session.' });
  };
  async function start(accounts: { name: string; retired?: boolean }[]): Promise<Signer> {
    const signer = await readySigner(hsm.account, {
      ...{ node: `n${seed}-${accounts.length}`, hsm, store, chain },
      config: { accounts } as never,
      policies: new PolicyEngine(() => ({
        ...compilePolicies([policy.parse({ name: 'all', everyone: true, ...state.rules })]),
        accounts: parseAccounts(accountsDocument(accounts)),
      })),
      authorizers: [{ authorize }],
      checkpoints: noCheckpoints,
    });
    onTestFinished(() => signer.stop());
    return signer;
  }
  const identity = { kind: 'token' as const, issuer: 'https://login.alpha.example', subject: `user-${seed}` };
  const caller = (idempotencyKey?: string): Caller => ({
    identity: { ...identity, scopes: new Scopes([]), expiresAt: 1e15 },
    rules: [],
    idempotencyKey,
  });
  const signer = await start([hsm.account]);
  const send = (fields: object, key?: string, at = signer) =>
    at.handle('eth_sendTransaction', [{ from: hsm.account.address, to, data: '0x01', ...fields }], caller(key));
  /** Leaves out `signed`, which only a repeated request has, and which no response shows. */
  const pay = (key: string, fields: object = {}, at = signer) =>
    transfer(at.context, transferBody.parse({ amount: '5', receiver: to, wait: 0, ...fields }), caller(key)).then(
      (result) => ({ ...result, signed: undefined }),
    );
  return { hsm, state, start, send, pay, gasLimits: () => state.sent.map(({ gasLimit }) => gasLimit) };
}

const refusal = (reason: string) => ({ data: { reason } });

test('only an estimate behind an unmined transaction gets headroom, and the send does not wait for a block', async () => {
  const { send, gasLimits } = await setUp(0n);
  await Promise.all([send({}), send({})]);
  await send({ gas: toQuantity(30_000) });
  expect(gasLimits()).toEqual([ESTIMATED + 200_000n, ESTIMATED + 6_000_000n, 30_000n]);
});

test('where gas has a price, headroom is left out for a plain transfer and when a policy allows only the estimate', async () => {
  const { send, state, gasLimits } = await setUp(1n);
  await send({});
  await send({});
  await send({ data: '0x' });
  state.rules = { maxValuePerTransaction: String(ESTIMATED) };
  await send({});
  expect(gasLimits()).toEqual([ESTIMATED, ESTIMATED + 100_000n, ESTIMATED, ESTIMATED]);
});

test('where gas has a price, a token transfer gets gas for an emptied payee as far as the policy allows', async () => {
  const { send, state, gasLimits } = await setUp(1n);
  const data = `0xa9059cbb${'00'.repeat(64)}`;
  await send({ data });
  for (const limit of [ESTIMATED + 20_000n, ESTIMATED]) {
    state.rules = { maxValuePerTransaction: String(limit) };
    await send({ data });
  }
  expect(gasLimits()).toEqual([ESTIMATED + 20_000n, ESTIMATED + 20_000n, ESTIMATED]);
});

test('a revert is reported after one estimate if nothing is unmined', async () => {
  const { send, state } = await setUp(0n);
  await expect(send({ data: REVERTS })).rejects.toMatchObject(refusal('node'));
  expect(state.estimates).toBe(1);
});

test.each([true, false])(
  'checks access again after waiting for unmined transactions (access kept: %s)',
  async (hasAccess) => {
    const { send, state } = await setUp(0n);
    await send({});
    const waiting = send({ data: REVERTS }).catch((error: RpcError) => error.data.reason);
    await until(() => state.estimates === 2);
    Object.assign(state, { mined: 1, hasAccess });
    expect(await waiting).toBe(hasAccess ? state.sent[1]?.hash : 'session_invalid');
  },
);

test('a repeated key gets its transaction although a policy now refuses it, but not without access', async () => {
  const { send, pay, state } = await setUp(0n);
  const [paid, hash] = [await pay('invoice-1'), await send({ value: '0x5' }, 'invoice-2')];
  state.rules = { maxValuePerTransaction: '1' };
  expect([await pay('invoice-1'), await send({ value: '0x5' }, 'invoice-2')]).toEqual([paid, hash]);
  await expect(pay('invoice-3')).rejects.toMatchObject(refusal('policy_refused'));
  await expect(pay('invoice-1', { amount: '6' })).rejects.toMatchObject(refusal('policy_refused'));
  state.hasAccess = false;
  await expect(pay('invoice-1')).rejects.toMatchObject(refusal('session_invalid'));
  expect(state.sent).toHaveLength(2);
});

test.each([false, true])('a repeated key gets its transaction during a key rotation (retired: %s)', async (retired) => {
  const { hsm, start, send, pay, state } = await setUp(0n);
  const [paid, hash] = [await pay('invoice-1'), await send({}, 'invoice-2')];
  const successor = { ...new MemoryHsm(seed + 1_000).account, name: 'next', keyId: 'ff' };
  const rotated = await start([{ ...hsm.account, retired }, successor]);
  expect(await pay('invoice-1', {}, rotated)).toEqual(paid);
  expect(await pay('invoice-1', { account: hsm.account.name }, rotated)).toEqual(paid);
  expect(await send({}, 'invoice-2', rotated)).toBe(hash);
  const changed = send({ data: '0x02' }, 'invoice-2', rotated);
  await expect(changed).rejects.toMatchObject(refusal(retired ? 'retired_account' : 'idempotency_conflict'));
  expect(state.sent).toHaveLength(2);
});
