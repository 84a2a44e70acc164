/** Two gateways share one Postgres and one account, on a real EVM with a real token. */
import { randomUUID } from 'node:crypto';
import { until } from '@quorum-operator/common/test/until.ts';
import { getAddress, Interface, Wallet } from 'ethers';
import { pino } from 'pino';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { MemoryHsm, noCheckpoints } from '../../../test/accounts/memory-hsm-fixture.ts';
import { tokenCreation, tokenModes } from '../../../test/erc20/token.ts';
import {
  CHAIN_ID,
  makeIssuer,
  post,
  type Reply,
  rpc,
  TestChain,
  TestPki,
  type TokenMaker,
  testConfig,
  testSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import type { Store } from '../../adapters/store/store.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

const log = pino({ level: 'silent' });
const receiver = `0x${'11'.repeat(20)}`;
const token = new Interface([
  'function balanceOf(address) view returns (uint256)',
  'function setMode(uint8)',
  'function transfer(address,uint256)',
]);
const repair = { intervalMs: 300, graceSeconds: 1, resendSeconds: 5, giveUpSeconds: 60 };

let pki: TestPki;
let tokens: TokenMaker;
let chain: TestChain;
let postgres: TestPostgres;
const hsms: MemoryHsm[] = [];
const stores: Store[] = [];
const gateways: RunningGateway[] = [];
let account: string;
/** Another account on the chain, which needs no funds. */
const otherAccount = new Wallet(`0x${'51'.repeat(32)}`);

const scopes = 'rpc://eth_*';
const send = async (body: object, options: { door?: number; user?: string; key?: string } = {}): Promise<Reply> => {
  const { door: gateway = 0, user = 'alice', key } = options;
  return post(gateways[gateway]!.ports.door, pki, body, {
    path: '/v1/transfers',
    token: await tokens(user, scopes),
    headers: key === undefined ? {} : { 'idempotency-key': key },
  });
};
const get = async (path: string, user = 'alice', scope = scopes): Promise<Reply> =>
  post(gateways[0]!.ports.door, pki, '', { method: 'GET', path, token: await tokens(user, scope) });

async function sendFromOtherAccount(to: string | undefined, data: string): Promise<{ contractAddress: string }> {
  const nonce = Number(await chain.rpc('eth_getTransactionCount', [otherAccount.address, 'pending']));
  const raw = await otherAccount.signTransaction({
    ...(to === undefined ? {} : { to }),
    data,
    nonce,
    chainId: CHAIN_ID,
    gasLimit: 3_000_000,
    gasPrice: 0,
    type: 0,
  });
  const hash = await chain.rpc('eth_sendRawTransaction', [raw]);
  let receipt: { contractAddress: string } | null = null;
  await until(async () => {
    receipt = (await chain.rpc('eth_getTransactionReceipt', [hash])) as typeof receipt;
    return receipt !== null;
  });
  return receipt!;
}

async function newToken(supply: bigint): Promise<string> {
  return (await sendFromOtherAccount(undefined, tokenCreation(account, supply))).contractAddress.toLowerCase();
}

async function tokenBalance(address: string, owner: string): Promise<bigint> {
  const data = token.encodeFunctionData('balanceOf', [owner]);
  return BigInt((await chain.rpc('eth_call', [{ to: address, data }, 'latest'])) as string);
}

const signed = () => hsms.reduce((sum, hsm) => sum + hsm.signed, 0);
const nextNonce = async () =>
  Number((await stores[0]!.query<{ next: string }>('SELECT next FROM nonces'))[0]?.next ?? 0);

describe.skipIf(postgresBinaries() === undefined)('transfers', () => {
  beforeAll(async () => {
    const fixtures = await Promise.all([
      TestPki.create(),
      makeIssuer(),
      TestChain.start('istanbul'),
      TestPostgres.start(),
    ]);
    pki = fixtures[0];
    tokens = fixtures[1].token;
    chain = fixtures[2];
    postgres = fixtures[3];
    for (const name of ['one', 'two']) {
      const hsm = new MemoryHsm(7);
      const store = new PostgresStore(postgres.config, log);
      account = hsm.account.address;
      const config = testConfig(pki, {
        node: { name, namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo', role: 'Member' },
        issuers: fixtures[1].config,
        upstream: { http: chain.url, ws: chain.url.replace('http', 'ws') },
        limits: { requestsPerSecond: 10_000, burst: 10_000 },
        signer: testSigner(hsm.account, { database: postgres.config }),
      });
      hsms.push(hsm);
      stores.push(store);
      gateways.push(await startGateway(config, log, { hsm, store, repair, checkpoints: noCheckpoints }));
      await store.whenReady();
    }
    await until(async () => (await get('/v1/accounts')).status === 200);
    await until(async () => (await send({ amount: '0', receiver })).status !== 503);
  });
  afterAll(async () => {
    for (const gateway of gateways) await gateway.stop();
    await chain?.stop();
    await postgres?.stop();
    pki?.remove();
  });
  afterEach(() => {
    for (const hsm of hsms) hsm.before = undefined;
  });

  test('moves tokens, returns the receipt and records the history', async () => {
    const address = await newToken(1_000n);
    const { status, body, headers } = await send({ amount: '400', receiver, token: getAddress(address) });
    expect(status).toBe(200);
    expect(body.received).toBe('400');
    expect(body).toMatchObject({ state: 'mined', account, receiver, token: address, amount: '400' });
    expect(await tokenBalance(address, receiver)).toBe(400n);
    expect(headers.location).toBe(`/v1/transactions/${body.id}`);
    await until(async () => (await get(headers.location!)).body.state === 'mined');
    const view = (await get(headers.location!)).body;
    expect(view).toMatchObject({ id: body.id, hash: body.hash, from: account, receipt: { status: 'success' } });
    const steps = view.history.map(({ state }: { state: string }) => state);
    expect(steps).toEqual(['accepted', 'signed', 'sent', 'mined']);
    expect((await get(`/v1/transactions/${body.hash}`)).body.id).toBe(body.id);
  });

  test("accepts token units up to the contract's decimals", async () => {
    const address = await newToken(10_000_000n);
    const moved = await send({ amount: '1.25', amountUnits: 'token', receiver, token: address });
    expect(moved.body).toMatchObject({ state: 'mined', amount: '1250000' });
    const fine = await send({ amount: '1.2500001', amountUnits: 'token', receiver, token: address });
    expect(fine).toMatchObject({ status: 400, body: { reason: 'invalid_params', field: 'amount' } });
    expect((await send({ amount: '1.5', receiver, token: address })).body.title).toMatch(/^amount: .*amountUnits/);
  });

  test('refuses insufficient funds without signing or using a nonce', async () => {
    const address = await newToken(100n);
    const before = { signatures: signed(), nonce: await nextNonce() };
    const { status, body } = await send({ amount: '101', receiver, token: address });
    expect({ status, type: body.type }).toEqual({
      status: 422,
      type: 'urn:quorum-operator:problem:insufficient_funds',
    });
    expect(body).toMatchObject({ balance: '100', pending: '0', needed: '101', token: address, retryable: false });
    const coin = await send({ amount: '1', receiver });
    expect(coin).toMatchObject({ status: 422, body: { reason: 'insufficient_funds', balance: '0' } });
    expect({ signatures: signed(), nonce: await nextNonce() }).toEqual(before);
  });

  test('concurrent transfers at two gateways spend a token balance exactly', async () => {
    const address = await newToken(1_000n);
    const before = { signatures: signed(), nonce: await nextNonce() };
    const replies = await Promise.all(
      Array.from({ length: 40 }, (_, index) =>
        send(
          { amount: '50', receiver, token: address, wait: 30 },
          { door: index % 2, user: `user-${index % 5}`, key: `token-${index}` },
        ),
      ),
    );
    const moved = replies.filter(({ status }) => status === 200);
    expect(moved).toHaveLength(20);
    for (const { status, body } of replies.filter((reply) => !moved.includes(reply))) {
      expect({ status, reason: body.reason }).toEqual({ status: 422, reason: 'insufficient_funds' });
    }
    expect(await tokenBalance(address, account)).toBe(0n);
    expect(await tokenBalance(address, receiver)).toBe(1_000n);
    expect({ signatures: signed(), nonce: await nextNonce() }).toEqual({
      signatures: before.signatures + 20,
      nonce: before.nonce + 20,
    });
  });

  test('concurrent transfers never overdraw the native coin, counting JSON-RPC sends', async () => {
    await chain.rpc('anvil_setBalance', [account, '0x64']);
    const rpcToken = await tokens('bob', scopes);
    const sent = await post(
      gateways[1]!.ports.door,
      pki,
      rpc('eth_sendTransaction', [{ from: account, to: receiver, value: '0x1e', gas: '0x5208' }]),
      { token: rpcToken },
    );
    expect(sent.body.result).toMatch(/^0x/);
    const replies = await Promise.all(
      Array.from({ length: 12 }, (_, index) =>
        send({ amount: '10', receiver, wait: 30 }, { door: index % 2, key: `coin-${index}` }),
      ),
    );
    expect(replies.filter(({ status }) => status === 200)).toHaveLength(7);
    expect(BigInt((await chain.rpc('eth_getBalance', [account, 'latest'])) as string)).toBe(0n);
  });

  test.each([
    ['error', { kind: 'error', message: 'the token is paused' }, 'the token is paused'],
    ['panic', { kind: 'panic', code: '0x1', message: 'assert failed' }, 'assert failed (panic 0x1)'],
    [
      'custom',
      { kind: 'custom', selector: expect.stringMatching(/^0x/), data: expect.stringMatching(/2a$/) },
      'custom error',
    ],
    ['silent', { kind: 'silent' }, 'no reason given'],
  ] as const)('reports the reason of a transfer that reverts in its block: %s', async (mode, revert, text) => {
    const address = await newToken(100n);
    let paused = false;
    for (const hsm of hsms) {
      // Change the token's mode after all checks that precede signing.
      hsm.before = async () => {
        if (!paused) await sendFromOtherAccount(address, token.encodeFunctionData('setMode', [tokenModes[mode]]));
        paused = true;
      };
    }
    const { status, body } = await send({ amount: '1', receiver, token: address, wait: 30 });
    expect(status).toBe(422);
    expect(body).toMatchObject({ reason: 'reverted', revert, transaction: { state: 'mined', amount: '1' } });
    expect(body.title).toContain(text);
    const path = `/v1/transactions/${body.transaction.id}`;
    await until(async () => (await get(path)).body.receipt !== undefined);
    expect((await get(path)).body).toMatchObject({ state: 'mined', receipt: { status: 'reverted' }, revert });
  });

  test('refuses a transfer that would revert or return false, before signing', async () => {
    const address = await newToken(100n);
    await sendFromOtherAccount(address, token.encodeFunctionData('setMode', [tokenModes.custom]));
    const before = signed();
    const custom = await send({ amount: '1', receiver, token: address });
    expect(custom).toMatchObject({ status: 422, body: { reason: 'would_revert', revert: { kind: 'custom' } } });
    await sendFromOtherAccount(address, token.encodeFunctionData('setMode', [tokenModes.answersFalse]));
    const no = await send({ amount: '1', receiver, token: address });
    expect(no).toMatchObject({ status: 422, body: { reason: 'would_revert' } });
    expect(no.body.title).toContain('returned false');
    expect(signed()).toBe(before);
  });

  test('reports not_moved when a token returns true without a transfer', async () => {
    const address = await newToken(100n);
    await sendFromOtherAccount(address, token.encodeFunctionData('setMode', [tokenModes.movesNothing]));
    const { status, body } = await send({ amount: '1', receiver, token: address, wait: 30 });
    expect({ status, reason: body.reason }).toEqual({ status: 422, reason: 'not_moved' });
  });

  test('polling and the list report whether a mined transfer moved tokens', async () => {
    const address = await newToken(100n);
    const user = 'poller';
    const paid = await send({ amount: '7', receiver, token: address, wait: 30 }, { user });
    await sendFromOtherAccount(address, token.encodeFunctionData('setMode', [tokenModes.movesNothing]));
    const unpaid = await send({ amount: '1', receiver, token: address, wait: 0 }, { user });
    await sendFromOtherAccount(address, token.encodeFunctionData('setMode', [tokenModes.answersFalse]));
    const data = token.encodeFunctionData('transfer', [receiver, 1]);
    const viaRpc = async (fields: object) => {
      const call = rpc('eth_sendTransaction', [{ from: account, ...fields }]);
      return (await post(gateways[0]!.ports.door, pki, call, { token: await tokens(user, scopes) })).body.result;
    };
    const hashes = [
      paid.body.hash,
      unpaid.body.hash,
      await viaRpc({ to: address, data }),
      await viaRpc({ to: receiver }),
    ];
    await until(async () => (await get('/v1/transactions?state=mined', user)).body.transactions.length === 4);

    const polled = await Promise.all(hashes.map(async (hash) => (await get(`/v1/transactions/${hash}`, user)).body));
    expect(polled.map(({ receipt, outcome, received }) => [receipt.status, outcome, received])).toEqual([
      ['success', 'moved', '7'],
      ['success', 'not_moved', undefined],
      ['success', 'not_moved', undefined],
      ['success', undefined, undefined],
    ]);
    expect((await get('/v1/transactions', user)).body.transactions).toEqual(polled.toReversed());
  });

  test('deduplicates a request by its idempotency key, and refuses the key for a different request', async () => {
    const address = await newToken(100n);
    const key = randomUUID();
    const body = { amount: '60', receiver, token: address, wait: 30 };
    const [first, second] = await Promise.all([send(body, { key }), send(body, { key, door: 1 })]);
    expect([first.status, second.status]).toEqual([200, 200]);
    expect(second.body.id).toBe(first.body.id);
    // The remaining balance is below 60, but a repeated request needs no funds.
    expect((await send(body, { key })).body.id).toBe(first.body.id);
    expect(await tokenBalance(address, receiver)).toBe(60n);
    const other = await send({ ...body, amount: '1' }, { key });
    expect(other).toMatchObject({ status: 409, body: { reason: 'idempotency_conflict' } });
  });

  test.each<[object, string]>([
    [{ amount: 1, receiver }, 'amount'],
    [{ amount: '-1', receiver }, 'amount'],
    [{ amount: '1e3', receiver }, 'amount'],
    [{ amount: '1,250', receiver }, 'amount'],
    [{ amount: '0', receiver }, 'amount'],
    [{ amount: (1n << 256n).toString(), receiver }, 'amount'],
    [{ amount: '1', receiver: '0x12' }, 'receiver'],
    [{ amount: '1', receiver: getAddress(`0x${'ab'.repeat(20)}`).replace('A', 'a') }, 'receiver'],
    [{ amount: '1', receiver, account: 'savings' }, 'account'],
    [{ amount: '1', receiver, wait: 61 }, 'wait'],
    [{ amount: '1', receiver, gas: '1' }, 'gas'],
  ])('refuses the invalid body %j and names the field', async (body, field) => {
    const before = signed();
    const reply = await send(body);
    expect(reply.status).toBe(400);
    expect(reply.headers['content-type']).toBe('application/problem+json');
    expect(JSON.parse(reply.text).title).toContain(field);
    expect(signed()).toBe(before);
  });

  test('refuses a token address that has no token contract', async () => {
    const reply = await send({ amount: '1', receiver, token: `0x${'99'.repeat(20)}` });
    expect(JSON.parse(reply.text)).toMatchObject({ status: 422, reason: 'not_a_token', field: 'token' });
  });

  test('shows a transaction only to its owner and administrators, and paginates lists', async () => {
    const address = await newToken(100n);
    const ids: string[] = [];
    for (const amount of ['1', '2', '3']) {
      const reply = await send({ amount, receiver, token: address, wait: 0 }, { user: 'carol' });
      expect(reply.status).toBe(202);
      expect(reply.body.state).toBe('sent');
      ids.push(reply.body.id);
    }
    const path = `/v1/transactions/${ids[0]}`;
    expect((await get(path, 'carol')).status).toBe(200);
    expect((await get(path, 'dave')).status).toBe(404);
    expect((await get(`/v1/transactions/${randomUUID()}`, 'dave')).status).toBe(404);
    expect((await get('/v1/transactions/nonsense', 'carol')).status).toBe(404);
    expect((await get(path, 'root', `${scopes} signer:admin`)).status).toBe(200);
    expect((await get(path, 'carol', 'rpc://eth_accounts')).status).toBe(403);

    const first = (await get('/v1/transactions?limit=2', 'carol')).body;
    expect(first.transactions.map(({ id }: { id: string }) => id)).toEqual([ids[2], ids[1]]);
    const second = (await get(`/v1/transactions?limit=2&before=${first.next}`, 'carol')).body;
    expect(second.transactions.map(({ id }: { id: string }) => id)).toEqual([ids[0]]);
    expect(second.next).toBeUndefined();
    await until(async () => (await get('/v1/transactions?state=mined', 'carol')).body.transactions.length === 3);
    expect((await get('/v1/transactions?state=failed', 'carol')).body.transactions).toEqual([]);
    expect((await get('/v1/transactions', 'dave')).body.transactions).toEqual([]);
    expect((await get('/v1/transactions?all=true', 'dave')).body).toMatchObject({
      reason: 'administrator_required',
      action: expect.stringContaining('remove all=true'),
    });
    const all = await get('/v1/transactions?all=true&limit=200', 'root', `${scopes} signer:admin`);
    expect(all.body.transactions.length).toBeGreaterThan(3);
    expect((await get('/v1/transactions?state=lost&limit=0', 'carol')).status).toBe(400);
  });

  test('reports outcome_unknown for a transfer that is abandoned while the caller waits', async () => {
    const address = await newToken(100n);
    await chain.rpc('evm_setIntervalMining', [0]);
    try {
      const waits = send({ amount: '1', receiver, token: address, wait: 30 }, { user: 'erin' });
      await until(async () => {
        const ended = await stores[0]!.query(
          `UPDATE transactions SET status = 'failed', error = 'refused', ended_at = now()
           WHERE subject = 'erin' AND sent_at IS NOT NULL AND ended_at IS NULL RETURNING id`,
        );
        return ended.length > 0;
      });
      expect((await waits).body).toMatchObject({ reason: 'outcome_unknown', retryable: false });
    } finally {
      await chain.rpc('evm_setIntervalMining', [1]);
    }
    await until(async () => (await get('/v1/transactions?state=mined', 'erin')).body.transactions.length === 1);
    expect(await tokenBalance(address, receiver)).toBe(1n);
  });

  test('serves the account list and the OpenAPI document', async () => {
    expect((await get('/v1/accounts')).body).toEqual({
      chainId: CHAIN_ID,
      accounts: [{ name: 'default', address: account }],
    });
    const { body } = await get('/v1/openapi.json');
    expect(body.openapi).toBe('3.1.0');
    expect(Object.keys(body.paths)).toContain('/v1/transfers');
  });
});
