/** Drops the responses to the page's writes, and keeps track of the writes that have had one dropped. */
import { PAGE_WRITES, type PageWrite } from '@quorum-operator/common/contracts/page-writes.ts';
import type { Request, Route } from 'playwright-core';
import { expect } from 'vitest';
import type { Tab } from './tab.ts';

function matches(write: PageWrite, request: Request): boolean {
  const pattern = new RegExp(`^${write.replace(/\{\w+\}/g, '[^/]+')}$`);
  const isSame = pattern.test(`${request.method().toLowerCase()} ${new URL(request.url()).pathname}`);
  return isSame && request.postDataJSON()?.dryRun !== true;
}

export class LostResponses {
  readonly #covered = new Set<string>();

  /** Runs `act`, lets the gateway execute the write that it causes, and drops the response. */
  async lose({ page }: Tab, write: PageWrite, act: () => Promise<unknown>): Promise<void> {
    let isLost = false;
    const drop = async (route: Route): Promise<void> => {
      if (isLost || !matches(write, route.request())) return route.fallback();
      const response = await route.fetch();
      // The page opens a session, and sends the request again.
      if (response.status() === 401) return route.fulfill({ response });
      isLost = true;
      await route.abort('connectionreset');
    };
    await page.route('**/v1/**', drop);
    await act();
    await expect.poll(() => isLost, { message: `the page sends ${write}` }).toBe(true);
    this.#covered.add(write);
  }

  uncovered(): string[] {
    return Object.keys(PAGE_WRITES).filter((write) => !this.#covered.has(write));
  }
}
