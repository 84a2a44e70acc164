/** Decides which keys and tokens have a scan. Each gateway does so for its own signer, since signers can share a database. */
import { getBalance, getHead, getNonce } from '../../adapters/geth/chain.ts';
import { balanceAt } from '../../adapters/geth/erc20.ts';
import type { Store } from '../../adapters/store/store.ts';
import { listedTokens } from '../balances/balances.ts';
import type { ViewContext } from '../payments/context.ts';
import { atNode, type NodeContext } from './read.ts';
import { putScan, readScans } from './rows.ts';
import type { Holding } from './scan.ts';
import { blockIdOf, isSameHolding, NATIVE } from './scan.ts';

export interface StatementContext extends NodeContext, ViewContext {
  readonly store: Store;
}

export const recordsPrivateTokens = ({ policies }: StatementContext): boolean =>
  policies?.engine.snapshot()?.settings.recordPrivateTransfers === true;

/** Throws RpcError if the policies are not loaded. */
export function followedTokens(context: StatementContext): string[] {
  return [NATIVE, ...listedTokens(context)];
}

/** Starts, resumes and stops scans. A token that cannot be read yet is tried again in the next call. */
export async function followHoldings(
  context: StatementContext,
  tokens: readonly string[] = followedTokens(context),
): Promise<void> {
  const { store, accounts, state } = context;
  const listed = followedTokens(context);
  const keys = accounts.known().map(({ address }) => address);
  const scans = (await readScans(store)).filter(({ address }) => keys.includes(address));
  for (const scan of scans) {
    const followed = listed.includes(scan.token) && (scan.tessera === null || recordsPrivateTokens(context));
    if (followed !== scan.followed) await putScan(store, { ...scan, followed });
  }
  const served = scans.filter(({ tessera }) => tessera === null || state?.tesseras().includes(tessera));
  const failures: unknown[] = [];
  for (const holding of keys.flatMap((address) => tokens.map((token) => ({ address, token })))) {
    if (listed.includes(holding.token) && !served.some((scan) => isSameHolding(scan, holding)))
      await startScan(context, holding).catch((error: unknown) => failures.push(error));
  }
  if (failures.length > 0) throw failures[0];
}

async function startScan(context: StatementContext, holding: Holding): Promise<void> {
  const { address, token } = holding;
  for (const tessera of await statesOf(context, token)) {
    const range = await atNode(context, tessera, async (node) => {
      const head = blockIdOf(await getHead(node));
      const { block } = head;
      const held = await (token === NATIVE ? getBalance(node, address, block) : balanceAt(node, token, address, block));
      if (held === undefined) return undefined;
      const from = { block, balance: String(held), nonce: await getNonce(node, address, block) };
      // A key that has sent nothing has given no allowance.
      const reviewed = token === NATIVE || from.nonce === 0 ? block : 0;
      return { from, to: { ...head, balance: from.balance }, anchor: block, checked: block, reviewed };
    });
    if (range !== undefined) return putScan(context.store, { ...holding, tessera, followed: true, range });
  }
}

/** Lists the Tesseras that may have a token, or null for the public state. An unused address may yet become either. */
async function statesOf(context: StatementContext, token: string): Promise<(string | null)[]> {
  const tesseras = context.state?.tesseras() ?? [];
  if (token === NATIVE || tesseras.length === 0 || (await context.state!.kindOf(token)) === 'public') return [null];
  const parties: string[] = [];
  for (const tessera of recordsPrivateTokens(context) ? tesseras : []) {
    if ((await atNode(context, tessera, (node) => context.state!.kindOf(token, node))) === 'private')
      parties.push(tessera);
  }
  return parties;
}
