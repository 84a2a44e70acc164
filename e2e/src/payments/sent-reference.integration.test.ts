import { writeFileSync } from 'node:fs';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { referenceIn } from '@quorum-operator/signer-sidecar/adapters/geth/erc20.ts';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { tokenModes } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CHAIN, erc20, Treasury, type User } from './treasury.ts';

const receiver = `0x${'cd'.repeat(20)}`;

/** Five bytes of EVM code each. Before Solidity 0.8, `assert` ran an invalid opcode. */
const REFUSALS = { reverts: '60006000fd', asserts: 'fe00000000', 'returns false': '60206000f3' };

/** Creation code of a contract that runs `refusal` for calldata of more than 68 bytes, and otherwise returns 1. */
const lengthChecking = (refusal: string): string =>
  `0x601780600b6000396000f360443611601157600160005260206000f35b${refusal}`;

describe.skipIf(!postgresBinaries())(`a reference that is sent on ${CHAIN} (Postgres)`, { timeout: 120_000 }, () => {
  const treasury = new Treasury();
  let token: string;
  let small: string;
  let strict: string[];

  beforeAll(async () => {
    await treasury.start();
    const creations = [
      oddTokenCreation('standard', treasury.account, 10_000n),
      ...Object.values(REFUSALS).map(lengthChecking),
    ];
    const deployed = await Promise.all(creations.map((code) => treasury.sendFromOutside(null, code)));
    token = deployed[0]!;
    strict = deployed.slice(1);
    small = (await treasury.newTokens(1, 10n))[0]!;
    const approval = { above: '100', roles: ['approver'] };
    const tokens = [...deployed, small].map((address) => ({ address, approval, mint: { approval } }));
    await treasury.declare([{ name: 'p', roles: ['payer'], tokens }]);
  }, 400_000);
  afterAll(() => treasury.stop(), 60_000);

  async function pay(reference: string | undefined, more: object = {}, options = {}) {
    const body = { token, receiver, amount: '1', reference, sendReference: true, wait: 60, ...more };
    return (await treasury.pay('alice', body, options)).body;
  }
  const calldataOf = async ({ hash }: { hash: string }) => (await treasury.chain.getTransaction(hash))!.data;

  async function run(user: User, ...args: string[]) {
    const { authorization, 'quorum-session': session } = await treasury.headers(user);
    const { pki } = treasury;
    writeFileSync(pki.file('jwt'), authorization!.replace('Bearer ', ''));
    writeFileSync(pki.file('session'), session!);
    return quorum(
      ...[...args, '--url', `https://127.0.0.1:${treasury.port(1)}`, '--ca-file', pki.file('organization-ca.crt')],
      ...['--token-file', pki.file('jwt'), '--session-file', pki.file('session'), '--wait', '60', '-o', 'json'],
    );
  }

  test.each(['transfer', 'mint'])('a %s of a plain token carries the longest reference', async (operation) => {
    const reference = operation.padEnd(140, '請');
    expect(await pay(reference, { operation, dryRun: true })).toMatchObject({
      verdict: 'allowed',
      sendReference: true,
    });
    const paid = await pay(reference, { operation });
    expect(paid).toMatchObject({ state: 'mined', received: '1', sendReference: true });
    expect(referenceIn(await calldataOf(paid))).toBe(reference);
  });

  test('the reference stays off the chain by default', async () => {
    const { stdout } = await run(
      'alice',
      'pay',
      '1',
      receiver,
      '--units=base',
      '--token',
      token,
      '--reference',
      'kept',
    );
    expect(await calldataOf(JSON.parse(stdout))).toBe(erc20.encodeFunctionData('transfer', [receiver, 1]));
  });

  test.each(['reference', 'token'])('refuses sendReference without a %s', async (field) => {
    expect(await pay('incomplete', { [field]: undefined })).toMatchObject({ status: 400, field: 'sendReference' });
  });

  test.each([
    ['payment', '1'],
    ['request', '101'],
  ])('a repeated %s must keep sendReference, and its reference is paid once', async (key, amount) => {
    const { id } = await pay(key, { amount }, { key });
    expect(await pay(key, { amount }, { key, gateway: 1 })).toMatchObject({ id, sendReference: true });
    expect((await pay(key, { amount, sendReference: false }, { key })).reason).toBe('idempotency_conflict');
    expect((await pay(key, { amount, sendReference: false })).reason).toBe('reference_conflict');
  });

  test('the approver and the audit log learn that the reference is sent', async () => {
    const terms = ['101', receiver, '--units=base', '--token', token, '--reference', 'approved', '--send-reference'];
    const { id } = JSON.parse((await run('alice', 'pay', ...terms)).stdout);
    const { stdout, stderr } = await run('carol', 'approvals', 'approve', id, '--yes');
    expect(stderr).toMatch(/reference sent to: +all members/);
    expect(referenceIn(await calldataOf(JSON.parse(stdout)))).toBe('approved');
    const payment = { approvalId: id, sendReference: true };
    expect((await treasury.entries(token)).slice(-3)).toMatchObject(Array(3).fill({ purpose: { payment } }));
  });

  test('concurrent payments cannot overdraw the account', async () => {
    const replies = await Promise.all(
      [0, 1].map((gateway) => pay(`funds-${gateway}`, { token: small, amount: '6' }, { gateway })),
    );
    expect(replies.map(({ state, reason }) => reason ?? state).sort()).toEqual(['insufficient_funds', 'mined']);
  });

  test.each(Object.keys(REFUSALS))('names sendReference if a token %s at longer calldata', async (refusal) => {
    const refused = await pay(refusal, { token: strict[Object.keys(REFUSALS).indexOf(refusal)] });
    expect(refused).toMatchObject({ status: 422, reason: 'would_revert', field: 'sendReference' });
  });

  test("reports the token's own reason if the reference is not the cause", async () => {
    await treasury.sendFromOutside(small, erc20.encodeFunctionData('setMode', [tokenModes.error]));
    expect((await pay('paused', { token: small })).title).toContain('the token is paused');
  });
});
