import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { unpackSoftHsm } from '@quorum-operator/signer-sidecar/adapters/hsm/softhsm.ts';
import { makeTestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import type { Bench } from '../bench.ts';
import { gatewayMethods } from './gateway.ts';
import { missingForSigner } from './prerequisites.ts';
import { addSamples, rate, type Sample } from './sample.ts';
import type { SigningMethod } from './signing-methods.ts';

const program = (name: string) => fileURLToPath(new URL(`./${name}`, import.meta.url));

export interface FloodCounts {
  readonly tried: number;
  readonly answered: number;
  /** Connections dropped before TLS. */
  readonly dropped: number;
  /** CPU time of the flood process itself. */
  readonly cpuSeconds: number;
}

export interface FloodResult {
  /**
   * Valid requests per gateway CPU second during a flood, relative to no flood. This is the remaining throughput when
   * the gateway is the bottleneck. It uses CPU time because the flood and other programs share the gateway's cores.
   */
  readonly rateRatio: number;
  /**
   * Wall-clock rate of valid requests during a flood, relative to a control run in which another program drops as many
   * connections per second. The flood competes for the cores in both runs, so this isolates its effect on the gateway.
   */
  readonly gatewayWallRatio: number;
  /** Wall-clock rate relative to no flood. */
  readonly wallRatio: number;
  readonly flood: FloodCounts & { readonly perSecond: number };
  readonly control: FloodCounts & { readonly perSecond: number };
}

interface Target {
  readonly port: number;
  readonly caFile: string;
}

/**
 * Measures a signing method in turns: without a flood, with a flood at the gateway, and with a flood at the control
 * target.
 * @param method signs through the gateway, and its samples count the CPU time of all gateway processes
 * @param signatures per turn
 */
export async function measureFlood(
  method: SigningMethod,
  gateway: Target,
  signatures: number,
  turns = 4,
): Promise<FloodResult> {
  const sink = await startSink();
  let unflooded: Sample | undefined;
  const atGateway = new Flooded(method, signatures);
  const control = new Flooded(method, signatures);
  try {
    for (let turn = 0; turn < turns; turn += 1) {
      unflooded = addSamples(unflooded, await method.measure(signatures));
      const dropped = await atGateway.measure(gateway);
      await control.measure({ ...gateway, port: sink.port }, Math.max(dropped, 1));
    }
  } finally {
    sink.stop();
  }
  const perCpu = (one: Sample) => one.signatures / one.cpuSeconds;
  return {
    rateRatio: perCpu(atGateway.sample!) / perCpu(unflooded!),
    gatewayWallRatio: rate(atGateway.sample!) / rate(control.sample!),
    wallRatio: rate(atGateway.sample!) / rate(unflooded!),
    flood: atGateway.flood(),
    control: control.flood(),
  };
}

class Flooded {
  readonly #method: SigningMethod;
  readonly #signatures: number;
  readonly #counts = { tried: 0, answered: 0, dropped: 0, cpuSeconds: 0 };
  sample: Sample | undefined;

  constructor(method: SigningMethod, signatures: number) {
    this.#method = method;
    this.#signatures = signatures;
  }

  /** Returns dropped connections per second. */
  async measure(target: Target, perSecond?: number): Promise<number> {
    const flood = startFlood(target, perSecond);
    const sample = await this.#method.measure(this.#signatures);
    const counts = await flood.stop();
    this.sample = addSamples(this.sample, sample);
    for (const name of ['tried', 'answered', 'dropped', 'cpuSeconds'] as const) this.#counts[name] += counts[name];
    return counts.dropped / sample.wallSeconds;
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

/** Measures eth_signTransaction at the gateway, with and without a flood of unauthenticated requests. */
export const floodBench: Bench = {
  figures: [
    'signer.flood_rate_ratio',
    'signer.flood_door_wall_ratio',
    'signer.flood_wall_ratio',
    'signer.flood_per_s',
    'signer.flood_elsewhere_per_s',
    'signer.flood_dropped_ratio',
  ],
  missing: missingForSigner,
  async run(log) {
    log('flood: making a token, starting the gateway');
    const token = await makeTestToken();
    try {
      await unpackSoftHsm(token.options.softhsm!.archiveFile, token.options.softhsm!.directory);
      const { https, target } = await gatewayMethods(token);
      try {
        await https.measure(WARM_UP);
        const measured = await measureFlood(https, target, SIGNATURES);
        const { flood, control } = measured;
        log(`flood: ${flood.tried} requests, ${flood.answered} answered, ${flood.dropped} dropped before TLS`);
        log(
          `flood: its process took ${flood.cpuSeconds.toFixed(1)} s, and ${control.cpuSeconds.toFixed(1)} s for comparison`,
        );
        return [
          { name: 'signer.flood_rate_ratio', value: measured.rateRatio, goal: { comparison: '>=', value: 0.9 } },
          {
            name: 'signer.flood_door_wall_ratio',
            value: measured.gatewayWallRatio,
            goal: { comparison: '>=', value: 0.9 },
          },
          { name: 'signer.flood_wall_ratio', value: measured.wallRatio },
          { name: 'signer.flood_per_s', value: flood.perSecond },
          { name: 'signer.flood_elsewhere_per_s', value: control.perSecond },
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
