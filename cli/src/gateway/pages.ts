import { setTimeout as sleep } from 'node:timers/promises';
import { ForeignResponseError, type GatewayClient, GatewayError } from './client.ts';

const PAGE = 200;
const ATTEMPTS = 10;

export const limitOption = { '--limit <N>': 'List only the newest N. Default: no limit' } as const;

export function limitOf(text: string | undefined): number {
  if (text === undefined) return Number.POSITIVE_INFINITY;
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--limit ${text}: expected a positive whole number`);
  return Number(text);
}

export function queryOf(parameters: Readonly<Record<string, string | undefined>>): URLSearchParams {
  return new URLSearchParams(
    Object.entries(parameters).filter((entry): entry is [string, string] => entry[1] !== undefined),
  );
}

/** Reads the pages of `/v1/<list>` before anything is printed, so that a failure leaves no partial list. */
export async function readPages<Item>(
  gateway: GatewayClient,
  list: 'transactions' | 'approvals' | 'changes',
  filters: Readonly<Record<string, string | undefined>>,
  limit: number,
): Promise<Item[]> {
  const items: Item[] = [];
  let before: string | undefined;
  do {
    const query = queryOf({ ...filters, before, limit: String(Math.min(PAGE, limit - items.length)) });
    const page = await readPage<Record<typeof list, Item[]> & { next?: string }>(gateway, `/v1/${list}?${query}`);
    items.push(...page[list]);
    before = page.next;
  } while (before !== undefined && items.length < limit);
  return items;
}

/** A long list can exhaust the user's rate limit. */
export async function readPage<Page>(gateway: GatewayClient, path: string): Promise<Page> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await gateway.call<Page>('GET', path);
    } catch (error) {
      const hasStatus = error instanceof GatewayError || error instanceof ForeignResponseError;
      if (attempt === ATTEMPTS || !hasStatus || error.status !== 429) throw error;
      await sleep(1_000);
    }
  }
}
