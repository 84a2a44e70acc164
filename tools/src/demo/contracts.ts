/** Demo steps through a proxy: a checked ERC-20 transfer and a private transaction. */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { namedTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/named-token.ts';
import { dataLength, Interface, parseUnits } from 'ethers';
import { RECEIVER } from './commands.ts';

const UNIT = { symbol: 'EURT', decimals: 6 };
const SUPPLY = parseUnits('1000', UNIT.decimals);
const TIMEOUT_MS = 120_000;
const erc20 = new Interface(['function balanceOf(address) view returns (uint256)']);

type Log = (line: string) => void;

interface Receipt {
  readonly status: string;
  readonly transactionHash: string;
  readonly contractAddress: string;
  readonly blockNumber: string;
}

const waitFor = <T>(what: string, probe: () => Promise<T>): Promise<NonNullable<T>> =>
  until(probe, what, TIMEOUT_MS, 250);

async function post<T>(url: string, body: object, headers: Record<string, string> = {}): Promise<T> {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  return (await response.json()) as T;
}

/** Retries retryable errors, because Tessera needs a few seconds to find its peers. */
export async function call<T>(url: string, method: string, ...params: unknown[]): Promise<T> {
  type Reply = { result: T; error?: { message: string; data?: { retryable?: boolean } } };
  const once = { 'idempotency-key': crypto.randomUUID() };
  const deadline = performance.now() + TIMEOUT_MS;
  for (;;) {
    const { result, error } = await post<Reply>(url, { jsonrpc: '2.0', id: 1, method, params }, once);
    if (error === undefined) return result;
    if (error.data?.retryable !== true || performance.now() > deadline) throw new Error(`${method}: ${error.message}`);
    await sleep(1_000);
  }
}

/** @throws unless the transaction is mined and succeeds */
export async function waitForReceipt(url: string, hash: string): Promise<Receipt> {
  const readReceipt = () => call<Receipt | null>(url, 'eth_getTransactionReceipt', hash);
  const receipt = await waitFor(`receipt of ${hash}`, readReceipt);
  if (receipt.status !== '0x1') throw new Error(`transaction ${hash} failed`);
  return receipt;
}

/** Waits for the block, because the next request may reach another node. */
async function reachBlock(url: string, block: string): Promise<void> {
  await waitFor(`block ${Number(block)}`, async () => Number(await call(url, 'eth_blockNumber')) >= Number(block));
}

/** Deploys a token whose whole supply belongs to `from`. */
export async function deployToken(url: string, from: string, privateFor?: readonly string[]): Promise<Receipt> {
  const data = namedTokenCreation(from, SUPPLY, UNIT);
  return waitForReceipt(url, await call<string>(url, 'eth_sendTransaction', { from, data, privateFor }));
}

/** Returns a balance in token units, or undefined if the node sees no such contract. */
async function balanceOf(url: string, token: string, holder: string): Promise<string | undefined> {
  const data = erc20.encodeFunctionData('balanceOf', [holder]);
  const result = await call<string>(url, 'eth_call', { to: token, data }, 'latest');
  return result === '0x' ? undefined : formatAmount(BigInt(result), UNIT);
}

export async function showTransfers(url: string, token: string, log: Log): Promise<void> {
  log(`deployed an ERC-20 token at ${token}; alpha holds ${formatAmount(SUPPLY, UNIT)}`);
  type Reply = { state?: string; hash?: string; receivedText?: string; reason?: string; detail?: string };
  const transfer = (amount: string) =>
    post<Reply>(`${url}/v1/transfers`, { token, receiver: RECEIVER, amount, amountUnits: 'token', wait: 60 });

  const sent = await transfer('12.5');
  if (sent.state !== 'mined' || sent.receivedText !== '12.50 EURT') {
    throw new Error(`expected a mined transfer of 12.5, got ${JSON.stringify(sent)}`);
  }
  log(`transfer of 12.50 EURT: mined, and its Transfer event confirms ${sent.receivedText}: ${sent.hash}`);

  const refused = await transfer('5000');
  if (refused.reason !== 'insufficient_funds') {
    throw new Error(`expected the transfer of 5000 to be refused, got ${JSON.stringify(refused)}`);
  }
  log('transfer of 5,000.00 EURT: refused before signing, because it exceeds the balance');
}

/** Reads a token that `from` deployed privately for bravo. Returns the lines to print. */
export async function readPrivate(
  urls: Readonly<Record<'bravo' | 'charlie', string>>,
  from: string,
  { contractAddress: token, transactionHash, blockNumber }: Receipt,
): Promise<string[]> {
  const balance = await waitFor('private token at bravo', () => balanceOf(urls.bravo, token, from));
  await reachBlock(urls.charlie, blockNumber);
  const { input } = await call<{ input: string }>(urls.charlie, 'eth_getTransactionByHash', transactionHash);
  if (dataLength(input) !== 64 || (await balanceOf(urls.charlie, token, from)) !== undefined) {
    throw new Error(`charlie can read the private transaction ${transactionHash}`);
  }
  return [
    `alpha deployed a second token, private for bravo: ${transactionHash}`,
    `bravo reads alpha's balance: ${balance}`,
    `charlie sees no contract, only a digest of ${dataLength(input)} bytes`,
  ];
}
