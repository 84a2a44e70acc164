/** Payments, approvals, credits, settlements, a flood and one theft, while gateways and the reader of their events get SIGKILL. */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@quorum-operator/common/test/until.ts';
import { AGENT_CREATION, marketCall, marketTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/market.ts';
import { type Reply, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { toBeHex, ZeroAddress } from 'ethers';
import fc from 'fast-check';
import { THIEF } from './books.ts';
import type { ReaderProcess } from './reader-process.ts';
import { erc20, type Treasury } from './treasury.ts';

const PAYERS = 4;
const APPROVAL_ABOVE = 60;

const step = fc.record({
  gateway: fc.constantFrom(0, 1),
  delayMs: fc.nat(600),
  amount: fc.integer({ min: 1, max: 100 }),
  decision: fc.constantFrom('approve', 'approve', 'reject'),
});
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

const stepsOf = (seed: number, numRuns: number): Step[] => fc.sample(step, { seed, numRuns, unbiased: true });

/**
 * Leaves the reader running.
 * @returns a new token, and "recipient amount" of each payment that a gateway reported as signed
 */
export async function payDuringKills(
  treasury: Treasury,
  reader: ReaderProcess,
  seed: number,
  kills: number,
): Promise<{ token: string; accepted: string[] }> {
  const token = await treasury.sendFromOutside(null, marketTokenCreation());
  await treasury.sendFromOutside(token, marketCall('move', ZeroAddress, treasury.outsider, 10n ** 9n, 1));
  const receive = (amount: number): Promise<unknown> =>
    Promise.all([
      treasury.sendFromOutside(token, erc20.encodeFunctionData('transfer', [treasury.account, amount])),
      treasury.priced && treasury.fund(treasury.account, BigInt(amount)),
    ]);
  await receive(1_000_000);
  const approval = { above: String(APPROVAL_ABOVE), count: 1, roles: ['approver'] };
  await treasury.declare([
    { name: 'kills', roles: ['payer'], tokens: [{ address: token, approval }] },
    { name: 'trade', users: [{ subject: 'dave' }] },
  ]);

  const accepted: string[] = [];
  let payees = 0x10_000;
  const payNext = async (next: Step): Promise<void> => {
    const receiver = toBeHex(payees++, 20);
    if (await pay(treasury, token, receiver, next)) accepted.push(`${receiver} ${next.amount}`);
  };
  const restartReader = ({ gateway }: Step): Promise<void> =>
    reader.restartAt(gateway).then(() => reader.untilReading());
  const traffic = [
    ({ amount }: Step) => receive(amount),
    ...(await otherMembers(treasury, token)),
    ...Array.from({ length: PAYERS }, () => payNext),
  ];
  // The traffic ends last, because a restarted reader waits for an event.
  const killing = killGateways(treasury, stepsOf(seed, kills));
  const reading = repeatDuring(killing, seed + 1, restartReader);
  const lanes = [killing, reading, ...traffic.map((act, lane) => repeatDuring(reading, seed + 2 + lane, act))];
  // A failure must not leave a lane that starts processes after the test's cleanup.
  await Promise.allSettled(lanes);
  await Promise.all(lanes);
  await reader.restartAt(0);
  return { token, accepted };
}

/** Returns a counterparty's and a flooding member's step. The theft accompanies a settlement, and has its amount. */
async function otherMembers(treasury: Treasury, token: string): Promise<((next: Step) => Promise<unknown>)[]> {
  const { account, outsider } = treasury;
  const exchange = await treasury.sendFromOutside(null, AGENT_CREATION);
  const move = (...values: unknown[]): Promise<string> =>
    treasury.sendFromOutside(token, marketCall('move', ...values));
  let trades = 0;
  const trade = async ({ amount, gateway }: Step): Promise<unknown> => {
    const approval = rpc('eth_sendTransaction', [
      { from: account, to: token, data: marketCall('approve', exchange, 3 * amount), gas: '0x20000' },
    ]);
    const options = { gateway, key: `${token}/${++trades}` };
    const hash = await until(
      async () => (await answered(() => treasury.call('dave', '/', approval, options))).body.result,
    );
    await treasury.chain.waitForTransaction(hash);
    const settlement = marketCall('run', token, marketCall('transferFrom', account, outsider, amount), false);
    return Promise.all([
      trades === 2 && move(account, THIEF, amount, 1),
      treasury.sendFromOutside(exchange, settlement),
    ]);
  };
  return [trade, ({ gateway }) => (gateway === 0 ? move(THIEF, account, 0, 150) : move(account, THIEF, 0, 150))];
}

async function repeatDuring(other: Promise<void>, seed: number, act: (next: Step) => Promise<unknown>): Promise<void> {
  const steps = stepsOf(seed, 5_000);
  void Promise.allSettled([other]).then(() => steps.splice(0));
  for (const next of steps) await sleep(next.delayMs).then(() => act(next));
}

/** Kills the lease holder in three of four steps. Only the first lease runs out by itself, which takes 15 seconds. */
async function killGateways(treasury: Treasury, steps: readonly Step[]): Promise<void> {
  const { store } = treasury;
  const killed: string[] = [];
  for (const [index, { delayMs }] of steps.entries()) {
    const sql = 'SELECT holder FROM ledger_lease WHERE expires_at > now() AND holder <> ALL ($1)';
    const { holder } = await until(async () => (await store.query<{ holder: string }>(sql, [killed]))[0]);
    const leader = holder.startsWith('node-0/') ? 0 : 1;
    // Spans the new holder's first reads, in which it catches up.
    await sleep(4 * delayMs);
    if (index % 4 === 2) {
      await treasury.killGateway(1 - leader);
      continue;
    }
    killed.push(holder);
    const expire = (): Promise<unknown> =>
      store.query('UPDATE ledger_lease SET expires_at = now() WHERE holder = $1', [holder]);
    await treasury.killGateway(leader, index === 0 ? undefined : expire);
  }
}

/** Returns whether the payment was signed. */
async function pay(treasury: Treasury, token: string, receiver: string, next: Step): Promise<boolean> {
  const { gateway, amount, decision } = next;
  const transfer = { token, receiver, amount: String(amount) };
  const { status, body, text } = await answered(() => treasury.pay('alice', transfer, { gateway, key: receiver }));
  if (status >= 300) throw new Error(text);
  if (amount <= APPROVAL_ABOVE) return true;
  const path = `/v1/approvals/${body.id}`;
  const vote = decision === 'approve' ? { wait: 0 } : {};
  const decided = await answered(() => treasury.call('carol', `${path}/${decision}`, vote, { gateway: 1 - gateway }));
  // A repeated decision may find the request closed by the first.
  if (decided.status >= 300 && decided.status !== 409) throw new Error(decided.text);
  return decision === 'approve';
}

/** Repeats a request that lost its connection, or that a starting gateway cannot serve. */
function answered(request: () => Promise<Reply>): Promise<Reply> {
  return until(async () => {
    const reply = await request().catch((error: NodeJS.ErrnoException) => {
      if (!['ECONNRESET', 'ECONNREFUSED', 'EPIPE'].includes(error.code!)) throw error;
      return undefined;
    });
    return reply?.status === 503 ? undefined : reply;
  }, 'a gateway to answer');
}
