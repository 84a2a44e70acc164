import { randomUUID } from 'node:crypto';
import { until } from '@quorum-operator/common/test/until.ts';
import { type OddToken, oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { CHAIN_ID } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { Interface, keccak256, toQuantity, Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type CallOptions, CHAIN, erc20, Treasury, type User } from './treasury.ts';

const receiver = `0x${'aa'.repeat(20)}`;

describe.skipIf(!postgresBinaries())(`the record of payments on ${CHAIN} (Postgres)`, { timeout: 90_000 }, () => {
  const treasury = new Treasury();
  const KINDS = [
    'standard',
    'notIndexed',
    'fromIndexed',
    'toIndexed',
    'allIndexed',
    'relayed',
    'noReturn',
    'fee',
    'noEvent',
    'holderOnly',
  ] as const;
  const tokens = {} as Record<OddToken, string>;
  let pausable: string;

  beforeAll(async () => {
    await treasury.start();
    const deploy = async (kind: OddToken) => {
      tokens[kind] = await treasury.sendFromOutside(null, oddTokenCreation(kind, treasury.account, 10_000n));
    };
    pausable = (
      await Promise.all([
        treasury.newTokens(1),
        deploy('queued'),
        deploy('escrow'),
        deploy('feeOnTop'),
        ...KINDS.map(deploy),
      ])
    )[0][0]!;
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);

  const pay = async (token: string, reference: string, more: object = {}, options?: CallOptions) =>
    (await treasury.pay('alice', { token, receiver, amount: '100', reference, wait: 60, ...more }, options)).body;
  const isFree = async (reference: string) =>
    (await pay(tokens.standard, reference, { dryRun: true })).verdict === 'allowed';
  const list = async (query: Record<string, string>) =>
    (await treasury.call('alice', `/v1/transactions?${new URLSearchParams(query)}`)).body.transactions;
  const settle = async (id: string, paid: boolean, user: User = 'adele', options?: CallOptions) =>
    (await treasury.call(user, `/v1/transactions/${id}/settle`, { paid, reason: 'statement' }, options)).body;
  const balance = async (token: string, owner = receiver) =>
    Number(await treasury.chain.call({ from: owner, to: token, data: erc20.encodeFunctionData('balanceOf', [owner]) }));
  const transferCall = (to: string, amount: number) => ({
    to: tokens.standard,
    data: erc20.encodeFunctionData('transfer', [to, amount]),
  });

  async function inState(id: string, state = 'mined') {
    const read = async () => (await treasury.call('alice', `/v1/transactions/${id}`)).body;
    await until(async () => (await read()).state === state, undefined, 60_000);
    return read();
  }

  test('pays and mints each odd token once, and lists what the chain shows', async () => {
    const check = async (kind: OddToken, operation: string, payee: string) => {
      const [token, key] = [tokens[kind], `${operation}-${kind}`];
      const more = { operation, receiver: payee };
      const received = key === 'transfer-fee' ? '90' : '100';
      const paid = await pay(token, key, more, { key });
      expect(paid, key).toMatchObject({ state: 'mined', received });
      expect(await pay(token, key, { ...more, wait: 0 }, { key, gateway: 1 }), key).toMatchObject({
        id: paid.id,
        received,
      });
      expect(await pay(token, key, more), key).toMatchObject({ status: 409, transactionId: paid.id });
      expect(await inState(paid.id), key).toMatchObject({ outcome: 'moved', received });
      expect(await settle(paid.id, false), key).toMatchObject({ reason: 'not_unconfirmed', outcome: 'moved' });
      expect(await balance(token, payee), key).toBe(Number(received));
    };
    await Promise.all(
      KINDS.flatMap((kind) => [check(kind, 'transfer', receiver), check(kind, 'mint', `0x${'bb'.repeat(20)}`)]),
    );
  });

  test('keeps the reference of an unconfirmed payment until an administrator settles it', async () => {
    const send = (wait: number) => pay(tokens.queued, 'queued', { wait }, { key: 'queued' });
    const { transactionId: id, hash, ...first } = await send(60);
    expect(first).toMatchObject({ status: 500, reason: 'outcome_unknown', outcome: 'unconfirmed', retryable: false });
    expect(await send(0)).toMatchObject({ outcome: 'unconfirmed', transactionId: id });
    expect((await settle(id, false, 'alice')).status).toBe(403);
    expect((await settle(id, false, 'adele', { session: false })).reason).toBe('session_required');
    expect((await settle(randomUUID(), false)).status).toBe(404);
    expect(await isFree('queued')).toBe(false);

    const settled = await Promise.all([0, 1].map((gateway) => settle(id, false, 'adele', { gateway })));
    expect(settled).toMatchObject([{ id, outcome: 'not_moved' }, settled[0]]);
    expect([(await send(0)).reason, await isFree('queued')]).toEqual(['not_moved', true]);

    expect((await settle(hash, true)).outcome).toBe('moved');
    expect((await settle(id, false)).reason).toBe('not_unconfirmed');
    expect([(await send(0)).state, await isFree('queued')]).toEqual(['mined', false]);
    expect(await inState(id)).toMatchObject({
      outcome: 'moved',
      settlement: { by: { subject: 'adele' }, reason: 'statement' },
    });
    const entries = (await treasury.entries(tokens.queued)).filter(({ purpose }) => purpose.kind === 'settlement');
    expect(entries).toMatchObject(
      [false, true].map((paid) => ({ who: { subject: 'adele' }, purpose: { hash, paid } })),
    );
  });

  test('a payment that the token diverts is unconfirmed, and a late settlement names its duplicate', async () => {
    const { transactionId: id, outcome } = await pay(tokens.escrow, 'escrow');
    expect([outcome, (await inState(id)).outcome, await balance(tokens.escrow)]).toEqual([
      'unconfirmed',
      'unconfirmed',
      0,
    ]);
    expect((await settle(id, false)).warnings).toEqual([]);
    const again = await pay(tokens.standard, 'escrow', { wait: 0 });
    expect((await settle(id, true)).warnings).toMatchObject([{ reason: 'duplicate_payment', transactionId: again.id }]);
  });

  test('keeps what left the account in the unit of its day, and no state goes back', async () => {
    const token = tokens.feeOnTop;
    const send = (wait: number) => pay(token, 'unit', { wait }, { key: 'unit' });
    const { id } = await send(0);
    const read = async () => (await treasury.call('alice', `/v1/transactions/${id}`, undefined, { gateway: 1 })).body;
    expect((await read()).state).toBeOneOf(['sent', 'mined']);
    const { amountText } = await send(60);
    const paid = {
      state: 'mined',
      amountText,
      decimals: 6,
      debited: String(10_000 - (await balance(token, treasury.account))),
    };
    expect(await read()).toMatchObject(paid);
    await treasury.sendFromOutside(
      token,
      new Interface(['function setDecimals(uint8)']).encodeFunctionData('setDecimals', [18]),
    );
    expect((await pay(token, 'later', { amountUnits: 'token', dryRun: true })).decimals).toBe(18);
    expect([await send(0), ...(await list({ reference: 'unit' }))]).toMatchObject([paid, paid]);
  });

  test('a conflict and its dry run say which terms match', async () => {
    await pay(tokens.standard, 'terms', { wait: 0 });
    const same = { recipient: true, token: true, amount: true, operation: true };
    const changes = {
      recipient: { receiver: tokens.fee },
      token: { token: tokens.fee },
      amount: { amount: '99' },
      operation: { operation: 'mint' },
    };
    expect((await pay(tokens.standard, 'terms')).matches).toEqual(same);
    for (const [term, change] of Object.entries(changes)) {
      for (const dryRun of [false, true])
        expect((await pay(tokens.standard, 'terms', { ...change, dryRun })).matches).toEqual({
          ...same,
          [term]: false,
        });
    }
  });

  test('keeps the reference of a payment that is stored as unpaid without proof', async () => {
    const { id } = await pay(tokens.notIndexed, 'older');
    await treasury.store.query('UPDATE payments SET unpaid = true WHERE transaction_id = $1', [id]);
    expect(await pay(tokens.notIndexed, 'older')).toMatchObject({ status: 409, transactionId: id });
  });

  test('repeats a reverted payment with wait 0, and frees its reference', async () => {
    const send = (wait: number) => pay(pausable, 'paused', { wait }, { key: 'paused' });
    const blocked =
      "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '%INSERT INTO payments%'";
    // Pause the token after the simulation, while the gateway waits to store the payment.
    const { sending } = await treasury.store.transaction(async (queries) => {
      await queries.query('LOCK payments IN SHARE MODE');
      const started = send(60);
      await until(async () => (await treasury.store.query(blocked)).length > 0);
      await treasury.sendFromOutside(pausable, erc20.encodeFunctionData('setMode', [tokenModes.error]));
      return { sending: started };
    });
    const { transaction } = await sending;
    expect(await send(0)).toMatchObject({ status: 422, reason: 'reverted', transaction });
    expect((await settle(transaction.id, true)).outcome).toBe('reverted');
    expect(await isFree('paused')).toBe(true);
  });

  test('accepts one of several references that look the same, as a payment or as an approval request', async () => {
    const token = tokens.standard;
    const approval = { above: '100', count: 1, roles: ['approver'] };
    await treasury.declare([
      {
        name: 'payments',
        roles: ['payer'],
        methods: ['eth_sendTransaction', 'eth_signTransaction'],
        tokens: [{ address: token, approval }],
      },
    ]);
    const spellings = ['INV\u20111', 'INV-\uff11', 'INV-1\ufe0f', 'INV\u20131', 'IN\u034fV-1', 'INV\u22121'];
    const replies = await Promise.all(spellings.map((each, at) => pay(token, each, { wait: 0 }, { gateway: at % 2 })));
    const accepted = replies.filter(({ reason }) => reason !== 'reference_conflict');
    expect(accepted).toMatchObject([{ state: 'sent' }]);
    const [{ id, reference }] = accepted;
    expect(await list({ reference: 'INV-1' })).toMatchObject([{ id, reference }]);
    expect(await pay(token, 'INV-1', { amount: '101' })).toMatchObject({ status: 409, transactionId: id });
    expect((await pay(token, 'inv-1', { dryRun: true })).doubts).toMatchObject([{ reason: 'similar_reference' }]);
    const waiting = await pay(token, 'INV\u00a02', { amount: '101' });
    expect(await pay(token, 'INV 2')).toMatchObject({ status: 409, approvalId: waiting.id });
  });

  // Last, because it uses a nonce that the gateways have not allocated.
  test('lists signed transfers, and mines one whose payee emptied its account after the estimate', async () => {
    const payee = Wallet.createRandom(treasury.chain);
    const funding = await pay(tokens.standard, 'funding', { receiver: payee.address });
    const call = { from: treasury.account, ...transferCall(payee.address, 7) };
    const nonce = toQuantity(await treasury.nextNonce());
    const sign = async (fields: object): Promise<string> =>
      (await treasury.rpc('alice', 'eth_signTransaction', [{ ...call, nonce, ...fields }])).result;
    const { result: gas } = await treasury.rpc('alice', 'eth_estimateGas', [call]);
    const [raw, rival] = [await sign({ gas }), await sign(transferCall(payee.address, 8))];
    const listed = await list({ payments: 'true', recipient: payee.address });
    const signed = { state: 'signed', signedOnly: true, token: tokens.standard };
    expect(listed).toMatchObject([{ ...signed, amount: '8' }, { ...signed, amount: '7' }, { id: funding.id }]);
    expect(await list({ limit: '1', before: listed[1].id })).toMatchObject([{ id: funding.id }]);
    expect((await settle(listed[0].id, false)).outcome).toBe('signed');

    const sweep = { ...transferCall(receiver, 100), gasLimit: 100_000, gasPrice: 0, type: 0, chainId: CHAIN_ID };
    await (await payee.sendTransaction(sweep)).wait();
    await treasury.chain.broadcastTransaction(raw);
    expect(await inState(keccak256(raw))).toMatchObject({ outcome: 'moved', received: '7' });
    expect(await inState(keccak256(rival), 'replaced')).not.toHaveProperty('outcome');
  });
});
