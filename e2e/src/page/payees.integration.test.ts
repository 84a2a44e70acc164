import { readFileSync, writeFileSync } from 'node:fs';
import { ProxyProcess } from '@quorum-operator/cli/test/proxy/clients.ts';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { PAYEES_FILE, policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { getAddress, parseEther } from 'ethers';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { addressOf, type Bank, PASSWORD, startBank } from './bank.ts';
import { proposePayee, proposePayeeFile, reviewPayee, sendProposal, uploadPayees } from './payee-steps.ts';
import { CHROMIUM, launchBrowser, PHONE, Tab } from './tab.ts';

const ACME = 'Acme Supplies';
const MARKUP = '=<b>Müller</b>, "Söhne"';
const checksummed = (name: string): string => getAddress(addressOf(name));
const entry = (name: string, seed = name) => ({ name, address: checksummed(seed) });

describe.skipIf(CHROMIUM === undefined)('payees on the page', () => {
  const stack = new AsyncDisposableStack();
  let bank: Bank;
  let browser: Browser;
  beforeAll(async () => {
    bank = await startBank(stack);
    browser = stack.use(await launchBrowser());
    const code = await bank.invite('boris', 'administrator');
    await bank.rest('boris', '/v1/enrolments', { code, password: PASSWORD });
  });
  afterAll(() => stack.disposeAsync());

  const visit = async (user: string, view = 'payees') => (await Tab.open(browser, `${bank.url}#/${view}`)).signIn(user);
  const signed = (user: string, path: string, body = {}) =>
    bank.rest(user, path, body, { 'quorum-password': encodeURIComponent(PASSWORD) });
  const newest = async () => (await bank.rest('paula', '/v1/payee-proposals')).proposals[0];
  const confirmNewest = async () => signed('adele', `/v1/changes/${(await newest()).id}/confirm`);
  const add = (...payees: object[]) => signed('paula', '/v1/payee-proposals', { payees }).then(confirmNewest);
  const buttons = ({ page }: Tab) => page.getByRole('main').getByRole('button').allInnerTexts();

  async function download(tab: Tab, button: string): Promise<Buffer> {
    const [saved] = await Promise.all([tab.page.waitForEvent('download'), tab.press(button)]);
    return readFileSync(await saved.path());
  }

  let version = 0;
  /** Opts in, and waits until the gateway has loaded the edit. */
  async function declare({
    onlyPayees = false,
    others = [] as object[],
    approval = undefined as object | undefined,
  } = {}): Promise<void> {
    const name = `suppliers-${++version}`;
    const tokens = [{ address: bank.token, confirmedPayees: onlyPayees || undefined, approval }];
    const policies = [policy.parse({ name, roles: ['payer', 'admin'], tokens })];
    writeFileSync(bank.pki.file(PAYEES_FILE), JSON.stringify([entry(ACME), ...others]));
    writeFileSync(bank.pki.file('policies.json'), policiesDocument(policies, { selfServicePayees: true }));
    const body = { receiver: ACME, token: bank.token, amount: '1', dryRun: true };
    await expect
      .poll(() => bank.rest('paula', '/v1/transfers', body), { timeout: 20_000 })
      .toMatchObject({ policy: name });
  }

  test('without the opt-in, only lists and exports', async () => {
    const tab = await visit('paula');
    await tab.sees(`${ACME} ${addressOf(ACME)}`);
    expect(await buttons(tab)).toEqual(['Download all as CSV']);
    await tab.audit('payees-declared');
    await Promise.all([tab.page.waitForResponse('**/v1/payees'), tab.press('Pay')]);
    const checked = tab.page.waitForResponse('**/v1/payees');
    await tab.submit({ Payee: addressOf('unknown'), Amount: '5', Reference: 'unknown/1' });
    await (await checked).finished();
    await tab.audit('pay-without-offer');
    expect(await buttons(tab)).toEqual(['Pay 5.00 EURT', 'Back']);
  });

  test('proposes the recipient of a refused payment once, keeps the form, and pays the name after its confirmation', async () => {
    await declare({ onlyPayees: true });
    const received = await bank.watch(MARKUP);
    const tab = await visit('paula', 'pay');
    await tab.submit({ Payee: addressOf(MARKUP), Amount: '75', Reference: 'mueller/1' });
    await tab.sees('not allowed', 'Propose as a payee');
    await tab.audit('pay-offer');
    await tab.press('Propose as a payee');
    await tab.submit({ Name: 'ACME supplies.' });
    await tab.sees('a name like');
    await tab.audit('payee-form');
    await reviewPayee(tab, MARKUP);
    await tab.sees('1 new payee', MARKUP, checksummed(MARKUP));
    await tab.loseResponse('/v1/payee-proposals');
    await tab.pressAndSign('Send proposal');
    await tab.sees('may have been sent');
    await tab.press('Send proposal');
    await tab.sees('Not in effect yet');
    await tab.audit('payee-sent');
    await tab.press('Close');
    await tab.sees('is proposed as a payee');
    expect((await bank.rest('paula', '/v1/payee-proposals')).proposals).toMatchObject([{ edits: [entry(MARKUP)] }]);
    await tab.press('Back');
    await tab.submit({ Payee: MARKUP });
    await tab.sees('only proposed');

    const administrator = await (await Tab.open(browser, `${bank.url}#/payees`, PHONE)).signIn('adele');
    await administrator.press('Review it');
    await administrator.sees('0 of 1 confirmed');
    await administrator.audit('payee-changes');
    await administrator.press('Proposal of payees');
    await administrator.sees('Müller');
    await administrator.audit('payee-change');
    await administrator.pressAndSign('Confirm');
    await administrator.sees('was applied');

    await tab.press('Review payment');
    await tab.sees('mueller/1');
    await tab.press('Pay 75.00 EURT');
    await tab.sees('confirmed that the funds moved');
    expect(await received()).toBe(parseEther('75'));
    await tab.press('Payees');
    await tab.sees(`${MARKUP} ${addressOf(MARKUP)} Organization`);
    expect(await tab.page.locator('main b').count()).toBe(0);
  });

  test('does not offer an administrator to confirm their own proposal, which a later tab can withdraw', async () => {
    const first = await visit('boris', 'accounts');
    await proposePayee(first, 'Hooli', addressOf('Hooli'), PASSWORD);
    await first.press('Review');
    // The list of proposals has the next step too, but only the change's own view has this button.
    await first.button('Reject').waitFor();
    await first.sees('other than its proposer');
    expect(await buttons(first)).toEqual(['Reject']);
    await first.page.close();

    const later = await visit('boris');
    await later.press('Withdraw');
    await later.audit('payee-withdraw');
    await later.press('Withdraw proposal');
    await later.sees('Withdrawn');
    expect((await bank.rest('boris', '/v1/changes')).changes).toEqual([]);
  });

  test("sets a file's changed address apart, sends only the edits that it showed, and shows the veto", async () => {
    await add(entry('Initech'), entry('Umbrella'), entry('Stark'));
    const tab = await visit('paula');
    await tab.press('Propose from a file');
    const rows = [
      'Name;Address;Action',
      `initech ;${addressOf('moved')};`,
      'Stark;;remove',
      `Umbrella;${addressOf('Umbrella')};`,
    ];
    await uploadPayees(tab, [...rows, 'Wayne;1,23E+47;'].join('\r\n'));
    await tab.sees('The file has 1 error');
    await tab.audit('payee-file-errors');
    await uploadPayees(tab, [...rows, `Wayne;${addressOf('Wayne')};`].join('\r\n'));
    await tab.sees(`Changed address Initech From ${checksummed('Initech')} To ${checksummed('moved')}`);
    await tab.sees('1 changed address', '1 removal', '1 new payee', 'unchanged: 1 payee');
    await tab.audit('payee-file-review');
    await add(entry('Umbrella', 'Umbrella 2'));
    await sendProposal(tab, PASSWORD);
    const { id, edits } = await newest();
    expect(edits.map(({ name }: { name: string }) => name)).toEqual(['Initech', 'Stark', 'Wayne']);
    await tab.sees('Not in effect yet');
    await tab.audit('payees');
    await signed('adele', `/v1/changes/${id}/reject`, { reason: 'Initech knows of <i>no</i> new account' });
    await tab.sees('Rejected By adele Reason: Initech knows of <i>no</i> new account');
  });

  test('proposes nothing if a reviewed new payee has become a changed address before it is sent', async () => {
    const tab = await visit('paula');
    await tab.press('Propose a payee');
    await reviewPayee(tab, 'Tyrell', addressOf('Tyrell 2'));
    await add(entry('Tyrell'));
    const { id } = await newest();
    await tab.pressAndSign('Send proposal');
    await tab.sees('changed since the review');
    expect((await newest()).id).toBe(id);
  });

  test("proposes a payment file's unknown recipients, whether a policy refuses them or not", async () => {
    const tab = await visit('paula', 'file');
    const row = (name: string) => `${addressOf(name)};10;${name}/1`;
    await tab.upload(`${ACME};10;acme/1`, row('first'), row('second'), `${addressOf('first')};20;first/2`);
    await tab.press('Propose as payees');
    await tab.audit('payee-recipients');
    await tab.submit({ [`Name for ${addressOf('second')}`]: 'Second Ltd' });
    await sendProposal(tab, PASSWORD);
    await tab.sees('1 unknown recipient');
    expect((await newest()).edits).toEqual([entry('Second Ltd', 'second')]);

    await declare();
    await tab.upload(...Array.from({ length: 21 }, (_, n) => row(`many ${n}`)));
    await tab.press('Propose as payees');
    await tab.audit('payee-many-recipients');
    let count = 0;
    const unnamed = String(await download(tab, 'Download the addresses'));
    await uploadPayees(
      tab,
      unnamed.replace(/^,/gm, () => `Courier ${++count},`),
    );
    await sendProposal(tab);
    expect((await newest()).count).toBe(21);
    await tab.button('Pay 21 rows').waitFor();
  });

  test('shows a conflict, and ends it by a removal', async () => {
    await add(entry('Globex'));
    await declare({ others: [entry('Globex', 'declared Globex')] });
    const tab = await visit('paula');
    await tab.sees('1 conflict', 'Not in effect yet');
    await tab.audit('payees-conflict');
    await tab.press('Remove: Globex');
    await tab.audit('payee-removal');
    await tab.press('Review proposal');
    await sendProposal(tab, PASSWORD);
    await tab.sees('Removal Globex');
    await confirmNewest();
    await tab.sees(`Globex ${addressOf('declared Globex')} Configuration`);
  });

  test('finds and changes one of 2,000 payees, and accepts their export again', async () => {
    const free = 2_000 - (await bank.rest('paula', '/v1/payees')).payees.length;
    const rows = Array.from({ length: free }, (_, n) => `Supplier ${n},${addressOf(`supplier ${n}`)}`);
    const tab = await visit('paula', 'accounts');
    await proposePayeeFile(tab, ['name,address', ...rows].join('\n'), PASSWORD);
    await tab.sees('Only the first 20 edits');
    await confirmNewest();
    await tab.sees('2,000 confirmed payees');
    await tab.submit({ 'Find a name or address': ' MULLER' });
    await tab.page
      .getByRole('table', { name: 'matching payees' })
      .getByRole('row')
      .nth(2)
      .waitFor({ state: 'detached' });
    await tab.press(`New address: ${MARKUP}`);
    await tab.audit('payee-new-address');
    await tab.submit({ 'New address': addressOf('elsewhere') });
    await tab.sees(`From ${checksummed(MARKUP)} To ${checksummed('elsewhere')}`);
    await tab.page.keyboard.press('Escape');

    const exported = await download(tab, 'Download all as CSV');
    expect(String(exported)).toContain(`"'=<b>Müller</b>, ""Söhne""",${addressOf(MARKUP)}`);
    await tab.page.getByRole('button', { name: 'Propose from a file' }).click();
    await uploadPayees(tab, exported);
    await tab.sees('nothing to propose', 'unchanged: 2,000 payees');
  });

  test('offers no writes to an accountant, or behind a read-only proxy', async () => {
    const { pki } = bank;
    await signed('paula', '/v1/payee-proposals', { remove: ['Supplier 1'] });
    writeFileSync(pki.file('jwt'), await bank.provider.token('paula'));
    const proxy = new ProxyProcess([
      ...['--url', new URL(bank.url).origin, '--ca-file', pki.tls.organizationCaFile, '--port', '0'],
      ...['--token-file', pki.file('jwt'), '--read-only'],
    ]);
    onTestFinished(async () => void (await proxy.stop('SIGKILL')));
    for (const tab of [await visit('accountant'), await Tab.open(browser, `${await proxy.url}/page#/payees`)]) {
      await tab.sees('Not in effect yet', ACME);
      expect((await buttons(tab)).filter((name) => !/^(Show |Next$)/.test(name))).toEqual(['Download all as CSV']);
    }
  });

  test('shows a review again after its payee has moved, and finds the payments of both addresses', async () => {
    await declare({ approval: { above: String(parseEther('10000')), count: 1, roles: ['approver'] } });
    const name = 'Supplier 7';
    const move = (seed: string) => add(entry(name, seed));
    await move('first');
    const received = await Promise.all(['first', 'second', 'third'].map(bank.watch));
    const transfer = { receiver: name, token: bank.token, amountUnits: 'token' };
    await signed('paula', '/v1/transfers', { ...transfer, amount: '48250', reference: 'seven/4711' });
    const [payer, approver] = [await visit('paula', 'pay'), await visit('anna', 'approvals')];
    await payer.submit({ Payee: name, Amount: '5', Reference: 'seven/4712' });
    await payer.sees(addressOf('first'));
    await approver.press('seven/4711');
    await approver.press('Approve and pay');

    await signed('paula', '/v1/payee-proposals', { payees: [entry(name, 'second')] });
    const administrator = await visit('adele', `changes/${(await newest()).id}`);
    await administrator.sees('Payments wait for approval', '48,250.00 EURT');
    await administrator.audit('change-waiting-payments');
    await confirmNewest();

    await approver.submit({ 'Signing password': PASSWORD });
    await approver.sees('has changed since the review', `Former address of ${name}`, addressOf('second'));
    await approver.audit('approval-former-address');
    await approver.page.goto(`${bank.url}#/approvals`);
    await approver.sees("Pays a payee's former address");
    await approver.audit('approvals-former-address');

    await payer.pressAndSign('Pay 5.00 EURT');
    await payer.sees('Review this again', `${name} ${addressOf('second')}`);
    await payer.audit('pay-review-again');
    await payer.press('Pay 5.00 EURT');
    await payer.sees('Paid');

    await payer.press('Pay a file');
    await payer.upload(`${name};6;seven/4713`);
    await payer.sees('Review file');
    await move('third');
    await payer.press('Pay 1 row');
    await payer.acceptDoubt();
    await payer.sees('Review this again', addressOf('third'));
    await payer.audit('file-review-again');
    await payer.press('Pay 1 row');
    await payer.sees('Every row is paid');
    expect(await Promise.all(received.map((read) => read()))).toEqual(['0', '5', '6'].map((each) => parseEther(each)));

    await payer.press('History');
    await payer.submit({ 'Reference or payee': 'supplier 7' });
    await payer.sees(`${name} ${addressOf('second')}`, `${name} ${addressOf('third')}`);
    await payer.audit('history-search');
  });

  test('with the quorum, lets the proposer give one of the two confirmations of a removal', async () => {
    await signed('adele', '/v1/pin');
    for (const user of ['adele', 'boris']) await signed(user, '/v1/quorum', { required: 2 });
    await signed('boris', '/v1/payee-proposals', { remove: ['Stark'] });
    const tab = await visit('boris');
    await tab.sees('2 more administrators');
    await tab.press('Review');
    await tab.pressAndSign('Confirm');
    await tab.sees('1 more administrator');
  });
});
