import { randomBytes } from 'node:crypto';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { MAX_FILE_ROWS, type PaymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Bench } from '../bench.ts';
import { Connections, type Endpoint } from '../connections.ts';
import { PAYEE } from './chain.ts';
import { mine, readBlocks, settled } from './mining.ts';
import { inTurns, medians, type Pair, pairText } from './rounds.ts';
import { sustainedRate } from './sustained-rate.ts';
import { missing, TestBed } from './test-bed.ts';
import { enrolPayer } from './token-rules.ts';

const ROUNDS = 3;
const WARM_UP = 2_000;

type Bed = Awaited<ReturnType<TestBed['single']>>;
type Sample = Record<'minedPerS' | 'gasUsed' | 'seconds', number>;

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
    const pairs = await compare(await testBed.single(), log);
    const { ratio, ours } = medians(pairs, 'minedPerS');
    return [
      { name: name.rate, value: ratio, goal: { comparison: '>=', value: 1.15 } },
      { name: name.perS, value: ours },
      { name: name.gasUsed, value: medians(pairs, 'gasUsed').ours },
      { name: name.time, value: medians(pairs, 'seconds').ratio },
    ];
  },
};

const atMember = { rate: 'gateway.member_file_rate_ratio', perS: 'gateway.member_file_per_s' };

/** The same at a member, whose transactions four other nodes mine. */
export const memberFileBench: Bench = {
  figures: Object.values(atMember),
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const [token, postgres] = [await testBed.token(), await testBed.postgres()];
    const chain = await testBed.chain({ [token.record.keys[0]!.address]: 0 }, true, { validators: 4, members: 1 });
    const [member] = await chain.members();
    const gateway = await testBed.gateway(chain, token, postgres, { upstream: member!.upstream });
    const { ratio, ours } = medians(await compare({ chain, postgres, gateway }, log), 'minedPerS');
    return [
      { name: atMember.rate, value: ratio },
      { name: atMember.perS, value: ours },
    ];
  },
};

async function compare(bed: Bed, log: (line: string) => void): Promise<Pair<Sample>[]> {
  await payFile(bed, WARM_UP);
  await sendUnchecked(bed, WARM_UP);
  const sides = { ours: () => measure(bed, payFile), baseline: () => measure(bed, sendUnchecked) };
  return inTurns(ROUNDS, sides, (pair) => log(`file/unchecked: ${pairText(pair)}`));
}

const approved = { rate: 'gateway.approved_file_rate_ratio', perS: 'gateway.approved_file_per_s' };

/** The same for a file that needs approval. On both sides, each transfer goes to an address that holds no tokens yet. */
export const approvedFileBench: Bench = {
  figures: Object.values(approved),
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const approval = { above: '0', roles: ['approver'] };
    const bed = await testBed.single((address) => [
      policy.parse({ name: 'approved', roles: ['payer'], tokens: [{ address, approval }] }),
    ]);
    const payer = await enrolPayer(bed.gateway, 'payer', ['payer']);
    const approver = await enrolPayer(bed.gateway, 'approver', ['approver']);
    const ours: typeof payFile = ({ chain }, count) =>
      payApproved(payer, approver, fileOf(chain.contract, count, newPayee));
    const baseline: typeof payFile = (_, count) => sendUnchecked(bed, count, newPayee);
    for (const pay of [ours, baseline]) await pay(bed, WARM_UP);
    const sides = { ours: () => measure(bed, ours), baseline: () => measure(bed, baseline) };
    const rate = medians(
      await inTurns(ROUNDS, sides, (pair) => log(`approved file/unchecked: ${pairText(pair)}`)),
      'minedPerS',
    );
    return [
      { name: approved.rate, value: rate.ratio, goal: { comparison: '>=', value: 1 } },
      { name: approved.perS, value: rate.ours },
    ];
  },
};

const onePayee = (): string => PAYEE;
const newPayee = (): string => `0x${randomBytes(20).toString('hex')}`;

async function measure(bed: Bed, pay: typeof payFile): Promise<Sample> {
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

async function sendUnchecked({ chain, gateway }: Bed, count: number, payee = onePayee): Promise<void> {
  await mine(
    chain,
    [gateway.endpoint],
    Array.from({ length: count }, () => chain.unsigned(gateway.address, payee())),
  );
}

function fileOf(token: string, count: number, payee: () => string): object {
  const rows = Array.from({ length: count }, () => `${payee()},0.01,${crypto.randomUUID()}\n`);
  return { file: btoa(`recipient,amount,reference\n${rows.join('')}`), token };
}

async function post(user: Endpoint, body: object, path = '/v1/payment-files'): Promise<PaymentFile> {
  using connections = await Connections.open({ ...user, path }, 1);
  return JSON.parse(await connections.post(JSON.stringify({ ...body, wait: 5 })));
}

async function untilPaid(first: PaymentFile, next: (last: PaymentFile) => Promise<PaymentFile>): Promise<void> {
  let file = await next(first);
  while (file.state === 'paying') file = await next(file);
  if (file.state !== 'paid') throw new Error(`the file was not paid: ${JSON.stringify(file.errors?.[0] ?? file)}`);
}

/** Sends the requests of `kubectl quorum pay --file`, from the dry run to the result of each row. */
async function payFile({ chain, gateway: { endpoint } }: Bed, count: number): Promise<void> {
  const body = fileOf(chain.contract, count, onePayee);
  await untilPaid(await post(endpoint, { ...body, dryRun: true }), ({ run }) => post(endpoint, { ...body, run }));
}

/** The approver follows the run, as `kubectl quorum approvals approve` does. */
async function payApproved(payer: Endpoint, approver: Endpoint, body: object): Promise<void> {
  await untilPaid(await post(payer, body), ({ approval }) =>
    post(approver, {}, `/v1/approvals/${approval!.id}/approve`),
  );
}
