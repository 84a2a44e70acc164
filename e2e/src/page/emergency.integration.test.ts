import { rmSync } from 'node:fs';
import { bootstrapAndOpenSession, tokenSigner } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { makeTestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { chooseAction, followChange, requestInvitation, rowOf, signUntil } from './administration.ts';
import { PASSWORD, startNewBank } from './bank.ts';
import { CHROMIUM, launchBrowser, Tab } from './tab.ts';

const ACCOUNTS = ['default', 'payroll', 'reserve'];

// The second test continues from the first.
describe.skipIf(CHROMIUM === undefined)('an emergency stop in Chromium', () => {
  const stack = new AsyncDisposableStack();
  let bank: Awaited<ReturnType<typeof startNewBank>>;
  let browser: Browser;

  const administer = (user: string, path: string, body: object) =>
    bank.rest(user, path, body, { 'quorum-password': encodeURIComponent(PASSWORD) });
  const visit = async (user: string, view: string) => (await Tab.open(browser, `${bank.url}#/${view}`)).signIn(user);
  const show = (tab: Tab, view: string) => tab.page.goto(`${bank.url}#/${view}`);
  const cardOf = ({ page }: Tab, name: string) => page.locator('section').filter({ hasText: name });
  const frozen = async (): Promise<string[]> =>
    (await bank.rest('paula', '/v1/accounts')).accounts.flatMap((each: { name: string; frozen?: object }) =>
      each.frozen ? [each.name] : [],
    );

  beforeAll(async () => {
    const token = await makeTestToken(ACCOUNTS);
    stack.defer(() => rmSync(token.directory, { recursive: true, force: true }));
    const accounts = token.record.keys.map(({ id, address }, at) => ({ name: ACCOUNTS[at]!, address, keyId: id }));
    bank = await startNewBank(
      stack,
      { hsm: tokenSigner(token).hsm, accounts },
      { hsmTuning: { passwordIterations: 1_000 } },
    );
    browser = stack.use(await launchBrowser());
    await bootstrapAndOpenSession(bank.port, bank.pki, await bank.provider.token('adele'), bank.pin);
    for (const [subject, role] of Object.entries({
      boris: 'administrator',
      paula: 'user',
      anna: 'user',
      nina: 'user',
    })) {
      const { code } = await administer('adele', '/v1/users', { issuer: bank.provider.issuer, subject, role });
      await bank.rest(subject, '/v1/enrolments', { code, password: PASSWORD });
    }
  });
  afterAll(() => stack.disposeAsync());

  test('a tab whose session has ended freezes every account but deletes nobody, and every view shows the freeze', async () => {
    const [adele, boris] = await Promise.all([visit('adele', 'users'), visit('boris', 'users')]);
    await chooseAction(adele, 'nina', 'Delete');
    await adele.pressAndSign('Delete user');
    await rowOf(adele, 'nina').waitFor({ state: 'detached' });
    await chooseAction(boris, 'adele', 'End sessions');
    await boris.press('End all sessions');
    await expect.poll(() => bank.rest('adele', '/v1/sessions')).toEqual({ sessions: [] });
    await chooseAction(adele, 'anna', 'Delete');
    await adele.press('Delete user');
    await adele.page.getByLabel('Signing password', { exact: true }).waitFor();
    for (const _ of [1, 2]) await adele.page.getByRole('button', { name: 'Cancel', disabled: false }).last().click();
    expect((await bank.rest('anna', '/v1/me')).enrolled).toBe(true);

    await adele.audit('users-emergency');
    await adele.press('freeze all accounts');
    await adele.press('Freeze', cardOf(adele, 'payroll'));
    await adele.press('Freeze account');
    await adele.sees('Users can still pay from default, reserve');
    await adele.audit('accounts-partly-frozen');
    const paula = await visit('paula', 'pay');
    await paula.sees('An account is frozen', 'Nothing is paid from payroll');
    await adele.press('Freeze all accounts');
    await adele.audit('freeze-all');
    await adele.submit({ 'Reason (optional)': 'Stolen laptop' });
    await adele.page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await frozen()).toEqual(ACCOUNTS);

    for (const view of ['file', 'approvals', 'payees', 'payments', 'pay']) {
      await show(paula, view);
      await paula.sees('All accounts are frozen');
    }
    await paula.audit('pay-frozen');
    await (await visit('accountant', 'statement')).sees('All accounts are frozen');
  });

  test('the second administrator is led to the first request, and a rejected edit is among the decided changes', async () => {
    await administer('adele', '/v1/pin', {});
    for (const user of ['adele', 'boris']) await administer(user, '/v1/quorum', { required: 2 });
    const boris = await visit('boris', 'accounts');
    await boris.press('Unfreeze', cardOf(boris, 'payroll'));
    const first = administer('adele', '/v1/accounts/payroll/unfreeze', { reason: 'The laptop was found' });
    await expect(first).rejects.toThrow('confirmation_required');
    await boris.submit({ 'Reason (optional)': 'Salaries are due' });
    await signUntil(boris, boris.page.getByText('The laptop was found'));
    await show(boris, 'accounts');
    await boris.sees('An unfreeze waits for administrators 1 of 2 confirmed');
    await boris.audit('accounts-unfreeze-waits');
    await boris.press('Review the unfreeze');
    await boris.press('Confirm');
    await boris.sees('was applied', '2 accounts are frozen');
    expect(await frozen()).toEqual(['default', 'reserve']);

    const invitation = administer('adele', '/v1/users', { issuer: bank.provider.issuer, subject: 'clara' });
    await expect(invitation).rejects.toThrow('confirmation_required');
    await requestInvitation(boris, { subject: 'clara', name: 'Clara' });
    await boris.sees('This was already requested');
    await boris.audit('already-requested');
    const url = await followChange(boris);
    const { changes } = await bank.rest('adele', '/v1/changes');
    expect(changes).toMatchObject([{ id: url.split('/').at(-1), confirmations: [{ subject: 'adele' }] }]);

    bank.declare({ name: 'ops', roles: ['ops'], receivers: [bank.token] });
    const edit = boris.page.getByRole('link', { name: 'Rules, payees or sign-in' });
    await show(boris, 'changes');
    await edit.click();
    for (const name of ['Reject', 'Reject change']) await boris.press(name);
    await boris.sees('was rejected');
    await show(boris, 'changes');
    await boris.sees('Invitation', 'A rejected edit has no effect');
    expect(await edit.count()).toBe(0);
    await boris.audit('changes-after-rejection');
    await boris.page.getByLabel('Show').selectOption('decided');
    await boris.page.getByRole('row').filter({ has: edit }).getByText('Rejected', { exact: true }).waitFor();
  });
});
