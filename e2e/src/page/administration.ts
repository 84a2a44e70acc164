/** Browser steps that set up a signer and manage its users. Each step takes a tab that is signed in. */
import type { Locator } from 'playwright-core';
import { PASSWORD } from './bank.ts';
import type { Tab } from './tab.ts';

export interface Invitee {
  readonly subject: string;
  readonly name?: string;
  readonly role?: 'user' | 'administrator';
}

export const newPassword = (password = PASSWORD): Record<string, string> => ({
  'New signing password': password,
  'Repeat the password': password,
});

export const open = (tab: Tab, section: string): Promise<void> => tab.press(section, tab.page.getByRole('navigation'));

/** Waits for an outcome, and enters the signing password if the tab has no session yet. */
export async function signUntil(tab: Tab, outcome: Locator): Promise<void> {
  const prompt = tab.page.getByLabel('Signing password', { exact: true });
  await prompt.or(outcome).first().waitFor();
  if (await prompt.isVisible()) await tab.submit({ 'Signing password': PASSWORD });
  await outcome.waitFor();
}

export async function becomeFirstAdministrator(tab: Tab, pin: string): Promise<void> {
  await open(tab, 'Setup');
  await tab.submit({ 'Initial PIN': pin, ...newPassword() });
  await tab.button('Rotate the PIN').waitFor();
}

export async function rotatePin(tab: Tab): Promise<void> {
  await open(tab, 'Setup');
  await tab.press('Rotate the PIN');
  await signUntil(tab, tab.page.getByText('The PIN is random'));
}

/** Submits the form of an invitation. `readCode` or `followChange` comes next. */
export async function requestInvitation(tab: Tab, { subject, name = '', role = 'user' }: Invitee): Promise<void> {
  await open(tab, 'Users');
  await tab.press('Invite a user');
  await tab.page.getByLabel('Role', { exact: true }).selectOption(role);
  await tab.submit({ 'User ID': subject, ...(name && { 'Name (optional)': name }) });
}

export async function readCode(tab: Tab): Promise<string> {
  const shown = tab.page.getByRole('dialog').locator('.whole');
  await signUntil(tab, shown);
  const code = (await shown.textContent())!;
  await tab.press('Done');
  return code;
}

/** Opens the change of a request that needs the quorum, and returns its URL. */
export async function followChange(tab: Tab): Promise<string> {
  await signUntil(tab, tab.page.getByRole('link', { name: 'See the change' }));
  await tab.press('See the change');
  await tab.sees('Not in effect yet');
  return tab.page.url();
}

/** Returns the code. With the quorum on, `confirmers` are the other administrators whom it needs. */
export async function invite(tab: Tab, invitee: Invitee, ...confirmers: Tab[]): Promise<string> {
  await requestInvitation(tab, invitee);
  if (confirmers.length > 0) {
    const url = await followChange(tab);
    for (const confirmer of confirmers) await confirmChange(confirmer, url);
    await tab.press('Get the code');
  }
  return readCode(tab);
}

export async function redeem(tab: Tab, code: string): Promise<void> {
  await tab.press('Redeem an invitation');
  await tab.submit({ 'Invitation code': code, ...newPassword() });
  await tab.page.getByLabel('Invitation code').waitFor({ state: 'detached' });
  await tab.page.getByRole('link', { name: 'Change your password' }).waitFor();
}

/** Requests a quorum of two, and returns the URL of its change. */
export async function requestQuorum(tab: Tab): Promise<string> {
  await open(tab, 'Setup');
  await tab.press('Request the quorum');
  await signUntil(tab, tab.page.getByText('Not in effect yet'));
  return tab.page.url();
}

/** A URL of the same page changes only its fragment, so the tab stays signed in. */
export async function confirmChange(tab: Tab, url: string): Promise<void> {
  await tab.page.goto(url);
  await tab.sees('Not in effect yet');
  await tab.press('Confirm');
  await signUntil(tab, tab.page.locator('main:not(:has(button:text-is("Confirm")))'));
}

export const rowOf = ({ page }: Tab, subject: string): Locator =>
  page
    .getByRole('table', { name: 'users', exact: true })
    .getByRole('row')
    .filter({ has: page.locator('[data-column=User]').getByText(subject, { exact: true }) });

/** Opens the dialog of an action in a user's row. */
export async function chooseAction(tab: Tab, subject: string, action: string): Promise<void> {
  await open(tab, 'Users');
  await tab.press(action, rowOf(tab, subject));
}

/** `confirmers` are needed to disable an administrator while the quorum is on. */
export async function disable(tab: Tab, subject: string, ...confirmers: Tab[]): Promise<void> {
  await chooseAction(tab, subject, 'Disable');
  await tab.press('Disable user');
  if (confirmers.length > 0) {
    const url = await followChange(tab);
    for (const confirmer of confirmers) await confirmChange(confirmer, url);
    await open(tab, 'Users');
  }
  await rowOf(tab, subject).getByText('Disabled', { exact: true }).waitFor();
}
