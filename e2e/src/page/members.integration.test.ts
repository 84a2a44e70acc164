import { writeFileSync } from 'node:fs';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { post } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { chooseAction, confirmChange, followChange, open, redeem, requestInvitation, rowOf } from './administration.ts';
import { type Bank, PASSWORD, startBank } from './bank.ts';
import { CHROMIUM, launchBrowser, Tab } from './tab.ts';

const TAKEOVER = 'put no funds in the accounts';
const WITH_PASSWORD = { 'quorum-password': encodeURIComponent(PASSWORD) };

const textOf = ({ page }: Tab): Promise<string> => page.getByRole('main').allInnerTexts().then(String);

// The tests continue one another. e2e/src/payments/members.integration.test.ts tests the gateway's rules.
describe.skipIf(CHROMIUM === undefined)('the page tells users their own standing', () => {
  const stack = new AsyncDisposableStack();
  let bank: Bank;
  let browser: Browser;
  beforeAll(async () => {
    [bank, browser] = await Promise.all([startBank(stack), launchBrowser().then((each) => stack.use(each))]);
  });
  afterAll(() => stack.disposeAsync());

  const visit = async (user: string, view = '') =>
    (await Tab.open(browser, bank.url + (view && `#/${view}`))).signIn(user);
  const enrol = async (user: string, role: string) =>
    bank.rest(user, '/v1/enrolments', { code: await bank.invite(user, role), password: PASSWORD });

  test('offers payments and proposals to a payer, but not to an approver, and tells a disabled user so', async () => {
    const policies = [policy.parse({ name: 'suppliers', roles: ['payer'] })];
    writeFileSync(bank.pki.file('policies.json'), policiesDocument(policies, { selfServicePayees: true }));
    await expect.poll(async () => (await bank.rest('paula', '/v1/payees')).selfService).toBe(true);
    const anna = await visit('anna', 'payees');
    await anna.sees('confirmed payees');
    expect(await anna.sections()).toEqual(['Accounts', 'Approvals', 'History', 'Payees']);
    expect(await anna.page.getByRole('button', { name: /Propose|New address|Remove/ }).count()).toBe(0);
    await anna.audit('approver-payees');

    const paula = await visit('paula', 'payees');
    await paula.button('Propose a payee').waitFor();
    expect(await paula.sections()).toContain('Pay');
    await paula.press('Change your password');
    const { users } = await bank.rest('adele', '/v1/users');
    const { id } = users.find(({ subject }: { subject: string }) => subject === 'paula');
    const token = await bank.provider.token('adele');
    await post(bank.port, bank.pki, '', { path: `/v1/users/${id}/disable`, token });
    await paula.submit({
      'Current signing password': PASSWORD,
      'New signing password': PASSWORD,
      'Repeat the password': PASSWORD,
    });
    await paula.sees('This user is disabled');
    expect(await textOf(paula)).not.toContain('Check the password');
  });

  test('names the way out in each message that the only administrator meets without her password', async () => {
    const wayOut = 'signer init --force';
    const adele = await visit('adele', 'password');
    await adele.sees(wayOut);
    await adele.audit('password-sole-administrator');
    await requestInvitation(adele, { subject: 'adele' });
    await adele.sees('This is your own ID', wayOut);
    await adele.submit({ 'User ID': 'nina' });
    await adele.submit({ 'Signing password': 'a guess' });
    const prompt = adele.page.getByRole('dialog', { name: 'Confirm with your password' });
    await expect.poll(() => prompt.textContent()).toContain(wayOut);
    await adele.audit('wrong-password-sole-administrator');
  });

  test('warns of a takeover only until the colleague with signer:admin is invited', async () => {
    const stranger = await visit('boris', 'accounts');
    await stranger.sees('Somebody else has set up this signer', TAKEOVER);
    const code = await bank.invite('boris');
    const boris = await visit('boris');
    await boris.sees('adele became the first administrator', 'You are invited as a user');
    expect([await textOf(boris), await boris.page.getByRole('alert').count()]).toEqual([
      expect.not.stringContaining(TAKEOVER),
      0,
    ]);
    await boris.audit('setup-invited');
    await redeem(boris, code);
    await boris.sees('Network coin');
    expect(await textOf(boris)).not.toContain('first administrator');
    await open(boris, 'Setup');
    await boris.sees('adele became the first administrator', 'You are a user');
    await boris.audit('setup-user');
  });

  test('does not count an administrator without the permission, and demotes another with the last confirmation', async () => {
    for (const user of ['boris', 'nina']) await enrol(user, 'administrator');
    const nina = await visit('nina');
    await nina.sees("Your sign-in lacks the administrator's permission");
    await nina.audit('administrator-without-permission');
    const adele = await visit('adele', 'setup');
    await adele.sees('An administrator cannot confirm changes', '2 of 3 active', 'nina Lacks the permission');
    await adele.audit('setup-without-permission');

    await enrol('clara', 'administrator');
    await bank.rest('adele', '/v1/pin', {}, WITH_PASSWORD);
    const { id } = await bank.rest('adele', '/v1/quorum', { required: 2 }, WITH_PASSWORD);
    await bank.rest('boris', `/v1/changes/${id}/confirm`, {}, WITH_PASSWORD);
    await chooseAction(adele, 'clara', 'Invite again');
    await adele.page.getByLabel('Role', { exact: true }).selectOption('user');
    await adele.sees('with the last confirmation');
    await adele.audit('invite-demotes');
    await adele.press('Create invitation');
    const url = await followChange(adele);
    const clara = await visit('clara', url.split('#/')[1]);
    await clara.button('Confirm').waitFor();
    expect(await clara.button('Reject').count()).toBe(0);
    await confirmChange(await visit('boris'), url);
    await adele.sees('This user is no longer an administrator');
    await adele.audit('change-demoted');
    await open(adele, 'Users');
    await adele.sees('clara User Active', 'The quorum has no spare administrator');
    expect(
      await rowOf(adele, 'boris')
        .getByRole('button', { name: /Disable|Delete/ })
        .count(),
    ).toBe(0);
    await adele.audit('users-without-permission');
  });
});
