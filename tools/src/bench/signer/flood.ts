import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { unpackSoftHsm } from '@quorum-operator/signer-sidecar/adapters/hsm/softhsm.ts';
import { postgresBinaries } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { makeTestToken, SOFTHSM_MODULE } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import type { Bench } from '../bench.ts';
import { doorWays } from './door.ts';
import { rate, type Sample, together } from './sample.ts';
import type { Way } from './ways.ts';

const program = (name: string) => fileURLToPath(new URL(`./${name}`, import.meta.url));

/** What a flood did. */
export interface FloodCounts {
  readonly tried: number;
  readonly answered: number;
  /** Connections ended before TLS. */
  readonly dropped: number;
  /** Of its own process: what it takes of the cores whoever it goes to. */
  readonly cpuSeconds: number;
}

export interface FloodResult {
  /**
   * Good requests a CPU second of the door while it is flooded, against those without a flood: what the flood leaves of the rate where
   * the door is what bounds it. CPU seconds, because the flood and all other programs of this machine share its cores with the door.
   */
  readonly rateRatio: number;
  /**
   * By the clock: the rate of good requests while the door is flooded, against that while as many connections a second as it dropped go to
   * another program that drops them. The flood's own process competes for the cores both times, so this is what it takes through the door.
   */
  readonly doorWallRatio: number;
  /** By the clock against no flood at all. */
  readonly wallRatio: number;
  readonly flood: FloodCounts & { readonly perSecond: number };
  /** Of the comparison. */
  readonly elsewhere: FloodCounts & { readonly perSecond: number };
}

interface Target {
  readonly port: number;
  readonly caFile: string;
}

/**
 * Measures a way to sign without a flood, with one, and with one that goes elsewhere, in turns.
 * @param way goes through the door at `port`; its samples count the CPU of all processes of the door
 * @param signatures of one turn
 */
export async function measureFlood(way: Way, door: Target, signatures: number, turns = 4): Promise<FloodResult> {
  const sink = await startSink();
  let calm: Sample | undefined;
  const atDoor = new Flooded(way, signatures);
  const elsewhere = new Flooded(way, signatures);
  try {
    for (let turn = 0; turn < turns; turn += 1) {
      calm = together(calm, await way.measure(signatures));
      const dropped = await atDoor.measure(door);
      await elsewhere.measure({ ...door, port: sink.port }, Math.max(dropped, 1));
    }
  } finally {
    sink.stop();
  }
  const perCpu = (one: Sample) => one.signatures / one.cpuSeconds;
  return {
    rateRatio: perCpu(atDoor.sample!) / perCpu(calm!),
    doorWallRatio: rate(atDoor.sample!) / rate(elsewhere.sample!),
    wallRatio: rate(atDoor.sample!) / rate(calm!),
    flood: atDoor.flood(),
    elsewhere: elsewhere.flood(),
  };
}

/** All turns of a way to sign during a flood to one target. */
class Flooded {
  readonly #way: Way;
  readonly #signatures: number;
  readonly #counts = { tried: 0, answered: 0, dropped: 0, cpuSeconds: 0 };
  sample: Sample | undefined;

  constructor(way: Way, signatures: number) {
    this.#way = way;
    this.#signatures = signatures;
  }

  /** @returns connections that were dropped a second */
  async measure(target: Target, perSecond?: number): Promise<number> {
    const flood = startFlood(target, perSecond);
    const sample = await this.#way.measure(this.#signatures);
    const seen = await flood.stop();
    this.sample = together(this.sample, sample);
    for (const name of ['tried', 'answered', 'dropped', 'cpuSeconds'] as const) this.#counts[name] += seen[name];
    return seen.dropped / sample.wallSeconds;
  }

  flood(): FloodCounts & { perSecond: number } {
    return { ...this.#counts, perSecond: this.#counts.tried / this.sample!.wallSeconds };
  }
}

function startFlood({ port, caFile }: Target, perSecond?: number): { stop(): Promise<FloodCounts> } {
  const pace = perSecond === undefined ? [] : [String(perSecond)];
  const child: ChildProcess = spawn(process.execPath, [program('flood-main.ts'), String(port), caFile, ...pace], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  let text = '';
  child.stdout!.on('data', (chunk: Buffer) => {
    text += chunk;
  });
  return {
    stop: () =>
      new Promise((resolve, reject) => {
        child.once('error', reject).once('exit', () => resolve(JSON.parse(text) as FloodCounts));
        child.stdin!.end();
      }),
  };
}

async function startSink(): Promise<{ port: number; stop(): void }> {
  const child = spawn(process.execPath, [program('flood-sink-main.ts')], { stdio: ['pipe', 'pipe', 'inherit'] });
  const [port] = (await once(child.stdout, 'data')) as [Buffer];
  return { port: Number(port), stop: () => child.stdin.end() };
}

const SIGNATURES = 4_000;
const WARM_UP = 500;

/** eth_signTransaction at the door, with and without a flood of requests that nobody let in. */
export const floodBench: Bench = {
  figures: [
    'signer.flood_rate_ratio',
    'signer.flood_door_wall_ratio',
    'signer.flood_wall_ratio',
    'signer.flood_per_s',
    'signer.flood_elsewhere_per_s',
    'signer.flood_dropped_ratio',
  ],
  async missing() {
    if (!existsSync(SOFTHSM_MODULE)) return `${SOFTHSM_MODULE} does not exist (Debian: apt-get install softhsm2)`;
    if (postgresBinaries() === undefined) return 'no Postgres server is installed (Debian: apt-get install postgresql)';
    return process.platform === 'linux' ? undefined : 'CPU time of other processes is read from /proc';
  },
  async run(log) {
    log('flood: making a token, starting the gateway');
    const token = await makeTestToken();
    try {
      await unpackSoftHsm(token.options.softhsm!.archiveFile, token.options.softhsm!.directory);
      const { https, target } = await doorWays(token);
      try {
        await https.measure(WARM_UP);
        const measured = await measureFlood(https, target, SIGNATURES);
        const { flood, elsewhere } = measured;
        log(`flood: ${flood.tried} requests, ${flood.answered} answered, ${flood.dropped} dropped before TLS`);
        log(
          `flood: its process took ${flood.cpuSeconds.toFixed(1)} s, and ${elsewhere.cpuSeconds.toFixed(1)} s for comparison`,
        );
        return [
          { name: 'signer.flood_rate_ratio', value: measured.rateRatio, goal: { comparison: '>=', value: 0.9 } },
          {
            name: 'signer.flood_door_wall_ratio',
            value: measured.doorWallRatio,
            goal: { comparison: '>=', value: 0.9 },
          },
          { name: 'signer.flood_wall_ratio', value: measured.wallRatio },
          { name: 'signer.flood_per_s', value: flood.perSecond },
          { name: 'signer.flood_elsewhere_per_s', value: elsewhere.perSecond },
          { name: 'signer.flood_dropped_ratio', value: flood.dropped / flood.tried },
        ];
      } finally {
        await https.stop();
      }
    } finally {
      rmSync(token.directory, { recursive: true, force: true });
    }
  },
};
