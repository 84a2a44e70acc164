import { writeFileSync } from 'node:fs';
import { ProxyProcess } from '@quorum-operator/cli/test/proxy/clients.ts';
import { Organization } from '@quorum-operator/signer-sidecar/features/users/organization.ts';
import { NetworkHsm } from '@quorum-operator/signer-sidecar/test/network-hsm/network-hsm.ts';
import { makeNetworkKeys } from '@quorum-operator/signer-sidecar/test/token/network-fixture.ts';
import { parseEther, toBeHex, toQuantity } from 'ethers';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import {
  becomeFirstAdministrator,
  chooseAction,
  confirmChange,
  disable,
  followChange,
  invite,
  newPassword,
  open,
  readCode,
  redeem,
  requestInvitation,
  requestQuorum,
  rotatePin,
  rowOf,
  signUntil,
} from './administration.ts';
import { addressOf, PASSWORD, startNewBank } from './bank.ts';
import { CHROMIUM, launchBrowser, PHONE, Tab } from './tab.ts';

const NO_SPARE = 'The quorum has no spare administrator';
const WITH_PASSWORD = { 'quorum-password': encodeURIComponent(PASSWORD) };

const stepsOf = (tab: Tab): Promise<string[]> => tab.page.locator('.steps .heading .badge').allInnerTexts();
const storedBy = ({ page }: Tab): Promise<string> =>
  page.evaluate('JSON.stringify([sessionStorage, localStorage, history.state, location.href])');

// The tests are one organization's story, and run in order.
describe.skipIf(CHROMIUM === undefined)('an organization runs itself in Chromium', () => {
  const stack = new AsyncDisposableStack();
  let bank: Awaited<ReturnType<typeof startNewBank>>;
  let browser: Browser;
  beforeAll(async () => {
    bank = await startNewBank(stack);
    browser = stack.use(await launchBrowser());
  });
  afterAll(() => stack.disposeAsync());

  const visit = async (user: string, view = '', url = bank.url) =>
    (await Tab.open(browser, url + (view && `#/${view}`))).signIn(user);
  const userOf = async (name: string) =>
    (await bank.rest('adele', '/v1/users')).users.find(({ subject }: { subject: string }) => subject === name);

  test('shows the steps to an administrator of a new signer, and who was first to the one who comes second', async () => {
    const clerk = await visit('paula');
    await clerk.sees('Your organization is not set up yet');
    expect(await clerk.sections()).not.toContain('Setup');
    await clerk.audit('not-set-up');
    const [adele, boris] = [await visit('adele'), await visit('boris')];
    await expect.poll(() => stepsOf(adele)).toEqual(['To do', 'To do', 'To do', 'To do']);
    await adele.audit('setup-new');
    await becomeFirstAdministrator(adele, ` ${bank.pin} `);
    await adele.sees('adele (you) became the first administrator on');
    for (const secret of [bank.pin, PASSWORD]) expect(await storedBy(adele)).not.toContain(secret);

    await boris.submit({ 'Initial PIN': bank.pin, ...newPassword() });
    await boris.sees('Somebody else has set up this signer', 'adele became the first administrator on');
    await boris.audit('setup-somebody-first');
    await open(boris, 'Accounts');
    await boris.sees('Network coin', 'adele became the first administrator on');
    expect(await boris.sections()).not.toContain('Users');
  });

  test('finishes an interrupted rotation in another browser', async () => {
    const first = await visit('adele', 'setup');
    const { requestHsm } = Organization.prototype;
    // The token takes the new PIN, and the gateway fails before it records that.
    const requests = vi.spyOn(Organization.prototype, 'requestHsm').mockImplementation(async function (
      this: Organization,
      request,
    ) {
      const result = await requestHsm.call(this, request);
      if (request.op === 'apply-pin') throw new Error('interrupted');
      return result;
    });
    onTestFinished(() => requests.mockRestore());
    await first.pressAndSign('Rotate the PIN');
    await expect.poll(() => stepsOf(first)).toEqual(['Done', 'Interrupted', 'To do', 'To do']);
    await first.audit('setup-interrupted');
    requests.mockRestore();
    await rotatePin(await visit('adele'));
    expect((await bank.rest('adele', '/v1/users')).pin).toEqual({ state: 'random', isSoftHsm: true });
  });

  test('lets the second administrator continue, and warns until the quorum has a spare administrator', async () => {
    const adele = await visit('adele');
    await adele.press('Continue the setup');
    await adele.press('Invite an administrator');
    await adele.audit('invite');
    await adele.submit({ 'User ID': ' boris ', 'Name (optional)': '<b>Boris</b> (Finance)' });
    await signUntil(adele, adele.page.getByText('Give them this code'));
    await adele.page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await adele.page.keyboard.press('Escape');
    await adele.sees('Give them this code');
    await adele.audit('invite-code');
    await adele.press('Copy the code');
    await adele.sees('Copied');
    const code = await readCode(adele);
    expect(await adele.page.evaluate('navigator.clipboard.readText()')).toBe(code);
    expect(await storedBy(adele)).not.toContain(code);
    await adele.sees('<b>Boris</b> (Finance) boris Invited');
    expect(await adele.button('Request the quorum').count()).toBe(0);
    await adele.loseResponse('/v1/users');
    await requestInvitation(adele, { subject: 'clara', role: 'administrator' });
    await adele.sees('No code arrived', 'clara Administrator Invited');
    await adele.press('Close');

    const boris = await visit('boris');
    await redeem(boris, code);
    await boris.press('Continue the setup');
    await boris.sees('adele became the first administrator', NO_SPARE, 'The quorum revokes 1 open invitation');
    expect(await stepsOf(boris)).toEqual(['Done', 'Done', '2 of 3 active', 'To do']);
    await boris.audit('setup-second-administrator');
    await confirmChange(adele, await requestQuorum(boris));
    await adele.sees('was applied', NO_SPARE);
    await adele.press('Invite another');
    await adele.sees('clara Administrator Needs a new invitation', NO_SPARE);

    await chooseAction(adele, 'clara', 'Invite again');
    await adele.press('Create invitation');
    await adele.sees('Other administrators must confirm this');
    await adele.audit('invite-waits');
    await confirmChange(boris, await followChange(adele));
    expect(await boris.button('Get the code').count()).toBe(0);
    await adele.button('Get the code').waitFor();
    await adele.audit('change-invitation');
    await adele.press('Get the code');
    const clara = await visit('clara', adele.page.url().split('#/')[1]);
    await clara.submit({ 'Invitation code': await readCode(adele), ...newPassword() });
    await clara.sees('This change was applied');
    await open(adele, 'Setup');
    await expect.poll(() => stepsOf(adele)).toEqual(['Done', 'Done', 'Done', 'Done']);
    await open(adele, 'Users');
    await rowOf(adele, 'clara').waitFor();
    await expect.poll(() => adele.page.getByText(NO_SPARE).count()).toBe(0);
  });

  test('finishes a confirmed invitation after its tab was closed, and opens links after the sign-in', async () => {
    const closed = await visit('adele');
    await requestInvitation(closed, { subject: 'paula', name: 'Paula (Payables)' });
    const url = await followChange(closed);
    await closed.page.close();
    const boris = await Tab.open(browser, url, PHONE);
    await boris.sees('review this change');
    await boris.signIn('boris');
    await boris.sees('Paula (Payables)');
    await confirmChange(boris, url);

    const adele = await visit('adele');
    await adele.press('Finish it');
    await adele.button('Get the code').waitFor();
    await adele.audit('users');
    await adele.press('Get the code');
    const paula = await visit('paula');
    await redeem(paula, await readCode(adele));
    expect(await userOf('paula')).toMatchObject({ name: 'Paula (Payables)', role: 'user', state: 'active' });
    await requestInvitation(adele, { subject: 'paula', name: 'Somebody else' });
    await adele.sees('A user already has this ID');
    expect((await bank.rest('adele', '/v1/changes')).changes).toEqual([]);

    const payment = {
      receiver: 'Acme Supplies',
      token: bank.token,
      amount: String(parseEther('5')),
      reference: 'linked/1',
    };
    const { id } = await bank.rest('paula', '/v1/transfers', { ...payment, password: PASSWORD });
    await (await visit('accountant', `payments/${id}`)).sees('linked/1');
  });

  test('changes a password, ends sessions, and replaces a lost password', async () => {
    const paula = await visit('paula');
    const forgotten = 'a password that she forgets';
    await paula.press('Change your password');
    await paula.submit({ 'Current signing password': 'not her password', ...newPassword(forgotten) });
    await paula.sees('The password is wrong');
    await paula.audit('change-password');
    await paula.submit({ 'Current signing password': PASSWORD });
    await paula.sees('Your password is changed');
    for (const _ of [1, 2]) await bank.rest('paula', '/v1/sessions', { password: forgotten });

    const [adele, boris] = [await visit('adele'), await visit('boris')];
    await chooseAction(adele, 'paula', 'End sessions');
    await adele.press('End all sessions');
    await expect.poll(() => bank.rest('paula', '/v1/sessions')).toEqual({ sessions: [] });
    await chooseAction(adele, 'paula', 'Invite again');
    await adele.press('Create invitation');
    await confirmChange(boris, await followChange(adele));
    await adele.press('Get the code');
    await redeem(paula, await readCode(adele));
    await bank.rest('paula', '/v1/sessions', { password: PASSWORD });
  });

  test('disables and deletes a user alone, and needs the quorum to rename, to enable and to remove an administrator', async () => {
    const [adele, boris] = [await visit('adele'), await visit('boris')];
    await disable(adele, 'paula');
    expect(
      await rowOf(adele, 'adele')
        .getByRole('button', { name: /Disable|Delete/ })
        .count(),
    ).toBe(0);
    await chooseAction(adele, 'paula', 'Enable');
    await adele.press('Enable user');
    const enabling = await followChange(adele);
    expect((await userOf('paula')).state).toBe('disabled');
    await confirmChange(boris, enabling);
    await chooseAction(adele, 'paula', 'Rename');
    await adele.submit({ Name: 'Boris' });
    await adele.sees('has this name, or one that looks the same');
    await adele.audit('user-rename');
    await adele.submit({ Name: 'Paula (Treasury)' });
    await confirmChange(boris, await followChange(adele));
    expect(await userOf('paula')).toMatchObject({ state: 'active', name: 'Paula (Treasury)' });
    await chooseAction(adele, 'paula', 'Delete');
    await adele.page.getByRole('dialog').waitFor();
    await adele.page.keyboard.press('Enter');
    await adele.audit('user-delete');
    expect(await userOf('paula')).toBeDefined();
    await adele.press('Delete user');
    await expect.poll(() => userOf('paula')).toBeUndefined();
    await disable(adele, 'clara', boris);
    await boris.sees(NO_SPARE);
  });

  test('acknowledges one token debit, and a coin transfer with its fee, and offers no write behind a read-only proxy', async () => {
    const { chain, pki, token } = bank;
    const from = (await bank.rest('adele', '/v1/accounts')).accounts[0].address;
    await chain.rpc('anvil_impersonateAccount', [from]);
    await chain.rpc('anvil_setBalance', [from, toQuantity(parseEther('1'))]);
    for (const amount of ['70', '80']) {
      const data = `0xa9059cbb${[addressOf('issuer'), parseEther(amount)].map((each) => toBeHex(each, 32).slice(2)).join('')}`;
      await chain.rpc('eth_sendTransaction', [{ from, to: token, data, gasPrice: '0x0' }]);
    }
    const statement = () => bank.rest('adele', `/v1/statement?token=${token}`);
    await expect.poll(statement).toMatchObject({ unrecorded: 2 });
    const adele = await visit('adele', 'statement');
    await adele.press('Show statement');
    await adele.press('Acknowledge', adele.page.getByRole('row').filter({ hasText: '−80.00' }));
    await adele.audit('acknowledge');
    await adele.submit({ Reason: 'Clawback <i>4711</i>' });
    await adele.submit({ 'Signing password': PASSWORD });
    await adele.sees('no record of 1 debit', 'Clawback <i>4711</i> −80.00');
    await adele.audit('statement-acknowledged');
    expect((await statement()).entries.at(-1).acknowledgement.by.subject).toBe('adele');

    await chain.rpc('eth_sendTransaction', [{ from, to: addressOf('issuer'), value: '0xffffffffff', gasPrice: '0x1' }]);
    const coin = () => bank.rest('adele', '/v1/statement');
    await expect.poll(coin).toMatchObject({ unrecorded: 2 });
    await adele.page.getByLabel('Token', { exact: true }).selectOption('native');
    await adele.press('Show statement');
    await adele.press('Acknowledge', adele.page.getByRole('row').filter({ hasText: 'Network fee' }));
    await adele.sees('Acknowledge these debits?');
    await adele.submit({ Reason: 'A test of the HSM' });
    await expect.poll(coin).toMatchObject({ unrecorded: 0 });

    const body = { issuer: bank.provider.issuer, subject: 'nina' };
    await expect(bank.rest('adele', '/v1/users', body, WITH_PASSWORD)).rejects.toThrow('confirmation_required');
    const [{ id }] = (await bank.rest('adele', '/v1/changes')).changes;
    await bank.rest('boris', `/v1/changes/${id}/confirm`, {}, WITH_PASSWORD);
    writeFileSync(pki.file('jwt'), await bank.provider.token('adele'));
    const proxy = new ProxyProcess([
      ...['--url', new URL(bank.url).origin, '--ca-file', pki.tls.organizationCaFile, '--port', '0'],
      ...['--token-file', pki.file('jwt'), '--read-only'],
    ]);
    onTestFinished(async () => void (await proxy.stop('SIGKILL')));
    const reader = await Tab.open(browser, `${await proxy.url}/page#/statement`);
    await reader.press('Show statement');
    await reader.sees('Unrecorded');
    expect(await reader.button('Acknowledge').count()).toBe(0);
    const views = { users: 'nina', setup: 'Done', [`changes/${id}`]: 'is confirmed', password: 'Not available' };
    for (const [view, text] of Object.entries(views)) {
      await reader.page.goto(`${await proxy.url}/page/#/${view}`);
      await reader.sees(text);
      expect(await reader.page.getByRole('button').allInnerTexts(), view).toEqual([]);
    }
  });

  test('blocks a third wrong PIN, and accepts a PIN that the module cannot change only explicitly', async () => {
    const token = { label: 'partition 7', serial: '0042', pin: 'crypto-user:correct horse' };
    const device = await NetworkHsm.create([token], { fixed_pin: 1 });
    stack.defer(() => device.remove());
    const [key] = await makeNetworkKeys(device, token, ['default']);
    const { pinFile: _, ...hsm } = device.options(token);
    const accounts = [{ name: 'default', address: key!.address, keyId: key!.id }];
    const { url, rest } = await startNewBank(stack, { hsm, accounts });
    const attempts = vi.spyOn(Organization.prototype, 'withPin');
    onTestFinished(() => attempts.mockRestore());
    const adele = await visit('adele', '', url);
    await adele.submit({ 'Initial PIN': 'wrong', ...newPassword(), 'Repeat the password': 'a slip of the finger' });
    await adele.sees('The two passwords differ');
    for (const [pin, reason] of [
      ['wrong 1', 'wrong_pin'],
      ['wrong 2', 'wrong_pin'],
      [token.pin, 'too_many_passwords'],
    ] as const) {
      await adele.button('Become the first administrator').waitFor();
      const [response] = await Promise.all([
        adele.page.waitForResponse('**/v1/bootstrap'),
        adele.submit({ 'Initial PIN': pin, 'Repeat the password': PASSWORD }),
      ]);
      expect((await response.json()).reason).toBe(reason);
    }
    await adele.sees('Too many wrong PINs', 'Try again in');
    await adele.audit('setup-wrong-pin');
    // Stands in for the minute that the block lasts.
    await (attempts.mock.contexts[0] as Organization).store.query('DELETE FROM credential_failures');
    await adele.loseResponse('/v1/bootstrap');
    await becomeFirstAdministrator(adele, token.pin);

    await adele.pressAndSign('Rotate the PIN');
    await expect.poll(() => stepsOf(adele)).toEqual(['Done', 'Not possible', 'To do', 'To do']);
    const boris = await visit('boris', '', url);
    await redeem(boris, await invite(adele, { subject: 'boris', role: 'administrator' }));
    await open(adele, 'Setup');
    await adele.press('Request the quorum');
    await adele.audit('setup-fixed-pin');
    expect((await rest('adele', '/v1/changes')).changes).toEqual([]);
    await adele.page.getByRole('checkbox').check();
    const change = await requestQuorum(adele);
    expect((await rest('adele', '/v1/changes')).changes[0].warnings[0].reason).toBe('known_pin');
    await confirmChange(boris, change);
    expect((await rest('adele', '/v1/changes')).required).toBe(2);
  });
});
