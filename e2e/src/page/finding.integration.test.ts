import { readFileSync } from 'node:fs';
import { parseEther, toQuantity } from 'ethers';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { addressOf, type Bank, PASSWORD, startBank } from './bank.ts';
import { CHROMIUM, launchBrowser, PHONE, Tab } from './tab.ts';

const timeZone = 'Asia/Kathmandu';

describe.skipIf(CHROMIUM === undefined)('finding things on a phone in another time zone', () => {
  const stack = new AsyncDisposableStack();
  let bank: Bank;
  let browser: Browser;
  beforeAll(async () => {
    bank = await startBank(stack);
    browser = stack.use(await launchBrowser());
  });
  afterAll(() => stack.disposeAsync());

  const visit = async (user: string, view: string) =>
    (await Tab.open(browser, `${bank.url}#/${view}`, PHONE, timeZone)).signIn(user);
  const follow = (tab: Tab, name: string) => tab.page.getByRole('link', { name, exact: true }).click();

  /** Checks the view after leaving it and going back. */
  async function keeps(tab: Tab, check: () => Promise<unknown>): Promise<void> {
    await check();
    await follow(tab, 'Accounts');
    await tab.sees('Network coin', 'default 0x');
    await tab.page.goBack();
    await check();
  }

  test("keeps each list's filter and page through Back and a reload", async () => {
    const payment = { receiver: 'Acme Supplies', token: bank.token, password: PASSWORD, wait: 0 };
    for (const [at, reference] of ['rent/1', 'rent/2', 'other'].entries())
      await bank.rest('paula', '/v1/transfers', { ...payment, amount: `${at + 1}`, reference });
    const tab = await visit('adele', 'accounts');
    const shows = (label: string, value: string) => () =>
      expect.poll(() => tab.page.getByLabel(label, { exact: true }).inputValue()).toBe(value);
    for (const [view, value] of Object.entries({ Changes: 'decided', Approvals: 'any' })) {
      await follow(tab, view);
      await tab.sees('There are no waiting');
      await tab.page.getByLabel('Show').selectOption(value);
      await keeps(tab, shows('Show', value));
    }
    await follow(tab, 'Approvals');
    await shows('Show', 'pending')();

    await follow(tab, 'Payees');
    await tab.page.getByLabel('Find a name or address').fill('Freight ');
    await keeps(tab, shows('Find a name or address', 'Freight '));
    expect(await tab.page.getByRole('row').count()).toBe(1);

    await tab.page.route('**/v1/transactions?*', (route) =>
      route.continue({ url: `${route.request().url()}&limit=1` }),
    );
    await follow(tab, 'History');
    await tab.submit({ 'Reference or payee': 'rent' });
    await tab.sees('rent/2');
    await tab.press('Older');
    await keeps(tab, () => tab.sees('rent/1', 'Newer'));
    await tab.page.reload();
    await tab.press('Sign in');
    await tab.sees('rent/1');
    await shows('Reference or payee', 'rent')();
    await tab.submit({ 'Reference or payee': 'ren' });
    await tab.sees('rent/2');
  });

  test("words a warning with the reader's time, without their issuer, and with the reason as it was typed", async () => {
    const terms = { receiver: 'Acme Supplies', token: bank.token, amount: '20000', amountUnits: 'token' };
    const request = () => bank.rest('paula', '/v1/transfers', { ...terms, reference: 'big', password: PASSWORD });
    const { id } = await request();
    const { requestedAt } = await bank.rest('anna', `/v1/approvals/${id}/reject`, { reason: 'Not "ours"' });
    const tab = await visit('anna', `approvals/${(await request()).id}`);
    const time = new Date(requestedAt).toLocaleString('en-GB', { timeZone, dateStyle: 'medium', timeStyle: 'short' });
    await tab.sees('User anna rejected', `on ${time} and`, '“Not "ours"”');
  });

  test('leads from the notice to an unrecorded debit on a later page, which Back and a reload keep', async () => {
    const [account, payer] = [(await bank.rest('adele', '/v1/accounts')).accounts[0].address, addressOf('customer')];
    const send = (from: string, to: string, coins: string) =>
      bank.chain.rpc('eth_sendTransaction', [{ from, to, value: toQuantity(parseEther(coins)), gasPrice: '0x0' }]);
    const statement = () => bank.rest('adele', '/v1/statement');
    await bank.chain.rpc('anvil_setBalance', [payer, toQuantity(parseEther('200'))]);
    for (const address of [account, payer]) await bank.chain.rpc('anvil_impersonateAccount', [address]);
    for (let count = 0; count < 101; count++) await send(payer, account, '1');
    await expect.poll(async () => (await statement()).entries.length).toBe(101);
    await send(account, payer, '7');
    await expect.poll(statement).toMatchObject({ unrecorded: 1 });

    const tab = await visit('adele', 'statement');
    await tab.page.getByLabel('Token', { exact: true }).selectOption('native');
    await tab.page.getByLabel('First day').fill('2026-01-01');
    await tab.press('Show statement');
    await tab.sees('no record of 1 debit');
    await tab.audit('statement-pages');
    await tab.page.getByRole('button', { name: /^Show 7.00 coins/ }).click();
    await tab.page.locator('tr:focus').getByText('−7.00 coins').waitFor();
    await keeps(tab, () => tab.sees('−7.00 coins'));
    await tab.page.reload();
    await tab.press('Sign in');
    await tab.sees('−7.00 coins');
    expect(await tab.page.getByLabel('Token', { exact: true }).inputValue()).toBe('native');

    await tab.page.getByRole('button', { name: 'Acknowledge' }).click();
    await tab.submit({ Reason: 'The "test" of the HSM' });
    await tab.submit({ 'Signing password': PASSWORD });
    const { at } = await expect
      .poll(statement)
      .toMatchObject({ unrecorded: 0 })
      .then(async () => (await statement()).entries.at(-1).acknowledgement);
    await tab.sees(`${new Date(at).toLocaleTimeString('en-GB', { timeZone, timeStyle: 'short' })}: The "test"`);
    await tab.audit('statement-second-page');
    const [download] = await Promise.all([tab.page.waitForEvent('download'), tab.press('Download CSV')]);
    const csv = readFileSync(await download.path(), 'utf8');
    expect(csv.match(/^entry,[\d:T-]+\+05:45,/gm)).toHaveLength(102);
    expect(csv).not.toMatch(/\dZ/);
  });
});
