import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import type { Bench } from '../bench.ts';
import { Connections } from '../connections.ts';
import { cpuSeconds, treeCpuSeconds } from '../processes.ts';
import { scaled } from '../scale.ts';
import { PAYEE } from './chain.ts';
import { settled } from './mining.ts';
import { inTurns, medians, pairText } from './rounds.ts';
import { IN_FLIGHT, missing, TestBed } from './test-bed.ts';

const ROUNDS = 5;
const TRANSFERS = scaled(2_000);

export type Bed = Awaited<ReturnType<TestBed['single']>>;
type Sample = Record<'perS' | 'cpuUs' | 'gatewayUs' | 'databaseUs' | 'nodeUs', number>;

const name = {
  rate: 'gateway.transfer_rate_ratio',
  cpu: 'gateway.transfer_cpu_ratio',
  perS: 'gateway.transfer_per_s',
  cpuUs: 'gateway.transfer_cpu_us',
  backlog: 'gateway.backlog_cpu_ratio',
};

/** Measures POST /v1/transfers with a reference and an idempotency key, against eth_sendTransaction with a gas limit and neither. */
export const transferBench: Bench = {
  figures: [name.rate, name.cpu, name.perS, name.cpuUs],
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const bed = await testBed.single();
    const side = (checked: boolean) => () => measure(bed, checked, TRANSFERS, () => settled(bed.postgres));
    const sides = { ours: side(true), baseline: side(false) };
    await inTurns(1, sides, () => undefined);
    const pairs = await inTurns(ROUNDS, sides, (pair) => log(`transfer, checked/unchecked: ${pairText(pair)}`));
    const [rate, cpu] = [medians(pairs, 'perS'), medians(pairs, 'cpuUs')];
    return [
      { name: name.rate, value: rate.ratio, goal: { comparison: '>=', value: 0.85 } },
      { name: name.cpu, value: cpu.ratio, goal: { comparison: '<=', value: 1.3 } },
      { name: name.perS, value: rate.ours },
      { name: name.cpuUs, value: cpu.ours },
    ];
  },
};

/** Measures the same transfer behind ten times as many unmined ones, on two halted chains. */
export const backlogBench: Bench = {
  figures: [name.backlog],
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const round = TRANSFERS / 10;
    const side = async (backlog: number) => {
      const bed = await testBed.single();
      // A second validator that does not run halts the chain.
      await bed.chain.call('istanbul_propose', PAYEE, true);
      await until(async () => (await bed.chain.call<string[]>('istanbul_getValidators')).length === 2);
      await measure(bed, true, backlog - (round * ROUNDS) / 2);
      return () => measure(bed, true, round);
    };
    const sides = { ours: await side(10 * TRANSFERS), baseline: await side(TRANSFERS) };
    const pairs = await inTurns(ROUNDS, sides, (pair) => log(`backlog, long/short: ${pairText(pair)}`));
    return [{ name: name.backlog, value: medians(pairs, 'cpuUs').ratio, goal: { comparison: '<=', value: 1.1 } }];
  },
};

/** The rate is that of the responses. The CPU also covers `finish`. */
export async function measure(
  { chain, gateway, postgres }: Bed,
  checked: boolean,
  count: number,
  finish?: () => Promise<void>,
): Promise<Sample> {
  using connections = await Connections.open({ ...gateway.endpoint, path: checked ? '/v1/transfers' : '/' }, IN_FLIGHT);
  const unsigned = chain.unsigned(gateway.address);
  const transfer = async (): Promise<void> => {
    const reference = crypto.randomUUID();
    const body = JSON.stringify({ token: chain.contract, receiver: PAYEE, amount: '1', reference, wait: 0 });
    const response = await connections.post(body, `idempotency-key: ${reference}`);
    if (!response.includes('"state":"sent"')) throw new Error(`the transfer was not sent: ${response}`);
  };
  const cpu = (): number[] => [cpuSeconds(gateway.pid), treeCpuSeconds(postgres.pid!), cpuSeconds(chain.pid)];
  const [before, started] = [cpu(), performance.now()];
  await inParallel(count, IN_FLIGHT, checked ? transfer : async () => void (await connections.result(unsigned)));
  const perS = (count / (performance.now() - started)) * 1_000;
  await finish?.();
  const [gatewayUs = 0, databaseUs = 0, nodeUs = 0] = cpu().map(
    (seconds, at) => ((seconds - before[at]!) / count) * 1e6,
  );
  return { perS, cpuUs: gatewayUs + databaseUs + nodeUs, gatewayUs, databaseUs, nodeUs };
}
