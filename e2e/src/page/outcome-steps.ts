/** Browser steps that wait for the outcome of a write. */
import { expect } from 'vitest';
import type { Tab } from './tab.ts';

export const text = async ({ page }: Tab): Promise<string> => (await page.locator('body').allInnerTexts()).join();

export const closes = ({ page }: Tab): Promise<void> => page.getByRole('dialog').waitFor({ state: 'detached' });

/** Waits for texts, and until nothing beside them reports a failure or a doubt. */
export async function settles(tab: Tab, ...texts: string[]): Promise<void> {
  await tab.sees(...texts);
  await expect.poll(() => text(tab)).not.toMatch(/did not respond|Outcome unknown|Could not load|not found/);
}
