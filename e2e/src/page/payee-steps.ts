/** The browser steps that propose payees, for tests and cluster scenarios. */
import type { Tab } from './tab.ts';

/** Fills in the open dialog, and waits for the review. Omit `address` if the dialog has it already. */
export async function reviewPayee(tab: Tab, name: string, address?: string): Promise<void> {
  await tab.submit({ Name: name, ...(address && { Address: address }) });
  await tab.button('Send proposal').waitFor();
}

/** Chooses a file in the open dialog, and asks for its review. */
export async function uploadPayees(tab: Tab, csv: string | Buffer): Promise<void> {
  const file = { name: 'payees.csv', mimeType: 'text/csv', buffer: Buffer.from(csv) };
  await tab.page.getByLabel('Payee file').setInputFiles(file);
  await tab.press('Review proposal');
}

/**
 * Sends the reviewed proposal, and closes the dialog.
 * @param password omit it if the tab has a session
 */
export async function sendProposal(tab: Tab, password?: string): Promise<void> {
  await tab.press('Send proposal');
  if (password !== undefined) await tab.submit({ 'Signing password': password });
  await tab.sees('Proposal sent');
  await tab.press('Close');
}

/** Proposes a payee from any view, and ends under Payees. See `sendProposal` for `password`. */
export async function proposePayee(tab: Tab, name: string, address: string, password?: string): Promise<void> {
  await tab.press('Payees');
  await tab.press('Propose a payee');
  await reviewPayee(tab, name, address);
  await sendProposal(tab, password);
}

/** Like `proposePayee`, for the rows of a CSV file with the columns name and address. */
export async function proposePayeeFile(tab: Tab, csv: string | Buffer, password?: string): Promise<void> {
  await tab.press('Payees');
  await tab.press('Propose from a file');
  await uploadPayees(tab, csv);
  await sendProposal(tab, password);
}
