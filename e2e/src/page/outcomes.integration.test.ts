import { parseEther } from 'ethers';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { chooseAction, newPassword, open, rowOf } from './administration.ts';
import { addressOf, type Bank, PASSWORD, startBank } from './bank.ts';
import { closes, settles, text } from './outcome-steps.ts';
import { CHROMIUM, launchBrowser, Tab } from './tab.ts';

const ACME = 'Acme Supplies';
const MOVED = 'confirmed that the funds moved';
const PING = 'ping()';

describe.skipIf(CHROMIUM === undefined)('outcomes on the page', () => {
  const stack = new AsyncDisposableStack();
  let bank: Bank;
  let browser: Browser;
  beforeAll(async () => {
    bank = await startBank(stack);
    browser = stack.use(await launchBrowser());
    bank.declare({ name: 'calls', roles: ['payer'], selectors: [PING], callApproval: { roles: ['approver'] } });
  });
  afterAll(() => stack.disposeAsync());

  const visit = async (user: string, view: string) => (await Tab.open(browser, `${bank.url}#/${view}`)).signIn(user);
  const signed = (user: string, path: string, body: object = {}) =>
    bank.rest(user, path, body, { 'quorum-password': encodeURIComponent(PASSWORD) });

  /** Holds back the page's next request of a method and path, and returns the function that lets it go. */
  async function delay({ page }: Tab, method: string, path: string): Promise<() => void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    await page.route(`**${path}`, async (route) => {
      if (route.request().method() === method) await promise;
      await route.fallback();
    });
    onTestFinished(() => resolve());
    return resolve;
  }

  test('keeps a dialog and a form until their write has an outcome', async () => {
    await bank.invite('nina');
    const tab = await visit('adele', 'accounts');
    const { page } = tab;
    await chooseAction(tab, 'nina', 'Delete');
    const deletion = await delay(tab, 'DELETE', '/v1/users/*');
    await Promise.all([page.waitForRequest('**/v1/users/*'), tab.pressAndSign('Delete user')]);
    await page.getByRole('button', { name: 'Cancel' }).click({ force: true });
    for (const _ of [1, 2, 3]) await page.keyboard.press('Escape');
    await page.goBack();
    await page.getByRole('dialog').getByText('Please wait').waitFor();
    await tab.audit('user-delete-waits');
    deletion();
    await closes(tab);
    await rowOf(tab, 'nina').waitFor({ state: 'detached' });
    expect((await bank.rest('adele', '/v1/users')).users).not.toContainEqual(
      expect.objectContaining({ subject: 'nina' }),
    );

    await tab.press('Change your password');
    const change = await delay(tab, 'POST', '/v1/password');
    await Promise.all([
      page.waitForRequest('**/v1/password'),
      tab.submit({ 'Current signing password': 'not her password', ...newPassword('not her password') }),
    ]);
    await open(tab, 'Accounts');
    await page.goBack();
    change();
    await tab.sees('The password is wrong');
    await open(tab, 'Users');
    await rowOf(tab, 'paula').waitFor();
  });

  test('reports a refused file as unpaid, and says once that a repeated file is paid or waits', async () => {
    const received = await bank.watch(ACME);
    const tab = await visit('paula', 'file');
    const rows = [`${ACME};16;repeated/a`, `${ACME};32;repeated/b`];
    await tab.upload(...rows);
    await tab.button('Pay 2 rows').waitFor();
    await signed('adele', '/v1/accounts/default/freeze');
    await tab.pressAndSign('Pay 2 rows');
    await settles(tab, 'paid nothing', 'frozen');
    await tab.audit('file-refused');
    await tab.press('Back');
    await tab.button('Check file').waitFor();
    expect([await text(tab), await received()]).toEqual([expect.not.stringContaining('interrupted'), 0n]);

    await signed('adele', '/v1/accounts/default/unfreeze');
    await tab.press('Check file');
    await tab.press('Pay 2 rows');
    await tab.sees('Every row is paid');
    await tab.press('Back');
    await tab.upload(...rows, `${ACME};1;repeated/c`);
    await tab.sees('2 of 3 rows are already paid', 'Pay 1 row');
    await tab.press('Back');
    await tab.upload(...rows);
    await tab.sees('This file is already paid');
    expect(await tab.page.getByRole('main').getByRole('button').allInnerTexts()).toEqual(['Back']);
    await tab.audit('file-already-paid');
    await tab.press('View the first payment');
    await tab.sees(MOVED, 'repeated/a');

    const large = Array.from({ length: 30 }, (_, at) => `${ACME};${at + 500};waiting/${at}`);
    await open(tab, 'Pay a file');
    await tab.upload(...large);
    await tab.press('Request approval');
    await tab.sees('0 of 1 approved');
    const request = tab.page.url();
    for (const [view, file, notice] of [
      ['file-already-waits', large, 'This file already waits for approval'],
      ['file-partly-waits', large.slice(1), 'Already waiting for approval'],
    ] as const) {
      await open(tab, 'Pay a file');
      await tab.upload(...file);
      await tab.sees(notice);
      expect(await text(tab)).not.toMatch(/Request approval|error/);
      await tab.audit(view);
      await tab.press('View the request');
      await tab.sees('0 of 1 approved');
      expect(tab.page.url()).toBe(request);
    }
    expect(await received()).toBe(parseEther('48'));
  });

  test('shows an accountant the outcome of an approved call, and its transaction as a call', async () => {
    const to = addressOf('contract');
    await bank.chain.rpc('anvil_setCode', [to, '0x00']);
    const body = { to, signature: PING };
    await expect
      .poll(() => signed('paula', '/v1/calls', { ...body, dryRun: true }))
      .toMatchObject({ verdict: 'needs_approval' });
    const { id, call } = await signed('paula', '/v1/calls', body);
    const executed = await signed('anna', `/v1/approvals/${id}/approve`, { callHash: call.hash, wait: 0 });
    const tab = await visit('accountant', `approvals/${id}`);
    await settles(tab, 'Executed');
    await tab.page.goto(`${bank.url}#/payments/${executed.id}`);
    await tab.page.getByRole('heading', { level: 1, name: 'Contract call' }).waitFor();
    await tab.audit('call-transaction');
  });
});
