import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { runInPreviousRelease } from '../../release/checkout.ts';
import type { Bench } from '../bench.ts';
import type { Figure } from '../figures.ts';
import { settled } from '../gateway/mining.ts';
import { inTurns, medians, pairText } from '../gateway/rounds.ts';
import { missing, TestBed } from '../gateway/test-bed.ts';
import { type Bed, measure } from '../gateway/transfer.ts';
import type { GatewayOptions } from '../gateway-process.ts';
import { treeCpuSeconds, treeMemoryMib } from '../processes.ts';
import { scale, scaled } from '../scale.ts';
import { median } from '../statistics.ts';
import { type Host, startChain, startHost, startOrganization, tenantOf } from './organizations.ts';

const FEW = 2;
const MANY = Math.max(FEW, Math.round(20 * scale));
/** Covers each background task that runs once a minute. */
const ROUND_MS = 60_000;
const IDLE_ROUNDS = 3;
const TRANSFER_ROUNDS = 5;
const TRANSFERS = scaled(2_000);

const name = {
  idle: 'tenants.idle_cpu_ratio',
  growth: 'tenants.host_growth_ratio',
  rate: 'tenants.transfer_rate_ratio',
  perS: 'tenants.transfer_per_s',
};

/**
 * Measures four members of one chain at the same time: hosts of no, few and many tenants, and one whose gateway is a
 * signer of the previous release. Every signer has paid once, and has open sessions.
 */
export const idleTenantsBench: Bench = {
  figures: [name.idle, name.growth],
  missing,
  async run(log) {
    const program = await releasedGateway();
    await using testBed = new TestBed();
    const { chain, tokens } = await startChain(testBed, 1 + FEW + MANY, 4);
    const [node, ...others] = await chain.members();
    const [empty, small, large] = await Promise.all(others.map((each) => startHost(testBed, each)));
    const start = async (count: number, options: Partial<GatewayOptions>): Promise<Bed[]> => {
      const beds: Bed[] = [];
      await inParallel(count, 4, async (at) => {
        const bed = await startOrganization(testBed, chain, tokens.pop()!, options);
        await measure(bed, true, 1, () => settled(bed.postgres));
        beds[at] = bed;
      });
      // Each gateway drains for five seconds, and the test bed would stop them one by one.
      testBed.defer(async () => void (await Promise.all(beds.map(({ gateway }) => gateway.stop()))));
      return beds;
    };
    const tenants = await start(MANY, tenantOf(large!));
    await start(FEW, tenantOf(small!));
    const [member] = await start(1, { upstream: node!.upstream, program });
    log('all signers have paid');
    const pidsOf = (host: Host): number[] => [host.node.pid, host.gateway.pid];
    const groups = {
      gateways: tenants.map(({ gateway }) => gateway.pid),
      databases: tenants.map(({ postgres }) => postgres.pid!),
      member: [node!.pid, member!.gateway.pid, member!.postgres.pid!],
      empty: pidsOf(empty!),
      small: pidsOf(small!),
      large: pidsOf(large!),
      emptyGateway: [empty!.gateway.pid],
      largeGateway: [large!.gateway.pid],
    };
    await sleep(ROUND_MS);
    const rounds: Record<keyof typeof groups, number>[] = [];
    while (rounds.length < IDLE_ROUNDS) {
      rounds.push(await millicores(groups));
      log(`idle millicores: ${Object.entries(rounds.at(-1)!).map(([key, used]) => ` ${key} ${used.toFixed(1)}`)}`);
      await Promise.all([member!, ...tenants].map(assertFollowsChain));
    }
    const over = (value: (round: (typeof rounds)[number]) => number): number => median(rounds.map(value));
    const idle = over((cpu) => (cpu.gateways + cpu.databases + cpu.large) / MANY / cpu.member);
    // With the host's own CPU included, the ratio would fall however badly tenants scale.
    const growth = over((cpu) => (cpu.large - cpu.empty) / MANY / ((cpu.small - cpu.empty) / FEW));
    return [
      { name: name.idle, value: idle, goal: { comparison: '<=', value: 1 / 3 } },
      { name: name.growth, value: growth, goal: { comparison: '<=', value: 1.2 } },
      { name: 'tenants.member_millicores', value: over((cpu) => cpu.member) },
      { name: 'tenants.gateway_millicores', value: over((cpu) => cpu.gateways / MANY) },
      { name: 'tenants.database_millicores', value: over((cpu) => cpu.databases / MANY) },
      { name: 'tenants.host_millicores', value: over((cpu) => (cpu.large - cpu.empty) / MANY) },
      { name: 'tenants.host_gateway_millicores', value: over((cpu) => (cpu.largeGateway - cpu.emptyGateway) / MANY) },
      ...(await sizes(tenants[0]!)),
    ];
  },
};

/** Measures a tenant against a signer with `placement: Deployment`. Each has its own chain, so that neither reads the other's blocks. */
export const tenantTransferBench: Bench = {
  figures: [name.rate, name.perS],
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const side = async (optionsFor: (host: Host) => Partial<GatewayOptions>) => {
      const { chain, tokens } = await startChain(testBed, 1, 1);
      const host = await startHost(testBed, (await chain.members())[0]!);
      const bed = await startOrganization(testBed, chain, tokens[0]!, optionsFor(host));
      return () => measure(bed, true, TRANSFERS, () => settled(bed.postgres));
    };
    const sides = {
      ours: await side(tenantOf),
      baseline: await side(({ gateway }) => ({ upstream: null, through: gateway, name: 'signer' })),
    };
    await inTurns(1, sides, () => undefined);
    const pairs = await inTurns(TRANSFER_ROUNDS, sides, (pair) => log(`transfer, tenant/own node: ${pairText(pair)}`));
    const rate = medians(pairs, 'perS');
    return [
      { name: name.rate, value: rate.ratio, goal: { comparison: '>=', value: 0.8 } },
      { name: name.perS, value: rate.ours },
    ];
  },
};

/** Returns the main file of the previous release. Its launcher installs the dependencies before it runs any program. */
async function releasedGateway(): Promise<string> {
  const { checkout } = await runInPreviousRelease(repository, ['scripts/prerequisites.mjs']);
  return join(checkout, 'signer-sidecar/src/main.ts');
}

/** CPU that each group of processes, with their children, uses in one round. */
async function millicores<Group extends string>(groups: Record<Group, number[]>): Promise<Record<Group, number>> {
  const read = (): number[] => Object.values<number[]>(groups).map((pids) => treeCpuSeconds(...pids));
  const [before, started] = [read(), performance.now()];
  await sleep(ROUND_MS);
  const [after, ms] = [read(), performance.now() - started];
  const used = Object.keys(groups).map((group, at) => [group, ((after[at]! - before[at]!) / ms) * 1e6]);
  return Object.fromEntries(used);
}

/** A signer that has lost its node would look cheap. */
async function assertFollowsChain({ postgres }: Bed): Promise<void> {
  const current = await postgres.sql("SELECT FROM statement_scans WHERE seen_at > now() - interval '15 seconds'");
  if (current.length !== 2) throw new Error('the statements of the coin and the token do not follow the chain');
}

async function sizes({ postgres }: Bed): Promise<Figure[]> {
  const [stored] = await postgres.sql<{ bytes: string }>('SELECT pg_database_size(current_database()) AS bytes');
  return [
    { name: 'tenants.database_mib', value: treeMemoryMib(postgres.pid!) },
    { name: 'tenants.stored_mib', value: Number(stored!.bytes) / 2 ** 20 },
  ];
}
