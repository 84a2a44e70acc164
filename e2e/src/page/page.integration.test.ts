import { readFileSync, writeFileSync } from 'node:fs';
import { deployToken } from '@quorum-operator/cli/test/payments/treasury.ts';
import { ProxyProcess } from '@quorum-operator/cli/test/proxy/clients.ts';
import { PAYEES_FILE } from '@quorum-operator/common/policies/document.ts';
import { transferData } from '@quorum-operator/signer-sidecar/adapters/geth/erc20.ts';
import { accountFrozen } from '@quorum-operator/signer-sidecar/base/errors.ts';
import { Signatures } from '@quorum-operator/signer-sidecar/features/signing/signatures.ts';
import { SendWindows } from '@quorum-operator/signer-sidecar/features/transactions/send-window.ts';
import { marketTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/market.ts';
import { parseEther, toQuantity } from 'ethers';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { addressOf, type Bank, PASSWORD, startBank } from './bank.ts';
import { CHROMIUM, launchBrowser, PHONE, Tab } from './tab.ts';

const ACME = 'Acme Supplies';
const APPROVE = 'approve(address,uint256)';
const MOVED = 'confirmed that the funds moved';

describe.skipIf(CHROMIUM === undefined)('the page in Chromium', () => {
  const stack = new AsyncDisposableStack();
  let bank: Bank;
  let browser: Browser;
  beforeAll(async () => {
    bank = await startBank(stack);
    browser = stack.use(await launchBrowser());
  });
  afterAll(() => stack.disposeAsync());

  const visit = async (user: string, view = '') => (await Tab.open(browser, `${bank.url}#/${view}`)).signIn(user);
  const transfer = (amount: string, reference: string, receiver = ACME) =>
    bank.rest('paula', '/v1/transfers', {
      amount,
      reference,
      receiver,
      token: bank.token,
      amountUnits: 'token',
      password: PASSWORD,
    });

  /** Swaps the token of the next transfer for an expired one, because the gateway's clock tolerance is too long to wait. */
  async function expireToken({ page }: Tab): Promise<void> {
    const authorization = `Bearer ${await bank.provider.token('paula', '-1h')}`;
    await page.route(
      '**/v1/transfers',
      (route) => route.continue({ headers: { ...route.request().headers(), authorization } }),
      { times: 1 },
    );
  }

  test('pays once above the threshold, approved from a link on a phone, although both responses are lost', async () => {
    const received = await bank.watch(ACME);
    const markup = '<img src=x onerror=alert(1)><b>4711</b>';
    const payer = await visit('paula', 'pay');
    await payer.submit({ Payee: ACME, Amount: '48,250.00', Reference: markup });
    await payer.sees('Needs 1 approval', '48,250.00 EURT', addressOf(ACME), markup);
    await payer.loseResponse('/v1/transfers');
    await payer.pressAndSign('Request approval');
    await payer.press('Check and finish');
    await payer.sees('0 of 1 approved', 'Withdraw');
    expect(await payer.button('Approve and pay').count()).toBe(0);

    const approver = await Tab.open(browser, payer.page.url(), PHONE);
    await approver.sees('review this request');
    await approver.audit('sign-in');
    await approver.signIn('anna');
    await approver.sees('Requested by paula', `${ACME} ${addressOf(ACME)}`, bank.token, markup);
    expect(approver.page.url()).toBe(payer.page.url());
    expect(await approver.page.locator('main img, main b').count()).toBe(0);
    expect(await received()).toBe(0n);
    await approver.loseResponse('/approve');
    await approver.pressAndSign('Approve and pay');
    await approver.sees(MOVED, 'Approved by anna');
    await approver.audit('approval-paid');
    expect(await received()).toBe(parseEther('48250'));
  });

  test('resumes a payment after a lost response and a reload, with the confirmed terms and no stored secret', async () => {
    const received = await bank.watch(ACME);
    const tab = await visit('paula', 'pay');
    await tab.sees('Balance: 2,');
    await tab.audit('pay');
    await tab.submit({ Payee: 'acme supplies', Amount: '12.500', Reference: 'acme/4712' });
    await tab.sees('can be 12.50 or 12500');
    await tab.submit({ Amount: '1.250,50' });
    await tab.sees('Ready to pay');
    await tab.audit('pay-review');
    await tab.page.goBack();
    await tab.sees('New payment');
    await tab.press('Review payment');
    await tab.loseResponse('/v1/transfers');
    await tab.press('Pay 1,250.50 EURT');
    await tab.submit({ 'Signing password': 'not the password' });
    await tab.sees('The password is wrong');
    await tab.audit('password');
    const [first] = await Promise.all([
      tab.page.waitForRequest('**/v1/transfers'),
      tab.submit({ 'Signing password': PASSWORD }),
    ]);
    expect(first.postDataJSON()).toMatchObject({ receiver: addressOf(ACME), amount: '1250500000000000000000' });
    await tab.sees('Outcome unknown');
    await tab.audit('pay-unknown');
    const stored = await tab.page.evaluate('JSON.stringify([sessionStorage, localStorage])');
    const { authorization, 'quorum-session': session } = first.headers();
    for (const secret of [PASSWORD, session!, authorization!.slice(-40)]) expect(stored).not.toContain(secret);
    expect(await tab.page.context().cookies(bank.url)).toEqual([]);

    await tab.page.reload();
    await tab.press('Sign in');
    await tab.pressAndSign('Check and finish');
    await tab.sees(MOVED);
    await tab.audit('payment');
    await tab.press('Pay');
    await tab.submit({ Payee: ACME, Amount: '1250.50', Reference: 'acme/4712' });
    await tab.sees('not allowed', 'reference already belongs');
    await tab.audit('pay-refused');
    expect(await received()).toBe(parseEther('1250.50'));
  });

  test('keeps a form while the token expires, continues only as the same user, and sends a double click once', async () => {
    const received = await bank.watch('undeclared');
    const tab = await visit('paula', 'pay');
    await expireToken(tab);
    await tab.submit({ Payee: addressOf('undeclared'), Amount: '75', Reference: 'courier/88' });
    await tab.sees('Your sign-in has expired');
    await tab.audit('expired');
    const signInAgain = async (User: string) => {
      await tab.page.context().clearCookies();
      const [second] = await Promise.all([tab.page.context().waitForEvent('page'), tab.press('Sign in again')]);
      await new Tab(second).submit({ User });
    };
    await signInAgain('anna');
    await tab.sees('You signed in as another user');
    await signInAgain('paula');
    await tab.sees('courier/88', 'Warning');
    await tab.audit('pay-warning');
    let requests = 0;
    tab.page.on('request', (request) => (requests += Number(request.url().endsWith('/v1/transfers'))));
    await tab.page.evaluate("for (const click of [1, 2]) document.querySelector('.primary[type=button]').click()");
    await tab.submit({ 'Signing password': PASSWORD });
    await tab.sees(MOVED);
    expect([requests, await received()]).toEqual([1, parseEther('75')]);
  });

  test('renews an expired token with the refresh token, keeps 23 digits, and withdraws a request', async () => {
    bank.provider.settings.refreshTokens = true;
    const tab = await visit('paula', 'pay').finally(() => (bank.provider.settings.refreshTokens = false));
    await expireToken(tab);
    await tab.submit({ Payee: ACME, Amount: '20000.000000000000000001', Reference: 'acme/4713' });
    await tab.pressAndSign('Request approval');
    await tab.press('Withdraw');
    await tab.press('Withdraw request');
    await tab.sees('Withdrawn by paula', '20,000.000000000000000001 EURT Exactly 20000000000000000000001 of');
    await tab.audit('approval-withdrawn');
  });

  test("lists a file's errors by line, and pays the corrected file after one approval", async () => {
    const received = await Promise.all([ACME, 'Example Freight'].map(bank.watch));
    const payer = await visit('paula', 'file');
    await payer.upload(`${ACME};8400,00;acme/4720`, 'Nobody\u202e;12,50;x/1', `${ACME};2.144E+22;acme/4721`);
    await payer.sees('2 errors', '3 recipient', '4 amount');
    expect(await payer.page.textContent('main')).not.toContain('\u202e');
    await payer.audit('file-errors');
    await payer.upload(`${ACME};8400,00;acme/4720`, 'Example Freight;6120,75;freight/0042');
    await payer.sees('14,520.75 EURT', 'Needs 1 approval');
    await payer.audit('file-review');
    await payer.pressAndSign('Request approval');
    await payer.sees('0 of 1 approved');
    const approver = await visit('anna', 'approvals');
    await approver.press('invoices.csv');
    await approver.sees(`freight/0042 Example Freight ${addressOf('Example Freight')} 6,120.75 EURT`);
    await approver.audit('file-approval');
    await approver.pressAndSign('Approve and pay');
    await approver.sees('Every row is paid');
    expect(await Promise.all(received.map((read) => read()))).toEqual(['8400', '6120.75'].map(parseEther));
  });

  test("asks about a payment's doubt before it signs, and shows the acceptance to the approver", async () => {
    const payer = await visit('paula', 'pay');
    await payer.submit({ Payee: bank.token, Amount: '19000', Reference: 'burn/1' });
    await payer.sees('This may be a mistake', 'usually lost');
    await payer.audit('pay-doubt');
    await payer.press('Accept and continue');
    await payer.press('Cancel');
    expect(await payer.button('Request approval').count()).toBe(0);
    await payer.press('Review payment');
    await payer.acceptDoubt();
    await payer.pressAndSign('Request approval');
    await payer.sees('0 of 1 approved');
    const approver = await (await Tab.open(browser, payer.page.url())).signIn('anna');
    await approver.sees('accepted as intended', 'usually lost');
    await approver.audit('approval-accepted-doubt');
    await approver.press('Reject');
    await approver.press('Reject request');
    await approver.sees('Rejected by anna');
  });

  test("asks about a file's doubt, and asks its approver only about one that arose later", async () => {
    const received = await bank.watch(ACME);
    const payer = await visit('paula', 'file');
    await payer.upload(`${ACME};11000;acme/0077`, `${ACME};2;acme/78`, `${bank.token};1;burn/2`);
    await payer.sees('This may be a mistake', 'Line 4:');
    await payer.audit('file-doubt');
    await payer.acceptDoubt();
    await payer.pressAndSign('Request approval');
    await payer.sees('0 of 1 approved');
    const twin = { receiver: ACME, token: bank.token, amountUnits: 'token', amount: '2', reference: 'acme/078' };
    await bank.rest('paula', '/v1/transfers', { ...twin, accept: ['similar_reference'], password: PASSWORD, wait: 30 });
    const approver = await (await Tab.open(browser, payer.page.url())).signIn('anna');
    await approver.sees('accepted as intended');
    await approver.pressAndSign('Approve and pay');
    await approver.sees('This may be a mistake', 'Line 3:');
    await approver.audit('approval-doubt');
    expect(await received()).toBe(parseEther('2'));
    await approver.acceptDoubt();
    await approver.sees('Every row is paid');
    expect(await received()).toBe(parseEther('11004'));
  });

  test('takes a decimal mark, and shows what a stopped file has paid before and after its rejection', async () => {
    const received = await bank.watch(ACME);
    const rows = Array.from({ length: 3 }, (_, at) => `${ACME};${at === 0 ? '12.500' : '1'};run/${at}`);
    const payer = await visit('paula', 'file');
    await payer.upload(...rows);
    await payer.sees('can be 12.50 or 12500');
    await payer.page.getByLabel('Decimal mark').selectOption('comma');
    await payer.press('Check file');
    await payer.sees('12,502.00 EURT');
    await payer.pressAndSign('Request approval');
    await payer.sees('0 of 1 approved');
    const approver = await (await Tab.open(browser, payer.page.url(), PHONE)).signIn('anna');
    await approver.sees('Approve and pay');
    // A stand-in for a freeze, which could not be timed between the first row and the second.
    const { allocated } = Signatures.prototype;
    const signing = vi.spyOn(Signatures.prototype, 'allocated').mockImplementationOnce(allocated);
    signing.mockRejectedValue(accountFrozen('default', 'today'));
    onTestFinished(() => signing.mockRestore());
    await approver.pressAndSign('Approve and pay');
    await approver.sees('Partly paid', '12,500.00 EURT paid in 1 of 3 rows', 'Approve and pay the rest');
    await approver.audit('file-partly-paid');
    await approver.press('Reject');
    await approver.sees('This stops only the other rows 12,500.00 EURT paid');
    await approver.press('Reject request');
    await approver.sees('Rejected by anna');
    await approver.press('Approvals');
    await approver.page.getByLabel('Show').selectOption('any');
    await approver.sees('12,502.00 EURT Partly paid, rest rejected 12,500.00 EURT paid');
    await approver.audit('approvals-partly-paid');
    expect(await received()).toBe(parseEther('12500'));
  });

  test('pays each row of a file once, through a lost response and several requests', async () => {
    const received = await bank.watch('Example Energy');
    const tab = await visit('paula', 'file');
    await tab.upload('Example Energy;310,40;energy/01', 'Example Energy;289,60;energy/02');
    await tab.sees('600.00 EURT');
    await bank.chain.rpc('evm_setIntervalMining', [0]);
    const resume = async () => void (await bank.chain.rpc('evm_setIntervalMining', [1]));
    onTestFinished(resume);
    await tab.page.route('**/v1/payment-files', (route) =>
      route.fallback({ postData: { ...route.request().postDataJSON(), wait: 1 } }),
    );
    await tab.loseResponse('/v1/payment-files');
    await tab.pressAndSign('Pay 2 rows');
    await tab.sees('Outcome unknown');
    await tab.press('Check and finish');
    await tab.sees('2 of 2 rows signed');
    for (const _ of [1, 2]) await tab.page.goBack();
    await tab.audit('file-progress');
    await tab.sees('Stop after the current rows');
    await resume();
    await tab.sees('Every row is paid');
    await tab.audit('file-paid');
    expect(await received()).toBe(parseEther('600'));
  });

  test('rejects a request with a reason, and says when it is offline or has nothing to show', async () => {
    const { id } = await transfer('48250', 'acme/invoice-4711');
    const tab = await visit('anna', 'approvals');
    await tab.sees('acme/invoice-4711');
    await tab.audit('approvals');
    await tab.press('acme/invoice-4711');
    await tab.sees('Approve and pay');
    await tab.audit('approval');
    await tab.press('Reject');
    await tab.submit({ 'Reason (optional)': '<i>Wrong</i> \u202eamount' });
    await tab.sees('Rejected by anna', '<i>Wrong</i> \\u202eamount');
    expect(await bank.rest('anna', `/v1/approvals/${id}`)).toMatchObject({ state: 'rejected' });
    await tab.page.context().setOffline(true);
    await tab.press('Approvals');
    await tab.sees('You are offline', 'Could not load');
    await tab.audit('offline');
    await tab.page.context().setOffline(false);
    await tab.sees('There are no waiting requests');
  });

  test('reports a refused sign-in, and offers payments once the invitation is redeemed', async () => {
    const tab = await Tab.open(browser, bank.url);
    await tab.press('Sign in');
    await tab.submit({ User: 'unknown' });
    await tab.sees('refused the sign-in: access_denied');
    await tab.signIn('nina');
    expect(await tab.sections()).toEqual(['Accounts', 'History']);
    await tab.press('redeem your invitation');
    await tab.sees('Invitation code', 'this user ID: nina');
    await tab.audit('invitation');
    await tab.submit({
      'Invitation code': await bank.invite('nina'),
      'New signing password': PASSWORD,
      'Repeat the password': PASSWORD,
    });
    await tab.sees('Pay a file', 'Limit per payment 100,000.00 EURT', 'of 500,000.00 EURT');
    expect(await tab.button('Freeze').count()).toBe(0);
    await tab.audit('accounts');
  });

  test('lets an administrator freeze and unfreeze', async () => {
    const frozen = async () => (await bank.rest('adele', '/v1/accounts')).accounts[0].frozen;
    const tab = await visit('adele');
    await tab.press('Freeze');
    await tab.submit({ 'Reason (optional)': 'Lost laptop' });
    await tab.sees('This account is frozen');
    await tab.audit('frozen');
    expect(await frozen()).toMatchObject({ reason: 'Lost laptop' });
    await tab.press('Unfreeze');
    await tab.pressAndSign('Unfreeze account');
    await tab.button('Freeze').waitFor();
    expect(await frozen()).toBeUndefined();
  });

  test('shows what a freeze holds, and lets an administrator cancel it', async () => {
    const received = await bank.watch(ACME);
    const session = { 'quorum-session': (await bank.rest('paula', '/v1/sessions', { password: PASSWORD })).secret };
    // A closed send window stands in for a backlog.
    const limitFor = vi.spyOn(SendWindows.prototype, 'limitFor').mockResolvedValue(0);
    const read = vi.spyOn(SendWindows.prototype, 'read').mockRejectedValue(new Error('stalled'));
    onTestFinished(() => void [limitFor, read].map((spy) => spy.mockRestore()));
    const payment = { receiver: ACME, token: bank.token, amountUnits: 'token', wait: 0 };
    const pay = (amount: string) =>
      bank.rest('paula', '/v1/transfers', { ...payment, amount, reference: `held/${amount}` }, session);
    const { id } = await pay('1200');
    await pay('34.5');
    const tab = await visit('adele');
    await tab.press('Freeze');
    await tab.press('Freeze account');
    await tab.sees('Held: 2 transactions (1,234.50 EURT)');
    await tab.audit('held');
    await tab.press('Cancel held transactions');
    await tab.audit('cancel-held');
    await tab.pressAndSign('Cancel them');
    await tab.sees('Cancelled: 2 transactions (1,234.50 EURT)');
    await tab.audit('cancelled');
    await tab.press('Unfreeze');
    await tab.press('Unfreeze account');
    await tab.button('Freeze').waitFor();
    await tab.page.goto(`${bank.url}#/payments/${id}`);
    await tab.sees('cancelled before it was sent');
    expect(await received()).toBe(0n);
  });

  test('signs out of every tab, ends the sessions of this browser only, and leaves the provider', async () => {
    const sessions = async () => (await bank.rest('paula', '/v1/sessions')).sessions;
    await bank.rest('paula', '/v1/sessions', { password: PASSWORD });
    const before = await sessions();
    const first = await visit('paula');
    const [closed, open] = [await first.another(`${bank.url}#/pay`), await first.another(`${bank.url}#/pay`)];
    for (const [at, tab] of [closed, open].entries()) {
      await tab.press('Sign in');
      await tab.submit({ Payee: ACME, Amount: `${at + 1}`, Reference: `tabs/${at}` });
      await tab.pressAndSign(`Pay ${at + 1}.00 EURT`);
      await tab.sees(MOVED);
    }
    await closed.page.close();
    await first.press('Sign out');
    await open.sees('You are signed out', 'may still be signed in');
    await open.audit('signed-out-unconfirmed');
    await first.press('Yes');
    await first.sees('You are signed out');
    expect(await sessions()).toEqual(before);
    await expect.poll(() => open.page.getByRole('alert').count()).toBe(0);
    await (await first.another(bank.url)).signIn('anna');
  });

  test('says so if neither the gateway nor the provider ends its session, and asks the next user who they are', async () => {
    const tab = await Tab.open(browser, `${bank.url}#/pay`);
    await tab.page.context().route('**/openid-configuration', async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, json: { ...(await response.json()), end_session_endpoint: undefined } });
    });
    await tab.signIn('paula');
    await tab.submit({ Payee: ACME, Amount: '3', Reference: 'offline/1' });
    await tab.pressAndSign('Pay 3.00 EURT');
    await tab.sees(MOVED);
    await tab.page.route('**/v1/sessions/*', (route) => route.abort());
    await tab.press('Sign out');
    await tab.sees('may still be open', 'This page cannot sign it out');
    await tab.audit('signed-out-partly');
    const next = await tab.another(bank.url);
    await next.press('Sign in');
    await next.page.getByLabel('User').waitFor();
  });

  test("signs out at the provider's own URL if one is set", async () => {
    const tab = await Tab.open(browser, bank.url);
    const logoutUrl = `${bank.provider.issuer}/jwks?logout_uri=page`;
    await tab.page.route('**/settings.json', async (route) => {
      const { signIn } = await (await route.fetch()).json();
      await route.fulfill({ json: { signIn: { ...signIn, logoutUrl } } });
    });
    await tab.signIn('anna');
    const [request] = await Promise.all([tab.page.waitForRequest(/logout_uri/), tab.press('Sign out')]);
    expect(request.url()).toBe(logoutUrl);
  });

  test('shows a phone the warned row, the totals per payee, any row and the buttons of a large file', async () => {
    const payee = (at: number) => (at === 1_500 ? addressOf('unknown') : at % 2 ? ACME : 'Example Freight');
    const payer = await visit('paula', 'file');
    await payer.upload(...Array.from({ length: 1_600 }, (_, at) => `${payee(at)};10,25;large/${at}`));
    await payer.pressAndSign('Request approval');
    await payer.sees('0 of 1 approved');
    const tab = await (await Tab.open(browser, payer.page.url(), PHONE)).signIn('anna');
    await tab.sees(
      'File invoices.csv',
      `Rows with warnings 1502 large/1500 ${addressOf('unknown')}`,
      '800 8,200.00 EURT',
      'Approvals 1 History',
    );
    expect(await payer.sections()).toContain('Approvals');
    const { y, height } = (await tab.button('Approve and pay').boundingBox())!;
    expect(y + height).toBeLessThan(PHONE.height);
    await tab.page.getByLabel('Page of the rows').selectOption({ index: 79 });
    await tab.sees('1601 large/1599');
    await tab.submit({ 'Find a line, payee or reference': 'LARGE/777' });
    await tab.sees('779 large/777');
    await tab.audit('file-large');
    await tab.press('Reject');
    await tab.press('Reject request');
    await tab.sees('Approvals History');
  });

  test('fills in the parties that a policy fixes, and names a wrong field by its label', async () => {
    const [address, party] = [addressOf('private token'), `${'A'.repeat(43)}=`];
    bank.declare({
      name: 'private',
      roles: ['payer'],
      privateTransactions: true,
      tokens: [{ address, privateFor: [party], privateFrom: party }],
    });
    onTestFinished(() => bank.declare());
    await expect.poll(async () => (await bank.rest('accountant', '/v1/assets')).tokens).toHaveLength(2);
    const tab = await visit('paula', 'pay');
    const choose = (token: string) => tab.page.getByLabel('Token', { exact: true }).selectOption(token);
    await choose(address);
    const [request] = await Promise.all([
      tab.page.waitForRequest('**/v1/transfers'),
      tab.submit({ Payee: ACME, Amount: '1', Reference: 'private/1' }),
    ]);
    expect(request.postDataJSON()).toMatchObject({ privateFor: [party], privateFrom: party });
    await tab.page.getByRole('alert').waitFor();
    await tab.audit('pay-private');
    await choose('');
    await tab.submit({ 'Token address': address, 'Private for': 'Bravo' });
    await tab.sees('Each private party must be');
    await choose('native');
    await tab.page.getByRole('checkbox').check();
    await tab.press('Review payment');
    await tab.sees('Sending the reference needs a token', 'Balance: 0.00 coins');
    await tab.audit('pay-error');
  });

  test('shows an accountant the payments and the statement, and downloads it', async () => {
    await transfer('19.90', 'acme/4730');
    await expect
      .poll(() => bank.rest('accountant', `/v1/statement?token=${bank.token}`))
      .toMatchObject({
        reconciled: true,
        entries: expect.arrayContaining([expect.objectContaining({ reference: 'acme/4730' })]),
      });
    const tab = await visit('accountant', 'payments');
    expect(await tab.sections()).toEqual(['Approvals', 'History', 'Payees', 'Statement']);
    await tab.sees('19.90 EURT Paid');
    await tab.audit('payments');
    await tab.submit({ 'Reference or payee': addressOf('never paid') });
    await tab.sees('no matching payments');
    await tab.submit({ 'Reference or payee': 'acme SUPP' });
    await tab.sees('19.90 EURT Paid');
    await tab.page.getByLabel('Last day').fill('2020-01-01');
    await tab.press('Search');
    await tab.sees('no matching payments');
    await tab.press('Statement');
    await tab.page.getByLabel('Last day (optional)').fill('2999-11-30');
    await tab.press('Show statement');
    await tab.sees(
      'Reconciled up to',
      'not including, 1 Dec 2999, 00:00:00 (UTC)',
      `${ACME} ${addressOf(ACME)} acme/4730 −19.90 EURT`,
    );
    await tab.audit('statement');
    const [download] = await Promise.all([tab.page.waitForEvent('download'), tab.press('Download CSV')]);
    expect(readFileSync(await download.path(), 'utf8')).toMatch(
      /^\ufeffrow,.*acme\/4730,19900000000000000000,.*\nresult,.*,2999-12-01T00:00:00Z,UTC,/s,
    );
    expect(download.suggestedFilename()).toMatch(/-01-to-2999-11-30.csv$/);
  });

  test('approves through kubectl quorum proxy without a sign-in, and offers no link with its secret', async () => {
    const { pki } = bank;
    const received = await bank.watch(ACME);
    const { id } = await transfer('11000', 'acme/4740');
    writeFileSync(pki.file('jwt'), await bank.provider.token('anna'));
    writeFileSync(pki.file('password'), PASSWORD);
    const proxy = new ProxyProcess([
      ...['--url', new URL(bank.url).origin, '--ca-file', pki.tls.organizationCaFile, '--port', '0'],
      ...['--token-file', pki.file('jwt'), '--password-file', pki.file('password')],
    ]);
    onTestFinished(async () => void (await proxy.stop('SIGKILL')));
    const tab = await Tab.open(browser, `${await proxy.url}/page#/approvals/${id}`);
    await tab.sees('acme/4740');
    expect(await tab.page.getByRole('button').allInnerTexts()).toEqual(['Approve and pay', 'Reject']);
    await tab.press('Approve and pay');
    await tab.sees(MOVED);
    expect(await received()).toBe(parseEther('11000'));
  });

  test("shows an approver of the coin that the payee's address has changed", async () => {
    // Later tests pay Acme, whose address must stay free of doubts.
    const name = 'Example Energy';
    const { account } = await transfer('1', 'energy/4750', name);
    const address = addressOf('changed');
    await bank.chain.rpc('anvil_setBalance', [account, toQuantity(parseEther('9'))]);
    writeFileSync(bank.pki.file(PAYEES_FILE), JSON.stringify([{ name, address }]));
    bank.declare({ name: 'coin', roles: ['payer'], selectors: ['0x'], valueApproval: { roles: ['approver'] } });
    const body = {
      receiver: name,
      amount: '2',
      amountUnits: 'token',
      reference: 'energy/4751',
      accept: ['payee_changed'],
      password: PASSWORD,
    };
    await expect
      .poll(() => bank.rest('paula', '/v1/transfers', { ...body, dryRun: true }))
      .toMatchObject({ verdict: 'needs_approval', receiver: address });
    await bank.rest('paula', '/v1/transfers', body);
    const tab = await visit('anna', 'approvals');
    await tab.sees("A payee's address has changed");
    await tab.press('energy/4751');
    await tab.sees('2.00 coins', 'Network coin', `from ${addressOf(name)}`, `to ${address}`);
    await tab.audit('approval-changed-payee');
    await tab.pressAndSign('Approve and pay');
    await tab.sees(MOVED);
    expect(await bank.chain.rpc('eth_getBalance', [address, 'latest'])).toBe(toQuantity(parseEther('2')));
  });

  test('shows an approver the decoded call and its warning, and signs it from a phone', async () => {
    const { chain } = bank;
    writeFileSync(bank.pki.file(PAYEES_FILE), JSON.stringify([{ name: ACME, address: addressOf(ACME) }]));
    const token = await deployToken(chain, '', marketTokenCreation(), 1);
    bank.declare({ name: 'contracts', roles: ['payer'], selectors: [APPROVE], callApproval: { roles: ['approver'] } });
    onTestFinished(() => bank.declare());
    const body = { to: token, signature: APPROVE, arguments: [ACME, '900000e2'] };
    await expect
      .poll(async () => (await bank.rest('paula', '/v1/calls', { ...body, dryRun: true })).verdict)
      .toBe('needs_approval');
    const { account } = await bank.rest('paula', '/v1/calls', body, {
      'quorum-password': encodeURIComponent(PASSWORD),
    });
    const data = `0xdd62ed3e${[account, addressOf(ACME)].map((each) => each.slice(2).padStart(64, '0')).join('')}`;
    const allowance = async () => BigInt((await chain.rpc('eth_call', [{ to: token, data }, 'latest'])) as string);

    const approver = await (await Tab.open(browser, `${bank.url}#/approvals`, PHONE)).signIn('anna');
    await approver.sees('Call of approve', 'Lets a spender take funds');
    await approver.audit('approvals-with-call');
    await approver.press('Call of approve');
    await approver.sees(token, APPROVE, addressOf(ACME), '900,000.00 tokens', 'nor a freeze');
    await approver.audit('call');
    expect(await allowance()).toBe(0n);
    await approver.pressAndSign('Approve and sign');
    await approver.sees('Executed');
    await approver.audit('call-executed');
    expect(await allowance()).toBe(90_000_000n);
  });

  test("shows a batch's total in the list, above its warnings, and with its transaction", async () => {
    const [token, stranger] = [addressOf('batching token'), addressOf('stranger')];
    // The contract answers every call with 6, and so has 6 decimals.
    await bank.chain.rpc('anvil_setCode', [token, '0x600660005260206000f3']);
    const signature = 'multicall(bytes[])';
    bank.declare({
      name: 'contracts',
      roles: ['payer'],
      selectors: [signature],
      callApproval: { roles: ['approver'] },
    });
    onTestFinished(() => bank.declare());
    const calls = [10n ** 12n, 5n * 10n ** 11n].map((amount) => transferData(stranger, amount));
    const body = { to: token, signature, arguments: [calls] };
    await expect
      .poll(async () => (await bank.rest('paula', '/v1/calls', { ...body, dryRun: true })).verdict)
      .toBe('needs_approval');
    const { id } = await bank.rest('paula', '/v1/calls', body, { 'quorum-password': encodeURIComponent(PASSWORD) });

    const total = 'Transfer 1,500,000.00 tokens';
    const approver = await visit('anna', 'approvals');
    await approver.sees(total, 'The recipient is not a payee');
    await approver.audit('approvals-with-batch');
    await approver.press('Call of multicall');
    await approver.sees(total, `to ${stranger}`, 'no token rule checks');
    await approver.audit('batch');
    await approver.pressAndSign('Approve and sign');
    await approver.sees('Executed');
    const { transactionId } = await bank.rest('anna', `/v1/approvals/${id}`);
    await approver.page.goto(`${bank.url}#/payments/${transactionId}`);
    await approver.sees('Transaction', 'Made by', 'Executed', total);
    expect(await approver.page.locator('main').textContent()).not.toMatch(/Paid|not recorded|Network coin/);
    await approver.audit('batch-transaction');
  });

  test('shows a change in token units, which applies after the second administrator, as an unfreeze does', async () => {
    writeFileSync(bank.pki.file(PAYEES_FILE), JSON.stringify([{ name: ACME, address: addressOf(ACME) }]));
    const administer = (user: string, path: string, body: object) =>
      bank.rest(user, path, body, { 'quorum-password': encodeURIComponent(PASSWORD) });
    await bank.rest('boris', '/v1/enrolments', {
      code: await bank.invite('boris', 'administrator'),
      password: PASSWORD,
    });
    await administer('adele', '/v1/pin', {});
    for (const user of ['adele', 'boris']) await administer(user, '/v1/quorum', { required: 2 });
    const received = await bank.watch(ACME);
    bank.declare({
      name: 'large',
      roles: ['payer'],
      tokens: [{ address: bank.token, maxPerDay: String(parseEther('50000')) }],
    });
    const first = await visit('adele', 'changes');
    await first.sees('Rules, payees or sign-in');
    await first.audit('changes');
    await first.press('Rules, payees or sign-in');
    await first.pressAndSign('Confirm');
    await first.sees('1 more administrator');
    expect((await transfer('20000', 'acme/4760')).state).toBe('awaiting_approval');
    const second = await (await Tab.open(browser, first.page.url(), PHONE)).signIn('boris');
    await second.sees('50,000.00 EURT');
    await second.audit('change');
    await second.pressAndSign('Confirm');
    await second.sees('was applied');
    await transfer('21000', 'acme/4761');
    await expect.poll(received).toBe(parseEther('21000'));

    await bank.rest('adele', '/v1/accounts/default/freeze', {});
    for (const name of ['Accounts', 'Unfreeze', 'Unfreeze account']) await first.press(name);
    await first.sees('Not in effect yet');
    for (const name of ['Accounts', 'Review it', 'Unfreeze an account', 'Reject', 'Reject change'])
      await second.press(name);
    await second.sees('was rejected');
    expect((await bank.rest('adele', '/v1/accounts')).accounts[0].frozen).toBeDefined();

    const moved = addressOf('moved');
    const added = Array.from({ length: 500 }, (_, n) => ({ name: `Supplier ${n}`, address: addressOf(`new ${n}`) }));
    writeFileSync(bank.pki.file(PAYEES_FILE), JSON.stringify([...added, { name: ACME, address: moved }]));
    bank.declare({ name: 'ops', roles: ['ops'], receivers: [bank.token] });
    await second.press('Changes');
    await second.sees('500 payees');
    await second.audit('changes-with-warnings');
    await second.press('Rules, payees or sign-in');
    await second.sees(moved);
    const reject = second.page.getByRole('button', { name: 'Reject' });
    expect((await reject.boundingBox())!.y).toBeLessThan(PHONE.height);
    await second.audit('change-with-warnings');
    await second.press('Show all 500 lines');
    await second.sees('Supplier 499');
    await first.press('Changes');
    await first.page.getByLabel('Show').selectOption('decided');
    await first.sees('Turn on an administrator quorum of 2');
    await first.audit('changes-decided');
  });
});
