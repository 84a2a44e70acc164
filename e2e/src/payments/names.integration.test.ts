import { writeFileSync } from 'node:fs';
import { quorum } from '@quorum-operator/cli/test/payments/treasury.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CHAIN, Treasury, type User } from './treasury.ts';

describe.skipIf(!postgresBinaries())(`users' names on ${CHAIN} (Postgres)`, { timeout: 120_000 }, () => {
  const treasury = new Treasury();
  const plugin = async (user: User, ...args: string[]) => quorum(...args, ...(await treasury.login(user)));
  let bob: { id: string; issuer: string };
  beforeAll(async () => {
    await treasury.start();
    expect(await plugin('adele', 'signer', 'rename', 'alice', '--name', 'Alice Payables')).toMatchObject({ code: 0 });
    bob = (await treasury.call('adele', '/v1/users')).body.users.find(
      ({ subject }: { subject: string }) => subject === 'bob',
    );
  }, 240_000);
  afterAll(() => treasury.stop(), 60_000);

  test.each([
    ['ALICE payables', 'name_taken'],
    ['\u0410lice Payables', 'name_taken'],
    ['Carol', 'name_taken'],
    ['Alice\u200b Payables', 'invalid_params'],
  ])('refuses the name %j for another user as %s', async (name, reason) => {
    expect((await treasury.call('adele', `/v1/users/${bob.id}/rename`, { name })).body.reason).toBe(reason);
    expect((await treasury.call('adele', '/v1/users', { issuer: bob.issuer, subject: 'new', name })).body.reason).toBe(
      reason,
    );
  });

  test('only an administrator with a session renames, and the audit log has the name', async () => {
    const rename = async (user: User, options: object) =>
      (await treasury.call(user, `/v1/users/${bob.id}/rename`, { name: 'B' }, options)).body.reason;
    expect(await rename('bob', { scopes: 'signer:admin' })).toBe('administrator_required');
    expect(await rename('adele', { session: false })).toBe('session_required');
    const sql =
      "SELECT entry::jsonb -> 'purpose' AS purpose FROM audit WHERE entry::jsonb #>> '{purpose,action}' = 'rename'";
    expect(await treasury.store.query(sql)).toMatchObject([
      { purpose: { user: { subject: 'alice' }, name: 'Alice Payables' } },
    ]);
    expect((await plugin('alice', 'signer', 'whoami')).stdout).toContain('Alice Payables (alice)');
  });

  test("approvers see the requester's and the file's name, and the record keeps a deleted user's", async () => {
    const [token] = (await treasury.newTokens(1)) as [string];
    await treasury.declare([
      { name: 'p', roles: ['payer'], tokens: [{ address: token, approval: { count: 2, roles: ['approver'] } }] },
    ]);
    const path = treasury.pki.file('März.csv');
    writeFileSync(path, `recipient,amount,reference\n0x${'cd'.repeat(20)},0.5,names/1`);
    const { id } = JSON.parse(
      (await plugin('alice', 'pay', '--file', path, '--token', token, '--yes', '-o', 'json')).stdout,
    ).approval;
    expect((await plugin('bob', 'approvals', 'show', id)).stdout).toMatch(
      /user: +Alice Payables \(alice\).*file name: +März.csv/s,
    );
    await treasury.call('bob', `/v1/approvals/${id}/approve`, {});
    const counts = (['alice', 'bob', 'carol'] as const).map(
      async (user) => (await treasury.call(user, '/v1/me/approvals')).body.waiting,
    );
    expect(await Promise.all(counts)).toEqual([0, 0, 1]);
    await treasury.call('carol', `/v1/approvals/${id}/approve`, { wait: 30 });
    await treasury.deleteUser('alice');
    const user = { subject: 'alice', name: 'Alice Payables' };
    expect(
      (await treasury.call('adele', '/v1/transactions?all=true', undefined, { gateway: 1 })).body.transactions,
    ).toMatchObject([{ user }]);
    expect((await treasury.call('adele', '/v1/events?types=approval,payment')).body.events[0].data).toMatchObject({
      user,
    });
  });
});
