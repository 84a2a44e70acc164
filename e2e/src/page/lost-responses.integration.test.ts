/** Loses the response to every write of the page, and compares what the page says with the state of the gateway and the chain. */
import { writeFileSync } from 'node:fs';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { PAGE_WRITES, type PageWrite } from '@quorum-operator/common/contracts/page-writes.ts';
import { policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { transferData } from '@quorum-operator/signer-sidecar/adapters/geth/erc20.ts';
import { SendWindows } from '@quorum-operator/signer-sidecar/features/transactions/send-window.ts';
import { parseEther } from 'ethers';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { chooseAction, newPassword, open, requestInvitation, rowOf } from './administration.ts';
import { addressOf, PASSWORD, startNewBank } from './bank.ts';
import { LostResponses } from './lost-responses.ts';
import { closes, settles, text } from './outcome-steps.ts';
import { reviewPayee } from './payee-steps.ts';
import { CHROMIUM, launchBrowser, Tab } from './tab.ts';

const ACME = 'Acme Supplies';
const MOVED = 'confirmed that the funds moved';

describe.skipIf(CHROMIUM === undefined)('lost responses on the page', () => {
  const stack = new AsyncDisposableStack();
  const responses = new LostResponses();
  const lose = responses.lose.bind(responses);
  const sessions = new Map<string, string>();
  let bank: Awaited<ReturnType<typeof startNewBank>>;
  let browser: Browser;
  beforeAll(async () => {
    bank = await startNewBank(stack);
    browser = stack.use(await launchBrowser());
    const tokens = [{ address: bank.token, approval: { above: String(parseEther('100')), roles: ['approver'] } }];
    const policies = [policy.parse({ name: 'suppliers', roles: ['payer'], tokens })];
    writeFileSync(bank.pki.file('policies.json'), policiesDocument(policies, { selfServicePayees: true }));
  });
  afterAll(() => stack.disposeAsync());

  const visit = async (user: string, view = '') => (await Tab.open(browser, `${bank.url}#/${view}`)).signIn(user);
  const go = (tab: Tab, view: string) => tab.page.goto(`${bank.url}#/${view}`);
  const read = (path: string) => bank.rest('adele', path);
  async function signed(user: string, path: string, body: object = {}) {
    if (!sessions.has(user)) sessions.set(user, (await bank.rest(user, '/v1/sessions', { password: PASSWORD })).secret);
    return bank.rest(user, path, body, { 'quorum-session': sessions.get(user)! });
  }
  const codeFor = async (subject: string, role?: string): Promise<string> =>
    (await signed('adele', '/v1/users', { issuer: bank.provider.issuer, subject, role })).code;
  const enrol = async (user: string, role?: string) =>
    bank.rest(user, '/v1/enrolments', { code: await codeFor(user, role), password: PASSWORD });
  const userOf = async (name: string) =>
    (await read('/v1/users')).users.find(({ subject }: { subject: string }) => subject === name);
  const transfer = (amount: string, reference: string) =>
    signed('paula', '/v1/transfers', {
      amount,
      reference,
      receiver: ACME,
      token: bank.token,
      amountUnits: 'token',
      wait: 0,
    });

  /** Loses a response, checks that the page admits the doubt, and follows its advice to try again. */
  async function loseAndRepeat(
    tab: Tab,
    write: PageWrite,
    button: string,
    act = () => tab.press(button),
  ): Promise<void> {
    await lose(tab, write, act);
    await tab.sees('Outcome unknown', PAGE_WRITES[write]);
    await tab.press(button);
  }

  async function setUp(adele: Tab): Promise<void> {
    await lose(adele, 'post /v1/bootstrap', () => adele.submit({ 'Initial PIN': bank.pin, ...newPassword() }));
    await settles(adele, 'adele (you) became the first administrator');
    expect(await userOf('adele')).toMatchObject({ role: 'administrator', state: 'active' });

    await lose(adele, 'post /v1/sessions', () => adele.pressAndSign('Rotate the PIN'));
    await adele.sees('did not respond');
    expect(await text(adele)).not.toContain('may have been');
    expect((await read('/v1/users')).pin.state).toBe('known');
    await lose(adele, 'post /v1/pin', () => adele.press('Confirm'));
    await settles(adele, 'The PIN is random');
    expect((await read('/v1/users')).pin.state).toBe('random');

    await lose(adele, 'post /v1/users', () => requestInvitation(adele, { subject: 'paula' }));
    await adele.sees('No code arrived', 'paula User Invited');
    expect((await userOf('paula')).state).toBe('invited');
    await adele.press('Close');
  }

  async function setPasswords(paula: Tab): Promise<void> {
    const [code, first] = [await codeFor('paula'), 'her first password'];
    await paula.press('Redeem an invitation');
    await lose(paula, 'post /v1/enrolments', () => paula.submit({ 'Invitation code': code, ...newPassword(first) }));
    await paula.sees(PAGE_WRITES['post /v1/enrolments']);
    await paula.audit('invitation-unknown');
    await paula.press('Set password');
    await settles(paula, 'Pay a file');

    await paula.press('Change your password');
    await loseAndRepeat(paula, 'post /v1/password', 'Change password', () =>
      paula.submit({ 'Current signing password': first, ...newPassword() }),
    );
    await settles(paula, 'Your password is changed');
    await expect(bank.rest('paula', '/v1/sessions', { password: first })).rejects.toThrow('wrong_password');
  }

  async function pay(paula: Tab): Promise<void> {
    const received = await bank.watch(ACME);
    await open(paula, 'Pay');
    await paula.submit({ Payee: ACME, Amount: '1', Reference: 'lost/single' });
    await lose(paula, 'post /v1/transfers', () => paula.pressAndSign('Pay 1.00 EURT'));
    await paula.sees('may have been made');
    await paula.press('Check and finish');
    await settles(paula, MOVED);
    expect(await received()).toBe(parseEther('1'));

    await open(paula, 'Pay a file');
    await paula.upload(`${ACME};2;lost/rent`, `${ACME};4;lost/power`);
    await lose(paula, 'post /v1/payment-files', () => paula.press('Pay 2 rows'));
    await paula.sees('Some rows may be paid');
    await paula.press('Check and finish');
    await settles(paula, 'Every row is paid');
    expect(await received()).toBe(parseEther('7'));
  }

  async function decideRequests(paula: Tab, anna: Tab): Promise<void> {
    const received = await bank.watch(ACME);
    const stateOf = async (id: string) => (await read(`/v1/approvals/${id}`)).state;
    await paula.press('Back');
    await paula.upload(`${ACME};200;lost/approved`);
    await lose(paula, 'post /v1/payment-files', () => paula.press('Request approval'));
    await paula.sees('The approval may have been requested');
    await paula.press('Check and finish');
    await settles(paula, '0 of 1 approved');
    const { approvals } = await read('/v1/approvals?all=true');
    expect(approvals).toHaveLength(1);
    await go(anna, `approvals/${approvals[0].id}`);
    await lose(anna, 'post /v1/approvals/{id}/approve', () => anna.pressAndSign('Approve and pay'));
    await settles(anna, 'Every row is paid');

    for (const [tab, verb, state, amount] of [
      [anna, 'Reject', 'rejected', '300'],
      [paula, 'Withdraw', 'withdrawn', '400'],
    ] as const) {
      const { id } = await transfer(amount, `lost/${state}`);
      await go(tab, `approvals/${id}`);
      await tab.sees(`lost/${state}`);
      await tab.press(verb);
      await lose(tab, `post /v1/approvals/{id}/${verb === 'Reject' ? 'reject' : 'withdraw'}`, () =>
        tab.press(`${verb} request`),
      );
      await settles(tab, verb === 'Reject' ? 'Rejected by anna' : 'Withdrawn by paula');
      expect(await stateOf(id)).toBe(state);
    }
    expect(await received()).toBe(parseEther('200'));
  }

  async function decideProposals(paula: Tab, adele: Tab): Promise<void> {
    const proposals = async () => (await bank.rest('paula', '/v1/payee-proposals')).proposals;
    await open(paula, 'Payees');
    await paula.press('Propose a payee');
    await reviewPayee(paula, 'Withdrawn Ltd', addressOf('Withdrawn Ltd'));
    await loseAndRepeat(paula, 'post /v1/payee-proposals', 'Send proposal');
    await settles(paula, 'Not in effect yet');
    expect(await proposals()).toMatchObject([{ state: 'pending' }]);
    await paula.press('Close');
    await paula.press('Withdraw');
    await loseAndRepeat(paula, 'post /v1/payee-proposals/{id}/withdraw', 'Withdraw proposal');
    await closes(paula);
    expect(await proposals()).toMatchObject([{ state: 'withdrawn' }]);

    const review = async (name: string): Promise<string> => {
      const { proposal } = await signed('paula', '/v1/payee-proposals', {
        payees: [{ name, address: addressOf(name) }],
      });
      await go(adele, `changes/${proposal.id}`);
      await adele.sees(name);
      return `/v1/changes/${proposal.id}`;
    };
    const confirmed = await review('Confirmed Inc');
    await lose(adele, 'post /v1/changes/{id}/confirm', () => adele.press('Confirm'));
    await settles(adele, 'This change was applied');
    const rejected = await review('Rejected GmbH');
    await adele.press('Reject');
    await lose(adele, 'post /v1/changes/{id}/reject', () => adele.press('Reject change'));
    await settles(adele, 'This change was rejected');
    expect([(await read(confirmed)).state, (await read(rejected)).state]).toEqual(['applied', 'rejected']);
  }

  async function manageUser(adele: Tab): Promise<void> {
    await enrol('nina');
    await bank.rest('nina', '/v1/sessions', { password: PASSWORD });
    const manage = async (action: string, write: PageWrite, button: string, act?: () => Promise<void>) => {
      await chooseAction(adele, 'nina', action);
      await loseAndRepeat(adele, write, button, act);
      await closes(adele);
      return userOf('nina');
    };
    await manage('End sessions', 'delete /v1/sessions/{id}', 'End all sessions');
    expect(await bank.rest('nina', '/v1/sessions')).toEqual({ sessions: [] });
    const rename = () => adele.submit({ Name: 'Nina' });
    expect((await manage('Rename', 'post /v1/users/{id}/rename', 'Rename user', rename)).name).toBe('Nina');
    expect((await manage('Disable', 'post /v1/users/{id}/disable', 'Disable user')).state).toBe('disabled');
    expect((await manage('Enable', 'post /v1/users/{id}/enable', 'Enable user')).state).toBe('active');
    expect(await manage('Delete', 'delete /v1/users/{id}', 'Delete user')).toBeUndefined();
    await rowOf(adele, 'nina').waitFor({ state: 'detached' });
  }

  async function freeze(adele: Tab): Promise<void> {
    const received = await bank.watch(ACME);
    const frozen = async () => (await read('/v1/accounts')).accounts[0].frozen;
    // A closed send window stands in for a backlog.
    using _limit = vi.spyOn(SendWindows.prototype, 'limitFor').mockResolvedValue(0);
    using _read = vi.spyOn(SendWindows.prototype, 'read').mockRejectedValue(new Error('stalled'));
    const { id } = await transfer('8', 'lost/held');
    await open(adele, 'Accounts');
    await adele.press('Freeze');
    await lose(adele, 'post /v1/accounts/{account}/freeze', () => adele.press('Freeze account'));
    await settles(adele, 'This account is frozen', 'Held: 1 transaction');
    expect((await frozen()).held.count).toBe(1);

    await adele.press('Cancel held transactions');
    await lose(adele, 'post /v1/accounts/{account}/cancel-held', () => adele.press('Cancel them'));
    await closes(adele);
    expect(await text(adele)).not.toMatch(/Held:|0 transactions/);
    expect((await read(`/v1/transactions/${id}`)).cancelled).toBe(true);

    await adele.press('Unfreeze');
    await lose(adele, 'post /v1/accounts/{account}/unfreeze', () => adele.press('Unfreeze account'));
    await adele.button('Freeze').waitFor();
    await closes(adele);
    expect([await frozen(), await received()]).toEqual([undefined, 0n]);

    await adele.press('Freeze all accounts');
    await lose(adele, 'post /v1/accounts/freeze', () => adele.press('Freeze them all'));
    await settles(adele, 'This account is frozen');
    await signed('adele', '/v1/accounts/default/unfreeze');
  }

  /** The debit uses a nonce that the gateway cannot explain, so no payment can follow it. */
  async function acknowledge(adele: Tab): Promise<void> {
    const { chain, token } = bank;
    const from = (await read('/v1/accounts')).accounts[0].address;
    await chain.rpc('anvil_impersonateAccount', [from]);
    await chain.rpc('eth_sendTransaction', [
      { from, to: token, data: transferData(addressOf('issuer'), 1n), gasPrice: '0x0' },
    ]);
    const statement = () => read(`/v1/statement?token=${token}`);
    await expect.poll(statement).toMatchObject({ unrecorded: 1 });
    await open(adele, 'Statement');
    await adele.press('Show statement');
    await adele.press('Acknowledge');
    await loseAndRepeat(adele, 'post /v1/statement/acknowledge', 'Acknowledge debit', () =>
      adele.submit({ Reason: 'Clawback' }),
    );
    await closes(adele);
    await settles(adele, 'Clawback');
    expect((await statement()).unrecorded).toBe(0);
  }

  async function requestQuorum(adele: Tab): Promise<void> {
    await enrol('boris', 'administrator');
    await open(adele, 'Setup');
    await lose(adele, 'post /v1/quorum', () => adele.press('Request the quorum'));
    await settles(adele, '1 of 2 administrators have confirmed it');
    expect((await read('/v1/changes')).changes).toMatchObject([{ kind: 'quorum', state: 'pending' }]);
  }

  async function signOut(anna: Tab): Promise<void> {
    await lose(anna, 'delete /v1/sessions/{id}', () => anna.press('Sign out'));
    await anna.press('Yes');
    await anna.sees('You are signed out', 'may still be open');
    expect(await bank.rest('anna', '/v1/sessions')).toEqual({ sessions: [] });
  }

  // One story covers every write of the page. Beside other tests on a slow host, it takes over three minutes.
  test('says what is true after the response to each write is lost', { timeout: 420_000 }, async () => {
    const adele = await visit('adele');
    await setUp(adele);
    await enrol('anna');
    const [paula, anna] = [await visit('paula'), await visit('anna')];
    await setPasswords(paula);
    await pay(paula);
    await decideRequests(paula, anna);
    await decideProposals(paula, adele);
    await manageUser(adele);
    await freeze(adele);
    await requestQuorum(adele);
    await acknowledge(adele);
    await signOut(anna);
    expect(responses.uncovered()).toEqual([]);
  });
});
