import { MAX_FILE_ROWS, type PaymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Bench } from '../bench.ts';
import { Connections } from '../connections.ts';
import { PAYEE } from './chain.ts';
import { mine, readBlocks, settled } from './mining.ts';
import { inTurns, medians, pairText } from './rounds.ts';
import { sustainedRate } from './sustained-rate.ts';
import { missing, TestBed } from './test-bed.ts';

const ROUNDS = 3;
const WARM_UP = 2_000;

type Bed = Awaited<ReturnType<TestBed['single']>>;

const name = {
  rate: 'gateway.file_rate_ratio',
  perS: 'gateway.file_per_s',
  gasUsed: 'gateway.file_gas_used_ratio',
  time: 'gateway.file_time_ratio',
};

/** Measures the largest payment file against as many eth_sendTransaction calls with a gas limit. */
export const fileBench: Bench = {
  figures: Object.values(name),
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const bed = await testBed.single();
    await payFile(bed, WARM_UP);
    await sendUnchecked(bed, WARM_UP);
    const sides = { ours: () => measure(bed, payFile), baseline: () => measure(bed, sendUnchecked) };
    const pairs = await inTurns(ROUNDS, sides, (pair) => log(`file/unchecked: ${pairText(pair)}`));
    const { ratio, ours } = medians(pairs, 'minedPerS');
    return [
      { name: name.rate, value: ratio, goal: { comparison: '>=', value: 1 } },
      { name: name.perS, value: ours },
      { name: name.gasUsed, value: medians(pairs, 'gasUsed').ours },
      { name: name.time, value: medians(pairs, 'seconds').ratio },
    ];
  },
};

async function measure(bed: Bed, pay: typeof payFile): Promise<Record<'minedPerS' | 'gasUsed' | 'seconds', number>> {
  const { chain, postgres } = bed;
  const head = async (): Promise<number> => Number(await chain.call('eth_blockNumber'));
  await settled(postgres);
  const [first, started] = [(await head()) + 1, performance.now()];
  await pay(bed, MAX_FILE_ROWS);
  const seconds = (performance.now() - started) / 1_000;
  const blocks = (await readBlocks(chain, first, await head())).filter(({ transactions }) => transactions > 0);
  const inner = blocks.slice(1, -1);
  const gasUsed = inner.reduce((sum, block) => sum + block.gasUsed, 0) / inner.length;
  return { minedPerS: sustainedRate(blocks), gasUsed, seconds };
}

async function sendUnchecked({ chain, gateway }: Bed, count: number): Promise<void> {
  await mine(chain, [gateway.endpoint], new Array<string>(count).fill(chain.unsigned(gateway.address)));
}

/** Sends the requests of `kubectl quorum pay --file`, from the dry run to the result of each row. */
async function payFile({ chain, gateway }: Bed, count: number): Promise<void> {
  using connections = await Connections.open({ ...gateway.endpoint, path: '/v1/payment-files' }, 1);
  const rows = Array.from({ length: count }, () => `${PAYEE},0.01,${crypto.randomUUID()}\n`);
  const body = { file: btoa(`recipient,amount,reference\n${rows.join('')}`), token: chain.contract, wait: 5 };
  const post = async (more: object): Promise<PaymentFile> =>
    JSON.parse(await connections.post(JSON.stringify({ ...body, ...more })));
  let file = await post({ dryRun: true });
  while (file.state === 'allowed' || file.state === 'paying') file = await post({ run: file.run });
  if (file.state !== 'paid') throw new Error(`the file was not paid: ${JSON.stringify(file.errors?.[0] ?? file)}`);
}
