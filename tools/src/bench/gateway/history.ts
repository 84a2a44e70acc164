import { randomUUID } from 'node:crypto';
import type { TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import type { TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import type { Bench } from '../bench.ts';
import { Connections } from '../connections.ts';
import { openLoop } from '../open-loop.ts';
import { treeCpuSeconds } from '../processes.ts';
import { scaled } from '../scale.ts';
import type { TokenChain } from './chain.ts';
import { medians, type Pair, pairText } from './rounds.ts';
import { storeHistory } from './stored-history.ts';
import { IN_FLIGHT, missing, TestBed } from './test-bed.ts';

const ROUNDS = 5;
const PER_SECOND = 100;
/** All rounds together span one period of the slowest background loop, audit log verification. */
const SECONDS = 5;
/** Includes one warm-up round. */
const SENDS = (ROUNDS + 1) * PER_SECOND * SECONDS;
const SMALL = scaled(17_000);
/** Ten times what the small database holds after the last round. */
const LARGE = 10 * (SMALL + SENDS);

const name = {
  ratio: 'gateway.history_cpu_ratio',
  cpu: 'gateway.history_cpu_us',
  database: 'gateway.history_database_cpu_ratio',
  latency: 'gateway.history_p50_ratio',
};

type Sample = Record<'cpuUs' | 'databaseUs' | 'p50Ms', number>;

interface Signer {
  readonly token: TestToken;
  readonly postgres: TestPostgres;
  readonly address: string;
}

/**
 * Measures the cost of a send with ten times the stored transactions. Two gateways, each with its own database, get the
 * same load at the same time.
 */
export const historyBench: Bench = {
  figures: Object.values(name),
  missing,
  async run(log) {
    await using testBed = new TestBed();
    log(`history: storing ${LARGE} and ${SMALL} transactions`);
    const [large, small] = [await signerWith(testBed, LARGE), await signerWith(testBed, SMALL)];
    const chain = await testBed.chain({ [large.address]: LARGE, [small.address]: SMALL });
    const sides = [await side(testBed, chain, large), await side(testBed, chain, small)] as const;
    const pairs: Pair<Sample>[] = [];
    for (let round = 0; round <= ROUNDS; round++) {
      const [ours, baseline] = await Promise.all([sides[0](), sides[1]()]);
      if (round === 0) continue;
      pairs.push({ ours, baseline });
      log(`history, large/small: ${pairText({ ours, baseline })}`);
    }
    // Sums, because a median would drop the rounds in which a background loop ran.
    const sum = (sideName: keyof Pair<Sample>, key: keyof Sample) =>
      pairs.reduce((total, pair) => total + pair[sideName][key], 0);
    return [
      {
        name: name.ratio,
        value: sum('ours', 'cpuUs') / sum('baseline', 'cpuUs'),
        goal: { comparison: '<=', value: 1.1 },
      },
      { name: name.cpu, value: sum('ours', 'cpuUs') / ROUNDS },
      { name: name.database, value: sum('ours', 'databaseUs') / sum('baseline', 'databaseUs') },
      { name: name.latency, value: medians(pairs, 'p50Ms').ratio },
    ];
  },
};

async function signerWith(testBed: TestBed, transactions: number): Promise<Signer> {
  const [token, postgres] = [await testBed.token(), await testBed.postgres()];
  const key = token.record.keys[0]!;
  const address = key.address.toLowerCase();
  await storeHistory(postgres, { address, keyId: key.id }, transactions);
  return { token, postgres, address };
}

/**
 * Starts a gateway and returns a function that measures one round. CPU time covers the gateway, the HSM process and
 * Postgres, including background work.
 */
async function side(
  testBed: TestBed,
  chain: TokenChain,
  { token, postgres, address }: Signer,
): Promise<() => Promise<Sample>> {
  const gateway = await testBed.gateway(chain, token, postgres);
  const connections = testBed.use(await Connections.open(gateway.endpoint, IN_FLIGHT));
  const call = chain.unsigned(address);
  const send = () => connections.result(call, `idempotency-key: ${randomUUID()}`);
  return async () => {
    const [own, database] = [treeCpuSeconds(gateway.pid), treeCpuSeconds(postgres.pid!)];
    const { p50, failed } = await openLoop(PER_SECOND, SECONDS, send);
    if (failed > 0) throw new Error(`${failed} sends failed`);
    const us = (seconds: number) => (seconds / (PER_SECOND * SECONDS)) * 1e6;
    const databaseUs = us(treeCpuSeconds(postgres.pid!) - database);
    return { cpuUs: us(treeCpuSeconds(gateway.pid) - own) + databaseUs, databaseUs, p50Ms: p50 };
  };
}
