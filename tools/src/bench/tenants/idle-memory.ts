/** The memory of idle tenants' gateways, as the images bundle them, against those of the previous release. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { PREVIOUS_VERSION, runInPreviousRelease } from '../../release/checkout.ts';
import type { Bench } from '../bench.ts';
import { settled } from '../gateway/mining.ts';
import { inTurns, medians, type Pair, pairText } from '../gateway/rounds.ts';
import { missing, TestBed } from '../gateway/test-bed.ts';
import { type Bed, measure } from '../gateway/transfer.ts';
import { treeMemoryMib } from '../processes.ts';
import { scaled } from '../scale.ts';
import { startChain, startHost, startOrganization, tenantOf } from './organizations.ts';

const TENANTS_PER_SIDE = 4;
const ROUNDS = 3;
/** Longer than any delay after which a gateway releases memory, and shorter than a third of a session. */
const PAUSE_MS = scaled(180_000);
/** A day's work, which leaves a larger heap than a gateway has at its start. */
const PAYMENTS = 100;

const name = {
  memory: 'tenants.idle_memory_ratio',
  mib: 'tenants.gateway_mib',
  latency: 'tenants.first_payment_ratio',
  ms: 'tenants.first_payment_ms',
};

export const idleMemoryBench: Bench = {
  figures: Object.values(name),
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const folder = testBed.adopt(mkdtempSync(join(tmpdir(), 'bench-bundles-')), (path) =>
      rmSync(path, { recursive: true, force: true }),
    );
    const bundle = (side: string): string[] => ['scripts/bundle.mjs', '--out', join(folder, side), 'signer-sidecar'];
    await run(process.execPath, bundle('ours'), { cwd: repository });
    await runInPreviousRelease(repository, bundle('baseline'));
    const { chain, tokens } = await startChain(testBed, 2 * TENANTS_PER_SIDE, 1);
    const host = await startHost(testBed, (await chain.members())[0]!);
    const start = async (side: string): Promise<Bed[]> => {
      const options = { ...tenantOf(host), program: join(folder, side, 'signer-sidecar/main.mjs') };
      const beds: Bed[] = [];
      while (beds.length < TENANTS_PER_SIDE) {
        const bed = await startOrganization(testBed, chain, tokens.pop()!, options);
        await measure(bed, true, PAYMENTS, () => settled(bed.postgres));
        beds.push(bed);
      }
      return beds;
    };
    const [ours, baseline] = [await start('ours'), await start('baseline')];
    const pairs: Pair<Sample>[] = [];
    for (let round = 0; round < ROUNDS; round += 1) {
      await sleep(PAUSE_MS);
      const sides = { ours: samplerOf(ours), baseline: samplerOf(baseline) };
      pairs.push(
        ...(await inTurns(TENANTS_PER_SIDE, sides, (pair) => log(`idle, now/${PREVIOUS_VERSION}: ${pairText(pair)}`))),
      );
    }
    const [memory, latency] = [medians(pairs, 'mib'), medians(pairs, 'ms')];
    return [
      { name: name.memory, value: memory.ratio, goal: { comparison: '<=', value: 1.1 } },
      { name: name.mib, value: memory.ours },
      { name: name.latency, value: latency.ratio },
      { name: name.ms, value: latency.ours },
    ];
  },
};

type Sample = Record<'mib' | 'ms', number>;

/** Reads the memory of each gateway with its HSM processes now. Each call of the result times a payment at the next tenant. */
function samplerOf(beds: readonly Bed[]): () => Promise<Sample> {
  const left = beds.map((bed) => ({ bed, mib: treeMemoryMib(bed.gateway.pid) }));
  return async () => {
    const { bed, mib } = left.pop()!;
    return { mib, ms: 1_000 / (await measure(bed, true, 1, () => settled(bed.postgres))).perS };
  };
}
