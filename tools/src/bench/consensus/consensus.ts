import { access } from 'node:fs/promises';
import { consensusDefaults } from '@quorum-operator/common/api/consortium.ts';
import { type HaltOptions, type HaltResult, haltAndRecover, type Remedy } from '../../goquorum/halt.ts';
import { Load } from '../../goquorum/load.ts';
import { LocalNetwork, type LocalNetworkOptions } from '../../goquorum/local-network.ts';
import { longestGap, rollOut, type Step } from '../../goquorum/roll-out.ts';
import { measureOutage, type OutageResult } from '../../goquorum/validator-outage.ts';
import type { Bench } from '../bench.ts';
import type { Figure } from '../figures.ts';

/** Three block periods plus one round timeout, with the default settings. */
const GAP_SECONDS = 3 * consensusDefaults.blockPeriodSeconds + consensusDefaults.requestTimeoutSeconds;
/** Downtime of a node during a rollout: pod creation, volume mount and init containers. */
const DOWNTIME_SECONDS = 10;
const PER_SECOND = 5;
/** A halt that lasts longer than this counts as permanent. */
const TIMEOUT_SECONDS = 240;

const remedies: readonly Remedy[] = ['nothing', 'operator', 'all at once'];

/** Halt scenarios: the network's settings, and the seconds without a quorum. */
const halts: readonly { readonly name: string; readonly network: LocalNetworkOptions; readonly seconds: number }[] = [
  { name: 'of new networks', network: { validators: 4 }, seconds: 60 },
  { name: 'imported, no cap', network: { validators: 4, maxRequestTimeoutSeconds: 'uncapped' }, seconds: 200 },
  {
    name: 'imported, no cap, recommit 3 s',
    network: { validators: 4, maxRequestTimeoutSeconds: 'uncapped', recommit: '3s' },
    seconds: 90,
  },
];
const loads = [0, 2] as const;

const slug = (text: string) => text.replaceAll(/[^a-z0-9]+/g, '_');

async function binary(): Promise<string | undefined> {
  const file = process.env.GOQUORUM_BIN;
  if (!file) return undefined;
  await access(file);
  return file;
}

const missing = async () =>
  (await binary()) ? undefined : 'GOQUORUM_BIN names no GoQuorum; the figures are about the real one alone';

/** Measures a rollout of four validators and a member, by the operator's rules and under constant load. */
export const rollOutBench: Bench = {
  figures: [
    'consensus.rollout.longest_gap_s',
    'consensus.rollout.lost_transactions',
    'consensus.rollout.ungraceful_stops',
    'consensus.rollout.node_s',
  ],
  missing,
  async run(log) {
    const network = await LocalNetwork.start((await binary()) as string, { validators: 4, members: 1 });
    try {
      const [first] = network.nodes;
      await network.until('block 5', 90, async () => (await network.blockNumber(first!)) >= 5);
      const load = new Load(network, PER_SECOND);
      load.start();
      const from = await network.blockNumber(first!);
      const steps = await rollOut(network, DOWNTIME_SECONDS, log);
      const sent = await load.stop();
      const lost = await load.lost();
      const gap = await longestGap(network, first!, from, await network.blockNumber(first!));
      for (const line of stepTable(steps)) log(line);
      const graceful = steps.filter(({ exitCode }) => exitCode === 0).length;
      const longest = Math.max(...steps.map(({ seconds }) => seconds));
      log('| longest gap between blocks | lost transactions | stops with exit code 0 | longest time of a node |');
      log('|---|---|---|---|');
      log(`| ${gap} s | ${lost.length} of ${sent} | ${graceful} of ${steps.length} | ${longest.toFixed(0)} s |`);
      return [
        { name: 'consensus.rollout.longest_gap_s', value: gap, goal: { comparison: '<=', value: GAP_SECONDS } },
        { name: 'consensus.rollout.lost_transactions', value: lost.length, goal: { comparison: '==', value: 0 } },
        {
          name: 'consensus.rollout.ungraceful_stops',
          value: steps.length - graceful,
          goal: { comparison: '==', value: 0 },
        },
        { name: 'consensus.rollout.node_s', value: longest },
      ];
    } finally {
      await network.remove();
    }
  },
};

function stepTable(steps: readonly Step[]): string[] {
  const rows = steps.map(
    ({ node, waited, seconds, exitCode }) => `| ${node} | ${waited.toFixed(1)} | ${seconds.toFixed(1)} | ${exitCode} |`,
  );
  return ['| node | waited, s | back after, s | exit code |', '|---|---|---|---|', ...rows];
}

/** Outage scenarios for one of four validators: its flags, transactions per second, and downtime in seconds. */
const outages: readonly {
  readonly name: string;
  readonly recommit?: string;
  readonly perSecond: number;
  readonly seconds: number;
}[] = [
  { name: 'killed', perSecond: 1, seconds: 10 },
  { name: 'dead', perSecond: 1, seconds: 60 },
  { name: 'dead, few transactions', perSecond: 1 / 3, seconds: 60 },
  { name: 'dead, recommit 3 s', recommit: '3s', perSecond: 1, seconds: 60 },
];

/** Kills and restarts one of four validators under load. */
export const outageBench: Bench = {
  figures: outages.flatMap(({ name }) =>
    ['gap_s', 'lost_transactions', 'return_s'].map((suffix) => `consensus.away.${slug(name)}.${suffix}`),
  ),
  missing,
  async run(log) {
    const figures: Figure[] = [];
    const rows: string[] = [];
    for (const { name, recommit, perSecond, seconds } of outages) {
      const network = { validators: 4, ...(recommit === undefined ? {} : { recommit }) };
      const options = { network, perSecond, awaySeconds: seconds, timeoutSeconds: TIMEOUT_SECONDS };
      const result = await measureOutage((await binary()) as string, options);
      const prefix = `consensus.away.${slug(name)}`;
      // The case with geth's default recommit interval is only for comparison and has no goal.
      const goal = recommit === undefined ? ({ comparison: '==', value: 0 } as const) : undefined;
      figures.push(
        { name: `${prefix}.gap_s`, value: result.gap },
        { name: `${prefix}.lost_transactions`, value: result.lost, goal },
        { name: `${prefix}.return_s`, value: result.seconds ?? TIMEOUT_SECONDS },
      );
      const load = perSecond < 1 ? `one in ${Math.round(1 / perSecond)} s` : `${perSecond} a second`;
      rows.push(`| ${name}, away ${seconds} s | ${load} | ${outageCells(result)} |`);
      log(rows.at(-1)!);
    }
    const head = [
      '| validator | load | blocks meanwhile | longest gap | lost transactions | proposes again after |',
      '|---|---|---|---|---|---|',
    ];
    for (const line of [...head, ...rows]) log(line);
    return figures;
  },
};

function outageCells({ blocks, gap, lost, sent, seconds }: OutageResult): string {
  const again = seconds === undefined ? `not in ${TIMEOUT_SECONDS} s` : `${seconds.toFixed(0)} s`;
  return `${blocks} | ${gap} s | ${lost} of ${sent} | ${again}`;
}

const figureName = (halt: string, perSecond: number, remedy: Remedy) =>
  `consensus.halt.${slug(halt)}.${perSecond === 0 ? 'idle' : 'load'}.${slug(remedy)}_s`;

/** Kills and restarts two of four validators. Measures the seconds until the first block, for each remedy. */
export const haltBench: Bench = {
  figures: halts.flatMap(({ name }) =>
    loads.flatMap((perSecond) => remedies.map((remedy) => figureName(name, perSecond, remedy))),
  ),
  missing,
  async run(log) {
    const figures: Figure[] = [];
    const rows: string[] = [];
    for (const { name, network, seconds } of halts) {
      for (const perSecond of loads) {
        const results = await Promise.all(
          remedies.map((remedy) =>
            measure({ network, perSecond, haltSeconds: seconds, remedy, timeoutSeconds: TIMEOUT_SECONDS }),
          ),
        );
        figures.push(
          ...results.map((result, index) => figureOf(figureName(name, perSecond, remedies[index]!), result)),
        );
        rows.push(
          `| ${name}, halted ${seconds} s | ${perSecond === 0 ? 'idle' : `${perSecond} a second`} | ${results.map(cell).join(' | ')} |`,
        );
        log(rows.at(-1)!);
      }
    }
    const head = ['| settings | load | nothing | the operator | survivors all at once |', '|---|---|---|---|---|'];
    for (const line of [...head, ...rows]) log(line);
    return figures;
  },
};

async function measure(options: HaltOptions): Promise<HaltResult> {
  return haltAndRecover((await binary()) as string, options);
}

/** A halt that did not end is reported as the time waited. */
function figureOf(name: string, { seconds }: HaltResult): Figure {
  return { name, value: seconds ?? TIMEOUT_SECONDS };
}

function cell({ seconds, restarts }: HaltResult): string {
  const time = seconds === undefined ? `none in ${TIMEOUT_SECONDS} s` : `${seconds.toFixed(0)} s`;
  return restarts === 0 ? time : `${time}, ${restarts} restarted`;
}
