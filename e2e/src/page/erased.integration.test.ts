import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { addressOf, PASSWORD, startBank } from './bank.ts';
import { CHROMIUM, launchBrowser, Tab } from './tab.ts';

const ACME = 'Acme Supplies';
const APPROVE = 'approve(address,uint256)';

// The bank has no Tessera, so its requests are marked as private in the database.
test.skipIf(CHROMIUM === undefined)('the page in Chromium shows erased requests without inventing terms', async () => {
  await using stack = new AsyncDisposableStack();
  const store = stack.adopt(new EmbeddedStore('memory://', pino({ level: 'silent' })), (each) => each.close());
  const bank = await startBank(stack, { store });
  const browser = stack.use(await launchBrowser());
  const { token } = bank;
  const send = (user: string, path: string, body: object) =>
    bank.rest(user, path, body, { 'quorum-password': encodeURIComponent(PASSWORD) });
  bank.declare({ name: 'contracts', roles: ['payer'], selectors: [APPROVE], callApproval: { roles: ['approver'] } });
  const call = { to: addressOf('no contract'), signature: APPROVE, arguments: [ACME, '1'] };
  await bank.chain.rpc('anvil_setCode', [call.to, '0x00']);
  await expect
    .poll(async () => (await send('paula', '/v1/calls', { ...call, dryRun: true })).verdict)
    .toBe('needs_approval');

  const terms = { amount: '48250', reference: 'secret' };
  const payment = await send('paula', '/v1/transfers', { ...terms, token, receiver: ACME, amountUnits: 'token' });
  await send('anna', `/v1/approvals/${payment.id}/reject`, {});
  const rows = [{ ...terms, recipient: ACME, reference: 'paid' }];
  const file = (await send('paula', '/v1/payment-files', { token, rows })).approval;
  await send('anna', `/v1/approvals/${file.id}/approve`, { wait: 30 });
  const called = await send('paula', '/v1/calls', call);
  await send('anna', `/v1/approvals/${called.id}/reject`, {});
  await store.query("UPDATE approval_requests SET terms = 'temporary'");
  await expect
    .poll(() => store.query("SELECT FROM approval_requests WHERE terms = 'erased'"), { timeout: 30_000 })
    .toHaveLength(3);

  const tab = await (await Tab.open(browser, `${bank.url}#/approvals`)).signIn('anna');
  await tab.page.getByLabel('Show').selectOption('any');
  const shows = async (...texts: string[]): Promise<void> => {
    await tab.sees(...texts);
    expect(await tab.page.locator('main').textContent()).not.toMatch(
      /48,?250|Acme|secret|undefined|NaN|\b0(\.00)? (EURT|coins)/,
    );
  };
  await shows('Private payment', 'Payment file', 'Private call', 'Amount not recorded');
  for (const [{ id }, ...texts] of [
    [payment, 'Rejected', 'Amount not recorded'],
    [file, 'Every row is paid', 'Amount not recorded'],
    [called, 'Private call'],
  ]) {
    await tab.page.goto(`${bank.url}#/approvals/${id}`);
    await shows('Its terms were erased', ...texts);
  }
});
