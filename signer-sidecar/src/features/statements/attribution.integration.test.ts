import { randomUUID } from 'node:crypto';
import { MaxUint256 } from 'ethers';
import { beforeAll, describe, expect, test } from 'vitest';
import { AGENT_CREATION, type MarketToken, marketCall } from '../../../test/erc20/market.ts';
import {
  alerts,
  anvil,
  catchUp,
  deploy,
  events,
  mine,
  newToken,
  node,
  own,
  payer,
  prune,
  send,
  setUpScans,
  statement,
  store,
  submit,
  token,
} from '../../../test/statements/scan-fixture.ts';
import { UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import { insertSignedHashes } from '../transactions/rows.ts';
import { insertSignedAuthorization } from './authorization-rows.ts';

const seller = `0x${'5e'.repeat(20)}`;
let exchange: string;
let router: string;

/** Sends from the key with the signer's record. `submit` alone stands for a copy of the key. */
async function sign(fields: object, payment?: [token: string | null, recipient: string, amount: number]) {
  const id = randomUUID();
  await insertSignedHashes(store, { address: own, nonce: 0 }, [await submit({ from: own, ...fields })], id);
  const sql =
    "INSERT INTO payments (transaction_id, token, recipient, amount, reference) VALUES ($1, $2, $3, $4, 'invoice/77')";
  if (payment) await store.query(sql, [id, ...payment]);
}

const pull = (amount: number) => marketCall('transferFrom', own, seller, amount);
const settlement = (amount: number, reports = false) => marketCall('run', token, pull(amount), reports);
const seizure = (amount: number) => marketCall('move', own, seller, amount, 1);
const typed = (kind: 'permit' | 'transfer', spender: string, amount: number, expires = '99999999999') =>
  insertSignedAuthorization(
    store,
    { address: own, token, kind, spender, amount: String(amount), expires },
    randomUUID(),
  );

const STEPS: Record<string, (amount: number) => Promise<unknown>> = {
  approve: (amount) => sign({ data: marketCall('approve', exchange, amount) }),
  approveAll: () => sign({ data: marketCall('approve', exchange, MaxUint256) }),
  approvePayer: (amount) => sign({ data: marketCall('approve', payer, amount) }),
  deposit: (amount) => sign({ to: exchange, data: settlement(amount) }),
  redeem: (amount) => sign({ to: router, data: marketCall('run', token, seizure(amount), false) }),
  payCoin: (amount) => sign({ to: exchange, value: `0x${amount}` }, [null, exchange, amount]),
  payToken: (amount) => sign({ data: marketCall('transfer', exchange, amount) }, [token, exchange, amount]),
  signPermit: (amount) => typed('permit', exchange, amount),
  signTransfer: (amount) => typed('transfer', seller, amount),
  signExpired: (amount) => typed('transfer', seller, amount, '1'),
  permit: (amount) => submit({ data: marketCall('permit', own, exchange, amount) }),
  permitRouter: (amount) => submit({ data: marketCall('permit', own, router, amount) }),
  copyApproves: (amount) => submit({ from: own, data: marketCall('approve', exchange, amount) }),
  copySettles: (amount) => submit({ from: own, to: exchange, data: settlement(amount) }),
  arm: (amount) => submit({ to: exchange, data: marketCall('arm', token, pull(amount)) }),
  settle: (amount) => submit({ to: exchange, data: settlement(amount) }),
  route: (amount) => submit({ to: router, data: marketCall('run', exchange, settlement(amount), false) }),
  routeWithEvent: (amount) =>
    submit({ to: router, data: marketCall('run', exchange, settlement(amount, true), false) }),
  routerPulls: (amount) => submit({ to: router, data: settlement(amount) }),
  payerPulls: (amount) => submit({ data: pull(amount) }),
  seize: (amount) => submit({ data: seizure(amount) }),
  seizeByRouter: (amount) => submit({ to: router, data: marketCall('run', token, seizure(amount), false) }),
  seizeByExchange: (amount) => submit({ to: exchange, data: marketCall('run', token, seizure(amount), false) }),
};

/** Runs steps such as "approve 5, settle 2 + seize 1", in which a comma ends a block. */
async function play(script: string, afterBlock?: () => Promise<unknown>) {
  for (const block of script.split(', ')) {
    for (const [name, amount] of block.split(' + ').map((step) => step.split(' '))) await STEPS[name!]!(Number(amount));
    await mine();
    await afterBlock?.();
  }
}

async function fund(kind?: MarketToken) {
  await newToken(kind);
  await submit({ to: own, value: '0x1' });
  await send({ data: marketCall('move', payer, own, 10_000, 1) });
}

async function expectDebits(expected: string) {
  const { entries, reconciled, unrecorded } = await statement(token);
  const debits = entries
    .slice(1)
    .map((each) =>
      [
        each.amount,
        each.reference ?? (each.transactionId && 'signed'),
        each.authorization?.kind,
        each.unrecorded && 'ALERT',
      ]
        .filter(Boolean)
        .join(' '),
    );
  const count = expected.split('ALERT').length - 1;
  expect([debits.join(', '), reconciled, unrecorded, await alerts()]).toEqual([expected, true, count, count]);
}

const CASES: [script: string, debits: string, kind?: MarketToken][] = [
  ['approve 1000, settle 400, route 600', '400 allowance, 600 allowance'],
  ['approve 1000, settle 400, route 500, route 100', '400 allowance, 500 allowance, 100 allowance', 'reportsSpending'],
  ['approve 300 + settle 300 + approve 200 + route 200', '300 allowance, 200 allowance', 'reportsSpending'],
  ['approve 300, settle 100 + approve 0', '100 allowance'],
  ['approvePayer 50, payerPulls 20, seize 20', '20 allowance, 20 ALERT'],
  ['approve 1000, seize 1, seizeByRouter 2, seizeByExchange 3', '1 ALERT, 2 ALERT, 3 ALERT'],
  ['approve 1000, seizeByRouter 300 + settle 300', '300 ALERT, 300 allowance'],
  ['approve 1000, seizeByRouter 100 + route 300', '100 ALERT, 300 allowance'],
  ['approve 1000, copyApproves 5000, settle 600, settle 600', '600 allowance, 600 ALERT'],
  ['approve 1000, approve 0, copyApproves 1000, settle 5', '5 ALERT'],
  ['approve 1000, copySettles 5', '5 ALERT'],
  ['approve 1000, permit 0 + permitRouter 1000 + routerPulls 1000', '1000 ALERT'],
  ['approveAll, settle 1, routeWithEvent 2, seize 3, seizeByRouter 4', '1 allowance, 2 allowance, 3 ALERT, 4 ALERT'],
  ['approve 500, deposit 500, copyApproves 500, deposit 7', '500 signed allowance, 7 ALERT'],
  ['redeem 5', '5 signed'],
  ['approve 1000 + arm 900, payCoin 1', '900 allowance'],
  ['copyApproves 1000 + arm 900, payCoin 1', '900 ALERT'],
  ['approve 1000 + arm 900, payToken 1', '1 invoice/77, 900 allowance', 'callsRecipient'],
  ['copyApproves 1000 + arm 9, payToken 100', '100 invoice/77, 9 ALERT', 'callsRecipient'],
  ['signPermit 70, permit 70 + settle 70, permit 70 + settle 70', '70 permit, 70 ALERT'],
  ['signTransfer 8 + signExpired 9, seize 7 + seize 8 + seize 9, seize 8', '7 ALERT, 8 transfer, 9 ALERT, 8 ALERT'],
];

describe('the cause of a debit', { timeout: 120_000 }, () => {
  setUpScans();
  beforeAll(async () => {
    [exchange, router] = [await deploy(AGENT_CREATION), await deploy(AGENT_CREATION)];
  });

  describe.each([
    ['block by block', catchUp],
    ['in one piece', undefined],
  ])('read %s', (_, afterBlock) => {
    test.for(CASES)('%s gives %s', async ([script, debits, kind]) => {
      await fund(kind);
      await catchUp();
      await play(script, afterBlock);
      await catchUp();
      await expectDebits(debits);
    });
  });

  test('uses allowances from before the token was followed, at a node without old state', async () => {
    await fund();
    await play('approve 1000, settle 400, seize 3, approve 50');
    await prune();
    await catchUp();
    await play('route 50', catchUp);
    await expectDebits('400 allowance, 3 ALERT, 50 allowance');
    expect((await events()).filter((line) => line.includes('unrecorded'))).toEqual(['funds.unrecorded_debit debit 3']);
  });

  test('goes on if the token makes allowance() fail in an unusual way', async () => {
    await fund();
    node.alter = (method, params, result) => {
      if (!JSON.stringify(params).includes('0xdd62ed3e')) return result;
      throw new UpstreamRpcError(method, { code: -32000, message: 'stack underflow' });
    };
    await play('approve 10, settle 4, seize 3', catchUp);
    await expectDebits('4 allowance, 3 ALERT');
  });

  test('corrects the entries that were stored without an attribution, without new events', async () => {
    await fund();
    await catchUp();
    await play('approve 1000 + arm 900, settle 40, payCoin 1, seize 3', catchUp);
    const before = await events();
    await store.query('TRUNCATE debit_authorizations');
    await store.query("UPDATE statement_scans SET range = range - 'reviewed'");
    await store.query(
      'UPDATE statement_entries SET unrelated = NULL, authorized_by = NULL, alerted_at = CASE amount WHEN 40 THEN now() END',
    );
    await Promise.all([catchUp(), catchUp()]);
    expect(await events()).toEqual(before);
    await play('settle 60', catchUp);
    await expectDebits('40 allowance, 900 allowance, 3 ALERT, 60 allowance');
  });

  test('gives back the part of an allowance that lost blocks used', async () => {
    await fund();
    await play('approve 100, settle 10', catchUp);
    const snapshot = await anvil.rpc('evm_snapshot');
    await play('settle 90, approve 5000', catchUp);
    await anvil.rpc('evm_revert', [snapshot]);
    await play('settle 80, copyApproves 4000, settle 11');
    await catchUp();
    await catchUp();
    await expectDebits('10 allowance, 80 allowance, 11 ALERT');
  });
});
