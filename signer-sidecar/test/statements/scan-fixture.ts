/** Scans on anvil, which can lose blocks and impersonate keys, with the embedded database. Each test has a new key. */

import { type Statement, statementJson } from '@quorum-operator/common/contracts/statement.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import { getCreateAddress, toQuantity, Wallet, ZeroAddress } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach } from 'vitest';
import { type ChainClient, getHead, getNonce } from '../../src/adapters/geth/chain.ts';
import { UpstreamRpcError } from '../../src/adapters/geth/node-errors.ts';
import { TokenUnits } from '../../src/adapters/geth/token-units.ts';
import { Upstream } from '../../src/adapters/geth/upstream.ts';
import { EmbeddedStore } from '../../src/adapters/store/embedded.ts';
import { Accounts, bindAccounts } from '../../src/features/accounts/accounts.ts';
import { readFeed } from '../../src/features/events/feed.ts';
import { publishEvents } from '../../src/features/events/rows.ts';
import { PolicyHistory } from '../../src/features/policies/history.ts';
import { followHoldings, type StatementContext } from '../../src/features/statements/holdings.ts';
import { readHealth } from '../../src/features/statements/rows.ts';
import { blockIdOf } from '../../src/features/statements/scan.ts';
import { Scanner } from '../../src/features/statements/scanner.ts';
import { type StatementQuery, writeStatement } from '../../src/features/statements/statement.ts';
import { type MarketToken, marketCall, marketTokenCreation } from '../erc20/market.ts';
import { TestChain } from '../gateway/gateway-fixture.ts';

const log = pino({ level: 'silent' });

export const payer = `0x${'cd'.repeat(20)}`;
export let anvil: TestChain;
export let store: EmbeddedStore;
export let context: StatementContext;
export let own: string;
export let token: string;
/** A test's stand-in for a fault of the node. It gets each single call's result. */
export const node: { alter?: ((method: string, params: unknown[], result: unknown) => unknown) | undefined } = {};
let upstream: Upstream;
/** The node has no state between the genesis and this block. */
let prunedBelow: number;

const chain: ChainClient = {
  batch: (...batch) => upstream.batch(...batch),
  async call(method, params, options) {
    const block = /call|Balance|Code|Count/.test(method) ? Number(params[1]) : 0;
    if (block > 0 && block < prunedBelow)
      throw new UpstreamRpcError(method, { code: -32000, message: 'missing trie node' });
    return node.alter
      ? node.alter(method, params, await upstream.call(method, params))
      : upstream.call(method, params, options);
  },
};

export function setUpScans(): void {
  beforeAll(async () => {
    store = new EmbeddedStore('memory://', log);
    anvil = await TestChain.start('istanbul', ['--no-mining', '--auto-impersonate', '--order', 'fifo']);
    upstream = new Upstream(anvil.url);
    await anvil.rpc('anvil_setBlockTimestampInterval', [10]);
    await anvil.rpc('anvil_setBalance', [payer, '0xffffff']);
    await store.whenReady();
  }, 120_000);
  afterAll(() => Promise.all([upstream.close(), anvil.stop(), store.close()]));

  beforeEach(async () => {
    await store.query('TRUNCATE statement_scans, statement_entries, debit_authorizations, events, event_outbox');
    [prunedBelow, node.alter] = [0, undefined];
    own = Wallet.createRandom().address.toLowerCase();
    await newToken();
    const accounts = new Accounts([{ name: 'default', address: own, keyId: '01' }]);
    await bindAccounts(store, accounts, { chainId: 1, genesisSha256: 'a', configHash: 'b' });
    const engine = { snapshot: () => ({ ...compilePolicies([]), statementTokens: [token] }) };
    const policies = { engine, history: new PolicyHistory(store, 'alpha', engine) } as never;
    const state = {
      tesseras: () => [],
      atParty: (_: string, work: (party: ChainClient) => unknown) => work(chain),
    } as never;
    context = { store, chain, state, accounts, policies, units: new TokenUnits(upstream) };
  });
}

/** Returns the time of the last block. */
export async function mine(blocks = 1): Promise<string> {
  await anvil.rpc('anvil_mine', [toQuantity(blocks)]);
  return blockIdOf(await getHead(upstream)).time;
}

/** Adds a transaction to the next block, and returns its hash. By default, the payer calls the token. */
export function submit(fields: object): Promise<string> {
  return anvil.rpc('eth_sendTransaction', [
    { from: payer, to: token, gas: '0x400000', gasPrice: '0x0', ...fields },
  ]) as Promise<string>;
}

export const send = (fields: object): Promise<string> => submit(fields).then(() => mine());

export async function deploy(data: string): Promise<string> {
  const nonce = await getNonce(upstream, payer);
  await send({ to: undefined, data });
  return getCreateAddress({ from: payer, nonce }).toLowerCase();
}

/** Replaces the followed token. */
export async function newToken(kind?: MarketToken): Promise<void> {
  token = await deploy(marketTokenCreation(kind));
  await send({ data: marketCall('move', ZeroAddress, payer, 1_000_000, 1) });
}

export async function prune(): Promise<void> {
  prunedBelow = Number((await getHead(upstream)).number);
}

export async function catchUp(maxBytes = Infinity): Promise<void> {
  const scanner = () => new Scanner(context, maxBytes);
  do await followHoldings(context);
  while ((await scanner().review()) || (await scanner().forwards()) || (await scanner().backwards()));
}

export async function statement(asset: string, period: Partial<StatementQuery> = {}): Promise<Statement> {
  const parts: string[] = [];
  const query = { account: context.accounts.all()[0]!, token: asset, withDecoys: false, ...period };
  await writeStatement(context, query, statementJson, async (text) => void parts.push(text));
  return JSON.parse(parts.join(''));
}

export async function events(): Promise<string[]> {
  await publishEvents(store);
  const page = await readFeed({ ...context, log }, { after: undefined, limit: 100 });
  return page.events.map(({ type, data }) => `${type} ${data.direction} ${data.amount}`);
}

/** Returns the value of the critical alert's metric for the token. */
export async function alerts(): Promise<number> {
  return (await readHealth(store, [own])).find((scan) => scan.token === token)!.unrecorded;
}
